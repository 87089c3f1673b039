package io.castellan.server.kafka.log.producer;

/**
 * The state of one producer as reported by DescribeProducers (KIP-664).
 *
 * @param lastSequence the sequence number of its last record, or -1 if unknown
 * @param lastTimestamp the timestamp of its last write, in ms
 * @param coordinatorEpoch the coordinator epoch of its last transaction marker, or -1 if there is
 *     none
 * @param txnFirstOffset the first offset of its open transaction, or -1 if there is none
 */
public record ActiveProducer(
    long producerId,
    short epoch,
    int lastSequence,
    long lastTimestamp,
    int coordinatorEpoch,
    long txnFirstOffset) {}
