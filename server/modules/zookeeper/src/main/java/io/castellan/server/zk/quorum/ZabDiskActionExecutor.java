package io.castellan.server.zk.quorum;

import io.castellan.server.lane.Lane;
import io.castellan.server.storage.StorageException;
import io.castellan.server.zk.pipeline.ZkWritePipeline;
import io.castellan.server.zk.store.DiffSyncTxnLogReader;
import io.castellan.server.zk.store.QuorumPeerStorage;
import io.castellan.server.zk.store.TxnLogWitness.LostLog;
import io.castellan.server.zk.store.ZabEpochFiles;
import io.castellan.server.zk.tree.ImmutableDataTree;
import io.castellan.server.zk.tree.ZkSnapshotContents;
import io.castellan.server.zk.tree.ZnodeTree;
import io.castellan.server.zk.zab.QuorumPeerLogPosition;
import io.castellan.server.zk.zab.ZabAction;
import io.castellan.server.zk.zab.Zxid;
import java.util.Map;
import java.util.function.Consumer;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Executes the Zab actions that need the disk, and caches the quorum peer's persisted epochs. Later
 * actions wait until the disk operation completes. Owned by the ensemble lane.
 */
public final class ZabDiskActionExecutor {
  private static final Logger log = LoggerFactory.getLogger(ZabDiskActionExecutor.class);

  private final ZkWritePipeline pipeline;
  private final Lane snapshotLane;
  private final QuorumPeerStorage store;
  private long acceptedEpoch;
  private long currentEpoch;
  private long epochEnd;
  private boolean needsFullSync;
  private @Nullable LostLog lostLog;

  /** The tree before the first transaction that did not fit it, until a full sync. */
  private @Nullable ZkSnapshotContents diverged;

  /**
   * Creates the executor for Zab's disk actions and reads the acceptedEpoch and currentEpoch files.
   *
   * @param snapshotLane writes snapshots
   * @param store the data directories, not yet in use by any other thread
   * @param logVerified see {@link ZabEpochFiles#recover}
   */
  public ZabDiskActionExecutor(
      ZkWritePipeline pipeline, Lane snapshotLane, QuorumPeerStorage store, boolean logVerified) {
    this.pipeline = pipeline;
    this.snapshotLane = snapshotLane;
    this.store = store;
    store.giveUpIfAccepted(pipeline.tree().lastZxid());
    this.lostLog = store.witness().loss();
    ZabEpochFiles.Epochs epochs = store.epochs().recover(pipeline.tree().lastZxid(), logVerified);
    this.acceptedEpoch = epochs.accepted();
    this.currentEpoch = epochs.current();
    this.epochEnd = store.witness().epochEnd();
  }

  /**
   * Returns a reader of the transaction log that the leader uses to send DIFF syncs to learners.
   */
  DiffSyncTxnLogReader syncSource(double logSizeFactor) {
    return store.syncSource(logSizeFactor);
  }

  /** Remembers the last tree that has only this server's own history. */
  void onDiverged(long zxid, ImmutableDataTree tree) {
    diverged = new ZkSnapshotContents(zxid, Map.copyOf(pipeline.tree().sessions()), tree);
  }

  /** A leader's tree is the ensemble's, whatever it has diverged from. */
  void onLeading() {
    diverged = null;
  }

  long acceptedEpoch() {
    return acceptedEpoch;
  }

  long currentEpoch() {
    return currentEpoch;
  }

  /** Returns the last zxid of the epoch that this server has last led to its end, or 0. */
  long epochEnd() {
    return epochEnd;
  }

  /** Called when this server has stopped leading, and has no connection to a learner. */
  void onEpochEnded(long lastZxid) {
    epochEnd = lastZxid;
    if (!store.witness().isInUse()) {
      return;
    }
    pipeline.onLogLane(
        () -> {
          store.witness().setEpochEnd(lastZxid);
          return ZabDiskActionExecutor::noOp;
        },
        ZabDiskActionExecutor::noOp);
  }

  /** Returns what this server has lost, until it has a leader's history. */
  @Nullable LostLog lostLog() {
    return lostLog;
  }

  /** Looks whether the operator has accepted the loss, and then runs {@code next}. */
  void checkLossAccepted(Runnable next) {
    long lastZxid = pipeline.tree().lastZxid();
    Runnable onAccepted =
        () -> {
          lostLog = null;
          currentEpoch = Zxid.epoch(lastZxid);
        };
    pipeline.onLogLane(
        () -> store.giveUpIfAccepted(lastZxid) ? onAccepted : ZabDiskActionExecutor::noOp, next);
  }

  /**
   * Returns the error to report when this server's data directory belongs to another ensemble.
   *
   * @param epoch the leader's epoch
   */
  StorageException foreignDataError(long epoch) {
    return store.epochs().foreignDataError(epoch);
  }

  /**
   * Finds this server's acceptedEpoch, currentEpoch and range of stored zxids, which a new leader,
   * follower or observer role starts from.
   *
   * @param next receives them on the ensemble lane
   */
  void readDiskState(long serverId, boolean abstains, Consumer<QuorumPeerLogPosition> next) {
    pipeline.onLogLane(
        () -> {
          long oldestZxid = store.oldestZxid();
          return () ->
              next.accept(
                  new QuorumPeerLogPosition(
                      serverId,
                      acceptedEpoch,
                      currentEpoch,
                      pipeline.tree().lastZxid(),
                      oldestZxid,
                      needsFullSync || lostLog != null,
                      abstains));
        },
        ZabDiskActionExecutor::noOp);
  }

  /**
   * Starts a Zab action that needs disk I/O, such as an fsync or a write of an epoch file.
   *
   * @param next runs on the ensemble lane when the action completes
   * @return whether the action has already completed
   */
  boolean begin(ZabAction action, Runnable next) {
    if (action instanceof ZabAction.RequireFullSync) {
      needsFullSync = true;
      return true;
    }
    switch (action) {
      case ZabAction.Fsync _ -> pipeline.onLogLane(() -> ZabDiskActionExecutor::noOp, next);
      case ZabAction.WriteAcceptedEpoch write ->
          pipeline.onLogLane(
              () -> {
                store.epochs().writeAcceptedEpoch(write.epoch());
                return () -> acceptedEpoch = write.epoch();
              },
              next);
      case ZabAction.WriteCurrentEpoch write ->
          pipeline.onLogLane(
              () -> {
                store.witness().onComplete(); // The leader's history is on disk.
                store.epochs().writeCurrentEpoch(write.epoch());
                store.witness().onEpochChanged();
                return () -> {
                  currentEpoch = write.epoch();
                  epochEnd = 0;
                  lostLog = null;
                };
              },
              next);
      case ZabAction.TruncateTo truncate -> afterSnapshots(() -> truncate(truncate.zxid()), next);
      case ZabAction.InstallSnapshot install ->
          afterSnapshots(() -> install(install.image()), next);
      default ->
          throw new IllegalStateException(
              "Unexpected action " + action + ", which is not a disk action");
    }
    return false;
  }

  /** Runs the task after everything logged so far is fsynced. */
  void afterFsync(Runnable next) {
    pipeline.onLogLane(() -> ZabDiskActionExecutor::noOp, next);
  }

  /**
   * Does nothing. Used as the completion callback when the caller only needs to wait for an fsync.
   */
  private static void noOp() {}

  /**
   * Waits for any snapshot in progress to finish, then runs a task that truncates or replaces the
   * data files. Without the wait, a snapshot of the discarded state could reach the disk after the
   * task has run.
   */
  private void afterSnapshots(Supplier<Runnable> diskTask, Runnable next) {
    Lane lane = pipeline.lane();
    ZkSnapshotContents own = diverged == null ? pipeline.snapshotImage() : diverged;
    diverged = null;
    Supplier<Runnable> copyFirst =
        () -> {
          store.keepCopy(own);
          return diskTask.get();
        };
    pipeline.rollLog();
    snapshotLane.execute(() -> lane.execute(() -> pipeline.onLogLane(copyFirst, next)));
  }

  /**
   * Truncates the transaction log and reloads the data tree, on the txnlog lane. Returns a task
   * that installs the reloaded tree on the ensemble lane.
   */
  private Runnable truncate(long zxid) {
    log.info("Truncating the transaction log on TRUNC from the leader zxid={}", Zxid.hex(zxid));
    ZnodeTree truncatedTree = new ZnodeTree(pipeline.tree().image().options());
    store.truncate(zxid, truncatedTree);
    return () -> pipeline.replaceTree(truncatedTree, zxid);
  }

  /**
   * Replaces the data on disk with the leader's snapshot, on the txnlog lane. Returns a task that
   * installs the new data tree on the ensemble lane.
   */
  private Runnable install(ZkSnapshotContents image) {
    log.info(
        "Replacing the local ZooKeeper data with a snapshot zxid={} nodes={}",
        Zxid.hex(image.zxid()),
        image.tree().count());
    store.install(image);
    ZnodeTree loaded = new ZnodeTree(image.tree().options());
    loaded.load(image);
    return () -> {
      needsFullSync = false;
      pipeline.replaceTree(loaded, image.zxid());
    };
  }
}
