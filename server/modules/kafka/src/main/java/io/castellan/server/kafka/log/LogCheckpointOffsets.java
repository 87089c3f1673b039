package io.castellan.server.kafka.log;

import io.castellan.server.kafka.common.TopicPartition;

/**
 * The offsets of one log to checkpoint, captured on its lane.
 *
 * @param logStartOffset the log start offset, or -1 if the first segment's base offset implies it
 * @param cleanerOffset the first dirty offset, or -1 if the log was never compacted
 */
public record LogCheckpointOffsets(
    TopicPartition topicPartition,
    long recoveryPoint,
    long logStartOffset,
    long highWatermark,
    long cleanerOffset) {}
