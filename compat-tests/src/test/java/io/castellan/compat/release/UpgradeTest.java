package io.castellan.compat.release;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.castellan.compat.client.DumpZnodes;
import io.castellan.compat.client.FillTopics;
import io.castellan.compat.client.FillZnodes;
import io.castellan.compat.client.ListRecordValues;
import io.castellan.compat.client.ListRecords;
import io.castellan.compat.client.WriteMixedTransactions;
import io.castellan.compat.harness.ApacheRelease;
import io.castellan.compat.harness.ApacheTool;
import io.castellan.compat.harness.ProcessLeakCheck;
import io.castellan.compat.harness.ReleasedBuild;
import io.castellan.compat.harness.ToolRun;
import io.castellan.compat.harness.ToolRunner;
import io.castellan.compat.harness.ZkAndBroker;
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
class UpgradeTest {
  /** FillTopics uses a different compression codec for each topic. */
  private static final List<String> TOPICS = List.of("none", "gzip", "lz4", "zstd", "snappy");

  private static final String TRANSACTIONAL_TOPIC = "transactional";
  private static final int RECORDS = 600;
  private static final List<String> BROKER =
      List.of(
          "log.segment.bytes=50000",
          "transaction.state.log.num.partitions=3",
          "zookeeper.session.timeout.ms=4000");

  private static final ToolRunner CLIENT = ToolRunner.withTestClients(ApacheRelease.KAFKA_3_9_2);

  @AfterAll
  static void stopClient() {
    CLIENT.close();
  }

  @ParameterizedTest(name = "killed={0}")
  @ValueSource(booleans = {false, true})
  void recordsOffsetsTransactionsAndZnodesSurviveUpgradeAndRollback(
      boolean killed, @TempDir Path directory) {
    List<String> before;
    try (ZkAndBroker release = ReleasedBuild.FIRST.start(directory, BROKER)) {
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
    try (ZkAndBroker current = ZkAndBroker.castellan(directory, BROKER)) {
      assertEquals(before, read(current));
      write(current, "after");
      after = read(current);
      if (killed) {
        current.kafka().kill();
      }
    }

    try (ZkAndBroker release = ReleasedBuild.FIRST.start(directory, BROKER)) {
      assertEquals(after, read(release));
    }
  }

  private static void createTopic(ZkAndBroker server, String topic) {
    run(
        ApacheTool.TOPICS.mainClass(CLIENT.release()),
        List.of("--bootstrap-server", server.bootstrap(), "--create", "--topic", topic));
  }

  /**
   * Writes records, transactions and znodes. One transaction is left open, and the next call aborts
   * it.
   */
  private static void write(ZkAndBroker server, String name) {
    run(FillTopics.class.getName(), withTopics(server.bootstrap(), String.valueOf(RECORDS)));
    run(
        WriteMixedTransactions.class.getName(),
        List.of(server.bootstrap(), TRANSACTIONAL_TOPIC, name, "1"));
    run(FillZnodes.class.getName(), List.of(server.connect(), "/data-" + name, "300"));
  }

  private static List<String> read(ZkAndBroker server) {
    List<String> lines =
        new ArrayList<>(run(ListRecords.class.getName(), withTopics(server.bootstrap())));
    lines.addAll(
        run(
            ListRecordValues.class.getName(),
            List.of(server.bootstrap(), TRANSACTIONAL_TOPIC, "", "transactions")));
    run(DumpZnodes.class.getName(), List.of(server.connect())).stream()
        .filter(line -> line.startsWith("/data-"))
        .forEach(lines::add);
    return lines;
  }

  private static List<String> withTopics(String... arguments) {
    return Stream.concat(Stream.of(arguments), TOPICS.stream()).toList();
  }

  private static List<String> run(String mainClass, List<String> arguments) {
    ToolRun run = CLIENT.run(mainClass, arguments, List.of(), false);
    assertEquals(0, run.exitCode(), run::err);
    return run.lines();
  }
}
