package io.castellan.server.kafka.log.producer;

/**
 * A producer's last write, which compaction must preserve so that producer state can be rebuilt
 * from the log.
 *
 * @param lastDataOffset the offset of its last data record, or -1 if unknown
 * @param epoch the producer epoch
 */
public record ProducerLastOffsetAndEpoch(long lastDataOffset, short epoch) {}
