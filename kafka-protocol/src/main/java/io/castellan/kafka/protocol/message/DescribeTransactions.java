package io.castellan.kafka.protocol.message;

import io.castellan.kafka.protocol.ApiKey;
import io.castellan.kafka.protocol.schema.Api;
import java.util.List;

/**
 * Returns the transaction state of transactional ids.
 *
 * <p>API key 65, version 0, flexible since version 0. Sent by admin clients.
 */
public final class DescribeTransactions {

  private DescribeTransactions() {}

  /** The DescribeTransactions request. */
  @Api(ApiKey.DESCRIBE_TRANSACTIONS)
  public record Request(List<String> transactionalIds) {}

  /**
   * The DescribeTransactions response.
   *
   * @param throttleTimeMs the time for which the client is throttled because of a quota violation,
   *     or 0
   * @param transactionStates one entry per transaction
   */
  @Api(ApiKey.DESCRIBE_TRANSACTIONS)
  public record Response(int throttleTimeMs, List<TransactionState> transactionStates) {

    /**
     * The state of one transactional id.
     *
     * @param errorCode the {@code ErrorCode}, or 0 on success
     * @param transactionState the name of the transaction's state
     * @param transactionTimeoutMs the maximum time that a transaction may stay open
     * @param transactionStartTimeMs when the transaction began, in epoch milliseconds, or -1
     * @param producerId the producer id, or -1
     * @param producerEpoch the producer epoch, which fences older instances of the producer, or -1
     */
    public record TransactionState(
        short errorCode,
        String transactionalId,
        String transactionState,
        int transactionTimeoutMs,
        long transactionStartTimeMs,
        long producerId,
        short producerEpoch,
        List<TopicData> topics) {}

    /**
     * The per-topic data of the DescribeTransactions response.
     *
     * @param partitions the partition indexes
     */
    public record TopicData(String topic, List<Integer> partitions) {}
  }
}
