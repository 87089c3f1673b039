package io.castellan.compat.kafka;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.castellan.compat.client.BrokerKillingProducer;
import io.castellan.compat.client.PrefixFilteredRecordPrinter;
import io.castellan.compat.client.TopicRecreationCrashClient;
import io.castellan.compat.harness.ApacheCliToolRunner;
import io.castellan.compat.harness.ApacheRelease;
import io.castellan.compat.harness.CliToolResult;
import io.castellan.compat.harness.ProcessLeakCheck;
import io.castellan.compat.harness.RealProcesses;
import io.castellan.compat.harness.SingleBroker;
import io.castellan.testing.CompatibilityMatrix;
import java.nio.file.Path;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import org.apache.kafka.clients.admin.NewTopic;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.api.io.TempDir;

/** Repeatedly kills a broker with SIGKILL under load and restarts it on the same directory. */
@ExtendWith(ProcessLeakCheck.class)
@RealProcesses("SIGKILL")
class BrokerCrashDurabilityTest {
  private static final int ROUNDS = CompatibilityMatrix.isFull() ? 20 : 2;
  private static final String TOPIC = "load";

  @Test
  void keepsEveryAcknowledgedRecord(@TempDir Path directory) {
    Set<String> acknowledged = new HashSet<>();
    try (ApacheCliToolRunner client =
        ApacheCliToolRunner.withTestClients(ApacheRelease.KAFKA_3_9_2).withSharedClassLoader()) {
      for (int round = 0; round < ROUNDS; round++) {
        // Use small segments so that some kills happen near a segment roll.
        try (SingleBroker servers =
            SingleBroker.castellan(directory, List.of("log.segment.bytes=300000"))) {
          acknowledged.addAll(loadUntilKilled(client, servers, round));
        }
        // A kill must not lose the records of earlier rounds either.
        Set<String> lost = new HashSet<>(acknowledged);
        lost.removeAll(stored(client, directory, ""));
        assertEquals(Set.of(), lost, "records lost in round " + round);
      }
    }
  }

  /**
   * Kills the broker while the topic is being created, written, trimmed with DeleteRecords or
   * deleted.
   */
  @Test
  void keepsEveryAcknowledgedRecordOfRecreatedTopic(@TempDir Path directory) {
    // Checkpoint log start offsets every second. The test keeps deleting and re-creating its topic,
    // and the checkpoint file should usually list the topic by the time it is deleted.
    List<String> brokerConfig = List.of("log.flush.start.offset.checkpoint.interval.ms=1000");
    try (ApacheCliToolRunner client =
        ApacheCliToolRunner.withTestClients(ApacheRelease.KAFKA_3_9_2).withSharedClassLoader()) {
      for (int round = 0; round < ROUNDS; round++) {
        // The client repeats five steps, from creating the topic to deleting it. Each test round
        // kills the broker during a different step.
        int killAt = 52 + 7 * round;
        List<String> acknowledged;
        try (SingleBroker servers = SingleBroker.castellan(directory, brokerConfig)) {
          acknowledged =
              untilKilled(client, TopicRecreationCrashClient.class, servers, killAt, round);
        }
        if (!acknowledged.isEmpty()) {
          Set<String> stored = stored(client, directory, valuePrefix(round));
          Set<String> lost = new HashSet<>(acknowledged);
          lost.removeAll(stored);
          assertEquals(Set.of(), lost, "records lost in round " + round);
          assertEquals(
              1,
              stored.stream().map(BrokerCrashDurabilityTest::topicIncarnation).distinct().count(),
              () -> "records from several incarnations of the topic: " + stored);
        }
      }
    }
  }

  private static List<String> loadUntilKilled(
      ApacheCliToolRunner client, SingleBroker servers, int round) {
    if (round == 0) {
      KafkaTestSetupClient.createTopic(servers.bootstrap(), new NewTopic(TOPIC, 3, (short) 1));
    }
    int killAfter = 5_000 + 1_371 * round;
    List<String> acknowledged =
        untilKilled(client, BrokerKillingProducer.class, servers, killAfter, round);
    assertTrue(acknowledged.size() >= killAfter, () -> acknowledged.size() + " acknowledged");
    return acknowledged;
  }

  private static List<String> untilKilled(
      ApacheCliToolRunner client,
      Class<?> program,
      SingleBroker servers,
      int killAfter,
      int round) {
    CliToolResult run =
        client.run(
            program.getName(),
            List.of(
                servers.bootstrap(),
                TOPIC,
                Long.toString(servers.kafka().pid()),
                Integer.toString(killAfter),
                valuePrefix(round)),
            List.of(),
            false);
    assertEquals(0, run.exitCode(), run::err);
    servers.kafka().kill();
    return run.lines();
  }

  /**
   * Restarts the broker and returns the records whose values have the prefix, each as {@code
   * partition offset value}.
   */
  private static Set<String> stored(ApacheCliToolRunner client, Path directory, String prefix) {
    try (SingleBroker servers = SingleBroker.castellan(directory, List.of())) {
      CliToolResult run =
          client.run(
              PrefixFilteredRecordPrinter.class.getName(),
              List.of(servers.bootstrap(), TOPIC, prefix),
              List.of(),
              false);
      assertEquals(0, run.exitCode(), run::err);
      return Set.copyOf(run.lines());
    }
  }

  /**
   * Returns the {@code run-ROUND-INCARNATION} prefix of a record's value. INCARNATION is a number
   * that changes each time the test re-creates the topic.
   *
   * @param line a record, as {@code partition offset run-ROUND-INCARNATION-RECORD}
   */
  private static String topicIncarnation(String line) {
    return line.substring(line.lastIndexOf(' ') + 1, line.lastIndexOf('-'));
  }

  /** Returns the prefix shared by the values of all records produced in the given test round. */
  private static String valuePrefix(int round) {
    return "run-" + round + "-";
  }
}
