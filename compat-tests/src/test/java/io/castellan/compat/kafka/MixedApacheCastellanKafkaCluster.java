package io.castellan.compat.kafka;

import static org.junit.jupiter.api.Assertions.assertEquals;

import io.castellan.compat.harness.ApacheCliTool;
import io.castellan.compat.harness.ApacheCliToolRunner;
import io.castellan.compat.harness.ApacheRelease;
import io.castellan.compat.harness.ApacheServerLauncher;
import io.castellan.compat.harness.CastellanProcessLauncher;
import io.castellan.compat.harness.CliToolResult;
import io.castellan.compat.harness.ServerProcess;
import io.castellan.compat.raw.RawZkRequestFactory;
import io.castellan.compat.raw.RawZkSession;
import io.castellan.testing.Await;
import io.castellan.testing.EveryBroker;
import io.castellan.testing.FreePorts;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.apache.kafka.clients.admin.NewTopic;
import org.apache.kafka.common.message.MetadataResponseData.MetadataResponsePartition;

/**
 * A test cluster of Castellan and Apache Kafka brokers on one ZooKeeper, with helpers that run
 * Kafka's tools against it.
 */
final class MixedApacheCastellanKafkaCluster implements AutoCloseable {
  private static final Duration TIMEOUT = Duration.ofSeconds(60);

  /** The opcode of ZooKeeper's exists request. */
  private static final int EXISTS = 3;

  /** Defaults that save memory, and the time for which the last broker tries to hand over. */
  private static final List<String> LIGHTWEIGHT_CONFIG =
      List.of("log.cleaner.dedupe.buffer.size=4194304", "controlled.shutdown.retry.backoff.ms=500");

  private final Path directory;
  private final String connect;
  private final List<String> brokerConfig;
  private final ApacheCliToolRunner tools;
  private final Map<Integer, Integer> ports = new TreeMap<>();
  private final Map<Integer, ServerProcess> brokers = new TreeMap<>();

  /**
   * Creates the cluster without starting a broker.
   *
   * @param connect the ZooKeeper connect string
   * @param brokerConfig the server.properties lines for every broker
   * @param toolsRelease the release whose tools are used
   */
  MixedApacheCastellanKafkaCluster(
      Path directory, String connect, List<String> brokerConfig, ApacheRelease toolsRelease) {
    this.directory = directory;
    this.connect = connect;
    this.brokerConfig = brokerConfig;
    this.tools = new ApacheCliToolRunner(toolsRelease);
  }

  /**
   * Starts a Castellan broker on its existing directory. If a killed Apache broker is still
   * registered in ZooKeeper with the same id, the Castellan broker waits for that registration to
   * expire.
   */
  ServerProcess startCastellan(int id, String... extraConfig) {
    return register(
        id,
        CastellanProcessLauncher.kafka(
            directory(id), port(id), connect, configFor(id, extraConfig)));
  }

  /** Starts an Apache Kafka broker, reusing any data already stored for that broker id. */
  ServerProcess startApache(int id, ApacheRelease release, String... extraConfig) {
    awaitUnregistered(id);
    return register(
        id,
        ApacheServerLauncher.kafka(
            release, directory(id), port(id), connect, configFor(id, extraConfig)));
  }

  /**
   * Waits until a killed broker's registration has expired, because its id cannot be reused before
   * then.
   */
  private void awaitUnregistered(int id) {
    awaitUnregistered(Integer.parseInt(connect.substring(connect.lastIndexOf(':') + 1)), id);
  }

  /** Waits until the broker id is no longer registered in the ZooKeeper on the given port. */
  static void awaitUnregistered(int port, int id) {
    Await.until(
        "broker " + id + " to be unregistered",
        TIMEOUT,
        () -> {
          try (RawZkSession session = RawZkSession.open(port)) {
            boolean unregistered =
                session
                        .exchange(RawZkRequestFactory.read(EXISTS, "/brokers/ids/" + id, false))
                        .responses()
                        .get(0)
                        .error()
                    != 0;
            session.exchange(RawZkRequestFactory.closeSession());
            return unregistered;
          }
        });
  }

  private ServerProcess register(int id, ServerProcess broker) {
    brokers.put(id, broker);
    return broker;
  }

  private String[] configFor(int id, String... extraConfig) {
    List<String> all = new ArrayList<>(LIGHTWEIGHT_CONFIG);
    all.addAll(brokerConfig);
    all.add("broker.id=" + id);
    all.addAll(List.of(extraConfig));
    return all.toArray(new String[0]);
  }

  /** Returns the most recently started broker with this id. */
  ServerProcess broker(int id) {
    ServerProcess broker = brokers.get(id);
    if (broker == null) {
      throw new IllegalStateException("broker " + id + " was never started");
    }
    return broker;
  }

  int port(int id) {
    return ports.computeIfAbsent(id, unused -> FreePorts.free());
  }

  /** Returns the bootstrap servers of all brokers that have been started. */
  String bootstrap() {
    return ports.values().stream()
        .map(port -> "127.0.0.1:" + port)
        .collect(Collectors.joining(","));
  }

  /** Returns a broker's data directory. */
  Path directory(int id) {
    try {
      return Files.createDirectories(directory.resolve("broker-" + id));
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  /**
   * Runs a tool against a broker and asserts that it succeeds. The options are separated by spaces,
   * without quoting.
   */
  String run(int id, ApacheCliTool tool, String options) {
    return run(id, tool, List.of(), options);
  }

  /** Runs a tool from 2.7 or older directly against ZooKeeper and asserts that it succeeds. */
  String runOnZooKeeper(ApacheCliTool tool, String options) {
    List<String> arguments = new ArrayList<>(List.of("--zookeeper", connect));
    arguments.addAll(List.of(options.split(" ")));
    CliToolResult run = tools.run(tool, arguments.toArray(new String[0]));
    assertEquals(0, run.exitCode(), run::toString);
    return run.out();
  }

  /**
   * Runs a tool against a broker with the given lines on its standard input, and asserts that it
   * succeeds.
   */
  String run(int id, ApacheCliTool tool, List<String> input, String options) {
    List<String> arguments =
        new ArrayList<>(List.of("--bootstrap-server", "127.0.0.1:" + port(id)));
    arguments.addAll(List.of(options.split(" ")));
    CliToolResult run = tools.runWithInput(tool, input, arguments.toArray(new String[0]));
    assertEquals(0, run.exitCode(), run::toString);
    return run.out();
  }

  /** Returns the barrier of the brokers that are running. */
  EveryBroker everyBroker() {
    return EveryBroker.of(runningPorts());
  }

  private List<Integer> runningPorts() {
    return brokers.keySet().stream().filter(id -> broker(id).isAlive()).map(this::port).toList();
  }

  /**
   * Waits until a broker describes the topic as expected.
   *
   * @param expected for each partition in order, part of a line such as {@code Leader: 1 Replicas:
   *     1,2 Isr: 2,1}
   */
  void awaitDescribed(int id, String topic, String... expected) {
    EveryBroker.of(List.of(port(id)))
        .awaitPartitions(
            topic,
            List.of(expected).toString(),
            all ->
                all.size() == expected.length
                    && all.stream()
                        .allMatch(
                            each ->
                                describe(each).contains(expected[each.partitionIndex()] + " ")));
  }

  private static String describe(MetadataResponsePartition partition) {
    return "Leader: %d Replicas: %s Isr: %s "
        .formatted(
            partition.leaderId(), join(partition.replicaNodes()), join(partition.isrNodes()));
  }

  private static String join(List<Integer> ids) {
    return ids.stream().map(String::valueOf).collect(Collectors.joining(","));
  }

  /**
   * Creates a topic with these replicas for each partition, and waits until every broker has it.
   */
  void createTopic(String topic, List<List<Integer>> assignment) {
    Map<Integer, List<Integer>> replicas = new TreeMap<>();
    assignment.forEach(ids -> replicas.put(replicas.size(), ids));
    everyBroker().awaitBrokers(runningPorts().size());
    KafkaTestSetupClient.admin(
        bootstrap(), admin -> admin.createTopics(List.of(new NewTopic(topic, replicas))).all());
    everyBroker().awaitTopic(topic);
  }

  void deleteTopics(String... topics) {
    KafkaTestSetupClient.admin(bootstrap(), admin -> admin.deleteTopics(List.of(topics)).all());
    List.of(topics).forEach(everyBroker()::awaitNoTopic);
  }

  /** Creates a topic with a replica on every broker and leaders assigned round-robin. */
  void createFullyReplicatedTopic(String topic, int partitions) {
    List<Integer> ids = List.copyOf(ports.keySet());
    createTopic(
        topic,
        IntStream.range(0, partitions)
            .mapToObj(
                partition ->
                    IntStream.range(0, ids.size())
                        .mapToObj(i -> ids.get((partition + i) % ids.size()))
                        .toList())
            .toList());
  }

  /** Returns the leader of the topic's first partition. */
  int leader(String topic) {
    AtomicInteger leader = new AtomicInteger();
    everyBroker()
        .awaitPartitions(
            topic,
            "a leader",
            all -> {
              leader.set(all.get(0).leaderId());
              return leader.get() >= 0;
            });
    return leader.get();
  }

  /** Waits until every broker reports an ISR of the given size for each partition of the topic. */
  void awaitInSync(String topic, int replicas, int partitions) {
    everyBroker()
        .awaitPartitions(
            topic,
            replicas + " replicas in sync",
            all ->
                all.size() == partitions
                    && all.stream().allMatch(each -> each.isrNodes().size() == replicas));
  }

  /**
   * Waits until the broker leads a partition of the topic and is its only ISR member. Only the
   * first running broker is asked, because another may be cut off from the controller.
   */
  void awaitOnlyIsrMember(String topic, int id) {
    EveryBroker.of(runningPorts().subList(0, 1))
        .awaitPartitions(
            topic,
            "only broker " + id + " in an ISR",
            all ->
                all.stream()
                    .anyMatch(
                        each -> each.leaderId() == id && each.isrNodes().equals(List.of(id))));
  }

  /** Kills any brokers that are still running. A test that passes has already stopped them. */
  @Override
  public void close() {
    brokers.values().stream().filter(ServerProcess::isAlive).forEach(ServerProcess::kill);
    tools.close();
  }
}
