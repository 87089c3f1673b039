package io.castellan.server.kafka.controller;

import io.castellan.kafka.protocol.ErrorCode;
import io.castellan.kafka.protocol.schema.Codecs;
import io.castellan.server.config.BrokerConfig;
import io.castellan.server.kafka.TopicPartition;
import io.castellan.server.kafka.cluster.ClusterImage;
import io.castellan.server.kafka.interbroker.BrokerLinks;
import io.castellan.server.kafka.partition.LeaderAndIsr;
import io.castellan.server.kafka.partition.PartitionHost;
import io.castellan.server.kafka.znodes.BrokerEndpoint;
import io.castellan.server.lane.Clock;
import io.castellan.server.lane.Lane;
import io.castellan.server.net.Transport;
import io.castellan.server.zkclient.StockZooKeeper;
import io.castellan.server.zkclient.ZkServers;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.OptionalInt;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.TimeUnit;
import java.util.function.Predicate;

/**
 * A cluster member that has joined on Apache ZooKeeper as broker 0 with one PLAINTEXT listener. Its
 * replicas accept every controller request immediately.
 */
public final class JoinedMember implements AutoCloseable {
  private static final int PATIENCE_S = 60;

  private final Lane lane =
      new Lane("controller", 1000, Clock.SYSTEM, (failed, cause) -> cause.printStackTrace());
  private final Transport transport = Transport.open("test-io", 1);
  private final StockZooKeeper zookeeper;
  private final BrokerConfig config;
  private final ClusterMember member;
  private final PartitionHost host = new WillingHost();

  public JoinedMember(Path dir, Map<String, String> properties) throws Exception {
    lane.start();
    zookeeper = new StockZooKeeper(dir);
    Map<String, String> all = new TreeMap<>(properties);
    all.put("broker.id", "0");
    all.put("zookeeper.connect", "127.0.0.1:" + zookeeper.address().getPort());
    config = BrokerConfig.of(all);
    member =
        ClusterMember.connect(
            MemberSettings.of(config),
            ZkServers.tcp(transport, List.of(zookeeper.address())),
            new BrokerLinks(transport, Codecs.interpreted()),
            lane,
            null);
    member.identify(OptionalInt.empty()).get(PATIENCE_S, TimeUnit.SECONDS);
    member
        .join(
            host,
            () -> List.of(new BrokerEndpoint("PLAINTEXT", "PLAINTEXT", "127.0.0.1", 9092)),
            () -> false)
        .get(PATIENCE_S, TimeUnit.SECONDS);
  }

  public ClusterMember member() {
    return member;
  }

  /** Returns the stub for the broker's replicas. */
  public PartitionHost host() {
    return host;
  }

  public BrokerConfig config() {
    return config;
  }

  /** Waits for a cluster image that satisfies the condition. */
  public ClusterImage shows(Predicate<ClusterImage> wanted) throws Exception {
    CompletableFuture<ClusterImage> shown = new CompletableFuture<>();
    member
        .metadataCache()
        .await(
            wanted,
            1000 * PATIENCE_S,
            shown::complete,
            () ->
                shown.completeExceptionally(
                    new AssertionError(member.metadataCache().image().topics())));
    return shown.get(2 * PATIENCE_S, TimeUnit.SECONDS);
  }

  @Override
  public void close() {
    member.close();
    zookeeper.close();
    lane.close();
    transport.close();
  }

  /** Completes every request successfully without doing anything. */
  private static final class WillingHost implements PartitionHost {
    @Override
    public CompletionStage<ErrorCode> becomeLeaderOrFollower(LeaderAndIsr decision) {
      return CompletableFuture.completedStage(ErrorCode.NONE);
    }

    @Override
    public CompletionStage<ErrorCode> stopReplica(
        TopicPartition topicPartition, int leaderEpoch, boolean delete) {
      return CompletableFuture.completedStage(ErrorCode.NONE);
    }

    @Override
    public void updateTopicConfig(String topic, Map<String, String> topicConfig) {}
  }
}
