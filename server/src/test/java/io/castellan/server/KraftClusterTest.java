package io.castellan.server;

import static io.castellan.server.KraftTestCluster.COMBINED;
import static java.util.Objects.requireNonNull;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNotEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.castellan.server.config.ConfigException;
import io.castellan.server.config.kraft.KraftConfig;
import io.castellan.server.config.kraft.KraftMetaProperties;
import io.castellan.testing.Await;
import io.castellan.testing.RealTimers;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.Future;
import java.util.stream.IntStream;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.NewTopic;
import org.apache.kafka.clients.admin.QuorumInfo;
import org.apache.kafka.clients.admin.QuorumInfo.ReplicaState;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.serialization.IntegerDeserializer;
import org.apache.kafka.common.serialization.IntegerSerializer;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** Runs clusters whose controllers are the embedded ensemble against Apache Kafka's clients. */
@Timeout(180)
class KraftClusterTest {
  private static final String CLUSTER_ID = "MkU3OEVBNTcwNTJENDM2Qk";
  private static final TopicPartition PARTITION = new TopicPartition("events", 0);

  @TempDir Path directory;

  @Test
  void formattedStandaloneNodeKeepsItsClusterIdUsersAndTopicsAcrossARestart() throws Exception {
    try (KraftTestCluster cluster = new KraftTestCluster(directory, 0)) {
      Map<String, String> config =
          cluster.define(
              0, COMBINED, Map.of("metadata.log.dir", directory.resolve("metadata").toString()));
      config.remove("controller.quorum.voters");
      config.put("controller.quorum.bootstrap.servers", "localhost:" + cluster.controllerPort(0));
      cluster.format(
          0, "-t", CLUSTER_ID, "--standalone", "-S", "SCRAM-SHA-512=[name=a/b,password=x]");
      cluster.start(0);
      try (Admin admin = cluster.admin()) {
        admin.createTopics(List.of(new NewTopic("events", 1, (short) 1))).all().get();
      }
      cluster.stop(0);
      cluster.start(0);

      try (Admin admin = cluster.admin()) {
        assertEquals(CLUSTER_ID, admin.describeCluster().clusterId().get());
        assertEquals(Set.of("events"), admin.listTopics().names().get());
        assertEquals(Set.of("a/b"), admin.describeUserScramCredentials().all().get().keySet());
        QuorumInfo quorum = admin.describeMetadataQuorum().quorumInfo().get();
        assertEquals(0, quorum.leaderId());
        assertEquals(List.of(0), ids(quorum.voters()));
        assertEquals(List.of(), quorum.observers());
        assertEquals(
            cluster.controllerPort(0),
            requireNonNull(quorum.nodes().get(0)).endpoints().get(0).port());
      }
    }
  }

  @Test
  @Tag("slow")
  @RealTimers
  void threeNodesLoseNoAcknowledgedRecordWhenTheQuorumLeaderIsKilled() throws Exception {
    // These three node ids have the same low 8 bits. They would collide if used as ZooKeeper server
    // ids, because a session id holds only those 8 bits of the server id.
    List<Integer> ids = List.of(0, 256, 3072);
    try (KraftTestCluster cluster = new KraftTestCluster(directory, 0, 256, 3072)) {
      ids.forEach(id -> cluster.define(id, COMBINED, Map.of("broker.session.timeout.ms", "4000")));
      cluster.start(0, 256, 3072);
      cluster.everyBroker().awaitBrokers(3);
      QuorumInfo before;
      try (Admin admin = cluster.admin()) {
        before = admin.describeMetadataQuorum().quorumInfo().get();
        List<Integer> replicas = new ArrayList<>(List.of(before.leaderId()));
        ids.stream().filter(id -> id != before.leaderId()).forEach(replicas::add);
        NewTopic topic =
            new NewTopic("events", Map.of(0, replicas)).configs(Map.of("min.insync.replicas", "2"));
        admin.createTopics(List.of(topic)).all().get();
      }
      assertEquals(ids, ids(before.voters()));
      cluster.everyBroker().awaitInSync("events");

      try (KafkaProducer<Integer, Integer> producer =
          new KafkaProducer<>(
              Map.of("bootstrap.servers", cluster.bootstrapServers(), "acks", "all"),
              new IntegerSerializer(),
              new IntegerSerializer())) {
        List<Future<?>> sends = new ArrayList<>();
        for (int value = 0; value < 600; value++) {
          sends.add(producer.send(new ProducerRecord<>("events", value)));
          if (value == 200) {
            sends.get(value).get();
          } else if (value == 400) {
            cluster.kill(before.leaderId());
          }
        }
        for (Future<?> send : sends) {
          send.get();
        }
      }
      assertEquals(IntStream.range(0, 600).boxed().toList(), consume(cluster, 600));

      try (Admin admin = cluster.admin()) {
        QuorumInfo after = admin.describeMetadataQuorum().quorumInfo().get();
        assertNotEquals(before.leaderId(), after.leaderId());
        assertTrue(after.leaderEpoch() > before.leaderEpoch());
        assertEquals(-1, position(after, before.leaderId()));

        cluster.start(before.leaderId());
        // A node starts through any controller, perhaps before its own has found the leader.
        Await.strictly(
            "the restarted voter has caught up",
            () ->
                position(admin.describeMetadataQuorum().quorumInfo().get(), before.leaderId())
                    > before.highWatermark());
      }
    }
  }

  @Test
  void brokerJoinsSeparateControllerOnlyIfBothBelongToSameCluster() throws Exception {
    try (KraftTestCluster cluster = new KraftTestCluster(directory, 1)) {
      cluster.define(1, "controller", Map.of("cluster.id", CLUSTER_ID));
      cluster.define(2, "broker", Map.of());
      cluster.define(3, "broker", Map.of("cluster.id", "another-cluster"));
      cluster.start(2, 1);
      try (Admin admin = cluster.admin()) {
        assertEquals(CLUSTER_ID, admin.describeCluster().clusterId().get());
        QuorumInfo quorum = admin.describeMetadataQuorum().quorumInfo().get();
        assertEquals(List.of(1), ids(quorum.voters()));
        assertEquals(List.of(2), ids(quorum.observers()));
      }

      String message =
          requireNonNull(assertThrows(ConfigException.class, () -> cluster.start(3)).getMessage());
      assertTrue(
          message.contains("cluster id another-cluster, but the controller has " + CLUSTER_ID),
          message);
      assertTrue(Files.notExists(cluster.logDir(3)));

      // Simulate the loss of the controller's disk. After its restart, the controller creates a
      // new, empty cluster with the old cluster id.
      cluster.stop(2);
      cluster.stop(1);
      Files.move(cluster.logDir(1), directory.resolve("lost"));
      cluster.start(1);
      message =
          requireNonNull(assertThrows(ConfigException.class, () -> cluster.start(2)).getMessage());
      assertTrue(message.contains("belongs to another cluster with the same id"), message);
    }
  }

  @Test
  void brokerDescribesTheQuorumThroughABootstrapServerThatIsNotTheLeader() throws Exception {
    try (KraftTestCluster cluster = new KraftTestCluster(directory, 1, 2)) {
      cluster.define(1, "controller", Map.of());
      cluster.define(2, "controller", Map.of());
      String follower = "127.0.0.1:" + cluster.controllerPort(1);
      cluster
          .define(3, "broker", Map.of("controller.quorum.bootstrap.servers", follower))
          .remove("controller.quorum.voters");
      cluster.start(1, 2, 3);

      try (Admin admin = cluster.admin()) {
        // Among voters with the same data, the one with the highest id is elected.
        assertEquals(2, admin.describeMetadataQuorum().quorumInfo().get().leaderId());
      }
    }
  }

  @Test
  void emptyAndNewlyFormattedNodesFindOutThatTheControllersRunTheEnsemble() throws Exception {
    try (KraftTestCluster cluster = new KraftTestCluster(directory, 1, 2)) {
      Map<String, String> raft = Map.of(KraftConfig.QUORUM_TYPE, "raft");
      cluster.define(1, "controller", Map.of("cluster.id", CLUSTER_ID));
      cluster.define(2, "controller", raft);
      cluster.define(3, "broker", raft);
      cluster.define(4, "broker", raft);
      cluster.format(2, "-t", CLUSTER_ID);
      cluster.format(4, "-t", "another-cluster");

      cluster.start(3, 2, 1);

      for (int id : List.of(2, 3)) {
        assertEquals("castellan-1", KraftMetaProperties.read(cluster.logDir(id)).version());
        assertTrue(Files.notExists(cluster.logDir(id).resolve("__cluster_metadata-0")));
      }
      try (Admin admin = cluster.admin()) {
        assertEquals(CLUSTER_ID, admin.describeCluster().clusterId().get());
      }
      String message =
          requireNonNull(assertThrows(ConfigException.class, () -> cluster.start(4)).getMessage());
      assertTrue(message.contains("cluster id another-cluster"), message);
      assertEquals("1", KraftMetaProperties.read(cluster.logDir(4)).version());
    }
  }

  private static List<Integer> consume(KraftTestCluster cluster, int count) {
    List<Integer> values = new ArrayList<>();
    try (KafkaConsumer<Integer, Integer> consumer =
        new KafkaConsumer<>(
            Map.of(
                "bootstrap.servers", cluster.bootstrapServers(), "auto.offset.reset", "earliest"),
            new IntegerDeserializer(),
            new IntegerDeserializer())) {
      consumer.assign(List.of(PARTITION));
      while (values.size() < count) {
        consumer.poll(Duration.ofSeconds(1)).forEach(record -> values.add(record.value()));
      }
    }
    return values;
  }

  private static List<Integer> ids(List<ReplicaState> replicas) {
    return replicas.stream().map(ReplicaState::replicaId).toList();
  }

  private static long position(QuorumInfo quorum, int id) {
    return quorum.voters().get(ids(quorum.voters()).indexOf(id)).logEndOffset();
  }
}
