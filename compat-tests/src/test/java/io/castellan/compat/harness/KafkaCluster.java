package io.castellan.compat.harness;

import static java.util.Objects.requireNonNull;
import static org.junit.jupiter.api.Assertions.assertAll;

import io.castellan.testing.Await;
import io.castellan.testing.EveryBroker;
import io.castellan.testing.FreePorts;
import io.castellan.testing.KafkaRequests;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.Function;
import java.util.function.Predicate;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.message.DescribeQuorumResponseData;
import org.apache.kafka.common.message.DescribeQuorumResponseData.PartitionData;
import org.apache.kafka.common.requests.DescribeQuorumRequest;
import org.apache.kafka.common.security.scram.ScramLoginModule;
import org.jspecify.annotations.Nullable;

/**
 * A KRaft cluster of processes on 127.0.0.1. A node keeps its ports, its directories and its
 * server.properties, whichever {@link KafkaServer} runs it.
 *
 * <p>Ending a server of either kind fails the test if it has logged an error that {@link
 * #allowError} does not cover.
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

  /**
   * What Apache Kafka logs as an error in normal operation: a request to a controller that is not
   * active or has no metadata yet, a partition that is added to a topic, and work that is late on a
   * busy machine.
   */
  private static final String APACHE_ROUTINE_ERRORS =
      "ControllerApis .*\\n.*NotControllerException|to exist, but it was missing. Creating|controller event queue overloaded|Exceptionally slow controller event"
          + "|ControllerApis .*DESCRIBE_CLUSTER.*\\n.*There is no finalized MetadataVersion";

  private static final Duration TIMEOUT = Duration.ofSeconds(90);
  private static final Duration REQUEST_TIMEOUT = Duration.ofSeconds(2);

  /** The values of {@code process.roles}. */
  public enum Roles {
    BROKER("broker"),
    CONTROLLER("controller"),
    COMBINED("broker,controller");

    private final String value;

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
  private final Voters voters;
  private final List<String> config;
  private final Map<Integer, Node> nodes = new TreeMap<>();
  private final List<Node> initialVoters = new ArrayList<>();

  private final Set<Integer> paused = new HashSet<>();
  private ServerLogErrorScanner errors = ServerLogErrorScanner.of(APACHE_ROUTINE_ERRORS);
  private List<String> jvmOptions = JavaCommandBuilder.LIGHTWEIGHT_OPTIONS;

  /**
   * Creates a cluster without nodes.
   *
   * @param config further server.properties lines for every node, which override the cluster's own
   */
  public KafkaCluster(Path directory, Voters voters, List<String> config) {
    this.directory = directory;
    this.voters = voters;
    this.config = config;
  }

  /** Adds nodes. The controllers that exist at the first format or start are the initial voters. */
  public KafkaCluster add(Roles roles, int... ids) {
    for (int id : ids) {
      nodes.put(id, new Node(id, roles));
    }
    return this;
  }

  /** Adds lines to one node's server.properties, from its next format or start. */
  public void configure(int id, String... lines) {
    node(id).config.addAll(List.of(lines));
  }

  /** Gives a node a further listener, and returns its port. */
  public int addListener(int id, String name) {
    int port = FreePorts.free();
    node(id).extraListeners.add(name + "://127.0.0.1:" + port);
    return port;
  }

  /** Gives a broker a SASL_PLAINTEXT listener with SCRAM-SHA-256, and returns its port. */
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
    errors = errors.allow(regex);
    ids(node -> node.process != null).forEach(id -> process(id).expectLogError(regex));
  }

  /** Formats the nodes that this cluster has not formatted yet. */
  public void format(KafkaServer tool, String... options) {
    List<List<String>> runs = new ArrayList<>();
    for (Node node : nodes.values()) {
      if (!node.formatted) {
        List<String> arguments =
            new ArrayList<>(
                List.of("format", "-t", CLUSTER_ID, "-c", writeConfig(node.id).toString()));
        if (voters == Voters.DYNAMIC && initialVoters.contains(node)) {
          arguments.add("--initial-controllers");
          arguments.add(joinVoters(v -> v.id + "@" + v.controllerAddress() + ":" + v.directoryId));
        } else if (voters == Voters.DYNAMIC) {
          arguments.add("--no-initial-controllers");
        }
        arguments.addAll(List.of(options));
        runs.add(arguments);
        node.formatted = true;
      }
    }
    tool.storage(runs);
  }

  /** Starts every node that is not running, the controllers first. */
  public void startAll(KafkaServer server) {
    for (boolean controllers : new boolean[] {true, false}) {
      start(
          server,
          ids(node -> node.process == null && node.isController() == controllers).stream()
              .mapToInt(id -> id)
              .toArray());
    }
  }

  /**
   * Starts nodes together. Returns when the brokers among them are unfenced, which takes a quorum,
   * and the controllers respond.
   */
  public void start(KafkaServer server, int... ids) {
    List<CompletableFuture<Void>> starts = new ArrayList<>();
    for (int id : ids) {
      Node node = node(id);
      Path properties = writeConfig(id);
      ReadinessProbe ready =
          node.isBroker()
              ? ReadinessProbe.kafka(node.port)
              : ReadinessProbe.controller(node.controllerPort);
      starts.add(
          CompletableFuture.runAsync(
              () -> {
                node.process =
                    server.start(properties, ready, jvmOptions).withLogErrorCheck(errors);
              },
              start -> new Thread(start, "start-node-" + id).start()));
    }
    CompletableFuture.allOf(starts.toArray(CompletableFuture<?>[]::new)).join();
  }

  /** Shuts a node down cleanly, and returns the time until its process ended. */
  public Duration stop(int id) {
    ServerProcess process = process(id);
    node(id).process = null;
    return process.stop();
  }

  public void kill(int id) {
    ServerProcess process = process(id);
    node(id).process = null;
    process.kill();
    process.checkLog();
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
    ids(node -> node.process != null && !node.isController()).forEach(this::stop);
    for (int id : ids(node -> node.process != null)) {
      if (!node(id).isBroker() || 2 * runningControllers().size() > initialVoters.size()) {
        stop(id);
      } else {
        kill(id);
      }
    }
  }

  /** Waits until the quorum has a leader with a committed record, and returns its id. */
  public int leader() {
    return quorum().leaderId();
  }

  /** Waits until the quorum has a leader with a committed record, and returns the leader's view. */
  public PartitionData quorum() {
    AtomicReference<@Nullable PartitionData> found = new AtomicReference<>();
    Await.until(
        "a leader of the quorum",
        TIMEOUT,
        () -> {
          found.set(
              runningControllers().stream()
                  .flatMap(id -> describeQuorum(id).stream())
                  .max(Comparator.comparingInt(PartitionData::leaderEpoch))
                  .orElse(null));
          return found.get() != null;
        });
    return requireNonNull(found.get());
  }

  /**
   * Waits until every running node has fetched all that the quorum has committed by now. A broker
   * applies it later: see {@link #everyBroker}.
   */
  public void awaitCaughtUp() {
    long committed = quorum().highWatermark();
    for (int id : ids(node -> node.process != null && !paused.contains(node.id))) {
      Await.until(
          "node " + id + " to reach metadata offset " + committed,
          TIMEOUT,
          () -> logEndOffset(id) >= committed);
    }
  }

  /**
   * Makes a running voter the leader, without a restart. The other followers are paused until they
   * miss records that it has, so that only it can win the election that pausing the leader causes.
   */
  public void makeLeader(int id) {
    Await.until(
        "node " + id + " to lead the quorum",
        TIMEOUT,
        () -> {
          int leader = leader();
          if (leader != id) {
            awaitCaughtUp();
            handOver(leader, id);
          }
          return leader() == id;
        });
  }

  private void handOver(int leader, int successor) {
    List<Integer> others = new ArrayList<>(runningControllers());
    others.removeAll(List.of(leader, successor));
    try {
      others.forEach(this::pause);
      // An idle leader appends a NoOp record every 500 ms. The first may still reach a paused
      // follower's socket, in the response to its last fetch.
      for (int append = 0; append < 2; append++) {
        long before = logEndOffset(successor);
        Await.until("a metadata record", TIMEOUT, () -> logEndOffset(successor) > before);
      }
      pause(leader);
      others.forEach(this::resume);
      leader();
    } finally {
      List.copyOf(paused).forEach(this::resume);
    }
  }

  private void pause(int id) {
    process(id).pause();
    paused.add(id);
  }

  private void resume(int id) {
    process(id).resume();
    paused.remove(id);
  }

  private long logEndOffset(int id) {
    PartitionData quorum = quorum();
    return Stream.concat(quorum.currentVoters().stream(), quorum.observers().stream())
        .filter(replica -> replica.replicaId() == id)
        .mapToLong(replica -> replica.logEndOffset())
        .max()
        .orElse(-1);
  }

  /** Returns the node's view of the quorum, if it is the leader and has a high watermark. */
  private Optional<PartitionData> describeQuorum(int id) {
    try {
      return KafkaRequests.send(
              controllerPort(id),
              DescribeQuorumRequest.singletonRequest(new TopicPartition("__cluster_metadata", 0)),
              2,
              DescribeQuorumResponseData.class,
              REQUEST_TIMEOUT)
          .topics()
          .stream()
          .flatMap(topic -> topic.partitions().stream())
          .filter(quorum -> quorum.errorCode() == 0 && quorum.highWatermark() > 0)
          .findFirst();
    } catch (IOException unreachable) {
      return Optional.empty();
    }
  }

  /** Returns the process of a running node. */
  public ServerProcess process(int id) {
    return requireNonNull(node(id).process, () -> "node " + id + " is not running");
  }

  public List<Integer> brokers() {
    return ids(Node::isBroker);
  }

  public List<Integer> controllers() {
    return ids(Node::isController);
  }

  /** Returns the port of a broker's PLAINTEXT listener. */
  public int port(int id) {
    return node(id).port;
  }

  /** Returns the port of a controller's CONTROLLER listener. */
  public int controllerPort(int id) {
    return node(id).controllerPort;
  }

  /** Returns the addresses for {@code --bootstrap-server}. */
  public String bootstrap() {
    return brokers().stream().map(id -> "127.0.0.1:" + port(id)).collect(Collectors.joining(","));
  }

  /** Returns the addresses for {@code --bootstrap-controller}. */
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
    return EveryBroker.of(
        ids(node -> node.isBroker() && node.process != null).stream().map(this::port).toList());
  }

  /** Returns the directory with a node's server.properties, its server.log and its logs/. */
  public Path directory(int id) {
    return SingleBrokerClusterProcesses.subdirectory(directory, "node-" + id);
  }

  /** Writes a node's server.properties, as each format and start does, and returns its path. */
  public Path writeConfig(int id) {
    if (initialVoters.isEmpty()) {
      controllers().forEach(controller -> initialVoters.add(node(controller)));
    }
    Node node = node(id);
    List<String> listeners = new ArrayList<>();
    if (node.isBroker()) {
      listeners.add("PLAINTEXT://127.0.0.1:" + node.port);
    }
    if (node.isController()) {
      listeners.add("CONTROLLER://" + node.controllerAddress());
    }
    listeners.addAll(node.extraListeners);
    int replicas = Math.max(1, Math.min(3, brokers().size()));
    List<String> lines =
        new ArrayList<>(
            List.of(
                "process.roles=" + node.roles.value,
                "node.id=" + id,
                voters == Voters.STATIC
                    ? "controller.quorum.voters="
                        + joinVoters(voter -> voter.id + "@" + voter.controllerAddress())
                    : "controller.quorum.bootstrap.servers=" + joinVoters(Node::controllerAddress),
                "listeners=" + String.join(",", listeners),
                "controller.listener.names=CONTROLLER",
                "log.dirs=" + directory(id).resolve("logs"),
                "offsets.topic.replication.factor=" + replicas,
                "transaction.state.log.replication.factor=" + replicas,
                "transaction.state.log.min.isr=" + (replicas + 1) / 2));
    lines.addAll(config);
    lines.addAll(node.config);
    return ApacheServerLauncher.write(directory(id).resolve("server.properties"), lines);
  }

  private String joinVoters(Function<Node, String> format) {
    return initialVoters.stream().map(format).collect(Collectors.joining(","));
  }

  private List<Integer> runningControllers() {
    return ids(node -> node.isController() && node.process != null && !paused.contains(node.id));
  }

  private List<Integer> ids(Predicate<Node> filter) {
    return nodes.values().stream().filter(filter).map(node -> node.id).toList();
  }

  private Node node(int id) {
    return requireNonNull(nodes.get(id), () -> "The cluster has no node " + id);
  }

  /** Kills the nodes that still run. */
  @Override
  public void close() {
    assertAll(ids(node -> node.process != null).stream().map(id -> () -> kill(id)));
  }

  private static final class Node {
    final int id;
    final Roles roles;
    final int port = FreePorts.free();
    final int controllerPort = FreePorts.free();
    final Uuid directoryId = Uuid.randomUuid();
    final List<String> config = new ArrayList<>();
    final List<String> extraListeners = new ArrayList<>();
    boolean formatted;
    @Nullable ServerProcess process;

    Node(int id, Roles roles) {
      this.id = id;
      this.roles = roles;
    }

    boolean isBroker() {
      return roles != Roles.CONTROLLER;
    }

    boolean isController() {
      return roles != Roles.BROKER;
    }

    String controllerAddress() {
      return "127.0.0.1:" + controllerPort;
    }
  }
}
