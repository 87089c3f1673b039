package io.castellan.server.schemas.registry.store;

import io.castellan.kafka.protocol.ErrorCode;
import io.castellan.kafka.protocol.message.Metadata;
import io.castellan.server.config.HostPort;
import io.castellan.server.config.StandaloneRegistryConfig;
import io.castellan.server.config.ZooKeeperConnect;
import io.castellan.server.kafkaclient.BrokerClientConfig;
import io.castellan.server.kafkaclient.ClusterClient;
import io.castellan.server.kafkaclient.ClusterException;
import io.castellan.server.kafkaclient.KafkaCall;
import io.castellan.server.kafkaclient.admin.AdminError;
import io.castellan.server.kafkaclient.admin.GroupCalls;
import io.castellan.server.kafkaclient.admin.TopicAdminCalls;
import io.castellan.server.kafkaclient.admin.TopicDraft;
import io.castellan.server.net.NettyTransport;
import io.castellan.server.schemas.registry.core.RegistryException;
import io.castellan.server.zkclient.ZkBrokerFinder;
import java.io.IOException;
import java.nio.file.Path;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.OptionalInt;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Supplier;

/** Any Kafka cluster, used as an ordinary client with the ACLs that Confluent's registry needs. */
public final class RemoteStoreCluster implements StoreCluster {
  private static final int TIMEOUT_MS = 10_000;
  private static final int MAX_RESPONSE_BYTES = 32 << 20;

  private final StandaloneRegistryConfig config;
  private final NettyTransport transport;
  private final ClusterClient client;
  private final Map<String, List<Integer>> leaders = new ConcurrentHashMap<>();

  /** Empty if ZooKeeper must be asked. */
  private volatile List<HostPort> servers;

  private volatile String clusterId = "";

  /** Creates a client that connects on first use. */
  public RemoteStoreCluster(StandaloneRegistryConfig config, NettyTransport transport)
      throws IOException {
    this.config = config;
    this.transport = transport;
    this.servers = config.store().servers();
    var settings =
        new BrokerClientConfig("schema-registry", config.store().timeouts(), MAX_RESPONSE_BYTES);
    this.client = ClusterClient.open(transport, () -> servers, config.store().security(), settings);
  }

  /** Returns the id in the latest metadata. */
  public String clusterId() {
    return clusterId;
  }

  @Override
  public String topicId(String topic) throws IOException {
    Metadata.Response.Topic found = describe(topic);
    if (isUnknown(found) && leaders.containsKey(topic)) {
      // A broker that has just started may lack it, and "no such schema" is final for a client.
      for (int broker : call(client::liveBrokers)) {
        if (isUnknown(found)) {
          client.prefer(broker);
          found = describe(topic);
        }
      }
    }
    if (isUnknown(found)) {
      leaders.remove(topic);
      return "";
    }
    SchemasTopic.check(found.errorCode(), this);
    leaders.put(
        topic,
        found.partitions().stream()
            .sorted(Comparator.comparingInt(Metadata.Response.Partition::partitionIndex))
            .map(Metadata.Response.Partition::leaderId)
            .toList());
    return clusterId + "/" + found.topicId(); // Before Kafka 2.8, all topics have the id zero.
  }

  private Metadata.Response.Topic describe(String topic) throws IOException {
    ZooKeeperConnect zooKeeper = config.store().zooKeeper();
    if (zooKeeper != null && servers.isEmpty()) {
      try (var finder = new ZkBrokerFinder(zooKeeper, transport, TIMEOUT_MS)) {
        servers = finder.endpoints(config.store().protocol());
      } catch (IOException e) {
        throw new SchemasTopic.Timeout(String.valueOf(e.getMessage()));
      }
    }
    Metadata.Response metadata = call(() -> client.metadata(List.of(topic)));
    if (metadata.brokers().isEmpty() || metadata.topics().isEmpty()) {
      throw new IOException("the broker has not joined its cluster");
    }
    clusterId = Objects.requireNonNullElse(metadata.clusterId(), clusterId);
    return metadata.topics().get(0);
  }

  private static boolean isUnknown(Metadata.Response.Topic topic) {
    return topic.errorCode() == ErrorCode.UNKNOWN_TOPIC_OR_PARTITION.code();
  }

  @Override
  public List<Integer> leaders(String topic) {
    return leaders.getOrDefault(topic, List.of());
  }

  @Override
  public int replicationFactor() throws IOException {
    return Math.min(config.store().replicationFactor(), call(client::liveBrokers).size());
  }

  @Override
  public CompletableFuture<Boolean> create(String topic, int replicas, Map<String, String> keys)
      throws IOException {
    AdminError error = tryCreate(topic, replicas, keys);
    if (error.is(ErrorCode.POLICY_VIOLATION)) {
      // Hosted clusters choose the durability themselves.
      error = tryCreate(topic, replicas, Map.of("cleanup.policy", "compact"));
    }
    if (error.is(ErrorCode.NONE, ErrorCode.TOPIC_ALREADY_EXISTS)) {
      return CompletableFuture.completedFuture(!error.failed());
    }
    String message = error.describe("create topic " + topic);
    if (error.code().isRetriable() || error.is(ErrorCode.INVALID_REPLICATION_FACTOR)) {
      throw new IOException(message);
    }
    throw new RegistryException(
        RegistryException.STORE_FAILED,
        message + " Create it with one partition and cleanup.policy=compact");
  }

  private AdminError tryCreate(String topic, int replicas, Map<String, String> keys)
      throws IOException {
    var request =
        TopicAdminCalls.create(
            List.of(new TopicDraft(topic, 1, (short) replicas, keys)), TIMEOUT_MS);
    return AdminError.first(call(() -> client.sendToController(request)));
  }

  /** FindCoordinator would create the offsets topic, which may need more brokers than there are. */
  @Override
  public OptionalInt coordinator(String group) throws IOException {
    if (isUnknown(describe(OFFSETS_TOPIC))) {
      return OptionalInt.empty();
    }
    var found = call(() -> client.sendToAnyBroker(GroupCalls.coordinator(group)));
    SchemasTopic.check(found.error().code().code(), this);
    return OptionalInt.of(found.value());
  }

  @Override
  public <T> CompletableFuture<T> send(int brokerId, KafkaCall<?, T> request, Traffic traffic)
      throws IOException {
    return call(() -> client.sendAsync(brokerId, request, traffic == Traffic.WRITE));
  }

  /** Trying every broker takes long, so a failure counts as a timeout. */
  private <T> T call(Supplier<T> request) throws IOException {
    try {
      return request.get();
    } catch (ClusterException e) {
      servers = config.store().servers();
      throw new SchemasTopic.Timeout(
          e.getMessage()
              .replace("in a profile or client properties file", "with the prefix kafkastore")
              .replaceFirst("\\.$", ""));
    }
  }

  @Override
  public OptionalInt localBroker() {
    return OptionalInt.empty();
  }

  @Override
  public boolean isLeaderEligible() {
    return config.leaderEligible();
  }

  @Override
  public List<Path> directories() {
    return List.of();
  }

  @Override
  public String aclRemedy() {
    return "The registry's user needs Read, Write and DescribeConfigs on topic %s, and Describe on group %s"
        .formatted(config.registry().topic(), config.registry().group());
  }

  @Override
  public void close() {
    client.close();
  }
}
