package io.castellan.server;

import io.castellan.kafka.protocol.record.Compression;
import io.castellan.server.config.BrokerConfig;
import io.castellan.server.config.HostPort;
import io.castellan.server.config.ZooCfg;
import io.castellan.server.config.ZooKeeperConnect;
import io.castellan.server.kafka.broker.KafkaBroker;
import io.castellan.server.kafka.controller.ChrootProbe;
import io.castellan.server.kafka.controller.MembershipException;
import io.castellan.server.lane.Clock;
import io.castellan.server.lane.Lane;
import io.castellan.server.net.ChannelSecurity;
import io.castellan.server.net.Transport;
import io.castellan.server.storage.NativeLibraries;
import io.castellan.server.storage.StorageException;
import io.castellan.server.tls.Tls;
import io.castellan.server.zk.ZooKeeperServer;
import io.castellan.server.zkclient.ZkServers;
import io.netty.channel.epoll.Epoll;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.nio.file.Path;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.List;
import java.util.Set;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * One running server, and the only place that sees both of its worlds: builds the parts in order,
 * closes them in reverse. Read it as a table of contents of the system.
 *
 * <p>Started and closed by one thread, which may be two in turn; what it builds has owners of its
 * own.
 */
public final class Node implements AutoCloseable {
  private static final Logger LOG = LoggerFactory.getLogger(Node.class);

  private static final int ZOOKEEPER_EVENT_LOOPS =
      Math.max(1, Math.min(4, Runtime.getRuntime().availableProcessors() / 2));

  /** How long a broker whose disks have failed waits before it looks at them again. */
  private static final long BROKER_PAUSE_MS = 5_000;

  /** What a process ends with when its disk fails or an invariant breaks, as a stock server's. */
  private static final int EXIT_FAILED = 1;

  /** What stands for this machine; another name of its own is taken for another's. */
  private static final Set<String> LOOPBACK_NAMES = Set.of("localhost", "127.0.0.1", "::1");

  private final Deque<AutoCloseable> parts = new ArrayDeque<>();
  private @Nullable ZooKeeperServer zooKeeperServer;
  private @Nullable BrokerBesideMember besideMember;

  private Node() {}

  /**
   * Starts the sides that have a configuration, and returns when both answer.
   *
   * @param zooKeeper the ZooKeeper side, or null to leave it out
   * @param broker the Kafka side, or null to leave it out
   * @throws StartException when a part cannot start for a reason that lies outside of the server;
   *     what had started is closed again
   * @throws Exception when it cannot for any other reason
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
    } catch (IOException | StorageException | MembershipException e) {
      node.close();
      throw new StartException(e);
    } catch (Exception e) {
      node.close();
      throw e;
    }
  }

  /** Where the temporary directory is unusable, the data directories are likely to be writable. */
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
    NativeLibraries.fallBackTo(fallbacks);
    if (!"nio".equals(System.getProperty("castellan.transport"))
        && System.getProperty("os.name", "").equals("Linux")) {
      NativeLibraries.loadNetty(Epoll::isAvailable);
    }
  }

  private static void loadLibrary(Compression codec) {
    if (codec == Compression.SNAPPY) {
      NativeLibraries.requireSnappy();
    } else {
      NativeLibraries.requireZstd();
    }
  }

  /** ZooKeeper: disk, tree, sessions, and last the listener. */
  private void startZooKeeper(ZooCfg config) throws Exception {
    LOG.info(
        "zookeeper starting dataDir={} clientPort={}",
        config.disk().dataDir(),
        config.listener().port());
    Transport transport = opened(Transport.open("zk-io", ZOOKEEPER_EVENT_LOOPS));
    zooKeeperServer =
        opened(ZooKeeperServer.start(config, transport, Clock.SYSTEM, Node::onFailure));
  }

  /**
   * Kafka: logs, the session in ZooKeeper, the controller, and last the listeners.
   *
   * @param besideMember whether others need the ensemble's member that runs here, too: the broker
   *     then waits for those of them that are still to come, and ends alone when its disks fail
   */
  private void startBroker(BrokerConfig config, boolean besideMember) throws Exception {
    LOG.info(
        "broker starting logDirs={} listeners={}",
        config.logs().dirs(),
        config.listeners().listeners());
    Compression.setLibraryLoader(Node::loadLibrary);
    if (besideMember) {
      BrokerConfig patient = config.waitingForZooKeeper();
      BrokerBesideMember broker =
          new BrokerBesideMember(
              onDisksLost -> broker(patient, onDisksLost), BROKER_PAUSE_MS, Node::onFailure);
      broker.start();
      this.besideMember = opened(broker);
    } else {
      opened(broker(config, Node::onDisksLost));
    }
  }

  private KafkaBroker broker(BrokerConfig config, Runnable onDisksLost) throws Exception {
    return KafkaBroker.start(
        ChrootProbe.settle(config, transport -> way(transport, config.zooKeeper())),
        transport -> way(transport, config.zooKeeper()),
        Clock.SYSTEM,
        Node::onFailure,
        onDisksLost);
  }

  /**
   * The broker's way to ZooKeeper: without a socket when it is told to use the server of this very
   * process, else over TCP; the client is the same.
   */
  private ZkServers way(Transport transport, ZooKeeperConnect connect) {
    List<HostPort> servers = connect.servers();
    ZooKeeperServer own = zooKeeperServer;
    if (own != null && servers.size() == 1 && isOwn(servers.get(0), own.address())) {
      return ZkServers.inProcess(own.localEventLoops(), own.localAddress());
    }
    return ZkServers.tcp(
        transport.securedBy(
            connect.tls() == null ? ChannelSecurity.NONE : Tls.open(connect.tls()).ofClient()),
        servers.stream()
            .map(server -> InetSocketAddress.createUnresolved(server.host(), server.port()))
            .toList());
  }

  private static boolean isOwn(HostPort server, InetSocketAddress bound) {
    InetAddress address = bound.getAddress();
    return server.port() == bound.getPort()
        && LOOPBACK_NAMES.contains(server.host())
        && (address.isAnyLocalAddress() || address.isLoopbackAddress());
  }

  /** Whether a part has ended because its disks have failed, and the others serve on without it. */
  boolean hasFailed() {
    return besideMember != null && besideMember.hasFailed();
  }

  /**
   * Closes every part that was started, the last one first; a failing one does not keep the others
   * open.
   */
  @Override
  public void close() {
    // A start that is interrupted is closed as completely as one that fails otherwise.
    boolean interrupted = Thread.interrupted();
    while (!parts.isEmpty()) {
      AutoCloseable part = parts.pop();
      try {
        part.close();
      } catch (Exception e) {
        LOG.error("could not close {}", part.getClass().getSimpleName(), e);
      }
    }
    if (interrupted) {
      Thread.currentThread().interrupt();
    }
  }

  private <T extends AutoCloseable> T opened(T part) {
    parts.push(part);
    return part;
  }

  /**
   * A lane has failed. Whatever it has not acknowledged it never will; the process ends at once,
   * without closing anything, because nothing that it would still write could be trusted.
   */
  private static void onFailure(Lane lane, Throwable cause) {
    try {
      LOG.error("castellan ends, lane {} failed: {}", lane.name(), cause.toString());
    } finally {
      Runtime.getRuntime().halt(EXIT_FAILED);
    }
  }

  /** As in stock, a broker without any log directory left ends. */
  private static void onDisksLost() {
    LOG.error("castellan ends, log.dirs: all offline (expected: one that works)");
    Runtime.getRuntime().halt(EXIT_FAILED);
  }
}
