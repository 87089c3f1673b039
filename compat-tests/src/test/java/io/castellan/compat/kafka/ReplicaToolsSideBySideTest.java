package io.castellan.compat.kafka;

import io.castellan.compat.harness.CastellanProcess;
import io.castellan.compat.harness.LeakCheck;
import io.castellan.compat.harness.Ports;
import io.castellan.compat.harness.ServerProcess;
import io.castellan.compat.harness.StockRelease;
import io.castellan.compat.harness.StockTool;
import io.castellan.compat.harness.ToolRunner;
import io.castellan.compat.harness.Transcripts;
import io.castellan.compat.harness.Workspace;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.condition.EnabledIfSystemProperty;
import org.junit.jupiter.api.extension.ExtendWith;

/**
 * Compares the reassignment and leader election tools on three Apache Kafka 3.9.2 brokers and on three Castellan brokers. The clusters run one after the other, because six brokers would overload the machine.
 */
@ExtendWith(LeakCheck.class)
@EnabledIfSystemProperty(named = "castellan.matrix", matches = "full")
class ReplicaToolsSideBySideTest {
  /**
   * The last release whose tools also work through ZooKeeper, and the newest release.
   */
  private static final List<StockRelease> RELEASES =
      List.of(StockRelease.KAFKA_2_7_2, StockRelease.KAFKA_4_4_0);

  private static final List<String> LINES =
      List.of(
          "zookeeper.session.timeout.ms=6000",
          "auto.leader.rebalance.enable=false",
          "controlled.shutdown.retry.backoff.ms=500",
          // A throttled replica gets its first fetch immediately, so keep fetches small.
          "replica.fetch.max.bytes=1000");

  @Test
  void reassignmentsAndElectionsMatchApacheKafka() {
    Transcripts.assertEqual("$ ", play(true), play(false));
  }

  private static String play(boolean stock) {
    StringBuilder transcripts = new StringBuilder();
    int port = Ports.free();
    String connect = "127.0.0.1:" + port;
    try (Workspace workspace = new Workspace("replicas");
        ServerProcess zooKeeper =
            CastellanProcess.zooKeeper(
                workspace.directory("zookeeper"), port, "minSessionTimeout=1000");
        MixedCluster cluster =
            new MixedCluster(
                workspace.directory("brokers"), connect, LINES, StockRelease.KAFKA_3_9_2)) {
      for (int id = 0; id < 3; id++) {
        start(cluster, id, stock);
      }
      for (StockRelease release : RELEASES) {
        try (ToolRunner tools = new ToolRunner(release)) {
          ToolSession session = new ToolSession(tools, cluster.bootstrap(), connect);
          ReplicaScript.play(session, workspace.directory("files"));
          transcripts.append(session.transcript());
        }
      }
      try (ToolRunner tools = new ToolRunner(StockRelease.KAFKA_3_9_2)) {
        ToolSession session = new ToolSession(tools, "127.0.0.1:" + cluster.port(0), connect);
        loseAndElect(session, cluster, stock);
        transcripts.append(session.transcript());
      }
      for (int id = 0; id < 3; id++) {
        cluster.broker(id).stop();
      }
      zooKeeper.stop();
    }
    return transcripts.toString();
  }

  private static ServerProcess start(MixedCluster cluster, int id, boolean stock) {
    return stock ? cluster.startStock(id, StockRelease.KAFKA_3_9_2) : cluster.startOurs(id);
  }

  /**
   * Kills the last in-sync replica and runs an unclean election for the other one.
   */
  private static void loseAndElect(ToolSession session, MixedCluster cluster, boolean stock) {
    String topic = " --topic lost";
    String unclean = "--election-type unclean --partition 0" + topic;
    session.run(StockTool.TOPICS, "--create --replica-assignment 1:2" + topic);
    session.produce(
        List.of("on both"), "--bootstrap-server", "--request-required-acks all" + topic);
    cluster.broker(2).stop();
    cluster.awaitAloneInSync("lost", 1);
    session.produce(List.of("on one"), "--bootstrap-server", topic.strip());
    cluster.broker(1).kill();
    session.await(StockTool.TOPICS, "--describe" + topic, "Leader: none");
    session.run(StockTool.LEADER_ELECTION, unclean);
    start(cluster, 2, stock);
    session.run(StockTool.TOPICS, "--describe" + topic);
    session.run(StockTool.LEADER_ELECTION, unclean.replace("unclean", "preferred"));
    session.run(StockTool.LEADER_ELECTION, unclean);
    session.run(StockTool.TOPICS, "--describe" + topic);
    session.produce(List.of("later"), "--bootstrap-server", topic.strip());
    start(cluster, 1, stock).expectComplaint("Truncating committed records");
    cluster.awaitInSync("lost", 2, 1);
    session.run(StockTool.LEADER_ELECTION, unclean.replace("unclean", "preferred"));
    session.run(StockTool.TOPICS, "--describe" + topic);
    session.run(
        StockTool.CONSOLE_CONSUMER, "--from-beginning --timeout-ms 20000 --max-messages 2" + topic);
  }
}
