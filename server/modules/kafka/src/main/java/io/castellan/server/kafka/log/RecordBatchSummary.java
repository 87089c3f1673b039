package io.castellan.server.kafka.log;

/**
 * The header fields of a batch in a log slice.
 *
 * @param firstOffset the first offset; before magic 2 only the last offset is stored, so it is used
 *     here too
 * @param lastOffset the last offset, inclusive
 * @param position the batch's byte position within the slice
 * @param isLegacy whether the magic is below 2
 * @param isControl whether the batch is a transaction marker
 * @param txnProducerId the producer id of a transactional batch, otherwise -1
 */
public record RecordBatchSummary(
    long firstOffset,
    long lastOffset,
    int position,
    int sizeInBytes,
    boolean isLegacy,
    boolean isControl,
    long txnProducerId) {}
