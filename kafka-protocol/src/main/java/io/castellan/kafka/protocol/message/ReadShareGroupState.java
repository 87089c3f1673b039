package io.castellan.kafka.protocol.message;

import io.castellan.kafka.protocol.ApiKey;
import io.castellan.kafka.protocol.Uuid;
import io.castellan.kafka.protocol.schema.Api;
import io.castellan.kafka.protocol.schema.Default;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Reads share-partition state from the share coordinator.
 *
 * <p>API key 84, version 0, flexible since version 0. Sent by brokers.
 */
public final class ReadShareGroupState {

  private ReadShareGroupState() {}

  /** The ReadShareGroupState request. */
  @Api(ApiKey.READ_SHARE_GROUP_STATE)
  public record Request(String groupId, List<ReadStateData> topics) {

    /**
     * The per-topic data of the ReadShareGroupState request.
     *
     * @param topicId the topic id, or zero if there is none
     */
    public record ReadStateData(Uuid topicId, List<PartitionData> partitions) {}

    /**
     * The per-partition data of the ReadShareGroupState request.
     *
     * @param leaderEpoch the leader epoch, or -1 if unknown
     */
    public record PartitionData(int partition, int leaderEpoch) {}
  }

  /**
   * The ReadShareGroupState response.
   *
   * @param results one result per requested item
   */
  @Api(ApiKey.READ_SHARE_GROUP_STATE)
  public record Response(List<ReadStateResult> results) {

    /**
     * The per-topic data of the ReadShareGroupState response.
     *
     * @param topicId the topic id, or zero if there is none
     */
    public record ReadStateResult(Uuid topicId, List<PartitionResult> partitions) {}

    /**
     * The per-partition data of the ReadShareGroupState response.
     *
     * @param errorCode the {@code ErrorCode}, or 0 on success
     * @param errorMessage the error message, or null
     * @param stateEpoch the epoch of the share-partition's state
     * @param startOffset the share-partition start offset, or -1
     * @param stateBatches the delivery state of each offset range
     */
    public record PartitionResult(
        int partition,
        short errorCode,
        @Default("null") @Nullable String errorMessage,
        int stateEpoch,
        long startOffset,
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
}
