package io.castellan.compat.kafka;

import io.castellan.compat.harness.ApacheRelease;
import io.castellan.compat.harness.CastellanProcessLauncher;
import io.castellan.compat.harness.ProcessLeakCheck;
import io.castellan.compat.harness.ServerProcess;
import io.castellan.compat.harness.ZooKeeperOnly;
import io.castellan.testing.FreePorts;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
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
  private static final ApacheRelease APACHE_RELEASE = ApacheRelease.KAFKA_3_4_1;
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
    int port = FreePorts.free();
    try (ServerProcess zooKeeper = CastellanProcessLauncher.zooKeeper(directory, port);
        MixedApacheCastellanKafkaCluster cluster =
            new MixedApacheCastellanKafkaCluster(
                directory, "127.0.0.1:" + port, BROKER_CONFIG, APACHE_RELEASE)) {
      Map<Integer, ServerProcess> brokers = new TreeMap<>();
      for (int id = 0; id < BROKERS; id++) {
        brokers.put(id, cluster.startApache(id, APACHE_RELEASE));
      }
      cluster.createFullyReplicatedTopic("t", PARTITIONS);
      cluster.createFullyReplicatedTopic("never-written", PARTITIONS);
      try (AckedRecordDurabilityVerifier producers =
          new AckedRecordDurabilityVerifier(cluster.bootstrap(), "t", PARTITIONS)) {
        for (boolean toCastellan : new boolean[] {true, false}) {
          for (Map.Entry<Integer, ServerProcess> broker : brokers.entrySet()) {
            producers.awaitMore(RECORDS_PER_STEP);
            broker.getValue().stop();
            producers.awaitMore(RECORDS_PER_STEP);
            int id = broker.getKey();
            broker.setValue(
                toCastellan ? cluster.startCastellan(id) : cluster.startApache(id, APACHE_RELEASE));
            producers.awaitMore(RECORDS_PER_STEP);
            cluster.awaitInSync("t", BROKERS, PARTITIONS);
            cluster.awaitInSync("never-written", BROKERS, PARTITIONS);
          }
        }
        producers.stopAndVerify();
      }
      cluster.awaitInSync("t", BROKERS, PARTITIONS);
      brokers.values().forEach(ServerProcess::stop);
      ReplicaLogAssertions.assertReplicasIdentical(
          IntStream.range(0, BROKERS).mapToObj(cluster::directory).toList(), "t", PARTITIONS);
      zooKeeper.stop();
    }
  }
}
