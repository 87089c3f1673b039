package io.castellan.compat.kafka;

import io.castellan.compat.harness.CastellanProcess;
import io.castellan.compat.harness.LeakCheck;
import io.castellan.compat.harness.Matrix;
import io.castellan.compat.harness.Ports;
import io.castellan.compat.harness.ServerProcess;
import io.castellan.compat.harness.StockRelease;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.condition.EnabledIf;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.api.io.TempDir;

/**
 * Migrates an Apache Kafka cluster to Castellan broker by broker on the same data directories, and
 * back again, while producers keep writing. It takes minutes, so the default build runs only {@link
 * ReplicaAmongStockTest} and {@link ControllerOfStockTest}.
 */
@ExtendWith(LeakCheck.class)
@EnabledIf("isFullMatrix")
class SwappedBrokersTest {
  private static final StockRelease STOCK = StockRelease.KAFKA_3_4_1;
  private static final int BROKERS = 3;
  private static final int PARTITIONS = 6;
  private static final long PROGRESS = 500;

  /** The usual config of a durable cluster. Everything else is left at its default. */
  private static final List<String> LINES =
      List.of(
          "min.insync.replicas=2",
          "default.replication.factor=3",
          "offsets.topic.replication.factor=3");

  static boolean isAsked() {
    return Matrix.isFull();
  }

  @Test
  void rollingMigrationAndRollbackLoseAndDuplicateNoRecords(@TempDir Path directory) {
    int port = Ports.free();
    try (ServerProcess zooKeeper = CastellanProcess.zooKeeper(directory, port);
        MixedCluster cluster = new MixedCluster(directory, "127.0.0.1:" + port, LINES, STOCK)) {
      Map<Integer, ServerProcess> brokers = new TreeMap<>();
      for (int id = 0; id < BROKERS; id++) {
        brokers.put(id, cluster.startStock(id, STOCK));
      }
      cluster.createSpread("t", PARTITIONS);
      cluster.createSpread("never-written", PARTITIONS);
      try (NumberedRecords records = new NumberedRecords(cluster.bootstrap(), "t", PARTITIONS)) {
        for (boolean ours : new boolean[] {true, false}) {
          for (Map.Entry<Integer, ServerProcess> broker : brokers.entrySet()) {
            records.awaitMore(PROGRESS);
            broker.getValue().stop();
            records.awaitMore(PROGRESS);
            int id = broker.getKey();
            broker.setValue(ours ? cluster.startOurs(id) : cluster.startStock(id, STOCK));
            cluster.awaitInSync("t", BROKERS, PARTITIONS);
            cluster.awaitInSync("never-written", BROKERS, PARTITIONS);
          }
        }
        records.endAndCheck();
      }
      cluster.awaitInSync("t", BROKERS, PARTITIONS);
      brokers.values().forEach(ServerProcess::stop);
      ReplicaFiles.assertAlike(
          IntStream.range(0, BROKERS).mapToObj(cluster::directory).toList(), "t", PARTITIONS);
      zooKeeper.stop();
    }
  }
}
