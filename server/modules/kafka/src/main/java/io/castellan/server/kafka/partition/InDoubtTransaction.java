package io.castellan.server.kafka.partition;

import io.castellan.server.kafka.log.producer.ActiveProducer;

/**
 * A transaction that is open in a leader's log although its marker may have been written and lost.
 *
 * @param mayHaveLostTail whether there is a sign that the log lost records after the transaction
 *     began
 * @param sinceMs the time from which the producer's appends are rejected
 */
public record InDoubtTransaction(
    PartitionHandle partition, ActiveProducer producer, boolean mayHaveLostTail, long sinceMs) {

  /** Accepts the producer's appends again, because its coordinator will end the transaction. */
  public void release() {
    Partition owner = partition.partition();
    owner.executor().execute(() -> owner.inDoubt().release(this));
  }
}
