package io.castellan.compat.kafka;

import static org.junit.jupiter.api.Assertions.assertTrue;

import io.castellan.compat.harness.LeakCheck;
import io.castellan.compat.harness.Matrix;
import io.castellan.compat.harness.ServerProcess;
import io.castellan.compat.harness.StockRelease;
import io.castellan.compat.zk.Members;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

/**
 * Takes two of three ZooKeeper servers, including the leader, away for longer than the session
 * timeout: first by killing them, then by pausing them with their connections open. The brokers
 * must keep serving without ZooKeeper.
 */
@ExtendWith(LeakCheck.class)
class LostMajorityTest {
  private static final int BROKERS = 3;
  private static final int PARTITIONS = 3;
  private static final Duration SESSION = Duration.ofSeconds(4);
  private static final Duration OUTAGE = SESSION.multipliedBy(2);
  private static final List<String> LINES =
      List.of(
          "zookeeper.session.timeout.ms=" + SESSION.toMillis(),
          "min.insync.replicas=2",
          "offsets.topic.replication.factor=3",
          "controlled.shutdown.retry.backoff.ms=500");

  /** Returns one layout in the default build and all of them in the full matrix. */
  static List<EnsembleCast> casts() {
    return Matrix.isFull() ? List.of(EnsembleCast.values()) : List.of(EnsembleCast.ALL_OURS);
  }

  @ParameterizedTest
  @MethodSource("layouts")
  void brokersKeepServingAndRecoverAfterQuorumLoss(EnsembleCast cast, @TempDir Path directory) {
    try (Members ensemble = new Members(directory)) {
      cast.start(ensemble, ensemble.ids());
      String connect =
          ensemble.ports().stream()
              .map(port -> "127.0.0.1:" + port)
              .collect(Collectors.joining(","));
      try (MixedCluster cluster =
          new MixedCluster(directory, connect, LINES, StockRelease.KAFKA_3_9_2)) {
        List<ServerProcess> brokers =
            IntStream.range(0, BROKERS).mapToObj(id -> cast.start(cluster, id)).toList();
        cluster.createSpread("t", PARTITIONS);
        cluster.awaitInSync("t", BROKERS, PARTITIONS);
        try (NumberedRecords records = new NumberedRecords(cluster.bootstrap(), "t", PARTITIONS);
            LiveReader reader = new LiveReader(cluster.bootstrap(), "t", PARTITIONS)) {
          records.awaitMore(100);
          List<Integer> majority = majority(ensemble);
          majority.forEach(ensemble::kill);
          awaitRecordsFor(OUTAGE, records);
          cast.start(ensemble, majority);
          assertWhole(cluster, ensemble, "killed");

          List<ServerProcess> stopped = majority(ensemble).stream().map(ensemble::server).toList();
          stopped.forEach(ServerProcess::pause);
          awaitRecordsFor(OUTAGE, records);
          stopped.forEach(ServerProcess::resume);
          assertWhole(cluster, ensemble, "stopped");

          records.awaitMore(100);
          reader.endAndCheck(records.endAndCheck());
        }
        cluster.awaitInSync("t", BROKERS, PARTITIONS);
        brokers.forEach(ServerProcess::stop); // fails if a broker has already exited
        ReplicaFiles.assertAlike(
            IntStream.range(0, BROKERS).mapToObj(cluster::directory).toList(), "t", PARTITIONS);
      }
      ensemble.ids().forEach(ensemble::stop);
    }
  }

  /** Returns the ids of the leader and one follower. */
  private static List<Integer> majority(Members ensemble) {
    int leader = ensemble.awaitLeader();
    return List.of(leader, leader % ensemble.ids().size() + 1);
  }

  /** Asserts that records keep being acknowledged for the given time. */
  private static void awaitRecordsFor(Duration time, NumberedRecords records) {
    long until = System.nanoTime() + time.toNanos();
    while (System.nanoTime() < until) {
      records.awaitMore(10);
    }
  }

  /** Asserts that the brokers are registered, have a controller, and apply its decisions. */
  private static void assertWhole(MixedCluster cluster, Members ensemble, String how) {
    ensemble.awaitLeader();
    cluster.awaitInSync("t", BROKERS, PARTITIONS);
    for (int id = 0; id < BROKERS; id++) {
      assertTrue(cluster.broker(id).isAlive(), "broker " + id);
    }
    cluster.createSpread(how, PARTITIONS);
    cluster.awaitInSync(how, BROKERS, PARTITIONS);
  }
}
