package io.castellan.server.kafka.group;

import io.castellan.kafka.protocol.ErrorCode;
import io.castellan.server.kafka.group.base.Group;
import io.castellan.server.kafka.group.classic.ClassicGroup;
import io.castellan.server.kafka.group.classic.GroupState;
import io.castellan.server.kafka.group.classic.JoinRequest;
import io.castellan.server.kafka.group.classic.JoinResult;
import io.castellan.server.kafka.group.classic.SyncRequest;
import io.castellan.server.kafka.group.classic.SyncResult;
import io.castellan.server.kafka.group.consumer.ConsumerGroup;
import io.castellan.server.kafka.shard.Effects;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * Routes JoinGroup, SyncGroup, Heartbeat and LeaveGroup requests to their group. Owned by its
 * shard.
 */
public final class ClassicRequests {
  private final GroupTable groups;
  private final GroupEvents events;
  private final MemberMetadataBudget.Account metadata;

  ClassicRequests(GroupTable groups, GroupEvents events, MemberMetadataBudget.Account metadata) {
    this.metadata = metadata;
    this.groups = groups;
    this.events = events;
  }

  /** Handles a JoinGroup request; see {@link ClassicGroup#join}. */
  public void join(
      String groupId, JoinRequest request, Consumer<JoinResult> answer, long nowMs, Effects out) {
    if (groupId.isEmpty()) {
      out.answer(answer, JoinResult.refused(ErrorCode.INVALID_GROUP_ID, request.memberId()));
      return;
    }
    boolean known = groups.get(groupId) != null;
    if (!known && !request.memberId().isEmpty()) {
      out.answer(answer, JoinResult.refused(ErrorCode.UNKNOWN_MEMBER_ID, request.memberId()));
      return;
    }
    GroupEntry entry = groups.getOrCreate(groupId, nowMs);
    if (!(entry.group instanceof ClassicGroup)
        && entry.group.isEmpty()
        && !entry.group.expectsMembers()) {
      leaveToClassic(entry, nowMs, out);
    }
    if (entry.group instanceof ClassicGroup group) {
      if (metadata.admit(group, request)) {
        group.join(request, answer, nowMs, out);
        metadata.update();
      } else {
        out.answer(
            answer, JoinResult.refused(ErrorCode.COORDINATOR_NOT_AVAILABLE, request.memberId()));
      }
    } else if (entry.group instanceof ConsumerGroup group) {
      group.classics().join(request, groups.classics().newMemberId(request), answer, nowMs, out);
    } else {
      out.answer(
          answer, JoinResult.refused(ErrorCode.INCONSISTENT_GROUP_PROTOCOL, request.memberId()));
    }
    if (!known && entry.isAbandoned()) {
      groups.remove(entry); // the group's first member was rejected
      return;
    }
    groups.arm(entry);
  }

  /**
   * Replaces an empty group of another type with a classic group. The first member to join an empty
   * group determines its type.
   */
  private void leaveToClassic(GroupEntry entry, long nowMs, Effects out) {
    Group before = entry.group;
    ClassicGroup successor = groups.classics().create(before.id(), nowMs);
    successor.replace(before.tombstones());
    before.abandon(ErrorCode.COORDINATOR_NOT_AVAILABLE, nowMs, out);
    entry.group = successor;
  }

  /** Handles a SyncGroup request; see {@link ClassicGroup#sync}. */
  public void sync(
      String groupId, SyncRequest request, Consumer<SyncResult> answer, long nowMs, Effects out) {
    GroupEntry entry = groups.get(groupId);
    if (entry != null && entry.group instanceof ClassicGroup group) {
      group.sync(request, counting(group, request, answer), nowMs, out);
      groups.arm(entry);
    } else if (entry != null && entry.group instanceof ConsumerGroup group) {
      out.answer(answer, group.classics().sync(request, nowMs));
      groups.arm(entry);
    } else {
      out.answer(answer, SyncResult.refused(missing(groupId)));
    }
  }

  /**
   * Wraps the callback of the leader's first SyncGroup in a generation, so that its success counts
   * as a completed rebalance.
   */
  private Consumer<SyncResult> counting(
      ClassicGroup group, SyncRequest request, Consumer<SyncResult> answer) {
    if (request.assignments().isEmpty() || group.state() != GroupState.COMPLETING_REBALANCE) {
      return answer;
    }
    return result -> {
      if (result.error() == ErrorCode.NONE) {
        events.onRebalanced();
      }
      answer.accept(result);
    };
  }

  /** Handles a Heartbeat request; see {@link ClassicGroup#heartbeat}. */
  public ErrorCode heartbeat(
      String groupId, String memberId, @Nullable String instanceId, int generation, long nowMs) {
    GroupEntry entry = groups.get(groupId);
    if (entry != null && entry.group instanceof ClassicGroup group) {
      return group.heartbeat(memberId, instanceId, generation, nowMs);
    }
    if (entry != null && entry.group instanceof ConsumerGroup group) {
      ErrorCode error = group.classics().heartbeat(memberId, instanceId, generation, nowMs);
      groups.arm(entry);
      return error;
    }
    return missing(groupId);
  }

  /** Handles one member of a LeaveGroup request; see {@link ClassicGroup#leave}. */
  public void leave(
      String groupId,
      String memberId,
      @Nullable String instanceId,
      Consumer<ErrorCode> answer,
      long nowMs,
      Effects out) {
    GroupEntry entry = groups.get(groupId);
    if (entry != null && entry.group instanceof ClassicGroup group) {
      out.answer(answer, group.leave(memberId, instanceId, nowMs, out));
      metadata.update();
      groups.arm(entry);
    } else if (entry != null && entry.group instanceof ConsumerGroup group) {
      group.classics().leave(memberId, instanceId, answer, nowMs, out);
      groups.arm(entry);
    } else {
      out.answer(answer, missing(groupId));
    }
  }

  private static ErrorCode missing(String groupId) {
    return groupId.isEmpty() ? ErrorCode.INVALID_GROUP_ID : ErrorCode.UNKNOWN_MEMBER_ID;
  }
}
