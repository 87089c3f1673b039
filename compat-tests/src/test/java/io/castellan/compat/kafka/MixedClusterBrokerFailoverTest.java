package io.castellan.compat.kafka;

import static java.util.Objects.requireNonNull;

import io.castellan.compat.harness.ApacheRelease;
import io.castellan.compat.harness.CastellanProcessLauncher;
import io.castellan.compat.harness.ProcessLeakCheck;
import io.castellan.compat.harness.ServerProcess;
import io.castellan.compat.harness.ZooKeeperOnly;
import io.castellan.testing.Await;
import io.castellan.testing.CompatibilityMatrix;
import io.castellan.testing.FreePorts;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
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
    ServerProcess start(MixedApacheCastellanKafkaCluster cluster, int id) {
      return id < 2 == castellanIsController
          ? cluster.startCastellan(id)
          : cluster.startApache(id, apacheRelease);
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
    int port = FreePorts.free();
    try (ServerProcess zooKeeper =
            CastellanProcessLauncher.zooKeeper(directory, port, "minSessionTimeout=1000");
        MixedApacheCastellanKafkaCluster cluster =
            new MixedApacheCastellanKafkaCluster(
                directory, "127.0.0.1:" + port, BROKER_CONFIG, layout.apacheRelease)) {
      Map<Integer, ServerProcess> brokers = new TreeMap<>();
      for (int id = 0; id < 4; id++) {
        brokers.put(id, layout.start(cluster, id));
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
          for (boolean killed : new boolean[] {true, false}) {
            producers.awaitMore(RECORDS_PER_STEP);
            stopOrKill(requireNonNull(brokers.get(leader)), killed);
            producers.awaitMore(RECORDS_PER_STEP);
            brokers.put(leader, layout.start(cluster, leader));
            cluster.awaitInSync("t", 2, INITIAL_ASSIGNMENT.size());
            // Also wait for the second topic's ISR, because the preferred leader election covers
            // all topics and fails if a preferred replica is out of sync.
            cluster.awaitInSync("gone", 2, INITIAL_ASSIGNMENT.size());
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
      brokers.values().forEach(ServerProcess::stop);
      for (int partition = 0; partition < INITIAL_ASSIGNMENT.size(); partition++) {
        ReplicaLogAssertions.assertReplicasIdentical(
            INITIAL_ASSIGNMENT.get(partition).stream().map(cluster::directory).toList(),
            "t-" + partition);
      }
      zooKeeper.stop();
    }
  }

  private static void stopOrKill(ServerProcess broker, boolean killed) {
    if (killed) {
      broker.kill();
    } else {
      broker.stop();
    }
  }

  private static void create(MixedApacheCastellanKafkaCluster cluster, String topic) {
    cluster.createTopic(topic, INITIAL_ASSIGNMENT);
    awaitAssignment(cluster, topic, INITIAL_ASSIGNMENT);
  }

  private static void electPreferredLeaders(MixedApacheCastellanKafkaCluster cluster) {
    KafkaTestSetupClient.admin(
        cluster.bootstrap(), admin -> admin.electLeaders(ElectionType.PREFERRED, null).all());
  }

  /** Waits until each partition has the given replicas and the first one is its leader. */
  private static void awaitAssignment(
      MixedApacheCastellanKafkaCluster cluster, String topic, List<List<Integer>> assignment) {
    cluster
        .everyBroker()
        .awaitPartitions(
            topic,
            "the preferred leaders of " + assignment,
            all ->
                replicas(all).equals(assignment)
                    && all.stream()
                        .allMatch(each -> each.leaderId() == each.replicaNodes().get(0)));
    cluster.awaitInSync(topic, 2, assignment.size());
  }

  private static List<List<Integer>> replicas(List<MetadataResponsePartition> partitions) {
    return partitions.stream().map(MetadataResponsePartition::replicaNodes).toList();
  }

  private static void reassign(
      MixedApacheCastellanKafkaCluster cluster, List<List<Integer>> assignment) {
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

  private static void delete(MixedApacheCastellanKafkaCluster cluster, String topic) {
    cluster.deleteTopics(topic);
    Await.until(
        "all replicas of " + topic + " to be deleted",
        TIMEOUT,
        () ->
            IntStream.range(0, INITIAL_ASSIGNMENT.size())
                .noneMatch(
                    partition ->
                        INITIAL_ASSIGNMENT.get(partition).stream()
                            .anyMatch(
                                id ->
                                    ReplicaLogAssertions.hasReplica(
                                        cluster.directory(id), topic + "-" + partition))));
  }
}
