package io.castellan.server.kafka.zk.membership;

import static java.util.Objects.requireNonNull;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.castellan.kafka.protocol.ErrorCode;
import io.castellan.kafka.protocol.Uuid;
import io.castellan.kafka.protocol.schema.Codecs;
import io.castellan.server.config.BrokerConfig;
import io.castellan.server.config.DynamicBrokerConfigKeys;
import io.castellan.server.config.dynamic.ConfigEntity;
import io.castellan.server.kafka.interbroker.InterBrokerClientFactory;
import io.castellan.server.kafka.metadata.ClusterImage;
import io.castellan.server.kafka.partition.LeaderAndIsrPartitionState;
import io.castellan.server.kafka.txn.core.ProducerIdBlock;
import io.castellan.server.kafka.zk.controller.BrokerMembershipConfig;
import io.castellan.server.kafka.zk.controller.BrokerMembershipTestBase;
import io.castellan.server.zkclient.ZkClientConnectionConfig;
import io.castellan.server.zkclient.ZkMultiOperation;
import io.castellan.zk.protocol.CreateMode;
import io.castellan.zk.protocol.KeeperError;
import io.castellan.zk.protocol.data.Acl;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.OptionalInt;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Tests cluster membership against Apache ZooKeeper. A second client acts as the admin tools. */
final class ZkBrokerLifecycleTest extends BrokerMembershipTestBase {
  @Test
  void firstBrokerCreatesZnodesAndRegistersAndIsElectedController() throws Exception {
    ZkBrokerLifecycle broker = joinedBroker("");
    assertEquals(BROKER, broker.metadataCache().image().controllerId());
    assertTrue(broker.metadataCache().isController());
    assertEquals(
        ENDPOINTS, requireNonNull(broker.metadataCache().image().broker(BROKER)).endpoints());
    assertEquals(
        broker.controllerClient().brokerEpoch(),
        requireNonNull(broker.metadataCache().image().broker(BROKER)).epoch());
    for (String path : List.of("/consumers", "/config/ips", "/admin/delete_topics")) {
      assertEquals(KeeperError.OK, exists(path), path);
    }
    assertTrue(
        read("/brokers/ids/3")
            .startsWith(
                "{\"features\":{\"transaction.version\":{\"min_version\":1,\"max_version\":2}},"),
        read("/brokers/ids/3"));
    assertTrue(read("/controller").contains("\"brokerid\":3"));
    assertEquals("1", read("/controller_epoch"));
    assertEquals("{\"features\":{},\"version\":2,\"status\":1}", read("/feature"));
    assertTrue(read("/cluster/id").contains(broker.metadataCache().image().clusterId()));
  }

  @Test
  void createsZnodesUnderConfiguredChroot() throws Exception {
    joinedBroker("/kafka/a");
    assertEquals(KeeperError.OK, exists("/kafka/a/brokers/ids/3"));
    assertEquals(KeeperError.NO_NODE, exists("/brokers"));
  }

  @Test
  void servesTopicCreatedDirectlyInZooKeeper() throws Exception {
    ZkBrokerLifecycle broker = joinedBroker("");
    put("/config/topics/t", "{\"version\":1,\"config\":{\"retention.ms\":\"5\"}}");
    put("/brokers/topics/t", "{\"version\":1,\"partitions\":{\"1\":[3],\"0\":[3]}}");
    ClusterImage image =
        awaitImage(broker, current -> leads(current, "t", 0) && leads(current, "t", 1));
    LeaderAndIsrPartitionState leaderAndIsr = stateChangeApplier.nextLeaderAndIsr();
    assertEquals(Map.of("retention.ms", "5"), leaderAndIsr.topicConfig());
    assertEquals(requireNonNull(image.topic("t")).id(), leaderAndIsr.topicId());
    assertFalse(leaderAndIsr.topicId().isZero());
    assertTrue(leaderAndIsr.isNew());
    assertTrue(
        read("/brokers/topics/t").contains("\"topic_id\":\"" + leaderAndIsr.topicId() + "\""));
    assertEquals(
        "{\"controller_epoch\":1,\"leader\":3,\"version\":1,\"leader_epoch\":0,\"isr\":[3]}",
        read("/brokers/topics/t/partitions/1/state"));
  }

  @Test
  void createsExpandsAndDeletesTopic() throws Exception {
    ZkBrokerLifecycle broker = joinedBroker("");
    TreeMap<Integer, List<Integer>> replicas = new TreeMap<>(Map.of(0, List.of(3)));
    assertEquals(ErrorCode.NONE, createTopic(broker, "t", replicas));
    awaitImage(broker, current -> leads(current, "t", 0));
    assertEquals(ErrorCode.TOPIC_ALREADY_EXISTS, createTopic(broker, "t", replicas));
    assertEquals("{\"version\":1,\"config\":{\"a\":\"b\"}}", read("/config/topics/t"));

    CompletableFuture<ErrorCode> grown = new CompletableFuture<>();
    broker
        .store()
        .topics()
        .addPartitions("t", new TreeMap<>(Map.of(1, List.of(3))), grown::complete);
    assertEquals(ErrorCode.NONE, grown.get(10, TimeUnit.SECONDS));
    awaitImage(broker, current -> leads(current, "t", 1));

    CompletableFuture<ErrorCode> late = new CompletableFuture<>();
    broker.store().topics().requestDeletion("t", new Uuid(7, 7), late::complete);
    assertEquals(ErrorCode.NONE, late.get(10, TimeUnit.SECONDS));
    assertEquals(KeeperError.NO_NODE, exists("/admin/delete_topics/t"));
    assertEquals(KeeperError.OK, exists("/brokers/topics/t"));

    CompletableFuture<ErrorCode> deleted = new CompletableFuture<>();
    broker
        .store()
        .topics()
        .requestDeletion(
            "t", requireNonNull(broker.metadataCache().image().topic("t")).id(), deleted::complete);
    assertEquals(ErrorCode.NONE, deleted.get(10, TimeUnit.SECONDS));
    awaitImage(broker, current -> current.topic("t") == null);
    awaitExistsResult("/admin/delete_topics/t", KeeperError.NO_NODE);
    assertEquals(KeeperError.NO_NODE, exists("/brokers/topics/t"));
    assertEquals(KeeperError.NO_NODE, exists("/config/topics/t"));
    assertEquals(
        List.of("t-0 false", "t-0 true", "t-1 false", "t-1 true"),
        stateChangeApplier.stopped.stream().sorted().toList());
    assertEquals(ErrorCode.NONE, createTopic(broker, "t", replicas));
    awaitImage(broker, current -> leads(current, "t", 0));
  }

  @Test
  void topicCreationOverwritesLeftoverConfig() throws Exception {
    ZkBrokerLifecycle broker = joinedBroker("");
    put("/config/topics/t", "{\"version\":1,\"config\":{\"retention.ms\":\"5\"}}");
    assertEquals(ErrorCode.NONE, createTopic(broker, "t", new TreeMap<>(Map.of(0, List.of(3)))));
    awaitImage(broker, current -> leads(current, "t", 0));
    assertEquals(Map.of("a", "b"), stateChangeApplier.nextLeaderAndIsr().topicConfig());
  }

  @Test
  void controllerKeepsLeaderEpochFromPreexistingPartitionStateZnode() throws Exception {
    ZkBrokerLifecycle broker = joinedBroker("");
    String state =
        "{\"controller_epoch\":1,\"leader\":3,\"version\":1,\"leader_epoch\":7,\"isr\":[3]}";
    CompletableFuture<KeeperError> restored = new CompletableFuture<>();
    toolClient.multi(
        List.of(
            node("/brokers/topics/t", "{\"version\":1,\"partitions\":{\"0\":[3]}}"),
            node("/brokers/topics/t/partitions", ""),
            node("/brokers/topics/t/partitions/0", ""),
            node("/brokers/topics/t/partitions/0/state", state)),
        result -> restored.complete(result.error()));
    assertEquals(KeeperError.OK, restored.get(10, TimeUnit.SECONDS));
    ClusterImage image = awaitImage(broker, current -> leads(current, "t", 0));
    assertEquals(7, requireNonNull(image.partition("t", 0)).leaderEpoch());
  }

  private static ZkMultiOperation node(String path, String text) {
    return new ZkMultiOperation.CreateNode(path, bytes(text), Acl.OPEN, CreateMode.PERSISTENT);
  }

  @Test
  void createsManyPartitionsAtOnce() throws Exception {
    ZkBrokerLifecycle broker = joinedBroker("");
    TreeMap<Integer, List<Integer>> replicas = new TreeMap<>();
    for (int partition = 0; partition < 150; partition++) {
      replicas.put(partition, List.of(BROKER));
    }
    assertEquals(ErrorCode.NONE, createTopic(broker, "many", replicas));
    ClusterImage image =
        awaitImage(broker, current -> leads(current, "many", 149) && leads(current, "many", 0));
    assertEquals(150, requireNonNull(image.topic("many")).partitions().size());
  }

  @Test
  void completesPartitionCreationStartedByPreviousController() throws Exception {
    ZkBrokerLifecycle broker = joinedBroker("");
    put("/brokers/topics", null);
    put("/brokers/topics/half", "{\"version\":1,\"partitions\":{\"0\":[9]}}");
    put("/brokers/topics/half/partitions", null);
    put("/brokers/topics/half/partitions/0", null);
    put("/brokers/topics/half/partitions/1", null);
    String state =
        "{\"controller_epoch\":0,\"leader\":3,\"version\":1,\"leader_epoch\":6,\"isr\":[3]}";
    put("/brokers/topics/half/partitions/1/state", state);
    CompletableFuture<ErrorCode> grown = new CompletableFuture<>();
    broker
        .store()
        .topics()
        .addPartitions(
            "half", new TreeMap<>(Map.of(1, List.of(3), 2, List.of(3))), grown::complete);
    assertEquals(ErrorCode.NONE, grown.get(10, TimeUnit.SECONDS));
    ClusterImage image =
        awaitImage(broker, current -> leads(current, "half", 1) && leads(current, "half", 2));
    assertEquals(6, requireNonNull(image.partition("half", 1)).leaderEpoch());
    assertEquals(0, requireNonNull(image.partition("half", 2)).leaderEpoch());
  }

  @Test
  void tracksDynamicConfigChanges() throws Exception {
    ZkBrokerLifecycle broker = joinedBroker("");
    assertEquals(ErrorCode.NONE, createTopic(broker, "t", new TreeMap<>(Map.of(0, List.of(3)))));
    setConfig(broker, "topics/t", Map.of("retention.ms", "7"));
    awaitImage(broker, current -> "7".equals(current.topicConfig("t").get("retention.ms")));
    put("/config/topics/t", "{\"version\":1,\"config\":{\"retention.ms\":\"8\"}}");
    createSequential("/config/changes/config_change_", "\"t\"");
    awaitImage(broker, current -> "8".equals(current.topicConfig("t").get("retention.ms")));
    assertEquals("t {retention.ms=8}", stateChangeApplier.lastConfig);
    put("/config/brokers/<default>", "{\"version\":1,\"config\":{\"x\":\"y\"}}");
    createSequential(
        "/config/changes/config_change_", "{\"version\":2,\"entity_path\":\"brokers/<default>\"}");
    awaitImage(broker, current -> "y".equals(current.config(ConfigEntity.ALL_BROKERS).get("x")));
  }

  /**
   * The only ISR member is offline. The out-of-sync replica must be elected as soon as unclean
   * leader election is enabled as the cluster-wide default.
   */
  @Test
  void enablingUncleanElectionClusterWideElectsOutOfSyncReplica() throws Exception {
    for (String path : List.of("/brokers", "/brokers/topics")) {
      put(path, null);
    }
    put("/brokers/topics/t", "{\"version\":1,\"partitions\":{\"0\":[99,3]}}");
    put("/brokers/topics/t/partitions", null);
    put("/brokers/topics/t/partitions/0", null);
    put(
        "/brokers/topics/t/partitions/0/state",
        "{\"controller_epoch\":0,\"leader\":99,\"version\":1,\"leader_epoch\":6,\"isr\":[99]}");
    ZkBrokerLifecycle broker = joinedBroker("");
    awaitImage(broker, current -> current.partition("t", 0) != null && !leads(current, "t", 0));
    assertTrue(DynamicBrokerConfigKeys.takesEffect("unclean.leader.election.enable"));
    assertEquals(0, broker.replicationStats().uncleanElections());
    setConfig(broker, "brokers/<default>", Map.of("unclean.leader.election.enable", "true"));
    awaitImage(broker, current -> leads(current, "t", 0));
    assertEquals(1, broker.replicationStats().uncleanElections());
    assertEquals(1, broker.replicationStats().electionMicros().count());
  }

  @Test
  void loadsScramCredentialsBeforeBrokerJoinsCluster() throws Exception {
    joinedBroker("");
    put("/config/users/alice%20b", "{\"version\":1,\"config\":{\"SCRAM-SHA-256\":\"salt=\"}}");
    ZkBrokerLifecycle starting = newBroker("");
    starting.resolveIdentity(OptionalInt.of(BROKER)).get(10, TimeUnit.SECONDS);
    starting.loadUserConfigs().get(10, TimeUnit.SECONDS);
    assertEquals(
        Map.of("alice b", Map.of("SCRAM-SHA-256", "salt=")),
        starting.metadataCache().image().userConfigs());
  }

  @Test
  @Tag("slow")
  void failsToJoinWhenBrokerIdIsInUse() throws Exception {
    joinedBroker("");
    Map<String, String> shortTimeout = properties("");
    shortTimeout.put("zookeeper.session.timeout.ms", "1000");
    ZkBrokerLifecycle second =
        newBroker(BrokerMembershipConfig.of(BrokerConfig.of(shortTimeout)), null);
    second.resolveIdentity(OptionalInt.empty()).get(10, TimeUnit.SECONDS);
    ExecutionException e =
        assertThrows(
            ExecutionException.class,
            () ->
                second
                    .join(new RecordingStateChangeApplier(), () -> ENDPOINTS, () -> false)
                    .get(60, TimeUnit.SECONDS));
    assertTrue(
        e.toString().contains("Cannot register broker ID 3: /brokers/ids/3 is held by"),
        e.toString());
  }

  /**
   * Simulates a restart after an Apache Kafka broker was killed. Apache Kafka does not store its
   * ZooKeeper session ID and password, so the new process cannot close the old session and must
   * wait for it to expire.
   */
  @Test
  void waitsForSessionOfKilledBrokerToExpire() throws Exception {
    ZkBrokerLifecycle successor = newBroker("");
    successor.resolveIdentity(OptionalInt.empty()).get(10, TimeUnit.SECONDS);
    String path = "/brokers/ids/" + BROKER;
    CompletableFuture<KeeperError> registered = new CompletableFuture<>();
    toolClient.create(
        path,
        bytes("{}"),
        Acl.OPEN,
        CreateMode.EPHEMERAL,
        created -> registered.complete(created.error()));
    assertEquals(KeeperError.OK, registered.get(10, TimeUnit.SECONDS));
    long session = owner(path);
    CompletableFuture<Void> joined =
        successor.join(new RecordingStateChangeApplier(), () -> ENDPOINTS, () -> false);
    assertThrows(TimeoutException.class, () -> joined.get(1, TimeUnit.SECONDS));
    zookeeper.expire(session);
    joined.get(10, TimeUnit.SECONDS);
    assertTrue(successor.metadataCache().isController());
  }

  @Test
  void restartedBrokerClosesItsOldZooKeeperSessionAndRegistersImmediately() throws Exception {
    joinedBroker("");
    Path session = dir.resolve("session");
    Path copy = dir.resolve("copy");
    Files.copy(session, copy);
    ZkBrokerLifecycle successor =
        ZkBrokerLifecycle.connect(
            settings(""),
            ZkClientConnectionConfig.tcp(transport, List.of(zookeeper.address())),
            new InterBrokerClientFactory(transport, Codecs.interpreted()),
            toolLane,
            copy);
    successor.resolveIdentity(OptionalInt.empty()).get(10, TimeUnit.SECONDS);
    // The restarted broker has closed the first broker's ZooKeeper session. Stop the first broker
    // so that it does not reconnect.
    lifecycles.get(0).close();
    successor
        .join(new RecordingStateChangeApplier(), () -> ENDPOINTS, () -> false)
        .get(10, TimeUnit.SECONDS);
    lifecycles.set(0, successor);
    assertTrue(successor.metadataCache().isController());
  }

  @Test
  void generatesBrokerIdWhenNoneIsConfigured() throws Exception {
    Map<String, String> properties = properties("");
    properties.put("broker.id", "-1");
    ZkBrokerLifecycle broker =
        newBroker(BrokerMembershipConfig.of(BrokerConfig.of(properties)), null);
    assertEquals(
        1001, broker.resolveIdentity(OptionalInt.empty()).get(10, TimeUnit.SECONDS).brokerId());
    ZkBrokerLifecycle again =
        newBroker(BrokerMembershipConfig.of(BrokerConfig.of(properties)), null);
    assertEquals(
        1002, again.resolveIdentity(OptionalInt.empty()).get(10, TimeUnit.SECONDS).brokerId());
    ZkBrokerLifecycle stored =
        newBroker(BrokerMembershipConfig.of(BrokerConfig.of(properties)), null);
    assertEquals(7, stored.resolveIdentity(OptionalInt.of(7)).get(10, TimeUnit.SECONDS).brokerId());
  }

  @Test
  void failsWhenZooKeeperIsUnreachable() throws Exception {
    zookeeper.close();
    Map<String, String> properties = properties("");
    properties.put("zookeeper.connection.timeout.ms", "300");
    ZkBrokerLifecycle broker =
        newBroker(BrokerMembershipConfig.of(BrokerConfig.of(properties)), null);
    ExecutionException e =
        assertThrows(
            ExecutionException.class,
            () -> broker.resolveIdentity(OptionalInt.empty()).get(10, TimeUnit.SECONDS));
    assertTrue(e.toString().contains("no session"), e.toString());
    zookeeper.restart();
  }

  @Test
  void allocatesConsecutiveProducerIdBlocks() throws Exception {
    ZkBrokerLifecycle broker = joinedBroker("");
    assertEquals(new ProducerIdBlock(0, 999), nextBlock(broker));
    assertEquals(new ProducerIdBlock(1000, 1999), nextBlock(broker));
  }

  private static ProducerIdBlock nextBlock(ZkBrokerLifecycle broker) throws Exception {
    CompletableFuture<@Nullable ProducerIdBlock> block = new CompletableFuture<>();
    broker.controllerClient().producerIdBlocks().reserve(block::complete);
    return requireNonNull(block.get(10, TimeUnit.SECONDS));
  }
}
