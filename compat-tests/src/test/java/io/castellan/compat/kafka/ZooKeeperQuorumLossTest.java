package io.castellan.compat.kafka;

import static org.junit.jupiter.api.Assertions.assertTrue;

import io.castellan.compat.harness.KafkaCluster;
import io.castellan.compat.harness.KafkaCluster.Roles;
import io.castellan.compat.harness.ProcessLeakCheck;
import io.castellan.compat.harness.RealProcesses;
import io.castellan.compat.harness.TestServer;
import io.castellan.compat.harness.ZooKeeperOnly;
import io.castellan.compat.zk.ZkEnsemble;
import io.castellan.testing.CompatibilityMatrix;
import io.castellan.testing.RealTimers;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.stream.IntStream;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

/**
 * Tests that brokers keep serving while ZooKeeper has no quorum. Two of three ZooKeeper servers,
 * including the leader, are down for longer than the session timeout. The test first kills them,
 * and later pauses them with their connections open.
 */
@ExtendWith(ProcessLeakCheck.class)
@RealTimers
@ZooKeeperOnly
@RealProcesses("SIGKILL and SIGSTOP")
class ZooKeeperQuorumLossTest {
  private static final int BROKERS = 3;
  private static final int PARTITIONS = 3;
  private static final Duration SESSION_TIMEOUT = Duration.ofSeconds(4);
  private static final Duration OUTAGE = SESSION_TIMEOUT.multipliedBy(2);
  private static final List<String> BROKER_CONFIG =
      List.of(
          "zookeeper.session.timeout.ms=" + SESSION_TIMEOUT.toMillis(),
          "min.insync.replicas=2",
          "offsets.topic.replication.factor=3");

  /**
   * Returns the server combinations to test. By default, Castellan runs both ZooKeeper and the
   * brokers. With {@code castellan.matrix=full}, the combinations with Apache servers are tested
   * too.
   */
  static List<CastellanApacheServerCombination> layouts() {
    return CompatibilityMatrix.isFull()
        ? List.of(CastellanApacheServerCombination.values())
        : List.of(CastellanApacheServerCombination.ALL_CASTELLAN);
  }

  @ParameterizedTest
  @MethodSource("layouts")
  void brokersKeepServingAndRecoverAfterQuorumLoss(
      CastellanApacheServerCombination layout, @TempDir Path directory) {
    try (ZkEnsemble ensemble = new ZkEnsemble(directory)) {
      layout.start(ensemble, ensemble.ids());
      try (KafkaCluster cluster =
          KafkaCluster.onEnsemble(directory, ensemble.connect(), BROKER_CONFIG)
              .add(Roles.BROKER, 0, 1, 2)) {
        layout.start(cluster, 0, 1, 2);
        cluster.topics().createFullyReplicated("t", PARTITIONS);
        cluster.topics().awaitInSync("t", BROKERS, PARTITIONS);
        try (AckedRecordDurabilityVerifier producers =
                new AckedRecordDurabilityVerifier(cluster.bootstrap(), "t", PARTITIONS);
            VerifyingConsumer reader =
                new VerifyingConsumer(cluster.bootstrap(), "t", PARTITIONS)) {
          producers.awaitMore(100);
          List<Integer> majority = majority(ensemble);
          majority.forEach(ensemble::kill);
          awaitRecordsFor(OUTAGE, producers);
          layout.start(ensemble, majority);
          assertClusterHealthy(cluster, ensemble, "killed");

          List<TestServer> paused = majority(ensemble).stream().map(ensemble::server).toList();
          producers.awaitMore(100);
          paused.forEach(TestServer::pause);
          awaitRecordsFor(OUTAGE, producers);
          paused.forEach(TestServer::resume);
          assertClusterHealthy(cluster, ensemble, "stopped");

          producers.awaitMore(100);
          reader.stopAndVerify(producers.stopAndVerify());
        }
        cluster.topics().awaitInSync("t", BROKERS, PARTITIONS);
        // stopAll() fails if a broker has already exited, so this also checks that all brokers
        // survived the ZooKeeper outage
        cluster.stopAll();
        ReplicaLogAssertions.assertReplicasIdentical(
            IntStream.range(0, BROKERS).mapToObj(cluster::directory).toList(), "t", PARTITIONS);
      }
      ensemble.ids().forEach(ensemble::stop);
    }
  }

  /** Returns the ids of the leader and one follower. */
  private static List<Integer> majority(ZkEnsemble ensemble) {
    int leader = ensemble.awaitLeader();
    return List.of(leader, leader % ensemble.ids().size() + 1);
  }

  /** Asserts that records keep being acknowledged for the given time. */
  private static void awaitRecordsFor(Duration time, AckedRecordDurabilityVerifier producers) {
    long deadlineNanos = System.nanoTime() + time.toNanos();
    while (System.nanoTime() < deadlineNanos) {
      producers.awaitOne();
    }
  }

  /**
   * Asserts that all brokers are running and in sync, and that the controller can still create a
   * fully replicated topic.
   */
  private static void assertClusterHealthy(
      KafkaCluster cluster, ZkEnsemble ensemble, String topic) {
    ensemble.awaitLeader();
    cluster.topics().awaitInSync("t", BROKERS, PARTITIONS);
    for (int id = 0; id < BROKERS; id++) {
      assertTrue(cluster.process(id).isAlive(), "broker " + id);
    }
    cluster.topics().createFullyReplicated(topic, PARTITIONS);
    cluster.topics().awaitInSync(topic, BROKERS, PARTITIONS);
  }
}
