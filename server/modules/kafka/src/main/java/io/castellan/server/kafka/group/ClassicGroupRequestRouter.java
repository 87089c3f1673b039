package io.castellan.server.kafka.group;

import io.castellan.kafka.protocol.ErrorCode;
import io.castellan.server.kafka.coordinator.CoordinatorResult;
import io.castellan.server.kafka.group.classic.ClassicGroup;
import io.castellan.server.kafka.group.classic.ClassicGroupState;
import io.castellan.server.kafka.group.classic.ClassicJoinGroupRequest;
import io.castellan.server.kafka.group.classic.ClassicJoinGroupResult;
import io.castellan.server.kafka.group.classic.ClassicSyncGroupRequest;
import io.castellan.server.kafka.group.classic.ClassicSyncGroupResult;
import io.castellan.server.kafka.group.common.Group;
import io.castellan.server.kafka.group.common.GroupKind;
import io.castellan.server.kafka.group.consumer.ConsumerGroup;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * Routes JoinGroup, SyncGroup, Heartbeat and LeaveGroup requests to their group. Owned by its
 * shard.
 */
public final class ClassicGroupRequestRouter {
  private final GroupRegistry groups;
  private final GroupMetricsListener metrics;
  private final JoinMetadataLimiter.Account metadataBudget;

  ClassicGroupRequestRouter(
      GroupRegistry groups,
      GroupMetricsListener metrics,
      JoinMetadataLimiter.Account metadataBudget) {
    this.metadataBudget = metadataBudget;
    this.groups = groups;
    this.metrics = metrics;
  }

  /** Handles a JoinGroup request; see {@link ClassicGroup#join}. */
  public void join(
      String groupId,
      ClassicJoinGroupRequest request,
      Consumer<ClassicJoinGroupResult> callback,
      long nowMs,
      CoordinatorResult out) {
    if (groupId.isEmpty()) {
      out.respond(
          callback,
          ClassicJoinGroupResult.forError(ErrorCode.INVALID_GROUP_ID, request.memberId()));
      return;
    }
    if (!groups.classicFactory().options().allowsSessionTimeout(request.sessionTimeoutMs())) {
      out.respond(
          callback,
          ClassicJoinGroupResult.forError(ErrorCode.INVALID_SESSION_TIMEOUT, request.memberId()));
      return;
    }
    boolean groupExisted = groups.get(groupId) != null;
    if (!groupExisted && !request.memberId().isEmpty()) {
      out.respond(
          callback,
          ClassicJoinGroupResult.forError(ErrorCode.UNKNOWN_MEMBER_ID, request.memberId()));
      return;
    }
    GroupAndCommittedOffsets entry = groups.getOrCreate(groupId, nowMs);
    if (!(entry.group instanceof ClassicGroup)
        && entry.group.isEmpty()
        && !entry.group.hasPendingMembers()) {
      convertToClassicGroup(entry, nowMs, out);
    }
    if (entry.group instanceof ClassicGroup group) {
      if (!groups.budget().admitsMembers(entry, group.memberGrowth(request))) {
        out.respond(
            callback,
            ClassicJoinGroupResult.forError(ErrorCode.GROUP_MAX_SIZE_REACHED, request.memberId()));
      } else if (metadataBudget.admit(group, request)) {
        group.join(request, callback, nowMs, out);
        metadataBudget.update();
      } else {
        out.respond(
            callback,
            ClassicJoinGroupResult.forError(
                ErrorCode.COORDINATOR_NOT_AVAILABLE, request.memberId()));
      }
    } else if (entry.group instanceof ConsumerGroup group) {
      if (!group.writeQueue.postpone(
          (laterMs, next) -> join(groupId, request, callback, laterMs, next),
          error -> callback.accept(ClassicJoinGroupResult.forError(error, request.memberId())))) {
        group
            .classicMembers()
            .join(request, groups.classicFactory().newMemberId(request), callback, nowMs, out);
      }
    } else {
      out.respond(
          callback,
          ClassicJoinGroupResult.forError(
              ErrorCode.INCONSISTENT_GROUP_PROTOCOL, request.memberId()));
    }
    if (!groupExisted && entry.isUnused()) {
      // Remove the group that was created for this request, because its first member was rejected.
      groups.remove(entry);
      return;
    }
    groups.schedule(entry);
  }

  /**
   * Replaces an empty group of another type with a classic group. The first member to join an empty
   * group determines its type.
   */
  private void convertToClassicGroup(
      GroupAndCommittedOffsets entry, long nowMs, CoordinatorResult out) {
    Group previous = entry.group;
    ClassicGroup successor = groups.classicFactory().create(previous.id(), nowMs);
    successor.replace(previous.tombstones());
    previous.close(ErrorCode.COORDINATOR_NOT_AVAILABLE, nowMs, out);
    entry.group = successor;
  }

  /** Handles a SyncGroup request; see {@link ClassicGroup#sync}. */
  public void sync(
      String groupId,
      ClassicSyncGroupRequest request,
      Consumer<ClassicSyncGroupResult> callback,
      long nowMs,
      CoordinatorResult out) {
    GroupAndCommittedOffsets entry = groups.get(groupId);
    if (entry != null && entry.group instanceof ClassicGroup group) {
      if (groups.budget().admitsMembers(entry, group.memberGrowth(request))) {
        group.sync(request, withRebalanceMetric(group, request, callback), nowMs, out);
      } else {
        out.respond(callback, ClassicSyncGroupResult.forError(ErrorCode.GROUP_MAX_SIZE_REACHED));
      }
      groups.schedule(entry);
    } else if (entry != null && entry.group instanceof ConsumerGroup group) {
      out.respond(callback, group.classicMembers().sync(request, nowMs));
      groups.schedule(entry);
    } else {
      out.respond(callback, ClassicSyncGroupResult.forError(missingGroupError(groupId)));
    }
  }

  /**
   * Wraps the callback of the group leader's SyncGroup request, so that a successful response is
   * counted in the metric of completed rebalances.
   */
  private Consumer<ClassicSyncGroupResult> withRebalanceMetric(
      ClassicGroup group,
      ClassicSyncGroupRequest request,
      Consumer<ClassicSyncGroupResult> callback) {
    if (request.assignments().isEmpty()
        || group.state() != ClassicGroupState.COMPLETING_REBALANCE) {
      return callback;
    }
    return result -> {
      if (result.error() == ErrorCode.NONE) {
        metrics.onRebalanceCompleted(GroupKind.CLASSIC);
      }
      callback.accept(result);
    };
  }

  /** Handles a Heartbeat request; see {@link ClassicGroup#heartbeat}. */
  public ErrorCode heartbeat(
      String groupId, String memberId, @Nullable String instanceId, int generation, long nowMs) {
    GroupAndCommittedOffsets entry = groups.get(groupId);
    if (entry != null && entry.group instanceof ClassicGroup group) {
      return group.heartbeat(memberId, instanceId, generation, nowMs);
    }
    if (entry != null && entry.group instanceof ConsumerGroup group) {
      ErrorCode error = group.classicMembers().heartbeat(memberId, instanceId, generation, nowMs);
      groups.schedule(entry);
      return error;
    }
    return missingGroupError(groupId);
  }

  /** Handles one member of a LeaveGroup request; see {@link ClassicGroup#leave}. */
  public void leave(
      String groupId,
      String memberId,
      @Nullable String instanceId,
      Consumer<ErrorCode> callback,
      long nowMs,
      CoordinatorResult out) {
    GroupAndCommittedOffsets entry = groups.get(groupId);
    if (entry != null && entry.group instanceof ClassicGroup group) {
      out.respond(callback, group.leave(memberId, instanceId, nowMs, out));
      metadataBudget.update();
      groups.schedule(entry);
    } else if (entry != null && entry.group instanceof ConsumerGroup group) {
      if (!group.writeQueue.postpone(
          (laterMs, next) -> leave(groupId, memberId, instanceId, callback, laterMs, next),
          callback)) {
        group.classicMembers().leave(memberId, instanceId, callback, nowMs, out);
      }
      groups.schedule(entry);
    } else {
      out.respond(callback, missingGroupError(groupId));
    }
  }

  private static ErrorCode missingGroupError(String groupId) {
    return groupId.isEmpty() ? ErrorCode.INVALID_GROUP_ID : ErrorCode.UNKNOWN_MEMBER_ID;
  }
}
