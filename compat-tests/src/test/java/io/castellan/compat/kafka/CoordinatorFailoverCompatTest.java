package io.castellan.compat.kafka;

import static io.castellan.compat.harness.KafkaServer.APACHE_3_4;
import static io.castellan.compat.harness.KafkaServer.CASTELLAN;

import io.castellan.compat.harness.ApacheRelease;
import io.castellan.compat.harness.KafkaCluster;
import io.castellan.compat.harness.KafkaCluster.Roles;
import io.castellan.compat.harness.MetadataMode;
import io.castellan.compat.harness.ProcessLeakCheck;
import io.castellan.testing.CompatibilityMatrix;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

/**
 * Moves the group and transaction coordinators between brokers by killing or stopping each in turn.
 * No committed offset may be lost and every transaction must stay atomic.
 */
@ExtendWith(ProcessLeakCheck.class)
class CoordinatorFailoverCompatTest {
  private static final int FAILOVERS = CompatibilityMatrix.isFull() ? 6 : 1;

  /**
   * The number of records to copy. It is large enough that the transactional client is still
   * copying when the last coordinator failover happens.
   */
  private static final int RECORDS = CompatibilityMatrix.isFull() ? 60_000 : 3_000;

  private static final List<String> BROKER_CONFIG =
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
   * Returns the cluster layouts, with one letter per broker (O for Castellan, S for Apache Kafka).
   * Mixed clusters run only with {@code castellan.matrix=full}.
   */
  static List<String> layouts() {
    return CompatibilityMatrix.isFull() && MetadataMode.isZooKeeper()
        ? List.of("OOO", "OSO", "SOS")
        : List.of("OOO");
  }

  @ParameterizedTest
  @MethodSource("layouts")
  void offsetsAndTransactionsSurviveCoordinatorFailover(String layout, @TempDir Path directory) {
    try (KafkaCluster cluster =
        KafkaCluster.withZooKeeper(directory, BROKER_CONFIG, "minSessionTimeout=1000")
            .add(Roles.BROKER, 0, 1, 2)) {
      for (int id = 0; id < layout.length(); id++) {
        start(cluster, layout, id);
      }
      try (ExactlyOnceTopicCopyVerifier copy =
          new ExactlyOnceTopicCopyVerifier(
              ConsumeTransformProduceLauncher.of(ApacheRelease.KAFKA_3_9_2),
              cluster.bootstrap(),
              3,
              RECORDS,
              directory.resolve("clients"),
              List.of("session.timeout.ms=6000"))) {
        for (int failover = 0; failover < FAILOVERS; failover++) {
          copy.awaitProgress(failover + 1, FAILOVERS + 1);
          int leader = cluster.topics().leader("__transaction_state");
          if (failover % 2 == 0) {
            cluster.kill(leader);
          } else {
            cluster.stop(leader);
          }
          start(cluster, layout, leader);
          cluster.topics().awaitInSync("__transaction_state", 3, 1);
          cluster.topics().awaitInSync("__consumer_offsets", 3, 1);
        }
        copy.awaitCompletionAndVerify();
      }
      cluster.stopAll();
    }
  }

  private static void start(KafkaCluster cluster, String layout, int id) {
    cluster.start(layout.charAt(id) == 'S' ? APACHE_3_4 : CASTELLAN, id);
  }
}
