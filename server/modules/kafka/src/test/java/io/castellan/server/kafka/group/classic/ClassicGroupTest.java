package io.castellan.server.kafka.group.classic;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.castellan.kafka.protocol.Bytes;
import io.castellan.kafka.protocol.ErrorCode;
import io.castellan.server.kafka.common.TopicPartition;
import io.castellan.server.kafka.coordinator.CoordinatorResult;
import io.castellan.server.kafka.group.common.GroupCoordinatorOptions;
import io.castellan.server.kafka.group.common.OffsetCommitterIdentity;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;

class ClassicGroupTest {
  private static final GroupCoordinatorOptions OPTIONS =
      new GroupCoordinatorOptions(10, 60_000, 0, 5, 4096, 1000, false);

  private long nowMs = 1_000;
  private int suffix;
  private ErrorCode storeResult = ErrorCode.NONE;
  private boolean holdStores;
  private final List<CoordinatorResult.Append> heldStores = new ArrayList<>();
  private ClassicGroup group = group(OPTIONS);

  private ClassicGroup group(GroupCoordinatorOptions options) {
    return new ClassicGroup("g", options, () -> "uuid" + suffix++, nowMs);
  }

  /**
   * Sends the responses and completes the log appends that the group has queued, as the coordinator
   * runtime would. If {@code holdStores} is set, the appends are left pending instead.
   */
  private void applyEffects(CoordinatorResult out) {
    out.responses().forEach(Runnable::run);
    for (CoordinatorResult.Append append : out.appends()) {
      if (holdStores) {
        heldStores.add(append);
      } else {
        completeAppend(append);
      }
    }
  }

  private void completeAppend(CoordinatorResult.Append append) {
    CoordinatorResult next = new CoordinatorResult();
    append.whenCommitted().onCommitted(storeResult, nowMs, next);
    applyEffects(next);
  }

  private ErrorCode validateCommit(String memberId, int generation) {
    return group
        .validateOffsetCommit(
            new OffsetCommitterIdentity(memberId, null, generation, false, true), nowMs)
        .validate(new TopicPartition("t", 0));
  }

  private static final class ResponseHolder<T> {
    @Nullable T value;

    void set(T value) {
      this.value = value;
    }

    T get() {
      assertTrue(value != null, "no response received yet");
      return value;
    }
  }

  private static ClassicJoinGroupRequest request(
      String memberId, @Nullable String instanceId, String... protocols) {
    List<JoinGroupProtocol> offered = new ArrayList<>();
    for (String protocol : protocols) {
      offered.add(new JoinGroupProtocol(protocol, bytes(protocol)));
    }
    return new ClassicJoinGroupRequest(
        memberId, instanceId, "client", "/127.0.0.1", 100, 300, "consumer", offered, false, true);
  }

  private static Bytes bytes(String text) {
    return Bytes.wrap(text.getBytes(StandardCharsets.UTF_8));
  }

  private ResponseHolder<ClassicJoinGroupResult> join(ClassicJoinGroupRequest request) {
    ResponseHolder<ClassicJoinGroupResult> response = new ResponseHolder<>();
    CoordinatorResult out = new CoordinatorResult();
    group.join(request, response::set, nowMs, out);
    applyEffects(out);
    return response;
  }

  private ResponseHolder<ClassicJoinGroupResult> join(String memberId) {
    return join(request(memberId, null, "range"));
  }

  private ResponseHolder<ClassicSyncGroupResult> sync(
      ClassicJoinGroupResult joined, Map<String, Bytes> assignments) {
    ResponseHolder<ClassicSyncGroupResult> response = new ResponseHolder<>();
    CoordinatorResult out = new CoordinatorResult();
    group.sync(
        new ClassicSyncGroupRequest(
            joined.memberId(),
            null,
            joined.generation(),
            "consumer",
            joined.protocolName(),
            assignments),
        response::set,
        nowMs,
        out);
    applyEffects(out);
    return response;
  }

  private void advanceTime(long ms) {
    nowMs += ms;
    if (group.wakeAtMs() <= nowMs) {
      CoordinatorResult out = new CoordinatorResult();
      group.onTime(nowMs, out);
      applyEffects(out);
    }
  }

  /** Creates a stable group with one member and returns its join result. */
  private ClassicJoinGroupResult stableLeader() {
    ClassicJoinGroupResult leader = join("").get();
    sync(leader, Map.of(leader.memberId(), bytes("all")));
    assertEquals(ClassicGroupState.STABLE, group.state());
    return leader;
  }

  @Test
  void firstMemberBecomesLeaderAndReceivesItsAssignment() {
    ClassicJoinGroupResult joined = join("").get();
    assertEquals(ErrorCode.NONE, joined.error());
    assertEquals(1, joined.generation());
    assertEquals(joined.memberId(), joined.leaderId());
    assertEquals(1, joined.members().size());
    assertEquals(ClassicGroupState.COMPLETING_REBALANCE, group.state());

    ClassicSyncGroupResult synced = sync(joined, Map.of(joined.memberId(), bytes("p0"))).get();
    assertEquals(bytes("p0"), synced.assignment());
    assertEquals(ClassicGroupState.STABLE, group.state());
  }

  @Test
  void newMemberTriggersRebalanceAndOnlyLeaderGetsMemberList() {
    ClassicJoinGroupResult leader = stableLeader();
    ResponseHolder<ClassicJoinGroupResult> second = join("");
    assertNull(second.value, "waits for the leader to rejoin");
    assertEquals(
        ErrorCode.REBALANCE_IN_PROGRESS,
        group.heartbeat(leader.memberId(), null, leader.generation(), nowMs));

    ClassicJoinGroupResult rejoined = join(leader.memberId()).get();
    assertEquals(2, rejoined.generation());
    assertEquals(2, rejoined.members().size());
    assertEquals(List.of(), second.get().members());
    assertEquals(rejoined.memberId(), second.get().leaderId());
  }

  @Test
  void followerSyncWaitsUntilLeaderAssignmentIsStored() {
    ClassicJoinGroupResult leader = stableLeader();
    ResponseHolder<ClassicJoinGroupResult> second = join("");
    ClassicJoinGroupResult rejoined = join(leader.memberId()).get();
    ResponseHolder<ClassicSyncGroupResult> follower = sync(second.get(), Map.of());
    assertNull(follower.value);

    holdStores = true;
    ResponseHolder<ClassicSyncGroupResult> leaderSync =
        sync(
            rejoined, Map.of(rejoined.memberId(), bytes("a"), second.get().memberId(), bytes("b")));
    assertNull(leaderSync.value, "no SyncGroup response before the assignment is stored");
    holdStores = false;
    heldStores.forEach(this::completeAppend);

    assertEquals(bytes("a"), leaderSync.get().assignment());
    assertEquals(bytes("b"), follower.get().assignment());
  }

  @Test
  void rebalancesAgainWhenTheAssignmentCannotBeStored() {
    ClassicJoinGroupResult joined = join("").get();
    storeResult = ErrorCode.NOT_ENOUGH_REPLICAS;
    ClassicSyncGroupResult synced = sync(joined, Map.of()).get();
    assertEquals(ErrorCode.COORDINATOR_NOT_AVAILABLE, synced.error());
    assertEquals(ClassicGroupState.PREPARING_REBALANCE, group.state());
  }

  @Test
  void removesMembersThatMissRebalanceTimeout() {
    ClassicJoinGroupResult leader = stableLeader();
    ResponseHolder<ClassicJoinGroupResult> second = join("");
    advanceTime(90); // Heartbeats keep the group leader's session alive.
    group.heartbeat(leader.memberId(), null, leader.generation(), nowMs);
    advanceTime(90);
    group.heartbeat(leader.memberId(), null, leader.generation(), nowMs);
    advanceTime(90);
    group.heartbeat(leader.memberId(), null, leader.generation(), nowMs);
    assertNull(second.value);
    advanceTime(40);
    assertEquals(ErrorCode.NONE, second.get().error());
    assertEquals(second.get().memberId(), second.get().leaderId());
    assertEquals(1, second.get().members().size());
  }

  @Test
  void sessionDoesNotExpireWhileMemberWaitsForJoinGroupResponse() {
    ClassicJoinGroupResult leader = stableLeader();
    ResponseHolder<ClassicJoinGroupResult> second = join("");
    // Let the group leader's session expire. The rebalance then stops waiting for the leader, and
    // the new member's JoinGroup completes.
    advanceTime(101);
    assertEquals(ErrorCode.NONE, second.get().error());
    assertEquals(
        ErrorCode.UNKNOWN_MEMBER_ID,
        group.heartbeat(leader.memberId(), null, leader.generation(), nowMs));
  }

  @Test
  void storesEmptyGroupWhenLastMemberLeaves() {
    ClassicJoinGroupResult leader = stableLeader();
    holdStores = true;
    CoordinatorResult out = new CoordinatorResult();
    assertEquals(ErrorCode.NONE, group.leave(leader.memberId(), null, nowMs, out));
    applyEffects(out);
    assertEquals(ClassicGroupState.EMPTY, group.state());
    assertEquals(2, group.generation());
    assertEquals(1, heldStores.size());
  }

  @Test
  void memberCanRejoinAfterGroupLeaderExpiresDuringSync() {
    ClassicJoinGroupResult leader = stableLeader();
    ResponseHolder<ClassicJoinGroupResult> second = join("");
    join(leader.memberId());
    ResponseHolder<ClassicSyncGroupResult> waitingSync = sync(second.get(), Map.of());
    advanceTime(100);
    assertEquals(ErrorCode.REBALANCE_IN_PROGRESS, waitingSync.get().error());
    advanceTime(90);
    assertEquals(ErrorCode.NONE, join(second.get().memberId()).get().error());
  }

  @Test
  void removesFollowerThatHeartbeatsButNeverSyncs() {
    String leader = stableLeader().memberId();
    ResponseHolder<ClassicJoinGroupResult> second = join("");
    sync(join(leader).get(), Map.of());
    String follower = second.get().memberId();
    for (int i = 0; i < 4; i++) {
      assertEquals(ErrorCode.NONE, group.heartbeat(leader, null, 2, nowMs));
      assertEquals(ErrorCode.NONE, group.heartbeat(follower, null, 2, nowMs));
      advanceTime(80);
    }
    assertEquals(ErrorCode.REBALANCE_IN_PROGRESS, group.heartbeat(leader, null, 2, nowMs));
    assertEquals(ErrorCode.UNKNOWN_MEMBER_ID, group.heartbeat(follower, null, 2, nowMs));
  }

  @Test
  void zeroRebalanceTimeoutOfStaticMemberDoesNotCauseBusyLoop() {
    List<JoinGroupProtocol> range = List.of(new JoinGroupProtocol("range", Bytes.EMPTY));
    ClassicJoinGroupResult other = stableLeader();
    ResponseHolder<ClassicJoinGroupResult> shortTimeout =
        join(
            new ClassicJoinGroupRequest(
                "", "i", "c", "/h", 60_000, 0, "consumer", range, false, true));
    sync(join(other.memberId()).get(), Map.of());
    syncStatic(shortTimeout.get(), "i", Map.of());
    nowMs += 100; // Advance time until the dynamic member's session expires.
    group.onTime(nowMs, new CoordinatorResult());
    assertEquals(ClassicGroupState.PREPARING_REBALANCE, group.state());
    assertTrue(group.wakeAtMs() > nowMs);
  }

  @Test
  void parsesSubscriptionThatDeclaresVersion1ButHasOnlyVersion0Fields() {
    Bytes first = Bytes.wrap(new byte[] {0, 1, 0, 0, 0, 1, 0, 1, 't', 0, 0, 0, 0});
    List<JoinGroupProtocol> range = List.of(new JoinGroupProtocol("range", first));
    ClassicJoinGroupRequest request =
        new ClassicJoinGroupRequest("", null, "c", "/h", 100, 300, "consumer", range, false, true);
    sync(join(request).get(), Map.of());
    assertEquals(Set.of("t"), ClassicSubscriptionParser.topicsOf(group.describe()));
  }

  @Test
  void removesMembersThatJoinButNeverSync() {
    ClassicJoinGroupResult leader = stableLeader();
    ResponseHolder<ClassicJoinGroupResult> second = join("");
    ClassicJoinGroupResult rejoined = join(leader.memberId()).get();
    sync(rejoined, Map.of());
    assertEquals(ClassicGroupState.STABLE, group.state());

    ResponseHolder<ClassicJoinGroupResult> third = join("");
    join(leader.memberId());
    group.heartbeat(second.get().memberId(), null, 2, nowMs);
    join(second.get().memberId());
    assertEquals(3, third.get().generation());
    ResponseHolder<ClassicSyncGroupResult> waitingSync = sync(third.get(), Map.of());
    for (int i = 0; i < 4; i++) {
      advanceTime(80);
      group.heartbeat(leader.memberId(), null, 3, nowMs);
      group.heartbeat(second.get().memberId(), null, 3, nowMs);
    }
    assertEquals(ErrorCode.REBALANCE_IN_PROGRESS, waitingSync.get().error());
    assertEquals(
        ErrorCode.UNKNOWN_MEMBER_ID,
        group.heartbeat(leader.memberId(), null, 3, nowMs),
        "a leader that never syncs is removed");
  }

  @Test
  void returnsMemberIdRequiredOnFirstJoin() {
    ClassicJoinGroupRequest baseRequest = request("", null, "range");
    ClassicJoinGroupRequest idRequired =
        new ClassicJoinGroupRequest(
            "",
            null,
            "client",
            "/127.0.0.1",
            100,
            300,
            "consumer",
            baseRequest.protocols(),
            true,
            true);
    ClassicJoinGroupResult firstResponse = join(idRequired).get();
    assertEquals(ErrorCode.MEMBER_ID_REQUIRED, firstResponse.error());
    assertEquals("client-uuid0", firstResponse.memberId());
    assertEquals(ClassicGroupState.EMPTY, group.state());

    assertEquals(ErrorCode.NONE, join(firstResponse.memberId()).get().error());
  }

  @Test
  void expiresUnusedPendingMemberIds() {
    ClassicJoinGroupRequest baseRequest = request("", null, "range");
    ClassicJoinGroupResult firstResponse =
        join(new ClassicJoinGroupRequest(
                "", null, "c", "/h", 100, 300, "consumer", baseRequest.protocols(), true, true))
            .get();
    advanceTime(100);
    assertFalse(group.hasPendingMembers());
    assertEquals(ErrorCode.UNKNOWN_MEMBER_ID, join(firstResponse.memberId()).get().error());
  }

  @Test
  void evictsOldestPendingMemberIdsAtLimit() {
    ClassicJoinGroupRequest baseRequest = request("", null, "range");
    String longName = "c".repeat(32_000);
    String first = "";
    String last = "";
    for (int i = 0; i < 100; i++) {
      last =
          join(new ClassicJoinGroupRequest(
                  "",
                  null,
                  longName,
                  "/h",
                  100,
                  300,
                  "consumer",
                  baseRequest.protocols(),
                  true,
                  true))
              .get()
              .memberId();
      first = i == 0 ? last : first;
    }
    assertEquals(ErrorCode.UNKNOWN_MEMBER_ID, join(first).get().error());
    ResponseHolder<ClassicJoinGroupResult> joined = join(last);
    advanceTime(100);
    assertEquals(ErrorCode.NONE, joined.get().error());
    assertFalse(group.hasPendingMembers());
  }

  @Test
  void rejectsInconsistentProtocolAndInvalidSessionTimeout() {
    stableLeader();
    assertEquals(
        ErrorCode.INCONSISTENT_GROUP_PROTOCOL, join(request("", null, "roundrobin")).get().error());
    ClassicJoinGroupRequest shortTimeout =
        new ClassicJoinGroupRequest(
            "", null, "c", "/h", 9, 300, "consumer", List.of(), false, false);
    assertEquals(ErrorCode.INVALID_SESSION_TIMEOUT, join(shortTimeout).get().error());
  }

  @Test
  void existingMemberIsRejectedIfNewMembersFillGroupDuringRebalance() {
    ClassicJoinGroupResult first = stableLeader();
    List<ResponseHolder<ClassicJoinGroupResult>> newcomers = new ArrayList<>();
    for (int i = 0; i < 5; i++) {
      newcomers.add(join(""));
    }
    assertEquals(ErrorCode.GROUP_MAX_SIZE_REACHED, join("").get().error());

    assertEquals(ErrorCode.GROUP_MAX_SIZE_REACHED, join(first.memberId()).get().error());

    for (ResponseHolder<ClassicJoinGroupResult> newcomer : newcomers) {
      assertEquals(ErrorCode.NONE, newcomer.get().error());
    }
    assertEquals(5, group.describe().members().size());
    assertEquals(ErrorCode.GROUP_MAX_SIZE_REACHED, join("").get().error());
    assertEquals(ErrorCode.NONE, join(newcomers.get(4).get().memberId()).get().error());
  }

  @Test
  void groupLoadedWithTooManyMembersRebalancesDownToMaxSize() {
    ClassicJoinGroupResult first = stableLeader();
    ResponseHolder<ClassicJoinGroupResult> second = join("");
    first = join(first.memberId()).get();
    sync(first, Map.of());
    PersistedClassicGroup stored = group.describe();
    GroupCoordinatorOptions smaller =
        new GroupCoordinatorOptions(10, 60_000, 0, 1, 4096, 1000, false);
    group = ClassicGroup.restore(stored, smaller, () -> "x", nowMs);
    assertEquals(ClassicGroupState.STABLE, group.state());
    CoordinatorResult out = new CoordinatorResult();
    group.onLoaded(1, nowMs, out);
    applyEffects(out);

    assertEquals(
        ErrorCode.REBALANCE_IN_PROGRESS, group.heartbeat(first.memberId(), null, 2, nowMs));
    ResponseHolder<ClassicJoinGroupResult> rejoined = join(second.get().memberId());
    assertEquals(ErrorCode.GROUP_MAX_SIZE_REACHED, join(first.memberId()).get().error());
    assertEquals(1, rejoined.get().members().size());
  }

  @Test
  void selectsMostPreferredProtocolSupportedByAllMembers() {
    ResponseHolder<ClassicJoinGroupResult> a = join(request("", null, "range", "sticky"));
    ResponseHolder<ClassicJoinGroupResult> b = join(request("", null, "sticky", "range", "other"));
    ResponseHolder<ClassicJoinGroupResult> c = join(request("", null, "sticky", "range"));
    join(request(a.get().memberId(), null, "range", "sticky"));
    assertEquals("sticky", c.get().protocolName());
    assertEquals("sticky", b.get().protocolName());
  }

  @Test
  void staticMemberRejoinsWithoutRebalance() {
    ClassicJoinGroupResult first = join(request("", "i1", "range")).get();
    syncStatic(first, "i1", Map.of(first.memberId(), bytes("mine")));
    assertEquals(ClassicGroupState.STABLE, group.state());

    ClassicJoinGroupResult rejoined = join(request("", "i1", "range")).get();

    assertEquals(1, rejoined.generation(), "no rebalance");
    assertTrue(rejoined.skipAssignment());
    assertEquals(rejoined.memberId(), rejoined.leaderId());
    assertEquals(ErrorCode.FENCED_INSTANCE_ID, group.heartbeat(first.memberId(), "i1", 1, nowMs));
    assertEquals(bytes("mine"), syncStatic(rejoined, "i1", Map.of()).get().assignment());
  }

  @Test
  void failedRejoinOfStaticMemberDoesNotBlockNewMember() {
    ClassicJoinGroupResult first = join(request("", "i1", "range")).get();
    syncStatic(first, "i1", Map.of());
    holdStores = true;
    ResponseHolder<ClassicJoinGroupResult> rejoined = join(request("", "i1", "range", "sticky"));
    ResponseHolder<ClassicJoinGroupResult> newcomer = join(request("", null, "sticky"));
    assertNull(newcomer.value, "waits for the static member to rejoin");

    storeResult = ErrorCode.NOT_ENOUGH_REPLICAS;
    holdStores = false;
    heldStores.forEach(this::completeAppend);

    assertEquals(ErrorCode.COORDINATOR_NOT_AVAILABLE, rejoined.get().error());
    assertEquals(
        "sticky",
        newcomer.get().protocolName(),
        "selects the protocol that the old static member does not support");
    assertEquals(newcomer.get().memberId(), newcomer.get().leaderId());
    assertEquals(1, newcomer.get().members().size());
  }

  @Test
  void rejoinUpdatesSupportedProtocols() {
    ClassicJoinGroupResult leader = join(request("", null, "range", "sticky")).get();
    join(request(leader.memberId(), null, "sticky", "range"));
    assertEquals(ErrorCode.NONE, join(request(leader.memberId(), null, "sticky")).get().error());
    assertEquals(
        ErrorCode.INCONSISTENT_GROUP_PROTOCOL, join(request("", null, "range")).get().error());
    assertNull(join(request("", null, "range", "sticky")).value, "waits for the leader");
  }

  private ResponseHolder<ClassicSyncGroupResult> syncStatic(
      ClassicJoinGroupResult joined, String instanceId, Map<String, Bytes> assignments) {
    ResponseHolder<ClassicSyncGroupResult> response = new ResponseHolder<>();
    CoordinatorResult out = new CoordinatorResult();
    group.sync(
        new ClassicSyncGroupRequest(
            joined.memberId(), instanceId, joined.generation(), null, null, assignments),
        response::set,
        nowMs,
        out);
    applyEffects(out);
    return response;
  }

  @Test
  void extendsInitialRebalanceDelayWhenNewMemberJoins() {
    group = group(new GroupCoordinatorOptions(10, 60_000, 50, 5, 4096, 1000, false));
    ResponseHolder<ClassicJoinGroupResult> first = join("");
    assertNull(first.value);
    advanceTime(40);
    ResponseHolder<ClassicJoinGroupResult> second = join("");
    advanceTime(10);
    assertNull(first.value, "a new member extends the initial delay by 50 ms");
    advanceTime(50);
    assertEquals(1, first.get().generation());
    assertEquals(2, first.get().members().size());
    assertEquals(first.get().memberId(), second.get().leaderId());
  }

  @Test
  void acceptsCommitsOnlyFromMembersOfCurrentGeneration() {
    assertEquals(ErrorCode.NONE, validateCommit("", -1));
    ClassicJoinGroupResult leader = join("").get();
    assertEquals(ErrorCode.REBALANCE_IN_PROGRESS, validateCommit(leader.memberId(), 1));
    sync(leader, Map.of());
    assertEquals(ErrorCode.NONE, validateCommit(leader.memberId(), 1));
    assertEquals(ErrorCode.ILLEGAL_GENERATION, validateCommit(leader.memberId(), 0));
    assertEquals(ErrorCode.UNKNOWN_MEMBER_ID, validateCommit("", -1));
  }

  @Test
  void restoredMembersGetFullSessionTimeout() {
    ClassicJoinGroupResult leader = stableLeader();
    PersistedClassicGroup stored = group.describe();
    nowMs += 1_000_000;
    group = ClassicGroup.restore(stored, OPTIONS, () -> "x", nowMs);
    assertEquals(ClassicGroupState.STABLE, group.state());
    assertEquals(ErrorCode.NONE, group.heartbeat(leader.memberId(), null, 1, nowMs));
    advanceTime(101);
    assertEquals(ClassicGroupState.EMPTY, group.state());
  }
}
