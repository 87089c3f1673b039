package io.castellan.server.kafka.share.state;

import io.castellan.kafka.protocol.message.ShareStateRecord;
import io.castellan.server.kafka.share.DeliveryRank;
import io.castellan.server.kafka.share.OffsetRuns;
import io.castellan.server.kafka.share.RecordState;
import io.castellan.server.kafka.share.StateBatch;
import io.castellan.server.kafka.share.StoredState;
import java.util.List;

/**
 * The share coordinator's state of one share partition. It changes only by applying records,
 * whether replayed or newly written. Owned by its shard.
 */
final class GroupProgress {
  private final OffsetRuns<DeliveryRank> deliveries = new OffsetRuns<>();
  private final int snapshotEpoch;
  private final int stateEpoch;
  private final long createdMs;
  private int leaderEpoch;
  private long startOffset;
  private int completeCount;
  private int updates;

  /** Restores the state from a snapshot record. */
  GroupProgress(ShareStateRecord.Snapshot snapshot) {
    this.snapshotEpoch = snapshot.snapshotEpoch();
    this.stateEpoch = snapshot.stateEpoch();
    this.createdMs = snapshot.createTimestamp();
    this.leaderEpoch = snapshot.leaderEpoch();
    this.startOffset = snapshot.startOffset();
    this.completeCount = snapshot.deliveryCompleteCount();
    merge(snapshot.stateBatches());
  }

  /** Applies an update record. */
  void apply(ShareStateRecord.Update update) {
    updates++;
    leaderEpoch = Math.max(leaderEpoch, update.leaderEpoch());
    if (update.startOffset() >= startOffset) {
      startOffset = update.startOffset();
      completeCount = update.deliveryCompleteCount();
      deliveries.removeBelow(startOffset);
    }
    merge(update.stateBatches());
  }

  private void merge(List<ShareStateRecord.StateBatch> batches) {
    for (ShareStateRecord.StateBatch batch : batches) {
      RecordState state = RecordState.ofCode(batch.deliveryState());
      if (state != null && batch.lastOffset() >= startOffset) {
        DeliveryRank.merge(
            deliveries,
            new StateBatch(batch.firstOffset(), batch.lastOffset(), state, batch.deliveryCount()),
            startOffset);
      }
    }
  }

  /** Returns the full state as a snapshot record. */
  ShareStateRecord.Snapshot snapshot(int epoch, long nowMs) {
    return new ShareStateRecord.Snapshot(
        epoch,
        stateEpoch,
        leaderEpoch,
        startOffset,
        completeCount,
        createdMs,
        nowMs,
        deliveries.all().stream()
            .map(
                run ->
                    new ShareStateRecord.StateBatch(
                        run.first(), run.last(), run.value().state().code(), run.value().count()))
            .toList());
  }

  /** Returns the state in the form sent to a partition leader. */
  StoredState stored() {
    return new StoredState(
        stateEpoch,
        startOffset,
        deliveries.all().stream()
            .map(
                run ->
                    new StateBatch(
                        run.first(), run.last(), run.value().state(), run.value().count()))
            .toList());
  }

  int snapshotEpoch() {
    return snapshotEpoch;
  }

  int stateEpoch() {
    return stateEpoch;
  }

  int leaderEpoch() {
    return leaderEpoch;
  }

  long startOffset() {
    return startOffset;
  }

  int completeCount() {
    return completeCount;
  }

  long createdMs() {
    return createdMs;
  }

  /** Returns the number of updates applied since the snapshot. */
  int updates() {
    return updates;
  }
}
