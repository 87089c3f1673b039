package io.castellan.compat.kafka;

import io.castellan.compat.harness.LeakCheck;
import io.castellan.compat.harness.Pair;
import io.castellan.compat.harness.StockRelease;
import io.castellan.compat.harness.Workspace;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Consumer;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.condition.EnabledIfSystemProperty;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/**
 * Runs the config, consumer group and record tools of several releases against Castellan and Apache
 * Kafka 3.9.2, and compares their output.
 */
@ExtendWith(LeakCheck.class)
@EnabledIfSystemProperty(named = "castellan.matrix", matches = "full")
class AdminSideBySideTest {
  private static final Workspace WORKSPACE = new Workspace("admin");
  private static final List<Pair> PAIRS = new ArrayList<>();

  @BeforeAll
  static void startBoth() {
    PAIRS.add(Pair.stock(StockRelease.KAFKA_3_9_2, WORKSPACE.directory("stock"), List.of()));
    PAIRS.add(Pair.castellan(WORKSPACE.directory("ours"), List.of()));
  }

  @AfterAll
  static void stopBoth() {
    PAIRS.forEach(Pair::close);
    WORKSPACE.close();
  }

  @ParameterizedTest
  @EnumSource(names = {"KAFKA_2_7_2", "KAFKA_3_4_1", "KAFKA_3_9_2", "KAFKA_4_4_0"})
  void configsToolOutputMatchesApacheKafka(StockRelease release) {
    Path files = WORKSPACE.directory("files");
    compare(release, session -> AdminScript.play(session, files));
  }

  /** The group output of the 4.x tools is compared in {@link NewToolsSideBySideTest}. */
  @ParameterizedTest
  @EnumSource(names = {"KAFKA_2_7_2", "KAFKA_3_4_1", "KAFKA_3_9_2"})
  void consumerGroupsToolOutputMatchesApacheKafka(StockRelease release) {
    compare(release, session -> GroupScript.play(session, WORKSPACE.directory("files")));
  }

  @ParameterizedTest
  @EnumSource(
      names = {
        "KAFKA_0_9_0_1",
        "KAFKA_0_10_0_1",
        "KAFKA_0_10_2_2",
        "KAFKA_0_11_0_3",
        "KAFKA_1_1_1"
      })
  void oldConsumerGroupToolOutputMatchesApacheKafka(StockRelease release) {
    compare(release, session -> OldGroupScript.play(session, WORKSPACE.directory("files")));
  }

  @ParameterizedTest
  @EnumSource(names = {"KAFKA_2_7_2", "KAFKA_3_4_1", "KAFKA_3_9_2"})
  void deleteRecordsToolOutputMatchesApacheKafka(StockRelease release) {
    compare(release, session -> RecordsScript.play(session, WORKSPACE.directory("files"), 0));
  }

  private static void compare(StockRelease release, Consumer<ToolSession> script) {
    ToolSession.compare(release, PAIRS, script);
  }
}
