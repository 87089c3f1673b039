package io.castellan.kafka.protocol.message;

import io.castellan.kafka.protocol.ApiKey;
import io.castellan.kafka.protocol.schema.Api;
import io.castellan.kafka.protocol.schema.Default;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Returns the state of the active producers of partitions.
 *
 * <p>API key 61, version 0, flexible since version 0. Sent by admin clients.
 */
public final class DescribeProducers {

  private DescribeProducers() {}

  /** The DescribeProducers request. */
  @Api(ApiKey.DESCRIBE_PRODUCERS)
  public record Request(List<TopicRequest> topics) {

    /**
     * The per-topic data of the DescribeProducers request.
     *
     * @param partitionIndexes the partition indexes
     */
    public record TopicRequest(String name, List<Integer> partitionIndexes) {}
  }

  /**
   * The DescribeProducers response.
   *
   * @param throttleTimeMs the time for which the client is throttled because of a quota violation,
   *     or 0
   */
  @Api(ApiKey.DESCRIBE_PRODUCERS)
  public record Response(int throttleTimeMs, List<TopicResponse> topics) {

    /** The per-topic data of the DescribeProducers response. */
    public record TopicResponse(String name, List<PartitionResponse> partitions) {}

    /**
     * The per-partition data of the DescribeProducers response.
     *
     * @param errorCode the {@code ErrorCode}, or 0 on success
     * @param errorMessage the error message, or null
     * @param activeProducers the producers for which the partition has state
     */
    public record PartitionResponse(
        int partitionIndex,
        short errorCode,
        @Default("null") @Nullable String errorMessage,
        List<ProducerState> activeProducers) {}

    /**
     * The state of an active producer of a partition.
     *
     * @param producerId the producer id, or -1
     * @param producerEpoch the producer epoch, which fences older instances of the producer, or -1
     * @param lastSequence the sequence number of the last record, or -1
     * @param lastTimestamp the timestamp of the last batch, in epoch milliseconds, or -1
     * @param currentTxnStartOffset the first offset of the open transaction, or -1
     */
    public record ProducerState(
        long producerId,
        int producerEpoch,
        @Default("-1") int lastSequence,
        @Default("-1") long lastTimestamp,
        int coordinatorEpoch,
        @Default("-1") long currentTxnStartOffset) {}
  }
}
