package io.castellan.server.kafka.broker;

import io.castellan.server.config.BrokerConfig;
import io.castellan.server.config.InterBrokerVersion;
import io.castellan.server.config.ReplicationSettings;
import io.castellan.server.config.Settings;
import io.castellan.server.kafka.cluster.BrokerImage;
import io.castellan.server.kafka.controller.ClusterMember;
import io.castellan.server.kafka.controller.MetadataCache;
import io.castellan.server.kafka.fetcher.FetcherSettings;
import io.castellan.server.kafka.fetcher.ReplicaFetchers;
import io.castellan.server.kafka.fetcher.ReplicationThrottle;
import io.castellan.server.kafka.interbroker.LinkSettings;
import io.castellan.server.kafka.interbroker.ReplicaVersions;
import io.castellan.server.kafka.partition.ReplicaTerms;
import io.castellan.server.kafka.partition.ReplicationCounts;
import io.castellan.server.kafka.replica.Membership;
import io.castellan.server.lane.Clock;
import java.util.concurrent.CompletableFuture;

/**
 * Creates and wires the replica fetchers, replication throttles and ISR dependencies of this
 * broker.
 */
final class Replication implements AutoCloseable {
  private final BrokerConfig config;
  private final ClusterMember member;
  private final MetadataCache metadataCache;
  private final ReplicaFetchers fetchers;
  private final ReplicationCounts counts;

  /**
   * Creates the replica fetchers.
   *
   * @param member provides the cluster metadata; its broker ID must already be known
   */
  Replication(BrokerConfig config, ClusterMember member, InterBrokerTransport interBroker) {
    this.config = config;
    this.member = member;
    this.metadataCache = member.metadataCache();

    this.counts = member.counts();
    ReplicationSettings settings = config.replication();
    LinkSettings links =
        new LinkSettings(
            "broker-" + metadataCache.brokerId() + "-fetcher",
            (int) config.settings().getLong("socket.connection.setup.timeout.ms"),
            settings.socketTimeoutMs(),
            Math.max(config.sockets().requestMaxBytes(), 2 * settings.responseBytes()));
    this.fetchers =
        new ReplicaFetchers(
            new FetcherSettings(
                metadataCache.brokerId(),
                settings.fetchersPerLeader(),
                settings.fetchWaitMs(),
                settings.fetchMinBytes(),
                settings.partitionBytes(),
                settings.responseBytes(),
                settings.fetchBackoffMs(),
                ReplicaVersions.of(InterBrokerVersion.of(config.controller().interBrokerVersion())),
                links,
                throttle("follower")),
            interBroker.eventLoops(),
            (brokerId, loop) ->
                interBroker.connect(metadataCache.image().broker(brokerId), loop, links),
            member.controllerClient()::brokerEpoch);
  }

  /** Applies a dynamic change to {@code num.replica.fetchers}. */
  void onSettings(Settings now) {
    fetchers.spread(now.getInt("num.replica.fetchers"));
  }

  /** Returns the replication throttle for the {@code leader} or {@code follower} side. */
  ReplicationThrottle throttle(String side) {
    return new ReplicationThrottle(
        new ThrottleRules(metadataCache::image, metadataCache.brokerId(), side),
        config.replication().throttleWindows(),
        config.replication().throttleWindowSeconds(),
        Clock.SYSTEM);
  }

  /** Returns the rate limit for moving replicas between this broker's log directories. */
  long moveBytesPerSecond() {
    return ThrottleRules.rate(
        metadataCache.image(),
        metadataCache.brokerId(),
        "replica.alter.log.dirs.io.max.bytes.per.second");
  }

  /** Returns the config and services that partitions need for replication. */
  ReplicaTerms terms() {
    return new ReplicaTerms(
        config.replication().lagTimeMs(),
        members(),
        member.controllerClient().isrRequests(),
        fetchers,
        counts);
  }

  /**
   * Returns the liveness check for followers. A broker that has registered again has a new epoch,
   * and its earlier fetches no longer count (KIP-903).
   */
  private Membership members() {
    return (brokerId, brokerEpoch) -> {
      BrokerImage broker = metadataCache.image().broker(brokerId);
      return broker != null
          && (brokerEpoch < 0 || broker.epoch() < 0 || broker.epoch() == brokerEpoch);
    };
  }

  /**
   * Stops the fetchers and hands leadership to other brokers. If this broker kept fetching, the new
   * leaders would ask to add it back to the ISR. If that request were lost, as happens when the
   * controller stops, they could commit nothing for {@code replica.lag.time.max.ms}.
   *
   * @return see {@link ClusterMember#relinquish}
   */
  CompletableFuture<Void> relinquish() {
    fetchers.retire();
    return member.relinquish();
  }

  @Override
  public void close() {
    fetchers.close();
  }
}
