package io.castellan.server.kafka.fetcher;

import io.castellan.server.kafka.interbroker.LinkSettings;
import io.castellan.server.kafka.interbroker.ReplicaVersions;

/**
 * The config of the replica fetchers.
 *
 * @param brokerId this broker's id
 * @param fetchersPerLeader {@code num.replica.fetchers}
 * @param maxWaitMs {@code replica.fetch.wait.max.ms}
 * @param minBytes {@code replica.fetch.min.bytes}
 * @param maxPartitionBytes {@code replica.fetch.max.bytes}
 * @param maxResponseBytes {@code replica.fetch.response.max.bytes}
 * @param backoffMs {@code replica.fetch.backoff.ms}: the delay before retrying a partition or
 *     leader after an error
 * @param versions the request versions to use
 * @param link the config of each connection to a leader
 * @param throttle the follower replication throttle
 */
public record FetcherSettings(
    int brokerId,
    int fetchersPerLeader,
    int waitMs,
    int minBytes,
    int partitionBytes,
    int responseBytes,
    int backoffMs,
    ReplicaVersions versions,
    LinkSettings link,
    ReplicationThrottle throttle) {}
