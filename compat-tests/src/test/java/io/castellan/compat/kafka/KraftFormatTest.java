package io.castellan.compat.kafka;

import static java.util.Objects.requireNonNull;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.castellan.compat.harness.KafkaCluster;
import io.castellan.compat.harness.KafkaCluster.Roles;
import io.castellan.compat.harness.KafkaCluster.Voters;
import io.castellan.compat.harness.KafkaServer;
import io.castellan.compat.harness.ProcessLeakCheck;
import io.castellan.testing.FullMatrix;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Set;
import org.apache.kafka.clients.admin.Admin;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Tests that Apache Kafka runs on the directories that Castellan formats. */
@ExtendWith(ProcessLeakCheck.class)
@FullMatrix
class KraftFormatTest {
  @TempDir Path directory;

  @ParameterizedTest
  @CsvSource({
    "APACHE_3_9, DYNAMIC, 3.9, 21",
    "APACHE_4_0, STATIC, 4.0, 25",
    "APACHE_4_4, DYNAMIC, 4.4, 33",
    "APACHE_4_4, STATIC, 3.7, 19"
  })
  void apacheKafkaStartsWithTheFormattedVersionAndUser(
      KafkaServer apache, Voters voters, String release, short level) throws Exception {
    try (KafkaCluster cluster =
        KafkaCluster.kraft(directory, voters, KafkaCluster.LIGHTWEIGHT_CONFIG)
            .add(Roles.COMBINED, 1)) {
      cluster.format(
          KafkaServer.CASTELLAN, "-r", release, "-S", "SCRAM-SHA-256=[name=alice,password=secret]");

      cluster.start(apache, 1);

      try (Admin admin = cluster.admin()) {
        var features = admin.describeFeatures().featureMetadata().get().finalizedFeatures();
        assertEquals(level, requireNonNull(features.get("metadata.version")).maxVersionLevel());
        assertEquals(Set.of("alice"), admin.describeUserScramCredentials().all().get().keySet());
      }
    }
  }

  @Test
  void emptyBrokerLearnsTheClusterIdFromApachesControllerAndLeavesItsDirectoryToApache()
      throws Exception {
    try (KafkaCluster cluster =
        KafkaCluster.kraft(directory, Voters.STATIC, KafkaCluster.LIGHTWEIGHT_CONFIG)
            .add(Roles.CONTROLLER, 1)) {
      cluster.format(KafkaServer.APACHE_4_4);
      cluster.start(KafkaServer.APACHE_4_4, 1);

      cluster.add(Roles.BROKER, 2).start(KafkaServer.CASTELLAN, 2);

      assertTrue(
          Files.readAllLines(cluster.directory(2).resolve("logs/meta.properties"))
              .contains("cluster.id=" + KafkaCluster.CLUSTER_ID));
      cluster.swap(2, KafkaServer.APACHE_4_4);
    }
  }
}
