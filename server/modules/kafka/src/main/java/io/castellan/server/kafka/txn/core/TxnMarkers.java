package io.castellan.server.kafka.txn.core;

import io.castellan.server.kafka.common.TopicPartition;
import java.util.Set;

/**
 * The commit or abort markers to write to a transaction's partitions.
 *
 * @param epoch the producer epoch; partitions reject lower epochs afterwards
 * @param bumpsEpoch whether the epoch is higher than that of all records in the transaction
 *     (KIP-890)
 * @param coordinatorEpoch lets partitions fence an old coordinator
 * @param partitions the partitions not yet known to have the marker
 */
public record TxnMarkers(
    String transactionalId,
    long producerId,
    short epoch,
    boolean committed,
    boolean bumpsEpoch,
    int coordinatorEpoch,
    Set<TopicPartition> partitions) {

  /**
   * The number that identifies transaction V2 in the transaction log and in requests to other
   * brokers. V2 bumps the producer epoch on every commit or abort.
   */
  public static final byte TRANSACTION_V2 = 2;

  /** Makes an immutable copy of the partition set. */
  public TxnMarkers {
    partitions = Set.copyOf(partitions);
  }
}
