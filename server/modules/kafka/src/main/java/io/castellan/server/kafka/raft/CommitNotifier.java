package io.castellan.server.kafka.raft;

import io.castellan.kafka.protocol.record.InvalidRecordException;
import io.castellan.kafka.protocol.record.Records;
import io.castellan.server.kafka.raft.core.LeaderAndEpoch;
import io.castellan.server.kafka.raft.core.OffsetAndEpoch;
import io.castellan.server.kafka.raft.core.RaftBatch;
import io.castellan.server.kafka.raft.core.RaftNode;

/** Feeds the committed log and the changes of leader to the listener. Owned by the lane. */
final class CommitNotifier {
  /** The size of one run. The lane serves the quorum between the runs of a long backlog. */
  private static final int RUN_BYTES = 4 << 20;

  private final RaftConfig config;
  private final RaftNode node;
  private final MetadataLog log;
  private final RaftListener listener;
  private final Snapshotter snapshotter;
  private LeaderAndEpoch reported = new LeaderAndEpoch(LeaderAndEpoch.NONE, 0);

  private long highWatermark = -1;

  /** The end of what the listener has. */
  private OffsetAndEpoch delivered = OffsetAndEpoch.ZERO;

  CommitNotifier(
      RaftConfig config,
      RaftNode node,
      MetadataLog log,
      RaftListener listener,
      Snapshotter snapshotter) {
    this.config = config;
    this.node = node;
    this.log = log;
    this.listener = listener;
    this.snapshotter = snapshotter;
  }

  /** Delivers one run, and returns whether there is more. */
  boolean run() {
    // The loss of leadership is reported first, so that the controller drops its uncommitted state
    // before it sees another leader's batches at the offsets that it had appended.
    reportLeader();
    OffsetAndEpoch snapshot = log.state().snapshot();
    // A listener that had everything already must still learn that it has caught up.
    boolean news =
        delivered.offset() < node.committedOffset() || highWatermark != node.highWatermark();
    highWatermark = node.highWatermark();
    if (delivered.offset() < snapshot.offset()) {
      try (SnapshotReader values =
          SnapshotReader.open(SnapshotFile.path(config.directory(), snapshot))) {
        listener.onSnapshot(snapshot, values);
        log.stats().onDelivered(values.header().lastTimestampMs());
      }
      delivered = snapshot;
      log.stats().onSnapshotLoaded(log.snapshotSize(snapshot));
      snapshotter.restart();
    }
    if (delivered.offset() < node.committedOffset()) {
      deliverBatches();
    }
    if (news) {
      listener.onDelivered();
      snapshotter.onDelivered(delivered, listener);
      reportLeader();
    }
    return delivered.offset() < node.committedOffset();
  }

  private void deliverBatches() {
    Records records = new Records().wrap(log.read(delivered.offset(), RUN_BYTES));
    try {
      // The read may go beyond the committed offset. Those batches can still be truncated, and the
      // listener cannot undo one.
      while (records.next() && records.lastOffset() < node.committedOffset()) {
        RaftBatch batch = RaftBatch.decode(records.batch());
        listener.onCommit(batch);
        log.stats().onDelivered(batch.timestampMs());
        delivered = new OffsetAndEpoch(batch.endOffset(), batch.epoch());
        snapshotter.onBatch(records.sizeInBytes(), batch.timestampMs());
      }
    } catch (InvalidRecordException e) {
      throw new IllegalStateException("A batch that was just verified is invalid", e);
    }
  }

  private void reportLeader() {
    LeaderAndEpoch leader = node.leader();
    if (leader.leaderId() == config.quorum().self().id() && delivered.epoch() < leader.epoch()) {
      // This node's leadership is withheld until the listener has the epoch's first batch. That
      // batch follows every earlier record, so the controller starts from the complete state.
      leader = new LeaderAndEpoch(LeaderAndEpoch.NONE, leader.epoch());
    }
    if (!leader.equals(reported)) {
      reported = leader;
      listener.onLeaderChange(leader);
    }
  }
}
