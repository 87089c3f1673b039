package io.castellan.server.kafka.kraft.controller;

import static java.util.Objects.requireNonNull;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertNotNull;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.castellan.kafka.protocol.ErrorCode;
import io.castellan.kafka.protocol.Uuid;
import io.castellan.kafka.protocol.message.AssignReplicasToDirs;
import io.castellan.kafka.protocol.message.BrokerHeartbeat;
import io.castellan.kafka.protocol.metadata.MetadataVersion;
import io.castellan.kafka.protocol.metadata.PartitionChangeRecord;
import io.castellan.server.kafka.admin.FinalizedFeatureUpdate;
import io.castellan.server.kafka.admin.KafkaAdminApiError;
import io.castellan.server.kafka.common.TopicPartition;
import io.castellan.server.kafka.controller.core.StalledControllerOperation;
import io.castellan.server.kafka.kraft.image.DirectoryIds;
import io.castellan.server.kafka.kraft.image.Registrations;
import io.castellan.server.kafka.metadata.PartitionImage;
import io.castellan.server.kafka.metadata.ReplicaAssignment;
import io.castellan.server.kafka.zk.data.ConfigPaths;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;

/** Transcripts of the controller's decisions. */
class ControllerTest {
  private final ControllerFixture controller = withBrokers(MetadataVersion.LATEST);

  private static ControllerFixture withBrokers(MetadataVersion version) {
    ControllerFixture started = new ControllerFixture(version);
    IntStream.of(1, 2, 3).forEach(id -> started.start(id, false));
    assertEquals(
        ErrorCode.NONE, started.create("t", List.of(1, 2, 3), Map.of("min.insync.replicas", "2")));
    return started;
  }

  private static void assertState(
      ControllerFixture controller, int leader, List<Integer> isr, List<Integer> eligible) {
    PartitionImage partition = controller.partition("t");
    assertEquals(
        List.of(leader, isr, eligible),
        List.of(partition.leader(), partition.isr(), partition.details().eligible()));
  }

  @Test
  void aSilentBrokerIsFencedAndOnlyANewLeaderRaisesTheLeaderEpoch() {
    controller.clock.advanceMs(8_000);
    controller.heartbeat(1, false, List.of());
    controller.heartbeat(2, false, List.of());
    assertEquals(1_001, controller.cluster.expireSessions(), "the time until the next check");
    controller.clock.advanceMs(1_001);
    assertEquals(8_000, controller.cluster.expireSessions());
    controller.commit();
    assertState(controller, 1, List.of(1, 2), List.of());
    assertEquals(0, controller.partition("t").leaderEpoch());

    controller.fence(1);
    assertState(controller, 2, List.of(2), List.of(1));
    assertEquals(1, controller.partition("t").leaderEpoch());
  }

  @Test
  void aPauseOfTheControllerDoesNotCountAgainstTheBrokers() {
    long firstMs = controller.cluster.checkSessions();
    controller.clock.advanceMs(60_000);
    long silentMs = firstMs;
    long delayMs = controller.cluster.checkSessions();
    while (controller.cluster.timeouts() == 0) {
      controller.heartbeat(1, false, List.of());
      controller.heartbeat(2, false, List.of());
      controller.clock.advanceMs(delayMs);
      silentMs += delayMs;
      delayMs = controller.cluster.checkSessions();
    }
    controller.commit();

    assertTrue(firstMs < 2_000, "a pause is noticed well within a session");
    assertEquals(9_001, silentMs);
    assertState(controller, 1, List.of(1, 2), List.of());
  }

  @Test
  void aNewControllerFencesABrokerThatItNeverHearsFrom() {
    controller.failOver(0);
    controller.clock.advanceMs(8_000);
    controller.heartbeat(2, false, List.of());
    controller.heartbeat(3, false, List.of());
    controller.cluster.expireSessions();
    controller.commit();
    assertState(controller, 1, List.of(1, 2, 3), List.of());

    controller.clock.advanceMs(1_001);
    controller.cluster.expireSessions();
    controller.commit();
    assertState(controller, 2, List.of(2, 3), List.of());
  }

  @Test
  void before36AShrinkingIsrRaisesTheLeaderEpoch() {
    ControllerFixture old = withBrokers(MetadataVersion.V3_5_IV2);
    old.fence(3);
    assertEquals(1, old.partition("t").leaderEpoch());
  }

  @Test
  void anEligibleReplicaLeadsInPlaceOfALastLeaderThatMayHaveLostRecords() {
    IntStream.of(3, 2, 1).forEach(controller::fence);
    assertState(controller, -1, List.of(), List.of(1, 2));

    controller.start(3, true);
    controller.start(1, false);
    assertState(controller, -1, List.of(), List.of(2));
    controller.start(2, true);
    assertState(controller, 2, List.of(2), List.of());
    assertFalse(controller.partition("t").details().recovering());
    assertEquals(1, controller.replication.eligibleElections());
  }

  @Test
  void aRunningReplicaCanClaimAPartitionOnlyWhileItHasNoLeader() {
    assertEquals(ErrorCode.INVALID_REQUEST, controller.alterIsr("t", 3, List.of(3)));
    IntStream.of(3, 2, 1).forEach(controller::fence);
    assertEquals(ErrorCode.INELIGIBLE_REPLICA, controller.alterIsr("t", 3, List.of(3)));
    IntStream.of(3, 2).forEach(id -> controller.start(id, false));
    int vacant = controller.partition("t").leaderEpoch();

    assertEquals(ErrorCode.NONE, controller.alterIsr("t", 3, List.of(3)));
    assertState(controller, 3, List.of(3), List.of(1));
    assertEquals(vacant + 1, controller.partition("t").leaderEpoch());
    assertEquals(ErrorCode.INVALID_REQUEST, controller.alterIsr("t", 2, List.of(2)));
  }

  @Test
  void theLastLeaderReturnsIfEveryReplicaMayHaveLostRecords() {
    IntStream.of(3, 2, 1).forEach(controller::fence);
    IntStream.of(3, 2, 1).forEach(id -> controller.start(id, false));
    assertState(controller, 1, List.of(1), List.of());
    assertTrue(controller.partition("t").details().recovering());
  }

  @Test
  void withoutEligibleReplicasTheLastIsrMemberIsAwaitedUntilUncleanElectionIsAllowed() {
    ControllerFixture old = withBrokers(MetadataVersion.V3_9_IV0);
    IntStream.of(3, 2, 1).forEach(old::fence);
    old.start(2, true);
    assertState(old, -1, List.of(1), List.of());

    old.configure("brokers/<default>", Map.of("unclean.leader.election.enable", "true"));
    assertState(old, 2, List.of(2), List.of());
  }

  @Test
  void aLowerMinimumIsrClearsTheEligibleReplicas() {
    IntStream.of(3, 2).forEach(controller::fence);
    controller.configure("topics/t", Map.of("min.insync.replicas", "1"));
    assertState(controller, 1, List.of(1), List.of());
  }

  @Test
  void aBrokerMayStopOnceTheOthersHaveSeenTheNewLeaders() {
    assertFalse(controller.heartbeat(1, true, List.of()).shouldShutDown());
    assertState(controller, 2, List.of(2, 3), List.of());
    assertEquals(ErrorCode.INELIGIBLE_REPLICA, controller.alterIsr("t", List.of(2, 3, 1)));
    controller.heartbeat(2, false, List.of());
    assertFalse(controller.heartbeat(1, true, List.of()).shouldShutDown());
    controller.heartbeat(3, false, List.of());
    assertTrue(controller.heartbeat(1, true, List.of()).shouldShutDown());
    assertNull(controller.image().cluster().broker(1));
  }

  @Test
  void aRunningBrokersIdIsNotGivenToAnotherProcess() {
    assertEquals(
        ErrorCode.DUPLICATE_BROKER_REGISTRATION,
        controller.register(ControllerFixture.registration(1, 9192, -1)));
    // The same directories and ports prove that the former process is gone.
    assertEquals(ErrorCode.NONE, controller.register(ControllerFixture.registration(1, 9092, -1)));
    assertState(controller, 2, List.of(2, 3), List.of());
  }

  @Test
  void aReplicaInAFailedDirectoryLeavesTheIsr() {
    Uuid directory = ControllerFixture.directory(2, 1);
    assign(2, directory);
    controller.heartbeat(2, false, List.of(directory));

    assertState(controller, 1, List.of(1, 3), List.of());
    assertEquals(List.of(2), controller.partition("t").failedReplicas());
  }

  @Test
  void aReplicaThatIsReportedLostIsNotEligible() {
    controller.fence(3);
    assign(2, DirectoryIds.LOST);
    assertState(controller, 1, List.of(1), List.of());
  }

  @Test
  void aNewControllerDropsALostReplicaThatApachesLeftEligible() {
    controller.fence(3);
    controller.alterIsr("t", List.of(1));
    Uuid topic = requireNonNull(controller.image().cluster().topic("t")).id();
    List<Uuid> directories = new ArrayList<>(DirectoryIds.of(controller.partition("t")));
    directories.set(1, DirectoryIds.LOST);
    controller.writer.append(
        List.of(
            new PartitionChangeRecord(
                0, topic, null, -2, null, null, null, (byte) -1, directories, null, null)));
    controller.commit();
    assertState(controller, 1, List.of(1), List.of(2));

    controller.failOver(0);
    assertState(controller, 1, List.of(1), List.of());
  }

  private void assign(int broker, Uuid directory) {
    var replica =
        new AssignReplicasToDirs.Request.TopicData(
            requireNonNull(controller.image().cluster().topic("t")).id(),
            List.of(new AssignReplicasToDirs.Request.PartitionData(0)));
    controller.<AssignReplicasToDirs.Response>call(done ->
        controller.replication.assignDirectories(
            new AssignReplicasToDirs.Request(
                broker,
                controller.epoch(broker),
                List.of(
                    new AssignReplicasToDirs.Request.DirectoryData(directory, List.of(replica)))),
            done));
  }

  @Test
  void aFeatureCannotBeListedTwice() {
    ControllerFixture old = withBrokers(MetadataVersion.V3_9_IV0);
    var updates =
        List.of(
            new FinalizedFeatureUpdate("metadata.version", 22, 1),
            new FinalizedFeatureUpdate("metadata.version", 27, 1));
    assertEquals(
        ErrorCode.INVALID_REQUEST,
        old.<KafkaAdminApiError>call(done -> old.features.update(updates, false, done)).code());
  }

  @Test
  void anUnknownFeatureCannotBeDisabled() {
    var updates = List.of(new FinalizedFeatureUpdate("no.such", 0, 2));
    assertEquals(
        ErrorCode.INVALID_UPDATE_VERSION,
        controller
            .<KafkaAdminApiError>call(done -> controller.features.update(updates, false, done))
            .code());
  }

  @Test
  void aReassignmentEndsWhenTheNewReplicaIsInSyncAndMovesTheLeader() {
    controller.start(4, false);
    controller.reassign("t", List.of(4, 2, 3));
    assertEquals(
        new ReplicaAssignment(List.of(4, 2, 3, 1), List.of(4), List.of(1)),
        controller.partition("t").assignment());

    assertEquals(ErrorCode.NEW_LEADER_ELECTED, controller.alterIsr("t", List.of(1, 2, 3, 4)));
    assertEquals(ReplicaAssignment.of(List.of(4, 2, 3)), controller.partition("t").assignment());
    assertState(controller, 4, List.of(2, 3, 4), List.of());
  }

  @Test
  void aWriteThatTheNextLeaderLacksFailsAndIsForgotten() {
    List<ErrorCode> outcomes = new ArrayList<>();
    controller.topics.requestDeletion("t", controller.topicId("t"), outcomes::add);
    controller.lane.runOnce();
    assertEquals(List.of(), outcomes);

    controller.failOver(0);
    assertEquals(List.of(ErrorCode.NOT_CONTROLLER), outcomes);
    assertNotNull(controller.writer.latest().cluster().topic("t"));
  }

  @Test
  void nothingIsWrittenThatTheFinalizedVersionForbids() {
    ControllerFixture old = withBrokers(MetadataVersion.V3_4_IV0);
    int records = old.log.size();
    assertEquals(
        ErrorCode.UNSUPPORTED_VERSION,
        old.configure(
            "users/alice",
            Map.of("SCRAM-SHA-256", "salt=AA==,stored_key=AA==,server_key=AA==,iterations=4096")));
    assertEquals(
        ErrorCode.INVALID_UPDATE_VERSION,
        old.setLevel("eligible.leader.replicas.version", 1, 1).code());
    assertEquals(ErrorCode.INVALID_UPDATE_VERSION, old.setLevel("metadata.version", 34, 1).code());
    assertEquals(ErrorCode.INVALID_UPDATE_VERSION, old.setLevel("metadata.version", 7, 2).code());
    assertEquals(records, old.log.size());
  }

  @Test
  void turningOnEligibleReplicasLeavesOneMinimumIsrForAllBrokers() {
    ControllerFixture old = withBrokers(MetadataVersion.V4_0_IV3);
    old.configure("brokers/1", Map.of("min.insync.replicas", "3"));
    assertEquals(ErrorCode.NONE, old.setLevel("eligible.leader.replicas.version", 1, 1).code());
    assertEquals(Map.of(), old.image().cluster().config(ConfigPaths.parse("brokers/1")));
    assertEquals(
        Map.of("min.insync.replicas", "1"),
        old.image().cluster().config(ConfigPaths.parse("brokers/<default>")));
  }

  @Test
  void aChangeAboveTheLimitOfABatchWritesNothing() {
    Map<String, String> config = new HashMap<>();
    IntStream.range(0, 300).forEach(i -> config.put("key" + i, "x".repeat(30_000)));
    int records = controller.log.size();
    assertEquals(ErrorCode.POLICY_VIOLATION, controller.configure("brokers/1", config));
    assertEquals(records, controller.log.size());
  }

  @Test
  void aChangeThatHasNoRecordsFailsAlone() {
    assertEquals(
        ErrorCode.UNKNOWN_SERVER_ERROR,
        controller.configure("users/u", Map.of("producer_byte_rate", "x")));
    assertEquals(
        ErrorCode.INVALID_REQUEST,
        controller.<ErrorCode>call(
            done -> controller.writer.write(List.of(Registrations.fencing(77, 1, true)), done)));
    assertEquals(
        ErrorCode.NONE, controller.configure("users/u", Map.of("producer_byte_rate", "1")));
    assertEquals(2, controller.writer.errors());
  }

  @Test
  void aLeaderlessPartitionWaitsForTheReplicasThatCouldLead() {
    Map.of(controller, Set.of(1, 2), withBrokers(MetadataVersion.V3_5_IV2), Set.of(1))
        .forEach((active, candidates) -> {
          active.fence(3);
          active.fence(2);
          assertEquals(List.of(), active.replication.stalledOperations(1));
          active.fence(1);
          assertEquals(
              List.of(
                  new StalledControllerOperation(
                      StalledControllerOperation.Kind.NO_LEADER,
                      candidates,
                      List.of(new TopicPartition("t", 0)))),
              active.replication.stalledOperations(1));
          active.start(1, true);
          assertEquals(List.of(), active.replication.stalledOperations(1));
        });
  }

  @Test
  void aNodeThatStopsDoesNotWaitForItself() {
    assertEquals(ErrorCode.NONE, controller.create("single", List.of(1), Map.of()));
    controller.heartbeat(1, true, List.of());
    assertEquals(List.of(), controller.replication.stalledOperations(1));
    assertEquals(1, controller.replication.stalledOperations(2).size());
  }

  @Test
  void aLateDeletionKeepsANewTopicOfTheSameName() {
    Uuid old = controller.topicId("t");
    controller.<ErrorCode>call(done -> controller.topics.requestDeletion("t", old, done));
    assertEquals(ErrorCode.NONE, controller.create("t", List.of(1), Map.of()));

    controller.<ErrorCode>call(done -> controller.topics.requestDeletion("t", old, done));

    assertNotNull(controller.image().cluster().topic("t"));
  }

  @Test
  void aCordonOutlastsARestartUntilTheBrokerReportsAnother() {
    ControllerFixture cordons = new ControllerFixture(MetadataVersion.V4_3_IV0);
    cordons.start(1, false);
    for (List<Uuid> dirs : List.of(List.of(ControllerFixture.directory(1, 0)), List.<Uuid>of())) {
      var report =
          new BrokerHeartbeat.Request(
              1, cordons.epoch(1), cordons.image().offset(), false, false, List.of(), dirs);
      cordons.<BrokerHeartbeat.Response>call(done -> cordons.cluster.heartbeat(report, done));
      cordons.start(1, true);
      assertEquals(!dirs.isEmpty(), cordons.image().cluster().isCordoned(1));
    }
  }
}
