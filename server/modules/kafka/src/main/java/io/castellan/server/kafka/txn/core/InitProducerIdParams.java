package io.castellan.server.kafka.txn.core;

import io.castellan.kafka.protocol.record.RecordBatch;

/**
 * An InitProducerId request for a transactional id.
 *
 * @param timeoutMs the transaction timeout
 * @param producerId the producer's current id if it is bumping its epoch (KIP-360); -1 for a new
 *     producer
 * @param epoch the producer's current epoch; -1 for a new producer
 * @param spareProducerId a newly allocated producer id that the coordinator assigns if the producer
 *     needs a new one; -1 if none was allocated
 */
public record InitProducerIdParams(
    String transactionalId, int timeoutMs, long producerId, short epoch, long spareProducerId) {

  /**
   * Returns a copy of this InitProducerId request with a newly allocated producer id, which the
   * coordinator assigns if the producer needs a new one.
   */
  public InitProducerIdParams withSpareProducerId(long id) {
    return new InitProducerIdParams(transactionalId, timeoutMs, producerId, epoch, id);
  }

  /** Returns whether an existing producer is requesting an epoch bump. */
  boolean hasProducerId() {
    return producerId != RecordBatch.NO_PRODUCER_ID;
  }
}
