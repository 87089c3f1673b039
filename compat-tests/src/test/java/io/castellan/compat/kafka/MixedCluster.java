package io.castellan.compat.kafka;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.castellan.compat.harness.CastellanProcess;
import io.castellan.compat.harness.Ports;
import io.castellan.compat.harness.ServerProcess;
import io.castellan.compat.harness.StockRelease;
import io.castellan.compat.harness.StockServers;
import io.castellan.compat.harness.StockTool;
import io.castellan.compat.harness.ToolRun;
import io.castellan.compat.harness.ToolRunner;
import io.castellan.compat.harness.Waiting;
import io.castellan.compat.raw.Ops;
import io.castellan.compat.raw.RawSession;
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
final class MixedCluster implements AutoCloseable {
  private static final Duration LIMIT = Duration.ofSeconds(60);

  /** The opcode of ZooKeeper's exists request. */
  private static final int EXISTS = 3;

  private final Path directory;
  private final String connect;
  private final List<String> lines;
  private final ToolRunner tools;
  private final Map<Integer, Integer> ports = new TreeMap<>();
  private final Map<Integer, ServerProcess> brokers = new TreeMap<>();

  /**
   * Creates the cluster without starting a broker.
   *
   * @param connect the ZooKeeper connect string
   * @param lines the server.properties lines for every broker
   * @param tools the release whose tools are used
   */
  MixedCluster(Path directory, String connect, List<String> lines, StockRelease tools) {
    this.directory = directory;
    this.connect = connect;
    this.lines = lines;
    this.tools = new ToolRunner(tools);
  }

  /**
   * Starts a Castellan broker on its existing directory. The broker itself waits for the
   * registration of a killed Apache broker to expire.
   */
  ServerProcess startOurs(int id, String... more) {
    return started(
        id, CastellanProcess.kafka(directory(id), port(id), connect, settings(id, more)));
  }

  /** Starts an Apache Kafka broker on its existing directory. */
  ServerProcess startStock(int id, StockRelease release, String... more) {
    awaitUnregistered(id);
    return started(
        id, StockServers.kafka(release, directory(id), port(id), connect, settings(id, more)));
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
    Waiting.until(
        "broker " + id + " to be unregistered",
        LIMIT,
        () -> {
          try (RawSession session = RawSession.open(port)) {
            boolean forgotten =
                session.ask(Ops.read(EXISTS, "/brokers/ids/" + id, false)).answers().get(0).error()
                    != 0;
            session.ask(Ops.closeSession());
            return forgotten;
          }
        });
  }

  private ServerProcess started(int id, ServerProcess broker) {
    brokers.put(id, broker);
    return broker;
  }

  private String[] settings(int id, String... more) {
    List<String> all = new ArrayList<>(lines);
    all.add("broker.id=" + id);
    all.addAll(List.of(more));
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
    return ports.computeIfAbsent(id, unused -> Ports.free());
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
  String run(int id, StockTool tool, String options) {
    return run(id, tool, List.of(), options);
  }

  /** Runs a tool from 2.7 or older directly against ZooKeeper and asserts that it succeeds. */
  String runOnZooKeeper(StockTool tool, String options) {
    List<String> words = new ArrayList<>(List.of("--zookeeper", connect));
    words.addAll(List.of(options.split(" ")));
    ToolRun run = tools.run(tool, words.toArray(new String[0]));
    assertEquals(0, run.exitCode(), run::toString);
    return run.out();
  }

  /**
   * Runs a tool against a broker with the given lines on its standard input, and asserts that it
   * succeeds.
   */
  String run(int id, StockTool tool, List<String> input, String options) {
    List<String> words = new ArrayList<>(List.of("--bootstrap-server", "127.0.0.1:" + port(id)));
    words.addAll(List.of(options.split(" ")));
    ToolRun run = tools.runWithInput(tool, input, words.toArray(new String[0]));
    assertEquals(0, run.exitCode(), run::toString);
    return run.out();
  }

  /**
   * Waits until a broker's description of the topic matches.
   *
   * @param lines the text that each partition's line must contain, in partition order
   */
  void awaitDescribed(int id, String topic, String... lines) {
    Waiting.until(
        "broker " + id + " to describe " + topic + " as " + List.of(lines),
        LIMIT,
        () -> {
          List<String> found =
              run(id, StockTool.TOPICS, "--describe --topic " + topic)
                  .lines()
                  .filter(line -> line.contains("Leader:"))
                  .map(line -> Pattern.compile("\\s+").matcher(line).replaceAll(" "))
                  .toList();
          if (found.size() != lines.length) {
            throw new IllegalStateException(found.toString());
          }
          for (int i = 0; i < lines.length; i++) {
            if (!(found.get(i) + " ").contains(lines[i] + " ")) {
              throw new IllegalStateException(found.toString());
            }
          }
          return true;
        });
  }

  /** Creates a topic with a replica on every broker and leaders assigned round-robin. */
  void createSpread(String topic, int partitions) {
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
        StockTool.TOPICS,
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
    return run(id, StockTool.TOPICS, "--describe --topic " + topic);
  }

  /** Waits until each partition of the topic has an ISR of the given size. */
  void awaitInSync(String topic, int replicas, int partitions) {
    Pattern full = Pattern.compile("Isr: \\d+(,\\d+){" + (replicas - 1) + "}\\b(?!,)");
    Waiting.until(
        replicas + " replicas of " + topic + " to be in sync",
        LIMIT,
        () -> {
          String found = describe(topic);
          if (full.matcher(found).results().count() != partitions) {
            throw new IllegalStateException(found);
          }
          return true;
        });
  }

  /** Waits until the broker leads a partition of the topic and is its only ISR member. */
  void awaitAloneInSync(String topic, int id) {
    Pattern alone = Pattern.compile("Leader: " + id + "\\s.*Isr: " + id + "\\b(?!,)");
    Waiting.until(
        "broker " + id + " to be the only ISR member",
        LIMIT,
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
