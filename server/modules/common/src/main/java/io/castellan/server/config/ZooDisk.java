package io.castellan.server.config;

import java.nio.file.Path;
import org.jspecify.annotations.Nullable;

/**
 * ZooKeeper's storage config. The files are in the {@code version-2} subdirectory of both
 * directories.
 *
 * @param dataDir the directory for snapshots and the pid file
 * @param dataLogDir the directory for the transaction log; defaults to {@code dataDir}
 * @param createDirs whether missing directories are created
 * @param snapCount the approximate number of transactions between snapshots
 * @param snapSizeLimitKib the approximate KiB of transactions between snapshots; 0 or less for no
 *     limit
 * @param preAllocKib the preallocation step of a log file
 * @param logSizeLimitKib the size at which a log file rolls; 0 or less for no limit
 * @param forceSync whether a write is fsynced before it is acknowledged
 * @param fsyncWarningMs an fsync that takes longer is logged
 * @param trustEmptySnapshot whether transaction logs without a snapshot are accepted
 * @param createDatabase whether a server with no data may start without an {@code initialize} file
 * @param digest whether the data tree digest is written to the log and snapshots
 * @param snapshotCompression {@code gz}, {@code snappy}, or empty for none
 * @param lastZxidInSnapshot whether snapshots end with the last processed zxid, as in 3.9
 * @param closeSessionTxn whether a closeSession transaction lists the ephemeral nodes that it
 *     deletes
 */
public record ZooDisk(
    Path dataDir,
    Path dataLogDir,
    boolean createDirs,
    int snapCount,
    long snapSizeLimitKib,
    long preAllocKib,
    long logSizeLimitKib,
    boolean forceSync,
    long fsyncWarningMs,
    boolean trustEmptySnapshot,
    boolean createDatabase,
    boolean digest,
    String snapshotCompression,
    boolean lastZxidInSnapshot,
    boolean closeSessionTxn) {
  private static final int MIN_SNAP_COUNT = 2;

  static ZooDisk of(Settings settings) {
    String dataDir = settings.getString("dataDir");
    if (dataDir == null) {
      throw new ConfigException("dataDir is not set. Set it to the directory for ZooKeeper's data");
    }
    @Nullable String dataLogDir = settings.getString("dataLogDir");
    return new ZooDisk(
        Path.of(dataDir),
        Path.of(dataLogDir == null ? dataDir : dataLogDir),
        settings.getBoolean("zookeeper.datadir.autocreate"),
        Math.max(settings.getInt("zookeeper.snapCount"), MIN_SNAP_COUNT),
        settings.getLong("zookeeper.snapSizeLimitInKb"),
        settings.getLong("zookeeper.preAllocSize"),
        settings.getLong("zookeeper.txnLogSizeLimitInKb"),
        !settings.getText("zookeeper.forceSync").equals("no"),
        settings.getLong("zookeeper.fsync.warningthresholdms"),
        settings.getBoolean("zookeeper.snapshot.trust.empty"),
        settings.getBoolean("zookeeper.db.autocreate"),
        settings.getBoolean("zookeeper.digest.enabled"),
        settings.getText("zookeeper.snapshot.compression.method").trim(),
        settings.getBoolean("zookeeper.serializeLastProcessedZxid.enabled"),
        settings.getBoolean("zookeeper.closeSessionTxn.enabled"));
  }
}
