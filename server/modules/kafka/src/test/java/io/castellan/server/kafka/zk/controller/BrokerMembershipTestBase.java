package io.castellan.server.kafka.zk.controller;

import static java.util.Objects.requireNonNull;
import static org.junit.jupiter.api.Assertions.assertEquals;

import io.castellan.kafka.protocol.ErrorCode;
import io.castellan.kafka.protocol.schema.Codecs;
import io.castellan.server.config.BrokerConfig;
import io.castellan.server.kafka.common.TopicPartition;
import io.castellan.server.kafka.interbroker.InterBrokerClientFactory;
import io.castellan.server.kafka.metadata.BrokerEndpoint;
import io.castellan.server.kafka.metadata.ClusterImage;
import io.castellan.server.kafka.metadata.PartitionImage;
import io.castellan.server.kafka.partition.LeaderAndIsrPartitionState;
import io.castellan.server.kafka.partition.ReplicaStateChangeApplier;
import io.castellan.server.kafka.store.ConfigStore;
import io.castellan.server.kafka.zk.data.ConfigPaths;
import io.castellan.server.kafka.zk.membership.ZkBrokerLifecycle;
import io.castellan.server.lane.Clock;
import io.castellan.server.lane.Lane;
import io.castellan.server.net.NettyTransport;
import io.castellan.server.zkclient.EmbeddedApacheZooKeeper;
import io.castellan.server.zkclient.ZkClient;
import io.castellan.server.zkclient.ZkClientConnectionConfig;
import io.castellan.server.zkclient.ZkClientSettings;
import io.castellan.server.zkclient.ZkSessionCredentials;
import io.castellan.server.zkclient.ZkSessionEventListener;
import io.castellan.testing.Await;
import io.castellan.zk.protocol.CreateMode;
import io.castellan.zk.protocol.EventType;
import io.castellan.zk.protocol.KeeperError;
import io.castellan.zk.protocol.data.Acl;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.OptionalInt;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.Callable;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.FutureTask;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.TimeUnit;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.io.TempDir;

/**
 * Test base with an Apache ZooKeeper server, a broker that joins a cluster on it, and a second
 * client that acts as the admin tools.
 */
public abstract class BrokerMembershipTestBase {
  public static final int BROKER = 3;
  public static final List<BrokerEndpoint> ENDPOINTS =
      List.of(new BrokerEndpoint("PLAINTEXT", "PLAINTEXT", "127.0.0.1", 9092));

  @TempDir public Path dir;

  public final Lane lane =
      new Lane("controller", 1000, Clock.SYSTEM, (failed, cause) -> cause.printStackTrace());
  public final Lane toolLane =
      new Lane("tool", 1000, Clock.SYSTEM, (failed, cause) -> cause.printStackTrace());
  public final NettyTransport transport = NettyTransport.open("test-io", 1);
  public final List<ZkBrokerLifecycle> lifecycles = new ArrayList<>();
  public final RecordingStateChangeApplier stateChangeApplier = new RecordingStateChangeApplier();
  public EmbeddedApacheZooKeeper zookeeper;
  public ZkClient toolClient;

  @BeforeEach
  void start(@TempDir Path zkDir) throws Exception {
    lane.start();
    toolLane.start();
    zookeeper = new EmbeddedApacheZooKeeper(zkDir);
    toolClient =
        ZkClient.start(
            ZkClientConnectionConfig.tcp(transport, List.of(zookeeper.address())),
            new ZkClientSettings("", 5000),
            toolLane,
            new NoOpSessionListener());
  }

  @AfterEach
  void stop() {
    lifecycles.forEach(ZkBrokerLifecycle::close);
    toolClient.close();
    zookeeper.close();
    lane.close();
    toolLane.close();
    transport.close();
  }

  public ZkBrokerLifecycle joinedBroker(String chroot) throws Exception {
    ZkBrokerLifecycle broker = newBroker(chroot);
    broker.resolveIdentity(OptionalInt.empty()).get(10, TimeUnit.SECONDS);
    broker.join(stateChangeApplier, () -> ENDPOINTS, () -> false).get(10, TimeUnit.SECONDS);
    return broker;
  }

  public ZkBrokerLifecycle newBroker(String chroot) {
    return newBroker(settings(chroot), lifecycles.isEmpty() ? dir.resolve("session") : null);
  }

  public ZkBrokerLifecycle newBroker(BrokerMembershipConfig settings, @Nullable Path sessionFile) {
    ZkBrokerLifecycle broker =
        ZkBrokerLifecycle.connect(
            settings,
            ZkClientConnectionConfig.tcp(transport, List.of(zookeeper.address())),
            new InterBrokerClientFactory(transport, Codecs.interpreted()),
            lane,
            sessionFile);
    lifecycles.add(broker);
    return broker;
  }

  public BrokerMembershipConfig settings(String chroot) {
    return BrokerMembershipConfig.of(BrokerConfig.of(properties(chroot)));
  }

  public Map<String, String> properties(String chroot) {
    return new TreeMap<>(
        Map.of(
            "broker.id",
            Integer.toString(BROKER),
            "zookeeper.connect",
            "127.0.0.1:" + zookeeper.address().getPort() + chroot));
  }

  public static ErrorCode createTopic(
      ZkBrokerLifecycle broker, String topic, SortedMap<Integer, List<Integer>> replicas)
      throws Exception {
    CompletableFuture<ErrorCode> created = new CompletableFuture<>();
    broker.store().topics().createTopic(topic, replicas, Map.of("a", "b"), created::complete);
    return created.get(10, TimeUnit.SECONDS);
  }

  /** Reads an entity's config from ZooKeeper. */
  public static ConfigStore.VersionedConfig readConfig(ZkBrokerLifecycle broker, String entityPath)
      throws Exception {
    CompletableFuture<ConfigStore.VersionedConfig> read = new CompletableFuture<>();
    broker
        .store()
        .configs()
        .read(ConfigPaths.parse(entityPath), (error, stored) -> read.complete(stored));
    return read.get(10, TimeUnit.SECONDS);
  }

  public static void setConfig(
      ZkBrokerLifecycle broker, String entityPath, Map<String, String> settings) throws Exception {
    assertEquals("NONE", replace(broker, entityPath, readConfig(broker, entityPath), settings));
  }

  /**
   * Replaces an entity's config in ZooKeeper. Returns the name of the resulting error code, or the
   * string {@code overtaken} if another writer changed the znode first.
   */
  public static String replace(
      ZkBrokerLifecycle broker,
      String entityPath,
      ConfigStore.VersionedConfig expected,
      Map<String, String> settings)
      throws Exception {
    CompletableFuture<String> done = new CompletableFuture<>();
    broker
        .store()
        .configs()
        .replace(
            ConfigPaths.parse(entityPath),
            expected,
            settings,
            () -> done.complete("overtaken"),
            error -> done.complete(error.name()));
    return done.get(10, TimeUnit.SECONDS);
  }

  public static ClusterImage awaitImage(ZkBrokerLifecycle broker, Predicate<ClusterImage> condition)
      throws Exception {
    CompletableFuture<ClusterImage> result = new CompletableFuture<>();
    broker
        .metadataCache()
        .awaitImage(
            condition,
            10_000,
            result::complete,
            () ->
                result.completeExceptionally(
                    new AssertionError(broker.metadataCache().image().topics())));
    return result.get(15, TimeUnit.SECONDS);
  }

  public static boolean leads(ClusterImage image, String topic, int partition) {
    PartitionImage partitionImage = image.partition(topic, partition);
    return partitionImage != null && partitionImage.leader() == BROKER;
  }

  static List<Integer> isr(ClusterImage image, String topic, int partition) {
    PartitionImage partitionImage = image.partition(topic, partition);
    return partitionImage == null ? List.of() : partitionImage.isr();
  }

  public void delete(String path) throws Exception {
    CompletableFuture<KeeperError> deleted = new CompletableFuture<>();
    toolClient.delete(path, -1, result -> deleted.complete(result.error()));
    assertEquals(KeeperError.OK, deleted.get(10, TimeUnit.SECONDS), path);
  }

  public String read(String path) throws Exception {
    CompletableFuture<String> text = new CompletableFuture<>();
    toolClient.getData(
        path,
        false,
        result ->
            text.complete(new String(requireNonNull(result.get().data()), StandardCharsets.UTF_8)));
    return text.get(10, TimeUnit.SECONDS);
  }

  public long owner(String path) throws Exception {
    CompletableFuture<Long> owner = new CompletableFuture<>();
    toolClient.exists(path, false, result -> owner.complete(result.get().stat().ephemeralOwner()));
    return owner.get(10, TimeUnit.SECONDS);
  }

  public KeeperError exists(String path) throws Exception {
    CompletableFuture<KeeperError> error = new CompletableFuture<>();
    toolClient.exists(path, false, result -> error.complete(result.error()));
    return error.get(10, TimeUnit.SECONDS);
  }

  public void awaitExistsResult(String path, KeeperError expected) {
    Await.strictly(
        expected + " for " + path, Duration.ofSeconds(10), () -> exists(path) == expected);
  }

  public void put(String path, @Nullable String text) throws Exception {
    CompletableFuture<KeeperError> done = new CompletableFuture<>();
    byte[] data = text == null ? null : bytes(text);
    toolClient.create(
        path,
        data,
        Acl.OPEN,
        CreateMode.PERSISTENT,
        created -> {
          if (created.error() == KeeperError.NODE_EXISTS) {
            toolClient.setData(path, data, -1, result -> done.complete(result.error()));
          } else {
            done.complete(created.error());
          }
        });
    assertEquals(KeeperError.OK, done.get(10, TimeUnit.SECONDS), path);
  }

  public void createSequential(String path, String text) throws Exception {
    CompletableFuture<KeeperError> done = new CompletableFuture<>();
    toolClient.create(
        path,
        bytes(text),
        Acl.OPEN,
        CreateMode.PERSISTENT_SEQUENTIAL,
        created -> done.complete(created.error()));
    assertEquals(KeeperError.OK, done.get(10, TimeUnit.SECONDS), path);
  }

  public static byte[] bytes(String text) {
    return text.getBytes(StandardCharsets.UTF_8);
  }

  /**
   * A fake for the broker's replicas that records controller requests and completes them
   * asynchronously. Like real replicas, it rejects a partition state as stale unless its leader
   * epoch is higher than the previous one.
   */
  public static final class RecordingStateChangeApplier implements ReplicaStateChangeApplier {
    private final BlockingQueue<LeaderAndIsrPartitionState> received = new LinkedBlockingQueue<>();
    private final BlockingQueue<ErrorCode> results = new LinkedBlockingQueue<>();
    public final BlockingQueue<String> stopped = new LinkedBlockingQueue<>();
    private final Map<TopicPartition, Integer> epochs = new ConcurrentHashMap<>();
    private volatile CompletableFuture<Void> gate = CompletableFuture.completedFuture(null);
    private final BlockingQueue<Runnable> onTopicConfig = new LinkedBlockingQueue<>();
    public volatile String lastConfig = "";

    public LeaderAndIsrPartitionState nextLeaderAndIsr() throws InterruptedException {
      return requireNonNull(received.poll(10, TimeUnit.SECONDS));
    }

    ErrorCode nextResult() throws InterruptedException {
      return requireNonNull(results.poll(10, TimeUnit.SECONDS));
    }

    /** Delays the results of LeaderAndIsr requests until {@link #release}. */
    void hold() {
      gate = new CompletableFuture<>();
    }

    void release() {
      gate.complete(null);
    }

    @Override
    public CompletionStage<ErrorCode> becomeLeaderOrFollower(
        LeaderAndIsrPartitionState leaderAndIsr) {
      Integer currentEpoch = epochs.get(leaderAndIsr.topicPartition());
      epochs.merge(leaderAndIsr.topicPartition(), leaderAndIsr.leaderEpoch(), Math::max);
      ErrorCode result =
          currentEpoch != null && leaderAndIsr.leaderEpoch() <= currentEpoch
              ? ErrorCode.STALE_CONTROLLER_EPOCH
              : ErrorCode.NONE;
      received.add(leaderAndIsr);
      results.add(result);
      return gate.thenApplyAsync(open -> result);
    }

    @Override
    public CompletionStage<ErrorCode> stopReplica(
        TopicPartition topicPartition, int leaderEpoch, boolean delete) {
      stopped.add(topicPartition + " " + delete);
      if (delete) {
        epochs.remove(topicPartition);
      }
      return CompletableFuture.supplyAsync(() -> ErrorCode.NONE);
    }

    @Override
    public void updateTopicConfig(String topic, Map<String, String> topicConfig) {
      lastConfig = topic + " " + topicConfig;
      Runnable action = onTopicConfig.poll();
      if (action != null) {
        action.run();
      }
    }

    /** Runs an action on the controller lane when the next topic config is applied. */
    public void onNextTopicConfig(Callable<?> action) {
      onTopicConfig.add(new FutureTask<>(action));
    }
  }

  /** A ZooKeeper session listener that ignores all events. */
  public static final class NoOpSessionListener implements ZkSessionEventListener {
    @Override
    public void onConnected(ZkSessionCredentials session) {}

    @Override
    public void onDisconnected() {}

    @Override
    public void onExpired() {}

    @Override
    public void onAuthFailed() {}

    @Override
    public void onEvent(EventType type, String path) {}
  }
}
