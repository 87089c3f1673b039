package io.castellan.compat.harness;

import static java.util.Objects.requireNonNull;
import static org.junit.jupiter.api.Assertions.assertAll;

import io.castellan.testing.EveryBroker;
import io.castellan.testing.FreePorts;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.function.Function;
import java.util.function.Predicate;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.common.security.scram.ScramLoginModule;

/**
 * A Kafka cluster on 127.0.0.1, in KRaft or ZooKeeper mode. A node keeps its ports, its directories
 * and its server.properties, whichever {@link KafkaServer} runs it.
 *
 * <p>Ending a server fails the test if it has logged an error that {@link #allowError} does not
 * cover. In ZooKeeper mode, that holds only for a clean shutdown of Castellan.
 */
public final class KafkaCluster implements AutoCloseable {
  public static final String CLUSTER_ID = "Q2FzdGVsbGFuLUtSYWZ0LQ";

  /** Settings that let a server start and stop with less CPU time, memory and waiting. */
  public static final List<String> LIGHTWEIGHT_CONFIG =
      List.of(
          "offsets.topic.num.partitions=3",
          "transaction.state.log.num.partitions=3",
          "group.initial.rebalance.delay.ms=0",
          "broker.heartbeat.interval.ms=1000",
          "log.cleaner.dedupe.buffer.size=4194304",
          "num.network.threads=1",
          "num.io.threads=2",
          "background.threads=2");

  /** The id of the node that {@link #withZooKeeper} starts. */
  public static final int ZOOKEEPER = 1000;

  /** The values of {@code process.roles}. In ZooKeeper mode, a controller is a ZooKeeper server. */
  public enum Roles {
    BROKER("broker"),
    CONTROLLER("controller"),
    COMBINED("broker,controller");

    final String value;

    Roles(String value) {
      this.value = value;
    }
  }

  /** Where the voters are listed. */
  public enum Voters {
    /** In {@code controller.quorum.voters}. */
    STATIC,
    /** In the metadata log, starting with the {@code --initial-controllers} of the format. */
    DYNAMIC
  }

  private final Path directory;
  private final NodeLauncher launcher;
  private final Map<Integer, KafkaNode> nodes = new TreeMap<>();
  private final List<String> allowedErrors = new ArrayList<>();
  private List<String> jvmOptions = JavaCommandBuilder.LIGHTWEIGHT_OPTIONS;

  private KafkaCluster(Path directory, Function<KafkaCluster, NodeLauncher> launcher) {
    this.directory = directory;
    this.launcher = launcher.apply(this);
  }

  /**
   * Creates a cluster in KRaft mode, without nodes.
   *
   * @param config further server.properties lines for every node, which override the cluster's own
   */
  public static KafkaCluster kraft(Path directory, Voters voters, List<String> config) {
    return new KafkaCluster(directory, cluster -> new KraftNodeLauncher(cluster, voters, config));
  }

  /** Creates a cluster in ZooKeeper mode, without nodes. One of them must be a controller. */
  public static KafkaCluster zooKeeperMode(Path directory, List<String> config) {
    return new KafkaCluster(
        directory, cluster -> new ZkNodeLauncher(cluster::bootstrapControllers, config));
  }

  /** Creates a cluster in ZooKeeper mode, and starts its ZooKeeper server as {@link #ZOOKEEPER}. */
  public static KafkaCluster withZooKeeper(Path directory, List<String> config, String... zooCfg) {
    KafkaCluster cluster = zooKeeperMode(directory, config).add(Roles.CONTROLLER, ZOOKEEPER);
    cluster.configure(ZOOKEEPER, zooCfg);
    cluster.start(KafkaServer.CASTELLAN, ZOOKEEPER);
    return cluster;
  }

  /** Creates a cluster without nodes, whose brokers use the ensemble of a connect string. */
  public static KafkaCluster onEnsemble(Path directory, String connect, List<String> config) {
    return new KafkaCluster(directory, cluster -> new ZkNodeLauncher(() -> connect, config));
  }

  /** Adds nodes. The controllers that exist at the first format or start are the initial voters. */
  public KafkaCluster add(Roles roles, int... ids) {
    for (int id : ids) {
      nodes.put(id, new KafkaNode(id, roles, directory));
    }
    return this;
  }

  /**
   * Adds lines to a node's server.properties, or to the zoo.cfg of a ZooKeeper server without a
   * broker, from its next format or start.
   */
  public void configure(int id, String... lines) {
    node(id).config.addAll(List.of(lines));
  }

  /** Gives a KRaft node a further listener, and returns its port. */
  public int addListener(int id, String name) {
    int port = FreePorts.free();
    node(id).extraListeners.add(name + "://127.0.0.1:" + port);
    return port;
  }

  /** Gives a KRaft broker a SASL_PLAINTEXT listener with SCRAM-SHA-256, and returns its port. */
  public int addScramListener(int id) {
    int port = addListener(id, "SASL_PLAINTEXT");
    configure(
        id,
        "listener.security.protocol.map=PLAINTEXT:PLAINTEXT,CONTROLLER:PLAINTEXT,SASL_PLAINTEXT:SASL_PLAINTEXT",
        "sasl.enabled.mechanisms=SCRAM-SHA-256",
        "listener.name.sasl_plaintext.scram-sha-256.sasl.jaas.config="
            + ScramLoginModule.class.getName()
            + " required;");
    return port;
  }

  /** Sets the JVM options of the servers that start from now on. */
  public void useJvmOptions(List<String> options) {
    jvmOptions = options;
  }

  /** Allows the log lines that match, in every server. */
  public void allowError(String regex) {
    allowedErrors.add(regex);
    ids(KafkaNode::isRunning).forEach(id -> process(id).expectLogError(regex));
  }

  /** Formats the KRaft nodes that this cluster has not formatted yet. */
  public void format(KafkaServer tool, String... options) {
    kraftLauncher().format(tool, options);
  }

  /** Starts every node that is not running, the controllers first. */
  public void startAll(KafkaServer server) {
    for (boolean controllers : new boolean[] {true, false}) {
      start(
          server,
          ids(node -> !node.isRunning() && node.isController() == controllers).stream()
              .mapToInt(id -> id)
              .toArray());
    }
  }

  /**
   * Starts nodes together. Returns when the brokers among them are unfenced, which takes a quorum,
   * and the controllers respond. In ZooKeeper mode, the first broker to start becomes the
   * controller, so start them one at a time if it matters which.
   */
  public void start(KafkaServer server, int... ids) {
    Concurrently.start(
        IntStream.of(ids).boxed().toList(),
        id -> {
          TestServer process = launcher.start(server, node(id), jvmOptions);
          allowedErrors.forEach(process::expectLogError);
          node(id).process = process;
        });
  }

  /** Shuts a node down cleanly, and returns the time until its process ended. */
  public Duration stop(int id) {
    TestServer process = process(id);
    node(id).process = null;
    return process.stop();
  }

  public void kill(int id) {
    TestServer process = process(id);
    node(id).process = null;
    process.kill();
    if (launcher instanceof KraftNodeLauncher) {
      process.checkLog();
    }
  }

  /** Shuts a node down cleanly, and starts another server in its place. */
  public void swap(int id, KafkaServer server) {
    stop(id);
    start(server, id);
  }

  /**
   * Ends every node. The brokers go first, and are killed once a quorum is no longer certain,
   * because a controlled shutdown would wait for one.
   */
  public void stopAll() {
    ids(node -> node.isRunning() && !node.isController()).forEach(this::stop);
    for (int id : ids(KafkaNode::isRunning)) {
      int running = ids(node -> node.isController() && node.isRunning()).size();
      if (!node(id).isBroker() || 2 * running > ids(node -> node.voter).size()) {
        stop(id);
      } else {
        kill(id);
      }
    }
  }

  public KraftQuorum quorum() {
    return new KraftQuorum(this);
  }

  public TestTopics topics() {
    return new TestTopics(this);
  }

  /** Returns the process of a running node. */
  public TestServer process(int id) {
    return requireNonNull(node(id).process, () -> "node " + id + " is not running");
  }

  public List<Integer> brokers() {
    return ids(KafkaNode::isBroker);
  }

  public List<Integer> controllers() {
    return ids(KafkaNode::isController);
  }

  /** Returns the port of a broker's PLAINTEXT listener. */
  public int port(int id) {
    return node(id).port;
  }

  /** Returns the port of a controller's CONTROLLER listener or ZooKeeper server. */
  public int controllerPort(int id) {
    return node(id).controllerPort;
  }

  /** Returns the addresses for {@code --bootstrap-server}. */
  public String bootstrap() {
    return brokers().stream().map(id -> "127.0.0.1:" + port(id)).collect(Collectors.joining(","));
  }

  /** Returns the addresses for {@code --bootstrap-controller} or {@code zookeeper.connect}. */
  public String bootstrapControllers() {
    return controllers().stream()
        .map(id -> node(id).controllerAddress())
        .collect(Collectors.joining(","));
  }

  /** Returns an admin client of the brokers, which the caller closes. */
  public Admin admin() {
    return Admin.create(Map.of("bootstrap.servers", bootstrap()));
  }

  /** Returns the barrier of the brokers that are running. */
  public EveryBroker everyBroker() {
    return EveryBroker.of(runningPorts());
  }

  List<Integer> runningPorts() {
    return ids(node -> node.isBroker() && node.isRunning()).stream().map(this::port).toList();
  }

  /** Returns the directory with a node's server.properties, its server.log and its logs/. */
  public Path directory(int id) {
    return node(id).directory();
  }

  /**
   * Writes a KRaft node's server.properties, as each format and start does, and returns its path.
   */
  public Path writeConfig(int id) {
    return kraftLauncher().writeConfig(node(id));
  }

  private KraftNodeLauncher kraftLauncher() {
    return (KraftNodeLauncher) launcher;
  }

  Collection<KafkaNode> nodes() {
    return nodes.values();
  }

  List<Integer> ids(Predicate<KafkaNode> filter) {
    return nodes.values().stream().filter(filter).map(node -> node.id).toList();
  }

  private KafkaNode node(int id) {
    return requireNonNull(nodes.get(id), () -> "The cluster has no node " + id);
  }

  /** Kills the nodes that still run. */
  @Override
  public void close() {
    assertAll(ids(KafkaNode::isRunning).stream().map(id -> () -> kill(id)));
  }
}
