package io.castellan.compat.kafka;

import io.castellan.compat.client.PrepareTransactions;
import io.castellan.compat.harness.CastellanProcess;
import io.castellan.compat.harness.LeakCheck;
import io.castellan.compat.harness.Matrix;
import io.castellan.compat.harness.Ports;
import io.castellan.compat.harness.ServerProcess;
import io.castellan.compat.harness.StockRelease;
import io.castellan.compat.harness.StockTool;
import io.castellan.compat.harness.Waiting;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.condition.EnabledIf;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

/**
 * Tests transactions in a PrepareCommit or PrepareAbort state whose markers have not been written.
 * The broker that takes over the coordinator's directory must complete them as decided, from
 * Castellan to Apache Kafka and the other way round. It takes minutes, so the default build runs
 * only {@link TransactionHandoverTest}.
 */
@ExtendWith(LeakCheck.class)
@EnabledIf("isFullMatrix")
class PreparedTransactionsTest {
  private static final Duration LIMIT = Duration.ofSeconds(60);

  private static final List<String> LINES =
      List.of(
          "zookeeper.session.timeout.ms=6000",
          "auto.leader.rebalance.enable=false",
          "transaction.state.log.num.partitions=1");

  static boolean isAsked() {
    return Matrix.isFull();
  }

  static List<StockRelease> releases() {
    return List.of(StockRelease.KAFKA_2_7_2, StockRelease.KAFKA_3_4_1, StockRelease.KAFKA_3_9_2);
  }

  @ParameterizedTest
  @MethodSource("releases")
  void otherImplementationCompletesPreparedTransactions(
      StockRelease release, @TempDir Path directory) {
    int port = Ports.free();
    try (ServerProcess zooKeeper =
            CastellanProcess.zooKeeper(directory, port, "minSessionTimeout=1000");
        MixedCluster cluster =
            new MixedCluster(directory, "127.0.0.1:" + port, LINES, StockRelease.KAFKA_3_4_1);
        Clerk clerk = new Clerk()) {
      List<ServerProcess> brokers = List.of(cluster.startOurs(0), cluster.startOurs(1));
      String all = cluster.bootstrap();
      clerk.createTopic(all, "__transaction_state", 1, "--config", "cleanup.policy=compact");
      int coordinator = cluster.leader("__transaction_state");
      int leader = 1 - coordinator;
      clerk.run(StockTool.TOPICS, all, "--create --topic t --replica-assignment " + leader);
      List<String> committed = new ArrayList<>();
      for (String turn : List.of("ours", "stocks")) {
        clerk.run(
            PrepareTransactions.class, all, "t", String.valueOf(brokers.get(leader).pid()), turn);
        brokers.get(leader).kill();
        brokers.get(coordinator).kill();
        committed.add(turn + "-committed");
        brokers =
            turn.equals("ours")
                ? List.of(cluster.startStock(0, release), cluster.startStock(1, release))
                : List.of(cluster.startOurs(0), cluster.startOurs(1));
        Waiting.until(
            "completion of the transactions prepared in round '" + turn + "'",
            LIMIT,
            () -> clerk.values(all, "t").equals(Map.of(0, committed)));
      }
      brokers.forEach(ServerProcess::stop);
      zooKeeper.stop();
    }
  }
}
