package io.castellan.server.kafka.group.share;

import io.castellan.kafka.protocol.ErrorCode;
import io.castellan.server.kafka.coordinator.CoordinatorResult;
import io.castellan.server.kafka.group.common.Group;
import io.castellan.server.kafka.group.common.GroupCoordinatorOperation;
import io.castellan.server.kafka.group.common.MemberHeartbeatConfig;
import java.util.List;
import java.util.Set;
import java.util.TreeSet;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * Handles a join or regular heartbeat of a share group member: updates its subscription and returns
 * its assignment.
 */
final class ShareGroupHeartbeatOperation implements GroupCoordinatorOperation {
  /** The shortened heartbeat interval for a member that is waiting for partitions. */
  private static final int FAST_INTERVAL_MS = 200;

  private final ShareGroup group;
  private final ShareHeartbeatRequest request;
  private final Consumer<ShareHeartbeatResult> callback;
  private @Nullable ShareHeartbeatResult rejection;

  ShareGroupHeartbeatOperation(
      ShareGroup group, ShareHeartbeatRequest request, Consumer<ShareHeartbeatResult> callback) {
    this.group = group;
    this.request = request;
    this.callback = callback;
  }

  @Override
  public void apply(long nowMs) {
    rejection = validate();
    if (rejection != null) {
      return;
    }
    ShareGroupPersistentState tables = group.tables;
    ShareGroupMember before = tables.members.get(request.memberId());
    List<String> topics = request.topics();
    ShareGroupMember after =
        new ShareGroupMember(
            request.rack() != null || before == null ? request.rack() : before.rack(),
            request.clientId(),
            request.clientHost(),
            topics != null
                ? List.copyOf(new TreeSet<>(topics))
                : before == null ? List.of() : before.topics());
    long growth = tables.members.growth(request.memberId(), request.memberId(), after);
    if (growth > 0 && !group.shardHandle.admitsMembers(growth)) {
      rejection = ShareHeartbeatResult.forError(ErrorCode.GROUP_MAX_SIZE_REACHED, Group.NO_ROOM);
      return;
    }
    tables.members.put(request.memberId(), after);
    if (before == null || !before.topics().equals(after.topics())) {
      group.targetAssigner.onChange();
    }
  }

  private @Nullable ShareHeartbeatResult validate() {
    boolean isMember = group.tables.members.get(request.memberId()) != null;
    if (request.epoch() == 0) {
      return isMember || group.tables.members.rows().size() < group.context.maxMembers()
          ? null
          : ShareHeartbeatResult.forError(
              ErrorCode.GROUP_MAX_SIZE_REACHED,
              "The share group has reached its maximum capacity of "
                  + group.context.maxMembers()
                  + " members.");
    }
    if (!isMember) {
      return ShareGroup.unknownMember(request.memberId());
    }
    ShareMemberAssignment current = group.tables.current(request.memberId());
    return request.epoch() == current.epoch() || request.epoch() == current.previousEpoch()
        ? null
        : ShareHeartbeatResult.forError(
            ErrorCode.FENCED_MEMBER_EPOCH,
            "The share group member has a "
                + (request.epoch() > current.epoch() ? "greater" : "smaller")
                + " member epoch ("
                + request.epoch()
                + ") than the one known by the group coordinator ("
                + current.epoch()
                + "). The member must abandon all its partitions and rejoin.");
  }

  @Override
  public void respond(long nowMs, CoordinatorResult responses) {
    if (rejection != null) {
      responses.respond(callback, rejection);
      return;
    }
    ShareGroupPersistentState tables = group.tables;
    if (tables.members.get(request.memberId()) == null) {
      // A later operation in the same write batch has removed the member from the group.
      responses.respond(callback, ShareGroup.unknownMember(request.memberId()));
      return;
    }
    ShareMemberAssignment before = tables.current(request.memberId());
    ShareMemberAssignment after =
        before.reconcile(tables.targetEpoch.get().epoch(), tables.target(request.memberId()));
    tables.currentAssignments.put(request.memberId(), after);
    MemberHeartbeatConfig heartbeatConfig = group.heartbeatConfig();
    group.timeouts.renewSession(request.memberId(), nowMs + heartbeatConfig.sessionTimeoutMs());
    boolean sendAssignment =
        request.epoch() != after.epoch()
            || request.topics() != null
            || !before.assigned().equals(after.assigned());
    responses.respond(
        callback,
        new ShareHeartbeatResult(
            ErrorCode.NONE,
            null,
            request.memberId(),
            after.epoch(),
            // Shorten the heartbeat interval while share partitions are being initialized.
            group.isInitializing()
                ? Math.min(FAST_INTERVAL_MS, heartbeatConfig.heartbeatIntervalMs())
                : heartbeatConfig.heartbeatIntervalMs(),
            sendAssignment ? Set.copyOf(after.assigned()) : null));
    group.stateSync.sendPendingRequests(nowMs, responses);
  }

  @Override
  public void reject(ErrorCode error, CoordinatorResult out) {
    group.targetAssigner.onRollback();
    out.respond(callback, ShareHeartbeatResult.forError(error, null));
  }
}
