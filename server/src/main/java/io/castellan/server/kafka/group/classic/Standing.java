package io.castellan.server.kafka.group.classic;

import io.castellan.kafka.protocol.Bytes;
import io.castellan.kafka.protocol.ErrorCode;
import io.castellan.server.kafka.group.base.Journal;
import io.castellan.server.kafka.shard.CoordinatorRecord;
import io.castellan.server.kafka.shard.Effects;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * The mutable state of a classic group: its state, generation, members, protocol and leader. Shared
 * by the join and sync phases, which make the decisions. Owned by its group.
 */
final class Standing {
  final String id;
  final Members members = new Members();
  final PromisedIds promisedIds = new PromisedIds();
  final Phase phase;
  GroupState state = GroupState.EMPTY;
  long stateSinceMs;
  int generation;
  String protocolType = "";
  @Nullable String protocolName;
  @Nullable String leaderId;

  /**
   * Tombstones for records that a group of another type may have left under this group id; empty
   * once they are written.
   */
  List<CoordinatorRecord> leftovers = List.of();

  /** The next timer deadline, never later than the earliest pending timeout. */
  long wakeAtMs = Long.MAX_VALUE;

  Standing(String id, int initialRebalanceDelayMs, long nowMs) {
    this.id = id;
    this.phase = new Phase(initialRebalanceDelayMs);
    this.stateSinceMs = nowMs;
  }

  void enter(GroupState next, long nowMs) {
    state = next;
    stateSinceMs = nowMs;
  }

  void wakeBy(long timeMs) {
    wakeAtMs = Math.min(wakeAtMs, timeMs);
  }

  ErrorCode checkMember(String memberId, @Nullable String instanceId) {
    return state == GroupState.DEAD
        ? ErrorCode.COORDINATOR_NOT_AVAILABLE
        : members.check(memberId, instanceId);
  }

  /**
   * Fails all waiting SyncGroup requests and resets the assignments. Renews the sessions of the
   * waiting members, because they could not send heartbeats.
   */
  void endSyncs(ErrorCode error, long nowMs, Effects out) {
    for (Member member : members.all()) {
      member.assignment = Bytes.EMPTY;
      if (member.sync != null) {
        out.answer(member.sync, SyncResult.refused(error));
        member.sync = null;
        member.heardOf(nowMs);
        wakeBy(member.deadlineMs);
      }
    }
  }

  /** Returns the successful JoinGroup result for a member. */
  JoinResult joined(Member member) {
    List<JoinResult.JoinedMember> everyone =
        member.id.equals(leaderId) ? members.forLeader(protocolName) : List.of();
    return new JoinResult(
        ErrorCode.NONE,
        generation,
        protocolType,
        protocolName,
        leaderId == null ? "" : leaderId,
        member.id,
        false,
        everyone);
  }

  /**
   * Writes the group's record, preceded by any pending tombstones.
   *
   * @param assignments the new assignments by member id
   * @param whenCommitted also called if the write stops early because the generation changed or the
   *     group died
   */
  void store(Map<String, Bytes> assignments, Effects.Committed whenCommitted, Effects out) {
    List<CoordinatorRecord> records = new ArrayList<>(leftovers);
    records.add(GroupRecords.group(snapshot(assignments)));
    write(Journal.parts(records), 0, generation, whenCommitted, out);
  }

  private void write(
      List<List<CoordinatorRecord>> parts,
      int part,
      int storedGeneration,
      Effects.Committed whenCommitted,
      Effects out) {
    out.append(
        parts.get(part),
        (error, nowMs, next) -> {
          boolean isLast = part + 1 == parts.size();
          if (error == ErrorCode.NONE
              && !isLast
              && generation == storedGeneration
              && state != GroupState.DEAD) {
            write(parts, part + 1, storedGeneration, whenCommitted, next);
            return;
          }
          if (error == ErrorCode.NONE && isLast) {
            leftovers = List.of();
          }
          whenCommitted.onCommitted(error, nowMs, next);
        });
  }

  /**
   * Returns the group in its stored form.
   *
   * @param assignments the new assignments by member id
   */
  GroupSnapshot snapshot(Map<String, Bytes> assignments) {
    return new GroupSnapshot(
        id,
        protocolType,
        generation,
        protocolName,
        leaderId,
        stateSinceMs,
        members.stored(protocolName, assignments));
  }
}
