package io.castellan.compat.kafka;

import static java.util.Objects.requireNonNull;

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
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

/**
 * Moves the group and transaction coordinators between brokers by killing or stopping each in turn.
 * No committed offset may be lost and every transaction must stay atomic.
 */
@ExtendWith(LeakCheck.class)
class MovingCoordinatorsTest {
  private static final StockRelease STOCK = StockRelease.KAFKA_3_4_1;
  private static final int TURNS = Matrix.isFull() ? 6 : 1;

  /** Enough records that the copy is still running at the last failover. */
  private static final int RECORDS = Matrix.isFull() ? 60_000 : 3_000;

  private static final List<String> LINES =
      List.of(
          "zookeeper.session.timeout.ms=6000",
          "group.initial.rebalance.delay.ms=0",
          "auto.leader.rebalance.enable=false",
          "offsets.topic.replication.factor=3",
          "offsets.topic.num.partitions=1",
          "transaction.state.log.replication.factor=3",
          "transaction.state.log.min.isr=1",
          "transaction.state.log.num.partitions=1");

  /**
   * Returns the layouts (O for Castellan, S for Apache Kafka). Mixed clusters run only in the full
   * matrix.
   */
  static List<String> casts() {
    return Matrix.isFull() ? List.of("OOO", "OSO", "SOS") : List.of("OOO");
  }

  @ParameterizedTest
  @MethodSource("layouts")
  void offsetsAndTransactionsSurviveCoordinatorFailover(String cast, @TempDir Path directory) {
    int port = Ports.free();
    try (ServerProcess zooKeeper =
            CastellanProcess.zooKeeper(directory, port, "minSessionTimeout=1000");
        MixedCluster cluster = new MixedCluster(directory, "127.0.0.1:" + port, LINES, STOCK)) {
      Map<Integer, ServerProcess> brokers = new TreeMap<>();
      for (int id = 0; id < cast.length(); id++) {
        brokers.put(id, start(cluster, cast, id));
      }
      try (TransactionalCopy copy =
          new TransactionalCopy(
              Copier.of(StockRelease.KAFKA_3_9_2),
              cluster.bootstrap(),
              3,
              RECORDS,
              directory.resolve("clients"),
              List.of("session.timeout.ms=6000"))) {
        for (int turn = 0; turn < TURNS; turn++) {
          copy.awaitPart(turn + 1, TURNS + 1);
          int leader = cluster.leader("__transaction_state");
          ServerProcess broker = requireNonNull(brokers.get(leader));
          if (turn % 2 == 0) {
            broker.kill();
          } else {
            broker.stop();
          }
          brokers.put(leader, start(cluster, cast, leader));
          cluster.awaitInSync("__transaction_state", 3, 1);
          cluster.awaitInSync("__consumer_offsets", 3, 1);
        }
        copy.awaitEndAndCheck();
      }
      brokers.values().forEach(ServerProcess::stop);
      zooKeeper.stop();
    }
  }

  private static ServerProcess start(MixedCluster cluster, String cast, int id) {
    return cast.charAt(id) == 'S' ? cluster.startStock(id, STOCK) : cluster.startOurs(id);
  }
}
