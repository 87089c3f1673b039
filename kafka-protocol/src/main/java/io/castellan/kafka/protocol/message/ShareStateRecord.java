package io.castellan.kafka.protocol.message;

import io.castellan.kafka.protocol.Uuid;
import io.castellan.kafka.protocol.schema.Default;
import io.castellan.kafka.protocol.schema.Tag;
import io.castellan.kafka.protocol.schema.Versions;
import java.util.List;

/**
 * The {@code __share_group_state} records that store a share-partition's delivery state (KIP-932):
 * a snapshot followed by incremental updates. The int16 record type that precedes the key and the
 * int16 version that precedes the value are not part of these schemas.
 */
public final class ShareStateRecord {
  private ShareStateRecord() {}

  /** The key of a share-partition's snapshot and update records in {@code __share_group_state}. */
  @Versions(last = 0)
  public record Key(String groupId, Uuid topicId, int partition) {}

  /**
   * The complete state of a share-partition.
   *
   * @param snapshotEpoch the number of earlier snapshots
   * @param stateEpoch the state epoch, bumped when an administrator resets the offsets
   * @param leaderEpoch the epoch of the last partition leader that read the state
   * @param startOffset the share-partition start offset, or -1 if not yet initialized
   * @param deliveryCompleteCount the number of records past the start offset whose delivery is
   *     complete, or -1 if unknown
   * @param createTimestamp the time at which the state was first written, in milliseconds
   * @param writeTimestamp the time at which this record was written, in milliseconds
   */
  @Versions(last = 0, flexibleSince = 0)
  public record Snapshot(
      int snapshotEpoch,
      int stateEpoch,
      int leaderEpoch,
      long startOffset,
      @Tag(0) @Default("-1") int deliveryCompleteCount,
      long createTimestamp,
      long writeTimestamp,
      List<StateBatch> stateBatches) {}

  /**
   * The changes to a share-partition's state since the previous record.
   *
   * @param snapshotEpoch the epoch of the snapshot that this update applies to
   * @param leaderEpoch the epoch of the last partition leader that read the state
   * @param startOffset the share-partition start offset
   * @param deliveryCompleteCount the number of records past the start offset whose delivery is
   *     complete, or -1 if unknown
   */
  @Versions(last = 0, flexibleSince = 0)
  public record Update(
      int snapshotEpoch,
      int leaderEpoch,
      long startOffset,
      @Tag(0) @Default("-1") int deliveryCompleteCount,
      List<StateBatch> stateBatches) {}

  /**
   * The delivery state of a range of offsets.
   *
   * @param firstOffset the first offset of the range, inclusive
   * @param lastOffset the last offset of the range, inclusive
   * @param deliveryState 0 available, 2 acknowledged, 4 archived
   * @param deliveryCount the number of times the records have been delivered
   */
  public record StateBatch(
      long firstOffset, long lastOffset, byte deliveryState, short deliveryCount) {}
}
