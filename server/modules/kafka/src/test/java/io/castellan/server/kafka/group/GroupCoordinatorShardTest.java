package io.castellan.server.kafka.group;

import static java.util.Objects.requireNonNull;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNotNull;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.castellan.kafka.protocol.Bytes;
import io.castellan.kafka.protocol.ErrorCode;
import io.castellan.server.kafka.common.TopicPartition;
import io.castellan.server.kafka.coordinator.CoordinatorRecord;
import io.castellan.server.kafka.coordinator.CoordinatorResult;
import io.castellan.server.kafka.group.classic.ClassicGroup;
import io.castellan.server.kafka.group.classic.ClassicGroupFactory;
import io.castellan.server.kafka.group.classic.ClassicGroupState;
import io.castellan.server.kafka.group.classic.ClassicJoinGroupRequest;
import io.castellan.server.kafka.group.classic.ClassicJoinGroupResult;
import io.castellan.server.kafka.group.classic.ClassicSyncGroupRequest;
import io.castellan.server.kafka.group.classic.ClassicSyncGroupResult;
import io.castellan.server.kafka.group.classic.JoinGroupProtocol;
import io.castellan.server.kafka.group.common.GroupCoordinatorOptions;
import io.castellan.server.kafka.group.common.OffsetCommitterIdentity;
import io.castellan.server.logging.LoggerCapture;
import java.nio.ByteBuffer;
import java.util.AbstractList;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.atomic.AtomicReference;
import org.junit.jupiter.api.Test;

class GroupCoordinatorShardTest {
  private static final long RETENTION_MS = 1_000;
  private static final long CHECK_MS = 150;
  private static final GroupCoordinatorOptions OPTIONS =
      new GroupCoordinatorOptions(10, 60_000, 0, 5, 8, RETENTION_MS, false);

  /** A version 1 consumer subscription: topic t, empty user data, no owned partitions. */
  private static final Bytes SUBSCRIBED_TO_T =
      Bytes.wrap(new byte[] {0, 1, 0, 0, 0, 1, 0, 1, 't', 0, 0, 0, 0, 0, 0, 0, 0});

  private static final TopicPartition T0 = new TopicPartition("t", 0);

  private long nowMs = 50_000;
  private int suffix;
  private ErrorCode appendResult = ErrorCode.NONE;
  private final List<CoordinatorRecord> log = new ArrayList<>();

  /** The keys written by open transactions. */
  private final Set<Bytes> pending = new HashSet<>();

  private GroupCoordinatorShard shard = loadShard();

  private GroupCoordinatorShard loadShard() {
    GroupCoordinatorShard fresh =
        new GroupCoordinatorShard(
            new ClassicGroupFactory(OPTIONS, () -> "uuid" + suffix++), CHECK_MS, Map.of());
    for (CoordinatorRecord record : log) {
      byte[] value = record.value();
      fresh.replay(
          ByteBuffer.wrap(record.key()), value == null ? null : ByteBuffer.wrap(value), nowMs);
    }
    fresh.onLoaded(0, () -> pending, nowMs, new CoordinatorResult());
    return fresh;
  }

  private void applyEffects(CoordinatorResult out) {
    out.responses().forEach(Runnable::run);
    for (CoordinatorResult.Append append : out.appends()) {
      if (appendResult == ErrorCode.NONE) {
        log.addAll(append.records());
      }
      CoordinatorResult next = new CoordinatorResult();
      append.whenCommitted().onCommitted(appendResult, nowMs, next);
      applyEffects(next);
    }
  }

  private List<ErrorCode> commit(String groupId, int generation, long offset, String metadata) {
    AtomicReference<List<ErrorCode>> response = new AtomicReference<>();
    CoordinatorResult out = new CoordinatorResult();
    shard.commit(
        groupId,
        new CommitOffsetsRequest(
            new OffsetCommitterIdentity("", null, generation, false, true),
            null,
            List.of(
                new CommitOffsetsRequest.Offset(
                    T0, new CommittedOffset(offset, 3, metadata, nowMs, -1)))),
        response::set,
        nowMs,
        out);
    applyEffects(out);
    return requireNonNull(response.get());
  }

  private void advanceTime(long ms) {
    nowMs += ms;
    if (shard.wakeAtMs() <= nowMs) {
      CoordinatorResult out = new CoordinatorResult();
      shard.onTime(nowMs, out);
      applyEffects(out);
    }
  }

  private ClassicJoinGroupResult join(String groupId) {
    AtomicReference<ClassicJoinGroupResult> response = new AtomicReference<>();
    CoordinatorResult out = new CoordinatorResult();
    shard
        .classic()
        .join(
            groupId,
            new ClassicJoinGroupRequest(
                "",
                "instance",
                "client",
                "/127.0.0.1",
                100,
                300,
                "consumer",
                List.of(new JoinGroupProtocol("range", SUBSCRIBED_TO_T)),
                true,
                true),
            response::set,
            nowMs,
            out);
    applyEffects(out);
    return requireNonNull(response.get());
  }

  private ClassicSyncGroupResult sync(String groupId, ClassicJoinGroupResult joined) {
    AtomicReference<ClassicSyncGroupResult> response = new AtomicReference<>();
    CoordinatorResult out = new CoordinatorResult();
    shard
        .classic()
        .sync(
            groupId,
            new ClassicSyncGroupRequest(
                joined.memberId(),
                "instance",
                joined.generation(),
                null,
                null,
                Map.of(joined.memberId(), Bytes.wrap(new byte[] {7}))),
            response::set,
            nowMs,
            out);
    applyEffects(out);
    return requireNonNull(response.get());
  }

  @Test
  void transactionalOffsetsTakeEffectOnCommitMarker() {
    commit("g", -1, 5, "");
    CoordinatorRecord commit = log.remove(0);
    shard = loadShard();
    shard.replay(
        ByteBuffer.wrap(commit.key()), ByteBuffer.wrap(requireNonNull(commit.value())), nowMs);
    assertNull(shard.offset("g", T0));
    shard.onTransactionCommitted(nowMs);
    assertEquals(5, requireNonNull(shard.offset("g", T0)).offset());
  }

  @Test
  void acceptsCommitsForGroupsWithoutMembers() {
    assertEquals(List.of(ErrorCode.NONE), commit("g", -1, 42, "note"));
    CommittedOffset committed = shard.offset("g", T0);
    assertNotNull(committed);
    assertEquals(42, committed.offset());
    assertEquals(List.of(ErrorCode.ILLEGAL_GENERATION), commit("other", 1, 42, ""));
  }

  @Test
  void offsetIsNotVisibleIfItsLogAppendFails() {
    appendResult = ErrorCode.NOT_ENOUGH_REPLICAS;
    assertEquals(List.of(ErrorCode.COORDINATOR_NOT_AVAILABLE), commit("g", -1, 42, ""));
    assertNull(shard.offset("g", T0));
  }

  @Test
  void rejectsOversizedOffsetMetadata() {
    assertEquals(List.of(ErrorCode.OFFSET_METADATA_TOO_LARGE), commit("g", -1, 1, "123456789"));
    assertTrue(log.isEmpty());
  }

  @Test
  void restoresGroupsAndOffsetsAfterReload() {
    commit("simple", -1, 7, "note");
    ClassicJoinGroupResult joined = join("g");
    assertEquals(ErrorCode.NONE, sync("g", joined).error());

    shard = loadShard();

    assertEquals(new CommittedOffset(7, 3, "note", nowMs, -1), shard.offset("simple", T0));
    ClassicGroup group = (ClassicGroup) shard.group("g");
    assertNotNull(group);
    assertEquals(ClassicGroupState.STABLE, group.state());
    assertEquals(1, group.describe().members().size());
    assertEquals(
        ErrorCode.NONE, shard.classic().heartbeat("g", joined.memberId(), "instance", 1, nowMs));
    assertEquals("client", group.describe().members().get(0).clientId());
  }

  @Test
  void expiresOffsetsAndThenDeletesEmptyGroup() {
    commit("g", -1, 7, "");
    advanceTime(RETENTION_MS - 1);
    assertNotNull(shard.offset("g", T0));
    advanceTime(CHECK_MS + 1);
    assertNull(shard.offset("g", T0));
    assertNull(shard.group("g"));
    assertTrue(loadShard().groups().isEmpty(), "the group stays deleted after a reload");
  }

  @Test
  void deletionsAreLoggedWithTheirReason() {
    try (LoggerCapture log = new LoggerCapture(GroupDeletionManager.class)) {
      commit("deleted", -1, 7, "");
      deleteGroup("deleted");
      commit("emptied", -1, 7, "");
      deleteOffset("emptied", T0);
      commit("idle", -1, 7, "");
      advanceTime(RETENTION_MS + CHECK_MS);
      assertEquals(
          List.of(
              "Deleted a group and its offsets on a DeleteGroups request group=deleted"
                  + " offsetCount=1",
              "Deleted committed offsets on an OffsetDelete request group=emptied offsetCount=1"
                  + " topics=[t]",
              "Deleted expired offsets; consumers of these partitions will start at"
                  + " auto.offset.reset. Raise offsets.retention.minutes to keep offsets longer"
                  + " group=idle offsetCount=1 retentionMs="
                  + RETENTION_MS
                  + " topics=[t]"),
          log.lines());
    }
  }

  @Test
  void expiresOnlyOffsetsOfUnsubscribedTopics() {
    ClassicJoinGroupResult joined = join("g");
    sync("g", joined);
    AtomicReference<List<ErrorCode>> response = new AtomicReference<>();
    CoordinatorResult out = new CoordinatorResult();
    shard.commit(
        "g",
        new CommitOffsetsRequest(
            new OffsetCommitterIdentity(joined.memberId(), "instance", 1, false, true),
            null,
            List.of(
                new CommitOffsetsRequest.Offset(T0, new CommittedOffset(1, -1, "", nowMs, -1)),
                new CommitOffsetsRequest.Offset(
                    new TopicPartition("unread", 0), new CommittedOffset(1, -1, "", nowMs, -1)))),
        response::set,
        nowMs,
        out);
    applyEffects(out);
    assertEquals(List.of(ErrorCode.NONE, ErrorCode.NONE), response.get());
    for (int i = 0; i < 30; i++) {
      advanceTime(50);
      shard.classic().heartbeat("g", joined.memberId(), "instance", 1, nowMs);
    }
    assertNotNull(shard.offset("g", T0));
    assertNull(shard.offset("g", new TopicPartition("unread", 0)));
  }

  @Test
  void coordinatorTimerRemovesMemberWhoseSessionTimedOut() {
    ClassicJoinGroupResult joined = join("g");
    sync("g", joined);
    advanceTime(101);
    ClassicGroup group = (ClassicGroup) shard.group("g");
    assertNotNull(group);
    assertEquals(ClassicGroupState.EMPTY, group.state());
  }

  @Test
  void failsWaitingJoinsWithNotCoordinatorOnUnload() {
    sync("g", join("g"));
    AtomicReference<ClassicJoinGroupResult> waiting = new AtomicReference<>();
    CoordinatorResult out = new CoordinatorResult();
    shard
        .classic()
        .join(
            "g",
            new ClassicJoinGroupRequest(
                "",
                "another",
                "client",
                "/127.0.0.1",
                100,
                300,
                "consumer",
                List.of(new JoinGroupProtocol("range", Bytes.EMPTY)),
                true,
                true),
            waiting::set,
            nowMs,
            out);
    applyEffects(out);
    assertNull(waiting.get());

    CoordinatorResult unloadEffects = new CoordinatorResult();
    shard.onUnloaded(nowMs, unloadEffects);
    applyEffects(unloadEffects);

    assertEquals(ErrorCode.NOT_COORDINATOR, requireNonNull(waiting.get()).error());
    assertTrue(shard.groups().isEmpty());
    assertEquals(Long.MAX_VALUE, shard.wakeAtMs());
  }

  @Test
  void doesNotCreateGroupWhenFirstMemberIsRejected() {
    AtomicReference<ClassicJoinGroupResult> response = new AtomicReference<>();
    CoordinatorResult out = new CoordinatorResult();
    int tooShortMs = 1;
    shard
        .classic()
        .join(
            "g",
            new ClassicJoinGroupRequest(
                "",
                null,
                "client",
                "/127.0.0.1",
                tooShortMs,
                300,
                "consumer",
                List.of(new JoinGroupProtocol("range", Bytes.EMPTY)),
                true,
                true),
            response::set,
            nowMs,
            out);
    applyEffects(out);
    assertEquals(ErrorCode.INVALID_SESSION_TIMEOUT, requireNonNull(response.get()).error());
    assertNull(shard.group("g"));
  }

  @Test
  void deletedGroupStaysDeletedAfterReload() {
    join("read");
    commit("g", -1, 7, "");
    assertEquals(ErrorCode.NON_EMPTY_GROUP, deleteGroup("read"));
    assertEquals(ErrorCode.GROUP_ID_NOT_FOUND, deleteGroup("unknown"));
    assertEquals(ErrorCode.GROUP_ID_NOT_FOUND, deleteGroup(""));

    assertEquals(ErrorCode.NONE, deleteGroup("g"));

    assertNull(shard.group("g"));
    shard = loadShard();
    assertNull(shard.group("g"));
  }

  @Test
  void deletesEmptyGroupWhenItsLastOffsetIsDeleted() {
    TopicPartition other = new TopicPartition("t", 1);
    commit("g", -1, 42, "");
    assertEquals(ErrorCode.NONE, deleteOffset("g", T0));
    assertEquals(ErrorCode.GROUP_ID_NOT_FOUND, deleteOffset("g", other));
    shard = loadShard();
    assertEquals(ErrorCode.GROUP_ID_NOT_FOUND, deleteOffset("g", other));

    commit("kept", -1, 42, "");
    assertEquals(ErrorCode.NONE, deleteOffset("kept", other));
    assertEquals(42, requireNonNull(shard.offset("kept", T0)).offset());
  }

  private ErrorCode deleteOffset(String groupId, TopicPartition partition) {
    AtomicReference<OffsetDeleteResult> response = new AtomicReference<>();
    CoordinatorResult out = new CoordinatorResult();
    shard.deleteOffsets(groupId, List.of(partition), response::set, nowMs, out);
    applyEffects(out);
    return requireNonNull(response.get()).error();
  }

  @Test
  void keepsGroupWhenTombstoneAppendFails() {
    commit("g", -1, 7, "");
    appendResult = ErrorCode.NOT_ENOUGH_REPLICAS;
    assertEquals(ErrorCode.COORDINATOR_NOT_AVAILABLE, deleteGroup("g"));
    assertNotNull(shard.offset("g", T0));
  }

  @Test
  void offsetCommittedDuringGroupDeletionIsKept() {
    commit("g", -1, 7, "");
    AtomicReference<ErrorCode> deleted = new AtomicReference<>();
    CoordinatorResult deletion = new CoordinatorResult();
    shard.deleteGroup("g", deleted::set, nowMs, deletion);
    AtomicReference<List<ErrorCode>> committed = new AtomicReference<>();
    CoordinatorResult later = new CoordinatorResult();
    CommittedOffset eight = new CommittedOffset(8, 3, "", nowMs, -1);
    shard.commit(
        "g",
        new CommitOffsetsRequest(
            new OffsetCommitterIdentity("", null, -1, false, true),
            null,
            List.of(new CommitOffsetsRequest.Offset(T0, eight))),
        committed::set,
        nowMs,
        later);

    applyEffects(deletion);
    applyEffects(later);

    assertEquals(ErrorCode.NONE, deleted.get());
    assertEquals(List.of(ErrorCode.NONE), committed.get());
    assertEquals(eight, shard.offset("g", T0));
    shard = loadShard();
    assertEquals(eight, shard.offset("g", T0));
  }

  @Test
  void deletingGroupOrTopicAlsoDeletesOffsetStillBeingCommitted() {
    commit("g", -1, 7, "");
    for (boolean byTopic : new boolean[] {false, true}) {
      CoordinatorResult earlier = beginCommit(8);
      CoordinatorResult deletion = new CoordinatorResult();
      if (byTopic) {
        shard.onPartitionsDeleted(List.of(T0), deletion);
      } else {
        shard.deleteGroup("g", error -> {}, nowMs, deletion);
      }

      applyEffects(earlier);
      applyEffects(deletion);

      assertNull(shard.offset("g", T0));
      assertNull(loadShard().offset("g", T0));
      commit("g", -1, 7, "");
    }
  }

  @Test
  void deletingGroupOrTopicWritesTombstonesForPendingTransactionalOffsets() {
    TopicPartition other = new TopicPartition("other", 0);
    commit("g", -1, 7, "");
    pending.add(Bytes.wrap(OffsetCommitRecordSerde.key("g", other)));
    pending.add(Bytes.wrap(OffsetCommitRecordSerde.key("unborn", other)));
    pending.add(Bytes.wrap(new byte[] {0}));
    assertTrue(shard.hasPendingOffset("g", other));

    log.clear();
    deleteGroup("g");
    assertEquals(
        Set.of(
            OffsetCommitRecordSerde.offsetTombstone("g", T0),
            OffsetCommitRecordSerde.offsetTombstone("g", other)),
        Set.copyOf(log));

    log.clear();
    CoordinatorResult out = new CoordinatorResult();
    shard.onPartitionsDeleted(List.of(other), out);
    applyEffects(out);
    assertEquals(
        Set.of(
            OffsetCommitRecordSerde.offsetTombstone("g", other),
            OffsetCommitRecordSerde.offsetTombstone("unborn", other)),
        Set.copyOf(log));
  }

  @Test
  void offsetCleanupIteratesDeletedPartitionsOnceForAllGroups() {
    for (int group = 0; group < 20; group++) {
      commit("g" + group, -1, 7, "");
    }
    int[] reads = {0};
    List<TopicPartition> deleted =
        new AbstractList<>() {
          @Override
          public TopicPartition get(int index) {
            reads[0]++;
            return new TopicPartition(T0.topic(), index);
          }

          @Override
          public int size() {
            return 1000;
          }
        };

    log.clear();
    CoordinatorResult out = new CoordinatorResult();
    shard.onPartitionsDeleted(deleted, out);
    applyEffects(out);

    assertEquals(20, log.size(), "one tombstone for each group");
    assertEquals(deleted.size(), reads[0]);
  }

  @Test
  void offsetWithPendingTransactionalCommitDoesNotExpire() {
    commit("g", -1, 7, "");
    pending.add(Bytes.wrap(OffsetCommitRecordSerde.key("g", T0)));
    advanceTime(RETENTION_MS + CHECK_MS);
    assertNotNull(shard.offset("g", T0));
    pending.clear();
    advanceTime(CHECK_MS);
    assertNull(shard.offset("g", T0));
  }

  @Test
  void offsetWithInFlightCommitDoesNotExpire() {
    commit("g", -1, 7, "");
    nowMs += RETENTION_MS + CHECK_MS;
    CoordinatorResult commit = beginCommit(8);
    CoordinatorResult expiry = new CoordinatorResult();
    shard.onTime(nowMs, expiry);
    applyEffects(commit);
    applyEffects(expiry);
    assertEquals(8, requireNonNull(loadShard().offset("g", T0)).offset());
    advanceTime(RETENTION_MS + CHECK_MS);
    assertNull(shard.group("g"));
  }

  /**
   * Starts an offset commit for group "g". The commit is written to the log only when the test
   * applies the returned {@link CoordinatorResult}.
   */
  private CoordinatorResult beginCommit(long offset) {
    CoordinatorResult out = new CoordinatorResult();
    shard.commit(
        "g",
        new CommitOffsetsRequest(
            new OffsetCommitterIdentity("", null, -1, false, true),
            null,
            List.of(
                new CommitOffsetsRequest.Offset(
                    T0, new CommittedOffset(offset, 3, "", nowMs, -1)))),
        codes -> {},
        nowMs,
        out);
    return out;
  }

  private ErrorCode deleteGroup(String groupId) {
    AtomicReference<ErrorCode> response = new AtomicReference<>();
    CoordinatorResult out = new CoordinatorResult();
    shard.deleteGroup(groupId, response::set, nowMs, out);
    applyEffects(out);
    return requireNonNull(response.get());
  }
}
