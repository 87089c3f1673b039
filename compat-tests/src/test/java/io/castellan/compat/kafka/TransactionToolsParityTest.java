package io.castellan.compat.kafka;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.castellan.compat.client.TransactionTestDataWriter;
import io.castellan.compat.harness.ApacheCliTool;
import io.castellan.compat.harness.ApacheRelease;
import io.castellan.compat.harness.ProcessLeakCheck;
import io.castellan.compat.harness.SingleBroker;
import io.castellan.compat.harness.TempServerDirectories;
import io.castellan.compat.harness.ZooKeeperOnly;
import io.castellan.testing.FullMatrix;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/**
 * Compares the output of {@code kafka-transactions.sh} and {@code kafka-features.sh} from several
 * releases on Castellan and on Apache Kafka 3.9.2. A KRaft cluster has the features of 4.4; see
 * {@link KraftFeaturesToolTest}.
 */
@ExtendWith(ProcessLeakCheck.class)
@FullMatrix
class TransactionToolsParityTest {
  private static final String TOKENS_EXCEPT_TIMESTAMPS = "(?<!\\S)(?!\\d{13})\\S+";

  /**
   * Matches every token of the kafka-transactions.sh output except timestamps and transaction
   * durations. A duration is recognized as the token that follows a timestamp.
   */
  private static final String TOKENS_EXCEPT_TIMESTAMPS_AND_DURATIONS =
      "(?<!\\d{13} )" + TOKENS_EXCEPT_TIMESTAMPS;

  private static final TempServerDirectories WORKSPACE =
      new TempServerDirectories("transaction-tools");
  private static final List<SingleBroker> PAIRS = new ArrayList<>();

  @BeforeAll
  static void startBoth() {
    List<String> lines =
        List.of(
            "transaction.state.log.num.partitions=1",
            "transaction.state.log.replication.factor=1",
            "transaction.state.log.min.isr=1",
            // Check for timed-out transactions only once an hour, so that the open transactions are
            // not aborted even if the tools are slow.
            "transaction.abort.timed.out.transaction.cleanup.interval.ms=3600000");
    PAIRS.add(SingleBroker.apache(ApacheRelease.KAFKA_3_9_2, WORKSPACE.directory("apache"), lines));
    PAIRS.add(SingleBroker.castellan(WORKSPACE.directory("castellan"), lines));
    try (KafkaTestSetupClient testClient = new KafkaTestSetupClient()) {
      for (SingleBroker pair : PAIRS) {
        testClient.createTopic(pair.bootstrap(), "t", 1);
        testClient.run(TransactionTestDataWriter.class, pair.bootstrap(), "t", "value", "1");
      }
    }
  }

  @AfterAll
  static void stopBoth() {
    PAIRS.forEach(SingleBroker::close);
    WORKSPACE.close();
  }

  /**
   * Covers kafka-transactions.sh from Kafka 3.4.1 and 4.4.0. The 3.9.2 tool is covered by {@link
   * TransactionStateTopicCompatTest}.
   */
  @ParameterizedTest
  @EnumSource(names = {"KAFKA_3_4_1", "KAFKA_4_4_0"})
  void transactionsToolOutputMatchesApacheKafka(ApacheRelease release) {
    KafkaCliTranscriptRecorder.compare(
        release,
        PAIRS,
        recorder -> {
          String listed = recorder.runSorted(ApacheCliTool.TRANSACTIONS, "list").out();
          assertTrue(listed.contains("Ongoing"), listed);
          for (String outcome : List.of("open", "committed", "aborted", "nobody")) {
            recorder.run(
                ApacheCliTool.TRANSACTIONS,
                "describe --transactional-id to-be-" + outcome,
                TOKENS_EXCEPT_TIMESTAMPS_AND_DURATIONS);
          }
          recorder.run(
              ApacheCliTool.TRANSACTIONS,
              "describe-producers --topic t --partition 0",
              TOKENS_EXCEPT_TIMESTAMPS);
          recorder.run(ApacheCliTool.TRANSACTIONS, "find-hanging --broker-id 0");
          recorder.run(
              ApacheCliTool.TRANSACTIONS, "abort --topic t --partition 0 --start-offset 99");
        });
  }

  @ParameterizedTest
  @EnumSource(names = {"KAFKA_2_7_2", "KAFKA_3_4_1"})
  @ZooKeeperOnly
  void oldReleasesOfFeaturesToolPrintSameOutputOnCastellanAndApacheKafka(ApacheRelease release) {
    String describe = release.isAtLeast(3, 3) ? "describe" : "--describe";
    KafkaCliTranscriptRecorder.compare(
        release,
        PAIRS,
        recorder -> assertEquals(0, recorder.run(ApacheCliTool.FEATURES, describe).exitCode()));
  }

  /**
   * Uses the Kafka 3.9 tool, because features with a minimum version of 0 are reported only in
   * ApiVersions v4 and later (KAFKA-17011).
   */
  @Test
  @ZooKeeperOnly
  void featuresToolListsKafka4FeaturesOnCastellanButNotOnApacheKafka39() {
    try (KafkaTestSetupClient testClient = new KafkaTestSetupClient(ApacheRelease.KAFKA_3_9_2)) {
      assertEquals(
          List.of(
              List.of(),
              List.of(
                  "group.version 0 1 1",
                  "share.version 0 2 2",
                  "streams.version 0 1 1",
                  "transaction.version 0 2 0")),
          PAIRS.stream().map(pair -> features(testClient, pair)).toList());
    }
  }

  /** Returns each feature's name, minimum version, maximum version and finalized version. */
  private static List<String> features(KafkaTestSetupClient testClient, SingleBroker pair) {
    return testClient
        .run(ApacheCliTool.FEATURES, pair.bootstrap(), "describe")
        .lines()
        .map(line -> line.replaceAll("Epoch: .*|\\w+: ", "").replaceAll("\\s+", " ").strip())
        .toList();
  }
}
