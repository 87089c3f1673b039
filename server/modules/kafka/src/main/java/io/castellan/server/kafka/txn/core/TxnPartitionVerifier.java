package io.castellan.server.kafka.txn.core;

import io.castellan.kafka.protocol.ErrorCode;
import io.castellan.server.kafka.common.TopicPartition;
import java.util.function.Consumer;

/**
 * Verifies or adds the partitions of an open transaction at its coordinator (KIP-890). Thread-safe.
 */
public interface TxnPartitionVerifier {
  /**
   * Verifies that a partition is part of the transaction.
   *
   * @param callback receives {@code NONE} if it is; see {@link TransactionCoordinatorShard#verify}
   */
  void verify(TxnProducer producer, TopicPartition partition, Consumer<ErrorCode> callback);

  /**
   * Adds a partition to a V2 transaction, starting the transaction if necessary.
   *
   * @param callback receives {@code NONE} once the partition is added; see {@link
   *     TransactionCoordinatorShard#addPartitions}
   */
  void add(TxnProducer producer, TopicPartition partition, Consumer<ErrorCode> callback);
}
