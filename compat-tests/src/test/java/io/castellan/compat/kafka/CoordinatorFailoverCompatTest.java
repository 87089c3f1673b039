package io.castellan.compat.kafka;

import static java.util.Objects.requireNonNull;

import io.castellan.compat.harness.ApacheRelease;
import io.castellan.compat.harness.CastellanProcessLauncher;
import io.castellan.compat.harness.MetadataMode;
import io.castellan.compat.harness.ProcessLeakCheck;
import io.castellan.compat.harness.ServerProcess;
import io.castellan.testing.CompatibilityMatrix;
import io.castellan.testing.FreePorts;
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
@ExtendWith(ProcessLeakCheck.class)
class CoordinatorFailoverCompatTest {
  private static final ApacheRelease APACHE_RELEASE = ApacheRelease.KAFKA_3_4_1;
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
    int port = FreePorts.free();
    try (ServerProcess zooKeeper =
            CastellanProcessLauncher.zooKeeper(directory, port, "minSessionTimeout=1000");
        MixedApacheCastellanKafkaCluster cluster =
            new MixedApacheCastellanKafkaCluster(
                directory, "127.0.0.1:" + port, BROKER_CONFIG, APACHE_RELEASE)) {
      Map<Integer, ServerProcess> brokers = new TreeMap<>();
      for (int id = 0; id < layout.length(); id++) {
        brokers.put(id, start(cluster, layout, id));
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
          int leader = cluster.leader("__transaction_state");
          ServerProcess broker = requireNonNull(brokers.get(leader));
          if (failover % 2 == 0) {
            broker.kill();
          } else {
            broker.stop();
          }
          brokers.put(leader, start(cluster, layout, leader));
          cluster.awaitInSync("__transaction_state", 3, 1);
          cluster.awaitInSync("__consumer_offsets", 3, 1);
        }
        copy.awaitCompletionAndVerify();
      }
      brokers.values().forEach(ServerProcess::stop);
      zooKeeper.stop();
    }
  }

  private static ServerProcess start(
      MixedApacheCastellanKafkaCluster cluster, String layout, int id) {
    return layout.charAt(id) == 'S'
        ? cluster.startApache(id, APACHE_RELEASE)
        : cluster.startCastellan(id);
  }
}
