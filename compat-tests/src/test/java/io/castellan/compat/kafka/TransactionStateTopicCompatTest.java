package io.castellan.compat.kafka;

import static org.junit.jupiter.api.Assertions.assertEquals;

import io.castellan.compat.client.PrefixFilteredRecordPrinter;
import io.castellan.compat.client.TransactionTestDataWriter;
import io.castellan.compat.harness.ApacheCliTool;
import io.castellan.compat.harness.ApacheCliToolRunner;
import io.castellan.compat.harness.ApacheRelease;
import io.castellan.compat.harness.CliToolResult;
import io.castellan.compat.harness.ProcessLeakCheck;
import io.castellan.compat.harness.SingleBroker;
import io.castellan.compat.harness.ZooKeeperOnly;
import io.castellan.testing.CompatibilityMatrix;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

/**
 * Runs Apache Kafka and Castellan in turn on one data directory that contains transactions.
 * Committed records and offsets must stay committed, and each broker must complete the transactions
 * that the previous one left open.
 */
@ExtendWith(ProcessLeakCheck.class)
@ZooKeeperOnly
class TransactionStateTopicCompatTest {
  private static final String TOPIC = "t";
  private static final String TOOL = "org.apache.kafka.tools.TransactionsCommand";
  private static final List<String> TURNS =
      CompatibilityMatrix.isFull()
          ? List.of("castellan", "apache", "castellan-again")
          : List.of("apache", "castellan");
  private static final List<String> BROKER_CONFIG =
      List.of("transaction.state.log.num.partitions=3");

  static List<ApacheRelease> releases() {
    return CompatibilityMatrix.isFull()
        ? List.of(ApacheRelease.KAFKA_2_7_2, ApacheRelease.KAFKA_3_4_1, ApacheRelease.KAFKA_3_9_2)
        : List.of(ApacheRelease.KAFKA_3_9_2);
  }

  @ParameterizedTest
  @MethodSource("releases")
  void castellanAndApacheCompleteTransactionsLeftOpenByEachOther(
      ApacheRelease release, @TempDir Path directory) {
    List<String> committed = new ArrayList<>();
    String apacheToolOutput = "";
    try (ApacheCliToolRunner client =
        ApacheCliToolRunner.withTestClients(ApacheRelease.KAFKA_3_9_2).withSharedClassLoader()) {
      for (String name : TURNS) {
        try (SingleBroker servers =
            name.equals("apache")
                ? SingleBroker.apache(release, directory, BROKER_CONFIG)
                : SingleBroker.castellan(directory, BROKER_CONFIG)) {
          if (committed.isEmpty()) {
            run(
                client,
                ApacheCliTool.TOPICS.mainClass(client.release()),
                "--bootstrap-server",
                servers.bootstrap(),
                "--create",
                "--topic",
                TOPIC);
          }
          if (!apacheToolOutput.isEmpty()) {
            assertEquals(
                apacheToolOutput,
                describeTransactions(client, servers),
                "output of kafka-transactions.sh");
          }
          int offset = 1 + committed.size();
          run(
              client,
              TransactionTestDataWriter.class.getName(),
              servers.bootstrap(),
              TOPIC,
              name,
              String.valueOf(offset));
          committed.add(name + "-committed");
          List<String> expected = new ArrayList<>(committed);
          expected.add("committed " + offset);
          assertEquals(expected, list(client, servers), "after " + name);
          if (name.equals("apache") && release.isAtLeast(3, 0)) {
            apacheToolOutput = describeTransactions(client, servers);
          }
        }
      }
    }
  }

  /**
   * Returns the record values that a read_committed consumer sees, and the consumer group's
   * committed offset.
   */
  private static List<String> list(ApacheCliToolRunner client, SingleBroker servers) {
    return run(
            client,
            PrefixFilteredRecordPrinter.class.getName(),
            servers.bootstrap(),
            TOPIC,
            "",
            "transactions")
        .lines()
        .stream()
        .map(line -> line.startsWith("committed ") ? line : line.split(" ", 3)[2])
        .toList();
  }

  /**
   * Returns the output of {@code kafka-transactions.sh}, with the durations of open transactions
   * masked.
   */
  private static String describeTransactions(ApacheCliToolRunner client, SingleBroker servers) {
    return Stream.of(
            "list",
            "describe --transactional-id to-be-open",
            "describe --transactional-id to-be-committed",
            "describe --transactional-id to-be-nobody",
            "describe-producers --topic t --partition 0",
            "find-hanging --broker-id 0")
        .map(command -> {
          List<String> arguments = new ArrayList<>();
          arguments.addAll(List.of("--bootstrap-server", servers.bootstrap()));
          arguments.addAll(List.of(command.split(" ")));
          CliToolResult run = client.run(TOOL, arguments, List.of(), false);
          return "$ " + command + "\n" + run.out() + run.err();
        })
        .collect(Collectors.joining())
        .replaceAll("(?m)^(0\\s.*\\d{13}\\s+)\\d+ +", "$1DURATION ");
  }

  private static CliToolResult run(
      ApacheCliToolRunner client, String mainClass, String... arguments) {
    CliToolResult run = client.run(mainClass, List.of(arguments), List.of(), false);
    assertEquals(0, run.exitCode(), run::err);
    return run;
  }
}
