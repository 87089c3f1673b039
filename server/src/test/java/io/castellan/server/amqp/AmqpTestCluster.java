package io.castellan.server.amqp;

import static java.util.Objects.requireNonNull;

import com.rabbitmq.client.Connection;
import com.rabbitmq.client.ConnectionFactory;
import io.castellan.server.amqp.catalog.ClusterMembership;
import io.castellan.server.amqp.config.AmqpConfig;
import io.castellan.server.amqpnode.FrontEnds;
import io.castellan.server.config.BrokerConfig;
import io.castellan.server.config.ZooCfg;
import io.castellan.server.kafka.broker.KafkaBroker;
import io.castellan.server.kafka.zk.membership.ZkBrokerLifecycle;
import io.castellan.server.lane.Clock;
import io.castellan.server.lane.Lane;
import io.castellan.server.net.NettyTransport;
import io.castellan.server.simulation.files.FaultyDisk;
import io.castellan.server.zk.ZooKeeperServer;
import io.castellan.server.zkclient.ZkClientConnectionConfig;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.Consumer;

/** AMQP nodes in this process, each with its broker, on one ZooKeeper server. */
public final class AmqpTestCluster implements AutoCloseable {
  private final Path root;
  private final Map<String, String> keys;
  private final Map<String, String> brokerKeys;
  private final NettyTransport transport = NettyTransport.open("test-zk", 1);
  private final ZooKeeperServer zooKeeper;
  private final Map<Integer, KafkaBroker> brokers = new ConcurrentHashMap<>();
  private final Map<Integer, AmqpServer> servers = new ConcurrentHashMap<>();
  private final Map<Integer, FaultyDisk> disks = new ConcurrentHashMap<>();
  private final AtomicReference<Throwable> laneFailure = new AtomicReference<>();

  /** Starts nodes 0 and up, with further keys of rabbitmq.conf. */
  public AmqpTestCluster(Path root, int nodes, Map<String, String> keys) throws Exception {
    this(root, nodes, keys, Map.of());
  }

  /** Starts nodes whose brokers have further keys of server.properties. */
  public AmqpTestCluster(
      Path root, int nodes, Map<String, String> keys, Map<String, String> brokerKeys)
      throws Exception {
    this.brokerKeys = brokerKeys;
    this.root = root;
    this.keys = keys;
    Map<String, String> zooCfg =
        Map.of(
            "dataDir",
            root.resolve("zk").toString(),
            "clientPort",
            "0",
            "clientPortAddress",
            "127.0.0.1",
            "preAllocSize",
            "64");
    zooKeeper =
        ZooKeeperServer.start(
            ZooCfg.of(zooCfg, Map.of()), transport, Clock.SYSTEM, this::onFailure);
    for (int node = 0; node < nodes; node++) {
      start(node);
    }
  }

  private void onFailure(Lane lane, Throwable failure) {
    laneFailure.set(failure);
  }

  public void start(int node) throws Exception {
    start(node, membership -> {});
  }

  /** Starts a node whose logs are on the returned disk. */
  public FaultyDisk startOnFaultyDisk(int node) throws Exception {
    FaultyDisk disk = FaultyDisk.over(Files.createDirectories(logDir(node)));
    disks.put(node, disk);
    start(node);
    return disk;
  }

  void start(int node, Consumer<ClusterMembership> onJoining) throws Exception {
    if (!brokers.containsKey(node)) {
      Map<String, String> properties =
          Map.of(
              "broker.id",
              "" + node,
              "listeners",
              "PLAINTEXT://127.0.0.1:0",
              "log.dirs",
              logDir(node).toString(),
              "zookeeper.connect",
              "127.0.0.1:" + zooKeeper.address().getPort(),
              "offsets.topic.num.partitions",
              "1",
              "offsets.topic.replication.factor",
              "1");
      properties = new HashMap<>(properties);
      properties.putAll(brokerKeys);
      BrokerConfig config = BrokerConfig.of(properties);
      FaultyDisk disk = disks.get(node);
      brokers.put(
          node,
          KafkaBroker.start(
              disk == null ? config : disk.redirect(config),
              ZkBrokerLifecycle.connector(
                  loops -> ZkClientConnectionConfig.tcp(loops, List.of(zooKeeper.address()))),
              Clock.SYSTEM,
              this::onFailure,
              () -> laneFailure.set(new AssertionError("all log directories are offline"))));
    }
    Map<String, String> conf = new HashMap<>(keys);
    conf.putIfAbsent("listeners.tcp.default", "127.0.0.1:0");
    conf.put("RABBITMQ_NODENAME", "node" + node + "@localhost");
    servers.put(
        node,
        AmqpServer.start(
            AmqpConfig.of(conf, root.resolve("amqp" + node)),
            broker(node).logCluster(),
            Clock.SYSTEM,
            this::onFailure,
            onJoining,
            FrontEnds::start));
  }

  /** Stops a node's AMQP server, and leaves its broker running. */
  public void stopApp(int node) {
    Optional.ofNullable(servers.remove(node)).ifPresent(AmqpServer::close);
  }

  public void stop(int node) {
    stopApp(node);
    Optional.ofNullable(brokers.remove(node)).ifPresent(KafkaBroker::close);
  }

  /** Stops the broker first and without a controlled shutdown, so that nothing more is stored. */
  public void crash(int node) {
    broker(node).markKilled();
    requireNonNull(brokers.remove(node)).close();
    stopApp(node);
  }

  public Path logDir(int node) {
    return root.resolve("logs" + node);
  }

  public KafkaBroker broker(int node) {
    return requireNonNull(brokers.get(node));
  }

  public AmqpServer server(int node) {
    return requireNonNull(servers.get(node));
  }

  /** Returns a factory for guest, without automatic recovery. */
  public ConnectionFactory factory(int node) {
    ConnectionFactory factory = new ConnectionFactory();
    factory.setHost("127.0.0.1");
    factory.setPort(server(node).addresses().get(0).getPort());
    factory.setAutomaticRecoveryEnabled(false);
    factory.setChannelRpcTimeout(60_000);
    return factory;
  }

  public Connection connect(int node) throws Exception {
    return factory(node).newConnection();
  }

  @Override
  public void close() {
    disks.values().forEach(FaultyDisk::heal);
    List.copyOf(servers.keySet()).forEach(this::stopApp);
    brokers.values().forEach(KafkaBroker::markKilled);
    brokers.values().forEach(KafkaBroker::close);
    zooKeeper.close();
    transport.close();
    if (laneFailure.get() != null) {
      throw new AssertionError("a lane failed", laneFailure.get());
    }
  }
}
