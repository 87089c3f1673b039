package io.castellan.compat.kafka;

import static io.castellan.compat.harness.KafkaServer.APACHE_3_9;
import static io.castellan.compat.harness.KafkaServer.CASTELLAN;

import io.castellan.compat.harness.ApacheCliTool;
import io.castellan.compat.harness.ApacheCliToolRunner;
import io.castellan.compat.harness.ApacheRelease;
import io.castellan.compat.harness.CliTranscriptAssertions;
import io.castellan.compat.harness.KafkaCluster;
import io.castellan.compat.harness.KafkaCluster.Roles;
import io.castellan.compat.harness.KafkaServer;
import io.castellan.compat.harness.ProcessLeakCheck;
import io.castellan.compat.harness.TempServerDirectories;
import io.castellan.compat.harness.ZooKeeperOnly;
import io.castellan.testing.FullMatrix;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;

/**
 * Compares the reassignment and leader election tools on three Apache Kafka 3.9.2 brokers and on
 * three Castellan brokers. The clusters run one after the other, because six brokers would overload
 * the machine.
 */
@ExtendWith(ProcessLeakCheck.class)
@FullMatrix
@ZooKeeperOnly
class ReassignmentToolsParityTest {
  /**
   * The Kafka releases whose tools are tested: 2.7.2, the last whose tools also support {@code
   * --zookeeper}, and the newest release.
   */
  private static final List<ApacheRelease> RELEASES =
      List.of(ApacheRelease.KAFKA_2_7_2, ApacheRelease.KAFKA_4_4_0);

  private static final List<String> BROKER_CONFIG =
      List.of(
          "zookeeper.session.timeout.ms=6000",
          "auto.leader.rebalance.enable=false",
          "controlled.shutdown.retry.backoff.ms=500",
          // Keep replica fetches small, so that the replication throttle takes effect. The first
          // fetch is not throttled, and a large one could copy the whole replica.
          "replica.fetch.max.bytes=1000");

  @Test
  void reassignmentsAndElectionsMatchApacheKafka() {
    CliTranscriptAssertions.assertEqual("$ ", runScenario(APACHE_3_9), runScenario(CASTELLAN));
  }

  private static String runScenario(KafkaServer server) {
    StringBuilder transcripts = new StringBuilder();
    try (TempServerDirectories workspace = new TempServerDirectories("replicas");
        KafkaCluster cluster =
            KafkaCluster.withZooKeeper(
                    workspace.directory("brokers"), BROKER_CONFIG, "minSessionTimeout=1000")
                .add(Roles.BROKER, 0, 1, 2)) {
      String connect = cluster.bootstrapControllers();
      for (int id = 0; id < 3; id++) {
        cluster.start(server, id);
      }
      for (ApacheRelease release : RELEASES) {
        try (ApacheCliToolRunner tools = new ApacheCliToolRunner(release)) {
          KafkaCliTranscriptRecorder recorder =
              new KafkaCliTranscriptRecorder(tools, cluster.bootstrap(), connect);
          ReassignmentCliTestCases.run(recorder, workspace.directory("files"));
          transcripts.append(recorder.transcript());
        }
      }
      try (ApacheCliToolRunner tools = new ApacheCliToolRunner(ApacheRelease.KAFKA_3_9_2)) {
        KafkaCliTranscriptRecorder recorder =
            new KafkaCliTranscriptRecorder(tools, "127.0.0.1:" + cluster.port(0), connect);
        runUncleanElection(recorder, cluster, server);
        transcripts.append(recorder.transcript());
      }
      cluster.stopAll();
    }
    return transcripts.toString();
  }

  /**
   * Kills the last in-sync replica of a partition and runs an unclean election, which makes the
   * out-of-sync replica the leader.
   */
  private static void runUncleanElection(
      KafkaCliTranscriptRecorder recorder, KafkaCluster cluster, KafkaServer server) {
    String topic = " --topic lost";
    String unclean = "--election-type unclean --partition 0" + topic;
    recorder.run(ApacheCliTool.TOPICS, "--create --replica-assignment 1:2" + topic);
    recorder.produce(
        List.of("on both"), "--bootstrap-server", "--request-required-acks all" + topic);
    cluster.stop(2);
    cluster.topics().awaitOnlyIsrMember("lost", 1);
    recorder.produce(List.of("on one"), "--bootstrap-server", topic.strip());
    cluster.kill(1);
    recorder.await(ApacheCliTool.TOPICS, "--describe" + topic, "Leader: none");
    recorder.run(ApacheCliTool.LEADER_ELECTION, unclean);
    cluster.start(server, 2);
    recorder.run(ApacheCliTool.TOPICS, "--describe" + topic);
    recorder.run(ApacheCliTool.LEADER_ELECTION, unclean.replace("unclean", "preferred"));
    recorder.run(ApacheCliTool.LEADER_ELECTION, unclean);
    recorder.run(ApacheCliTool.TOPICS, "--describe" + topic);
    recorder.produce(List.of("later"), "--bootstrap-server", topic.strip());
    cluster.start(server, 1);
    cluster.process(1).expectLogError("Truncating committed records");
    cluster.topics().awaitInSync("lost", 2, 1);
    recorder.run(ApacheCliTool.LEADER_ELECTION, unclean.replace("unclean", "preferred"));
    recorder.run(ApacheCliTool.TOPICS, "--describe" + topic);
    recorder.run(
        ApacheCliTool.CONSOLE_CONSUMER,
        "--from-beginning --timeout-ms 20000 --max-messages 2" + topic);
  }
}
