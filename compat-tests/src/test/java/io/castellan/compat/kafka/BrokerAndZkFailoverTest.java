package io.castellan.compat.kafka;

import static org.junit.jupiter.api.Assertions.assertEquals;

import io.castellan.compat.harness.ApacheCliTool;
import io.castellan.compat.harness.ApacheRelease;
import io.castellan.compat.harness.KafkaCluster;
import io.castellan.compat.harness.KafkaCluster.Roles;
import io.castellan.compat.harness.ProcessLeakCheck;
import io.castellan.compat.harness.ZooKeeperOnly;
import io.castellan.compat.zk.ZkEnsemble;
import io.castellan.testing.CompatibilityMatrix;
import io.castellan.testing.RealTimers;
import java.nio.file.Path;
import java.util.List;
import java.util.regex.Pattern;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/**
 * Tests the common setup of three ZooKeeper servers and three brokers with a topic of three
 * replicas. While producers write, the test kills one partition leader, shuts down another, and
 * kills the ZooKeeper leader.
 */
@ExtendWith(ProcessLeakCheck.class)
@RealTimers
@ZooKeeperOnly
class BrokerAndZkFailoverTest {
  private static final int BROKERS = 3;
  private static final int PARTITIONS = 3;
  private static final long RECORDS_PER_STEP = 100;
  private static final List<String> BROKER_CONFIG =
      List.of(
          "zookeeper.session.timeout.ms=6000",
          "auto.leader.rebalance.enable=false",
          "offsets.topic.replication.factor=3");
  private static final Pattern WHITESPACE = Pattern.compile("\\s+");

  @ParameterizedTest
  @EnumSource
  void losesNoAcknowledgedRecords(
      CastellanApacheServerCombination layout, @TempDir Path directory) {
    CompatibilityMatrix.sample(layout == CastellanApacheServerCombination.ALL_CASTELLAN);
    try (ZkEnsemble ensemble = new ZkEnsemble(directory)) {
      layout.start(ensemble, ensemble.ids());
      try (KafkaCluster cluster =
              KafkaCluster.onEnsemble(directory, ensemble.connect(), BROKER_CONFIG)
                  .add(Roles.BROKER, 0, 1, 2);
          ClusterTools tools = new ClusterTools(cluster, ApacheRelease.KAFKA_2_7_2)) {
        layout.start(cluster, 0, 1, 2);
        runOnZooKeeper(tools, ensemble, "--create --topic t --partitions 3 --replication-factor 3");
        cluster.topics().awaitInSync("t", BROKERS, PARTITIONS);
        assertDescribeOutputsMatch(tools, ensemble, 0);
        try (AckedRecordDurabilityVerifier producers =
            new AckedRecordDurabilityVerifier(cluster.bootstrap(), "t", PARTITIONS)) {
          for (boolean killed : new boolean[] {true, false}) {
            int leader = cluster.topics().leader("t");
            producers.awaitMore(RECORDS_PER_STEP);
            if (killed) {
              cluster.kill(leader);
            } else {
              cluster.stop(leader);
            }
            cluster.topics().awaitInSync("t", BROKERS - 1, PARTITIONS);
            assertDescribeOutputsMatch(tools, ensemble, leader == 0 ? 1 : 0);
            producers.awaitMore(RECORDS_PER_STEP);
            layout.start(cluster, leader);
            cluster.topics().awaitInSync("t", BROKERS, PARTITIONS);
          }
          int zkLeader = ensemble.awaitLeader();
          ensemble.kill(zkLeader);
          ensemble.awaitLeader();
          producers.awaitMore(RECORDS_PER_STEP);
          tools.run(0, ApacheCliTool.TOPICS, "--create --topic late --partitions 3");
          cluster.topics().awaitInSync("late", 1, PARTITIONS);
          layout.start(ensemble, List.of(zkLeader));
          producers.stopAndVerify();
        }
        cluster.topics().awaitInSync("t", BROKERS, PARTITIONS);
        cluster.stopAll();
        ReplicaLogAssertions.assertReplicasIdentical(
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
  private static void assertDescribeOutputsMatch(
      ClusterTools tools, ZkEnsemble ensemble, int broker) {
    String describe = "--describe --topic t";
    assertEquals(
        partitions(runOnZooKeeper(tools, ensemble, describe)),
        partitions(tools.run(broker, ApacheCliTool.TOPICS, describe)));
  }

  private static String runOnZooKeeper(ClusterTools tools, ZkEnsemble ensemble, String options) {
    return tools.run(
        ApacheCliTool.TOPICS, List.of(), "--zookeeper " + ensemble.connect() + " " + options);
  }

  private static List<String> partitions(String described) {
    return described
        .lines()
        .filter(line -> line.contains("Leader:"))
        .map(line -> WHITESPACE.matcher(line).replaceAll(" "))
        .toList();
  }
}
