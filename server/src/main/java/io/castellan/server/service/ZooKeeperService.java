package io.castellan.server.service;

import io.castellan.server.config.HostPort;
import io.castellan.server.config.ZkThreadCounts;
import io.castellan.server.config.ZooCfg;
import io.castellan.server.health.HealthSource;
import io.castellan.server.lane.Clock;
import io.castellan.server.lane.Lane;
import io.castellan.server.lifecycle.Closer;
import io.castellan.server.net.NettyTransport;
import io.castellan.server.zk.ZooKeeperServer;
import java.net.InetSocketAddress;
import java.nio.file.Path;
import java.util.List;
import java.util.Objects;
import java.util.StringJoiner;
import java.util.function.BiConsumer;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Runs the ZooKeeper server of a zoo.cfg, on event loops of its own. */
public final class ZooKeeperService implements Service {
  private static final Logger log = LoggerFactory.getLogger(ZooKeeperService.class);

  private final ZooCfg config;
  private final BiConsumer<Lane, Throwable> onLaneFailure;
  private final Closer resources = new Closer();
  private volatile @Nullable ZooKeeperServer server;

  public ZooKeeperService(ZooCfg config, BiConsumer<Lane, Throwable> onLaneFailure) {
    this.config = config;
    this.onLaneFailure = onLaneFailure;
  }

  /** Starts ZooKeeper: storage, data tree, sessions and finally the client listener. */
  @Override
  public void start() throws Exception {
    int eventLoops = ZkThreadCounts.eventLoops(config.settings());
    log.info(
        "Starting ZooKeeper dataDir={} clientPort={} eventLoops={}",
        config.disk().dataDir(),
        config.listener().port(),
        eventLoops);
    NettyTransport transport = resources.add(NettyTransport.open("zk-io", eventLoops));
    server = resources.add(ZooKeeperServer.start(config, transport, Clock.SYSTEM, onLaneFailure));
  }

  /** Returns the server, or null until it has started. Any thread may call this. */
  public @Nullable ZooKeeperServer server() {
    return server;
  }

  @Override
  public @Nullable HealthSource health() {
    return server;
  }

  @Override
  public List<String> summary() {
    ZooKeeperServer started = Objects.requireNonNull(server);
    return summary(started.address(), started.secureAddress());
  }

  /**
   * Returns the summary for the bound addresses.
   *
   * @param address the client address, which equals {@code secureAddress} if there is no plaintext
   *     port
   * @param secureAddress the TLS address, or null if there is none
   */
  List<String> summary(InetSocketAddress address, @Nullable InetSocketAddress secureAddress) {
    StringJoiner addresses = new StringJoiner(", or to ");
    if (!address.equals(secureAddress)) {
      addresses.add(describe(address));
    }
    if (secureAddress != null) {
      addresses.add(describe(secureAddress) + " with TLS");
    }
    // An ensemble member finishes startup without waiting for a leader election. The log line
    // therefore says that clients can connect only while the ensemble has a quorum.
    String condition = config.ensemble() == null ? "" : " while the ensemble has a quorum";
    Path dataDir = config.disk().dataDir().toAbsolutePath();
    Path dataLogDir = config.disk().dataLogDir().toAbsolutePath();
    return List.of(
        "ZooKeeper clients can connect to " + addresses + condition,
        "ZooKeeper data is in "
            + dataDir
            + (dataLogDir.equals(dataDir) ? "" : ", with the transaction log in " + dataLogDir));
  }

  /** Returns a bound address as a client would name it. */
  public static String describe(InetSocketAddress bound) {
    return bound.getAddress().isAnyLocalAddress()
        ? "localhost:" + bound.getPort() + " (listening on all interfaces)"
        : new HostPort(bound.getHostString(), bound.getPort()).toString();
  }

  @Override
  public void close() {
    resources.close();
  }
}
