package io.castellan.compat.kafka;

import io.castellan.compat.harness.Jvm;
import io.castellan.compat.harness.LeakCheck;
import io.castellan.compat.harness.Pair;
import io.castellan.compat.harness.StockRelease;
import io.castellan.compat.harness.Workspace;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Consumer;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.condition.EnabledIfSystemProperty;
import org.junit.jupiter.api.extension.ExtendWith;

/**
 * Runs the Kafka 4.x tools against Castellan and Apache Kafka 4.4.0 in KRaft mode, and compares
 * their output.
 */
@ExtendWith(LeakCheck.class)
@EnabledIfSystemProperty(named = "castellan.matrix", matches = "full")
class NewToolsSideBySideTest {
  private static final Workspace WORKSPACE = new Workspace("new-tools");
  private static final List<Pair> PAIRS = new ArrayList<>();

  /** The same id as the Apache Kafka broker. */
  private static final int BROKER = 1;

  @BeforeAll
  static void startBoth() {
    PAIRS.add(Pair.kraft(StockRelease.KAFKA_4_4_0, WORKSPACE.directory("stock"), Jvm.LIGHT));
    PAIRS.add(
        Pair.castellan(
            WORKSPACE.directory("ours"),
            List.of(
                "broker.id=" + BROKER,
                "share.coordinator.state.topic.replication.factor=1",
                "share.coordinator.state.topic.min.isr=1",
                "share.coordinator.state.topic.num.partitions=5")));
  }

  @AfterAll
  static void stopBoth() {
    PAIRS.forEach(Pair::close);
    WORKSPACE.close();
  }

  @Test
  void shareAndStreamsGroupToolsMatchApacheKafka() {
    compare(session -> NewToolsScript.play(session, WORKSPACE.directory("files")));
  }

  @Test
  void consumerGroupsToolMatchesApacheKafkaForKip848Groups() {
    compare(
        session ->
            GroupScript.play(session, WORKSPACE.directory("files"), "group.protocol=consumer"));
  }

  @Test
  void clientMetricsToolOf39MatchesApacheKafka() {
    ToolSession.compare(StockRelease.KAFKA_3_9_2, PAIRS, NewToolsScript::askForMetrics);
  }

  @Test
  void deleteRecordsToolMatchesApacheKafka() {
    compare(session -> RecordsScript.play(session, WORKSPACE.directory("files"), BROKER));
  }

  private static void compare(Consumer<ToolSession> script) {
    ToolSession.compare(StockRelease.KAFKA_4_4_0, PAIRS, script);
  }
}
