package io.castellan.compat.kafka;

import io.castellan.compat.harness.ApacheRelease;
import io.castellan.compat.harness.MetadataMode;
import io.castellan.compat.harness.ProcessLeakCheck;
import io.castellan.compat.harness.RealProcesses;
import io.castellan.compat.harness.SingleBroker;
import io.castellan.compat.harness.TempServerDirectories;
import io.castellan.compat.harness.ZooKeeperOnly;
import io.castellan.testing.FullMatrix;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Consumer;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/**
 * Runs the config, consumer group and record tools of several releases against Castellan and Apache
 * Kafka, and compares their output. The reference is 3.9.2 in ZooKeeper mode, and 4.4.0 in KRaft
 * mode.
 */
@ExtendWith(ProcessLeakCheck.class)
@FullMatrix
@RealProcesses("log levels")
class AdminToolsParityTest {
  private static final TempServerDirectories WORKSPACE = new TempServerDirectories("admin");
  private static final List<SingleBroker> PAIRS = new ArrayList<>();

  @BeforeAll
  static void startBoth() {
    ApacheRelease reference =
        MetadataMode.isKraft() ? ApacheRelease.KAFKA_4_4_0 : ApacheRelease.KAFKA_3_9_2;
    PAIRS.add(SingleBroker.apache(reference, WORKSPACE.directory("apache"), List.of()));
    PAIRS.add(SingleBroker.castellan(WORKSPACE.directory("castellan"), List.of()));
  }

  @AfterAll
  static void stopBoth() {
    PAIRS.forEach(SingleBroker::close);
    WORKSPACE.close();
  }

  @ParameterizedTest
  @EnumSource(names = {"KAFKA_2_7_2", "KAFKA_3_4_1", "KAFKA_3_9_2", "KAFKA_4_4_0"})
  void configsToolOutputMatchesApacheKafka(ApacheRelease release) {
    Path files = WORKSPACE.directory("files");
    compare(release, recorder -> KafkaConfigsCliTestCases.run(recorder, files));
  }

  /**
   * Covers the kafka-consumer-groups tool up to Kafka 3.9. The 4.x tool is covered by {@link
   * Kafka4ToolsParityTest}.
   */
  @ParameterizedTest
  @EnumSource(names = {"KAFKA_2_7_2", "KAFKA_3_4_1", "KAFKA_3_9_2"})
  void consumerGroupsToolOutputMatchesApacheKafka(ApacheRelease release) {
    compare(
        release,
        recorder -> ConsumerGroupsCliTestCases.run(recorder, WORKSPACE.directory("files")));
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
  @ZooKeeperOnly
  void oldReleasesOfConsumerGroupsToolPrintSameOutputOnCastellanAndApacheKafka(
      ApacheRelease release) {
    compare(
        release,
        recorder -> LegacyConsumerGroupsCliTestCases.run(recorder, WORKSPACE.directory("files")));
  }

  @ParameterizedTest
  @EnumSource(names = {"KAFKA_2_7_2", "KAFKA_3_4_1", "KAFKA_3_9_2"})
  void deleteRecordsToolOutputMatchesApacheKafka(ApacheRelease release) {
    compare(release, recorder -> LogDirCliTestCases.run(recorder, WORKSPACE.directory("files"), 0));
  }

  private static void compare(ApacheRelease release, Consumer<KafkaCliTranscriptRecorder> script) {
    KafkaCliTranscriptRecorder.compare(release, PAIRS, script);
  }
}
