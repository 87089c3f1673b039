package io.castellan.server.zk.quorum;

import io.castellan.server.zk.pipeline.ZkWritePipeline;
import io.castellan.server.zk.tree.ZkSnapshotContents;
import io.castellan.server.zk.zab.CommittedProposalCache;
import io.castellan.server.zk.zab.ConnectedLearnerRegistry;
import io.castellan.server.zk.zab.ZabAction;
import io.castellan.server.zk.zab.ZabLeaderRole;
import io.castellan.server.zk.zab.Zxid;
import java.util.List;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * Makes an uploaded snapshot the state of the whole ensemble. Owned by the ensemble lane.
 *
 * <p>Apache ZooKeeper replaces one member's tree, and the members differ until each is restored.
 * Here a restore is the last transaction of an epoch. The member stands for election with that
 * zxid, for which the leader steps down. Once elected, it installs the snapshot, and Zab takes it
 * to the others with SNAP. Nothing is written before, so a member that is not elected keeps the
 * ensemble's data. One that fails later has an uncommitted transaction like any other.
 */
final class EnsembleRestore {
  private static final int MAX_ELECTIONS = 5;
  private static final int SYNC_POLL_MS = 50;

  private final ZkWritePipeline pipeline;
  private final QuorumPeerConfig config;
  private final ZabDiskActionExecutor storage;
  private final CommittedProposalCache committedLog;

  private @Nullable ZkSnapshotContents snapshot;
  private Consumer<@Nullable String> onDone = error -> {};
  private int elections;
  private boolean standing;
  private long installedZxid;

  EnsembleRestore(
      ZkWritePipeline pipeline,
      QuorumPeerConfig config,
      ZabDiskActionExecutor storage,
      CommittedProposalCache committedLog) {
    this.pipeline = pipeline;
    this.config = config;
    this.storage = storage;
    this.committedLog = committedLog;
  }

  /** Starts a restore. The callback receives null, or the reason for a failure. */
  void begin(ZkSnapshotContents contents, Consumer<@Nullable String> callback) {
    snapshot = contents;
    onDone = callback;
    elections = 0;
    if (pipeline.isServing()) {
      onServing();
    }
  }

  boolean isPending() {
    return snapshot != null;
  }

  /** Returns the zxid with which this server stands for election. */
  long electionZxid() {
    return standing ? Zxid.last(storage.currentEpoch()) : pipeline.tree().lastZxid();
  }

  /** Called before each election. */
  void onLooking() {
    if (snapshot != null && ++elections > MAX_ELECTIONS) {
      failUnelected();
    }
  }

  /** Called for an election's winner, before it begins to lead. */
  void onElected() {
    long zxid = electionZxid();
    if (snapshot != null
        && standing
        && (installedZxid != zxid || pipeline.tree().lastZxid() != zxid)) {
      installedZxid = zxid;
      committedLog.clear();
      // The snapshot may be an older ensemble's. New zxids must exceed those in its znodes.
      long epoch = Math.max(storage.acceptedEpoch(), Zxid.epoch(snapshot.zxid()));
      pipeline.execute(
          List.of(
              new ZabAction.WriteAcceptedEpoch(epoch),
              new ZabAction.InstallSnapshot(
                  new ZkSnapshotContents(zxid, snapshot.sessions(), snapshot.tree()))));
    }
  }

  void onServing() {
    if (snapshot == null) {
      return;
    }
    if (standing && pipeline.role() instanceof ZabLeaderRole) {
      reset();
      awaitLearners(config.timeouts().syncMs());
    } else if (snapshot.isRestoredIn(
        pipeline.snapshotImage(), pipeline.lane().clock().wallClockMs())) {
      finish(null); // Another member was given the snapshot first.
    } else if (config.quorumConfig().quorumVerifier().weight(config.serverId()) == 0) {
      finish("This server cannot be elected. Restore a voting member, whose data it then copies");
    } else if (elections >= MAX_ELECTIONS) {
      failUnelected();
    } else {
      standing = true;
      pipeline.execute(List.of(new ZabAction.LeaveRole("a snapshot is being restored")));
    }
  }

  /** The operator's next step is to move another member's files, which must not be syncing then. */
  private void awaitLearners(long remainingMs) {
    ConnectedLearnerRegistry learners = pipeline.role().learners();
    if (learners == null
        || (learners.syncing(true) == 0
            && (remainingMs <= 0
                || learners.syncedFollowers() + learners.syncedObservers() + 1
                    >= config.quorumConfig().active().servers().size()))) {
      finish(null);
    } else {
      pipeline.lane().schedule(SYNC_POLL_MS, () -> awaitLearners(remainingMs - SYNC_POLL_MS));
    }
  }

  void failUnelected() {
    finish(
        installedZxid != 0
            ? "The snapshot is installed on this server, but no majority has confirmed it. It can still take effect at a later election, so start the other servers and check the znodes. The log line with TREE_REPLACED names the copy of the former tree"
            : "This server was not elected, so the restore is not confirmed. Check that a majority runs, and that the leader is not Apache ZooKeeper or Castellan 0.4 or earlier; or restore the leader");
  }

  private void finish(@Nullable String error) {
    reset();
    Consumer<@Nullable String> callback = onDone;
    onDone = _ -> {}; // It refers to the uploaded tree.
    callback.accept(error);
  }

  private void reset() {
    snapshot = null;
    standing = false;
    installedZxid = 0;
  }
}
