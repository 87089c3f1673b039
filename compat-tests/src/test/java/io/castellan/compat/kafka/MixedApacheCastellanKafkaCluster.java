package io.castellan.compat.kafka;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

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
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.IntStream;

/**
 * A test cluster of Castellan and Apache Kafka brokers on one ZooKeeper, with helpers that run
 * Kafka's tools against it.
 */
final class MixedApacheCastellanKafkaCluster implements AutoCloseable {
  private static final Duration TIMEOUT = Duration.ofSeconds(60);

  /** The opcode of ZooKeeper's exists request. */
  private static final int EXISTS = 3;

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
    List<String> all = new ArrayList<>(brokerConfig);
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
    if (run.exitCode() != 0) {
      // Not an assertion, so that a wait goes on while a broker has yet to learn of a new topic.
      throw new IllegalStateException(run.toString());
    }
    return run.out();
  }

  /**
   * Waits until {@code kafka-topics --describe}, run against the given broker, prints the expected
   * text.
   *
   * @param expectedLines the text that each partition's line must contain, in partition order
   */
  void awaitDescribed(int id, String topic, String... expectedLines) {
    Await.until(
        "broker " + id + " to describe " + topic + " as " + List.of(expectedLines),
        TIMEOUT,
        () -> {
          List<String> found =
              run(id, ApacheCliTool.TOPICS, "--describe --topic " + topic)
                  .lines()
                  .filter(line -> line.contains("Leader:"))
                  .map(line -> Pattern.compile("\\s+").matcher(line).replaceAll(" "))
                  .toList();
          if (found.size() != expectedLines.length) {
            throw new IllegalStateException(found.toString());
          }
          for (int i = 0; i < expectedLines.length; i++) {
            if (!(found.get(i) + " ").contains(expectedLines[i] + " ")) {
              throw new IllegalStateException(found.toString());
            }
          }
          return true;
        });
  }

  /** Creates a topic with a replica on every broker and leaders assigned round-robin. */
  void createFullyReplicatedTopic(String topic, int partitions) {
    List<Integer> ids = List.copyOf(ports.keySet());
    String assignment =
        IntStream.range(0, partitions)
            .mapToObj(
                partition ->
                    IntStream.range(0, ids.size())
                        .mapToObj(i -> Integer.toString(ids.get((partition + i) % ids.size())))
                        .collect(Collectors.joining(":")))
            .collect(Collectors.joining(","));
    run(
        ids.get(0),
        ApacheCliTool.TOPICS,
        "--create --topic " + topic + " --replica-assignment " + assignment);
  }

  /** Returns the leader of the topic's first partition. */
  int leader(String topic) {
    String found = describe(topic);
    Matcher leader = Pattern.compile("Leader: (\\d+)").matcher(found);
    assertTrue(leader.find(), found);
    return Integer.parseInt(leader.group(1));
  }

  /** Describes the topic through the first live broker. */
  private String describe(String topic) {
    int id =
        brokers.entrySet().stream()
            .filter(broker -> broker.getValue().isAlive())
            .map(Map.Entry::getKey)
            .findFirst()
            .orElseThrow();
    return run(id, ApacheCliTool.TOPICS, "--describe --topic " + topic);
  }

  /** Waits until each partition of the topic has an ISR of the given size. */
  void awaitInSync(String topic, int replicas, int partitions) {
    Pattern full = Pattern.compile("Isr: \\d+(,\\d+){" + (replicas - 1) + "}\\b(?!,)");
    Await.until(
        replicas + " replicas of " + topic + " to be in sync",
        TIMEOUT,
        () -> {
          String found = describe(topic);
          if (full.matcher(found).results().count() != partitions) {
            throw new IllegalStateException(found);
          }
          return true;
        });
  }

  /** Waits until the broker leads a partition of the topic and is its only ISR member. */
  void awaitOnlyIsrMember(String topic, int id) {
    Pattern alone = Pattern.compile("Leader: " + id + "\\s.*Isr: " + id + "\\b(?!,)");
    Await.until(
        "broker " + id + " to be the only ISR member",
        TIMEOUT,
        () -> {
          String found = describe(topic);
          if (!alone.matcher(found).find()) {
            throw new IllegalStateException(found);
          }
          return true;
        });
  }

  /** Kills any brokers that are still running. A test that passes has already stopped them. */
  @Override
  public void close() {
    brokers.values().stream().filter(ServerProcess::isAlive).forEach(ServerProcess::kill);
    tools.close();
  }
}
