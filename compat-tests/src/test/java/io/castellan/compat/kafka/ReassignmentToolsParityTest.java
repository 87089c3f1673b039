package io.castellan.compat.kafka;

import io.castellan.compat.harness.ApacheCliTool;
import io.castellan.compat.harness.ApacheCliToolRunner;
import io.castellan.compat.harness.ApacheRelease;
import io.castellan.compat.harness.CastellanProcessLauncher;
import io.castellan.compat.harness.CliTranscriptAssertions;
import io.castellan.compat.harness.ProcessLeakCheck;
import io.castellan.compat.harness.ServerProcess;
import io.castellan.compat.harness.TempServerDirectories;
import io.castellan.compat.harness.ZooKeeperOnly;
import io.castellan.testing.FreePorts;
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
    CliTranscriptAssertions.assertEqual("$ ", runScenario(true), runScenario(false));
  }

  private static String runScenario(boolean useApache) {
    StringBuilder transcripts = new StringBuilder();
    int port = FreePorts.free();
    String connect = "127.0.0.1:" + port;
    try (TempServerDirectories workspace = new TempServerDirectories("replicas");
        ServerProcess zooKeeper =
            CastellanProcessLauncher.zooKeeper(
                workspace.directory("zookeeper"), port, "minSessionTimeout=1000");
        MixedApacheCastellanKafkaCluster cluster =
            new MixedApacheCastellanKafkaCluster(
                workspace.directory("brokers"),
                connect,
                BROKER_CONFIG,
                ApacheRelease.KAFKA_3_9_2)) {
      for (int id = 0; id < 3; id++) {
        start(cluster, id, useApache);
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
        runUncleanElection(recorder, cluster, useApache);
        transcripts.append(recorder.transcript());
      }
      for (int id = 0; id < 3; id++) {
        cluster.broker(id).stop();
      }
      zooKeeper.stop();
    }
    return transcripts.toString();
  }

  private static ServerProcess start(
      MixedApacheCastellanKafkaCluster cluster, int id, boolean useApache) {
    return useApache
        ? cluster.startApache(id, ApacheRelease.KAFKA_3_9_2)
        : cluster.startCastellan(id);
  }

  /**
   * Kills the last in-sync replica of a partition and runs an unclean election, which makes the
   * out-of-sync replica the leader.
   */
  private static void runUncleanElection(
      KafkaCliTranscriptRecorder recorder,
      MixedApacheCastellanKafkaCluster cluster,
      boolean useApache) {
    String topic = " --topic lost";
    String unclean = "--election-type unclean --partition 0" + topic;
    recorder.run(ApacheCliTool.TOPICS, "--create --replica-assignment 1:2" + topic);
    recorder.produce(
        List.of("on both"), "--bootstrap-server", "--request-required-acks all" + topic);
    cluster.broker(2).stop();
    cluster.awaitOnlyIsrMember("lost", 1);
    recorder.produce(List.of("on one"), "--bootstrap-server", topic.strip());
    cluster.broker(1).kill();
    recorder.await(ApacheCliTool.TOPICS, "--describe" + topic, "Leader: none");
    recorder.run(ApacheCliTool.LEADER_ELECTION, unclean);
    start(cluster, 2, useApache);
    recorder.run(ApacheCliTool.TOPICS, "--describe" + topic);
    recorder.run(ApacheCliTool.LEADER_ELECTION, unclean.replace("unclean", "preferred"));
    recorder.run(ApacheCliTool.LEADER_ELECTION, unclean);
    recorder.run(ApacheCliTool.TOPICS, "--describe" + topic);
    recorder.produce(List.of("later"), "--bootstrap-server", topic.strip());
    start(cluster, 1, useApache).expectLogError("Truncating committed records");
    cluster.awaitInSync("lost", 2, 1);
    recorder.run(ApacheCliTool.LEADER_ELECTION, unclean.replace("unclean", "preferred"));
    recorder.run(ApacheCliTool.TOPICS, "--describe" + topic);
    recorder.run(
        ApacheCliTool.CONSOLE_CONSUMER,
        "--from-beginning --timeout-ms 20000 --max-messages 2" + topic);
  }
}
