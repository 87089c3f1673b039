package io.castellan.compat.kafka;

import io.castellan.compat.harness.ApacheRelease;
import io.castellan.compat.harness.ApacheServerLauncher;
import io.castellan.compat.harness.ReadinessProbe;
import io.castellan.compat.harness.TestServer;
import io.castellan.testing.FreePorts;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Collectors;

/** A cluster of distributed Kafka Connect workers, with a client for their REST API. */
final class KafkaConnectTestCluster implements AutoCloseable {
  /** The config of both standalone and distributed workers. */
  private static final List<String> COMMON_CONFIG =
      List.of(
          "key.converter=org.apache.kafka.connect.storage.StringConverter",
          "value.converter=org.apache.kafka.connect.storage.StringConverter",
          "offset.flush.interval.ms=500");

  private static final List<String> DISTRIBUTED_CONFIG =
      List.of(
          "group.id=connect",
          "config.storage.topic=connect-configs",
          "config.storage.replication.factor=1",
          "offset.storage.topic=connect-offsets",
          "offset.storage.replication.factor=1",
          "offset.storage.partitions=3",
          "status.storage.topic=connect-status",
          "status.storage.replication.factor=1",
          "status.storage.partitions=1",
          // Enable exactly-once source connectors, which write in transactions (Kafka 3.3 and
          // later).
          "exactly.once.source.support=enabled",
          // A short session timeout lets the Connect cluster detect a dead worker quickly.
          "session.timeout.ms=6000",
          "heartbeat.interval.ms=500",
          // Use a nonzero rebalance delay. With a delay of 0, a Connect leader before 3.5.2 never
          // reassigns a dead worker's tasks (KAFKA-15693).
          "scheduled.rebalance.max.delay.ms=3000");

  private static final Pattern TASK =
      Pattern.compile("\"tasks\":\\[\\{[^}]*\"worker_id\":\"127\\.0\\.0\\.1:(\\d+)\"");

  private final HttpClient http = HttpClient.newHttpClient();
  private final ApacheRelease release;
  private final String bootstrap;
  private final Path directory;
  private final Map<Integer, TestServer> workers = new TreeMap<>();

  /**
   * Creates the cluster without starting a worker.
   *
   * @param directory the parent of the workers' directories
   */
  KafkaConnectTestCluster(ApacheRelease release, String bootstrap, Path directory) {
    this.release = release;
    this.bootstrap = bootstrap;
    this.directory = directory;
  }

  /** Starts a new worker and returns its port, which identifies it. */
  int start() {
    int port = FreePorts.free();
    start(port);
    return port;
  }

  /** Starts or restarts the worker with the given port. */
  void start(int port) {
    start(port, List.of());
  }

  /** Starts a worker with further lines of config. */
  void start(int port, List<String> lines) {
    List<String> config = baseConfig(bootstrap, port);
    config.addAll(DISTRIBUTED_CONFIG);
    config.addAll(lines);
    workers.put(
        port,
        ApacheServerLauncher.startProgram(
            release,
            "org.apache.kafka.connect.cli.ConnectDistributed",
            List.of(file(port, "worker.properties", config)),
            directory(port),
            ReadinessProbe.http(port, "/connectors")));
  }

  /**
   * Starts a standalone worker that stores its offsets in a file.
   *
   * @param connectors the config of each connector
   */
  static TestServer startStandalone(
      ApacheRelease release,
      String bootstrap,
      Path directory,
      List<Map<String, String>> connectors) {
    int port = FreePorts.free();
    List<String> config = baseConfig(bootstrap, port);
    config.add("offset.storage.file.filename=" + directory.resolve("offsets"));
    List<String> files = new ArrayList<>();
    files.add(
        ApacheServerLauncher.write(directory.resolve("worker.properties"), config).toString());
    for (Map<String, String> connector : connectors) {
      List<String> lines =
          connector.entrySet().stream().map(e -> e.getKey() + "=" + e.getValue()).toList();
      Path file = directory.resolve(connector.get("name") + ".properties");
      files.add(ApacheServerLauncher.write(file, lines).toString());
    }
    return ApacheServerLauncher.startProgram(
        release,
        "org.apache.kafka.connect.cli.ConnectStandalone",
        files,
        directory,
        ReadinessProbe.http(port, "/connectors"));
  }

  private static List<String> baseConfig(String bootstrap, int port) {
    List<String> config = new ArrayList<>(COMMON_CONFIG);
    config.add("bootstrap.servers=" + bootstrap);
    config.add("listeners=http://127.0.0.1:" + port);
    return config;
  }

  private String file(int port, String name, List<String> lines) {
    return ApacheServerLauncher.write(directory(port).resolve(name), lines).toString();
  }

  private Path directory(int port) {
    try {
      return Files.createDirectories(directory.resolve("worker-" + port));
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  /**
   * Returns the config of a source connector that copies a file's lines to a topic that it creates.
   */
  static Map<String, String> source(Path file, String topic) {
    return Map.of(
        "name", "source",
        "connector.class", "org.apache.kafka.connect.file.FileStreamSourceConnector",
        "tasks.max", "1",
        "file", file.toString(),
        "topic", topic,
        "topic.creation.default.partitions", "1",
        "topic.creation.default.replication.factor", "1");
  }

  /** Returns the config of a sink connector that copies a topic to a file. */
  static Map<String, String> sink(Path file, String topic) {
    return Map.of(
        "name", "sink",
        "connector.class", "org.apache.kafka.connect.file.FileStreamSinkConnector",
        "tasks.max", "1",
        "file", file.toString(),
        "topics", topic);
  }

  /** Creates a connector through any live worker. */
  void create(Map<String, String> connector) throws IOException {
    String json =
        connector.entrySet().stream()
            .map(e -> "\"" + e.getKey() + "\":\"" + e.getValue() + "\"")
            .collect(Collectors.joining(",", "{", "}"));
    send(
        "/connectors/" + connector.get("name") + "/config",
        request ->
            request
                .header("Content-Type", "application/json")
                .PUT(HttpRequest.BodyPublishers.ofString(json)));
  }

  /**
   * Returns the port of the worker that runs the connector's only task, or 0 if there is none or it
   * has failed.
   */
  int workerOf(String connector) throws IOException {
    String status = send("/connectors/" + connector + "/status", HttpRequest.Builder::GET);
    Matcher task = TASK.matcher(status);
    return status.contains("FAILED") || !task.find() ? 0 : Integer.parseInt(task.group(1));
  }

  /** Sets the HTTP method and body of a request. */
  private interface RequestCustomizer {
    HttpRequest.Builder apply(HttpRequest.Builder request);
  }

  private String send(String path, RequestCustomizer customizer) throws IOException {
    int port =
        workers.entrySet().stream()
            .filter(worker -> worker.getValue().isAlive())
            .map(Map.Entry::getKey)
            .findFirst()
            .orElseThrow();
    try {
      HttpResponse<String> response =
          http.send(
              customizer
                  .apply(HttpRequest.newBuilder(URI.create("http://127.0.0.1:" + port + path)))
                  .build(),
              HttpResponse.BodyHandlers.ofString());
      if (response.statusCode() / 100 != 2) {
        throw new IOException(path + ": " + response.statusCode() + " " + response.body());
      }
      return response.body();
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      throw new IOException(e);
    }
  }

  TestServer worker(int port) {
    TestServer worker = workers.get(port);
    if (worker == null) {
      throw new IllegalStateException("no worker at port " + port);
    }
    return worker;
  }

  /** Returns the combined log output of all workers. */
  String output() {
    return workers.values().stream().map(TestServer::output).collect(Collectors.joining("\n"));
  }

  @Override
  public void close() {
    workers.values().forEach(TestServer::kill);
  }
}
