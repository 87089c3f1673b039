package io.castellan.server.kafka.broker;

import io.castellan.server.Ports;
import io.castellan.server.config.BrokerConfig;
import io.castellan.server.config.ZooCfg;
import io.castellan.server.lane.Clock;
import io.castellan.server.net.Transport;
import io.castellan.server.zk.ZooKeeperServer;
import io.castellan.server.zkclient.ZkServers;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.atomic.AtomicReference;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * A test cluster of one complete broker on a Castellan ZooKeeper server. The broker can be
 * restarted cleanly or as if it had been killed.
 */
final class GroupBroker implements AutoCloseable {
  private final AtomicReference<@Nullable Throwable> laneFailure = new AtomicReference<>();
  private final Path root;
  private final Map<String, String> further;
  private final Transport transport;
  private final ZooKeeperServer zooKeeper;
  private final int port = Ports.free();
  private Path logDir;
  private KafkaBroker broker;

  GroupBroker(Path root) throws Exception {
    this(root, Map.of());
  }

  /**
   * Starts ZooKeeper and the broker.
   *
   * @param further additional server.properties entries
   */
  GroupBroker(Path root, Map<String, String> further) throws Exception {
    this.root = root;
    this.further = further;
    this.logDir = root.resolve("kafka");
    this.transport = Transport.open("test-zk", 1);
    this.zooKeeper =
        ZooKeeperServer.start(
            ZooCfg.of(
                Map.of(
                    "dataDir", root.resolve("zk").toString(),
                    "clientPort", "0",
                    "clientPortAddress", "127.0.0.1",
                    "preAllocSize", "64"),
                Map.of()),
            transport,
            Clock.SYSTEM,
            (lane, broken) -> laneFailure.set(broken));
    this.broker = start();
  }

  private KafkaBroker start() throws Exception {
    Map<String, String> lines =
        new HashMap<>(
            Map.of(
                "broker.id", "0",
                "listeners", "PLAINTEXT://127.0.0.1:" + port,
                "log.dirs", logDir.toString(),
                "zookeeper.connect", "127.0.0.1:" + zooKeeper.address().getPort(),
                "offsets.topic.num.partitions", "3",
                "offsets.topic.replication.factor", "1",
                "group.min.session.timeout.ms", "500",
                "group.initial.rebalance.delay.ms", "0"));
    lines.putAll(further);
    return KafkaBroker.start(
        BrokerConfig.of(lines),
        own -> ZkServers.tcp(own, List.of(zooKeeper.address())),
        Clock.SYSTEM,
        (lane, broken) -> laneFailure.set(broken),
        () -> laneFailure.set(new AssertionError("all log directories are offline")));
  }

  String bootstrap() {
    return "127.0.0.1:" + port;
  }

  String connect() {
    return "127.0.0.1:" + zooKeeper.address().getPort();
  }

  /** Shuts the broker down cleanly and starts it again. */
  void restart() throws Exception {
    broker.close();
    broker = start();
  }

  /**
   * Restarts the broker on a copy of its files as they are now, without anything that a clean
   * shutdown would write.
   */
  void restartAsIfKilled() throws Exception {
    Path left = root.resolve(logDir.getFileName() + "-left");
    try (Stream<Path> files = Files.walk(logDir)) {
      for (Path file : files.toList()) {
        Files.copy(file, left.resolve(logDir.relativize(file)));
      }
    }
    broker.close();
    logDir = left;
    broker = start();
  }

  @Override
  public void close() {
    broker.close();
    zooKeeper.close();
    transport.close();
    Throwable broken = laneFailure.get();
    if (broken != null) {
      throw new AssertionError("a lane failed", broken);
    }
  }
}
