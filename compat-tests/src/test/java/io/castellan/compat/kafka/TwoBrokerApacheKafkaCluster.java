package io.castellan.compat.kafka;

import static org.junit.jupiter.api.Assertions.assertEquals;

import io.castellan.compat.client.ZnodeStatusPrinter;
import io.castellan.compat.harness.ApacheCliTool;
import io.castellan.compat.harness.ApacheCliToolRunner;
import io.castellan.compat.harness.ApacheRelease;
import io.castellan.compat.harness.ApacheServerLauncher;
import io.castellan.compat.harness.CliToolResult;
import io.castellan.compat.harness.ServerProcess;
import io.castellan.testing.Await;
import io.castellan.testing.EveryBroker;
import io.castellan.testing.FreePorts;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.apache.kafka.common.config.ConfigResource;

/**
 * Two Apache Kafka brokers, with ids 0 and 1, on one ZooKeeper, together with the tools of their
 * release.
 */
final class TwoBrokerApacheKafkaCluster implements AutoCloseable {
  static final Duration SESSION_TIMEOUT = Duration.ofSeconds(6);
  private static final Duration TIMEOUT = Duration.ofSeconds(60);
  private static final Pattern CONTROLLER = Pattern.compile("\"brokerid\":(\\d)");

  private final ApacheRelease release;
  private final Path directory;
  private final String connect;
  private final int[] ports = {FreePorts.free(), FreePorts.free()};
  private final Map<Integer, ServerProcess> brokers = new HashMap<>();
  private final ApacheCliToolRunner tools;
  private final ApacheCliToolRunner client;

  TwoBrokerApacheKafkaCluster(ApacheRelease release, Path directory, String connect) {
    this.release = release;
    this.directory = directory;
    this.connect = connect;
    this.tools = new ApacheCliToolRunner(release);
    this.client =
        ApacheCliToolRunner.withTestClients(ApacheRelease.ZOOKEEPER_3_6_3).withSharedClassLoader();
  }

  void start(int id) {
    brokers.put(
        id,
        ApacheServerLauncher.kafka(
            release,
            subdirectory("broker-" + id),
            ports[id],
            connect,
            "broker.id=" + id,
            "offsets.topic.replication.factor=2",
            "log.cleaner.dedupe.buffer.size=4194304",
            "zookeeper.session.timeout.ms=" + SESSION_TIMEOUT.toMillis(),
            "controlled.shutdown.retry.backoff.ms=500"));
  }

  String bootstrap() {
    return "127.0.0.1:" + ports[0] + ",127.0.0.1:" + ports[1];
  }

  ServerProcess broker(int id) {
    ServerProcess broker = brokers.get(id);
    if (broker == null) {
      throw new IllegalStateException("broker " + id + " was never started");
    }
    return broker;
  }

  /** Runs a tool against a broker and asserts that it succeeds. */
  String run(int id, ApacheCliTool tool, String options) {
    return runWithInput(id, tool, List.of(), options);
  }

  String runWithInput(int id, ApacheCliTool tool, List<String> input, String options) {
    List<String> arguments =
        new ArrayList<>(
            List.of(
                tool == ApacheCliTool.CONSOLE_PRODUCER ? "--broker-list" : "--bootstrap-server",
                "127.0.0.1:" + ports[id]));
    arguments.addAll(List.of(options.split(" ")));
    CliToolResult run = tools.runWithInput(tool, input, arguments.toArray(new String[0]));
    assertEquals(0, run.exitCode(), run::toString);
    return run.out();
  }

  /** Waits until exactly these brokers are registered in ZooKeeper. */
  void awaitRegistered(Integer... ids) {
    String expected = List.of(ids).toString();
    Await.until(
        "/brokers/ids to be " + expected,
        TIMEOUT,
        () -> znode("/brokers/ids").startsWith(expected + " "));
  }

  /** Waits until the given broker is the controller. */
  void awaitController(int id) {
    Await.until("broker " + id + " to be the controller", TIMEOUT, () -> controller() == id);
  }

  /** Waits until all partitions of a topic have both brokers in their ISR. */
  void awaitInSync(String topic, int partitions) {
    EveryBroker.of(bootstrap())
        .awaitPartitions(
            topic,
            "both brokers in sync",
            all ->
                all.size() == partitions
                    && all.stream().allMatch(each -> each.isrNodes().size() == 2));
  }

  void awaitConfig(int id, String key, String value) {
    EveryBroker.of(List.of(ports[id]))
        .awaitConfig(
            new ConfigResource(ConfigResource.Type.BROKER, Integer.toString(id)), key, value);
  }

  /** Waits until a znode has been deleted. */
  void awaitDeleted(String path) {
    Await.until(path + " to be deleted", TIMEOUT, () -> znode(path).equals("none"));
  }

  int controller() {
    Matcher matcher = CONTROLLER.matcher(znode("/controller"));
    return matcher.find() ? Integer.parseInt(matcher.group(1)) : -1;
  }

  /** Returns the id of the ZooKeeper session that owns the broker's registration. */
  String session(int id) {
    return znode("/brokers/ids/" + id).split(" ", 3)[1];
  }

  /** Reads a znode with {@link ZnodeStatusPrinter} and returns that program's output line. */
  String znode(String path) {
    CliToolResult run =
        client.run(ZnodeStatusPrinter.class.getName(), List.of(connect, path), List.of(), false);
    assertEquals(0, run.exitCode(), run::toString);
    return run.out().strip();
  }

  private Path subdirectory(String name) {
    try {
      return Files.createDirectories(directory.resolve(name));
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  /** Kills any brokers that are still running. A test that passes has already stopped them. */
  @Override
  public void close() {
    brokers.values().stream().filter(ServerProcess::isAlive).forEach(ServerProcess::kill);
    tools.close();
    client.close();
  }
}
