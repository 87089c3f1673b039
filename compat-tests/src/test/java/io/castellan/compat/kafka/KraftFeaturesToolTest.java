package io.castellan.compat.kafka;

import static io.castellan.compat.harness.ApacheRelease.KAFKA_2_7_2;
import static io.castellan.compat.harness.ApacheRelease.KAFKA_3_4_1;
import static io.castellan.compat.harness.ApacheRelease.KAFKA_3_9_2;
import static io.castellan.compat.harness.ApacheRelease.KAFKA_4_4_0;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.castellan.compat.harness.ApacheCliTool;
import io.castellan.compat.harness.ApacheRelease;
import io.castellan.compat.harness.FullMatrix;
import io.castellan.compat.harness.KraftCluster;
import io.castellan.compat.harness.KraftCluster.Roles;
import io.castellan.compat.harness.KraftCluster.Voters;
import io.castellan.compat.harness.KraftServer;
import io.castellan.compat.harness.ProcessLeakCheck;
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
  void eachReleaseDescribesTheSameFeatures(@TempDir Path directory) {
    try (KraftCluster apache = cluster(directory.resolve("apache"));
        KraftCluster castellan = cluster(directory.resolve("castellan"))) {
      apache.format(KraftServer.APACHE_4_4);
      apache.startAll(KraftServer.APACHE_4_4);
      castellan.format(KraftServer.CASTELLAN);
      castellan.startAll(KraftServer.CASTELLAN);
      for (ApacheRelease release : List.of(KAFKA_2_7_2, KAFKA_3_4_1, KAFKA_3_9_2, KAFKA_4_4_0)) {
        try (KafkaTestSetupClient tools = new KafkaTestSetupClient(release)) {
          String command = release.isAtLeast(3, 3) ? "describe" : "--describe";
          String expected = features(tools, apache, command);
          assertTrue(expected.contains("metadata.version"), expected);
          assertEquals(expected, features(tools, castellan, command), release.version());
        }
      }
    }
  }

  private static KraftCluster cluster(Path directory) {
    return new KraftCluster(directory, Voters.STATIC, KraftCluster.LIGHTWEIGHT_CONFIG)
        .add(Roles.COMBINED, 1);
  }

  /** Leaves out the epoch, which is the offset that the metadata log has reached. */
  private static String features(KafkaTestSetupClient tools, KraftCluster cluster, String command) {
    return tools
        .run(ApacheCliTool.FEATURES, cluster.bootstrap(), command)
        .replaceAll("Epoch: \\d+", "");
  }
}
