package io.castellan.server.zk.store;

import io.castellan.server.config.ZooDisk;
import io.castellan.server.config.ZooPurge;
import io.castellan.server.lane.Clock;
import io.castellan.server.lane.Lane;
import io.castellan.server.storage.DirectoryLock;
import io.castellan.server.storage.DurableFileOps;
import io.castellan.server.storage.StorageException;
import io.castellan.server.zk.metrics.ZkSnapshotMetrics;
import io.castellan.server.zk.metrics.ZooKeeperMetrics;
import io.castellan.server.zk.pipeline.ZkTxnLogWriter;
import io.castellan.server.zk.tree.DataTreeOptions;
import io.castellan.server.zk.tree.ImmutableDataTree;
import io.castellan.server.zk.tree.ZkSnapshotContents;
import io.castellan.server.zk.tree.ZnodeTree;
import io.castellan.server.zk.zab.Zxid;
import io.castellan.zk.protocol.jute.JuteException;
import io.castellan.zk.protocol.txn.LoggedTxn;
import java.io.IOException;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The data directories of one ZooKeeper server: recovery, logging, snapshots and purging. Opened by
 * the startup thread. Afterwards the txnlog lane owns the log, and the snapshot lane owns snapshots
 * and purging.
 */
public final class ZkDataDirectories implements AutoCloseable {
  private static final Logger log = LoggerFactory.getLogger(ZkDataDirectories.class);
  static final String LOCK = ".castellan-lock";
  private static final int KIB = 1024;

  /**
   * The size of the largest transaction that recovery accepts. The request size limit is not used
   * here, because an acknowledged transaction can exceed it. For example, an operator may have
   * lowered the limit since, or a closeSession transaction may list many ephemeral znodes.
   * Allocations are still bounded by the file size.
   */
  static final int MAX_RECORD_BYTES = 1 << 30;

  private final ZooDisk disk;
  private final Clock clock;
  private final ZkDataDirLayout layout;
  private final List<DirectoryLock> locks;
  private final TxnLog txnLog;
  private final ZkSnapshotMetrics metrics;
  private final ZkSnapshotConfig snapshotConfig;
  private @Nullable ZabEpochFiles epochs;
  private boolean replayedDigest;

  private ZkDataDirectories(
      ZooDisk disk,
      Clock clock,
      ZkDataDirLayout layout,
      List<DirectoryLock> locks,
      ZooKeeperMetrics metrics) {
    this.disk = disk;
    this.clock = clock;
    this.layout = layout;
    this.locks = locks;
    ZkTxnLogConfig config =
        new ZkTxnLogConfig(
            disk.preAllocKib() * KIB,
            disk.logSizeLimitKib() * KIB,
            disk.forceSync(),
            disk.fsyncWarningMs());
    this.snapshotConfig = ZkSnapshotConfig.of(disk);
    this.txnLog = new TxnLog(layout, config, clock::nanoTime, metrics.txnLog());
    this.metrics = metrics.snapshots();
  }

  /**
   * Opens and locks dataDir and dataLogDir.
   *
   * @throws StorageException if a directory is missing and may not be created, is in use, or
   *     contains files that belong in the other one
   */
  public static ZkDataDirectories open(ZooDisk disk, Clock clock, ZooKeeperMetrics metrics) {
    Path dataDir = disk.dataDir().toAbsolutePath().normalize();
    Path dataLogDir = disk.dataLogDir().toAbsolutePath().normalize();
    if (!disk.createDirs()) {
      requireExists(dataDir);
      requireExists(dataLogDir);
    }
    ZkDataDirLayout layout = ZkDataDirLayout.open(dataDir, dataLogDir);
    List<DirectoryLock> locks = new ArrayList<>();
    try {
      locks.add(DirectoryLock.acquire(dataDir, LOCK));
      if (!dataLogDir.equals(dataDir)) {
        locks.add(DirectoryLock.acquire(dataLogDir, LOCK));
      }
      fsyncMyId(dataDir.resolve("myid"));
      return new ZkDataDirectories(disk, clock, layout, locks, metrics);
    } catch (StorageException e) {
      locks.forEach(DirectoryLock::close);
      throw e;
    }
  }

  /**
   * Returns the tree that a stopped server would recover. As at a start, a partly written last
   * transaction is truncated.
   *
   * @throws StorageException if a Castellan server is using the data, or it is missing or corrupt
   */
  public static ImmutableDataTree read(Path dataDir, Path dataLogDir, boolean trustEmptySnapshot) {
    ZnodeTree tree = new ZnodeTree(DataTreeOptions.DEFAULT);
    DirectoryLock lock = DirectoryLock.acquire(dataDir, LOCK);
    try (lock) {
      ZkDataDirLayout layout = ZkDataDirLayout.of(dataDir, dataLogDir);
      new ZkDataRecovery(
              layout,
              new ZkRecoveryConfig(MAX_RECORD_BYTES, trustEmptySnapshot),
              Clock.SYSTEM::nanoTime)
          .recover(new DataTreeLoader(tree));
      TxnLogWitness witness = new TxnLogWitness(layout);
      witness.check(ZkDataRecovery.logEnd(layout, MAX_RECORD_BYTES));
      witness.refuseLoss();
    }
    return tree.image();
  }

  /** It is often written just before the first start, and a power cut would leave it empty. */
  private static void fsyncMyId(Path file) {
    if (Files.isRegularFile(file)) {
      try (FileChannel channel = FileChannel.open(file)) {
        DurableFileOps.fsync(channel, true);
      } catch (IOException e) {
        log.debug("Cannot fsync myid, which may be mounted read-only file={}", file, e);
      }
    }
  }

  private static void requireExists(Path directory) {
    Path version2 = ZkDataDirLayout.version2(directory);
    if (!Files.isDirectory(version2)) {
      throw StorageException.invalidState(
          version2,
          "the directory does not exist and zookeeper.datadir.autocreate is false. Create it or"
              + " enable that setting");
    }
  }

  public Path snapshotDirectory() {
    return layout.snapshotDirectory();
  }

  public Path logDirectory() {
    return layout.logDirectory();
  }

  /**
   * Preallocates transaction log files on the given lane. Must be called before the lanes start.
   */
  public void enableLogPreallocation(Lane snapshotLane) {
    txnLog.enablePreallocation(snapshotLane);
  }

  /** Returns the transaction log, which may be written only after recovery. */
  public ZkTxnLogWriter log() {
    return txnLog;
  }

  /**
   * Loads the newest valid snapshot into the tree and replays all later transactions. If the server
   * has no data and is allowed to start empty, this method writes an initial snapshot. A missing
   * snapshot at a later start then indicates data loss.
   *
   * @throws StorageException if the data is unreadable, is corrupt in a way that a crash cannot
   *     explain, or is absent while {@code zookeeper.db.autocreate} is false
   */
  public void recover(ZnodeTree tree) {
    replay(tree, txn -> {}, ZkDataRecovery::refuse);
    txnLog.witness().refuseLoss();
    txnLog.witness().onComplete();
  }

  /**
   * Recovers the tree of an ensemble's member. It starts even if its log is lost or has a gap,
   * because the leader can replace that.
   *
   * @param onReplayed receives each transaction replayed from the log
   */
  public void recover(ZnodeTree tree, Consumer<LoggedTxn> onReplayed) {
    replay(
        tree,
        onReplayed.andThen(txn -> replayedDigest = txn.digest() != null),
        txnLog.witness()::onGap);
    TxnLogWitness.LostLog loss = txnLog.witness().loss();
    if (loss != null && loss.gap() != null) {
      log.warn("{}", loss.text());
    } else if (loss != null) {
      txnLog.witness().onWaiting();
      log.warn(
          "The latest transaction log is missing, so this server copies the leader's data. If that is unexpected, check dataLogDir and its volume dir={} loggedZxid={} zxid={}",
          layout.logDirectory(),
          Zxid.hex(loss.loggedZxid()),
          Zxid.hex(loss.keptZxid()));
    }
  }

  /** Returns whether digests show that the replayed log belongs to the snapshot before it. */
  public boolean isLogVerified(ZnodeTree recovered) {
    return replayedDigest && disk.digest() && recovered.digestMismatchCount() == 0;
  }

  private void replay(
      ZnodeTree tree, Consumer<LoggedTxn> onReplayed, Consumer<StorageException> onGap) {
    ZkRecoveryConfig config = new ZkRecoveryConfig(MAX_RECORD_BYTES, disk.trustEmptySnapshot());
    ZkDataRecovery.Result recovered =
        new ZkDataRecovery(layout, config, clock::nanoTime)
            .recover(new DataTreeLoader(tree, onReplayed), onGap);
    metrics.onRecovered(recovered.snapshotMs(), recovered.replayMs(), recovered.replayedCount());
    if (txnLog.witness().loss() != null) {
      return; // The files around a gap stay as they are until the leader replaces them.
    }
    long logEnd =
        recovered.replayedCount() > 0
            ? recovered.lastZxid()
            : ZkDataRecovery.logEnd(layout, MAX_RECORD_BYTES);
    boolean isComplete = txnLog.witness().check(logEnd) == null;
    if (recovered.snapshot() == null && recovered.replayedCount() == 0) {
      if (!disk.createDatabase() && !layout.mayBeEmpty()) {
        throw StorageException.invalidState(
            layout.snapshotDirectory(),
            "no snapshot or transaction log was found. Restore the data, or create a file named"
                + " initialize in "
                + disk.dataDir()
                + " to start empty with zookeeper.db.autocreate=false");
      }
      writeSnapshot(new ZkSnapshotContents(0, tree.sessions(), tree.image()));
    }
    layout.deleteInitialize();
    if (isComplete && layout.isSplit() && logEnd == 0 && tree.lastZxid() > 0) {
      log.warn(
          "Starting from a snapshot without a transaction log. That is expected after a restore or a full sync; otherwise stop the server, and check dataLogDir and its volume dir={}",
          layout.logDirectory());
    }
    if (logEnd < tree.lastZxid() && (logEnd > 0 || layout.snapshots().size() > 1)) {
      // Only the snapshot has the latest transactions, as when the log was copied before it.
      txnLog.recoveryFiles().onLost(tree.lastZxid());
    }
    txnLog.recoveryFiles().rescan(layout, tree.lastZxid());
    txnLog.recoveryFiles().storeGap(layout);
    txnLog.witness().onLoaded(tree.lastZxid());
    if (tree.digestMismatchCount() > 0) {
      log.error(
          "The recovered data tree does not match the digests in the snapshot and transaction log,"
              + " so the data may be corrupt digestMismatches={} dir={}",
          tree.digestMismatchCount(),
          layout.logDirectory());
    }
  }

  /** Returns the storage operations that only a quorum peer needs: epoch files, TRUNC and SNAP. */
  public QuorumPeerStorage quorumPeerStore() {
    QuorumPeerStorage store =
        new QuorumPeerStorage(
            layout,
            new ZkRecoveryConfig(MAX_RECORD_BYTES, disk.trustEmptySnapshot()),
            clock::nanoTime,
            this::writeSnapshot,
            snapshotConfig,
            txnLog);
    epochs = store.epochs();
    return store;
  }

  /**
   * Creates the directories and the epoch files again if they were deleted. Called on the txnlog
   * lane.
   */
  void restoreDerivedFiles() {
    txnLog.volumes().ensureDirectories();
    txnLog.noteDeletedLog();
    if (epochs != null) {
      epochs.restoreIfDeleted();
    }
  }

  /**
   * Returns the deleted snapshot and transaction log files that a restart would need. A log that
   * another process has truncated counts as deleted.
   */
  List<Path> findMissingFiles() {
    txnLog.rollIfTruncated();
    txnLog.witness().retry();
    return txnLog.recoveryFiles().findMissing();
  }

  /**
   * Writes a final snapshot if files that a restart needs were deleted since the last check by
   * {@link DeletedZkDataFileMonitor}. Called after the lanes have stopped.
   */
  public void snapshotIfFilesAreMissing(ZnodeTree tree) {
    txnLog.rollIfUsable();
    List<Path> missing = findMissingFiles();
    if (!missing.isEmpty()) {
      log.warn(
          "Files that ZooKeeper needs for a restart were deleted; writing a snapshot before"
              + " shutdown files={}",
          missing);
      try {
        restoreDerivedFiles();
        writeSnapshot(new ZkSnapshotContents(tree.lastZxid(), tree.sessions(), tree.image()));
      } catch (StorageException e) {
        log.error(
            "ZooKeeper's data files were deleted while the server was running, and writing a new"
                + " snapshot during shutdown failed. Restore the files before the next start: {}",
            e.getMessage());
      }
    }
  }

  /**
   * Returns the temporary file for a snapshot uploaded for a restore. No ZooKeeper release mistakes
   * a file with this name for a snapshot.
   */
  public Path restoreFile() {
    return ZkDataDirLayout.unfinished(layout.snapshotDirectory().resolve("restore"));
  }

  /** Creates the directories again if they were moved away. Callable from any thread. */
  public void ensureDirectories() {
    txnLog.volumes().ensureDirectories();
  }

  /**
   * Loads an uploaded snapshot into a tree, sets the tree's zxid from the snapshot's trailer, and
   * deletes the file.
   *
   * @throws io.castellan.zk.protocol.jute.JuteException if the snapshot is corrupt or has no last
   *     zxid
   * @throws StorageException if it cannot be read
   */
  public void load(Path file, ZnodeTree tree) {
    Path renamed =
        file.resolveSibling(
            file.getFileName() + IncompleteSnapshotDetector.detectCompression(file).suffix());
    DataTreeLoader loader = new DataTreeLoader(tree);
    DurableFileOps.rename(file, renamed);
    try {
      ZkSnapshotReader.read(
          new ZkDataDirLayout.ZxidFile(renamed, 0), loader, MAX_RECORD_BYTES, clock::nanoTime);
    } finally {
      DurableFileOps.delete(renamed);
    }
    loader.finish(renamed);
    if (!loader.lastZxidKnown()) {
      throw new JuteException(
          "The snapshot does not end with its last processed zxid, which ZooKeeper 3.9 and later"
              + " write");
    }
  }

  /** Writes a snapshot and returns its path. Runs on the snapshot lane. */
  public Path writeSnapshot(ZkSnapshotContents image) {
    return write(image, snapshotConfig, () -> true);
  }

  /**
   * Writes a snapshot, at a reduced rate while no caller is waiting for it.
   *
   * @param urgent whether a caller is currently waiting
   */
  public Path writeSnapshot(ZkSnapshotContents image, BooleanSupplier urgent) {
    return write(image, snapshotConfig, urgent);
  }

  /**
   * Writes a snapshot that is exported so that a server can be restored from it. The snapshot ends
   * with the last zxid even if digests are disabled, as in Apache ZooKeeper. Runs on the snapshot
   * lane.
   */
  public Path writeSnapshotToSend(ZkSnapshotContents image) {
    return write(image, snapshotConfig.forExport(), () -> true);
  }

  private Path write(ZkSnapshotContents image, ZkSnapshotConfig config, BooleanSupplier urgent) {
    txnLog.volumes().ensureDirectories();
    txnLog.recoveryFiles().storeGap(layout);
    Path file =
        ZkSnapshotFileWriter.write(layout, new DataTreeSnapshotAdapter(image), config, urgent);
    txnLog.recoveryFiles().onSnapshotWritten(new ZkDataDirLayout.ZxidFile(file, image.zxid()));
    return file;
  }

  /** Schedules the periodic autopurge on the snapshot lane. Called before that lane is started. */
  public void schedulePurge(Lane lane, ZooPurge config) {
    if (config.intervalHours() > 0) {
      lane.execute(() -> purge(lane, config));
    } else {
      log.info(
          "Autopurge is disabled, so old snapshots and transaction logs remain until zkCleanup.sh"
              + " is run autopurge.purgeInterval=0");
    }
  }

  private void purge(Lane lane, ZooPurge config) {
    try {
      SnapshotAndLogPurger.run(layout, config.retainCount());
    } catch (StorageException e) {
      log.error(
          "Autopurge failed and will run again in {} h; check the data directory: {}",
          config.intervalHours(),
          e.getMessage());
    }
    lane.schedule(TimeUnit.HOURS.toMillis(config.intervalHours()), () -> purge(lane, config));
  }

  @Override
  public void close() {
    try {
      txnLog.close();
    } finally {
      locks.forEach(DirectoryLock::close);
    }
  }
}
