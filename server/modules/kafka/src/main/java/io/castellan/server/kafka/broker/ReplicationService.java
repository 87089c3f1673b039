package io.castellan.server.kafka.broker;

import io.castellan.server.config.BrokerConfig;
import io.castellan.server.config.ConnectionTimeouts;
import io.castellan.server.config.InterBrokerVersion;
import io.castellan.server.config.LogDirLimits;
import io.castellan.server.config.ReplicationSettings;
import io.castellan.server.config.Settings;
import io.castellan.server.kafka.interbroker.PerBrokerClientCache;
import io.castellan.server.kafka.interbroker.ReplicaFetcherApiVersions;
import io.castellan.server.kafka.membership.BrokerLifecycle;
import io.castellan.server.kafka.membership.MetadataCache;
import io.castellan.server.kafka.metadata.BrokerImage;
import io.castellan.server.kafka.partition.HostedPartitionRegistry;
import io.castellan.server.kafka.partition.PartitionReplicationStats;
import io.castellan.server.kafka.partition.RemoteLogService;
import io.castellan.server.kafka.partition.ReplicationContext;
import io.castellan.server.kafka.replication.core.IsrEligibilityChecker;
import io.castellan.server.kafka.replication.fetcher.LogEndClient;
import io.castellan.server.kafka.replication.fetcher.ReplicaFetcherConfig;
import io.castellan.server.kafka.replication.fetcher.ReplicaFetcherManager;
import io.castellan.server.kafka.replication.fetcher.ReplicationThrottle;
import io.castellan.server.kafkaclient.BrokerClient;
import io.castellan.server.kafkaclient.BrokerClientConfig;
import io.castellan.server.lane.Clock;
import io.castellan.server.logs.LogCluster;
import io.castellan.server.metrics.MetricRegistry;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;

/**
 * Creates and wires the replica fetchers, replication throttles and ISR dependencies of this
 * broker.
 */
final class ReplicationService implements AutoCloseable {
  private final BrokerConfig config;
  private final BrokerLifecycle lifecycle;
  private final MetadataCache metadataCache;
  private final ReplicaFetcherManager fetchers;
  private final PerBrokerClientCache<BrokerClient> followers;
  private final PartitionReplicationStats stats;
  private final @Nullable RemoteLogService remoteLogs;

  /**
   * Creates the replica fetchers.
   *
   * @param lifecycle provides the cluster metadata; its broker ID must already be known
   */
  ReplicationService(
      BrokerConfig config,
      BrokerLifecycle lifecycle,
      InterBrokerTransport interBroker,
      @Nullable RemoteLogService remoteLogs) {
    this.remoteLogs = remoteLogs;
    this.config = config;
    this.lifecycle = lifecycle;
    this.metadataCache = lifecycle.metadataCache();

    this.stats = lifecycle.replicationStats();
    ReplicationSettings settings = config.replication();
    BrokerClientConfig clientConfig =
        new BrokerClientConfig(
            "broker-" + metadataCache.brokerId() + "-fetcher",
            ConnectionTimeouts.ofBroker(config.settings(), "replica.socket.timeout.ms"),
            // A leader sends its first batch whole, however large it is (KIP-74).
            Math.max(
                Math.max(config.sockets().requestMaxBytes(), LogCluster.MAX_BATCH_BYTES),
                2 * settings.responseBytes()));
    this.followers = interBroker.perBroker(clientConfig);
    this.fetchers =
        new ReplicaFetcherManager(
            new ReplicaFetcherConfig(
                    metadataCache.brokerId(),
                    settings.fetchersPerLeader(),
                    settings.fetchWaitMs(),
                    settings.fetchMinBytes(),
                    settings.partitionBytes(),
                    settings.responseBytes(),
                    settings.fetchBackoffMs(),
                    ReplicaFetcherApiVersions.of(
                        InterBrokerVersion.of(config.controller().interBrokerVersion())),
                    clientConfig,
                    throttle("follower"))
                .dividedAmong(config.logs().dirs().size()),
            interBroker.eventLoops(),
            (brokerId, loop) ->
                interBroker.connect(metadataCache.image().broker(brokerId), loop, clientConfig),
            lifecycle.controllerClient()::brokerEpoch);
  }

  /** Declares the metrics of the replica fetchers, ISR changes and leader elections. */
  void declareMetrics(MetricRegistry registry, HostedPartitionRegistry partitions) {
    fetchers.declareMetrics(registry, partitions);
    stats.declareMetrics(registry);
  }

  /** Applies a dynamic change to {@code num.replica.fetchers}. */
  void reconfigure(Settings settings) {
    fetchers.resize(settings.getInt("num.replica.fetchers"));
  }

  /** Returns the replication throttle for the {@code leader} or {@code follower} side. */
  ReplicationThrottle throttle(String side) {
    return new ReplicationThrottle(
        new ReplicationThrottleConfig(metadataCache::image, metadataCache.brokerId(), side),
        config.replication().throttleWindows(),
        config.replication().throttleWindowSeconds(),
        Clock.SYSTEM);
  }

  /** Returns the rate limit for moving replicas between this broker's log directories. */
  long moveBytesPerSecond() {
    return ReplicationThrottleConfig.rate(
        metadataCache.image(),
        metadataCache.brokerId(),
        "replica.alter.log.dirs.io.max.bytes.per.second");
  }

  /** Returns the config and services that partitions need for replication. */
  ReplicationContext replicationContext() {
    int recoveryTimeoutMs = LogDirLimits.of(config.settings()).recoveryTimeoutMs();
    return new ReplicationContext(
        config.replication().lagTimeMs(),
        brokerLiveness(),
        lifecycle.controllerClient().isrChangeSubmitter(),
        fetchers,
        stats,
        remoteLogs,
        recoveryTimeoutMs == 0
            ? null
            : new LogEndClient(
                metadataCache.brokerId(),
                recoveryTimeoutMs,
                id -> followers.forBroker(metadataCache.image().broker(id)),
                Clock.SYSTEM));
  }

  /**
   * Returns a predicate that tests whether a follower's broker is live and may join the ISR. A
   * broker gets a new broker epoch each time it registers, and fetches that carry an older epoch do
   * not qualify (KIP-903).
   */
  private IsrEligibilityChecker brokerLiveness() {
    return (brokerId, brokerEpoch) -> {
      BrokerImage broker = metadataCache.image().broker(brokerId);
      return broker != null
          && !metadataCache.image().inactiveBrokers().shuttingDown().contains(brokerId)
          && (brokerEpoch < 0 || broker.epoch() < 0 || broker.epoch() == brokerEpoch);
    };
  }

  /**
   * Stops the replica fetchers, then hands leadership to other brokers.
   *
   * <p>The fetchers stop first, so that the new leaders do not try to add this broker back to the
   * ISR. While such an AlterPartition request is pending, the leader's high watermark waits for
   * this broker. A lost request, for example when the controller stops, could stall it for {@code
   * replica.lag.time.max.ms}.
   *
   * @return see {@link BrokerLifecycle#controlledShutdown}
   */
  CompletableFuture<Void> controlledShutdown() {
    fetchers.beginShutdown();
    return lifecycle.controlledShutdown();
  }

  @Override
  public void close() {
    fetchers.close();
    followers.close();
  }
}
