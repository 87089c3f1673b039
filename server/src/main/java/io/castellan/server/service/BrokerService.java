package io.castellan.server.service;

import io.castellan.kafka.protocol.record.Compression;
import io.castellan.server.config.BrokerConfig;
import io.castellan.server.config.Endpoint;
import io.castellan.server.config.HostPort;
import io.castellan.server.config.ZooCfg;
import io.castellan.server.config.ZooKeeperConnect;
import io.castellan.server.ensemble.EmbeddedEnsemble;
import io.castellan.server.health.HealthSource;
import io.castellan.server.kafka.broker.KafkaBroker;
import io.castellan.server.kafka.kraft.KraftNode;
import io.castellan.server.kafka.metadata.BrokerEndpoint;
import io.castellan.server.kafka.zk.membership.MisparsedZkChrootDetector;
import io.castellan.server.kafka.zk.membership.ZkBrokerLifecycle;
import io.castellan.server.lane.Clock;
import io.castellan.server.lane.Lane;
import io.castellan.server.metrics.ServerMetricsReader;
import io.castellan.server.net.ChannelSecurityInitializer;
import io.castellan.server.net.NettyTransport;
import io.castellan.server.startup.ServerConfig;
import io.castellan.server.storage.NativeLibraries;
import io.castellan.server.tls.TlsContext;
import io.castellan.server.zk.ZooKeeperServer;
import io.castellan.server.zkclient.ZkClientConnectionConfig;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.Set;
import java.util.StringJoiner;
import java.util.function.BiConsumer;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Runs the broker, and connects it to its metadata.
 *
 * <p>If the node is also a member of a ZooKeeper ensemble, the broker waits indefinitely for a
 * quorum and runs under a {@link BrokerSupervisor}: when all log directories fail, the broker stops
 * but the node keeps running.
 */
public final class BrokerService implements Service {
  private static final Logger log = LoggerFactory.getLogger(BrokerService.class);

  /** Initial delay before restarting a broker whose log directories have all failed. */
  private static final long RESTART_BACKOFF_MS = 5_000;

  /**
   * Host names treated as this machine. Any other name counts as remote, even if it resolves
   * locally.
   */
  private static final Set<String> LOOPBACK_NAMES = Set.of("localhost", "127.0.0.1", "::1");

  private static final HealthSource DOWN =
      new HealthSource() {
        @Override
        public String reasonNotReady() {
          return "the broker is down because its log directories have failed";
        }
      };

  /** A server that uses the broker's logs. The supervisor calls it on its lane. */
  public interface Dependent {
    /** Stops using the broker, which is about to be closed. */
    void onBrokerStopping();

    /** Returns when it serves on the new broker. If it fails, both are restarted later. */
    void onBrokerRestarted() throws Exception;
  }

  private final BrokerConfig config;
  private final boolean supervised;
  private final Supplier<@Nullable ZooKeeperServer> localZooKeeper;
  private final @Nullable QuorumService quorumService;
  private final BiConsumer<Lane, Throwable> onLaneFailure;
  private final Runnable stopNode;
  private volatile @Nullable BrokerSupervisor supervisor;
  private volatile @Nullable KafkaBroker unsupervised;
  private volatile @Nullable Dependent dependent;
  private volatile @Nullable ServerMetricsReader kraftMetrics;

  /**
   * Creates the service of a node that has a broker config.
   *
   * @param localZooKeeper returns the node's ZooKeeper server, or null if it has none
   * @param quorumService the node's metadata quorum, or null in ZooKeeper mode
   * @param stopNode called when all log directories of an unsupervised broker are offline
   */
  public BrokerService(
      ServerConfig node,
      Supplier<@Nullable ZooKeeperServer> localZooKeeper,
      @Nullable QuorumService quorumService,
      BiConsumer<Lane, Throwable> onLaneFailure,
      Runnable stopNode) {
    ZooCfg zooKeeper = node.localZooKeeper();
    this.config = Objects.requireNonNull(node.broker());
    this.supervised = zooKeeper != null && zooKeeper.ensemble() != null;
    this.localZooKeeper = localZooKeeper;
    this.quorumService = quorumService;
    this.onLaneFailure = onLaneFailure;
    this.stopNode = stopNode;
  }

  /** Starts the broker: logs, ZooKeeper session, controller and finally the listeners. */
  @Override
  public void start() throws Exception {
    log.info(
        "Starting the broker logDirs={} listeners={}",
        config.logs().dirs(),
        config.listeners().listeners());
    Compression.setLibraryLoader(BrokerService::loadLibrary);
    if (supervised) {
      BrokerConfig waitingConfig = config.waitingForZooKeeper();
      BrokerSupervisor starting =
          new BrokerSupervisor(
              onAllLogDirsOffline -> newBroker(waitingConfig, onAllLogDirsOffline),
              () -> dependent,
              RESTART_BACKOFF_MS,
              onLaneFailure);
      starting.start();
      supervisor = starting;
    } else {
      unsupervised = newBroker(config, stopNode);
    }
  }

  private static void loadLibrary(Compression codec) {
    if (codec == Compression.SNAPPY) {
      NativeLibraries.requireSnappy();
    } else {
      NativeLibraries.requireZstd();
    }
  }

  private KafkaBroker newBroker(BrokerConfig config, Runnable onAllLogDirsOffline)
      throws Exception {
    if (config.kraft() != null) {
      return KafkaBroker.start(
          config,
          KraftNode.connector(onLaneFailure),
          metrics -> kraftMetrics = metrics,
          onLaneFailure,
          onAllLogDirsOffline);
    }
    if (quorumService != null) {
      EmbeddedEnsemble quorum = quorumService.quorum();
      return KafkaBroker.start(
          config,
          ZkBrokerLifecycle.connector(quorum::zkServers),
          quorum.describer(),
          Clock.SYSTEM,
          onLaneFailure,
          onAllLogDirsOffline);
    }
    return KafkaBroker.start(
        MisparsedZkChrootDetector.resolveChroot(
            config, transport -> zkServers(transport, config.zooKeeper())),
        ZkBrokerLifecycle.connector(transport -> zkServers(transport, config.zooKeeper())),
        Clock.SYSTEM,
        onLaneFailure,
        onAllLogDirsOffline);
  }

  /**
   * Chooses the transport for the broker's ZooKeeper client. The client connects in process if
   * zookeeper.connect names only the ZooKeeper server in this JVM, and over TCP otherwise.
   */
  private ZkClientConnectionConfig zkServers(NettyTransport transport, ZooKeeperConnect connect) {
    List<HostPort> servers = connect.servers();
    ZooKeeperServer localServer = localZooKeeper.get();
    if (localServer != null
        && servers.size() == 1
        && isLocalServer(servers.get(0), localServer.address())) {
      return ZkClientConnectionConfig.inProcess(
          localServer.localEventLoops(), localServer.localAddress());
    }
    return ZkClientConnectionConfig.tcp(
        transport.withSecurity(
            connect.tls() == null
                ? ChannelSecurityInitializer.NONE
                : TlsContext.open(connect.tls()).clientSecurity()),
        servers.stream()
            .map(server -> InetSocketAddress.createUnresolved(server.host(), server.port()))
            .toList());
  }

  private static boolean isLocalServer(HostPort server, InetSocketAddress bound) {
    InetAddress address = bound.getAddress();
    return server.port() == bound.getPort()
        && LOOPBACK_NAMES.contains(server.host())
        && (address.isAnyLocalAddress() || address.isLoopbackAddress());
  }

  /** Names the server that stops and restarts with a supervised broker. */
  public void setDependent(Dependent server) {
    dependent = server;
  }

  /** Returns the broker, or null while it is starting or down. Any thread may call this. */
  public @Nullable KafkaBroker broker() {
    return supervisor != null ? supervisor.broker() : unsupervised;
  }

  /** Returns the metrics of a broker in KRaft mode, also while it starts; otherwise null. */
  @Nullable ServerMetricsReader kraftMetrics() {
    return kraftMetrics;
  }

  @Override
  public @Nullable HealthSource health() {
    KafkaBroker running = broker();
    if (running != null) {
      return running.health();
    }
    return supervisor == null ? null : DOWN;
  }

  /** Returns whether the broker is down after a disk failure while ZooKeeper keeps serving. */
  public boolean hasFailed() {
    return supervisor != null && supervisor.hasFailed();
  }

  @Override
  public List<String> summary() {
    KafkaBroker broker = broker();
    List<String> lines = new ArrayList<>();
    if (broker == null) {
      lines.add("Kafka clients cannot connect until a directory in log.dirs is usable");
    } else {
      StringJoiner advertised = new StringJoiner(", ");
      for (BrokerEndpoint endpoint : broker.advertisedListeners()) {
        advertised.add(
            new Endpoint(endpoint.listener(), endpoint.host(), endpoint.port()).toString());
      }
      lines.add("Kafka clients are told to connect to " + advertised + " (advertised.listeners)");
    }
    StringJoiner logDirs = new StringJoiner(", ");
    for (Path logDir : config.logs().dirs()) {
      logDirs.add(logDir.toAbsolutePath().toString());
    }
    lines.add("Kafka data is in " + logDirs);
    return lines;
  }

  @Override
  public void close() {
    if (supervisor != null) {
      supervisor.close();
    } else if (unsupervised != null) {
      unsupervised.close();
    }
  }
}
