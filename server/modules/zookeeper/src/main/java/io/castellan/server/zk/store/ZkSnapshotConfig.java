package io.castellan.server.zk.store;

import io.castellan.server.config.ZooDisk;
import io.castellan.server.storage.NativeLibraries;
import io.castellan.server.storage.NativeLibraryException;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The format options for writing snapshots. With digests enabled, Apache ZooKeeper expects the
 * digest to precede the last zxid at the end of a snapshot. A snapshot in the data directory
 * therefore has the last-zxid trailer only if it also has the digest trailer.
 *
 * @param digest whether to write the digest trailer ({@code zookeeper.digest.enabled})
 * @param lastZxid whether to write the last-zxid trailer ({@code
 *     zookeeper.serializeLastProcessedZxid.enabled})
 * @param lastZxidWithoutDigest whether to write the last-zxid trailer even without a digest, which
 *     only exported snapshots do
 * @param compression {@code zookeeper.snapshot.compression.method}
 */
public record ZkSnapshotConfig(
    boolean digest,
    boolean lastZxid,
    boolean lastZxidWithoutDigest,
    ZkSnapshotCompression compression) {
  private static final Logger log = LoggerFactory.getLogger(ZkSnapshotConfig.class);

  /** The defaults of Apache ZooKeeper 3.9. */
  public static final ZkSnapshotConfig DEFAULT =
      new ZkSnapshotConfig(true, true, ZkSnapshotCompression.NONE);

  /**
   * Creates the format options for the regular snapshots that the server writes to its data
   * directory.
   */
  public ZkSnapshotConfig(boolean digest, boolean lastZxid, ZkSnapshotCompression compression) {
    this(digest, lastZxid, false, compression);
  }

  /**
   * Returns the options for a snapshot that is exported for a restore. Such a snapshot ends with
   * its last zxid even if digests are disabled.
   */
  ZkSnapshotConfig forExport() {
    return new ZkSnapshotConfig(digest, lastZxid, true, compression);
  }

  /**
   * Reads the options from the config. As in Apache ZooKeeper, an unknown compression method is
   * logged and treated as no compression.
   */
  static ZkSnapshotConfig of(ZooDisk disk) {
    ZkSnapshotCompression compression =
        ZkSnapshotCompression.fromConfig(disk.snapshotCompression());
    if (compression == null) {
      log.warn(
          "Snapshots are written uncompressed, because zookeeper.snapshot.compression.method has"
              + " the unknown value {}. Use gz, snappy or an empty value",
          disk.snapshotCompression());
      compression = ZkSnapshotCompression.NONE;
    }
    if (compression == ZkSnapshotCompression.SNAPPY) {
      try {
        NativeLibraries.requireSnappy();
      } catch (NativeLibraryException e) {
        log.warn("Snapshots are written uncompressed, because the snappy library cannot be loaded");
        compression = ZkSnapshotCompression.NONE;
      }
    }
    return new ZkSnapshotConfig(disk.digest(), disk.lastZxidInSnapshot(), compression);
  }
}
