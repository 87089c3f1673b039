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
 * Reads a summary of share-partition state from the share coordinator.
 *
 * <p>API key 87, versions 0 to 1, flexible since version 0. Sent by brokers.
 */
public final class ReadShareGroupStateSummary {

  private ReadShareGroupStateSummary() {}

  /** The ReadShareGroupStateSummary request. */
  @Api(ApiKey.READ_SHARE_GROUP_STATE_SUMMARY)
  public record Request(String groupId, List<ReadStateSummaryData> topics) {

    /**
     * The per-topic data of the ReadShareGroupStateSummary request.
     *
     * @param topicId the topic id, or zero if there is none
     */
    public record ReadStateSummaryData(Uuid topicId, List<PartitionData> partitions) {}

    /**
     * The per-partition data of the ReadShareGroupStateSummary request.
     *
     * @param leaderEpoch the leader epoch, or -1 if unknown
     */
    public record PartitionData(int partition, int leaderEpoch) {}
  }

  /**
   * The ReadShareGroupStateSummary response.
   *
   * @param results one result per requested item
   */
  @Api(ApiKey.READ_SHARE_GROUP_STATE_SUMMARY)
  public record Response(List<ReadStateSummaryResult> results) {

    /**
     * The per-topic data of the ReadShareGroupStateSummary response.
     *
     * @param topicId the topic id, or zero if there is none
     */
    public record ReadStateSummaryResult(Uuid topicId, List<PartitionResult> partitions) {}

    /**
     * The per-partition data of the ReadShareGroupStateSummary response.
     *
     * @param errorCode the {@code ErrorCode}, or 0 on success
     * @param errorMessage the error message, or null
     * @param stateEpoch the epoch of the share-partition's state
     * @param leaderEpoch the leader epoch, or -1 if unknown
     * @param startOffset the share-partition start offset, or -1
     * @param deliveryCompleteCount the number of records past the start offset whose delivery is
     *     complete, or -1
     */
    public record PartitionResult(
        int partition,
        short errorCode,
        @Default("null") @Nullable String errorMessage,
        int stateEpoch,
        int leaderEpoch,
        long startOffset,
        @Since(1) @Ignorable @Default("-1") int deliveryCompleteCount) {}
  }
}
