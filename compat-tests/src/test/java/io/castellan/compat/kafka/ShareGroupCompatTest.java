package io.castellan.compat.kafka;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.castellan.compat.client.ShareConsumerDeliveryCountPrinter;
import io.castellan.compat.harness.ApacheCliTool;
import io.castellan.compat.harness.ApacheCliToolRunner;
import io.castellan.compat.harness.ApacheRelease;
import io.castellan.compat.harness.ApacheServerLauncher;
import io.castellan.compat.harness.CastellanLauncher;
import io.castellan.compat.harness.CliToolResult;
import io.castellan.compat.harness.JavaCommandBuilder;
import io.castellan.compat.harness.ProcessLeakCheck;
import io.castellan.compat.harness.TestServer;
import io.castellan.testing.FreePorts;
import io.castellan.testing.FullMatrix;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.api.io.TempDir;

/** Tests share groups (KIP-932) with the clients and tools of Apache Kafka 4.4. */
@ExtendWith(ProcessLeakCheck.class)
class ShareGroupCompatTest {
  private static final String[] BROKER_CONFIG = {
    "share.coordinator.state.topic.replication.factor=1",
    "share.coordinator.state.topic.min.isr=1",
    "share.coordinator.state.topic.num.partitions=5"
  };

  /**
   * The test client's expected output. With {@code castellan.matrix=full}, another test confirms
   * that Apache Kafka 4.4.0 produces the same output.
   */
  private static final String EXPECTED_TRANSCRIPT =
      """
      first: {0=1, 1=1, 2=1, 3=1, 4=1, 5=1, 6=1, 7=1, 8=1, 9=1}
      first again: {1=2, 4=2, 7=2}
      first keeps: {0=1, 1=1, 2=1, 3=1, 4=1, 5=1}
      second: {0=2, 1=2, 2=2, 3=2, 4=2, 5=2}
      state: Empty
      partitions: [shared-0]
      """;

  @TempDir Path directory;

  @Test
  void shareConsumersAndShareGroupToolsWork() throws Exception {
    int port = FreePorts.free();
    try (TestServer server =
        CastellanLauncher.combined(
            directory,
            FreePorts.free(),
            port,
            List.of(BROKER_CONFIG),
            JavaCommandBuilder.LIGHTWEIGHT_OPTIONS)) {
      runScenario("127.0.0.1:" + port);
      assertTrue(server.isAlive(), server::output);
    }
  }

  @Test
  @FullMatrix
  void apacheKafkaProducesExpectedShareGroupOutput() throws Exception {
    int port = FreePorts.free();
    try (TestServer server =
        ApacheServerLauncher.kraft(
            ApacheRelease.KAFKA_4_4_0,
            Files.createDirectory(directory.resolve("apache")),
            port,
            FreePorts.free(),
            JavaCommandBuilder.LIGHTWEIGHT_OPTIONS)) {
      runScenario("127.0.0.1:" + port);
      assertTrue(server.isAlive(), server::output);
    }
  }

  private static void runScenario(String bootstrap) {
    try (ApacheCliToolRunner tools = ApacheCliToolRunner.forLongRuns(ApacheRelease.KAFKA_4_4_0)) {
      CliToolResult clientRun =
          tools.run(
              ShareConsumerDeliveryCountPrinter.class.getName(),
              List.of(bootstrap, "shared", "g"),
              List.of(),
              false);
      assertEquals(EXPECTED_TRANSCRIPT, clientRun.out(), clientRun::err);
      String[] group = {"--bootstrap-server", bootstrap, "--group", "g"};
      CliToolResult reset =
          run(tools, group, "--reset-offsets --topic shared --to-earliest --execute");
      assertEquals("g shared 0 0", lastRow(reset), reset::err);
      CliToolResult read = read(tools, bootstrap);
      assertEquals(10, read.lines().size(), read::err);
      assertEquals(
          "g shared 0", lastRow(run(tools, group, "--describe")).replaceAll(" \\d+ \\d+$", ""));
      assertEquals(0, run(tools, group, "--delete").exitCode());
      // Re-create the deleted share group. It must not inherit the old group's state, so it reads
      // all records again.
      String alterOptions = "--alter --entity-type groups --entity-name g --add-config ";
      tools.run(
          ApacheCliTool.CONFIGS,
          ("--bootstrap-server "
                  + bootstrap
                  + " "
                  + alterOptions
                  + "share.auto.offset.reset=earliest")
              .split(" ", -1));
      assertEquals(10, read(tools, bootstrap).lines().size());
    }
  }

  private static CliToolResult read(ApacheCliToolRunner tools, String bootstrap) {
    return tools.run(
        ApacheCliTool.CONSOLE_SHARE_CONSUMER,
        "--bootstrap-server",
        bootstrap,
        "--group",
        "g",
        "--topic",
        "shared",
        "--max-messages",
        "10",
        "--timeout-ms",
        "60000");
  }

  private static CliToolResult run(ApacheCliToolRunner tools, String[] group, String options) {
    return tools.run(
        ApacheCliTool.SHARE_GROUPS,
        Stream.concat(Stream.of(group), Stream.of(options.split(" ", -1))).toArray(String[]::new));
  }

  /** Returns the last row of a table, with single spaces between its columns. */
  private static String lastRow(CliToolResult run) {
    List<String> rows = run.lines().stream().filter(line -> !line.isBlank()).toList();
    return rows.isEmpty() ? "" : rows.get(rows.size() - 1).strip().replaceAll(" +", " ");
  }
}
