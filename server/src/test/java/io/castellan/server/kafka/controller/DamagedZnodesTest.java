package io.castellan.server.kafka.controller;

import static java.util.Objects.requireNonNull;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.castellan.kafka.protocol.ErrorCode;
import io.castellan.server.kafka.acl.AclTable;
import io.castellan.server.kafka.acl.Operation;
import io.castellan.server.kafka.acl.ResourceType;
import io.castellan.server.kafka.txn.ProducerIdBlock;
import io.castellan.server.kafka.znodes.BrokerZnode;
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
final class DamagedZnodesTest extends MemberFixture {
  @Test
  void deniesAccessWhenAclZnodeIsCorrupt() throws Exception {
    ClusterMember member = joined("");
    put("/kafka-acl", null);
    put("/kafka-acl/Topic", null);
    put(
        "/kafka-acl/Topic/t",
        "{\"version\":1,\"acls\":[{\"principal\":\"User:eve\",\"permissionType\":\"Deny\","
            + "\"host\":\"*\",\"operation\":\"Unheard\"}]}");
    member.zkStores().accessRules().follow().get(10, TimeUnit.SECONDS);
    assertEquals(
        AclTable.Decision.DENIED,
        member
            .zkStores()
            .accessRules()
            .table()
            .decide("User:eve", "10.0.0.1", Operation.READ, ResourceType.TOPIC, "t"));
  }

  @Test
  void corruptClusterIdFailsStartupWithPathInMessage() throws Exception {
    put("/cluster", null);
    put("/cluster/id", "{");
    CompletableFuture<?> start = member("").identify(OptionalInt.empty());
    ExecutionException failed =
        assertThrows(ExecutionException.class, () -> start.get(10, TimeUnit.SECONDS));
    assertTrue(String.valueOf(failed.getMessage()).contains("/cluster/id"), failed::toString);
  }

  @Test
  void corruptFeatureZnodeDoesNotPreventJoining() throws Exception {
    put("/feature", "{");
    ClusterMember member = joined("");
    assertEquals(ErrorCode.NONE, create(member, "t", new TreeMap<>(Map.of(0, List.of(3)))));
    shows(member, now -> leads(now, "t", 0));
  }

  @Test
  void corruptPartitionStateBlocksNeitherShutdownNorDeletion() throws Exception {
    ClusterMember member = joined("");
    assertEquals(ErrorCode.NONE, create(member, "t", new TreeMap<>(Map.of(0, List.of(3)))));
    shows(member, now -> leads(now, "t", 0));
    put("/brokers/topics/t/partitions/1", null);
    put("/brokers/topics/t/partitions/1/state", "{");
    CompletableFuture<ErrorCode> grown = new CompletableFuture<>();
    member
        .zkStores()
        .topicAdmin()
        .addPartitions("t", new TreeMap<>(Map.of(1, List.of(3))), grown::complete);
    assertEquals(ErrorCode.NONE, grown.get(10, TimeUnit.SECONDS));

    CompletableFuture<Object> relieved = new CompletableFuture<>();
    member
        .controllerClient()
        .askController(desk -> requireNonNull(desk).relieve(BROKER, relieved::complete));
    assertEquals(List.of(), relieved.get(10, TimeUnit.SECONDS));
    assertEquals("{", read("/brokers/topics/t/partitions/1/state"));

    CompletableFuture<ErrorCode> deleted = new CompletableFuture<>();
    member.zkStores().topicAdmin().requestDeletion("t", deleted::complete);
    assertEquals(ErrorCode.NONE, deleted.get(10, TimeUnit.SECONDS));
    eventually("/brokers/topics/t", KeeperError.NO_NODE);
  }

  @Test
  void corruptTopicDoesNotBlockLeaderElectionOfOthers() throws Exception {
    ClusterMember member = joined("");
    put("/brokers/topics/bad", "{");
    put("/brokers/topics/nowhere", "{\"version\":1,\"partitions\":{\"0\":[]}}");
    put("/config/topics/good", "[]");
    put("/brokers/ids/x", "{}");
    assertEquals(ErrorCode.NONE, create(member, "good", new TreeMap<>(Map.of(0, List.of(3)))));
    shows(member, now -> leads(now, "good", 0));
    CompletableFuture<ErrorCode> grown = new CompletableFuture<>();
    member
        .zkStores()
        .topicAdmin()
        .addPartitions("bad", new TreeMap<>(Map.of(1, List.of(3))), grown::complete);
    assertEquals(ErrorCode.UNKNOWN_SERVER_ERROR, grown.get(10, TimeUnit.SECONDS));
    CompletableFuture<@Nullable List<Map<String, BrokerZnode.Levels>>> features =
        new CompletableFuture<>();
    member.zkStores().featureAdmin().survey(features::complete);
    assertTrue(requireNonNull(features.get(10, TimeUnit.SECONDS)).contains(Map.of()));
    delete("/controller");
    shows(member, now -> leads(now, "good", 0));
    assertEquals(ErrorCode.NONE, create(member, "more", new TreeMap<>(Map.of(0, List.of(3)))));
    shows(member, now -> leads(now, "more", 0));
  }

  @Test
  void corruptTopicIsRemovedFromImageWhenItsZnodeIsDeleted() throws Exception {
    ClusterMember member = joined("");
    assertEquals(ErrorCode.NONE, create(member, "t", new TreeMap<>(Map.of(0, List.of(3)))));
    shows(member, now -> leads(now, "t", 0));
    put("/brokers/topics/t", "{");
    delete("/controller");
    eventuallyHolds("/controller_epoch", "2");
    assertEquals(ErrorCode.NONE, create(member, "more", new TreeMap<>(Map.of(0, List.of(3)))));
    shows(member, now -> leads(now, "more", 0) && now.topic("t") != null);
    for (String below : List.of("/partitions/0/state", "/partitions/0", "/partitions", "")) {
      delete("/brokers/topics/t" + below);
    }
    shows(member, now -> now.topic("t") == null);
  }

  @Test
  void allocatesNoProducerIdsFromCorruptBlockZnode() throws Exception {
    ClusterMember member = joined("");
    put("/latest_producer_id_block", "nonsense");
    CompletableFuture<@Nullable ProducerIdBlock> block = new CompletableFuture<>();
    member.controllerClient().producerIdBlocks().reserve(block::complete);
    assertNull(block.get(10, TimeUnit.SECONDS));
  }

  /** Tools cannot submit a new request while the znode exists. */
  @Test
  void deletesCorruptReassignmentAndElectionZnodes() throws Exception {
    joined("");
    for (String damaged : List.of("{", "", "{\"version\":1,\"partitions\":[]}")) {
      for (String path :
          List.of("/admin/reassign_partitions", "/admin/preferred_replica_election")) {
        put(path, damaged);
        eventually(path, KeeperError.NO_NODE);
      }
    }
  }

  @Test
  void corruptNotificationsDoNotBlockValidOnes() throws Exception {
    ClusterMember member = joined("");
    assertEquals(ErrorCode.NONE, create(member, "t", new TreeMap<>(Map.of(0, List.of(3)))));
    shows(member, now -> leads(now, "t", 0));
    host.next();
    createSequential("/log_dir_event_notification/log_dir_event_", "{");
    createSequential(
        "/log_dir_event_notification/log_dir_event_", "{\"version\":1,\"broker\":3,\"event\":1}");
    createSequential("/isr_change_notification/isr_change_", "{\"partitions\":3}");
    eventually("/log_dir_event_notification/log_dir_event_0000000000", KeeperError.NO_NODE);
    eventually("/log_dir_event_notification/log_dir_event_0000000001", KeeperError.NO_NODE);
    eventually("/isr_change_notification/isr_change_0000000000", KeeperError.NO_NODE);
    host.next(); // The valid event makes the controller resend LeaderAndIsr.
  }

  @Test
  void electsNewControllerWhenControllerZnodeIsCorrupt() throws Exception {
    ClusterMember member = joined("");
    put("/controller", "{");
    eventuallyHolds("/controller_epoch", "2");
    assertTrue(read("/controller").contains("\"brokerid\":3"));
    assertEquals(ErrorCode.NONE, create(member, "t", new TreeMap<>(Map.of(0, List.of(3)))));
    shows(member, now -> leads(now, "t", 0));
  }

  @Test
  void electsControllerOnceCorruptEpochZnodeIsFixed() throws Exception {
    ClusterMember member = joined("");
    put("/controller_epoch", "x");
    delete("/controller");
    awaitResignation(member);
    assertEquals(KeeperError.NO_NODE, exists("/controller"));
    put("/controller_epoch", "7");
    eventuallyHolds("/controller_epoch", "8");
    assertEquals(ErrorCode.NONE, create(member, "t", new TreeMap<>(Map.of(0, List.of(3)))));
    shows(member, now -> leads(now, "t", 0));
  }

  /** Brokers would reject a controller whose epoch restarted from 0. */
  @Test
  void continuesControllerEpochAfterEpochZnodeIsDeleted() throws Exception {
    ClusterMember member = joined("");
    delete("/controller");
    eventuallyHolds("/controller_epoch", "2");
    delete("/controller_epoch");
    assertEquals(ErrorCode.NONE, create(member, "t", new TreeMap<>(Map.of(0, List.of(3)))));
    shows(member, now -> leads(now, "t", 0));
    eventuallyHolds("/controller_epoch", "3");
    assertTrue(read("/brokers/topics/t/partitions/0/state").contains("\"controller_epoch\":3"));
  }

  private static void awaitResignation(ClusterMember member) throws Exception {
    boolean resigned = false;
    for (long end = System.nanoTime() + TimeUnit.SECONDS.toNanos(10); !resigned; ) {
      assertTrue(System.nanoTime() < end, "the broker did not resign as controller");
      CompletableFuture<Boolean> answer = new CompletableFuture<>();
      member.controllerClient().askController(desk -> answer.complete(desk == null));
      resigned = answer.get(10, TimeUnit.SECONDS);
    }
  }

  private void eventuallyHolds(String path, String text) throws Exception {
    long deadline = System.nanoTime() + TimeUnit.SECONDS.toNanos(10);
    while (!read(path).equals(text)) {
      assertTrue(System.nanoTime() < deadline, path);
    }
  }
}
