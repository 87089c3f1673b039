package io.castellan.server;

import static java.util.Objects.requireNonNull;

import io.castellan.server.config.kraft.KraftConfig;
import io.castellan.server.tool.storagetool.StorageTool;
import io.castellan.testing.EveryBroker;
import io.castellan.testing.FreePorts;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.PrintStream;
import java.io.Writer;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Properties;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.stream.Collectors;
import org.apache.kafka.clients.admin.Admin;

/** Nodes with KRaft-style configs in this JVM, on free loopback ports. */
final class KraftTestCluster implements AutoCloseable {
  static final String COMBINED = "broker,controller";

  private final Path directory;
  private final Map<Integer, Integer> controllerPorts = new HashMap<>();
  private final Map<Integer, Integer> brokerPorts = new HashMap<>();
  private final Map<Integer, Map<String, String>> configs = new HashMap<>();
  private final Map<Integer, Node> running = new ConcurrentHashMap<>();
  private final ExecutorService starters = Executors.newCachedThreadPool();

  KraftTestCluster(Path directory, int... voterIds) {
    this.directory = directory;
    for (int id : voterIds) {
      controllerPorts.put(id, FreePorts.free());
    }
  }

  /** Defines a node, and returns its config for further changes. */
  Map<String, String> define(int id, String roles, Map<String, String> extra) {
    List<String> listeners = new ArrayList<>();
    if (roles.contains("broker")) {
      brokerPorts.put(id, FreePorts.free());
      listeners.add("PLAINTEXT://127.0.0.1:" + brokerPorts.get(id));
    }
    if (roles.contains("controller")) {
      listeners.add("CONTROLLER://127.0.0.1:" + controllerPort(id));
    }
    Map<String, String> config = new HashMap<>();
    config.put("process.roles", roles);
    config.put("node.id", Integer.toString(id));
    config.put("listeners", String.join(",", listeners));
    config.put("controller.listener.names", "CONTROLLER");
    config.put(
        "controller.quorum.voters",
        controllerPorts.entrySet().stream()
            .map(voter -> voter.getKey() + "@127.0.0.1:" + voter.getValue())
            .collect(Collectors.joining(",")));
    config.put("log.dirs", logDir(id).toString());
    config.put("controlled.shutdown.enable", "false");
    config.put(KraftConfig.QUORUM_TYPE, "zookeeper");
    config.putAll(extra);
    configs.put(id, config);
    return config;
  }

  Path logDir(int id) {
    return directory.resolve("node" + id);
  }

  int controllerPort(int id) {
    return requireNonNull(controllerPorts.get(id));
  }

  /** Runs {@code kafka-storage.sh format} for a node. */
  void format(int id, String... options) throws IOException {
    Path file = directory.resolve(id + ".properties");
    Properties properties = new Properties();
    properties.putAll(requireNonNull(configs.get(id)));
    try (Writer writer = Files.newBufferedWriter(file)) {
      properties.store(writer, null);
    }
    List<String> arguments = new ArrayList<>(List.of("format", "-c", file.toString()));
    arguments.addAll(List.of(options));
    ByteArrayOutputStream output = new ByteArrayOutputStream();
    PrintStream stream = new PrintStream(output, true, StandardCharsets.UTF_8);
    if (StorageTool.run(arguments, stream, stream) != 0) {
      throw new AssertionError(output.toString(StandardCharsets.UTF_8));
    }
  }

  /**
   * Starts the given nodes in parallel and waits for them. If a node fails to start, its exception
   * is rethrown.
   */
  void start(int... ids) throws Exception {
    List<Future<?>> starts = new ArrayList<>();
    for (int id : ids) {
      KraftConfig config = KraftConfig.of(requireNonNull(configs.get(id)));
      starts.add(starters.submit(() -> running.put(id, Node.start(config))));
    }
    for (Future<?> start : starts) {
      try {
        start.get();
      } catch (ExecutionException e) {
        throw e.getCause() instanceof Exception cause ? cause : e;
      }
    }
  }

  Node node(int id) {
    return requireNonNull(running.get(id));
  }

  void stop(int id) {
    requireNonNull(running.remove(id)).close();
  }

  void kill(int id) {
    requireNonNull(running.remove(id)).kill();
  }

  /** Returns the listeners of the running brokers. */
  String bootstrapServers() {
    return running.keySet().stream()
        .filter(brokerPorts::containsKey)
        .map(id -> "127.0.0.1:" + brokerPorts.get(id))
        .collect(Collectors.joining(","));
  }

  /** Returns the barrier for the brokers that are running. */
  EveryBroker everyBroker() {
    return EveryBroker.of(bootstrapServers());
  }

  Admin admin() {
    return Admin.create(Map.of("bootstrap.servers", bootstrapServers()));
  }

  @Override
  public void close() {
    starters.shutdownNow();
    // Kill the nodes. In a clean shutdown, the last nodes would wait for a quorum that no longer
    // exists.
    running.values().forEach(Node::kill);
  }
}
