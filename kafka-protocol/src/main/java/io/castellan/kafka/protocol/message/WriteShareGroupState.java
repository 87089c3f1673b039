package io.castellan.kafka.protocol.message;

import io.castellan.kafka.protocol.ApiKey;
import io.castellan.kafka.protocol.Uuid;
import io.castellan.kafka.protocol.schema.Api;
import io.castellan.kafka.protocol.schema.Default;
import io.castellan.kafka.protocol.schema.Ignorable;
import io.castellan.kafka.protocol.schema.Since;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Writes share-partition state to the share coordinator.
 *
 * <p>API key 85, versions 0 to 1, flexible since version 0. Sent by brokers.
 */
public final class WriteShareGroupState {

  private WriteShareGroupState() {}

  /** The WriteShareGroupState request. */
  @Api(ApiKey.WRITE_SHARE_GROUP_STATE)
  public record Request(String groupId, List<WriteStateData> topics) {

    /**
     * The per-topic data of the WriteShareGroupState request.
     *
     * @param topicId the topic id, or zero if there is none
     */
    public record WriteStateData(Uuid topicId, List<PartitionData> partitions) {}

    /**
     * The per-partition data of the WriteShareGroupState request.
     *
     * @param stateEpoch the epoch of the share-partition's state
     * @param leaderEpoch the leader epoch, or -1 if unknown
     * @param startOffset the share-partition start offset, or -1
     * @param deliveryCompleteCount the number of records past the start offset whose delivery is
     *     complete, or -1
     * @param stateBatches the delivery state of each offset range
     */
    public record PartitionData(
        int partition,
        int stateEpoch,
        int leaderEpoch,
        long startOffset,
        @Since(1) @Ignorable @Default("-1") int deliveryCompleteCount,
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

  /**
   * The WriteShareGroupState response.
   *
   * @param results one result per requested item
   */
  @Api(ApiKey.WRITE_SHARE_GROUP_STATE)
  public record Response(List<WriteStateResult> results) {

    /**
     * The per-topic data of the WriteShareGroupState response.
     *
     * @param topicId the topic id, or zero if there is none
     */
    public record WriteStateResult(Uuid topicId, List<PartitionResult> partitions) {}

    /**
     * The per-partition data of the WriteShareGroupState response.
     *
     * @param errorCode the {@code ErrorCode}, or 0 on success
     * @param errorMessage the error message, or null
     */
    public record PartitionResult(
        int partition, short errorCode, @Default("null") @Nullable String errorMessage) {}
  }
}
