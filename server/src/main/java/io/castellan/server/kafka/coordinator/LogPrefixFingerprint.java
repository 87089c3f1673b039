package io.castellan.server.kafka.coordinator;

import io.castellan.kafka.protocol.Uuid;

/**
 * Identifies the contents of a log up to an offset. Two logs with the same topic id whose last
 * record before the offset has the same leader epoch are identical up to there (KIP-101), apart
 * from compaction. State derived from one is therefore valid for the other.
 *
 * @param topicId never zero
 * @param startOffset the log start offset
 * @param leaderEpoch the leader epoch of the last record before {@code offset}
 * @param offset the end of the prefix, exclusive
 */
public record LogPrefixFingerprint(Uuid topicId, long startOffset, int leaderEpoch, long offset) {}
