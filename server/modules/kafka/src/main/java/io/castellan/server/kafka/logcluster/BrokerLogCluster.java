package io.castellan.server.kafka.logcluster;

import io.castellan.kafka.protocol.ApiKey;
import io.castellan.kafka.protocol.Uuid;
import io.castellan.kafka.protocol.schema.Codecs;
import io.castellan.server.auth.Principal;
import io.castellan.server.config.BalanceKeys;
import io.castellan.server.config.BrokerConfig;
import io.castellan.server.config.ConnectionTimeouts;
import io.castellan.server.config.HostPort;
import io.castellan.server.config.KafkaClientSecurityConfig;
import io.castellan.server.config.dynamic.ConfigEntity;
import io.castellan.server.kafka.admin.ValidatedNewTopic;
import io.castellan.server.kafka.common.TopicPartition;
import io.castellan.server.kafka.controller.core.MinIsrResolver;
import io.castellan.server.kafka.log.dir.LogDirectory;
import io.castellan.server.kafka.membership.BrokerLifecycle;
import io.castellan.server.kafka.membership.ControllerClient;
import io.castellan.server.kafka.membership.MetadataCache;
import io.castellan.server.kafka.metadata.BrokerEndpoint;
import io.castellan.server.kafka.metadata.BrokerImage;
import io.castellan.server.kafka.metadata.ClusterImage;
import io.castellan.server.kafka.metadata.TopicImage;
import io.castellan.server.kafka.network.Authorizer;
import io.castellan.server.kafka.network.KafkaApiHandlerRegistry;
import io.castellan.server.kafka.network.KafkaConnectionIdentity;
import io.castellan.server.kafka.network.PeerUpgrade;
import io.castellan.server.kafka.network.RequestContext;
import io.castellan.server.kafka.partition.ReplicaManager;
import io.castellan.server.kafka.security.KafkaAclOperation;
import io.castellan.server.kafka.security.ResourceType;
import io.castellan.server.kafkaclient.BrokerClient;
import io.castellan.server.kafkaclient.BrokerClientConfig;
import io.castellan.server.kafkaclient.ClientSecurityInitializer;
import io.castellan.server.kafkaclient.KafkaSender;
import io.castellan.server.kafkaclient.admin.ConfigCalls;
import io.castellan.server.kafkaclient.admin.ConfigEdit;
import io.castellan.server.kafkaclient.admin.ConfigTarget;
import io.castellan.server.logs.ElectableLog;
import io.castellan.server.logs.LogCluster;
import io.castellan.server.logs.RecordLog;
import io.castellan.server.net.NettyTransport;
import io.netty.channel.Channel;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.nio.file.Path;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.function.BiFunction;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/** The {@link LogCluster} of a running broker. */
public final class BrokerLogCluster implements LogCluster {
  /**
   * The parts of the network layer that are needed here.
   *
   * @param transport has the security of the inter-broker listener
   */
  public record Network(
      NettyTransport transport,
      Codecs codecs,
      KafkaApiHandlerRegistry handlers,
      Authorizer authorizer,
      boolean hasKafkaPort) {}

  private final BrokerConfig config;
  private final MetadataCache metadata;
  private final ReplicaManager replicas;
  private final Network network;
  private final Executor reads;
  private final String listener;
  private final BrokerClientConfig clientConfig;
  private final TopicAdmin admin;
  private final ControllerClient controller;

  /**
   * Creates the view of a broker that has joined its cluster.
   *
   * @param reads threads that may block
   */
  public BrokerLogCluster(
      BrokerConfig config,
      BrokerLifecycle lifecycle,
      ReplicaManager replicas,
      Network network,
      Executor reads) {
    this.config = config;
    this.metadata = lifecycle.metadataCache();
    this.replicas = replicas;
    this.controller = lifecycle.controllerClient();
    this.network = network;
    this.reads = reads;
    this.listener = config.listeners().interBroker();
    this.clientConfig =
        new BrokerClientConfig(
            RequestContext.LOG_CLUSTER_CLIENT_ID,
            ConnectionTimeouts.ofBroker(config.settings()),
            Math.max(config.sockets().requestMaxBytes(), MAX_BATCH_BYTES));
    this.admin = new TopicAdmin(config, metadata, lifecycle.store(), this::client);
  }

  @Override
  public int brokerId() {
    return metadata.brokerId();
  }

  @Override
  public Set<Integer> liveBrokers() {
    return metadata.image().brokers().keySet();
  }

  @Override
  public Registration registration(int brokerId) {
    ClusterImage image = metadata.image();
    BrokerImage live = image.broker(brokerId);
    BrokerImage known = live != null ? live : image.inactiveBrokers().fenced().get(brokerId);
    BrokerStatus absent =
        known == null && image.isKraft() ? BrokerStatus.REMOVED : BrokerStatus.DOWN;
    return new Registration(
        live != null ? BrokerStatus.LIVE : absent,
        known == null ? "" : Objects.requireNonNullElse(known.rack(), ""),
        image.isCordoned(brokerId) || image.drainedBrokers().contains(brokerId));
  }

  @Override
  public boolean isBalancing() {
    return metadata.image().config(ConfigEntity.ALL_BROKERS).keySet().stream()
        .anyMatch(BalanceKeys::isRun);
  }

  @Override
  public boolean isEmptied() {
    return metadata
        .image()
        .config(ConfigEntity.broker(Integer.toString(brokerId())))
        .containsKey(BalanceKeys.EMPTIED);
  }

  @Override
  public CompletableFuture<Void> setEmptied(boolean emptied) {
    var edit = new ConfigEdit(BalanceKeys.EMPTIED, emptied ? BalanceKeys.VALUE : null);
    var self = client(brokerId(), "castellan-balance");
    return self.send(ConfigCalls.alter(ConfigTarget.broker(brokerId()), List.of(edit)))
        .whenComplete((error, failure) -> self.close())
        .thenAccept(error -> error.check("change " + edit.key()));
  }

  @Override
  public boolean hasKafkaPort() {
    return network.hasKafkaPort();
  }

  @Override
  public int requestTimeoutMs() {
    return clientConfig.timeouts().requestMs();
  }

  @Override
  public Map<Integer, Set<String>> topicsByBroker(Set<String> except) {
    Map<Integer, Set<String>> topics = new HashMap<>();
    for (TopicImage topic : metadata.image().topics().values()) {
      if (!except.contains(topic.name())) {
        topic.partitions().stream()
            .flatMap(partition -> partition.replicas().stream())
            .distinct()
            .forEach(id -> topics.computeIfAbsent(id, key -> new HashSet<>()).add(topic.name()));
      }
    }
    return topics;
  }

  @Override
  public int minInSync(String topic) {
    return MinIsrResolver.resolve(metadata.image(), topic, List.of());
  }

  @Override
  public ElectableLog electable(String topic, int partition) {
    return new LocalElectableLog(
        new TopicPartition(topic, partition),
        replicas.registry(),
        replicas.logManager().directories(),
        metadata,
        controller);
  }

  @Override
  public List<Path> directories() {
    return replicas.logManager().directories().online().stream().map(LogDirectory::path).toList();
  }

  @Override
  public List<Placement> partitions(String topic) {
    TopicImage image = metadata.image().topic(topic);
    // While a topic is being created, the image may lack some of its partitions.
    if (image == null || image.partition(image.partitions().size() - 1) == null) {
      return List.of();
    }
    return image.partitions().stream()
        .takeWhile(state -> state.partition() < image.partitions().size())
        .map(state ->
            new Placement(state.leader(), state.leaderEpoch(), state.replicas(), state.isr()))
        .toList();
  }

  @Override
  public String topicId(String topic) {
    TopicImage image = metadata.image().topic(topic);
    return image == null ? "" : image.id().toString();
  }

  @Override
  public int maxRequestBytes() {
    return config.sockets().requestMaxBytes();
  }

  @Override
  public boolean deletesTopics() {
    return config.topicCreation().deletable();
  }

  @Override
  public void onChange(Runnable changed) {
    metadata.addImageListener((before, after) -> changed.run());
    replicas
        .registry()
        .addRoleListener(partition -> {
          if (LogCluster.isPrivate(partition.topic())) {
            changed.run();
          }
        });
    // The image listener is added on its lane, and would miss a change that is queued before it.
    metadata.awaitImage(image -> true, 0, image -> changed.run(), changed);
  }

  @Override
  public RecordLog log(String topic, int partition) {
    return new LocalRecordLog(
        new TopicPartition(topic, partition),
        replicas.registry(),
        reads,
        System::currentTimeMillis);
  }

  @Override
  public CompletableFuture<Boolean> createTopic(
      String topic, List<List<Integer>> assignment, Map<String, String> config) {
    return admin.create(topic, assignment, config);
  }

  @Override
  public CompletableFuture<Boolean> createTopic(
      String topic, int partitions, int replicationFactor, Map<String, String> config) {
    return admin.create(
        new ValidatedNewTopic.Spec(
            topic, partitions, replicationFactor, Map.of(), new HashMap<>(config)));
  }

  @Override
  public CompletableFuture<Void> deleteTopic(String topic, String topicId) {
    return topicId.isEmpty()
        ? CompletableFuture.completedFuture(null)
        : admin.delete(topic, Uuid.parse(topicId));
  }

  @Override
  public CompletableFuture<Void> configure(String topic, Map<String, String> config) {
    return admin.configure(topic, config);
  }

  @Override
  public CompletableFuture<Void> reassign(String topic, Map<Integer, List<Integer>> assignment) {
    return admin.reassign(topic, assignment);
  }

  @Override
  public CompletableFuture<Void> electPreferred(String topic, List<Integer> partitions) {
    return admin.electPreferred(topic, partitions);
  }

  @Override
  public boolean hasAuthorizer() {
    return network.authorizer().isConfigured();
  }

  @Override
  public boolean isAuthorized(String user, InetAddress client, Access access, String topic) {
    Authorizer authorizer = network.authorizer();
    if (!authorizer.isConfigured()) {
      return !LogCluster.isPrivate(topic);
    }
    KafkaConnectionIdentity identity =
        new KafkaConnectionIdentity(
            "AMQP", new InetSocketAddress(client, 0), new Principal(Principal.USER, user));
    ResourceType type = ResourceType.TOPIC;
    // Create on the cluster would cover the private topics too.
    return !LogCluster.isPrivate(topic)
        && switch (access) {
          case READ ->
              authorizer.authorize(identity, ApiKey.FETCH, KafkaAclOperation.READ, type, topic);
          case WRITE ->
              authorizer.authorize(identity, ApiKey.PRODUCE, KafkaAclOperation.WRITE, type, topic);
          case DELETE ->
              authorizer.authorize(
                  identity, ApiKey.DELETE_TOPICS, KafkaAclOperation.DELETE, type, topic);
          case CREATE ->
              authorizer.authorizeWithoutLogging(
                      identity,
                      KafkaAclOperation.CREATE,
                      ResourceType.CLUSTER,
                      ResourceType.CLUSTER_NAME)
                  || authorizer.authorize(
                      identity, ApiKey.CREATE_TOPICS, KafkaAclOperation.CREATE, type, topic);
        };
  }

  @Override
  public KafkaSender client(int brokerId) {
    return boundedClient(brokerId, clientConfig.maxResponseBytes());
  }

  @Override
  public KafkaSender boundedClient(int brokerId, int maxResponseBytes) {
    return client(
        brokerId,
        listener,
        network.transport(),
        new BrokerClientConfig(clientConfig.clientId(), clientConfig.timeouts(), maxResponseBytes));
  }

  @Override
  public KafkaSender client(int brokerId, String clientId) {
    return client(brokerId, clientId, Map.of());
  }

  /** Returns such a client whose properties may override the broker's timeouts. */
  public KafkaSender client(int brokerId, String clientId, Map<String, String> properties) {
    return client(brokerId, listener, network.transport(), clientConfig(clientId, properties));
  }

  /**
   * Returns what connects, given a broker id and a client id, to another listener with a client's
   * credentials and timeouts.
   */
  public BiFunction<Integer, String, KafkaSender> clientsAs(
      String otherListener, KafkaClientSecurityConfig security, Map<String, String> properties)
      throws IOException {
    NettyTransport transport =
        network.transport().withSecurity(ClientSecurityInitializer.of(security, network.codecs()));
    return (brokerId, clientId) ->
        client(brokerId, otherListener, transport, clientConfig(clientId, properties));
  }

  private BrokerClientConfig clientConfig(String clientId, Map<String, String> properties) {
    return new BrokerClientConfig(
        clientId, clientConfig.timeouts().with(properties), config.sockets().requestMaxBytes());
  }

  private KafkaSender client(
      int brokerId, String listenerName, NettyTransport transport, BrokerClientConfig settings) {
    return new BrokerClient(
        transport.eventLoops().next(),
        transport,
        network.codecs(),
        () -> {
          BrokerEndpoint endpoint = endpoint(brokerId, listenerName);
          if (endpoint == null) {
            throw new IOException("Broker " + brokerId + " is not available");
          }
          return new HostPort(endpoint.host(), endpoint.port());
        },
        settings);
  }

  @Override
  public CompletableFuture<Channel> connectPeer(int brokerId, Consumer<Channel> initializer) {
    BrokerEndpoint endpoint = endpoint(brokerId, listener);
    return endpoint == null
        ? CompletableFuture.failedFuture(
            new IOException("Broker " + brokerId + " is not available"))
        : PeerConnector.connect(
            network.transport(), endpoint, clientConfig.timeouts().connectMs(0), initializer);
  }

  @Override
  public void acceptPeers(Consumer<Channel> initializer) {
    network.handlers().setPeerUpgrade(new PeerUpgrade(listener, initializer));
  }

  private @Nullable BrokerEndpoint endpoint(int brokerId, String listenerName) {
    BrokerImage broker = metadata.image().broker(brokerId);
    return broker == null ? null : broker.endpoint(listenerName);
  }
}
