package io.castellan.server.zk.quorum;

import io.castellan.server.lane.Lane;
import io.castellan.server.storage.StorageException;
import io.castellan.server.zk.pipeline.EnsembleDriver;
import io.castellan.server.zk.store.EpochFiles;
import io.castellan.server.zk.store.QuorumPeerStore;
import io.castellan.server.zk.store.TxnLogSyncSource;
import io.castellan.server.zk.tree.SnapshotImage;
import io.castellan.server.zk.tree.ZnodeTree;
import io.castellan.server.zk.zab.PeerDiskState;
import io.castellan.server.zk.zab.ZabStep;
import io.castellan.server.zk.zab.Zxid;
import java.util.function.Supplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Executes a quorum peer's disk steps and caches its persisted epochs. Later steps wait until the
 * disk operation completes. Owned by the ensemble lane.
 */
public final class PeerDiskStateManager {
  private static final Logger log = LoggerFactory.getLogger(PeerDiskStateManager.class);

  private final EnsembleDriver ensemble;
  private final Lane snapshotLane;
  private final QuorumPeerStore store;
  private long acceptedEpoch;
  private long currentEpoch;
  private boolean needsFullSync;

  /**
   * Creates the manager and reads the epoch files.
   *
   * @param snapshotLane writes snapshots
   * @param store the data directories, not yet in use by any other thread
   */
  public PeerDiskStateManager(EnsembleDriver ensemble, Lane snapshotLane, QuorumPeerStore store) {
    this.ensemble = ensemble;
    this.snapshotLane = snapshotLane;
    this.store = store;
    EpochFiles.Epochs epochs = store.epochs().recover(ensemble.tree().lastZxid());
    this.acceptedEpoch = epochs.accepted();
    this.currentEpoch = epochs.current();
  }

  /** Returns a source for syncing learners from the transaction log. */
  TxnLogSyncSource syncSource(double logSizeFactor) {
    return store.syncSource(logSizeFactor);
  }

  long currentEpoch() {
    return currentEpoch;
  }

  /**
   * Returns the error for data that belongs to another ensemble.
   *
   * @param epoch the leader's epoch
   */
  StorageException foreignDataError(long epoch) {
    return store.epochs().foreignDataError(epoch);
  }

  /** Returns the state with which this server assumes a role. */
  PeerDiskState diskState(long serverId) {
    return new PeerDiskState(
        serverId,
        acceptedEpoch,
        currentEpoch,
        ensemble.tree().lastZxid(),
        store.oldestZxid(),
        needsFullSync);
  }

  /**
   * Starts a disk step.
   *
   * @param next runs on the ensemble lane when the step completes
   * @return whether the step has already completed
   */
  boolean begin(ZabStep step, Runnable next) {
    if (step instanceof ZabStep.RequireFullSync) {
      needsFullSync = true;
      return true;
    }
    if (step instanceof ZabStep.Fsync) {
      ensemble.onLogLane(() -> PeerDiskStateManager::noOp, next);
    } else if (step instanceof ZabStep.WriteAcceptedEpoch write) {
      ensemble.onLogLane(
          () -> {
            store.epochs().writeAcceptedEpoch(write.epoch());
            return () -> acceptedEpoch = write.epoch();
          },
          next);
    } else if (step instanceof ZabStep.WriteCurrentEpoch write) {
      ensemble.onLogLane(
          () -> {
            store.epochs().writeCurrentEpoch(write.epoch());
            return () -> currentEpoch = write.epoch();
          },
          next);
    } else if (step instanceof ZabStep.TruncateTo truncate) {
      afterSnapshots(() -> truncate(truncate.zxid()), next);
    } else if (step instanceof ZabStep.InstallSnapshot install) {
      afterSnapshots(() -> install(install.image()), next);
    } else {
      throw new IllegalStateException("Unexpected step " + step + ", which is not a disk step");
    }
    return false;
  }

  /** Runs the task after everything logged so far is fsynced. */
  void afterFsync(Runnable next) {
    ensemble.onLogLane(() -> PeerDiskStateManager::noOp, next);
  }

  /** The follow-up for a step that only needs the fsync. */
  private static void noOp() {}

  /**
   * Runs a task that replaces files after any snapshot in progress has finished. Otherwise that
   * snapshot could appear after its state was discarded.
   */
  private void afterSnapshots(Supplier<Runnable> diskTask, Runnable next) {
    Lane lane = ensemble.lane();
    ensemble.rollLog();
    snapshotLane.execute(() -> lane.execute(() -> ensemble.onLogLane(diskTask, next)));
  }

  /** Runs on the txnlog lane. */
  private Runnable truncate(long zxid) {
    log.info("Truncating the transaction log on TRUNC from the leader zxid={}", Zxid.hex(zxid));
    ZnodeTree remaining = new ZnodeTree(ensemble.tree().image().rules());
    store.truncate(zxid, remaining);
    return () -> ensemble.replaceTree(remaining, zxid);
  }

  /** Runs on the txnlog lane. */
  private Runnable install(SnapshotImage image) {
    log.info(
        "Replacing the local ZooKeeper data with a snapshot from the leader zxid={} nodes={}",
        Zxid.hex(image.zxid()),
        image.tree().count());
    store.install(image);
    ZnodeTree loaded = new ZnodeTree(image.tree().rules());
    loaded.load(image);
    return () -> {
      needsFullSync = false;
      ensemble.replaceTree(loaded, image.zxid());
    };
  }
}
