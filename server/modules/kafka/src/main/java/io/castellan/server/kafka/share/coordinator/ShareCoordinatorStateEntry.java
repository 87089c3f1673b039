package io.castellan.server.kafka.share.coordinator;

import io.castellan.kafka.protocol.message.ShareStateRecord;
import io.castellan.server.kafka.share.partition.OffsetRangeMap;
import io.castellan.server.kafka.share.partition.PersistedSharePartitionState;
import io.castellan.server.kafka.share.partition.RecordDeliveryCountAndState;
import io.castellan.server.kafka.share.partition.RecordState;
import io.castellan.server.kafka.share.partition.SharePartitionStateBatch;
import java.util.List;

/**
 * The share coordinator's state of one share partition. It changes only by applying records,
 * whether replayed or newly written. Owned by its shard.
 */
final class ShareCoordinatorStateEntry {
  private final OffsetRangeMap<RecordDeliveryCountAndState> recordStates = new OffsetRangeMap<>();
  private final int snapshotEpoch;
  private final int stateEpoch;
  private final long createdMs;
  private int leaderEpoch;
  private long startOffset;
  private int deliveryCompleteCount;
  private int updatesSinceSnapshot;

  /** Restores the share partition's state from a ShareSnapshot record. */
  ShareCoordinatorStateEntry(ShareStateRecord.Snapshot snapshot) {
    this.snapshotEpoch = snapshot.snapshotEpoch();
    this.stateEpoch = snapshot.stateEpoch();
    this.createdMs = snapshot.createTimestamp();
    this.leaderEpoch = snapshot.leaderEpoch();
    this.startOffset = snapshot.startOffset();
    this.deliveryCompleteCount = snapshot.deliveryCompleteCount();
    merge(snapshot.stateBatches());
  }

  /** Applies a ShareUpdate record to the share partition's state. */
  void apply(ShareStateRecord.Update update) {
    updatesSinceSnapshot++;
    leaderEpoch = Math.max(leaderEpoch, update.leaderEpoch());
    if (update.startOffset() >= startOffset) {
      startOffset = update.startOffset();
      deliveryCompleteCount = update.deliveryCompleteCount();
      recordStates.removeBelow(startOffset);
    }
    merge(update.stateBatches());
  }

  private void merge(List<ShareStateRecord.StateBatch> batches) {
    for (ShareStateRecord.StateBatch batch : batches) {
      RecordState state = RecordState.ofCode(batch.deliveryState());
      if (state != null && batch.lastOffset() >= startOffset) {
        RecordDeliveryCountAndState.merge(
            recordStates,
            new SharePartitionStateBatch(
                batch.firstOffset(), batch.lastOffset(), state, batch.deliveryCount()),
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
        deliveryCompleteCount,
        createdMs,
        nowMs,
        recordStates.all().stream()
            .map(range ->
                new ShareStateRecord.StateBatch(
                    range.first(),
                    range.last(),
                    range.value().state().code(),
                    range.value().count()))
            .toList());
  }

  /**
   * Returns the share partition's state in the form in which it is sent to the partition leader.
   */
  PersistedSharePartitionState toPersistedState() {
    return new PersistedSharePartitionState(
        stateEpoch,
        startOffset,
        recordStates.all().stream()
            .map(range ->
                new SharePartitionStateBatch(
                    range.first(), range.last(), range.value().state(), range.value().count()))
            .toList());
  }

  int rangeCount() {
    return recordStates.count();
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

  int deliveryCompleteCount() {
    return deliveryCompleteCount;
  }

  long createdMs() {
    return createdMs;
  }

  /**
   * Returns the number of ShareUpdate records applied since the share partition's last snapshot.
   */
  int updatesSinceSnapshot() {
    return updatesSinceSnapshot;
  }
}
