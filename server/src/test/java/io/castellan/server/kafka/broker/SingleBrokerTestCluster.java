package io.castellan.server.kafka.broker;

import static java.util.Objects.requireNonNull;

import io.castellan.server.config.BrokerConfig;
import io.castellan.server.config.ZooCfg;
import io.castellan.server.config.kraft.KraftConfig;
import io.castellan.server.firststart.FirstStart;
import io.castellan.server.kafka.kraft.KraftNode;
import io.castellan.server.kafka.zk.membership.ZkBrokerLifecycle;
import io.castellan.server.lane.Clock;
import io.castellan.server.lifecycle.Closer;
import io.castellan.server.logs.LogCluster;
import io.castellan.server.metrics.ServerMetricsReader;
import io.castellan.server.net.NettyTransport;
import io.castellan.server.storage.StateFile;
import io.castellan.server.zk.ZooKeeperServer;
import io.castellan.server.zkclient.ZkClientConnectionConfig;
import io.castellan.testing.FreePorts;
import java.net.InetSocketAddress;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.Callable;
import java.util.concurrent.atomic.AtomicReference;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * A test cluster of one complete broker on a Castellan ZooKeeper server, or with {@code
 * -Dcastellan.metadata=kraft} on a KRaft controller. The broker can be restarted cleanly or as if
 * it had been killed.
 */
final class SingleBrokerTestCluster implements AutoCloseable {
  static final boolean KRAFT = "kraft".equals(System.getProperty("castellan.metadata"));

  private static final String PROTOCOL_MAP = "listener.security.protocol.map";
  private static final String DEFAULT_PROTOCOLS =
      "PLAINTEXT:PLAINTEXT,SSL:SSL,SASL_PLAINTEXT:SASL_PLAINTEXT,SASL_SSL:SASL_SSL";

  private final AtomicReference<@Nullable Throwable> laneFailure = new AtomicReference<>();
  private final Path root;
  private final Map<String, String> extraConfig;
  private final Closer metadataServer = new Closer();
  private final @Nullable ZooKeeperServer zooKeeper;
  private final int controllerPort = KRAFT ? FreePorts.free() : -1;
  private final int port = FreePorts.free();
  private Path logDir;
  private volatile KafkaBroker broker;

  SingleBrokerTestCluster(Path root) throws Exception {
    this(root, Map.of());
  }

  /**
   * Starts ZooKeeper or the controller, and the broker.
   *
   * @param extraConfig additional server.properties entries
   */
  SingleBrokerTestCluster(Path root, Map<String, String> extraConfig) throws Exception {
    this.root = root;
    this.extraConfig = extraConfig;
    this.logDir = root.resolve("kafka");
    this.zooKeeper = KRAFT ? null : metadataServer.add(startZooKeeper());
    if (KRAFT) {
      metadataServer.add(startController());
    }
    this.broker = start();
  }

  private KraftNode startController() throws Exception {
    Map<String, String> properties = new HashMap<>(extraConfig);
    properties.keySet().removeIf(key -> key.matches(".*(listener|inter\\.broker).*"));
    properties.put("process.roles", "controller");
    properties.put("node.id", "100");
    properties.put("listeners", "CONTROLLER://127.0.0.1:" + controllerPort);
    properties.put("log.dirs", root.resolve("controller").toString());
    // The broker does not authenticate on the controller's listener.
    properties.merge("super.users", "User:ANONYMOUS", (users, added) -> users + ";" + added);
    return KraftNode.start(formatted(properties), (lane, failure) -> laneFailure.set(failure));
  }

  /** Adds the keys of KRaft mode to a node's config, and formats its empty directories. */
  private BrokerConfig formatted(Map<String, String> properties) throws Exception {
    properties.put("controller.quorum.voters", "100@127.0.0.1:" + controllerPort);
    properties.put("controller.listener.names", "CONTROLLER");
    properties.put(
        PROTOCOL_MAP,
        properties.getOrDefault(PROTOCOL_MAP, DEFAULT_PROTOCOLS) + ",CONTROLLER:PLAINTEXT");
    properties.replace(
        "authorizer.class.name", "org.apache.kafka.metadata.authorizer.StandardAuthorizer");
    return requireNonNull(new FirstStart(KraftConfig.of(properties)).prepare().raft());
  }

  private ZooKeeperServer startZooKeeper() throws Exception {
    NettyTransport transport = metadataServer.add(NettyTransport.open("test-zk", 1));
    return ZooKeeperServer.start(
        ZooCfg.of(
            Map.of(
                "dataDir", root.resolve("zk").toString(),
                "clientPort", "0",
                "clientPortAddress", "127.0.0.1",
                "enforceQuota", "true",
                "preAllocSize", "64"),
            Map.of()),
        transport,
        Clock.SYSTEM,
        (lane, failure) -> laneFailure.set(failure));
  }

  /** Starts a further broker, which the caller closes. ZooKeeper mode only. */
  KafkaBroker startAnother(int id, Path directory, Map<String, String> config) throws Exception {
    Map<String, String> own = new HashMap<>(config);
    own.put("broker.id", String.valueOf(id));
    own.put("log.dirs", directory.toString());
    return start(own);
  }

  private KafkaBroker start() throws Exception {
    return start(extraConfig);
  }

  private KafkaBroker start(Map<String, String> overrides) throws Exception {
    Map<String, String> properties =
        new HashMap<>(
            Map.of(
                "broker.id", "0",
                "listeners", "PLAINTEXT://127.0.0.1:" + port,
                "log.dirs", logDir.toString(),
                "offsets.topic.num.partitions", "3",
                "offsets.topic.replication.factor", "1",
                "group.min.session.timeout.ms", "500",
                "group.initial.rebalance.delay.ms", "0"));
    properties.putAll(
        KRAFT
            ? Map.of("process.roles", "broker", "node.id", "0")
            : Map.of("zookeeper.connect", zooKeeperConnect()));
    properties.putAll(overrides);
    return KafkaBroker.start(
        KRAFT ? formatted(properties) : BrokerConfig.of(properties),
        KRAFT
            ? KraftNode.connector((lane, failure) -> laneFailure.set(failure))
            : ZkBrokerLifecycle.connector(zkTransport ->
                ZkClientConnectionConfig.tcp(zkTransport, List.of(zooKeeper().address()))),
        Clock.SYSTEM,
        (lane, failure) -> laneFailure.set(failure),
        () -> laneFailure.set(new AssertionError("all log directories are offline")));
  }

  private ZooKeeperServer zooKeeper() {
    return requireNonNull(zooKeeper, "Mark this test with @NeedsZooKeeper");
  }

  static boolean usesZooKeeper() {
    return !KRAFT;
  }

  String bootstrap() {
    return "127.0.0.1:" + port;
  }

  int controllerPort() {
    return controllerPort;
  }

  InetSocketAddress address() {
    return broker.address(0);
  }

  String zooKeeperConnect() {
    return "127.0.0.1:" + zooKeeper().address().getPort();
  }

  LogCluster logCluster() {
    return broker.logCluster();
  }

  @Nullable String tieringProblem() {
    return broker.tieringProblem();
  }

  ServerMetricsReader brokerMetrics() {
    return broker.metrics();
  }

  ServerMetricsReader zooKeeperMetrics() {
    return zooKeeper().metrics();
  }

  Path logDir() {
    return logDir;
  }

  /** Shuts the broker down cleanly and starts it again. */
  void restart() throws Exception {
    restart(() -> null);
  }

  /** Restarts the broker cleanly, and runs a task while it is down. */
  void restart(Callable<?> whileDown) throws Exception {
    broker.close();
    whileDown.call();
    broker = start();
  }

  /**
   * Restarts the broker on a copy of its files as they are now, without anything that a clean
   * shutdown would write.
   */
  void restartAsIfKilled() throws Exception {
    restartAsIfKilled(copy -> {});
  }

  /** Changes the log directory of a stopped broker. */
  interface Damage {
    void apply(Path logDir) throws Exception;
  }

  void restartAsIfKilled(Damage damage) throws Exception {
    Path snapshot = root.resolve(logDir.getFileName() + "-left");
    try (Stream<Path> files = Files.walk(logDir)) {
      for (Path file : files.toList()) {
        Files.copy(file, snapshot.resolve(logDir.relativize(file)));
      }
    }
    if (KRAFT) {
      broker.markKilled();
      broker.close();
    } else {
      broker.close();
      // ZooKeeper has counted the stop, as it would not after a kill, so the copy must too.
      Files.write(
          snapshot.resolve(StateFile.NAME), Files.readAllBytes(logDir.resolve(StateFile.NAME)));
    }
    damage.apply(snapshot);
    logDir = snapshot;
    broker = start();
  }

  @Override
  public void close() {
    broker.close();
    metadataServer.close();
    Throwable failure = laneFailure.get();
    if (failure != null) {
      throw new AssertionError("a lane failed", failure);
    }
  }
}
