package io.castellan.compat.kafka;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.castellan.compat.client.LeaveTransactions;
import io.castellan.compat.harness.LeakCheck;
import io.castellan.compat.harness.Pair;
import io.castellan.compat.harness.StockRelease;
import io.castellan.compat.harness.StockTool;
import io.castellan.compat.harness.Workspace;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.condition.EnabledIfSystemProperty;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/**
 * Compares the output of {@code kafka-transactions.sh} and {@code kafka-features.sh} from several
 * releases on Castellan and on Apache Kafka 3.9.2.
 */
@ExtendWith(LeakCheck.class)
@EnabledIfSystemProperty(named = "castellan.matrix", matches = "full")
class TransactionToolsSideBySideTest {
  private static final String WORDS_BUT_TIMES = "(?<!\\S)(?!\\d{13})\\S+";

  /** A transaction's duration is the column after its start time. */
  private static final String WORDS_BUT_TIMES_AND_DURATIONS = "(?<!\\d{13} )" + WORDS_BUT_TIMES;

  private static final Workspace WORKSPACE = new Workspace("transaction-tools");
  private static final List<Pair> PAIRS = new ArrayList<>();

  @BeforeAll
  static void startBoth() {
    List<String> lines =
        List.of(
            "transaction.state.log.num.partitions=1",
            "transaction.state.log.replication.factor=1",
            "transaction.state.log.min.isr=1",
            // Keep open transactions from being aborted, however slow the tools are.
            "transaction.abort.timed.out.transaction.cleanup.interval.ms=3600000");
    PAIRS.add(Pair.stock(StockRelease.KAFKA_3_9_2, WORKSPACE.directory("stock"), lines));
    PAIRS.add(Pair.castellan(WORKSPACE.directory("ours"), lines));
    try (Clerk clerk = new Clerk()) {
      for (Pair pair : PAIRS) {
        clerk.createTopic(pair.bootstrap(), "t", 1);
        clerk.run(LeaveTransactions.class, pair.bootstrap(), "t", "value", "1");
      }
    }
  }

  @AfterAll
  static void stopBoth() {
    PAIRS.forEach(Pair::close);
    WORKSPACE.close();
  }

  /** The 3.9.2 tool is compared in {@link TransactionHandoverTest}. */
  @ParameterizedTest
  @EnumSource(names = {"KAFKA_3_4_1", "KAFKA_4_4_0"})
  void transactionsToolOutputMatchesApacheKafka(StockRelease release) {
    ToolSession.compare(
        release,
        PAIRS,
        session -> {
          String listed = session.sorted(StockTool.TRANSACTIONS, "list").out();
          assertTrue(listed.contains("Ongoing"), listed);
          for (String fate : List.of("open", "committed", "aborted", "nobody")) {
            session.run(
                StockTool.TRANSACTIONS,
                "describe --transactional-id to-be-" + fate,
                WORDS_BUT_TIMES_AND_DURATIONS);
          }
          session.run(
              StockTool.TRANSACTIONS,
              "describe-producers --topic t --partition 0",
              WORDS_BUT_TIMES);
          session.run(StockTool.TRANSACTIONS, "find-hanging --broker-id 0");
          session.run(StockTool.TRANSACTIONS, "abort --topic t --partition 0 --start-offset 99");
        });
  }

  @ParameterizedTest
  @EnumSource(names = {"KAFKA_2_7_2", "KAFKA_3_4_1"})
  void oldFeaturesToolOutputMatchesApacheKafka(StockRelease release) {
    String describe = release.isAtLeast(3, 3) ? "describe" : "--describe";
    ToolSession.compare(
        release,
        PAIRS,
        session -> assertEquals(0, session.run(StockTool.FEATURES, describe).exitCode()));
  }

  /**
   * Features with a minimum version of 0 are reported only from ApiVersions v4 on (KAFKA-17011).
   */
  @Test
  void featuresToolOf39ListsCastellanOnlyFeatures() {
    try (Clerk clerk = new Clerk(StockRelease.KAFKA_3_9_2)) {
      assertEquals(
          List.of(
              List.of(),
              List.of(
                  "group.version 0 1 1",
                  "share.version 0 2 2",
                  "streams.version 0 1 1",
                  "transaction.version 0 2 0")),
          PAIRS.stream().map(pair -> features(clerk, pair)).toList());
    }
  }

  /** Returns each feature's name, minimum version, maximum version and finalized version. */
  private static List<String> features(Clerk clerk, Pair pair) {
    return clerk
        .run(StockTool.FEATURES, pair.bootstrap(), "describe")
        .lines()
        .map(line -> line.replaceAll("Epoch: .*|\\w+: ", "").replaceAll("\\s+", " ").strip())
        .toList();
  }
}
