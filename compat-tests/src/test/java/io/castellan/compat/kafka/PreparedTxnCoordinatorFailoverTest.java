package io.castellan.compat.kafka;

import static io.castellan.compat.harness.KafkaServer.CASTELLAN;

import io.castellan.compat.client.LeaderKillingTransactionalProducer;
import io.castellan.compat.harness.ApacheRelease;
import io.castellan.compat.harness.KafkaCluster;
import io.castellan.compat.harness.KafkaCluster.Roles;
import io.castellan.compat.harness.KafkaServer;
import io.castellan.compat.harness.ProcessLeakCheck;
import io.castellan.compat.harness.RealProcesses;
import io.castellan.compat.harness.ZooKeeperOnly;
import io.castellan.testing.Await;
import io.castellan.testing.CompatibilityMatrix;
import io.castellan.testing.RealTimers;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import org.apache.kafka.clients.admin.NewTopic;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

/**
 * Tests transactions that are in the PrepareCommit or PrepareAbort state, with their markers
 * unwritten, when the coordinator fails. A broker that starts on the failed coordinator's data
 * directory must complete the commit or abort. The test replaces Castellan with Apache Kafka, and
 * vice versa.
 */
@ExtendWith(ProcessLeakCheck.class)
@RealTimers
@ZooKeeperOnly
@RealProcesses("SIGKILL")
class PreparedTxnCoordinatorFailoverTest {
  private static final Duration TIMEOUT = Duration.ofSeconds(60);

  private static final List<String> BROKER_CONFIG =
      List.of(
          "zookeeper.session.timeout.ms=6000",
          "auto.leader.rebalance.enable=false",
          "transaction.state.log.num.partitions=1");

  static List<ApacheRelease> releases() {
    return List.of(ApacheRelease.KAFKA_2_7_2, ApacheRelease.KAFKA_3_4_1, ApacheRelease.KAFKA_3_9_2);
  }

  @ParameterizedTest
  @MethodSource("releases")
  void preparedTransactionsCompleteAfterCoordinatorSwitchesBetweenCastellanAndApache(
      ApacheRelease release, @TempDir Path directory) throws Exception {
    CompatibilityMatrix.sample(release == ApacheRelease.KAFKA_3_4_1);
    try (KafkaCluster cluster =
            KafkaCluster.withZooKeeper(directory, BROKER_CONFIG, "minSessionTimeout=1000")
                .add(Roles.BROKER, 0, 1);
        KafkaTestSetupClient testClient = new KafkaTestSetupClient()) {
      startCastellan(cluster);
      String bootstrap = cluster.bootstrap();
      KafkaTestSetupClient.createTopic(
          bootstrap,
          new NewTopic("__transaction_state", 1, (short) 1)
              .configs(Map.of("cleanup.policy", "compact")));
      int coordinator = cluster.topics().leader("__transaction_state");
      int leader = 1 - coordinator;
      cluster.topics().create("t", List.of(List.of(leader)));
      List<String> committed = new ArrayList<>();
      for (String preparedBy : List.of("castellan", "apache")) {
        LeaderKillingTransactionalProducer.main(
            new String[] {
              bootstrap, "t", String.valueOf(cluster.process(leader).pid()), preparedBy
            });
        cluster.kill(leader);
        cluster.kill(coordinator);
        committed.add(preparedBy + "-committed");
        if (preparedBy.equals("castellan")) {
          startApache(cluster, release, leader);
        } else {
          startCastellan(cluster);
        }
        Await.until(
            "completion of the transactions prepared in round '" + preparedBy + "'",
            TIMEOUT,
            () -> testClient.values(bootstrap, "t").equals(Map.of(0, committed)));
      }
      cluster.stopAll();
    }
  }

  /**
   * Returns the brokers by id. The coordinator joins a running controller, which sends it the
   * metadata first. Under a new controller, it can load a transaction before it knows the topic,
   * and then completes that without a marker.
   */
  private static void startApache(KafkaCluster cluster, ApacheRelease release, int leader) {
    cluster.start(KafkaServer.of(release), leader);
    cluster.topics().awaitOnlyIsrMember("t", leader);
    cluster.start(KafkaServer.of(release), 1 - leader);
  }

  private static void startCastellan(KafkaCluster cluster) {
    cluster.start(CASTELLAN, 0);
    cluster.start(CASTELLAN, 1);
  }
}
