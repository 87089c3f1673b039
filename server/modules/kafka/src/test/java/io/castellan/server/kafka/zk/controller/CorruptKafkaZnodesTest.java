package io.castellan.server.kafka.zk.controller;

import static java.util.Objects.requireNonNull;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.castellan.kafka.protocol.ErrorCode;
import io.castellan.server.kafka.metadata.FeatureRange;
import io.castellan.server.kafka.security.KafkaAclOperation;
import io.castellan.server.kafka.security.KafkaAclSnapshot;
import io.castellan.server.kafka.security.ResourceType;
import io.castellan.server.kafka.txn.core.ProducerIdBlock;
import io.castellan.server.kafka.zk.membership.ZkBrokerLifecycle;
import io.castellan.testing.Await;
import io.castellan.zk.protocol.KeeperError;
import java.util.List;
import java.util.Map;
import java.util.OptionalInt;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;

/** Tests that a corrupt znode affects only the resource that it describes. */
final class CorruptKafkaZnodesTest extends BrokerMembershipTestBase {
  @Test
  void deniesAccessWhenAclZnodeIsCorrupt() throws Exception {
    ZkBrokerLifecycle broker = joinedBroker("");
    put("/kafka-acl", null);
    put("/kafka-acl/Topic", null);
    put(
        "/kafka-acl/Topic/t",
        "{\"version\":1,\"acls\":[{\"principal\":\"User:eve\",\"permissionType\":\"Deny\","
            + "\"host\":\"*\",\"operation\":\"Unheard\"}]}");
    broker.store().acls().loadAndWatch().get(10, TimeUnit.SECONDS);
    assertEquals(
        KafkaAclSnapshot.Decision.DENIED,
        broker
            .store()
            .acls()
            .snapshot()
            .decide("User:eve", "10.0.0.1", KafkaAclOperation.READ, ResourceType.TOPIC, "t"));
  }

  @Test
  void corruptClusterIdFailsStartupWithPathInMessage() throws Exception {
    put("/cluster", null);
    put("/cluster/id", "{");
    CompletableFuture<?> start = newBroker("").resolveIdentity(OptionalInt.empty());
    ExecutionException failed =
        assertThrows(ExecutionException.class, () -> start.get(10, TimeUnit.SECONDS));
    assertTrue(String.valueOf(failed.getMessage()).contains("/cluster/id"), failed::toString);
  }

  @Test
  void corruptFeatureZnodeDoesNotPreventBrokerFromJoiningCluster() throws Exception {
    put("/feature", "{");
    ZkBrokerLifecycle broker = joinedBroker("");
    assertEquals(ErrorCode.NONE, createTopic(broker, "t", new TreeMap<>(Map.of(0, List.of(3)))));
    awaitImage(broker, image -> leads(image, "t", 0));
  }

  @Test
  void corruptPartitionStateBlocksNeitherShutdownNorDeletion() throws Exception {
    ZkBrokerLifecycle broker = joinedBroker("");
    assertEquals(ErrorCode.NONE, createTopic(broker, "t", new TreeMap<>(Map.of(0, List.of(3)))));
    awaitImage(broker, image -> leads(image, "t", 0));
    put("/brokers/topics/t/partitions/1", null);
    put("/brokers/topics/t/partitions/1/state", "{");
    CompletableFuture<ErrorCode> grown = new CompletableFuture<>();
    broker
        .store()
        .topics()
        .addPartitions("t", new TreeMap<>(Map.of(1, List.of(3))), grown::complete);
    assertEquals(ErrorCode.NONE, grown.get(10, TimeUnit.SECONDS));

    CompletableFuture<Object> stillLed = new CompletableFuture<>();
    broker
        .controllerClient()
        .withController(controllerApi ->
            requireNonNull(controllerApi).controlledShutdown(BROKER, stillLed::complete));
    assertEquals(List.of(), stillLed.get(10, TimeUnit.SECONDS));
    assertEquals("{", read("/brokers/topics/t/partitions/1/state"));

    CompletableFuture<ErrorCode> deleted = new CompletableFuture<>();
    broker
        .store()
        .topics()
        .requestDeletion(
            "t", requireNonNull(broker.metadataCache().image().topic("t")).id(), deleted::complete);
    assertEquals(ErrorCode.NONE, deleted.get(10, TimeUnit.SECONDS));
    awaitExistsResult("/brokers/topics/t", KeeperError.NO_NODE);
  }

  @Test
  void corruptTopicDoesNotBlockLeaderElectionOfOthers() throws Exception {
    ZkBrokerLifecycle broker = joinedBroker("");
    put("/brokers/topics/bad", "{");
    put("/brokers/topics/nowhere", "{\"version\":1,\"partitions\":{\"0\":[]}}");
    put("/config/topics/good", "[]");
    put("/brokers/ids/x", "{}");
    assertEquals(ErrorCode.NONE, createTopic(broker, "good", new TreeMap<>(Map.of(0, List.of(3)))));
    awaitImage(broker, image -> leads(image, "good", 0));
    CompletableFuture<ErrorCode> grown = new CompletableFuture<>();
    broker
        .store()
        .topics()
        .addPartitions("bad", new TreeMap<>(Map.of(1, List.of(3))), grown::complete);
    assertEquals(ErrorCode.UNKNOWN_SERVER_ERROR, grown.get(10, TimeUnit.SECONDS));
    CompletableFuture<@Nullable List<Map<String, FeatureRange>>> features =
        new CompletableFuture<>();
    broker.store().features().readSupportedFeatures(features::complete);
    assertTrue(requireNonNull(features.get(10, TimeUnit.SECONDS)).contains(Map.of()));
    delete("/controller");
    awaitImage(broker, image -> leads(image, "good", 0));
    assertEquals(ErrorCode.NONE, createTopic(broker, "more", new TreeMap<>(Map.of(0, List.of(3)))));
    awaitImage(broker, image -> leads(image, "more", 0));
  }

  @Test
  void corruptTopicIsRemovedFromMetadataWhenItsZnodeIsDeleted() throws Exception {
    ZkBrokerLifecycle broker = joinedBroker("");
    assertEquals(ErrorCode.NONE, createTopic(broker, "t", new TreeMap<>(Map.of(0, List.of(3)))));
    awaitImage(broker, image -> leads(image, "t", 0));
    put("/brokers/topics/t", "{");
    delete("/controller");
    awaitContent("/controller_epoch", "2");
    assertEquals(ErrorCode.NONE, createTopic(broker, "more", new TreeMap<>(Map.of(0, List.of(3)))));
    awaitImage(broker, image -> leads(image, "more", 0) && image.topic("t") != null);
    for (String suffix : List.of("/partitions/0/state", "/partitions/0", "/partitions", "")) {
      delete("/brokers/topics/t" + suffix);
    }
    awaitImage(broker, image -> image.topic("t") == null);
  }

  @Test
  void allocatesNoProducerIdsFromCorruptBlockZnode() throws Exception {
    ZkBrokerLifecycle broker = joinedBroker("");
    put("/latest_producer_id_block", "nonsense");
    CompletableFuture<@Nullable ProducerIdBlock> block = new CompletableFuture<>();
    broker.controllerClient().producerIdBlocks().reserve(block::complete);
    assertNull(block.get(10, TimeUnit.SECONDS));
  }

  /**
   * A corrupt request znode must be deleted, because tools cannot submit a new request while it
   * exists.
   */
  @Test
  void deletesCorruptReassignmentAndElectionZnodes() throws Exception {
    joinedBroker("");
    for (String corrupt : List.of("{", "", "{\"version\":1,\"partitions\":[]}")) {
      for (String path :
          List.of("/admin/reassign_partitions", "/admin/preferred_replica_election")) {
        put(path, corrupt);
        awaitExistsResult(path, KeeperError.NO_NODE);
      }
    }
  }

  @Test
  void corruptNotificationZnodesDoNotBlockValidNotifications() throws Exception {
    ZkBrokerLifecycle broker = joinedBroker("");
    assertEquals(ErrorCode.NONE, createTopic(broker, "t", new TreeMap<>(Map.of(0, List.of(3)))));
    awaitImage(broker, image -> leads(image, "t", 0));
    stateChangeApplier.nextLeaderAndIsr();
    createSequential("/log_dir_event_notification/log_dir_event_", "{");
    createSequential(
        "/log_dir_event_notification/log_dir_event_", "{\"version\":1,\"broker\":3,\"event\":1}");
    createSequential("/isr_change_notification/isr_change_", "{\"partitions\":3}");
    awaitExistsResult("/log_dir_event_notification/log_dir_event_0000000000", KeeperError.NO_NODE);
    awaitExistsResult("/log_dir_event_notification/log_dir_event_0000000001", KeeperError.NO_NODE);
    awaitExistsResult("/isr_change_notification/isr_change_0000000000", KeeperError.NO_NODE);
    stateChangeApplier
        // Only one of the notification znodes was valid. It reports a log directory event, which
        // makes the controller resend LeaderAndIsr.
        .nextLeaderAndIsr();
  }

  @Test
  void electsNewControllerWhenControllerZnodeIsCorrupt() throws Exception {
    ZkBrokerLifecycle broker = joinedBroker("");
    put("/controller", "{");
    awaitContent("/controller_epoch", "2");
    assertTrue(read("/controller").contains("\"brokerid\":3"));
    assertEquals(ErrorCode.NONE, createTopic(broker, "t", new TreeMap<>(Map.of(0, List.of(3)))));
    awaitImage(broker, image -> leads(image, "t", 0));
  }

  @Test
  void electsControllerOnceCorruptEpochZnodeIsFixed() throws Exception {
    ZkBrokerLifecycle broker = joinedBroker("");
    put("/controller_epoch", "x");
    delete("/controller");
    awaitResignation(broker);
    assertEquals(KeeperError.NO_NODE, exists("/controller"));
    put("/controller_epoch", "7");
    awaitContent("/controller_epoch", "8");
    assertEquals(ErrorCode.NONE, createTopic(broker, "t", new TreeMap<>(Map.of(0, List.of(3)))));
    awaitImage(broker, image -> leads(image, "t", 0));
  }

  /** Brokers would reject a controller whose epoch restarted from 0. */
  @Test
  void controllerEpochKeepsIncreasingAfterEpochZnodeIsDeleted() throws Exception {
    ZkBrokerLifecycle broker = joinedBroker("");
    delete("/controller");
    awaitContent("/controller_epoch", "2");
    delete("/controller_epoch");
    assertEquals(ErrorCode.NONE, createTopic(broker, "t", new TreeMap<>(Map.of(0, List.of(3)))));
    awaitImage(broker, image -> leads(image, "t", 0));
    awaitContent("/controller_epoch", "3");
    assertTrue(read("/brokers/topics/t/partitions/0/state").contains("\"controller_epoch\":3"));
  }

  private static void awaitResignation(ZkBrokerLifecycle broker) {
    Await.strictly(
        "the controller to resign",
        () -> {
          CompletableFuture<Boolean> resigned = new CompletableFuture<>();
          broker
              .controllerClient()
              .withController(controllerApi -> resigned.complete(controllerApi == null));
          return resigned.get(10, TimeUnit.SECONDS);
        });
  }

  private void awaitContent(String path, String text) {
    Await.strictly(text + " in " + path, () -> read(path).equals(text));
  }
}
