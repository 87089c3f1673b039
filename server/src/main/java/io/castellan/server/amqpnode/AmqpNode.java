package io.castellan.server.amqpnode;

import io.castellan.server.amqp.config.AmqpConfig;
import io.castellan.server.amqp.config.Plugins;
import io.castellan.server.amqp.management.Management;
import io.castellan.server.amqp.node.ClusterPort;
import io.castellan.server.amqp.node.ClusterTls;
import io.castellan.server.amqp.node.Cookie;
import io.castellan.server.amqp.node.NodeConnector;
import io.castellan.server.amqp.node.NodeRegistry;
import io.castellan.server.health.HealthSource;
import io.castellan.server.http.HttpApi;
import io.castellan.server.http.HttpListener;
import io.castellan.server.lane.Lane;
import io.castellan.server.lifecycle.Closer;
import io.castellan.server.metrics.MetricsSnapshot;
import io.castellan.server.net.NettyTransport;
import io.castellan.server.net.SharedPort;
import io.castellan.server.service.BrokerService;
import io.castellan.server.service.Service;
import io.castellan.server.service.ZooKeeperService;
import io.castellan.server.storage.StorageException;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.function.BiConsumer;
import java.util.function.UnaryOperator;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** The service that serves AMQP, and the command line tools on the node's cluster port. */
public final class AmqpNode implements Service {
  private static final Logger log = LoggerFactory.getLogger(AmqpNode.class);

  /** No limit: a tool is silent while its command runs. */
  private static final int TOOL_IDLE_MS = 0;

  private final AmqpConfig config;
  private final boolean readOnlyConsole;
  private final @Nullable BrokerService kafka;
  private final BiConsumer<Lane, Throwable> onLaneFailure;
  private final Runnable onDiskFailure;
  private final Runnable stopNode;
  private final Closer resources = new Closer();
  private volatile @Nullable NodeControl control;
  private final HealthSource nodeHealth;
  private boolean servesTools = true;
  private UnaryOperator<SharedPort> wrapper = UnaryOperator.identity();

  /**
   * Creates the service.
   *
   * @param kafka the broker that also serves Kafka's clients, or null to run one that only the
   *     cluster's nodes can reach
   * @param nodeHealth what the tools' and the HTTP API's checks report
   * @param onDiskFailure called if the disk of that private broker fails
   * @param stopNode carries out {@code rabbitmqctl stop}, and may block
   */
  public AmqpNode(
      AmqpConfig config,
      boolean readOnlyConsole,
      @Nullable BrokerService kafka,
      HealthSource nodeHealth,
      BiConsumer<Lane, Throwable> onLaneFailure,
      Runnable onDiskFailure,
      Runnable stopNode) {
    this.config = config;
    this.readOnlyConsole = readOnlyConsole;
    this.kafka = kafka;
    this.nodeHealth = nodeHealth;
    this.onLaneFailure = onLaneFailure;
    this.onDiskFailure = onDiskFailure;
    this.stopNode = stopNode;
  }

  /** Returns when clients are served, or when an operator has stopped the application meanwhile. */
  @Override
  public void start() throws Exception {
    if (kafka == null) {
      config.checkDataDir();
    } else if (servesTools) {
      writeDefaultPlugins();
    } else {
      startWithoutTools(kafka);
      return;
    }
    Cookie cookie =
        config.cookie() == null
            ? Cookie.load(config.cookieFile())
            : Cookie.of(config.cookie(), "RABBITMQ_ERLANG_COOKIE");
    ClusterTls tls = ClusterTls.open(config.clusterTls());
    NodeRegistry registry = NodeRegistry.of(config.environment());
    NettyTransport transport = resources.add(NettyTransport.open("cluster-port", 1));
    ClusterPort port =
        resources.add(
            new ClusterPort(
                transport, config.clusterAddress(), config.nodeName(), cookie, tls, registry));
    ControlClient peers =
        resources.add(
            new ControlClient(new NodeConnector(cookie, tls, registry, port.address().getPort())));
    NodeStore store =
        resources.add(
            kafka == null
                ? new EmbeddedStore(
                    config,
                    port.address(),
                    wrapper.compose(port::service),
                    peers,
                    onLaneFailure,
                    onDiskFailure)
                : new KafkaStore(config.nodeName(), kafka));
    if (kafka == null) {
      writePidFile();
    }
    NodeControl node =
        new NodeControl(config, store, peers, nodeHealth, readOnlyConsole, onLaneFailure);
    ControlRoutes routes = resources.add(new ControlRoutes(node, peers, port.address(), stopNode));
    resources.add(
        HttpListener.share(port.service(NodeConnector.HTTP), transport, TOOL_IDLE_MS, routes));
    control = resources.add(node);
    if (kafka != null) {
      kafka.setDependent(node);
    }
    node.boot(port::accept);
  }

  /**
   * Returns the service for a node inside an application's JVM. It opens no cluster port, so it
   * needs neither a cookie file nor a name that is unique on the host.
   */
  public AmqpNode withoutTools() {
    servesTools = false;
    return this;
  }

  /** Lets a test put its own network between the nodes. */
  void wrapServices(UnaryOperator<SharedPort> wrapper) {
    this.wrapper = wrapper;
  }

  NodeStore store() {
    return Objects.requireNonNull(control).store();
  }

  private void startWithoutTools(BrokerService kafka) throws Exception {
    // Only the tools' commands contact other nodes, so nobody has to know this cookie.
    Cookie cookie = Cookie.of(UUID.randomUUID().toString(), "this process");
    ControlClient peers = resources.add(new ControlClient(NodeConnector.of(cookie, Map.of())));
    NodeControl node =
        new NodeControl(
            config,
            new KafkaStore(config.nodeName(), kafka),
            peers,
            nodeHealth,
            readOnlyConsole,
            onLaneFailure);
    control = resources.add(node);
    kafka.setDependent(node);
    node.boot(() -> {});
  }

  /** {@code rabbitmq-plugins} edits this file, and must find what is on by default in it. */
  private void writeDefaultPlugins() {
    try {
      if (Files.notExists(config.enabledPluginsFile())
          && config.plugins().contains(Plugins.MANAGEMENT)) {
        Plugins.write(config.enabledPluginsFile(), Set.of(Plugins.MANAGEMENT));
      }
    } catch (IOException | StorageException e) {
      log.warn(
          "Cannot write the list of plug-ins. Set RABBITMQ_ENABLED_PLUGINS_FILE reason={}",
          e.toString());
    }
  }

  private void writePidFile() {
    Path file = config.pidFile().toAbsolutePath();
    try {
      Files.createDirectories(file.getParent());
      Files.writeString(file, Long.toString(ProcessHandle.current().pid()));
      resources.<AutoCloseable>add(() -> Files.deleteIfExists(file));
    } catch (IOException e) {
      log.warn("Cannot write the pid file. Set RABBITMQ_PID_FILE reason={}", e.toString());
    }
  }

  /** Returns whether AMQP clients are served. Any thread may call this. */
  public boolean isRunning() {
    return app() != null;
  }

  @Override
  public @Nullable HealthSource health() {
    return control;
  }

  @Nullable AmqpApp app() {
    NodeControl node = control;
    return node == null ? null : node.app();
  }

  /** Calls the management API for the node's console. It blocks. */
  public HttpApi.Response callApi(HttpApi.Request request) throws IOException {
    AmqpApp app = app();
    if (app == null) {
      throw new IOException("the AMQP server is not running");
    }
    return app.management().call(request);
  }

  /** Starts reading the metrics. There are none while the application is stopped. */
  public CompletableFuture<MetricsSnapshot> readMetrics() {
    AmqpApp app = app();
    return app == null
        ? CompletableFuture.completedFuture(MetricsSnapshot.EMPTY)
        : app.management().readMetrics();
  }

  /** Returns whether a stream or a queue uses a topic, or null while the application is stopped. */
  public @Nullable Boolean usesTopic(String topic) {
    AmqpApp app = app();
    return app == null ? null : app.usesTopic(topic);
  }

  @Override
  public List<String> summary() {
    AmqpApp app = Objects.requireNonNull(control).app();
    List<String> lines = new ArrayList<>();
    for (Management.Port port :
        app == null ? List.<Management.Port>of() : app.management().ports()) {
      lines.add(
          "Listening for " + port.protocol() + " on " + ZooKeeperService.describe(port.address()));
    }
    if (kafka == null) {
      lines.add("The data of " + config.nodeName() + " is in " + config.dataDir().toAbsolutePath());
    }
    return lines;
  }

  @Override
  public void close() {
    resources.close();
  }
}
