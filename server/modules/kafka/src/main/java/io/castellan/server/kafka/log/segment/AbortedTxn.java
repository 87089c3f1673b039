package io.castellan.server.kafka.log.segment;

/**
 * An aborted transaction, recorded so that read_committed consumers can skip its records (KIP-98).
 *
 * @param producerId the id of the transaction's producer
 * @param firstOffset the offset of the transaction's first record
 * @param lastOffset the offset of the abort marker
 * @param lastStableOffset the partition's last stable offset right after the abort
 */
public record AbortedTxn(
    long producerId, long firstOffset, long lastOffset, long lastStableOffset) {}
