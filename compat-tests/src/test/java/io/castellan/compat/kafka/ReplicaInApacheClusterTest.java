package io.castellan.compat.kafka;

import static io.castellan.compat.harness.KafkaServer.CASTELLAN;
import static org.junit.jupiter.api.Assertions.assertEquals;

import io.castellan.compat.harness.ApacheCliTool;
import io.castellan.compat.harness.ApacheRelease;
import io.castellan.compat.harness.KafkaCluster;
import io.castellan.compat.harness.KafkaCluster.Roles;
import io.castellan.compat.harness.KafkaServer;
import io.castellan.compat.harness.ProcessLeakCheck;
import io.castellan.compat.harness.TestTopics;
import io.castellan.compat.harness.ZooKeeperOnly;
import io.castellan.testing.CompatibilityMatrix;
import io.castellan.testing.RealTimers;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.IntStream;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

/**
 * Tests a Castellan broker as follower and leader in a cluster whose controller is an Apache Kafka
 * broker.
 */
@ExtendWith(ProcessLeakCheck.class)
@RealTimers
@ZooKeeperOnly
class ReplicaInApacheClusterTest {
  /**
   * The release and config of the Apache Kafka brokers in the test cluster.
   *
   * @param protocol the {@code inter.broker.protocol.version} of all brokers
   */
  record ApacheBrokers(ApacheRelease release, String protocol) {}

  private static final int BATCH = 200;
  private static final List<String> BROKER_CONFIG =
      List.of(
          "zookeeper.session.timeout.ms=3000",
          "offsets.topic.replication.factor=3",
          "offsets.topic.num.partitions=3",
          "controlled.shutdown.enable=false",
          "auto.leader.rebalance.enable=false");

  /**
   * Returns the Apache releases and inter-broker protocols to test. Before protocol 2.7, followers
   * truncate with OffsetForLeaderEpoch and leaders write the ISR to ZooKeeper themselves.
   */
  static List<ApacheBrokers> apacheBrokers() {
    List<ApacheBrokers> all =
        List.of(
            new ApacheBrokers(ApacheRelease.KAFKA_3_4_1, "3.4"),
            new ApacheBrokers(ApacheRelease.KAFKA_3_9_2, "3.9"),
            new ApacheBrokers(ApacheRelease.KAFKA_2_7_2, "2.7"),
            new ApacheBrokers(ApacheRelease.KAFKA_2_7_2, "2.6"),
            new ApacheBrokers(ApacheRelease.KAFKA_2_7_2, "0.11.0"));
    String filter =
        System.getProperty("castellan.protocol", CompatibilityMatrix.isFull() ? "" : "3.4");
    return all.stream().filter(apacheBrokers -> apacheBrokers.protocol.startsWith(filter)).toList();
  }

  @ParameterizedTest
  @MethodSource("apacheBrokers")
  void castellanBrokerLosesNoAcknowledgedRecordsAsFollowerOrLeader(
      ApacheBrokers apacheBrokers, @TempDir Path directory) {
    ApacheRelease apacheRelease = apacheBrokers.release;
    List<String> brokerConfig = new ArrayList<>(BROKER_CONFIG);
    brokerConfig.add("inter.broker.protocol.version=" + apacheBrokers.protocol);
    try (KafkaCluster cluster =
            KafkaCluster.withZooKeeper(directory, brokerConfig, "minSessionTimeout=1000")
                .add(Roles.BROKER, 0, 1, 2);
        ClusterTools tools = new ClusterTools(cluster, apacheRelease)) {
      cluster.start(KafkaServer.of(apacheRelease), 0);
      cluster.start(KafkaServer.of(apacheRelease), 1);
      cluster.start(CASTELLAN, 2);
      TestTopics topics = cluster.topics();
      topics.create("t", List.of(List.of(1, 2, 0), List.of(1, 2, 0), List.of(0, 2, 1)));
      produce(tools, 0, 1);
      topics.awaitDescribed(2, "t", "Leader: 1", "Leader: 1", "Leader: 0");

      cluster.kill(1);
      topics.awaitDescribed(
          2,
          "t",
          "Leader: 2 Replicas: 1,2,0 Isr: 2,0",
          "Leader: 2 Replicas: 1,2,0 Isr: 2,0",
          "Leader: 0 Replicas: 0,2,1 Isr: 0,2");
      produce(tools, 2, 2);
      cluster.start(KafkaServer.of(apacheRelease), 1);
      topics.awaitDescribed(0, "t", "Isr: 2,0,1", "Isr: 2,0,1", "Isr: 0,2,1");
      produce(tools, 1, 3);
      assertEquals(3 * BATCH, consume(tools, 2, 3 * BATCH));
      assertEquals(3 * BATCH, consume(tools, 0, 3 * BATCH));

      cluster.stop(2);
      cluster.stop(1);
      cluster.stopAll();
      ReplicaLogAssertions.assertReplicasIdentical(
          List.of(cluster.directory(0), cluster.directory(1), cluster.directory(2)), "t", 3);
    }
  }

  private static void produce(ClusterTools tools, int broker, int round) {
    tools.run(
        broker,
        ApacheCliTool.CONSOLE_PRODUCER,
        IntStream.range(0, BATCH).mapToObj(i -> "round " + round + " record " + i).toList(),
        "--topic t --request-required-acks all --max-partition-memory-bytes 500");
  }

  /** Consumes the topic and returns the number of distinct records. */
  private static long consume(ClusterTools tools, int broker, int count) {
    return tools
        .run(
            broker,
            ApacheCliTool.CONSOLE_CONSUMER,
            "--topic t --from-beginning --timeout-ms 20000 --max-messages " + count)
        .lines()
        .distinct()
        .count();
  }
}
