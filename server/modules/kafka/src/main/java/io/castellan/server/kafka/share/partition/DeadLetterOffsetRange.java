package io.castellan.server.kafka.share.partition;

/**
 * A range of records that will not be delivered again and goes to the dead-letter topic.
 *
 * @param deliveryCount the delivery count of each record
 * @param rejected true if a member rejected the records, false if they reached the delivery limit
 */
public record DeadLetterOffsetRange(
    long firstOffset, long lastOffset, short deliveryCount, boolean rejected) {}
