package io.castellan.testkit;

import static java.util.Objects.requireNonNull;

import io.castellan.testkit.internal.ServerHandle;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.net.BindException;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.LockSupport;
import java.util.function.BooleanSupplier;
import java.util.function.Function;
import java.util.function.Predicate;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/**
 * Kafka, ZooKeeper and optionally AMQP in the test's JVM, as one node or a cluster, on free
 * loopback ports and in a temporary directory.
 *
 * <pre>{@code
 * try (EmbeddedCastellan castellan = EmbeddedCastellan.start()) {
 *   castellan.createTopic("orders", 3);
 *   properties.put("bootstrap.servers", castellan.bootstrapServers());
 * }
 * }</pre>
 *
 * <p>A fatal failure, such as a disk error, stops only the failed node. The next call that creates
 * a topic, starts or stops a node, or closes the cluster throws it as an {@link
 * IllegalStateException}. So does a wait that takes longer than a minute or is interrupted.
 *
 * <p>Thread-safe. Any number of instances may run side by side.
 */
public final class EmbeddedCastellan implements AutoCloseable {
  private static final long TIMEOUT_SECONDS = 60;
  private static final long POLL_NANOS = TimeUnit.MILLISECONDS.toNanos(2);
  private static final int DEFAULT_REPLICATION_FACTOR = 3;
  private static final String OFFSETS_TOPIC = "__consumer_offsets";

  /**
   * How many times the start is attempted, because another process may take a chosen port before
   * the node binds it.
   */
  private static final int BIND_ATTEMPTS = 3;

  private final TemporaryDirectory directory;
  private final FreePorts ports = new FreePorts();
  private final List<EmbeddedNode> nodes = new ArrayList<>();
  private final boolean hasBrokers;
  private boolean closed;

  private EmbeddedCastellan(boolean hasBrokers) {
    this.hasBrokers = hasBrokers;
    directory = new TemporaryDirectory();
  }

  /** Starts one node with Kafka and ZooKeeper, and returns when both serve clients. */
  public static EmbeddedCastellan start() {
    return builder().start();
  }

  /**
   * Returns a builder. Use it to start several nodes, to override config, or to run ZooKeeper
   * without Kafka.
   */
  public static Builder builder() {
    return new Builder();
  }

  /**
   * Returns the value for a Kafka client's {@code bootstrap.servers}: the first listener of every
   * node, running or not.
   *
   * @throws IllegalStateException if the cluster runs only ZooKeeper
   */
  public String bootstrapServers() {
    return join(EmbeddedNode::bootstrapServers);
  }

  /**
   * Returns {@code bootstrap.servers} for one of the listeners, by its name in the config override.
   *
   * @throws IllegalArgumentException if there is no such listener
   */
  public String bootstrapServers(String listener) {
    return join(node -> node.bootstrapServers(listener));
  }

  /**
   * Returns the value for an admin client's {@code bootstrap.controllers}.
   *
   * @throws IllegalStateException unless the cluster runs in KRaft mode
   */
  public String bootstrapControllers() {
    return join(EmbeddedNode::bootstrapControllers);
  }

  /**
   * Returns the connect string for a ZooKeeper client, with every node, running or not.
   *
   * @throws IllegalStateException if the cluster runs in KRaft mode
   */
  public String zooKeeperConnect() {
    return join(EmbeddedNode::zooKeeperConnect);
  }

  /** Returns {@link EmbeddedNode#amqpUri} of the first node. */
  public String amqpUri() {
    return node(1).amqpUri();
  }

  /** Returns {@link EmbeddedNode#mqttUri} of the first node. */
  public String mqttUri() {
    return node(1).mqttUri();
  }

  /** Returns {@link EmbeddedNode#webMqttUri} of the first node. */
  public String webMqttUri() {
    return node(1).webMqttUri();
  }

  /** Returns {@link EmbeddedNode#stompUri} of the first node. */
  public String stompUri() {
    return node(1).stompUri();
  }

  /** Returns {@link EmbeddedNode#webStompUri} of the first node. */
  public String webStompUri() {
    return node(1).webStompUri();
  }

  /** Returns {@link EmbeddedNode#schemaRegistryUrl} of the first node. */
  public String schemaRegistryUrl() {
    return node(1).schemaRegistryUrl();
  }

  /** Returns {@link EmbeddedNode#managementUrl} of the first node. */
  public String managementUrl() {
    return node(1).managementUrl();
  }

  private String join(Function<EmbeddedNode, String> address) {
    return nodes.stream().map(address).collect(Collectors.joining(","));
  }

  /** Returns all nodes, in the order of their ids. */
  public List<EmbeddedNode> nodes() {
    return List.copyOf(nodes);
  }

  /**
   * Returns a node by its id, which is also its broker id. Ids start at 1.
   *
   * @throws IllegalArgumentException if there is no such node
   */
  public EmbeddedNode node(int id) {
    checkNodeId(id, nodes.size());
    return nodes.get(id - 1);
  }

  private static void checkNodeId(int id, int nodes) {
    if (id < 1 || id > nodes) {
      throw new IllegalArgumentException("There is no node " + id + ". The ids are 1 to " + nodes);
    }
  }

  /**
   * Creates a topic whose replication factor is the number of running nodes, capped at three; see
   * {@link #createTopic(String, int, int, Map)}.
   */
  public synchronized void createTopic(String name, int partitions) {
    int replicas = Math.min(DEFAULT_REPLICATION_FACTOR, runningIds().size());
    createTopic(name, partitions, replicas, Map.of());
  }

  /**
   * Creates a topic, and returns when every running broker reports a leader for each partition. It
   * needs no credentials, whatever the listeners and ACLs require.
   *
   * @param config the topic's config, such as {@code cleanup.policy}
   * @throws IllegalArgumentException if the topic exists or Kafka would reject it
   * @throws IllegalStateException if the cluster has no brokers or no quorum
   */
  public synchronized void createTopic(
      String name, int partitions, int replicationFactor, Map<String, String> config) {
    requireNonNull(name, "name");
    checkOpen();
    checkHasBrokers();
    throwIfFailed();
    Set<Integer> running = runningIds();
    if (!hasQuorum()) {
      throw new IllegalStateException(
          "Cannot create topic %s with %d of %d nodes running. Start a majority of the nodes"
              .formatted(name, running.size(), nodes.size()));
    }
    await(
        "the brokers to agree on which of them are alive",
        () -> allRunning(server -> server.liveBrokers().equals(running)));
    ServerHandle server = requireNonNull(node(running.iterator().next()).startedServer());
    Future<?> stored = server.createTopic(name, partitions, replicationFactor, config);
    await("the cluster to store topic " + name, stored::isDone);
    try {
      stored.get();
    } catch (ExecutionException e) {
      throw new IllegalStateException(
          "Cannot create topic " + name + ": " + requireNonNull(e.getCause()).getMessage(), e);
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    }
    awaitLeaders(name, running);
  }

  private void awaitLeaders(String name, Set<Integer> running) {
    await(
        "the partitions of topic " + name + " to have leaders",
        () ->
            allRunning(broker -> {
              List<Integer> leaders = broker.leaders(name);
              return !leaders.isEmpty() && running.containsAll(leaders);
            }));
  }

  /**
   * Stops all nodes and deletes their data. Does nothing if the cluster is already closed.
   *
   * @throws IllegalStateException if a node has failed and no earlier call reported that failure;
   *     the cleanup still completes
   */
  @Override
  public synchronized void close() {
    if (closed) {
      return;
    }
    closed = true;
    try {
      throwIfFailed();
    } finally {
      // Kill the nodes. Their data is about to be deleted, so a clean shutdown would only cost
      // time.
      nodes.forEach(node -> node.end(false));
      ports.releaseAll();
      directory.delete();
    }
  }

  private static EmbeddedCastellan start(TestClusterSpec spec, Map<String, Integer> topics) {
    for (int attempt = 1; ; attempt++) {
      EmbeddedCastellan cluster = new EmbeddedCastellan(!spec.brokerOverrides().isEmpty());
      try {
        cluster.startNodes(spec);
        cluster.createInitialTopics(topics);
        return cluster;
      } catch (RuntimeException | Error e) {
        try {
          cluster.close();
        } catch (RuntimeException closeFailure) {
          e.addSuppressed(closeFailure);
        }
        if (attempt == BIND_ATTEMPTS || !isBindFailure(e)) {
          throw e;
        }
      }
    }
  }

  /**
   * Creates the topics that were configured on the builder. On a single node, it also creates
   * {@code __consumer_offsets}, which saves the first consumer a wait of {@code retry.backoff.ms}.
   * A multi-node cluster creates that topic on first use instead, so that its replicas are placed
   * on running nodes.
   */
  private synchronized void createInitialTopics(Map<String, Integer> topics) {
    boolean createsOffsetsTopic =
        nodes.size() == 1
            && !topics.isEmpty()
            && !topics.containsKey(OFFSETS_TOPIC)
            && requireNonNull(node(1).startedServer()).createOffsetsTopic();
    topics.forEach(this::createTopic);
    if (createsOffsetsTopic) {
      awaitLeaders(OFFSETS_TOPIC, runningIds());
    }
  }

  private static boolean isBindFailure(@Nullable Throwable failure) {
    return failure != null
        && (failure instanceof BindException || isBindFailure(failure.getCause()));
  }

  private synchronized void startNodes(TestClusterSpec spec) {
    try {
      spec.createNodes(directory.path(), ports)
          .forEach(config -> nodes.add(new EmbeddedNode(this, config)));
    } catch (IOException e) {
      throw new UncheckedIOException("Cannot write to " + directory.path(), e);
    }
    // Parse every config before any node starts.
    List<ServerHandle> servers = nodes.stream().map(EmbeddedNode::newServer).toList();
    for (int i = 0; i < nodes.size(); i++) {
      nodes.get(i).launch(servers.get(i));
    }
    awaitReady();
  }

  /**
   * Waits until all running nodes serve clients. Returns at once if too few nodes are running to
   * form a quorum.
   */
  void awaitReady() {
    if (!hasQuorum()) {
      return;
    }
    Set<Integer> running = runningIds();
    await("the nodes to start", () -> allRunning(server -> true));
    if (nodes.size() > 1 && !node(1).isKraft()) {
      await(
          "ZooKeeper to elect a leader",
          () -> running.stream().map(this::node).allMatch(EmbeddedNode::isZooKeeperServing));
    }
    if (hasBrokers) {
      await(
          "the brokers to find each other",
          () -> allRunning(server -> server.liveBrokers().containsAll(running)));
    }
  }

  private boolean allRunning(Predicate<ServerHandle> condition) {
    for (EmbeddedNode node : nodes) {
      ServerHandle server = node.startedServer();
      if (node.isRunning() && (server == null || !condition.test(server))) {
        return false;
      }
    }
    return true;
  }

  private Set<Integer> runningIds() {
    return nodes.stream()
        .filter(EmbeddedNode::isRunning)
        .map(EmbeddedNode::id)
        .collect(Collectors.toSet());
  }

  private boolean hasQuorum() {
    int running = runningIds().size();
    throwIfFailed();
    return running > nodes.size() / 2;
  }

  private void await(String event, BooleanSupplier condition) {
    long deadline = System.nanoTime() + TimeUnit.SECONDS.toNanos(TIMEOUT_SECONDS);
    while (true) {
      boolean satisfied = condition.getAsBoolean();
      throwIfFailed();
      if (satisfied) {
        return;
      }
      if (Thread.currentThread().isInterrupted()) {
        throw new IllegalStateException("Interrupted while waiting for " + event);
      }
      if (System.nanoTime() - deadline > 0) {
        throw new IllegalStateException(
            "Timed out after %d s waiting for %s. See the log output of io.castellan"
                .formatted(TIMEOUT_SECONDS, event));
      }
      LockSupport.parkNanos(POLL_NANOS);
    }
  }

  /**
   * Throws if any node has a failure that has not been reported yet. Further failures are attached
   * as suppressed exceptions.
   */
  synchronized void throwIfFailed() {
    IllegalStateException first = null;
    for (EmbeddedNode node : nodes) {
      IllegalStateException failure = node.takeFailure();
      if (first == null) {
        first = failure;
      } else if (failure != null) {
        first.addSuppressed(failure);
      }
    }
    if (first != null) {
      throw first;
    }
  }

  void checkOpen() {
    if (closed) {
      throw new IllegalStateException("This EmbeddedCastellan is closed");
    }
  }

  void checkHasBrokers() {
    if (!hasBrokers) {
      throw new IllegalStateException(
          "This EmbeddedCastellan runs only ZooKeeper. Remove zooKeeperOnly to use Kafka");
    }
  }

  /**
   * Configures a single node or a cluster. One builder can start any number of instances. Not
   * thread-safe.
   */
  public static final class Builder {
    private static final Set<String> MANAGED_BROKER_KEYS =
        Set.of("broker.id", "node.id", "log.dir", "log.dirs", "zookeeper.connect", "process.roles");

    private final Map<String, String> brokerConfig = new HashMap<>();
    private final Map<Integer, Map<String, String>> brokerConfigByNode = new HashMap<>();
    private final Map<String, String> zooKeeperConfig = new HashMap<>();
    private final Map<String, Integer> topics = new LinkedHashMap<>();
    private final Map<String, String> amqpConfig = new LinkedHashMap<>();
    private int nodes = 1;
    private boolean amqp;
    private boolean zooKeeperOnly;
    private boolean kraft;

    private Builder() {}

    /** Sets the number of nodes; the default is 1. Three nodes survive the loss of one. */
    public Builder nodes(int count) {
      if (count < 1) {
        throw new IllegalArgumentException("nodes must be at least 1, but is " + count);
      }
      nodes = count;
      return this;
    }

    /** Runs ZooKeeper without Kafka. */
    public Builder zooKeeperOnly() {
      zooKeeperOnly = true;
      return this;
    }

    /** Runs Kafka in KRaft mode, without ZooKeeper. Every node is a broker and a controller. */
    public Builder kraft() {
      kraft = true;
      return this;
    }

    /** Also serves AMQP 0-9-1 and its management API on every node, as RabbitMQ does. */
    public Builder amqp() {
      amqp = true;
      return this;
    }

    /** Also serves MQTT on every node, over TCP and WebSocket. It implies {@link #amqp}. */
    public Builder mqtt() {
      return amqp().brokerConfig("castellan.mqtt.enable", "true");
    }

    /** Also serves STOMP on every node, over TCP and WebSocket. It implies {@link #amqp}. */
    public Builder stomp() {
      return amqp().brokerConfig("castellan.stomp.enable", "true");
    }

    /** Also serves a schema registry with Confluent's REST API on every node. */
    public Builder schemaRegistry() {
      return brokerConfig(EmbeddedNodeConfig.REGISTRY_LISTENER, EmbeddedNodeConfig.HOST + ":0");
    }

    /**
     * Sets a key of rabbitmq.conf on every node, and implies {@link #amqp}.
     *
     * @throws IllegalArgumentException for the plain ports, which the test kit sets itself, and for
     *     a line break
     */
    public Builder amqpConfig(String key, String value) {
      if ((key + requireNonNull(value, key)).lines().count() > 1) {
        throw new IllegalArgumentException(
            key + " has a line break, which rabbitmq.conf cannot hold");
      }
      put(
          amqpConfig,
          key,
          value,
          key.matches("listeners\\.tcp(\\.default)?|management\\.tcp\\.port"));
      return amqp();
    }

    /**
     * Sets a key of server.properties on every broker. In {@code listeners}, port 0 stands for a
     * free port.
     *
     * @throws IllegalArgumentException for a key that the test kit sets itself: the broker's id,
     *     its log directories, {@code zookeeper.connect} and {@code process.roles}
     */
    public Builder brokerConfig(String key, String value) {
      put(brokerConfig, key, value, MANAGED_BROKER_KEYS.contains(key));
      return this;
    }

    /**
     * Sets a key of server.properties on one broker, overriding any value from {@link
     * #brokerConfig(String, String)}.
     */
    public Builder brokerConfig(int nodeId, String key, String value) {
      Map<String, String> config =
          brokerConfigByNode.computeIfAbsent(nodeId, id -> new HashMap<>());
      put(config, key, value, MANAGED_BROKER_KEYS.contains(key));
      return this;
    }

    /**
     * Sets a key of zoo.cfg, or one of ZooKeeper's system properties such as {@code
     * zookeeper.extendedTypesEnabled} or {@code jute.maxbuffer}, for these servers only.
     *
     * @throws IllegalArgumentException for a key that the test kit sets itself: the directories,
     *     {@code clientPortAddress} and the {@code server.N} lines
     */
    public Builder zooKeeperConfig(String key, String value) {
      // Strip the "zookeeper." prefix, because zoo.cfg accepts every zookeeper.* system property
      // under its unprefixed name.
      String name = key.replaceFirst("^zookeeper\\.", "");
      boolean managed =
          name.matches("dataDir|dataLogDir|clientPortAddress|dynamicConfigFile|server\\.[0-9]+");
      put(zooKeeperConfig, name, value, managed);
      return this;
    }

    private static void put(Map<String, String> config, String key, String value, boolean managed) {
      if (managed) {
        throw new IllegalArgumentException(key + " is managed by the test kit. Remove the key");
      }
      config.put(key, requireNonNull(value, key));
    }

    /**
     * Adds a topic that is created when the cluster starts, in the same way as by {@link
     * #createTopic(String, int)}.
     */
    public Builder topic(String name, int partitions) {
      topics.put(requireNonNull(name, "name"), partitions);
      return this;
    }

    /**
     * Starts the nodes, and returns when they serve clients and the topics have leaders. After an
     * exception, nothing is left running.
     *
     * @throws IllegalArgumentException if the config or a topic is invalid
     * @throws IllegalStateException if a node cannot start
     */
    public EmbeddedCastellan start() {
      if (zooKeeperOnly
          && !(brokerConfig.isEmpty() && brokerConfigByNode.isEmpty() && topics.isEmpty())) {
        throw new IllegalArgumentException(
            "Topics and broker config need a broker. Remove them, or remove zooKeeperOnly");
      }
      if (zooKeeperOnly && amqp) {
        throw new IllegalArgumentException(
            "AMQP needs a broker. Remove amqp, or remove zooKeeperOnly");
      }
      if (kraft && (zooKeeperOnly || !zooKeeperConfig.isEmpty())) {
        throw new IllegalArgumentException(
            "KRaft mode has no ZooKeeper. Remove kraft, or zooKeeperOnly and zooKeeperConfig");
      }
      brokerConfigByNode.keySet().forEach(id -> checkNodeId(id, nodes));
      List<Map<String, String>> brokers = new ArrayList<>();
      for (int id = 1; id <= nodes && !zooKeeperOnly; id++) {
        Map<String, String> overrides = new HashMap<>(brokerConfig);
        overrides.putAll(brokerConfigByNode.getOrDefault(id, Map.of()));
        brokers.add(overrides);
      }
      return EmbeddedCastellan.start(
          new TestClusterSpec(nodes, kraft, zooKeeperConfig, brokers, amqp ? amqpConfig : null),
          topics);
    }
  }
}
