package io.castellan.server.kafka.group.share;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.castellan.kafka.protocol.Bytes;
import io.castellan.kafka.protocol.ErrorCode;
import io.castellan.kafka.protocol.Uuid;
import io.castellan.server.kafka.coordinator.CoordinatorRecord;
import io.castellan.server.kafka.coordinator.CoordinatorResult;
import io.castellan.server.kafka.group.common.Group;
import io.castellan.server.kafka.group.common.GroupDescription;
import io.castellan.server.kafka.group.common.GroupEpoch;
import io.castellan.server.kafka.group.common.HeartbeatResult;
import io.castellan.server.kafka.group.common.MemberAssignment;
import io.castellan.server.kafka.group.common.MemberHeartbeatConfig;
import io.castellan.server.kafka.group.common.ModernGroup;
import io.castellan.server.kafka.group.common.TargetAssignmentEpoch;
import io.castellan.server.kafka.group.common.TopicIdPartition;
import io.castellan.server.kafka.group.share.ShareGroupStateClient.InitResult;
import io.castellan.server.kafka.metadata.ClusterImage;
import io.castellan.server.kafka.metadata.ClusterMetadataDelta;
import io.castellan.server.kafka.metadata.PartitionImage;
import io.castellan.server.kafka.metadata.TopicImage;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.Unpooled;
import java.nio.charset.StandardCharsets;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Random;
import java.util.Set;
import java.util.TreeMap;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;

/** Tests share group membership and state initialization over a log whose appends can fail. */
class ShareGroupCoordinatorTest {
  private static final int SESSION_MS = 1_000;
  private static final int PARTITIONS = 4;

  private final List<CoordinatorRecord> log = new ArrayList<>();
  private final ArrayDeque<CoordinatorResult.Append> appends = new ArrayDeque<>();
  private final ArrayDeque<Set<TopicIdPartition>> initRequests = new ArrayDeque<>();
  private final ArrayDeque<Set<TopicIdPartition>> deleteRequests = new ArrayDeque<>();
  private final List<Integer> initEpochs = new ArrayList<>();
  private ClusterImage cluster = cluster();
  private final Map<String, HeartbeatResult> lastResponses = new TreeMap<>();
  private long nowMs = 1;
  private int retiredEpoch;
  private int assignmentIntervalMs;
  private ShareGroup group = newGroup();

  private static ClusterImage cluster() {
    ClusterMetadataDelta delta = new ClusterMetadataDelta();
    delta.putTopic(
        new TopicImage(
            "t",
            new Uuid(1, 2),
            IntStream.range(0, PARTITIONS)
                .mapToObj(i -> new PartitionImage(i, 1, 0, List.of(1), List.of(1), 0))
                .toList()));
    return ClusterImage.empty("c").apply(delta);
  }

  private ShareGroup newGroup() {
    ShareGroupStateClient stateClient =
        new ShareGroupStateClient() {
          @Override
          public void initialize(
              String groupId, int stateEpoch, Map<TopicIdPartition, Long> startOffsets) {
            initEpochs.add(stateEpoch);
            initRequests.add(Set.copyOf(startOffsets.keySet()));
          }

          @Override
          public void delete(String groupId, Set<TopicIdPartition> partitions) {
            deleteRequests.add(partitions);
          }
        };
    ModernGroup.ShardHandle shardHandle =
        new ModernGroup.ShardHandle() {
          @Override
          public void rescheduleTimer() {}

          @Override
          public void replaceWith(Group successor) {}

          @Override
          public void retireEpoch(int epoch) {
            retiredEpoch = epoch;
          }

          @Override
          public int retiredEpoch() {
            return retiredEpoch;
          }
        };
    MemberHeartbeatConfig heartbeatConfig = new MemberHeartbeatConfig(SESSION_MS, 100);
    return new ShareGroup(
        "g",
        new ShareGroupConfigAndServices(
            10, id -> heartbeatConfig, id -> assignmentIntervalMs, () -> cluster, stateClient),
        shardHandle);
  }

  private void applyEffects(CoordinatorResult out) {
    out.responses().forEach(Runnable::run);
    appends.addAll(out.appends());
  }

  private void heartbeat(String memberId, int epoch) {
    CoordinatorResult out = new CoordinatorResult();
    group.heartbeat(
        new ShareHeartbeatRequest(
            memberId, epoch, null, "c", "/h", epoch == 0 ? List.of("t") : null),
        result -> lastResponses.put(memberId, result),
        nowMs,
        out);
    applyEffects(out);
  }

  private void completeAppend(ErrorCode outcome) {
    CoordinatorResult.Append append = appends.poll();
    if (append != null) {
      if (outcome == ErrorCode.NONE) {
        log.addAll(append.records());
      }
      CoordinatorResult next = new CoordinatorResult();
      append.whenCommitted().onCommitted(outcome, nowMs, next);
      applyEffects(next);
    }
  }

  private void completeInitialization() {
    Set<TopicIdPartition> partitions = initRequests.poll();
    if (partitions != null) {
      int epoch = initEpochs.get(initEpochs.size() - initRequests.size() - 1);
      deliver(new InitResult(epoch, partitions, epoch));
    }
  }

  private void deliver(InitResult result) {
    CoordinatorResult out = new CoordinatorResult();
    group.onStateInitialized(result, nowMs, out);
    applyEffects(out);
  }

  private void advanceTime(int ms) {
    nowMs += ms;
    if (group.wakeAtMs() <= nowMs) {
      CoordinatorResult out = new CoordinatorResult();
      group.onTime(nowMs, out);
      applyEffects(out);
    }
  }

  private ShareGroup replayed() {
    ShareGroup reloaded = newGroup();
    for (CoordinatorRecord record : log) {
      ByteBuf key = Unpooled.wrappedBuffer(record.key());
      short keyVersion = key.readShort();
      assertEquals("g", readString(key));
      byte[] value = record.value();
      reloaded.load(
          keyVersion,
          key.isReadable() ? readString(key) : "",
          value == null ? null : Unpooled.wrappedBuffer(value));
    }
    return reloaded;
  }

  private static String readString(ByteBuf in) {
    return in.readCharSequence(in.readUnsignedShort(), StandardCharsets.UTF_8).toString();
  }

  @Test
  void nextCoordinatorContinuesTheEpochsOfADeletedGroup() {
    heartbeat("a", 0);
    completeAppend(ErrorCode.NONE);
    log.addAll(group.tombstones());
    retiredEpoch = 0;
    assertFalse(replayed().hasRecords());
    group = newGroup();
    heartbeat("b", 0);
    completeAppend(ErrorCode.NONE);
    assertEquals(List.of(2, 3), initEpochs);
  }

  @Test
  void assignmentWaitsForTheConfiguredInterval() {
    assignmentIntervalMs = 500;
    heartbeat("a", 0);
    completeAppend(ErrorCode.NONE);
    completeInitialization();
    completeAppend(ErrorCode.NONE);
    advanceTime(499);
    heartbeat("a", 2);
    assertEquals(Set.of(), group.target("a"));
    advanceTime(1);
    heartbeat("a", 2);
    assertEquals(PARTITIONS, group.target("a").size());
  }

  @Test
  void replacesStateLeftByEarlierGroupWithSameId() {
    heartbeat("a", 0);
    completeAppend(ErrorCode.NONE);
    InitResult conflict = new InitResult(2, initRequests.remove(), 20);
    deliver(conflict);
    completeAppend(ErrorCode.NONE);
    assertEquals(List.of(2, 21), initEpochs);

    deliver(conflict);
    assertEquals(Set.of(), group.target("a"), "a repeated result must not end the new attempt");
    completeInitialization();
    assertEquals(PARTITIONS, group.target("a").size());
  }

  @Test
  void keepsItsOwnStateOfAHigherEpoch() {
    heartbeat("a", 0);
    completeAppend(ErrorCode.NONE);
    heartbeat("b", 0);
    completeAppend(ErrorCode.NONE);
    deliver(new InitResult(2, initRequests.remove(), 3));
    completeAppend(ErrorCode.NONE);
    assertEquals(List.of(2), initEpochs);
    assertFalse(group.isInitializing());
  }

  /** Up to release 0.4, the first member had epoch 1, which now is that of a new group. */
  @Test
  void groupStoredAtEpochOneGetsItsAssignment() {
    CoordinatorResult out = new CoordinatorResult();
    ModernGroup.Change<ErrorCode> store =
        laterMs -> {
          group.members.put("a", new ShareGroupMember(null, "c", "/h", List.of("t")));
          group.groupEpoch.put(new GroupEpoch(1, 0));
          group.targetEpoch.put(new TargetAssignmentEpoch(1, nowMs));
          group.currentAssignments.put("a", MemberAssignment.stable(1, 0, Map.of()));
          return () -> ErrorCode.NONE;
        };
    cluster = ClusterImage.empty("c");
    group.submit(store, error -> error.code(), error -> {}, nowMs, out);
    applyEffects(out);
    completeAppend(ErrorCode.NONE);

    cluster = cluster();
    group = replayed();
    heartbeat("a", 1);
    completeAppend(ErrorCode.NONE);
    completeInitialization();
    completeAppend(ErrorCode.NONE);
    heartbeat("a", 1);
    completeAppend(ErrorCode.NONE);
    assertEquals(2, epochOf("a"));
    assertEquals(PARTITIONS, group.current("a").assigned().size());
  }

  @Test
  void assignsPartitionsOnlyAfterStateIsInitialized() {
    heartbeat("a", 0);
    completeAppend(ErrorCode.NONE);
    HeartbeatResult first = Objects.requireNonNull(lastResponses.get("a"));
    assertEquals(Set.of(), first.assignment());

    completeInitialization();
    completeAppend(ErrorCode.NONE);
    heartbeat("a", first.epoch());
    completeAppend(ErrorCode.NONE);

    HeartbeatResult second = Objects.requireNonNull(lastResponses.get("a"));
    assertTrue(second.epoch() > first.epoch());
    assertEquals(PARTITIONS, Set.copyOf(group.describe().members().get(0).assignment()).size());
  }

  @Test
  void newTopicCostsOneEpochAndAnUnchangedAssignmentIsNotSent() {
    ClusterMetadataDelta delta = new ClusterMetadataDelta();
    delta.putTopic(new TopicImage("other", new Uuid(3, 4), List.of()));
    cluster = ClusterImage.empty("c").apply(delta);
    heartbeat("a", 0);
    completeAppend(ErrorCode.NONE);
    assertEquals(2, epochOf("a"));
    heartbeat("b", 0);
    completeAppend(ErrorCode.NONE);

    cluster = cluster();
    heartbeat("a", 2);
    completeAppend(ErrorCode.NONE);
    assertEquals(3, epochOf("a"));
    assertNull(Objects.requireNonNull(lastResponses.get("a")).assignment());

    completeInitialization();
    completeAppend(ErrorCode.NONE);
    // The second heartbeat is that of a member that has missed the response to the first.
    for (int attempt = 0; attempt < 2; attempt++) {
      heartbeat("a", 3);
      completeAppend(ErrorCode.NONE);
      assertEquals(4, epochOf("a"));
      assertEquals(group.target("a"), Objects.requireNonNull(lastResponses.get("a")).assignment());
    }
  }

  @Test
  void failedInitializationIsRepeatedPromptly() {
    heartbeat("a", 0);
    completeAppend(ErrorCode.NONE);
    deliver(new InitResult(2, Set.of(), 2));
    advanceTime(100);
    assertEquals(2, initRequests.size());
  }

  /** A request with a higher epoch that arrived late would reset the consumers' progress. */
  @Test
  void initializationKeepsItsEpochUntilItsEndIsCommitted() {
    heartbeat("a", 0);
    completeAppend(ErrorCode.NONE);
    completeInitialization();
    completeAppend(ErrorCode.NOT_ENOUGH_REPLICAS);
    heartbeat("b", 0);
    completeAppend(ErrorCode.NONE);
    assertEquals(List.of(2, 2), initEpochs);
  }

  @Test
  void departedMemberHasNoAssignmentAfterLogReplay() {
    heartbeat("a", 0);
    heartbeat("b", 0);
    heartbeat("b", -1);
    while (!appends.isEmpty()) {
      completeAppend(ErrorCode.NONE);
    }

    assertEquals(Set.of("a"), replayed().currentAssignments.rows().keySet());
  }

  @Test
  void keepsShareStateAfterLastMemberLeaves() {
    heartbeat("a", 0);
    completeAppend(ErrorCode.NONE);
    completeInitialization();
    completeAppend(ErrorCode.NONE);
    heartbeat("a", -1);
    completeAppend(ErrorCode.NONE);

    assertTrue(group.isEmpty());
    assertTrue(group.hasPendingMembers());
  }

  @Test
  void doesNotRevokePartitionsBeforeMetadataArrives() {
    heartbeat("a", 0);
    completeAppend(ErrorCode.NONE);
    completeInitialization();
    completeAppend(ErrorCode.NONE);
    heartbeat("b", 0);
    completeAppend(ErrorCode.NONE);
    // Simulate a broker that has just started and has no topic metadata yet.
    cluster = ClusterImage.empty("c");

    heartbeat("b", -1);
    completeAppend(ErrorCode.NONE);
    assertFalse(group.target("a").isEmpty());

    cluster = cluster();
    heartbeat("a", epochOf("a"));
    completeAppend(ErrorCode.NONE);
    assertEquals(PARTITIONS, group.target("a").size());
  }

  @Test
  void doesNotReinitializeSharePartitionAfterAlterShareGroupOffsets() {
    heartbeat("a", 0);
    completeAppend(ErrorCode.NONE);
    Set<TopicIdPartition> all = initRequests.remove();
    CoordinatorResult out = new CoordinatorResult();
    group.markInitialized(new Uuid(1, 2), "t", Set.of(0), error -> {}, nowMs, out);
    applyEffects(out);
    completeAppend(ErrorCode.NONE);
    initRequests.clear();
    nowMs += SESSION_MS;
    heartbeat("a", -1);
    completeAppend(ErrorCode.NONE);

    Set<TopicIdPartition> rest = new HashSet<>(all);
    rest.remove(new TopicIdPartition(new Uuid(1, 2), 0));
    assertEquals(rest, initRequests.remove());
  }

  @Test
  void deletingGroupLeavesNoLogRecordsAfterWriteTimeout() {
    heartbeat("a", 0);
    Set<Bytes> keys = keys(appends.element().records());
    completeAppend(ErrorCode.REQUEST_TIMED_OUT);

    assertTrue(group.isEmpty());
    assertEquals(keys, keys(group.tombstones()));
  }

  /**
   * If the group's timer could be due during a log write, the coordinator would fire it in a busy
   * loop and never get to process the write's completion.
   */
  @Test
  void groupTimerDoesNotFireWhileLogWriteIsInFlight() {
    heartbeat("a", 0);
    completeAppend(ErrorCode.NONE);
    heartbeat("b", 0);
    // Time passes without a response to the request that initializes the share partition state.
    advanceTime(SESSION_MS);
    assertTrue(group.wakeAtMs() > nowMs);
    completeAppend(ErrorCode.NONE);
    completeAppend(ErrorCode.NONE);
    assertEquals(2, initRequests.size(), "the initialization is retried");
  }

  /**
   * If the group were deleted before its share state, a new group with the same id could inherit
   * the old progress.
   */
  @Test
  void deletesGroupOnlyAfterShareStateIsDeleted() {
    heartbeat("a", 0);
    completeAppend(ErrorCode.NONE);
    completeInitialization();
    completeAppend(ErrorCode.NONE);
    heartbeat("a", -1);
    completeAppend(ErrorCode.NONE);
    List<ErrorCode> outcomes = new ArrayList<>();

    prepareDeletion(outcomes);
    assertEquals(
        List.of(),
        List.copyOf(deleteRequests),
        "no delete request is sent before the change is committed");
    completeAppend(ErrorCode.NONE);
    Set<TopicIdPartition> all = deleteRequests.remove();
    assertEquals(PARTITIONS, all.size());
    assertEquals(group.stateMetadata.get(), replayed().stateMetadata.get());
    completeDeletion(Set.of());
    assertEquals(List.of(), outcomes, "the share coordinator may only be loading");
    advanceTime(ShareGroupStateClient.MAX_WAIT_MS);
    assertEquals(all, deleteRequests.remove());
    completeDeletion(Set.of());
    assertEquals(List.of(ErrorCode.COORDINATOR_NOT_AVAILABLE), outcomes);

    advanceTime(SESSION_MS);
    assertEquals(all, deleteRequests.remove(), "the deletion is retried");
    prepareDeletion(outcomes);
    completeAppend(ErrorCode.NONE);
    completeDeletion(all);
    completeAppend(ErrorCode.NONE);
    assertEquals(List.of(ErrorCode.COORDINATOR_NOT_AVAILABLE, ErrorCode.NONE), outcomes);
    assertFalse(group.hasPendingMembers());
  }

  @Test
  void deletesShareStateOfDeletedTopic() {
    heartbeat("a", 0);
    completeAppend(ErrorCode.NONE);
    completeInitialization();
    completeAppend(ErrorCode.NONE);
    CoordinatorResult out = new CoordinatorResult();
    group.onTopicsDeleted(Set.of(new Uuid(1, 2)), nowMs, out);
    applyEffects(out);
    completeAppend(ErrorCode.NONE);
    assertEquals(PARTITIONS, deleteRequests.element().size());
    assertEquals(Map.of(), group.initializedPartitions());
  }

  private void prepareDeletion(List<ErrorCode> outcomes) {
    CoordinatorResult out = new CoordinatorResult();
    group.prepareDeletion((error, laterMs, next) -> outcomes.add(error), nowMs, out);
    applyEffects(out);
  }

  private void completeDeletion(Set<TopicIdPartition> partitions) {
    CoordinatorResult out = new CoordinatorResult();
    group.onStateDeleted(partitions, nowMs, out);
    applyEffects(out);
  }

  private static Set<Bytes> keys(List<CoordinatorRecord> records) {
    return records.stream().map(record -> Bytes.wrap(record.key())).collect(Collectors.toSet());
  }

  @Test
  void assignmentCoversAllPartitionsAndMembersDespiteLogWriteFailures() {
    for (int seed = 0; seed < 50; seed++) {
      Random random = new Random(seed);
      log.clear();
      retiredEpoch = 0;
      appends.clear();
      initRequests.clear();
      lastResponses.clear();
      group = newGroup();
      Map<String, Integer> members = new HashMap<>();
      for (int step = 0; step < 600; step++) {
        boolean faultsDisabled = step > 400;
        int roll = random.nextInt(10);
        if (roll == 0 && !faultsDisabled && members.size() < 7) {
          members.put("m" + step, 0);
        } else if (roll == 1 && !faultsDisabled && members.size() > 1) {
          String leaving = members.keySet().iterator().next();
          members.remove(leaving);
          heartbeat(leaving, -1);
        } else if (roll < 5) {
          completeAppend(
              faultsDisabled || random.nextInt(5) > 0
                  ? ErrorCode.NONE
                  : ErrorCode.NOT_ENOUGH_REPLICAS);
        } else if (roll == 5) {
          completeInitialization();
        } else {
          members.replaceAll((id, epoch) -> lastResponses.containsKey(id) ? epochOf(id) : epoch);
          members.forEach(this::heartbeat);
        }
        advanceTime(random.nextInt(30));
        if (appends.isEmpty() && step % 20 == 0) {
          assertEquals(group.describe(), replayed().describe(), "seed " + seed);
        }
      }
      Set<TopicIdPartition> read = new HashSet<>();
      for (GroupDescription.Member<ShareGroupMember, TopicIdPartition> member :
          group.describe().members()) {
        assertFalse(member.assignment().isEmpty(), "seed " + seed);
        read.addAll(member.assignment());
      }
      assertEquals(
          members.isEmpty() ? 0 : PARTITIONS,
          read.size(),
          "seed "
              + seed
              + group.describe()
              + group.initializedPartitions()
              + group.targetAssignments.rows()
              + members
              + initRequests
              + appends);
    }
  }

  /** Returns the member's last epoch, or 0 to rejoin after an error. */
  private int epochOf(String memberId) {
    HeartbeatResult last = lastResponses.get(memberId);
    return last == null || last.error() != ErrorCode.NONE ? 0 : last.epoch();
  }
}
