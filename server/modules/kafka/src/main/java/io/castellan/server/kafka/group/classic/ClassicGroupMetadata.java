package io.castellan.server.kafka.group.classic;

import io.castellan.kafka.protocol.Bytes;
import io.castellan.kafka.protocol.ErrorCode;
import io.castellan.server.kafka.coordinator.CoordinatorRecord;
import io.castellan.server.kafka.coordinator.CoordinatorResult;
import io.castellan.server.kafka.group.common.GroupStateWriteQueue;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * The mutable state of a classic group: its state, generation, members, protocol and leader. Shared
 * by the join and sync phases, which make the decisions. Owned by its group.
 */
final class ClassicGroupMetadata {
  final String id;
  final ClassicGroupMembers members = new ClassicGroupMembers();
  final PendingMemberIds pendingMemberIds = new PendingMemberIds();
  final RebalanceTimer rebalanceTimer;
  ClassicGroupState state = ClassicGroupState.EMPTY;
  long stateSinceMs;
  int generation;
  String protocolType = "";
  @Nullable String protocolName;
  @Nullable String leaderId;

  /** The size of the last assignments that the leader sent. */
  long assignmentBytes;

  /**
   * Tombstones that still have to be written. They delete the records of an earlier group that had
   * the same id but a different type.
   */
  List<CoordinatorRecord> pendingTombstones = List.of();

  /**
   * The time at which the group's timer must fire next. It is never later than the group's earliest
   * pending timeout.
   */
  long wakeAtMs = Long.MAX_VALUE;

  ClassicGroupMetadata(String id, int initialRebalanceDelayMs, long nowMs) {
    this.id = id;
    this.rebalanceTimer = new RebalanceTimer(initialRebalanceDelayMs);
    this.stateSinceMs = nowMs;
  }

  void transitionTo(ClassicGroupState next, long nowMs) {
    state = next;
    stateSinceMs = nowMs;
  }

  void scheduleTimer(long timeMs) {
    wakeAtMs = Math.min(wakeAtMs, timeMs);
  }

  ErrorCode validateMember(String memberId, @Nullable String instanceId) {
    return state == ClassicGroupState.DEAD
        ? ErrorCode.COORDINATOR_NOT_AVAILABLE
        : members.validate(memberId, instanceId);
  }

  /**
   * Fails all waiting SyncGroup requests and resets the assignments. Renews the sessions of the
   * waiting members, because they could not send heartbeats.
   */
  void failPendingSyncs(ErrorCode error, long nowMs, CoordinatorResult out) {
    for (ClassicGroupMember member : members.all()) {
      member.assignment = Bytes.EMPTY;
      if (member.awaitingSync != null) {
        out.respond(member.awaitingSync, ClassicSyncGroupResult.forError(error));
        member.awaitingSync = null;
        member.renewSession(nowMs);
        scheduleTimer(member.deadlineMs);
      }
    }
  }

  /** Returns the successful JoinGroup result for a member. */
  ClassicJoinGroupResult joinResult(ClassicGroupMember member) {
    List<ClassicJoinGroupResult.JoinedMember> allMembers =
        member.id.equals(leaderId) ? members.toJoinedMembers(protocolName) : List.of();
    return new ClassicJoinGroupResult(
        ErrorCode.NONE,
        generation,
        protocolType,
        protocolName,
        leaderId == null ? "" : leaderId,
        member.id,
        false,
        allMembers);
  }

  /**
   * Writes the group's record, preceded by any pending tombstones.
   *
   * @param assignments the new assignments by member id
   * @param whenCommitted called when the write completes, or when it is abandoned because the
   *     generation changed or the group became Dead
   */
  void store(
      Map<String, Bytes> assignments,
      CoordinatorResult.CommitCallback whenCommitted,
      CoordinatorResult out) {
    List<CoordinatorRecord> records = new ArrayList<>(pendingTombstones);
    records.add(ClassicGroupRecordSerde.groupRecord(snapshot(assignments)));
    write(GroupStateWriteQueue.splitIntoBatches(records), 0, generation, whenCommitted, out);
  }

  private void write(
      List<List<CoordinatorRecord>> batches,
      int batchIndex,
      int storedGeneration,
      CoordinatorResult.CommitCallback whenCommitted,
      CoordinatorResult out) {
    out.append(
        batches.get(batchIndex),
        (error, nowMs, next) -> {
          boolean isLast = batchIndex + 1 == batches.size();
          if (error == ErrorCode.NONE
              && !isLast
              && generation == storedGeneration
              && state != ClassicGroupState.DEAD) {
            write(batches, batchIndex + 1, storedGeneration, whenCommitted, next);
            return;
          }
          if (error == ErrorCode.NONE && isLast) {
            pendingTombstones = List.of();
          }
          whenCommitted.onCommitted(error, nowMs, next);
        });
  }

  /**
   * Returns the group in its stored form.
   *
   * @param assignments the new assignments by member id
   */
  PersistedClassicGroup snapshot(Map<String, Bytes> assignments) {
    return new PersistedClassicGroup(
        id,
        protocolType,
        generation,
        protocolName,
        leaderId,
        stateSinceMs,
        members.toStoredMembers(protocolName, assignments));
  }
}
