package io.castellan.server;

import io.castellan.server.amqpnode.AmqpNode;
import io.castellan.server.amqpnode.KafkaExposure;
import io.castellan.server.balance.AutoBalancer;
import io.castellan.server.config.BrokerConfig;
import io.castellan.server.config.SchemaRegistryConfig;
import io.castellan.server.config.ZooCfg;
import io.castellan.server.config.kraft.KraftConfig;
import io.castellan.server.fault.Fault;
import io.castellan.server.firststart.FirstStart;
import io.castellan.server.health.HealthSource;
import io.castellan.server.http.HttpApi;
import io.castellan.server.kafka.broker.KafkaBroker;
import io.castellan.server.kafka.common.BrokerClusterJoinException;
import io.castellan.server.lane.Clock;
import io.castellan.server.lane.Lane;
import io.castellan.server.lifecycle.Closer;
import io.castellan.server.logging.ProcessLog;
import io.castellan.server.metrics.ServerMetricsReader;
import io.castellan.server.net.NettyTransport;
import io.castellan.server.service.BalanceService;
import io.castellan.server.service.BrokerService;
import io.castellan.server.service.ConsoleService;
import io.castellan.server.service.ControllerService;
import io.castellan.server.service.NodeHealth;
import io.castellan.server.service.QuorumService;
import io.castellan.server.service.RegistryService;
import io.castellan.server.service.Service;
import io.castellan.server.service.StandaloneRegistryService;
import io.castellan.server.service.ZooKeeperService;
import io.castellan.server.startup.ServerConfig;
import io.castellan.server.storage.NativeLibraries;
import io.castellan.server.storage.StorageException;
import io.castellan.server.zk.ZooKeeperServer;
import io.netty.channel.epoll.Epoll;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.function.Function;
import java.util.function.Supplier;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * One running Castellan server, with any of a ZooKeeper, a Kafka and an AMQP side. Starts its
 * {@link Service services} in order and closes them in reverse order.
 *
 * <p>A fatal failure, such as a failed disk or a broken invariant, stops the node and completes
 * {@link #failure}. The JVM keeps running.
 *
 * <p>Thread-safe. Each component has its own owning thread.
 */
public final class Node implements AutoCloseable {
  private static final Logger LOG = LoggerFactory.getLogger(Node.class);

  /** Exit code after a disk failure or a broken invariant, as in Apache's servers. */
  private static final int EXIT_FAILED = 1;

  private final ServerConfig config;
  private final NodeHealth health;
  private final ConsoleService console;
  private final @Nullable BrokerService brokerService;

  /** The services besides the console, in the order in which they start. */
  private final List<Service> servers = new ArrayList<>();

  private final Closer resources = new Closer();
  private final List<String> summary = new ArrayList<>();

  private final boolean haltsOnFailure;
  private final CompletableFuture<Throwable> stoppedByFailure = new CompletableFuture<>();

  /**
   * Guards {@code startingThread} and {@code fatalFailure}. Unlike the node's monitor, this lock is
   * never held during a blocking call.
   */
  private final Object failureLock = new Object();

  private @Nullable Thread startingThread = Thread.currentThread();
  private @Nullable IllegalStateException fatalFailure;

  private Node(ServerConfig config, NodeHealth health, boolean haltsOnFailure) {
    this.config = config;
    this.health = resources.add(health);
    this.haltsOnFailure = haltsOnFailure;
    Supplier<@Nullable ZooKeeperServer> zooKeeper = () -> null;
    QuorumService quorum = null;
    ControllerService controller = null;
    BrokerConfig raft = config.kraft() == null ? null : config.kraft().raft();
    if (raft != null) {
      controller =
          config.broker() == null ? add(new ControllerService(raft, this::onLaneFailure)) : null;
    } else if (config.kraft() != null) {
      quorum = add(new QuorumService(config.kraft(), this::onLaneFailure));
      zooKeeper = quorum::server;
    } else if (config.zooKeeper() != null) {
      zooKeeper = add(new ZooKeeperService(config.zooKeeper(), this::onLaneFailure))::server;
    }
    brokerService =
        config.broker() == null
            ? null
            : add(
                new BrokerService(
                    config, zooKeeper, quorum, this::onLaneFailure, this::onAllLogDirsOffline));
    HttpApi managementApi = null;
    Function<String, @Nullable Boolean> amqpTopics = topic -> null;
    List<ServerMetricsReader> amqpMetrics = List.of();
    if (config.amqp() != null) {
      if (config.broker() != null) {
        KafkaExposure.warn(config.broker(), config.kraft());
      }
      AmqpNode amqp =
          new AmqpNode(
              config.amqp(),
              config.isConsoleReadOnly(),
              brokerService,
              health,
              this::onLaneFailure,
              this::onAllLogDirsOffline,
              () -> System.exit(0));
      add(haltsOnFailure ? amqp : amqp.withoutTools());
      managementApi = amqp::callApi;
      amqpTopics = amqp::usesTopic;
      amqpMetrics = List.of(amqp::readMetrics);
    }
    SchemaRegistryConfig registry = config.schemaRegistry();
    HttpApi registryApi =
        registry == null || brokerService == null
            ? null
            : add(new RegistryService(registry, brokerService)).api();
    if (config.standaloneRegistry() != null) {
      add(new StandaloneRegistryService(config.standaloneRegistry()));
    }
    BrokerConfig broker = config.broker();
    if (broker != null
        && brokerService != null
        && broker.settings().getBoolean(AutoBalancer.ENABLE)) {
      add(new BalanceService(broker.settings(), brokerService));
    }
    console =
        new ConsoleService(
            config,
            defaultListener(haltsOnFailure),
            this::broker,
            zooKeeper,
            controller,
            health,
            managementApi,
            registryApi);
    console.setAmqpTopics(amqpTopics);
    console.setAmqpMetrics(amqpMetrics);
  }

  private <T extends Service> T add(T server) {
    servers.add(server);
    return server;
  }

  /**
   * Starts the servers that have a config, and returns when they are ready to serve.
   *
   * @param zooKeeper the ZooKeeper config, or null to run without ZooKeeper
   * @param broker the broker config, or null to run without a broker
   * @throws StartException if the environment prevents a component from starting; components that
   *     had started are closed
   * @throws Exception if startup fails for any other reason
   */
  public static Node start(@Nullable ZooCfg zooKeeper, @Nullable BrokerConfig broker)
      throws Exception {
    return startEmbedded(new ServerConfig(zooKeeper, broker, null, List.of()));
  }

  /**
   * Starts a node with a KRaft-style config, and blocks until the node has joined its cluster and
   * is ready to serve. Joining needs a majority of the controllers to be running, so start the
   * controllers in parallel threads.
   *
   * @throws StartException if the environment prevents a component from starting
   * @throws Exception if the controllers reject the node, or startup fails for any other reason
   */
  public static Node start(KraftConfig config) throws Exception {
    return startEmbedded(new ServerConfig(null, config.broker(), config, List.of()));
  }

  /** The application's own {@code RABBITMQ_*} variables are about another server. */
  static Node startEmbedded(ServerConfig config) throws Exception {
    NodeHealth health = new NodeHealth();
    return new Node(prepared(config.withBrokersAmqp(Map.of(), false), health, false), health, false)
        .startOrClose();
  }

  /**
   * Starts a node like {@link #start}, except that a fatal failure halts the process with exit code
   * 1. Use it when the process runs nothing but this node.
   */
  static Node startHaltingOnFailure(ServerConfig config, NodeHealth health) throws Exception {
    return new Node(prepared(config, health, true), health, true).startOrClose();
  }

  /** Formats a KRaft node's empty directories, which also decides which services it has. */
  private static ServerConfig prepared(ServerConfig config, NodeHealth health, boolean ownsProcess)
      throws Exception {
    KraftConfig kraft = config.kraft();
    if (kraft == null || kraft.raft() == null) {
      return config;
    }
    try (Closer waiting = new Closer()) {
      FirstStart first = new FirstStart(kraft);
      if (first.asksControllers()) {
        // The wait has no limit, so health checks must be answered meanwhile.
        prepareNativeLibraries(null, config.broker());
        waiting
            .add(ConsoleService.withoutServers(config, defaultListener(ownsProcess), health))
            .start();
      }
      return config.withKraft(first.prepare());
    } catch (IOException | StorageException e) {
      throw new StartException(e);
    }
  }

  private static @Nullable String defaultListener(boolean ownsProcess) {
    return ownsProcess ? System.getProperty(ConsoleService.DEFAULT_LISTENER_PROPERTY) : null;
  }

  private Node startOrClose() throws Exception {
    Exception startFailure = null;
    try {
      startServices();
    } catch (IOException | StorageException | BrokerClusterJoinException e) {
      startFailure = new StartException(e);
    } catch (Exception e) {
      startFailure = e;
    }
    synchronized (failureLock) {
      startingThread = null;
      if (fatalFailure != null) {
        // This thread was interrupted by stopAfterFailure, so report the fatal failure that caused
        // the interrupt.
        var _ = Thread.interrupted();
        startFailure = new StartException(fatalFailure);
      }
    }
    if (startFailure != null) {
      close();
      throw startFailure;
    }
    return this;
  }

  private synchronized void startServices() throws Exception {
    prepareNativeLibraries(config.localZooKeeper(), config.broker());
    health.onStarting(servers);
    // Start the web console first and close it last, so that health checks are answered during
    // startup and shutdown.
    resources.add(console).start();
    for (Service server : servers) {
      resources.add(server).start();
      summary.addAll(server.summary());
    }
    // rabbitmq-server and a standalone registry have no such keys.
    if ((config.amqp() == null && config.standaloneRegistry() == null) || config.broker() != null) {
      summary.addAll(console.summary());
    }
    health.onStarted();
    if (console.isListening() || config.amqp() != null) {
      health.watchThreads();
    }
  }

  /**
   * Registers the data directories as fallback locations for extracting bundled native libraries,
   * in case the temporary directory is unusable. The data directories are likely to be writable.
   */
  private static void prepareNativeLibraries(
      @Nullable ZooCfg zooKeeper, @Nullable BrokerConfig broker) {
    List<Path> fallbacks = new ArrayList<>();
    if (zooKeeper != null) {
      fallbacks.add(zooKeeper.disk().dataDir());
    }
    if (broker != null) {
      fallbacks.addAll(broker.logs().dirs());
    }
    Stream.of("/tmp", "/var/tmp", "/dev/shm").map(Path::of).forEach(fallbacks::add);
    NativeLibraries.setFallbackDirectories(fallbacks);
    if (NettyTransport.mayUseEpoll() && System.getProperty("os.name", "").equals("Linux")) {
      NativeLibraries.loadNetty(Epoll::isAvailable);
    }
  }

  /** Returns log lines that say where clients connect and where the data is, as of startup. */
  List<String> startupSummary() {
    return List.copyOf(summary);
  }

  HealthSource health() {
    return health;
  }

  /** Returns whether the broker is down after a disk failure while ZooKeeper keeps serving. */
  boolean hasFailed() {
    return brokerService != null && brokerService.hasFailed();
  }

  /**
   * Returns the running broker, or null if the node has none or its log directories have failed.
   */
  @Nullable KafkaBroker broker() {
    return brokerService == null ? null : brokerService.broker();
  }

  /**
   * Returns a stage that completes with the cause once a fatal failure has stopped this node and
   * its ports and directories are free. It never completes for a node that does not fail.
   */
  public CompletionStage<Throwable> failure() {
    return stoppedByFailure.minimalCompletionStage();
  }

  /**
   * Returns the fatal failure that is stopping or has stopped this node, or null if there has been
   * none.
   */
  @Nullable Throwable fatalFailure() {
    synchronized (failureLock) {
      return fatalFailure;
    }
  }

  /** Closes all started services in reverse order, continuing if one of them fails to close. */
  @Override
  public synchronized void close() {
    health.onStopping();
    resources.close();
  }

  /** Closes the node without a clean shutdown; see {@link KafkaBroker#markKilled}. */
  void kill() {
    KafkaBroker broker = broker();
    if (broker != null) {
      broker.markKilled();
    }
    close();
  }

  /**
   * Stops the node after a lane has failed. Requests that the lane has not yet acknowledged get no
   * response. If the node owns the process, the JVM halts without closing any component, so that
   * nothing more is written to disk.
   */
  private void onLaneFailure(Lane lane, Throwable cause) {
    if (!haltsOnFailure) {
      stopAfterFailure("lane " + lane.name() + " failed: " + cause, cause);
      return;
    }
    try {
      LOG.error("Castellan is halting because lane {} failed: {}", lane.name(), cause.toString());
    } finally {
      ProcessLog.halt(EXIT_FAILED);
    }
  }

  /** Stops the node when all log directories are offline, as Apache Kafka does. */
  private void onAllLogDirsOffline() {
    if (!haltsOnFailure) {
      stopAfterFailure("all directories in log.dirs are offline", null);
      return;
    }
    LOG.error(Fault.ALL_DISKS_OFFLINE.text());
    ProcessLog.halt(EXIT_FAILED);
  }

  private void stopAfterFailure(String reason, @Nullable Throwable cause) {
    IllegalStateException failure =
        new IllegalStateException("The node stopped because " + reason, cause);
    synchronized (failureLock) {
      if (fatalFailure != null) {
        return;
      }
      fatalFailure = failure;
      LOG.error("The node is stopping because {}", reason);
      if (startingThread != null) {
        // Interrupt the startup thread, which may be waiting for the failed lane. That thread then
        // closes the node and throws the failure.
        startingThread.interrupt();
        return;
      }
    }
    // Stop the node on a new thread. The caller runs on a lane or an event loop, which cannot wait
    // for its own termination.
    Lane stopper = new Lane("node-stopper", 1, Clock.SYSTEM, (lane, stopFailure) -> {});
    stopper.execute(() -> {
      try {
        kill();
      } finally {
        stopper.close();
        stoppedByFailure.complete(failure);
      }
    });
    stopper.start();
  }
}
