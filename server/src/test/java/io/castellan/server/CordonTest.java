package io.castellan.server;

import static java.util.Objects.requireNonNull;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertInstanceOf;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.castellan.kafka.protocol.metadata.MetadataVersion;
import io.castellan.server.config.kraft.KraftConfig;
import io.castellan.testing.Await;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.ExecutionException;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.AlterConfigOp;
import org.apache.kafka.clients.admin.ConfigEntry;
import org.apache.kafka.clients.admin.FeatureUpdate;
import org.apache.kafka.clients.admin.NewPartitionReassignment;
import org.apache.kafka.clients.admin.NewPartitions;
import org.apache.kafka.clients.admin.NewTopic;
import org.apache.kafka.clients.admin.UpdateFeaturesOptions;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.common.KafkaFuture;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.TopicPartitionReplica;
import org.apache.kafka.common.config.ConfigResource;
import org.apache.kafka.common.errors.InvalidConfigurationException;
import org.apache.kafka.common.errors.InvalidReplicaAssignmentException;
import org.apache.kafka.common.errors.InvalidReplicationFactorException;
import org.apache.kafka.common.errors.InvalidRequestException;
import org.apache.kafka.common.serialization.StringSerializer;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Broker 2 has two log directories, which the tests cordon. */
@Tag("slow")
final class CordonTest {
  private static final String KEY = "cordoned.log.dirs";

  @TempDir Path directory;

  @ParameterizedTest
  @ValueSource(strings = {"raft", "zookeeper"})
  void noReplicaIsPlacedBehindACordon(String quorum) throws Exception {
    try (KraftTestCluster cluster = new KraftTestCluster(directory, 1)) {
      cluster.define(
          1,
          KraftTestCluster.COMBINED,
          Map.of(KraftConfig.QUORUM_TYPE, quorum, "num.partitions", "4"));
      cluster.define(
          2,
          "broker",
          Map.of(
              KraftConfig.QUORUM_TYPE,
              quorum,
              "num.partitions",
              "4",
              "log.dirs",
              dir("a") + "," + dir("b"),
              KEY,
              dir("a")));
      cluster.start(1);
      cluster.start(2);
      try (Admin admin = cluster.admin()) {
        Await.strictly(
            "both brokers",
            () -> requireNonNull(cluster.node(1).broker()).logCluster().liveBrokers().size() == 2);
        cordonOneDirectory(admin);
        cordon(admin, dir("a") + "," + dir("b")).get();
        awaitCordon(cluster, true);
        assertBrokerIsLeftOut(cluster, admin);
        cordon(admin, "").get();
        awaitCordon(cluster, false);
        create(admin, new NewTopic("wide", 1, (short) 2)).get();
        move(admin, "old", "a").get();
        awaitLog("a", "old-0");
      }
    }
  }

  private void cordonOneDirectory(Admin admin) throws Exception {
    assertEquals(List.of(dir("a")), cordoned(admin));
    create(admin, new NewTopic("old", Map.of(0, List.of(2), 1, List.of(2)))).get();
    awaitLog("b", "old-0");
    awaitLog("b", "old-1");
    assertRefused(InvalidReplicaAssignmentException.class, "", move(admin, "old", "a"));
    assertRefused(InvalidReplicaAssignmentException.class, "", move(admin, "later", "a"));
    assertRefused(InvalidRequestException.class, "not in log.dirs", cordon(admin, dir("c")));

    // The broker remembers this directory for the replica, but only until it is cordoned.
    assertThrows(ExecutionException.class, move(admin, "later", "b")::get);
    cordon(admin, dir("b")).get();
    assertEquals(List.of(dir("b")), cordoned(admin));
    create(admin, new NewTopic("later", Map.of(0, List.of(2)))).get();
    awaitLog("a", "later-0");
    move(admin, "old", "b").get();
  }

  private static void assertBrokerIsLeftOut(KraftTestCluster cluster, Admin admin)
      throws Exception {
    create(admin, new NewTopic("new", 2, (short) 1)).get();
    admin.createPartitions(Map.of("new", NewPartitions.increaseTo(4))).all().get();
    for (String topic : List.of("new", "automatic")) {
      try (var producer =
          new KafkaProducer<>(
              Map.of("bootstrap.servers", cluster.bootstrapServers(), "metadata.max.age.ms", "100"),
              new StringSerializer(),
              new StringSerializer())) {
        Await.strictly("the partitions", () -> producer.partitionsFor(topic).size() == 4);
        producer
            .partitionsFor(topic)
            .forEach(partition -> assertEquals(1, partition.replicas()[0].id()));
      }
    }
    assertRefused(
        InvalidReplicationFactorException.class,
        "cordoned",
        create(admin, new NewTopic("wide", 1, (short) 2)));
    for (KafkaFuture<?> manual :
        List.of(
            create(admin, new NewTopic("manual", Map.of(0, List.of(1, 2)))),
            admin
                .createPartitions(Map.of("new", NewPartitions.increaseTo(5, List.of(List.of(2)))))
                .all(),
            addReplica(admin, "new"))) {
      assertRefused(InvalidReplicaAssignmentException.class, "cordoned", manual);
    }
    addReplica(admin, "later").get();
  }

  @Test
  void kraftNeedsItsVersionAndTheBrokersValidation() throws Exception {
    try (KraftTestCluster cluster = new KraftTestCluster(directory, 2)) {
      cluster.define(
          2,
          KraftTestCluster.COMBINED,
          Map.of(
              KraftConfig.QUORUM_TYPE,
              "raft",
              "log.dirs",
              dir("a") + "," + dir("b"),
              KEY,
              dir("a")));
      cluster.format(2, "-t", "mBEqJRlfTu2Jn33UBJlsUg", "--release-version", "4.2");
      cluster.start(2);
      try (Admin admin = cluster.admin();
          Admin controller =
              Admin.create(
                  Map.of("bootstrap.controllers", "127.0.0.1:" + cluster.controllerPort(2)))) {
        assertEquals(List.of(dir("a")), cordoned(admin));
        create(admin, new NewTopic("t", 2, (short) 1)).get();
        awaitLog("b", "t-0");
        awaitLog("b", "t-1");
        assertRefused(InvalidReplicaAssignmentException.class, "", move(admin, "t", "a"));
        assertRefused(
            InvalidConfigurationException.class, "metadata.version >= 4.3-IV0", cordon(admin, "*"));

        var upgrade =
            new FeatureUpdate(MetadataVersion.V4_3_IV0.level(), FeatureUpdate.UpgradeType.UPGRADE);
        admin
            .updateFeatures(Map.of("metadata.version", upgrade), new UpdateFeaturesOptions())
            .all()
            .get();
        assertEquals(List.of(dir("a")), cordoned(admin));
        assertRefused(InvalidConfigurationException.class, "subset", cordon(controller, dir("b")));
        cordon(admin, dir("a") + "," + dir("b")).get();
        assertRefused(
            InvalidReplicationFactorException.class,
            "cordoned",
            create(admin, new NewTopic("u", 1, (short) 1)));
        cordon(controller, dir("b")).get();
        Await.strictly("the smaller cordon", () -> cordoned(admin).equals(List.of(dir("b"))));
      }
    }
  }

  @Test
  void anInitialTopicWaitsForTheCordonToBeLifted() throws Exception {
    try (KraftTestCluster cluster = new KraftTestCluster(directory, 2)) {
      cluster.define(
          2,
          KraftTestCluster.COMBINED,
          Map.of(
              KraftConfig.QUORUM_TYPE,
              "raft",
              "log.dirs",
              dir("a"),
              KEY,
              "*",
              "castellan.initial.topics",
              "first:1:1"));
      cluster.start(2);
      try (Admin admin = cluster.admin()) {
        assertTrue(admin.listTopics().names().get().isEmpty());
        cordon(admin, "").get();
        awaitLog("a", "first-0");
      }
    }
  }

  private String dir(String name) {
    return directory.resolve(name).toString();
  }

  private void awaitLog(String dir, String partition) throws Exception {
    Await.strictly(
        partition + " in " + dir, () -> Files.exists(directory.resolve(dir).resolve(partition)));
  }

  private static void awaitCordon(KraftTestCluster cluster, boolean expected) throws Exception {
    Await.strictly(
        "broker 1 to learn of it",
        () ->
            requireNonNull(cluster.node(1).broker()).logCluster().registration(2).cordoned()
                == expected);
  }

  private KafkaFuture<Void> move(Admin admin, String topic, String dir) {
    return admin
        .alterReplicaLogDirs(Map.of(new TopicPartitionReplica(topic, 0, 2), dir(dir)))
        .all();
  }

  private static KafkaFuture<Void> create(Admin admin, NewTopic topic) {
    return admin.createTopics(List.of(topic)).all();
  }

  private static KafkaFuture<Void> addReplica(Admin admin, String topic) {
    return admin
        .alterPartitionReassignments(
            Map.of(
                new TopicPartition(topic, 0),
                Optional.of(new NewPartitionReassignment(List.of(2, 1)))))
        .all();
  }

  private static KafkaFuture<Void> cordon(Admin admin, String dirs) {
    var set = new AlterConfigOp(new ConfigEntry(KEY, dirs), AlterConfigOp.OpType.SET);
    return admin
        .incrementalAlterConfigs(
            Map.of(new ConfigResource(ConfigResource.Type.BROKER, "2"), List.of(set)))
        .all();
  }

  private static List<String> cordoned(Admin admin) throws Exception {
    return requireNonNull(admin.describeLogDirs(List.of(2)).allDescriptions().get().get(2))
        .entrySet()
        .stream()
        .filter(dir -> dir.getValue().isCordoned())
        .map(Map.Entry::getKey)
        .toList();
  }

  private static void assertRefused(
      Class<? extends Exception> type, String reason, KafkaFuture<?> call) {
    String refusal =
        assertInstanceOf(type, assertThrows(ExecutionException.class, call::get).getCause())
            .toString();
    assertTrue(refusal.contains(reason), refusal);
  }
}
