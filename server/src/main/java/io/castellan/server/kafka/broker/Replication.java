package io.castellan.server.kafka.broker;

import io.castellan.kafka.protocol.schema.Codecs;
import io.castellan.server.config.BrokerConfig;
import io.castellan.server.config.InterBrokerVersion;
import io.castellan.server.config.ReplicationSettings;
import io.castellan.server.config.Settings;
import io.castellan.server.kafka.cluster.BrokerImage;
import io.castellan.server.kafka.controller.ClusterMember;
import io.castellan.server.kafka.fetcher.FetcherSettings;
import io.castellan.server.kafka.fetcher.ReplicaFetchers;
import io.castellan.server.kafka.fetcher.ReplicationThrottle;
import io.castellan.server.kafka.interbroker.BrokerLink;
import io.castellan.server.kafka.interbroker.LinkSettings;
import io.castellan.server.kafka.interbroker.ReplicaVersions;
import io.castellan.server.kafka.partition.ReplicaTerms;
import io.castellan.server.kafka.partition.ReplicationCounts;
import io.castellan.server.kafka.replica.Membership;
import io.castellan.server.kafka.znodes.BrokerEndpoint;
import io.castellan.server.lane.Clock;
import io.castellan.server.net.Transport;
import io.netty.channel.EventLoop;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;

/**
 * Creates and wires the replica fetchers, replication throttles and ISR dependencies of this
 * broker.
 */
final class Replication implements AutoCloseable {
  private final BrokerConfig config;
  private final ClusterMember member;
  private final Transport transport;
  private final Codecs codecs;
  private final LinkSettings links;
  private final ReplicaFetchers fetchers;
  private final ReplicationCounts counts;

  /**
   * Creates the replica fetchers.
   *
   * @param member provides the cluster metadata; its broker ID must already be known
   */
  Replication(BrokerConfig config, ClusterMember member, Transport transport, Codecs codecs) {
    this.config = config;
    this.member = member;
    this.transport = transport;
    this.codecs = codecs;
    this.counts = member.counts();
    ReplicationSettings settings = config.replication();
    this.links =
        new LinkSettings(
            "broker-" + member.brokerId() + "-fetcher",
            (int) config.settings().getLong("socket.connection.setup.timeout.ms"),
            settings.socketTimeoutMs(),
            Math.max(config.sockets().requestMaxBytes(), 2 * settings.responseBytes()));
    this.fetchers =
        new ReplicaFetchers(
            new FetcherSettings(
                member.brokerId(),
                settings.fetchersPerLeader(),
                settings.fetchWaitMs(),
                settings.fetchMinBytes(),
                settings.partitionBytes(),
                settings.responseBytes(),
                settings.fetchBackoffMs(),
                ReplicaVersions.of(InterBrokerVersion.of(config.controller().interBrokerVersion())),
                links,
                throttle("follower")),
            transport.eventLoops(),
            this::dial,
            member::brokerEpoch);
  }

  /** Applies a dynamic change to {@code num.replica.fetchers}. */
  void onSettings(Settings now) {
    fetchers.spread(now.getInt("num.replica.fetchers"));
  }

  /** Returns the replication throttle for the {@code leader} or {@code follower} side. */
  ReplicationThrottle throttle(String side) {
    return new ReplicationThrottle(
        new ThrottleRules(member::image, member.brokerId(), side),
        config.replication().throttleWindows(),
        config.replication().throttleWindowSeconds(),
        Clock.SYSTEM);
  }

  /** Returns the rate limit for moving replicas between this broker's log directories. */
  long moveBytesPerSecond() {
    return ThrottleRules.rate(
        member.image(), member.brokerId(), "replica.alter.log.dirs.io.max.bytes.per.second");
  }

  /** Returns the replication counters. */
  ReplicationCounts counts() {
    return counts;
  }

  /** Returns the config and services that partitions need for replication. */
  ReplicaTerms terms() {
    return new ReplicaTerms(
        config.replication().lagTimeMs(), members(), member.isrRequests(), fetchers, counts);
  }

  /**
   * Returns the liveness check for followers. A broker that has registered again has a new epoch,
   * and its earlier fetches no longer count (KIP-903).
   */
  private Membership members() {
    return (brokerId, brokerEpoch) -> {
      BrokerImage broker = member.image().broker(brokerId);
      return broker != null
          && (brokerEpoch < 0 || broker.epoch() < 0 || broker.epoch() == brokerEpoch);
    };
  }

  private @Nullable BrokerLink dial(int brokerId, EventLoop loop) {
    BrokerImage broker = member.image().broker(brokerId);
    BrokerEndpoint there =
        broker == null ? null : broker.endpoint(config.listeners().interBroker());
    return there == null
        ? null
        : new BrokerLink(loop, transport, codecs, there.host(), there.port(), links);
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
