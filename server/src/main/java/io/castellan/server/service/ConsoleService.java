package io.castellan.server.service;

import io.castellan.server.config.AuthorizerSettings;
import io.castellan.server.config.BrokerConfig;
import io.castellan.server.config.ConfigException;
import io.castellan.server.config.ConsoleConfig;
import io.castellan.server.config.Endpoint;
import io.castellan.server.config.HostPort;
import io.castellan.server.config.SchemaRegistryConfig;
import io.castellan.server.console.ConsoleServer;
import io.castellan.server.health.HealthSource;
import io.castellan.server.heap.StateBudget;
import io.castellan.server.http.HttpApi;
import io.castellan.server.kafka.broker.KafkaBroker;
import io.castellan.server.kafka.metadata.BrokerEndpoint;
import io.castellan.server.kafka.security.KafkaAclEntry;
import io.castellan.server.kafka.security.ResourcePattern;
import io.castellan.server.metrics.ServerMetricsReader;
import io.castellan.server.ops.KafkaAcl;
import io.castellan.server.ops.LocalServerStatusProvider;
import io.castellan.server.startup.ServerConfig;
import io.castellan.server.zk.ZooKeeperServer;
import io.castellan.zk.protocol.net.FourLetterWord;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Objects;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.function.Function;
import java.util.function.Supplier;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Runs the web console of a node, and gives it the health, metrics and addresses of the node's
 * servers. Thread-safe.
 */
public final class ConsoleService implements Service, LocalServerStatusProvider {
  private static final Logger log = LoggerFactory.getLogger(ConsoleService.class);

  /**
   * The system property with the web console's listener address, used if the config sets none. The
   * start scripts set it when they run the sample config.
   */
  public static final String DEFAULT_LISTENER_PROPERTY = "castellan.console.default.listener";

  private final ServerConfig config;
  private final @Nullable String defaultListener;
  private final Supplier<@Nullable KafkaBroker> runningBroker;
  private final Supplier<@Nullable ZooKeeperServer> runningZooKeeper;
  private final @Nullable ControllerService controller;
  private final HealthSource nodeHealth;
  private final @Nullable HttpApi managementApi;
  private final @Nullable HttpApi schemaRegistry;
  private volatile @Nullable ConsoleServer server;
  private volatile Function<String, @Nullable Boolean> amqpTopics = topic -> null;
  private volatile List<ServerMetricsReader> amqpMetrics = List.of();

  /**
   * Creates a console that is not listening yet.
   *
   * @param defaultListener where to listen if the config does not say, or null to stay off then
   * @param runningBroker returns null while no broker is running
   * @param runningZooKeeper returns null while no ZooKeeper server is running
   * @param managementApi null if the node has no AMQP server
   * @param schemaRegistry null if the node has no schema registry
   */
  public ConsoleService(
      ServerConfig config,
      @Nullable String defaultListener,
      Supplier<@Nullable KafkaBroker> runningBroker,
      Supplier<@Nullable ZooKeeperServer> runningZooKeeper,
      @Nullable ControllerService controller,
      HealthSource nodeHealth,
      @Nullable HttpApi managementApi,
      @Nullable HttpApi schemaRegistry) {
    this.schemaRegistry = schemaRegistry;
    this.managementApi = managementApi;
    this.nodeHealth = nodeHealth;
    this.controller = controller;
    this.config = config;
    this.defaultListener = defaultListener;
    this.runningBroker = runningBroker;
    this.runningZooKeeper = runningZooKeeper;
  }

  /** Returns a console that reports the node as starting, for use before it has any server. */
  public static ConsoleService withoutServers(
      ServerConfig config, @Nullable String defaultListener, HealthSource nodeHealth) {
    return new ConsoleService(
        config, defaultListener, () -> null, () -> null, null, nodeHealth, null, null);
  }

  /**
   * Starts the console if it is enabled. A startup failure stops the node only if the console was
   * configured explicitly, rather than enabled by default.
   */
  @Override
  public void start() throws IOException {
    ConsoleConfig configured = config.console(null);
    if (configured != null) {
      server = ConsoleServer.start(configured, this);
    } else if (defaultListener != null) {
      try {
        ConsoleConfig byDefault = config.console(defaultListener);
        server = byDefault == null ? null : ConsoleServer.start(byDefault, this);
      } catch (IOException | ConfigException e) {
        log.warn(
            "Starting without the web console. Set castellan.console.listener to enable it"
                + " reason=[{}]",
            e.getMessage());
      }
    }
  }

  @Override
  public List<String> summary() {
    ConsoleServer running = server;
    return List.of(
        running != null
            ? "The console is at " + running.url()
            : "The web console is off. To turn it on, set "
                + ConsoleConfig.LISTENER
                + "=127.0.0.1:8048");
  }

  public boolean isListening() {
    return server != null;
  }

  @Override
  public HealthSource nodeHealth() {
    return nodeHealth;
  }

  @Override
  public boolean isClusterEmpty() {
    KafkaBroker broker = runningBroker.get();
    return broker != null && broker.lifecycle().metadataCache().image().topics().isEmpty();
  }

  @Override
  public @Nullable List<KafkaAcl> kafkaAcls() {
    KafkaBroker broker = runningBroker.get();
    if (broker == null) {
      return null;
    }
    List<KafkaAcl> acls = new ArrayList<>();
    broker
        .acls()
        .acls()
        .forEach((pattern, entries) -> entries.forEach(entry -> acls.add(toAcl(pattern, entry))));
    return acls;
  }

  private static KafkaAcl toAcl(ResourcePattern pattern, KafkaAclEntry entry) {
    return new KafkaAcl(
        new KafkaAcl.Resource(pattern.type().code(), pattern.patternCode(), pattern.name()),
        entry.principal(),
        entry.host(),
        entry.operation().code(),
        entry.allows());
  }

  @Override
  public Set<String> superUsers() {
    BrokerConfig broker = config.broker();
    AuthorizerSettings authorizer = broker == null ? null : broker.authorizer();
    return authorizer == null ? Set.of() : authorizer.superUsers();
  }

  @Override
  public List<ServerMetricsReader> metrics() {
    List<ServerMetricsReader> sources = new ArrayList<>(amqpMetrics);
    ServerMetricsReader controllerMetrics = controller == null ? null : controller.metrics();
    if (controllerMetrics != null) {
      sources.add(controllerMetrics);
    }
    ZooKeeperServer zooKeeper = runningZooKeeper.get();
    if (zooKeeper != null) {
      sources.add(zooKeeper.metrics());
    }
    KafkaBroker broker = runningBroker.get();
    if (broker != null) {
      sources.add(broker.metrics());
    }
    return sources;
  }

  public void setAmqpMetrics(List<ServerMetricsReader> sources) {
    amqpMetrics = sources;
  }

  /**
   * Returns the addresses at which the console can reach the local broker's listener. The
   * advertised address comes first, because it matches the broker's TLS certificate. The bound
   * address follows as a fallback.
   */
  @Override
  public List<HostPort> brokerAddresses(String listenerName) {
    KafkaBroker broker = runningBroker.get();
    BrokerConfig brokerConfig = config.broker();
    if (broker == null || brokerConfig == null) {
      return List.of();
    }
    List<HostPort> addresses = new ArrayList<>();
    for (BrokerEndpoint advertised : broker.advertisedListeners()) {
      if (advertised.listener().equals(listenerName)) {
        addresses.add(new HostPort(advertised.host(), advertised.port()));
      }
    }
    for (Endpoint bound : brokerConfig.listeners().listeners()) {
      if (bound.name().equals(listenerName) && bound.port() != 0) {
        boolean isWildcard = List.of("", "0.0.0.0", "::").contains(bound.host());
        addresses.add(new HostPort(isWildcard ? "localhost" : bound.host(), bound.port()));
      }
    }
    return addresses;
  }

  @Override
  public List<HostPort> zooKeeperAddresses() {
    ZooKeeperServer zooKeeper = runningZooKeeper.get();
    if (zooKeeper == null) {
      return List.of();
    }
    InetSocketAddress bound = zooKeeper.address();
    String host = bound.getAddress().isAnyLocalAddress() ? "localhost" : bound.getHostString();
    return List.of(new HostPort(host, bound.getPort()));
  }

  @Override
  public StateBudget stateBudget() {
    return StateBudget.PROCESS;
  }

  @Override
  public @Nullable String tieringProblem() {
    KafkaBroker broker = runningBroker.get();
    return broker == null ? null : broker.tieringProblem();
  }

  @Override
  public @Nullable Long remoteBytes(String topic, int partition) {
    KafkaBroker broker = runningBroker.get();
    return broker == null ? null : broker.remoteBytes(topic, partition);
  }

  @Override
  public String nodeName() {
    KafkaBroker broker = runningBroker.get();
    return broker == null ? "this node" : "broker " + broker.lifecycle().metadataCache().brokerId();
  }

  @Override
  public @Nullable HttpApi managementApi() {
    return managementApi;
  }

  @Override
  public @Nullable HttpApi schemaRegistry() {
    return schemaRegistry;
  }

  @Override
  public @Nullable String registryTopic() {
    return config.broker() == null
        ? null
        : config.broker().settings().getText(SchemaRegistryConfig.PREFIX + "topic");
  }

  /** Sets the source of {@link #isAmqpTopic}. */
  public void setAmqpTopics(Function<String, @Nullable Boolean> source) {
    amqpTopics = source;
  }

  @Override
  public @Nullable Boolean isAmqpTopic(String topic) {
    return amqpTopics.apply(topic);
  }

  @Override
  public boolean hasZooKeeper() {
    return config.localZooKeeper() != null;
  }

  @Override
  public List<InetSocketAddress> zooKeeperListeners() {
    ZooKeeperServer zooKeeper = runningZooKeeper.get();
    return zooKeeper == null || config.kraft() != null
        ? List.of()
        : Stream.of(zooKeeper.address(), zooKeeper.secureAddress())
            .filter(Objects::nonNull)
            .toList();
  }

  @Override
  public @Nullable CompletableFuture<String> inspectZooKeeper(String word) {
    ZooKeeperServer zooKeeper = runningZooKeeper.get();
    return zooKeeper == null
        ? null
        : zooKeeper.inspect(FourLetterWord.valueOf(word.toUpperCase(Locale.ROOT)));
  }

  @Override
  public void close() {
    ConsoleServer running = server;
    if (running != null) {
      running.close();
    }
  }
}
