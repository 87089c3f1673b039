package io.castellan.server.kafka.group.share;

import io.castellan.kafka.protocol.ErrorCode;
import io.castellan.server.kafka.group.common.GroupException;
import io.castellan.server.kafka.group.common.HeartbeatResult;
import io.castellan.server.kafka.group.common.MemberAssignment;
import io.castellan.server.kafka.group.common.ModernGroup;
import io.castellan.server.kafka.group.common.TopicIdPartition;
import java.util.List;
import java.util.Set;
import java.util.TreeSet;

/**
 * Handles a heartbeat of a share group member. It leaves the group, or updates its subscription and
 * gets its assignment.
 */
record ShareGroupHeartbeatOperation(ShareGroup group, ShareHeartbeatRequest request)
    implements ModernGroup.Change<HeartbeatResult> {
  /** The shortened heartbeat interval for a member that is waiting for partitions. */
  private static final int FAST_INTERVAL_MS = 200;

  @Override
  public ModernGroup.Reply<HeartbeatResult> apply(long nowMs) throws GroupException {
    String memberId = request.memberId();
    validate();
    if (request.epoch() < 0) {
      group.removeMember(memberId, nowMs);
      return () -> HeartbeatResult.left(memberId, -1);
    }
    ShareGroupMember before = group.members.get(memberId);
    List<String> topics = request.topics();
    ShareGroupMember after =
        new ShareGroupMember(
            request.rack() != null || before == null ? request.rack() : before.rack(),
            request.clientId(),
            request.clientHost(),
            topics != null
                ? List.copyOf(new TreeSet<>(topics))
                : before == null ? List.of() : before.topics());
    group.checkRoom(group.members.growth(memberId, memberId, after));
    group.members.put(memberId, after);
    if (before == null || !before.topics().equals(after.topics())) {
      group.targetAssigner.onChange();
    }
    return () -> reconcile(nowMs);
  }

  private void validate() throws GroupException {
    int epoch = request.epoch();
    if (!group.hasMember(request.memberId())) {
      if (epoch != MemberAssignment.JOIN_EPOCH) {
        throw group.unknownMember(request.memberId());
      }
      group.checkSize(group.context.maxMembers());
    }
    MemberAssignment<TopicIdPartition> current = group.current(request.memberId());
    if (epoch > 0 && epoch != current.epoch() && epoch != current.previousEpoch()) {
      throw GroupException.wrongEpoch(group.kind(), epoch, current.epoch());
    }
  }

  /** Moves the member directly to its target assignment, because nothing has to be revoked. */
  private HeartbeatResult reconcile(long nowMs) throws GroupException {
    String memberId = request.memberId();
    if (!group.hasMember(memberId)) {
      // A later operation in the same write batch has removed the member from the group.
      throw group.unknownMember(memberId);
    }
    MemberAssignment<TopicIdPartition> before = group.current(memberId);
    Set<TopicIdPartition> target = group.target(memberId);
    int epoch = group.assignmentEpoch();
    boolean changed = !before.assigned().keySet().equals(target);
    group.currentAssignments.put(
        memberId,
        changed || epoch != before.epoch()
            ? MemberAssignment.stable(epoch, before.epoch(), MemberAssignment.withEpoch(target, 0))
            : before);
    group.renewSession(memberId, nowMs);
    int intervalMs = group.heartbeatConfig().heartbeatIntervalMs();
    // A member that sends its previous epoch has missed a response.
    boolean sendAssignment =
        request.epoch() != before.epoch() || request.topics() != null || changed;
    return new HeartbeatResult(
        ErrorCode.NONE,
        null,
        memberId,
        epoch,
        // Shorten the heartbeat interval while share partitions are being initialized.
        group.isInitializing() ? Math.min(FAST_INTERVAL_MS, intervalMs) : intervalMs,
        sendAssignment ? target : null);
  }
}
