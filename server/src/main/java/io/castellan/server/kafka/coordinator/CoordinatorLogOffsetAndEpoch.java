package io.castellan.server.kafka.coordinator;

import io.castellan.kafka.protocol.Uuid;

/**
 * Identifies the contents of a log up to an offset. Two replicas of a partition are identical up to
 * that offset, apart from compaction, if their topic ids match and their last records before the
 * offset have the same leader epoch (KIP-101). Coordinator state built from one replica is then
 * valid for the other.
 *
 * @param topicId never zero
 * @param startOffset the log start offset
 * @param leaderEpoch the leader epoch of the last record before {@code offset}
 * @param offset the end of the prefix, exclusive
 */
public record CoordinatorLogOffsetAndEpoch(
    Uuid topicId, long startOffset, int leaderEpoch, long offset) {}
