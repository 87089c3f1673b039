package io.castellan.compat.release;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.castellan.compat.client.PrefixFilteredRecordPrinter;
import io.castellan.compat.client.TopicRecordAndOffsetPrinter;
import io.castellan.compat.client.TopicTestDataWriter;
import io.castellan.compat.client.TransactionTestDataWriter;
import io.castellan.compat.client.ZnodeTestDataWriter;
import io.castellan.compat.client.ZnodeTreePrinter;
import io.castellan.compat.harness.ApacheCliTool;
import io.castellan.compat.harness.ApacheCliToolRunner;
import io.castellan.compat.harness.ApacheRelease;
import io.castellan.compat.harness.CliToolResult;
import io.castellan.compat.harness.ProcessLeakCheck;
import io.castellan.compat.harness.ReadinessProbe;
import io.castellan.compat.harness.ReleasedCastellanBuild;
import io.castellan.compat.harness.ServerProcess;
import io.castellan.compat.harness.SingleBrokerClusterProcesses;
import io.castellan.testing.Await;
import io.castellan.testing.FreePorts;
import java.io.IOException;
import java.io.InputStream;
import java.lang.reflect.Method;
import java.net.URI;
import java.net.URL;
import java.net.URLClassLoader;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Tests that this version reads the data that a release stored, and that a rollback works. */
@ExtendWith(ProcessLeakCheck.class)
class ReleaseUpgradeAndRollbackTest {
  /** The test topics. Each is named after the compression codec of its records. */
  private static final List<String> TOPICS = List.of("none", "gzip", "lz4", "zstd", "snappy");

  private static final String TRANSACTIONAL_TOPIC = "transactional";
  private static final int RECORDS = 600;
  private static final List<String> BROKER =
      List.of(
          "log.segment.bytes=50000",
          "transaction.state.log.num.partitions=3",
          "zookeeper.session.timeout.ms=4000");

  private static final ApacheCliToolRunner CLIENT =
      ApacheCliToolRunner.withTestClients(ApacheRelease.KAFKA_3_9_2).withSharedClassLoader();

  @AfterAll
  static void stopClient() {
    CLIENT.close();
  }

  @ParameterizedTest(name = "killed={0}")
  @ValueSource(booleans = {false, true})
  void recordsOffsetsTransactionsAndZnodesSurviveUpgradeAndRollback(
      boolean killed, @TempDir Path directory) {
    List<String> before;
    try (SingleBrokerClusterProcesses release =
        ReleasedCastellanBuild.FIRST.start(directory, BROKER)) {
      createTopics(release.bootstrap());
      write(release, "before");
      before = read(release);
      if (killed) {
        release.kafka().kill();
      }
    }
    assertEquals(
        (long) TOPICS.size() * RECORDS,
        before.stream().filter(line -> line.contains(" epoch ")).count());
    assertTrue(before.stream().anyMatch(line -> line.endsWith("before-committed")));
    assertTrue(before.stream().anyMatch(line -> line.startsWith("/data-before/changed\t")));

    List<String> after;
    try (SingleBrokerClusterProcesses current =
        SingleBrokerClusterProcesses.castellan(directory, BROKER)) {
      assertEquals(before, read(current));
      write(current, "after");
      after = read(current);
      if (killed) {
        current.kafka().kill();
      }
    }

    try (SingleBrokerClusterProcesses release =
        ReleasedCastellanBuild.FIRST.start(directory, BROKER)) {
      assertEquals(after, read(release));
    }
  }

  @Test
  void kraftStyleDirectoryOfSecondReleaseSurvivesUpgradeAndRollback(@TempDir Path directory)
      throws IOException {
    upgradeAndRollBack(ReleasedCastellanBuild.SECOND, "version=castellan-1", directory);
  }

  @Test
  void kraftDirectoryOfThirdReleaseSurvivesUpgradeAndRollback(@TempDir Path directory)
      throws IOException {
    upgradeAndRollBack(ReleasedCastellanBuild.THIRD, "version=1", directory);
  }

  private static void upgradeAndRollBack(
      ReleasedCastellanBuild build, String version, Path directory) throws IOException {
    int port = FreePorts.free();
    String bootstrap = "127.0.0.1:" + port;
    String controller = "127.0.0.1:" + FreePorts.free();
    Path logs = directory.resolve("logs");
    Path properties =
        Files.write(
            directory.resolve("server.properties"),
            List.of(
                "process.roles=broker,controller",
                "node.id=1",
                "controller.quorum.voters=1@" + controller,
                "controller.listener.names=CONTROLLER",
                "listeners=PLAINTEXT://" + bootstrap + ",CONTROLLER://" + controller,
                "log.dirs=" + logs,
                "offsets.topic.num.partitions=1",
                "offsets.topic.replication.factor=1",
                "transaction.state.log.num.partitions=1",
                "transaction.state.log.replication.factor=1",
                "transaction.state.log.min.isr=1"));
    List<String> options = List.of("--server-properties", properties.toString());
    ReadinessProbe ready = ReadinessProbe.kafka(port);

    List<String> before;
    try (ServerProcess release = build.start(directory, ready, options)) {
      createTopics(bootstrap);
      writeKafka(bootstrap, "before");
      before = readKafka(bootstrap);
      release.stop();
    }
    assertTrue(Files.readAllLines(logs.resolve("meta.properties")).contains(version));
    assertTrue(before.stream().anyMatch(line -> line.endsWith("before-committed")));
    assertTrue(before.stream().anyMatch(line -> line.endsWith("'by fill'")));

    List<String> after;
    try (ServerProcess current = ReleasedCastellanBuild.startCurrent(directory, ready, options)) {
      assertEquals(before, readKafka(bootstrap));
      writeKafka(bootstrap, "after");
      after = readKafka(bootstrap);
      current.stop();
    }

    try (ServerProcess release = build.start(directory, ready, options)) {
      assertEquals(after, readKafka(bootstrap));
      release.stop();
    }
  }

  @Test
  void consoleShowsHistoryOfSecondRelease(@TempDir Path directory) throws Exception {
    Path history = directory.resolve("history");
    writeHistory(history);
    assertTrue(Files.exists(history.resolve("castellan-history.db")));
    String console = "127.0.0.1:" + FreePorts.free();
    List<String> config =
        List.of(
            "castellan.console.listener=" + console, "castellan.console.history.dir=" + history);
    URL chart = URI.create("http://" + console + "/api/v1/history/live_brokers?range=7d").toURL();

    try (SingleBrokerClusterProcesses current =
        SingleBrokerClusterProcesses.castellan(directory, config)) {
      Await.until(
          "the stored samples of " + current.bootstrap() + " in " + chart,
          Duration.ofSeconds(30),
          () -> {
            try (InputStream json = chart.openStream()) {
              return new String(json.readAllBytes(), UTF_8)
                  .matches("(?s).*\\b7\\.0,.*\\b5\\.0\\b.*");
            }
          });
    }
  }

  /**
   * Stores 7 live brokers three days ago, which goes to the archive, and 5 two hours ago, which
   * stays in the journal. It calls the release's store, because a server archives only after a day.
   */
  private static void writeHistory(Path directory) throws Exception {
    List<URL> urls = new ArrayList<>();
    urls.add(ReleasedCastellanBuild.SECOND.classes().toUri().toURL());
    for (Path library : ReleasedCastellanBuild.libraries()) {
      urls.add(library.toUri().toURL());
    }
    try (URLClassLoader release =
        new URLClassLoader(urls.toArray(URL[]::new), ClassLoader.getPlatformClassLoader())) {
      String history = "io.castellan.server.console.history.";
      Object config =
          release
              .loadClass("io.castellan.server.config.ConsoleMetricHistoryConfig")
              .getConstructors()[0]
              .newInstance(
                  true, 30_000L, Duration.ofDays(15).toMillis(), directory, false, 200_000_000L);
      Class<?> measure = release.loadClass(history + "TimeSeriesKey$Measure");
      Object brokers =
          method(release.loadClass(history + "TimeSeriesKey"), "ofCluster", measure)
              .invoke(null, method(measure, "valueOf", String.class).invoke(null, "LIVE_BROKERS"));
      Class<?> type = release.loadClass(history + "MetricHistoryStore");
      Method append = method(type, "append", long.class, Map.class);
      try (AutoCloseable store =
          (AutoCloseable) method(type, "open", config.getClass()).invoke(null, config)) {
        long nowMs = System.currentTimeMillis();
        append.invoke(store, nowMs - Duration.ofDays(3).toMillis(), Map.of(brokers, 7f));
        append.invoke(store, nowMs - Duration.ofHours(2).toMillis(), Map.of(brokers, 5f));
      }
    }
  }

  private static Method method(Class<?> type, String name, Class<?>... parameters)
      throws NoSuchMethodException {
    Method method = type.getDeclaredMethod(name, parameters);
    method.setAccessible(true);
    return method;
  }

  private static void createTopics(String bootstrap) {
    for (String topic : withTopics(TRANSACTIONAL_TOPIC)) {
      run(
          ApacheCliTool.TOPICS.mainClass(CLIENT.release()),
          List.of("--bootstrap-server", bootstrap, "--create", "--topic", topic));
    }
  }

  private static void write(SingleBrokerClusterProcesses server, String name) {
    writeKafka(server.bootstrap(), name);
    run(ZnodeTestDataWriter.class.getName(), List.of(server.connect(), "/data-" + name, "300"));
  }

  /**
   * Writes records, offsets and transactions. One transaction is left open, and the next call to
   * this method aborts it.
   */
  private static void writeKafka(String bootstrap, String name) {
    run(TopicTestDataWriter.class.getName(), withTopics(bootstrap, String.valueOf(RECORDS)));
    run(
        TransactionTestDataWriter.class.getName(),
        List.of(bootstrap, TRANSACTIONAL_TOPIC, name, "1"));
  }

  private static List<String> read(SingleBrokerClusterProcesses server) {
    List<String> lines = readKafka(server.bootstrap());
    run(ZnodeTreePrinter.class.getName(), List.of(server.connect())).stream()
        .filter(line -> line.startsWith("/data-"))
        .forEach(lines::add);
    return lines;
  }

  private static List<String> readKafka(String bootstrap) {
    List<String> lines =
        new ArrayList<>(run(TopicRecordAndOffsetPrinter.class.getName(), withTopics(bootstrap)));
    lines.addAll(
        run(
            PrefixFilteredRecordPrinter.class.getName(),
            List.of(bootstrap, TRANSACTIONAL_TOPIC, "", "transactions")));
    return lines;
  }

  private static List<String> withTopics(String... arguments) {
    return Stream.concat(Stream.of(arguments), TOPICS.stream()).toList();
  }

  private static List<String> run(String mainClass, List<String> arguments) {
    CliToolResult run = CLIENT.run(mainClass, arguments, List.of(), false);
    assertEquals(0, run.exitCode(), run::err);
    return run.lines();
  }
}
