package io.castellan.server.kafka.share.partition;

/**
 * The offset range of a batch read from the log.
 *
 * @param firstOffset inclusive
 * @param lastOffset inclusive
 * @param skipped whether the batch must not be delivered, because it belongs to an aborted
 *     transaction
 */
public record RecordBatchOffsetRange(long firstOffset, long lastOffset, boolean skipped) {}
