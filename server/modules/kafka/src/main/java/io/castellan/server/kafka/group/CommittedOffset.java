package io.castellan.server.kafka.group;

/**
 * A group's committed offset for one partition.
 *
 * @param offset the next offset to consume
 * @param leaderEpoch the leader epoch of the last consumed record; -1 if unknown
 * @param metadata the client's metadata string; empty if there is none
 * @param commitTimeMs the commit timestamp
 * @param expireTimeMs the expiration time requested by the client (OffsetCommit v2 to v4); -1 for
 *     the default retention
 */
public record CommittedOffset(
    long offset, int leaderEpoch, String metadata, long commitTimeMs, long expireTimeMs) {}
