package io.castellan.compat.kafka;

import static io.castellan.compat.harness.ApacheRelease.KAFKA_2_7_2;
import static io.castellan.compat.harness.ApacheRelease.KAFKA_3_4_1;
import static io.castellan.compat.harness.ApacheRelease.KAFKA_3_9_2;
import static io.castellan.compat.harness.ApacheRelease.KAFKA_4_4_0;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.castellan.compat.harness.ApacheCliTool;
import io.castellan.compat.harness.ApacheCliToolRunner;
import io.castellan.compat.harness.ApacheRelease;
import io.castellan.compat.harness.CliTranscriptAssertions;
import io.castellan.compat.harness.KafkaCluster;
import io.castellan.compat.harness.KafkaCluster.Roles;
import io.castellan.compat.harness.KafkaCluster.Voters;
import io.castellan.compat.harness.KafkaServer;
import io.castellan.compat.harness.ProcessLeakCheck;
import io.castellan.testing.FullMatrix;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.api.io.TempDir;

/**
 * Compares what the releases of {@code kafka-features.sh} print for a new cluster of Castellan and
 * of Apache Kafka 4.4. Older tools ask with older versions of ApiVersions, which list less.
 */
@FullMatrix
@ExtendWith(ProcessLeakCheck.class)
class KraftFeaturesToolTest {
  @Test
  void eachReleasePrintsTheSame(@TempDir Path directory) {
    try (KafkaCluster apache = cluster(directory.resolve("apache"));
        KafkaCluster castellan = cluster(directory.resolve("castellan"))) {
      apache.format(KafkaServer.APACHE_4_4);
      apache.startAll(KafkaServer.APACHE_4_4);
      castellan.format(KafkaServer.CASTELLAN);
      castellan.startAll(KafkaServer.CASTELLAN);
      for (ApacheRelease release : List.of(KAFKA_2_7_2, KAFKA_3_4_1, KAFKA_3_9_2, KAFKA_4_4_0)) {
        try (ApacheCliToolRunner tools = new ApacheCliToolRunner(release)) {
          CliTranscriptAssertions.assertEqual(
              "$ ", transcript(tools, apache), transcript(tools, castellan));
        }
      }
    }
  }

  private static KafkaCluster cluster(Path directory) {
    return KafkaCluster.kraft(directory, Voters.STATIC, KafkaCluster.LIGHTWEIGHT_CONFIG)
        .add(Roles.COMBINED, 1);
  }

  private static String transcript(ApacheCliToolRunner tools, KafkaCluster cluster) {
    var recorder = new KafkaCliTranscriptRecorder(tools, cluster.bootstrap(), "");
    String describe = tools.release().isAtLeast(3, 3) ? "describe" : "--describe";
    // Leaves out the epoch, which is the offset that the metadata log has reached.
    String features = recorder.run(ApacheCliTool.FEATURES, describe, "Feature: .*(?=Epoch)").out();
    assertTrue(features.contains("metadata.version"), features);
    KafkaConfigsCliTestCases.updateUnknownFeatures(recorder);
    return recorder.transcript();
  }
}
