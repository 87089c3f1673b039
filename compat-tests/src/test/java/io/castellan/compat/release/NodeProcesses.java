package io.castellan.compat.release;

import static java.util.Objects.requireNonNull;
import static java.util.stream.Collectors.joining;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.params.provider.Arguments.arguments;

import io.castellan.compat.harness.CastellanLauncher;
import io.castellan.compat.harness.CliToolResult;
import io.castellan.compat.harness.Concurrently;
import io.castellan.compat.harness.JavaCommandBuilder;
import io.castellan.compat.harness.KafkaCluster;
import io.castellan.compat.harness.KafkaServer;
import io.castellan.compat.harness.ReadinessProbe;
import io.castellan.compat.harness.ReleasedCastellanBuild;
import io.castellan.compat.harness.TestServer;
import io.castellan.testing.FreePorts;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.concurrent.ConcurrentHashMap;
import java.util.stream.Stream;

/**
 * Nodes 1, 2, 3 and so on, each with a directory and a server.properties that any server can run.
 */
final class NodeProcesses implements AutoCloseable {
  static final List<Integer> THREE = List.of(1, 2, 3);

  /** Starts a server on a server.properties. */
  interface Launcher {
    TestServer start(Path properties, ReadinessProbe ready);
  }

  private final Path directory;
  private final Map<Integer, Integer> ports = new TreeMap<>();
  private final Map<Integer, Integer> controllerPorts = new TreeMap<>();
  private final Map<Integer, TestServer> running = new ConcurrentHashMap<>();

  NodeProcesses(Path directory) {
    this.directory = directory;
  }

  static Launcher launcher(KafkaServer server) {
    return (properties, ready) ->
        server.start(properties, ready, JavaCommandBuilder.LIGHTWEIGHT_OPTIONS);
  }

  static Launcher launcher(ReleasedCastellanBuild release) {
    return (properties, ready) ->
        release.start(
            properties.resolveSibling(""),
            ready,
            List.of("--server-properties", properties.toString()));
  }

  /** Makes a release start a castellan-1 cluster, which only 0.2 does in an empty directory. */
  static void formatEnsemble(ReleasedCastellanBuild release, Path logs, int id) throws IOException {
    if (release != ReleasedCastellanBuild.SECOND) {
      Files.write(
          Files.createDirectories(logs).resolve("meta.properties"),
          List.of("version=castellan-1", "node.id=" + id, "cluster.id=ensemble"));
    }
  }

  /** Writes a broker's config, with an authorizer that lets the tests do everything. */
  void configure(int id, String... lines) throws IOException {
    List<String> config = new ArrayList<>(KafkaCluster.LIGHTWEIGHT_CONFIG);
    config.addAll(
        List.of(
            "log.dirs=" + logs(id),
            "authorizer.class.name=kafka.security.authorizer.AclAuthorizer",
            "super.users=User:ANONYMOUS",
            "min.insync.replicas=2"));
    config.addAll(List.of(lines));
    Files.createDirectories(logs(id));
    Files.write(properties(id), config);
  }

  /** Writes a config with {@code process.roles}. The first three nodes are the voters. */
  void configureWithRoles(int id) throws IOException {
    boolean voter = THREE.contains(id);
    configure(
        id,
        "process.roles=" + (voter ? "broker,controller" : "broker"),
        "node.id=" + id,
        "controller.quorum.voters=" + voters(),
        "controller.listener.names=CONTROLLER",
        "listeners=" + listener(id) + (voter ? ",CONTROLLER://" + controllerAddress(id) : ""));
  }

  Path properties(int id) {
    return directory.resolve("node" + id + "/server.properties");
  }

  Path logs(int id) {
    return properties(id).resolveSibling("logs");
  }

  String listener(int id) {
    return "PLAINTEXT://127.0.0.1:" + port(id);
  }

  String bootstrap() {
    return THREE.stream().map(id -> "127.0.0.1:" + port(id)).collect(joining(","));
  }

  String voters() {
    return THREE.stream().map(id -> id + "@" + controllerAddress(id)).collect(joining(","));
  }

  private int port(int id) {
    return ports.computeIfAbsent(id, _ -> FreePorts.free());
  }

  private String controllerAddress(int id) {
    return "127.0.0.1:" + controllerPorts.computeIfAbsent(id, _ -> FreePorts.free());
  }

  /** Starts nodes together, because each waits for a quorum. */
  void start(Launcher launcher, List<Integer> ids) {
    ids.forEach(this::port);
    Concurrently.start(
        ids, id -> running.put(id, launcher.start(properties(id), ReadinessProbe.kafka(port(id)))));
  }

  void stop(int id) {
    requireNonNull(running.remove(id)).stop();
  }

  /** Stops the three voters. The last is killed, because it would wait for a quorum. */
  void stopVoters() {
    stop(1);
    stop(2);
    requireNonNull(running.remove(3)).kill();
  }

  /** Runs {@code castellan migrate} for one node, as on its own machine. */
  void migrate(int id, String... options) {
    List<String> arguments =
        new ArrayList<>(List.of("migrate", "--server-properties", properties(id).toString()));
    arguments.addAll(List.of(options));
    CliToolResult run = CastellanLauncher.tool(arguments.toArray(String[]::new));
    assertEquals(0, run.exitCode(), run::toString);
  }

  /** Returns the logs that a server has set aside or marked for deletion. */
  List<Path> discardedLogs() throws IOException {
    try (Stream<Path> files = Files.walk(directory, 3)) {
      return files.filter(path -> path.toString().matches(".*-(stray|delete)")).toList();
    }
  }

  @Override
  public void close() {
    running.values().forEach(TestServer::kill);
  }
}
