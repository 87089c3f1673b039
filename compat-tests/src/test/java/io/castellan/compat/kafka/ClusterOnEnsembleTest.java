package io.castellan.compat.kafka;

import static org.junit.jupiter.api.Assertions.assertEquals;

import io.castellan.compat.harness.LeakCheck;
import io.castellan.compat.harness.Matrix;
import io.castellan.compat.harness.ServerProcess;
import io.castellan.compat.harness.StockRelease;
import io.castellan.compat.harness.StockTool;
import io.castellan.compat.zk.Members;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import org.junit.jupiter.api.condition.EnabledIf;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/**
 * Tests the common setup of three ZooKeeper servers and three brokers with a topic of three
 * replicas. While producers write, a partition leader is killed, another is shut down, and the
 * ZooKeeper leader is killed. The default build runs only {@link FailoverTest}, which uses one
 * ZooKeeper server.
 */
@ExtendWith(LeakCheck.class)
@EnabledIf("isFullMatrix")
class ClusterOnEnsembleTest {
  private static final int BROKERS = 3;
  private static final int PARTITIONS = 3;
  private static final long PROGRESS = 100;
  private static final List<String> LINES =
      List.of(
          "zookeeper.session.timeout.ms=6000",
          "auto.leader.rebalance.enable=false",
          "offsets.topic.replication.factor=3");
  private static final Pattern BLANKS = Pattern.compile("\\s+");

  static boolean isAsked() {
    return Matrix.isFull();
  }

  @ParameterizedTest
  @EnumSource
  void losesNoAcknowledgedRecords(EnsembleCast cast, @TempDir Path directory) {
    try (Members ensemble = new Members(directory)) {
      cast.start(ensemble, ensemble.ids());
      String connect =
          ensemble.ports().stream()
              .map(port -> "127.0.0.1:" + port)
              .collect(Collectors.joining(","));
      try (MixedCluster cluster =
          new MixedCluster(directory, connect, LINES, StockRelease.KAFKA_2_7_2)) {
        Map<Integer, ServerProcess> brokers = new TreeMap<>();
        for (int id = 0; id < BROKERS; id++) {
          brokers.put(id, cast.start(cluster, id));
        }
        cluster.runOnZooKeeper(
            StockTool.TOPICS, "--create --topic t --partitions 3 --replication-factor 3");
        cluster.awaitInSync("t", BROKERS, PARTITIONS);
        assertDescribedAlike(cluster, 0);
        try (NumberedRecords records = new NumberedRecords(cluster.bootstrap(), "t", PARTITIONS)) {
          for (boolean killed : new boolean[] {true, false}) {
            records.awaitMore(PROGRESS);
            int leader = cluster.leader("t");
            ServerProcess ended = brokers.remove(leader);
            if (killed) {
              ended.kill();
            } else {
              ended.stop();
            }
            cluster.awaitInSync("t", BROKERS - 1, PARTITIONS);
            assertDescribedAlike(cluster, brokers.keySet().iterator().next());
            records.awaitMore(PROGRESS);
            brokers.put(leader, cast.start(cluster, leader));
            cluster.awaitInSync("t", BROKERS, PARTITIONS);
          }
          int lost = ensemble.awaitLeader();
          ensemble.kill(lost);
          ensemble.awaitLeader();
          records.awaitMore(PROGRESS);
          cluster.run(0, StockTool.TOPICS, "--create --topic late --partitions 3");
          cluster.awaitInSync("late", 1, PARTITIONS);
          cast.start(ensemble, List.of(lost));
          records.endAndCheck();
        }
        cluster.awaitInSync("t", BROKERS, PARTITIONS);
        brokers.values().forEach(ServerProcess::stop);
        ReplicaFiles.assertAlike(
            List.of(cluster.directory(0), cluster.directory(1), cluster.directory(2)),
            "t",
            PARTITIONS);
      }
      ensemble.ids().forEach(ensemble::stop);
    }
  }

  /**
   * Asserts that the 2.7 topics tool prints the same partitions through ZooKeeper as through a
   * broker.
   */
  private static void assertDescribedAlike(MixedCluster cluster, int broker) {
    String describe = "--describe --topic t";
    assertEquals(
        partitions(cluster.runOnZooKeeper(StockTool.TOPICS, describe)),
        partitions(cluster.run(broker, StockTool.TOPICS, describe)));
  }

  private static List<String> partitions(String described) {
    return described
        .lines()
        .filter(line -> line.contains("Leader:"))
        .map(line -> BLANKS.matcher(line).replaceAll(" "))
        .toList();
  }
}
