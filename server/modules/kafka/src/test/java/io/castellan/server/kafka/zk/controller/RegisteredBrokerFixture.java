package io.castellan.server.kafka.zk.controller;

import io.castellan.kafka.protocol.ErrorCode;
import io.castellan.kafka.protocol.schema.Codecs;
import io.castellan.server.config.BrokerConfig;
import io.castellan.server.kafka.common.TopicPartition;
import io.castellan.server.kafka.interbroker.InterBrokerClientFactory;
import io.castellan.server.kafka.metadata.BrokerEndpoint;
import io.castellan.server.kafka.metadata.ClusterImage;
import io.castellan.server.kafka.partition.LeaderAndIsrPartitionState;
import io.castellan.server.kafka.partition.ReplicaStateChangeApplier;
import io.castellan.server.kafka.zk.membership.ZkBrokerLifecycle;
import io.castellan.server.lane.Clock;
import io.castellan.server.lane.Lane;
import io.castellan.server.net.NettyTransport;
import io.castellan.server.zkclient.EmbeddedApacheZooKeeper;
import io.castellan.server.zkclient.ZkClientConnectionConfig;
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
 * A {@code ZkBrokerLifecycle} that has registered in Apache ZooKeeper as broker 0 with one
 * PLAINTEXT listener. Its replicas accept every controller request immediately.
 */
public final class RegisteredBrokerFixture implements AutoCloseable {
  private static final int TIMEOUT_SECONDS = 60;

  private final Lane lane =
      new Lane("controller", 1000, Clock.SYSTEM, (failed, cause) -> cause.printStackTrace());
  private final NettyTransport transport = NettyTransport.open("test-io", 1);
  private final EmbeddedApacheZooKeeper zookeeper;
  private final BrokerConfig config;
  private final ZkBrokerLifecycle lifecycle;
  private final ReplicaStateChangeApplier stateChangeApplier = new NoOpStateChangeApplier();

  public RegisteredBrokerFixture(Path dir, Map<String, String> properties) throws Exception {
    lane.start();
    zookeeper = new EmbeddedApacheZooKeeper(dir);
    Map<String, String> all = new TreeMap<>(properties);
    all.put("broker.id", "0");
    all.put("zookeeper.connect", "127.0.0.1:" + zookeeper.address().getPort());
    config = BrokerConfig.of(all);
    lifecycle =
        ZkBrokerLifecycle.connect(
            BrokerMembershipConfig.of(config),
            ZkClientConnectionConfig.tcp(transport, List.of(zookeeper.address())),
            new InterBrokerClientFactory(transport, Codecs.interpreted()),
            lane,
            null);
    lifecycle.resolveIdentity(OptionalInt.empty()).get(TIMEOUT_SECONDS, TimeUnit.SECONDS);
    lifecycle
        .join(
            stateChangeApplier,
            () -> List.of(new BrokerEndpoint("PLAINTEXT", "PLAINTEXT", "127.0.0.1", 9092)),
            () -> false)
        .get(TIMEOUT_SECONDS, TimeUnit.SECONDS);
  }

  public ZkBrokerLifecycle lifecycle() {
    return lifecycle;
  }

  /**
   * Returns the stub that stands in for the broker's replicas and accepts every controller request.
   */
  public ReplicaStateChangeApplier stateChangeApplier() {
    return stateChangeApplier;
  }

  public BrokerConfig config() {
    return config;
  }

  /** Waits for a cluster image that satisfies the condition. */
  public ClusterImage awaitImage(Predicate<ClusterImage> condition) throws Exception {
    CompletableFuture<ClusterImage> result = new CompletableFuture<>();
    lifecycle
        .metadataCache()
        .awaitImage(
            condition,
            1000 * TIMEOUT_SECONDS,
            result::complete,
            () ->
                result.completeExceptionally(
                    new AssertionError(lifecycle.metadataCache().image().topics())));
    return result.get(2 * TIMEOUT_SECONDS, TimeUnit.SECONDS);
  }

  @Override
  public void close() {
    lifecycle.close();
    zookeeper.close();
    lane.close();
    transport.close();
  }

  /**
   * A stub that reports success for every LeaderAndIsr and StopReplica update without applying it.
   */
  private static final class NoOpStateChangeApplier implements ReplicaStateChangeApplier {
    @Override
    public CompletionStage<ErrorCode> becomeLeaderOrFollower(
        LeaderAndIsrPartitionState leaderAndIsr) {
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
