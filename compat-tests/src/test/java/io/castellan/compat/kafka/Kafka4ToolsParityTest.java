package io.castellan.compat.kafka;

import io.castellan.compat.harness.ApacheRelease;
import io.castellan.compat.harness.JavaCommandBuilder;
import io.castellan.compat.harness.ProcessLeakCheck;
import io.castellan.compat.harness.RealProcesses;
import io.castellan.compat.harness.SingleBroker;
import io.castellan.compat.harness.TempServerDirectories;
import io.castellan.testing.FullMatrix;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Consumer;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;

/**
 * Runs the Kafka 4.x tools against Castellan and Apache Kafka 4.4.0 in KRaft mode, and compares
 * their output.
 */
@ExtendWith(ProcessLeakCheck.class)
@FullMatrix
@RealProcesses("log levels")
class Kafka4ToolsParityTest {
  private static final TempServerDirectories WORKSPACE = new TempServerDirectories("new-tools");
  private static final List<SingleBroker> PAIRS = new ArrayList<>();

  /**
   * The Castellan broker uses the same id as the Apache Kafka broker, so that the tools print the
   * same output.
   */
  private static final int BROKER_ID = 1;

  @BeforeAll
  static void startBoth() {
    PAIRS.add(
        SingleBroker.kraft(
            ApacheRelease.KAFKA_4_4_0,
            WORKSPACE.directory("apache"),
            JavaCommandBuilder.LIGHTWEIGHT_OPTIONS));
    PAIRS.add(
        SingleBroker.castellan(
            WORKSPACE.directory("castellan"),
            List.of(
                "broker.id=" + BROKER_ID,
                "share.coordinator.state.topic.replication.factor=1",
                "share.coordinator.state.topic.min.isr=1",
                "share.coordinator.state.topic.num.partitions=5")));
  }

  @AfterAll
  static void stopBoth() {
    PAIRS.forEach(SingleBroker::close);
    WORKSPACE.close();
  }

  @Test
  void shareAndStreamsGroupToolsMatchApacheKafka() {
    compare(recorder -> Kafka4OnlyCliTestCases.run(recorder, WORKSPACE.directory("files")));
  }

  @Test
  void consumerGroupsToolMatchesApacheKafkaForKip848Groups() {
    compare(recorder ->
        ConsumerGroupsCliTestCases.run(
            recorder, WORKSPACE.directory("files"), "group.protocol=consumer"));
  }

  @Test
  void kafka39ClientMetricsToolMatchesApacheKafka() {
    KafkaCliTranscriptRecorder.compare(
        ApacheRelease.KAFKA_3_9_2, PAIRS, Kafka4OnlyCliTestCases::manageClientMetrics);
  }

  @Test
  void deleteRecordsToolMatchesApacheKafka() {
    compare(recorder -> LogDirCliTestCases.run(recorder, WORKSPACE.directory("files"), BROKER_ID));
  }

  private static void compare(Consumer<KafkaCliTranscriptRecorder> script) {
    KafkaCliTranscriptRecorder.compare(ApacheRelease.KAFKA_4_4_0, PAIRS, script);
  }
}
