package io.castellan.server.kafka.partition;

/**
 * The replication progress that a follower reports with a Fetch request.
 *
 * @param brokerId the follower's broker id
 * @param brokerEpoch the follower's broker epoch, or -1 if the request has none
 * @param leaderEpoch the leader epoch in which the fetch was served; the report is ignored in any
 *     other
 * @param fetchOffset the follower's log end offset
 * @param logStartOffset the follower's log start offset, or -1 if the request has none
 */
public record FollowerFetchProgress(
    int brokerId, long brokerEpoch, int leaderEpoch, long fetchOffset, long logStartOffset) {}
