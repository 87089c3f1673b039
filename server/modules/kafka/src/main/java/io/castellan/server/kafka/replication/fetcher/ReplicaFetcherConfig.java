package io.castellan.server.kafka.replication.fetcher;

import io.castellan.server.kafka.interbroker.ReplicaFetcherApiVersions;
import io.castellan.server.kafkaclient.BrokerClientConfig;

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
 * @param clientConfig the config of each connection to a leader
 * @param throttle the follower replication throttle
 */
public record ReplicaFetcherConfig(
    int brokerId,
    int fetchersPerLeader,
    int maxWaitMs,
    int minBytes,
    int maxPartitionBytes,
    int maxResponseBytes,
    int backoffMs,
    ReplicaFetcherApiVersions versions,
    BrokerClientConfig clientConfig,
    ReplicationThrottle throttle) {

  /**
   * Returns the config for the fetchers of one of several log directories. Each directory has its
   * own fetchers, so they share the response size limit. The memory for responses is then what the
   * same config takes in Apache Kafka, whatever the number of directories.
   */
  public ReplicaFetcherConfig dividedAmong(int logDirs) {
    if (logDirs == 1) {
      return this;
    }
    int responseShare = Math.max(1, maxResponseBytes / logDirs);
    return new ReplicaFetcherConfig(
        brokerId,
        fetchersPerLeader,
        maxWaitMs,
        // A minimum above the maximum would make every fetch wait for maxWaitMs.
        Math.min(minBytes, responseShare),
        maxPartitionBytes,
        responseShare,
        backoffMs,
        versions,
        clientConfig,
        throttle);
  }
}
