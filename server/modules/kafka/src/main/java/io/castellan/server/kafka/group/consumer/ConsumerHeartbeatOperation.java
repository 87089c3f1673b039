package io.castellan.server.kafka.group.consumer;

import io.castellan.kafka.protocol.ErrorCode;
import io.castellan.server.kafka.group.assignor.ServerSideAssignor;
import io.castellan.server.kafka.group.common.GroupException;
import io.castellan.server.kafka.group.common.HeartbeatResult;
import io.castellan.server.kafka.group.common.MemberAssignment;
import io.castellan.server.kafka.group.common.MemberHeartbeatConfig;
import io.castellan.server.kafka.group.common.MemberState;
import io.castellan.server.kafka.group.common.ModernGroup;
import io.castellan.server.kafka.group.common.TopicIdPartition;
import java.util.List;
import java.util.Objects;
import java.util.TreeSet;
import org.jspecify.annotations.Nullable;

/**
 * Handles a heartbeat of a consumer group member. It leaves the group, or updates its subscription
 * and is reconciled.
 */
record ConsumerHeartbeatOperation(ConsumerGroup group, ConsumerHeartbeatRequest request)
    implements ModernGroup.Change<HeartbeatResult> {
  /**
   * The lower bound of the shortened heartbeat interval for a member that is waiting for
   * partitions.
   */
  private static final int MIN_FAST_INTERVAL_MS = 200;

  @Override
  public ModernGroup.Reply<HeartbeatResult> apply(long nowMs) throws GroupException {
    String memberId = request.memberId();
    if (request.epoch() < 0) {
      group.validateIdentity(memberId, request.instanceId());
      group.leave(memberId, request.epoch(), nowMs);
      return () -> HeartbeatResult.left(memberId, request.epoch());
    }
    String staticId = group.staticMemberId(request.instanceId());
    validateAssignor();
    if (request.epoch() == MemberAssignment.JOIN_EPOCH) {
      validateJoin(staticId);
    } else {
      group.validateIdentity(memberId, request.instanceId());
      validateEpoch();
    }
    group.regexes.validate(request.regex());

    ConsumerGroupMember before = group.members.get(staticId == null ? memberId : staticId);
    ConsumerGroupMember after = mergeWithRequest(before);
    group.admit(memberId, staticId, after);
    MemberAssignment<TopicIdPartition> current = group.current(memberId);
    if (current.hasLeftTemporarily()) {
      // A static member that left temporarily is rejoining, so reset its member epoch.
      group.currentAssignments.put(memberId, MemberAssignment.stable(0, 0, current.assigned()));
    }
    String preferredAssignor = group.index.preferredAssignor();
    group.members.put(memberId, after);
    boolean subscriptionChanged = !after.hasSameSubscription(before);
    if ((subscriptionChanged && !addsOnlyUnresolvedRegex(before, after))
        || !Objects.equals(preferredAssignor, group.index.preferredAssignor())) {
      group.targetAssigner.onChange();
    }
    group.regexes.maybeResolve(request.isTopicAuthorized(), nowMs);
    return () -> reconcile(subscriptionChanged, nowMs);
  }

  /** Such a change adds no topic yet. The epoch is bumped when the expression matches some. */
  private boolean addsOnlyUnresolvedRegex(
      @Nullable ConsumerGroupMember before, ConsumerGroupMember after) {
    boolean restIsSame =
        before == null
            ? after.topics().isEmpty()
            : before.regex().isEmpty() && before.topics().equals(after.topics());
    return restIsSame && group.resolvedRegexes.get(after.regex()) == null;
  }

  private void validateAssignor() throws GroupException {
    ConsumerGroupBrokerConfig options = group.context.options();
    if (options.assignor(request.assignor()) == null) {
      List<String> names = options.assignors().stream().map(ServerSideAssignor::name).toList();
      throw new GroupException(
          ErrorCode.UNSUPPORTED_ASSIGNOR,
          String.format(
              "ServerAssignor %s is not supported. Supported assignors: %s.",
              request.assignor(), String.join(", ", names)));
    }
  }

  private void validateJoin(@Nullable String staticId) throws GroupException {
    String instanceId = request.instanceId();
    if (instanceId == null || staticId == null) {
      if (instanceId != null || !group.hasMember(request.memberId())) {
        group.checkSize(group.context.options().maxMembers());
      }
      return;
    }
    boolean released =
        staticId.equals(request.memberId())
            || group.current(staticId).hasLeftTemporarily()
            || group.classicMetadata(staticId) != null;
    if (!released) {
      throw GroupException.unreleasedInstance(request.memberId(), instanceId, staticId);
    }
  }

  private void validateEpoch() throws GroupException {
    MemberAssignment<TopicIdPartition> current = group.current(request.memberId());
    if (!current.acceptsEpoch(request.epoch(), request.owned())) {
      throw GroupException.wrongEpoch(group.kind(), request.epoch(), current.epoch());
    }
    if (current.mustRejoin(request.owned())) {
      throw GroupException.fenced(
          "The consumer group member is in an unknown state. The member must abandon all its partitions and rejoin.");
    }
  }

  /** Merges the request into the member's metadata. Omitted fields keep their values. */
  private ConsumerGroupMember mergeWithRequest(@Nullable ConsumerGroupMember before) {
    List<String> topics = request.topics();
    String regex = request.regex();
    return new ConsumerGroupMember(
        request.instanceId() != null || before == null ? request.instanceId() : before.instanceId(),
        request.rack() != null || before == null ? request.rack() : before.rack(),
        request.clientId(),
        request.clientHost(),
        topics != null
            ? List.copyOf(new TreeSet<>(topics))
            : before == null ? List.of() : before.topics(),
        regex != null ? regex : before == null ? "" : before.regex(),
        request.rebalanceTimeoutMs() != -1 || before == null
            ? request.rebalanceTimeoutMs()
            : before.rebalanceTimeoutMs(),
        request.assignor() != null || before == null ? request.assignor() : before.assignor(),
        null);
  }

  private HeartbeatResult reconcile(boolean subscriptionChanged, long nowMs) throws GroupException {
    String memberId = request.memberId();
    ConsumerGroupMember member = group.members.get(memberId);
    MemberAssignment<TopicIdPartition> before = group.current(memberId);
    // A later operation in the same write batch may have removed the member. In that case, respond
    // with an error, because reconciling the member's assignment would add the member back to the
    // group.
    if (member == null || before.hasLeftTemporarily()) {
      throw group.unknownMember(memberId);
    }
    MemberAssignment<TopicIdPartition> after =
        group.reconcile(memberId, member, request.owned(), subscriptionChanged);
    MemberHeartbeatConfig heartbeatConfig = group.heartbeatConfig();
    group.timeouts.renewSession(memberId, nowMs + heartbeatConfig.sessionTimeoutMs());
    group.timeouts.onReconciled(memberId, before, after, nowMs + member.rebalanceTimeoutMs());
    boolean sendAssignment =
        request.epoch() == 0
            || request.isFull()
            || !before.assigned().keySet().equals(after.assigned().keySet());
    return new HeartbeatResult(
        ErrorCode.NONE,
        null,
        memberId,
        after.epoch(),
        intervalMs(after, heartbeatConfig),
        sendAssignment ? after.assigned().keySet() : null);
  }

  /**
   * Returns the member's heartbeat interval. A member that is waiting for partitions or for a new
   * target assignment gets a shorter interval, to speed up the rebalance. That interval is about
   * one millisecond times the group size, which limits the waiting members to about 1,000
   * heartbeats per second in total.
   */
  private int intervalMs(
      MemberAssignment<TopicIdPartition> after, MemberHeartbeatConfig heartbeatConfig) {
    boolean isWaiting =
        after.state() == MemberState.UNRELEASED
            || group.isAssignmentStale()
            || group.regexes.isResolving();
    return isWaiting
        ? Math.min(
            heartbeatConfig.heartbeatIntervalMs(), Math.max(MIN_FAST_INTERVAL_MS, group.size()))
        : heartbeatConfig.heartbeatIntervalMs();
  }
}
