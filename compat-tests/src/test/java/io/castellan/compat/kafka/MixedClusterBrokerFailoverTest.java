package io.castellan.compat.kafka;

import static io.castellan.compat.harness.KafkaServer.CASTELLAN;

import io.castellan.compat.harness.ApacheRelease;
import io.castellan.compat.harness.KafkaCluster;
import io.castellan.compat.harness.KafkaCluster.Roles;
import io.castellan.compat.harness.KafkaServer;
import io.castellan.compat.harness.ProcessLeakCheck;
import io.castellan.compat.harness.ZooKeeperOnly;
import io.castellan.testing.Await;
import io.castellan.testing.CompatibilityMatrix;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.stream.IntStream;
import org.apache.kafka.clients.admin.NewPartitionReassignment;
import org.apache.kafka.common.ElectionType;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.message.MetadataResponseData.MetadataResponsePartition;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

/**
 * Tests Castellan and Apache Kafka brokers in every role: controller, leader and follower. While
 * producers write, the test kills and shuts down leaders, reassigns partitions and deletes a topic.
 * No record may be lost, and the replicas must be byte-identical.
 */
@ExtendWith(ProcessLeakCheck.class)
@ZooKeeperOnly
class MixedClusterBrokerFailoverTest {
  private static final long RECORDS_PER_STEP = 200;
  private static final Duration TIMEOUT = Duration.ofSeconds(60);
  private static final List<String> BROKER_CONFIG =
      List.of(
          "zookeeper.session.timeout.ms=10000",
          "auto.leader.rebalance.enable=false",
          "offsets.topic.replication.factor=3");

  /**
   * The replica assignment of each partition. Brokers 0 and 1 run one implementation (Castellan or
   * Apache Kafka), and one of them is the controller. Brokers 2 and 3 run the other implementation.
   * The assignment covers every combination of leader and follower implementation.
   */
  private static final List<List<Integer>> INITIAL_ASSIGNMENT =
      List.of(List.of(1, 0), List.of(1, 2), List.of(2, 1), List.of(2, 3));

  private static final List<List<Integer>> REASSIGNMENT =
      List.of(List.of(2, 3), List.of(0, 3), List.of(3, 0), List.of(0, 1));

  /**
   * The brokers of a test cluster.
   *
   * @param apacheRelease the release of the Apache Kafka brokers
   * @param castellanIsController whether the controller is a Castellan broker
   */
  record ClusterLayout(ApacheRelease apacheRelease, boolean castellanIsController) {
    void start(KafkaCluster cluster, int id) {
      cluster.start(
          id < 2 == castellanIsController ? CASTELLAN : KafkaServer.of(apacheRelease), id);
    }
  }

  static List<ClusterLayout> layouts() {
    String filter = System.getProperty("castellan.cast", "");
    List<ClusterLayout> layouts = new ArrayList<>();
    for (ApacheRelease apacheRelease :
        List.of(ApacheRelease.KAFKA_2_7_2, ApacheRelease.KAFKA_3_4_1, ApacheRelease.KAFKA_3_9_2)) {
      layouts.add(new ClusterLayout(apacheRelease, true));
      layouts.add(new ClusterLayout(apacheRelease, false));
    }
    layouts.removeIf(layout -> !layout.toString().contains(filter));
    return layouts;
  }

  @ParameterizedTest
  @MethodSource("layouts")
  void mixedCastellanAndApacheClusterLosesNoRecordsWhenBrokersFailOver(
      ClusterLayout layout, @TempDir Path directory) {
    CompatibilityMatrix.sample(layout.equals(new ClusterLayout(ApacheRelease.KAFKA_3_4_1, true)));
    try (KafkaCluster cluster =
        KafkaCluster.withZooKeeper(directory, BROKER_CONFIG, "minSessionTimeout=1000")
            .add(Roles.BROKER, 0, 1, 2, 3)) {
      for (int id = 0; id < 4; id++) {
        layout.start(cluster, id);
      }
      create(cluster, "t");
      create(cluster, "gone");
      try (AckedRecordDurabilityVerifier producers =
              new AckedRecordDurabilityVerifier(
                  cluster.bootstrap(), "t", INITIAL_ASSIGNMENT.size());
          AckedRecordDurabilityVerifier deletedTopicProducers =
              new AckedRecordDurabilityVerifier(
                  cluster.bootstrap(), "gone", INITIAL_ASSIGNMENT.size())) {
        for (int leader : new int[] {1, 2}) {
          for (boolean killed :
              CompatibilityMatrix.isFull() ? List.of(true, false) : List.of(true)) {
            producers.awaitMore(RECORDS_PER_STEP);
            stopOrKill(cluster, leader, killed);
            producers.awaitMore(RECORDS_PER_STEP);
            layout.start(cluster, leader);
            cluster.topics().awaitInSync("t", 2, INITIAL_ASSIGNMENT.size());
            // Also wait for the second topic's ISR, because the preferred leader election covers
            // all topics and fails if a preferred replica is out of sync.
            cluster.topics().awaitInSync("gone", 2, INITIAL_ASSIGNMENT.size());
            electPreferredLeaders(cluster);
            awaitAssignment(cluster, "t", INITIAL_ASSIGNMENT);
          }
        }
        reassign(cluster, REASSIGNMENT);
        producers.awaitMore(RECORDS_PER_STEP);
        reassign(cluster, INITIAL_ASSIGNMENT);
        producers.awaitMore(RECORDS_PER_STEP);
        deletedTopicProducers.stopAndVerify();
        delete(cluster, "gone");
        producers.awaitMore(RECORDS_PER_STEP);
        producers.stopAndVerify();
      }
      cluster.stopAll();
      for (int partition = 0; partition < INITIAL_ASSIGNMENT.size(); partition++) {
        ReplicaLogAssertions.assertReplicasIdentical(
            INITIAL_ASSIGNMENT.get(partition).stream().map(cluster::directory).toList(),
            "t-" + partition);
      }
    }
  }

  private static void stopOrKill(KafkaCluster cluster, int id, boolean killed) {
    if (killed) {
      cluster.kill(id);
    } else {
      cluster.stop(id);
    }
  }

  private static void create(KafkaCluster cluster, String topic) {
    cluster.topics().create(topic, INITIAL_ASSIGNMENT);
    awaitAssignment(cluster, topic, INITIAL_ASSIGNMENT);
  }

  private static void electPreferredLeaders(KafkaCluster cluster) {
    KafkaTestSetupClient.admin(
        cluster.bootstrap(), admin -> admin.electLeaders(ElectionType.PREFERRED, null).all());
  }

  /** Waits until each partition has the given replicas and the first one is its leader. */
  private static void awaitAssignment(
      KafkaCluster cluster, String topic, List<List<Integer>> assignment) {
    cluster
        .everyBroker()
        .awaitPartitions(
            topic,
            "the preferred leaders of " + assignment,
            all ->
                replicas(all).equals(assignment)
                    && all.stream()
                        .allMatch(each -> each.leaderId() == each.replicaNodes().get(0)));
    cluster.topics().awaitInSync(topic, 2, assignment.size());
  }

  private static List<List<Integer>> replicas(List<MetadataResponsePartition> partitions) {
    return partitions.stream().map(MetadataResponsePartition::replicaNodes).toList();
  }

  private static void reassign(KafkaCluster cluster, List<List<Integer>> assignment) {
    Map<TopicPartition, Optional<NewPartitionReassignment>> plan = new HashMap<>();
    for (List<Integer> ids : assignment) {
      plan.put(
          new TopicPartition("t", plan.size()), Optional.of(new NewPartitionReassignment(ids)));
    }
    KafkaTestSetupClient.admin(
        cluster.bootstrap(), admin -> admin.alterPartitionReassignments(plan).all());
    cluster
        .everyBroker()
        .awaitPartitions(
            "t", "the replicas " + assignment, all -> replicas(all).equals(assignment));
    electPreferredLeaders(cluster);
    awaitAssignment(cluster, "t", assignment);
  }

  private static void delete(KafkaCluster cluster, String topic) {
    cluster.topics().delete(topic);
    Await.until(
        "all replicas of " + topic + " to be deleted",
        TIMEOUT,
        () ->
            IntStream.range(0, INITIAL_ASSIGNMENT.size())
                .noneMatch(partition ->
                    INITIAL_ASSIGNMENT.get(partition).stream()
                        .anyMatch(id ->
                            ReplicaLogAssertions.hasReplica(
                                cluster.directory(id), topic + "-" + partition))));
  }
}
