package io.castellan.kafka.protocol.message;

import io.castellan.kafka.protocol.ApiKey;
import io.castellan.kafka.protocol.schema.Api;
import io.castellan.kafka.protocol.schema.Ignorable;
import io.castellan.kafka.protocol.schema.Since;
import io.castellan.kafka.protocol.schema.Until;
import java.util.List;

/**
 * Adds partitions to a transaction. Versions 4 and later are sent only by brokers, and add batching
 * and verify-only mode.
 *
 * <p>API key 24, versions 0 to 5, flexible since version 3. Sent by clients and brokers.
 */
public final class AddPartitionsToTxn {

  private AddPartitionsToTxn() {}

  /**
   * The AddPartitionsToTxn request.
   *
   * @param transactions one entry per transaction
   * @param v3AndBelowTopics the topics to add, each with its partitions
   */
  @Api(ApiKey.ADD_PARTITIONS_TO_TXN)
  public record Request(
      @Since(4) List<Transaction> transactions,
      @Until(4) String v3AndBelowTransactionalId,
      @Until(4) long v3AndBelowProducerId,
      @Until(4) short v3AndBelowProducerEpoch,
      @Until(4) List<Topic> v3AndBelowTopics) {

    /**
     * The per-transaction data of the AddPartitionsToTxn request.
     *
     * @param producerId the producer id, or -1
     * @param producerEpoch the producer epoch, which fences older instances of the producer, or -1
     * @param verifyOnly whether to only verify that the partitions are in the transaction, without
     *     adding them
     */
    public record Transaction(
        String transactionalId,
        long producerId,
        short producerEpoch,
        boolean verifyOnly,
        List<Topic> topics) {}

    /**
     * The per-topic data of the AddPartitionsToTxn request.
     *
     * @param partitions the partition indexes
     */
    public record Topic(String name, List<Integer> partitions) {}
  }

  /**
   * The AddPartitionsToTxn response.
   *
   * @param throttleTimeMs the time for which the client is throttled because of a quota violation,
   *     or 0
   * @param errorCode the {@code ErrorCode}, or 0 on success
   * @param resultsByTransaction one result per transaction
   * @param resultsByTopicV3AndBelow one result per topic
   */
  @Api(ApiKey.ADD_PARTITIONS_TO_TXN)
  public record Response(
      int throttleTimeMs,
      @Since(4) @Ignorable short errorCode,
      @Since(4) List<Result> resultsByTransaction,
      @Until(4) List<TopicResult> resultsByTopicV3AndBelow) {

    /**
     * The per-transaction data of the AddPartitionsToTxn response.
     *
     * @param topicResults one result per topic
     */
    public record Result(String transactionalId, List<TopicResult> topicResults) {}

    /**
     * The per-topic data of the AddPartitionsToTxn response.
     *
     * @param resultsByPartition one result per partition
     */
    public record TopicResult(String name, List<PartitionResult> resultsByPartition) {}

    /**
     * The per-partition data of the AddPartitionsToTxn response.
     *
     * @param partitionErrorCode the {@code ErrorCode}, or 0 on success
     */
    public record PartitionResult(int partitionIndex, short partitionErrorCode) {}
  }
}
