package io.castellan.compat.kafka;

import static io.castellan.compat.harness.KafkaServer.APACHE_3_4;
import static io.castellan.compat.harness.KafkaServer.CASTELLAN;

import io.castellan.compat.harness.KafkaCluster;
import io.castellan.compat.harness.KafkaCluster.Roles;
import io.castellan.compat.harness.KafkaServer;
import io.castellan.compat.harness.ProcessLeakCheck;
import io.castellan.compat.harness.ZooKeeperOnly;
import java.nio.file.Path;
import java.util.List;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.api.io.TempDir;

/**
 * Migrates an Apache Kafka cluster to Castellan broker by broker on the same data directories, and
 * back again, while producers keep writing.
 */
@ExtendWith(ProcessLeakCheck.class)
@ZooKeeperOnly
class KafkaRollingMigrationTest {
  private static final int BROKERS = 3;
  private static final int PARTITIONS = 6;
  private static final long RECORDS_PER_STEP = 500;

  /** The usual config of a durable cluster. */
  private static final List<String> BROKER_CONFIG =
      List.of(
          "min.insync.replicas=2",
          "default.replication.factor=3",
          "offsets.topic.replication.factor=3");

  @Test
  void rollingMigrationAndRollbackNeitherLoseNorDuplicateRecords(@TempDir Path directory) {
    try (KafkaCluster cluster =
        KafkaCluster.withZooKeeper(directory, BROKER_CONFIG).add(Roles.BROKER, 0, 1, 2)) {
      for (int id = 0; id < BROKERS; id++) {
        cluster.start(APACHE_3_4, id);
      }
      cluster.topics().createFullyReplicated("t", PARTITIONS);
      cluster.topics().createFullyReplicated("never-written", PARTITIONS);
      try (AckedRecordDurabilityVerifier producers =
          new AckedRecordDurabilityVerifier(cluster.bootstrap(), "t", PARTITIONS)) {
        for (KafkaServer next : List.of(CASTELLAN, APACHE_3_4)) {
          for (int id : cluster.brokers()) {
            producers.awaitMore(RECORDS_PER_STEP);
            cluster.stop(id);
            producers.awaitMore(RECORDS_PER_STEP);
            cluster.start(next, id);
            producers.awaitMore(RECORDS_PER_STEP);
            cluster.topics().awaitInSync("t", BROKERS, PARTITIONS);
            cluster.topics().awaitInSync("never-written", BROKERS, PARTITIONS);
          }
        }
        producers.stopAndVerify();
      }
      cluster.topics().awaitInSync("t", BROKERS, PARTITIONS);
      cluster.stopAll();
      ReplicaLogAssertions.assertReplicasIdentical(
          IntStream.range(0, BROKERS).mapToObj(cluster::directory).toList(), "t", PARTITIONS);
    }
  }
}
