package io.castellan.server;

import io.castellan.kafka.protocol.record.Compression;
import io.castellan.server.config.BrokerConfig;
import io.castellan.server.config.HostPort;
import io.castellan.server.config.ZooCfg;
import io.castellan.server.config.ZooKeeperConnect;
import io.castellan.server.kafka.broker.KafkaBroker;
import io.castellan.server.kafka.common.BrokerClusterJoinException;
import io.castellan.server.kafka.membership.MisparsedZkChrootDetector;
import io.castellan.server.lane.Clock;
import io.castellan.server.lane.Lane;
import io.castellan.server.lifecycle.ReverseOrderResourceCloser;
import io.castellan.server.net.ChannelSecurityInitializer;
import io.castellan.server.net.NettyTransport;
import io.castellan.server.storage.BundledNativeLibraryLoader;
import io.castellan.server.storage.StorageException;
import io.castellan.server.tls.TlsContext;
import io.castellan.server.zk.ZooKeeperServer;
import io.castellan.server.zkclient.ZkClientConnectionConfig;
import io.netty.channel.epoll.Epoll;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * One running Castellan server, and the only class that depends on both the ZooKeeper and the Kafka
 * side. Starts the components in order and closes them in reverse order.
 *
 * <p>Not thread-safe: one thread starts it, and the same or another thread closes it later. Each
 * component has its own owning thread.
 */
public final class Node implements AutoCloseable {
  private static final Logger LOG = LoggerFactory.getLogger(Node.class);

  private static final int ZOOKEEPER_EVENT_LOOPS =
      Math.max(1, Math.min(4, Runtime.getRuntime().availableProcessors() / 2));

  /** Initial delay before restarting a broker whose log directories have all failed. */
  private static final long BROKER_RESTART_BACKOFF_MS = 5_000;

  /** Exit code after a disk failure or a broken invariant, as in Apache's servers. */
  private static final int EXIT_FAILED = 1;

  /**
   * Host names treated as this machine. Any other name counts as remote, even if it resolves
   * locally.
   */
  private static final Set<String> LOOPBACK_NAMES = Set.of("localhost", "127.0.0.1", "::1");

  private final ReverseOrderResourceCloser resources = new ReverseOrderResourceCloser();
  private final StartupSummary summary = new StartupSummary();
  private @Nullable ZooKeeperServer zooKeeperServer;
  private @Nullable BrokerSupervisor brokerSupervisor;

  private Node() {}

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
    Node node = new Node();
    try {
      prepareNativeLibraries(zooKeeper, broker);
      if (zooKeeper != null) {
        node.startZooKeeper(zooKeeper);
      }
      if (broker != null) {
        node.startBroker(broker, zooKeeper != null && zooKeeper.ensemble() != null);
      }
      return node;
    } catch (IOException | StorageException | BrokerClusterJoinException e) {
      node.close();
      throw new StartException(e);
    } catch (Exception e) {
      node.close();
      throw e;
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
    BundledNativeLibraryLoader.setFallbackDirectories(fallbacks);
    if (!"nio".equals(System.getProperty("castellan.transport"))
        && System.getProperty("os.name", "").equals("Linux")) {
      BundledNativeLibraryLoader.loadNetty(Epoll::isAvailable);
    }
  }

  private static void loadLibrary(Compression codec) {
    if (codec == Compression.SNAPPY) {
      BundledNativeLibraryLoader.requireSnappy();
    } else {
      BundledNativeLibraryLoader.requireZstd();
    }
  }

  /** Starts ZooKeeper: storage, data tree, sessions and finally the client listener. */
  private void startZooKeeper(ZooCfg config) throws Exception {
    LOG.info(
        "Starting ZooKeeper dataDir={} clientPort={}",
        config.disk().dataDir(),
        config.listener().port());
    NettyTransport transport = resources.add(NettyTransport.open("zk-io", ZOOKEEPER_EVENT_LOOPS));
    zooKeeperServer =
        resources.add(ZooKeeperServer.start(config, transport, Clock.SYSTEM, Node::onLaneFailure));
    summary.addZooKeeper(config, zooKeeperServer.address(), zooKeeperServer.secureAddress());
  }

  /**
   * Starts the broker: logs, ZooKeeper session, controller and finally the listeners.
   *
   * @param supervised whether this process also runs a ZooKeeper ensemble member. If so, the broker
   *     waits indefinitely for a ZooKeeper quorum. Also, if all log directories fail, the broker
   *     stops but the process keeps running
   */
  private void startBroker(BrokerConfig config, boolean supervised) throws Exception {
    LOG.info(
        "Starting the broker logDirs={} listeners={}",
        config.logs().dirs(),
        config.listeners().listeners());
    Compression.setLibraryLoader(Node::loadLibrary);
    if (supervised) {
      BrokerConfig waitingConfig = config.waitingForZooKeeper();
      BrokerSupervisor supervisor =
          new BrokerSupervisor(
              onAllLogDirsOffline -> newBroker(waitingConfig, onAllLogDirsOffline),
              BROKER_RESTART_BACKOFF_MS,
              Node::onLaneFailure);
      supervisor.start();
      brokerSupervisor = resources.add(supervisor);
      summary.addBroker(config, supervisor.broker());
    } else {
      KafkaBroker broker = resources.add(newBroker(config, Node::onAllLogDirsOffline));
      summary.addBroker(config, broker);
    }
  }

  private KafkaBroker newBroker(BrokerConfig config, Runnable onAllLogDirsOffline)
      throws Exception {
    return KafkaBroker.start(
        MisparsedZkChrootDetector.resolveChroot(
            config, transport -> zkServers(transport, config.zooKeeper())),
        transport -> zkServers(transport, config.zooKeeper()),
        Clock.SYSTEM,
        Node::onLaneFailure,
        onAllLogDirsOffline);
  }

  /**
   * Chooses the transport for the broker's ZooKeeper client. The client connects in process if
   * zookeeper.connect names only the ZooKeeper server in this JVM, and over TCP otherwise.
   */
  private ZkClientConnectionConfig zkServers(NettyTransport transport, ZooKeeperConnect connect) {
    List<HostPort> servers = connect.servers();
    ZooKeeperServer localServer = zooKeeperServer;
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

  /** Returns log lines that say where clients connect and where the data is, as of startup. */
  List<String> startupSummary() {
    return summary.lines();
  }

  /** Returns whether the broker is down after a disk failure while ZooKeeper keeps serving. */
  boolean hasFailed() {
    return brokerSupervisor != null && brokerSupervisor.hasFailed();
  }

  /** Closes all started components in reverse order, continuing if one of them fails to close. */
  @Override
  public void close() {
    resources.close();
  }

  /**
   * Halts the process after a lane has failed. The components are deliberately not closed, because
   * closing them could write untrustworthy state. Requests that the lane has not yet acknowledged
   * get no response.
   */
  private static void onLaneFailure(Lane lane, Throwable cause) {
    try {
      LOG.error("Castellan is halting because lane {} failed: {}", lane.name(), cause.toString());
    } finally {
      Runtime.getRuntime().halt(EXIT_FAILED);
    }
  }

  /** Halts the process when all log directories are offline, as Apache Kafka does. */
  private static void onAllLogDirsOffline() {
    LOG.error(
        "Castellan is halting because all directories in log.dirs are offline. Fix the disk errors"
            + " logged above and restart");
    Runtime.getRuntime().halt(EXIT_FAILED);
  }
}
