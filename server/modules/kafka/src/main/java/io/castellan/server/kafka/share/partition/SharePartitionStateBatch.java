package io.castellan.server.kafka.share.partition;

/**
 * The persisted delivery state of a range of records.
 *
 * @param firstOffset inclusive
 * @param lastOffset inclusive
 * @param deliveryCount the number of deliveries of each record
 */
public record SharePartitionStateBatch(
    long firstOffset, long lastOffset, RecordState state, short deliveryCount) {}
