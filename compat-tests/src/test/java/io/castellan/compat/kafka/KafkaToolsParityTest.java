package io.castellan.compat.kafka;

import io.castellan.compat.harness.ApacheCliToolRunner;
import io.castellan.compat.harness.ApacheRelease;
import io.castellan.compat.harness.MetadataMode;
import io.castellan.compat.harness.ProcessLeakCheck;
import io.castellan.compat.harness.Recordings;
import io.castellan.compat.harness.SingleBroker;
import io.castellan.compat.harness.TempServerDirectories;
import io.castellan.testing.CompatibilityMatrix;
import java.nio.file.Path;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.function.BiFunction;
import org.junit.jupiter.api.AfterAll;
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
  private static final Map<String, SingleBroker> SERVERS = new HashMap<>();

  private static List<ApacheRelease> originals() {
    if (MetadataMode.isKraft()) {
      // The controller's defaults and error messages are those of this release.
      return List.of(ApacheRelease.KAFKA_4_4_0);
    }
    return CompatibilityMatrix.isFull()
        ? List.of(ApacheRelease.KAFKA_3_4_1, ApacheRelease.KAFKA_3_9_2)
        : List.of(ApacheRelease.KAFKA_3_4_1);
  }

  @AfterAll
  static void stopServers() {
    SERVERS.values().forEach(SingleBroker::close);
    WORKSPACE.close();
  }

  @ParameterizedTest
  @MethodSource("io.castellan.compat.harness.ApacheRelease#kafka")
  void toolOutputMatchesApacheKafka(ApacheRelease release) throws Exception {
    try (ApacheCliToolRunner tools = new ApacheCliToolRunner(release)) {
      String castellan = transcript(tools, "castellan", SingleBroker::castellan);
      for (ApacheRelease original : originals()) {
        Recordings.assertMatch(
            "kafka/tools-" + release.version() + "-on-" + original.version(),
            "$ ",
            () ->
                transcript(
                    tools,
                    original.id(),
                    (path, config) -> SingleBroker.apache(original, path, config)),
            () -> castellan);
      }
    }
  }

  private static String transcript(
      ApacheCliToolRunner tools,
      String server,
      BiFunction<Path, List<String>, SingleBroker> start) {
    var recorder =
        new KafkaCliTranscriptRecorder(
            tools,
            SERVERS.computeIfAbsent(
                server, name -> start.apply(WORKSPACE.directory(name), List.of())));
    BasicKafkaCliTestCases.run(recorder);
    return recorder.transcript();
  }
}
