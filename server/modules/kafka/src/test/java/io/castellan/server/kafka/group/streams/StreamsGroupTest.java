package io.castellan.server.kafka.group.streams;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.castellan.kafka.protocol.ErrorCode;
import io.castellan.kafka.protocol.message.StreamsGroupHeartbeat.Request;
import io.castellan.kafka.protocol.message.StreamsGroupHeartbeat.Request.Endpoint;
import io.castellan.kafka.protocol.message.StreamsGroupHeartbeat.Request.KeyValue;
import io.castellan.kafka.protocol.message.StreamsGroupHeartbeat.Request.TaskIds;
import io.castellan.kafka.protocol.message.StreamsGroupHeartbeat.Response;
import io.castellan.server.kafka.common.TopicPartition;
import io.castellan.server.kafka.group.common.GroupDescription;
import io.castellan.server.kafka.group.common.OffsetCommitterIdentity;
import io.castellan.server.kafka.metadata.ClusterImage;
import java.lang.ref.WeakReference;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/**
 * Tests the heartbeat responses of a streams group. The expected messages and epochs are those of
 * Apache Kafka 4.4.
 */
class StreamsGroupTest {
  private final StreamsGroupSimulator simulator = new StreamsGroupSimulator(0);

  @BeforeEach
  void createSourceTopic() {
    simulator.faultsDisabled = true;
    simulator.setTopic("text", 2);
  }

  // ---- request helpers ----

  private static List<TaskIds> ids(String... tasks) {
    TreeMap<String, List<Integer>> bySubtopology = new TreeMap<>();
    for (String task : tasks) {
      String[] parts = task.split("_", 2);
      bySubtopology
          .computeIfAbsent(parts[0], p -> new ArrayList<>())
          .add(Integer.valueOf(parts[1]));
    }
    List<TaskIds> ids = new ArrayList<>();
    bySubtopology.forEach(
        (subtopologyId, partitions) -> ids.add(new TaskIds(subtopologyId, partitions)));
    return ids;
  }

  private Request join(String member, @Nullable String instance, int topologyEpoch) {
    return new Request(
        StreamsGroupSimulator.GROUP,
        member,
        0,
        -1,
        instance,
        null,
        60_000,
        StreamsTopologyFixtures.wordCount(topologyEpoch),
        List.of(),
        List.of(),
        List.of(),
        "process-" + member,
        new Endpoint(member, 80),
        List.of(),
        null,
        null,
        false);
  }

  /**
   * Builds a heartbeat request.
   *
   * @param owned the owned active tasks; null to omit them
   */
  private static Request heartbeat(
      String member, @Nullable String instance, int epoch, @Nullable List<TaskIds> owned) {
    return new Request(
        StreamsGroupSimulator.GROUP,
        member,
        epoch,
        0,
        instance,
        null,
        -1,
        null,
        owned,
        owned == null ? null : List.of(),
        owned == null ? null : List.of(),
        null,
        null,
        null,
        null,
        null,
        false);
  }

  private Response send(Request request) {
    List<StreamsHeartbeatResult> responses = new ArrayList<>();
    simulator.send(request, responses::add);
    simulator.commitAll();
    assertEquals(1, responses.size());
    simulator.createTopics(responses.get(0).topicsToCreate());
    return responses.get(0).response();
  }

  private static String active(Response response) {
    StringBuilder text = new StringBuilder();
    List<Response.TaskIds> tasks = response.activeTasks();
    if (tasks == null) {
      return "unchanged";
    }
    tasks.forEach(subtopologyTasks ->
        text.append(subtopologyTasks.subtopologyId()).append(subtopologyTasks.partitions()));
    return text.toString();
  }

  private static List<Response.Status> statusList(Response response) {
    return Objects.requireNonNull(response.status());
  }

  private static List<Integer> statuses(Response response) {
    return statusList(response).stream().map(status -> (int) status.statusCode()).toList();
  }

  private static void assertError(ErrorCode error, String message, Response response) {
    assertEquals(error, ErrorCode.forCode(response.errorCode()));
    assertEquals(message, response.errorMessage());
  }

  // ---- tests ----

  @Test
  void descriptionLeavesOutTasksThatAreBeingRevoked() {
    send(join("a", null, 0));
    int epoch = send(heartbeat("a", null, 2, null)).memberEpoch();
    assertEquals(4, simulator.group().describe().members().get(0).assignment().size());
    send(join("b", null, 0));
    assertEquals(epoch, send(heartbeat("a", null, epoch, null)).memberEpoch());
    assertEquals(2, simulator.group().describe().members().get(0).assignment().size());
  }

  @Test
  void staticMemberCanLeaveWhileItsPreviousHeartbeatIsStillQueued() {
    int epoch = send(join("a", "i", 0)).memberEpoch();
    // This join keeps a log write in flight, so the next two requests are batched together.
    simulator.send(join("b", null, 0), outcome -> {});
    simulator.send(heartbeat("a", "i", epoch, null), outcome -> {});
    send(heartbeat("a", "i", -2, null));

    assertEquals(0, send(join("a2", "i", 0)).errorCode());
  }

  @Test
  void memberIsNotEvictedWhileItsHeartbeatWaitsForLogWrite() {
    int epoch = send(join("a", null, 0)).memberEpoch();
    simulator.advanceTime(44_000);
    // This join keeps a log write in flight, so the next heartbeat has to wait.
    simulator.send(join("b", null, 0), outcome -> {});
    List<StreamsHeartbeatResult> queued = new ArrayList<>();
    simulator.send(heartbeat("a", null, epoch, null), queued::add);
    simulator.advanceTime(2_000);
    simulator.commitAll();
    assertEquals(List.of("a", "b"), memberIds());
    assertEquals(0, queued.get(0).response().errorCode());
    simulator.advanceTime(45_000);
    simulator.commitAll();
    assertEquals(List.of(), memberIds());
  }

  @Test
  void memberThatDoesNotRevokeTasksIsEvictedDespiteHeartbeats() {
    send(join("a", null, 0));
    int epoch = send(heartbeat("a", null, 2, null)).memberEpoch();
    send(join("b", null, 0));
    for (int i = 0; i < 2; i++) {
      assertEquals(0, send(heartbeat("a", null, epoch, null)).errorCode());
      simulator.advanceTime(31_000);
      simulator.commitAll();
    }
    assertFalse(memberIds().contains("a"));
  }

  private List<String> memberIds() {
    return simulator.group().describe().members().stream()
        .map(GroupDescription.Member::id)
        .sorted()
        .toList();
  }

  @Test
  void fullGroupAdmitsOnlyExistingMembers() {
    simulator.options =
        new EffectiveStreamsGroupConfig(45_000, 5_000, 2, 60_000, 10_000, 0, 0, 0, List.of());
    send(join("a", null, 0));
    send(join("b", "i", 0));
    send(heartbeat("b", "i", -2, null));

    assertError(
        ErrorCode.GROUP_MAX_SIZE_REACHED,
        "The streams group has reached its maximum capacity of 2 members.",
        send(join("c", null, 0)));
    assertEquals(0, send(join("a", null, 0)).errorCode());
    assertEquals(0, send(join("b2", "i", 0)).errorCode());
    send(heartbeat("a", null, -1, null));
    assertEquals(0, send(join("c", null, 0)).errorCode());
  }

  @Test
  void assignsTasksOnceInternalTopicsExist() {
    Response first = send(join("a", null, 0));
    Response next = send(heartbeat("a", null, first.memberEpoch(), null));

    assertEquals(2, first.memberEpoch());
    assertEquals("", active(first));
    assertEquals(List.of(3), statuses(first));
    assertEquals(
        "Internal topics are missing: counts, by-word", statusList(first).get(0).statusDetail());
    assertEquals(3, next.memberEpoch());
    assertEquals("0[0, 1]1[0, 1]", active(next));
    assertEquals(List.of(), statuses(next));
    assertEquals("Stable", simulator.group().stateAsString());
  }

  @Test
  void assignsTaskOnlyAfterPreviousOwnerRevokesIt() {
    send(join("a", null, 0));
    int epoch = send(heartbeat("a", null, 2, null)).memberEpoch();

    Response joined = send(join("b", null, 0));
    Response revoking = send(heartbeat("a", null, epoch, null));
    Response waiting = send(heartbeat("b", null, joined.memberEpoch(), null));
    Response released = send(heartbeat("a", null, epoch, ids("0_0", "1_0")));
    Response granted = send(heartbeat("b", null, waiting.memberEpoch(), null));

    assertEquals("", active(joined));
    assertEquals("0[0]1[0]", active(revoking));
    assertEquals("unchanged", active(waiting));
    assertEquals(epoch + 1, released.memberEpoch());
    assertEquals("0[1]1[1]", active(granted));
    assertEquals("Stable", simulator.group().stateAsString());
  }

  @Test
  void firstAssignmentWaitsForInitialRebalanceDelay() {
    simulator.options =
        new EffectiveStreamsGroupConfig(
            45_000, 5_000, 100, 60_000, 10_000, 3_000, 1_000, 0, List.of());
    simulator.setTopic("by-word", 2);
    simulator.setTopic("counts", 2);

    Response first = send(join("a", null, 0));
    Response second = send(join("b", null, 0));
    simulator.advanceTime(3_000);
    simulator.commitAll();
    Response next = send(heartbeat("a", null, first.memberEpoch(), null));

    assertEquals(
        List.of(1, 1, 3), List.of(first.memberEpoch(), second.memberEpoch(), next.memberEpoch()));
    assertEquals(List.of(5), statuses(first));
    assertEquals(
        "Assignment delayed due to the configured initial rebalance delay.",
        statusList(first).get(0).statusDetail());
    assertEquals("Reconciling", simulator.group().stateAsString());
  }

  /**
   * If a fenced member could not rejoin, it and its tasks would be idle until its session expires.
   */
  @Test
  void fencedMemberCanRejoinImmediately() {
    send(join("a", null, 0));
    int epoch = send(heartbeat("a", null, 2, null)).memberEpoch();
    Response fenced = send(heartbeat("a", null, epoch + 1, null));
    assertEquals(ErrorCode.FENCED_MEMBER_EPOCH.code(), fenced.errorCode());

    Response rejoined = send(join("a", null, 0));

    assertEquals(ErrorCode.NONE.code(), rejoined.errorCode());
    assertEquals(epoch, rejoined.memberEpoch());
    assertEquals("0[0, 1]1[0, 1]", active(rejoined));
  }

  @Test
  void assignsTasksAfterFailoverToCoordinatorWhoseClockIsBehind() {
    simulator.options =
        new EffectiveStreamsGroupConfig(45_000, 5_000, 100, 60_000, 10_000, 0, 1_000, 0, List.of());
    simulator.setTopic("by-word", 2);
    simulator.setTopic("counts", 2);
    int epoch = send(join("a", null, 0)).memberEpoch();
    simulator.failOver(-600_000);

    Response joined = send(join("b", null, 0));
    send(heartbeat("a", null, epoch, ids("0_0", "1_0")));

    assertEquals(List.of(), statuses(joined));
    assertEquals("0[1]1[1]", active(send(heartbeat("b", null, joined.memberEpoch(), null))));
  }

  @Test
  void doesNotRevokeTasksWhileBrokerHasNoTopicMetadata() {
    simulator.setTopic("by-word", 2);
    simulator.setTopic("counts", 2);
    send(join("a", null, 0));
    send(join("b", null, 0));
    simulator.clearMetadata();

    send(heartbeat("b", null, -1, null));

    assertEquals(2, simulator.group().target("a").size());
  }

  @Test
  void offsetRetentionStartsWhenLastMemberLeaves() {
    send(join("a", null, 0));
    assertEquals(-1, simulator.group().retention().retentionStartMs("text", 5));
    long leftMs = simulator.nowMs;
    send(heartbeat("a", null, -1, null));
    simulator.advanceTime(1_000);

    assertEquals(leftMs, simulator.group().retention().retentionStartMs("text", 5));
  }

  @Test
  void rejectsTopologyUpdateAndReportsStaleTopology() {
    send(join("a", null, 1));
    Response older = send(join("b", null, 0));

    assertEquals(0, statuses(older).get(0));
    assertEquals(
        "The member's topology epoch 0 is behind the group's topology epoch 1.",
        statusList(older).get(0).statusDetail());
    assertError(
        ErrorCode.INVALID_REQUEST,
        "Topology updates are not supported yet.",
        send(join("c", null, 2)));
    assertNull(simulator.group().members.get("c"));
  }

  @Test
  void staticMemberKeepsTasksWhenRejoiningWithNewId() {
    send(join("a", "one", 0));
    int epoch = send(heartbeat("a", "one", 2, null)).memberEpoch();
    Response duplicate = send(join("x", "one", 0));
    send(heartbeat("a", "one", -2, null));

    Response rejoined = send(join("a2", "one", 0));
    Response old = send(heartbeat("a", "one", epoch, null));

    assertError(
        ErrorCode.UNRELEASED_INSTANCE_ID,
        "Static member x with instance id one cannot join the group because the instance id is"
            + " owned by a member.",
        duplicate);
    assertEquals("0[0, 1]1[0, 1]", active(rejoined));
    assertError(
        ErrorCode.FENCED_INSTANCE_ID,
        "Static member a with instance id one was fenced by member a2.",
        old);
  }

  @Test
  void evictsMembersOnSessionTimeoutAndRebalanceTimeout() {
    send(join("a", null, 0));
    int epoch = send(heartbeat("a", null, 2, null)).memberEpoch();
    send(join("b", null, 0));
    // The response to this heartbeat tells member "a" to revoke tasks.
    send(heartbeat("a", null, epoch, null));
    simulator.advanceTime(40_000);
    send(heartbeat("a", null, epoch, null));
    // Member "b" has now sent no heartbeat for 50 s, which exceeds its session timeout.
    simulator.advanceTime(10_000);
    simulator.commitAll();

    assertEquals(List.of("a"), List.copyOf(simulator.group().members.rows().keySet()));

    // Member "a" has now failed to revoke its tasks for 62 s, which exceeds its rebalance timeout.
    simulator.advanceTime(12_000);
    simulator.commitAll();

    assertEquals("Empty", simulator.group().stateAsString());
  }

  @Test
  void retriesMemberRemovalAfterFailedWrite() {
    send(join("a", null, 0));
    simulator.send(heartbeat("a", null, -1, null), response -> {});
    assertTrue(simulator.group().hasPendingMembers());
    simulator.failNextAppend();
    assertEquals(1, simulator.group().members.rows().size());

    simulator.advanceTime(2_000);
    simulator.commitAll();

    assertTrue(simulator.group().isEmpty());
  }

  @Test
  void staticMemberStillExpiresAfterFailedRejoin() {
    send(join("a", "one", 0));
    send(heartbeat("a", "one", -2, null));
    simulator.send(join("a2", "one", 0), response -> {});
    simulator.failNextAppend();
    simulator.advanceTime(20_000);
    simulator.commitAll();
    assertEquals(List.of("a"), List.copyOf(simulator.group().members.rows().keySet()));

    simulator.advanceTime(30_000);
    simulator.commitAll();

    assertTrue(simulator.group().isEmpty());
  }

  @Test
  void deletingGroupLeavesNoLogRecordsAfterWriteTimeout() {
    simulator.send(join("a", null, 0), response -> {});
    simulator.timeOutNextAppend();

    assertTrue(simulator.group().isEmpty());
    assertTrue(simulator.writeTombstones());
  }

  @Test
  void reportsShutdownRequestToOtherMembers() {
    send(join("a", null, 0));
    Request shutdown =
        new Request(
            StreamsGroupSimulator.GROUP,
            "a",
            2,
            0,
            null,
            null,
            -1,
            null,
            null,
            null,
            null,
            null,
            null,
            null,
            null,
            null,
            true);
    send(shutdown);

    Response other = send(join("b", null, 0));

    assertTrue(statuses(other).contains(4), () -> statuses(other).toString());
  }

  @Test
  void reportsMissingClientTags() {
    simulator.options =
        new EffectiveStreamsGroupConfig(
            45_000, 5_000, 100, 60_000, 10_000, 0, 0, 1, List.of("zone", "rack"));
    Request join = join("a", null, 0);
    Request tagged =
        new Request(
            join.groupId(),
            "a",
            0,
            -1,
            null,
            null,
            60_000,
            join.topology(),
            List.of(),
            List.of(),
            List.of(),
            "p",
            null,
            List.of(new KeyValue("zone", "1")),
            null,
            null,
            false);

    Response response = send(tagged);

    assertEquals(
        "Missing required client tags for rack-aware standby assignment: [rack]. Configure them via"
            + " 'client.tag.<tagKey>' in your Streams config.",
        statusList(response).get(statuses(response).indexOf(6)).statusDetail());
  }

  @Test
  void heartbeatResponseListsPartitionsOfEachInteractiveQueryEndpoint() {
    send(join("a", null, 0));
    Response response = send(heartbeat("a", null, 2, null));

    List<Response.EndpointToPartitions> endpoints = response.partitionsByUserEndpoint();
    assertEquals(
        List.of(
            new Response.EndpointToPartitions(
                new Response.Endpoint("a", 80),
                List.of(
                    new Response.TopicPartition("by-word", List.of(0, 1)),
                    new Response.TopicPartition("text", List.of(0, 1))),
                List.of())),
        endpoints);
  }

  @Test
  void acceptsOffsetCommitWithOldEpochOnlyForTasksMemberStillOwns() {
    send(join("a", null, 0));
    int epoch = send(heartbeat("a", null, 2, null)).memberEpoch();
    send(join("b", null, 0));
    send(heartbeat("a", null, epoch, null));
    int later = send(heartbeat("a", null, epoch, ids("0_0", "1_0"))).memberEpoch();

    assertEquals(ErrorCode.NONE, commit("a", later, 0));
    assertEquals(ErrorCode.STALE_MEMBER_EPOCH, commit("a", later + 1, 0));
    assertEquals(ErrorCode.UNKNOWN_MEMBER_ID, commit("z", 1, 0));
    assertEquals(ErrorCode.UNKNOWN_MEMBER_ID, commit("", -1, 0));
    List<ErrorCode> older = List.of(commit("a", epoch, 0), commit("a", epoch, 1));
    assertTrue(
        older.contains(ErrorCode.NONE) && older.contains(ErrorCode.STALE_MEMBER_EPOCH),
        older::toString);
    // Older transactional producers treat STALE_MEMBER_EPOCH as fatal, so their offset commits get
    // ILLEGAL_GENERATION instead.
    List<ErrorCode> inTransaction = new ArrayList<>();
    for (int partition = 0; partition < 2; partition++) {
      inTransaction.add(
          commit(new OffsetCommitterIdentity("a", null, epoch, true, false), partition));
    }
    assertTrue(
        inTransaction.contains(ErrorCode.NONE)
            && inTransaction.contains(ErrorCode.ILLEGAL_GENERATION),
        inTransaction::toString);
    assertEquals(
        ErrorCode.ILLEGAL_GENERATION,
        commit(new OffsetCommitterIdentity("a", null, later + 1, true, false), 0));
  }

  private ErrorCode commit(String member, int epoch, int partition) {
    return commit(new OffsetCommitterIdentity(member, null, epoch, false, true), partition);
  }

  private ErrorCode commit(OffsetCommitterIdentity committer, int partition) {
    return simulator
        .group()
        .validateOffsetCommit(committer, simulator.nowMs)
        .validate(new TopicPartition("text", partition));
  }

  @Test
  void rejectsHeartbeatWithWrongEpochUnknownMemberOrUnknownTask() {
    send(join("a", null, 0));

    assertError(
        ErrorCode.FENCED_MEMBER_EPOCH,
        "The streams group member has a greater member epoch (9) than the one known by the group"
            + " coordinator (2). The member must abandon all its partitions and rejoin.",
        send(heartbeat("a", null, 9, null)));
    assertError(
        ErrorCode.UNKNOWN_MEMBER_ID,
        "Member b is not a member of group word-count.",
        send(heartbeat("b", null, 2, null)));
    assertError(
        ErrorCode.INVALID_REQUEST,
        "Subtopology 7 does not exist in the topology.",
        send(heartbeat("a", null, send(heartbeat("a", null, 2, null)).memberEpoch(), ids("7_0"))));
  }

  @Test
  void emptyGroupDoesNotKeepOldClusterImage() {
    simulator.setTopic("other", 1);
    WeakReference<ClusterImage> old = new WeakReference<>(simulator.group().image());
    assertEquals(ErrorCode.NONE.code(), send(join("a", null, 0)).errorCode());
    send(heartbeat("a", null, -1, null));
    simulator.setTopic("other", 2);

    System.gc();

    assertTrue(old.refersTo(null));
    assertTrue(simulator.group().isEmpty());
  }
}
