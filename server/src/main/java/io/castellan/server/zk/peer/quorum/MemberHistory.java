package io.castellan.server.zk.peer.quorum;

import io.castellan.server.lane.Lane;
import io.castellan.server.storage.StorageException;
import io.castellan.server.zk.ensemble.Standing;
import io.castellan.server.zk.ensemble.Step;
import io.castellan.server.zk.ensemble.Zxid;
import io.castellan.server.zk.peer.Ensemble;
import io.castellan.server.zk.store.EpochFiles;
import io.castellan.server.zk.store.MemberStore;
import io.castellan.server.zk.tree.SnapshotImage;
import io.castellan.server.zk.tree.ZnodeTree;
import java.util.function.Supplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Executes a quorum peer's disk steps and caches its persisted epochs. Later steps wait until the
 * disk operation completes. Owned by the ensemble lane.
 */
final class MemberHistory {
  private static final Logger log = LoggerFactory.getLogger(MemberHistory.class);

  private final Ensemble ensemble;
  private final Lane snapshotLane;
  private final MemberStore store;
  private long acceptedEpoch;
  private long currentEpoch;
  private boolean startsAnew;

  MemberHistory(Ensemble ensemble, Lane snapshotLane, MemberStore store) {
    this.ensemble = ensemble;
    this.snapshotLane = snapshotLane;
    this.store = store;
    EpochFiles.Epochs epochs = store.epochs().recover(ensemble.tree().lastZxid());
    this.acceptedEpoch = epochs.accepted();
    this.currentEpoch = epochs.current();
  }

  long currentEpoch() {
    return currentEpoch;
  }

  /**
   * Returns the error for data that belongs to another ensemble.
   *
   * @param epoch the leader's epoch
   */
  StorageException strange(long epoch) {
    return store.epochs().strange(epoch);
  }

  /** Returns the state with which this server assumes a role. */
  Standing standing(long serverId) {
    return new Standing(
        serverId,
        acceptedEpoch,
        currentEpoch,
        ensemble.tree().lastZxid(),
        store.oldestZxid(),
        startsAnew);
  }

  /**
   * Starts a disk step.
   *
   * @param next runs on the ensemble lane when the step completes
   * @return whether the step has already completed
   */
  boolean begin(Step step, Runnable next) {
    if (step instanceof Step.StartAnew) {
      startsAnew = true;
      return true;
    }
    if (step instanceof Step.Force) {
      ensemble.onLogLane(() -> MemberHistory::nothing, next);
    } else if (step instanceof Step.WriteAcceptedEpoch write) {
      ensemble.onLogLane(
          () -> {
            store.epochs().writeAcceptedEpoch(write.epoch());
            return () -> acceptedEpoch = write.epoch();
          },
          next);
    } else if (step instanceof Step.WriteCurrentEpoch write) {
      ensemble.onLogLane(
          () -> {
            store.epochs().writeCurrentEpoch(write.epoch());
            return () -> currentEpoch = write.epoch();
          },
          next);
    } else if (step instanceof Step.TruncateTo truncate) {
      afterSnapshots(() -> truncate(truncate.zxid()), next);
    } else if (step instanceof Step.Install install) {
      afterSnapshots(() -> install(install.image()), next);
    } else {
      throw new IllegalStateException("Unexpected step " + step + ", which is not a disk step");
    }
    return false;
  }

  /** Runs the task after everything logged so far is fsynced. */
  void afterForce(Runnable next) {
    ensemble.onLogLane(() -> MemberHistory::nothing, next);
  }

  /** The follow-up for a step that only needs the fsync. */
  private static void nothing() {}

  /**
   * Runs a task that replaces files after any snapshot in progress has finished. Otherwise that
   * snapshot could appear after its state was discarded.
   */
  private void afterSnapshots(Supplier<Runnable> onDisk, Runnable next) {
    Lane lane = ensemble.lane();
    ensemble.rollLog();
    snapshotLane.execute(() -> lane.execute(() -> ensemble.onLogLane(onDisk, next)));
  }

  /** Runs on the txnlog lane. */
  private Runnable truncate(long zxid) {
    log.info("Truncating the transaction log on TRUNC from the leader zxid={}", Zxid.hex(zxid));
    ZnodeTree remaining = new ZnodeTree(ensemble.tree().image().rules());
    store.truncate(zxid, remaining);
    return () -> ensemble.become(remaining, zxid);
  }

  /** Runs on the txnlog lane. */
  private Runnable install(SnapshotImage image) {
    log.info(
        "Replacing the local data with the leader's state zxid={} nodes={}",
        Zxid.hex(image.zxid()),
        image.tree().count());
    store.install(image);
    ZnodeTree loaded = new ZnodeTree(image.tree().rules());
    loaded.load(image);
    return () -> {
      startsAnew = false;
      ensemble.become(loaded, image.zxid());
    };
  }
}
