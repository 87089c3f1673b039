package io.castellan.compat.release;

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
import io.castellan.compat.harness.ReleasedCastellanBuild;
import io.castellan.compat.harness.SingleBrokerClusterProcesses;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * Tests that this version reads all data written in format version 1, and that a rollback to the
 * first release works.
 */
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
      TOPICS.forEach(topic -> createTopic(release, topic));
      createTopic(release, TRANSACTIONAL_TOPIC);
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

  private static void createTopic(SingleBrokerClusterProcesses server, String topic) {
    run(
        ApacheCliTool.TOPICS.mainClass(CLIENT.release()),
        List.of("--bootstrap-server", server.bootstrap(), "--create", "--topic", topic));
  }

  /**
   * Writes records, transactions and znodes. One transaction is left open, and the next call to
   * this method aborts it.
   */
  private static void write(SingleBrokerClusterProcesses server, String name) {
    run(
        TopicTestDataWriter.class.getName(),
        withTopics(server.bootstrap(), String.valueOf(RECORDS)));
    run(
        TransactionTestDataWriter.class.getName(),
        List.of(server.bootstrap(), TRANSACTIONAL_TOPIC, name, "1"));
    run(ZnodeTestDataWriter.class.getName(), List.of(server.connect(), "/data-" + name, "300"));
  }

  private static List<String> read(SingleBrokerClusterProcesses server) {
    List<String> lines =
        new ArrayList<>(
            run(TopicRecordAndOffsetPrinter.class.getName(), withTopics(server.bootstrap())));
    lines.addAll(
        run(
            PrefixFilteredRecordPrinter.class.getName(),
            List.of(server.bootstrap(), TRANSACTIONAL_TOPIC, "", "transactions")));
    run(ZnodeTreePrinter.class.getName(), List.of(server.connect())).stream()
        .filter(line -> line.startsWith("/data-"))
        .forEach(lines::add);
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
