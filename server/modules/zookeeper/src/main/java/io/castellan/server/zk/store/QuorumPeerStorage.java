package io.castellan.server.zk.store;

import io.castellan.server.fault.Fault;
import io.castellan.server.storage.StorageException;
import io.castellan.server.zk.tree.ZkSnapshotContents;
import io.castellan.server.zk.tree.ZnodeTree;
import io.castellan.server.zk.zab.Zxid;
import java.nio.file.Path;
import java.util.List;
import java.util.function.Consumer;
import java.util.function.LongSupplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The storage operations that only a quorum peer needs: epoch files, TRUNC and SNAP. Owned by the
 * txnlog lane. TRUNC and SNAP may be applied only while no transaction log is open and no snapshot
 * is being written.
 */
public final class QuorumPeerStorage {
  private static final Logger log = LoggerFactory.getLogger(QuorumPeerStorage.class);

  private final ZkDataDirLayout layout;
  private final ZkRecoveryConfig config;
  private final LongSupplier nanoTime;
  private final Consumer<ZkSnapshotContents> snapshotWriter;
  private final ZkSnapshotConfig snapshotConfig;
  private final TxnLogWitness witness;
  private final ZabEpochFiles epochs;
  private final MissingZkDataFileDetector recoveryFiles;
  private final UnmountedDataDirDetector volumes;

  /**
   * Creates the storage of a quorum peer.
   *
   * @param snapshotWriter writes and fsyncs a snapshot
   */
  QuorumPeerStorage(
      ZkDataDirLayout layout,
      ZkRecoveryConfig config,
      LongSupplier nanoTime,
      Consumer<ZkSnapshotContents> snapshotWriter,
      ZkSnapshotConfig snapshotConfig,
      TxnLog txnLog) {
    this.snapshotConfig = snapshotConfig;
    this.witness = txnLog.witness();
    this.volumes = txnLog.volumes();
    this.recoveryFiles = txnLog.recoveryFiles();
    this.layout = layout;
    this.config = config;
    this.nanoTime = nanoTime;
    this.snapshotWriter = snapshotWriter;
    this.epochs = new ZabEpochFiles(layout, volumes::ensureDirectories);
  }

  public ZabEpochFiles epochs() {
    return epochs;
  }

  public TxnLogWitness witness() {
    return witness;
  }

  /**
   * Goes on without the lost transactions if the operator has accepted that, and returns whether.
   * The server can no longer claim the history of its currentEpoch, so that falls to the epoch of
   * its data.
   */
  public boolean giveUpIfAccepted(long lastZxid) {
    if (witness.loss() == null || !witness.isLossAccepted()) {
      return false;
    }
    epochs.writeCurrentEpoch(Zxid.epoch(lastZxid));
    witness.onComplete();
    return true;
  }

  /**
   * Returns a reader of the transaction log for sending DIFF syncs to learners.
   *
   * @param logSizeFactor the most log data that a DIFF sync may send, as a fraction of the snapshot
   *     size
   */
  public DiffSyncTxnLogReader syncSource(double logSizeFactor) {
    return new DiffSyncTxnLogReader(
        layout, config.maxLengthBytes(), logSizeFactor, recoveryFiles::lostThroughZxid);
  }

  /**
   * Returns the lowest zxid that {@link #truncate} accepts. This is the zxid of the oldest snapshot
   * whose later transaction logs are all still on disk, or {@link Long#MAX_VALUE} if there is no
   * such snapshot.
   */
  public long oldestZxid() {
    volumes.ensureDirectories();
    long lostThroughZxid = recoveryFiles.lostThroughZxid();
    return layout.snapshots().stream()
        .mapToLong(ZkDataDirLayout.ZxidFile::zxid)
        .filter(zxid -> zxid >= lostThroughZxid)
        .min()
        .orElse(Long.MAX_VALUE);
  }

  /**
   * Saves a tree that TRUNC or SNAP is about to replace. Zab takes a transaction's absence from the
   * leader as proof that it was never committed. That holds only if no voter has lost its data,
   * which the protocol cannot show.
   */
  public void keepCopy(ZkSnapshotContents own) {
    if (own.tree().isPristine()) {
      return;
    }
    volumes.ensureDirectories();
    Path file = layout.nextDiscarded(own.zxid(), snapshotConfig.compression());
    try {
      ZkSnapshotFileWriter.writeTo(
          file, new DataTreeSnapshotAdapter(own), snapshotConfig.forExport(), () -> true);
    } catch (StorageException e) {
      if (!e.isFull()) {
        throw e;
      }
      // The ensemble may need this server for its quorum.
      log.warn(
          "Cannot save a copy of the data tree that the leader's is about to replace: {}",
          e.getMessage());
      return;
    }
    log.warn(
        "{} file={}",
        Fault.TREE_REPLACED.text(
            layout.snapshot(own.zxid(), snapshotConfig.compression()).getFileName()),
        file);
  }

  /**
   * Discards all transactions after {@code zxid}.
   *
   * @param tree the tree into which the remaining state is loaded
   * @throws StorageException if the disk fails, or the remaining history does not end at that zxid
   */
  public void truncate(long zxid, ZnodeTree tree) {
    witness.beforeRewrite();
    TxnLogTruncator.truncate(layout, zxid, config.maxLengthBytes());
    new ZkDataRecovery(layout, config, nanoTime).recover(new DataTreeLoader(tree));
    recoveryFiles.rescan(layout, tree.lastZxid());
    witness.onLoaded(tree.lastZxid());
    boolean isEpochStart = zxid == Zxid.first(Zxid.epoch(zxid));
    if (tree.lastZxid() != zxid && !isEpochStart) {
      throw StorageException.invalidState(
          layout.logDirectory(),
          Fault.TRUNCATION_FAILED.text(Zxid.hex(zxid), Zxid.hex(tree.lastZxid())));
    }
  }

  /**
   * Replaces all data on disk with the given snapshot. A crash at any point leaves either an
   * earlier state of this server or the new state. The logged transactions after the snapshot's
   * zxid are truncated first, so that they are never replayed on top of the snapshot. Then the
   * snapshot is written, and finally the old logs and snapshots are deleted.
   */
  public void install(ZkSnapshotContents image) {
    volumes.ensureDirectories();
    witness.beforeRewrite();
    TxnLogTruncator.truncateLogs(layout, image.zxid(), config.maxLengthBytes());
    List<ZkDataDirLayout.ZxidFile> oldSnapshots = layout.snapshots();
    snapshotWriter.accept(image);
    TxnLogTruncator.deleteLogs(layout);
    TxnLogTruncator.deleteSnapshots(oldSnapshots, image.zxid());
    recoveryFiles.rescan(layout, image.zxid());
    witness.onLoaded(image.zxid());
  }
}
