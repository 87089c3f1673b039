package io.castellan.server.kafka.txn;

import io.castellan.kafka.protocol.ErrorCode;
import io.castellan.server.kafka.TopicPartition;
import java.util.function.Consumer;

/**
 * Verifies or adds the partitions of an open transaction at its coordinator (KIP-890). Thread-safe.
 */
public interface TxnMembership {
  /**
   * Verifies that a partition is part of the transaction.
   *
   * @param answer receives {@code NONE} if it is; see {@link TxnShard#verify}
   */
  void verify(TxnProducer producer, TopicPartition partition, Consumer<ErrorCode> answer);

  /**
   * Adds a partition to a V2 transaction, starting the transaction if necessary.
   *
   * @param answer receives {@code NONE} once the partition is added; see {@link
   *     TxnShard#addPartitions}
   */
  void add(TxnProducer producer, TopicPartition partition, Consumer<ErrorCode> answer);
}
