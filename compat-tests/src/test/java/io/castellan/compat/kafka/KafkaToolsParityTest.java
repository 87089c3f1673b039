package io.castellan.compat.kafka;

import io.castellan.compat.harness.ApacheRelease;
import io.castellan.compat.harness.CompatibilityMatrix;
import io.castellan.compat.harness.MetadataMode;
import io.castellan.compat.harness.ProcessLeakCheck;
import io.castellan.compat.harness.SingleBrokerClusterProcesses;
import io.castellan.compat.harness.TempServerDirectories;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

/**
 * Tests that the tools of several Kafka releases print the same output against Castellan as against
 * Apache Kafka.
 */
@ExtendWith(ProcessLeakCheck.class)
class KafkaToolsParityTest {
  private static final TempServerDirectories WORKSPACE = new TempServerDirectories("tools");
  private static final List<SingleBrokerClusterProcesses> PAIRS = new ArrayList<>();

  @BeforeAll
  static void startBoth() {
    // The default build compares against Apache Kafka 3.4.1, and a build with castellan.matrix=full
    // against 3.9.2, so that both releases are covered.
    ApacheRelease apacheRelease =
        CompatibilityMatrix.isFull() ? ApacheRelease.KAFKA_3_9_2 : ApacheRelease.KAFKA_3_4_1;
    if (MetadataMode.isKraft()) {
      // The controller's defaults and error messages are those of this release.
      apacheRelease = ApacheRelease.KAFKA_4_4_0;
    }
    PAIRS.add(
        SingleBrokerClusterProcesses.apache(
            apacheRelease, WORKSPACE.directory("apache"), List.of()));
    PAIRS.add(SingleBrokerClusterProcesses.castellan(WORKSPACE.directory("castellan"), List.of()));
  }

  @AfterAll
  static void stopBoth() {
    PAIRS.forEach(SingleBrokerClusterProcesses::close);
    WORKSPACE.close();
  }

  @ParameterizedTest
  @MethodSource("io.castellan.compat.harness.ApacheRelease#kafka")
  void toolOutputMatchesApacheKafka(ApacheRelease release) {
    KafkaCliTranscriptRecorder.compare(release, PAIRS, BasicKafkaCliTestCases::run);
  }
}
