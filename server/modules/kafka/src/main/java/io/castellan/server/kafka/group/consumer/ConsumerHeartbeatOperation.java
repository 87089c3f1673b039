package io.castellan.server.kafka.group.consumer;

import io.castellan.kafka.protocol.ErrorCode;
import io.castellan.server.kafka.coordinator.CoordinatorResult;
import io.castellan.server.kafka.group.common.Group;
import io.castellan.server.kafka.group.common.GroupCoordinatorOperation;
import io.castellan.server.kafka.group.common.MemberHeartbeatConfig;
import java.util.List;
import java.util.Objects;
import java.util.Set;
import java.util.TreeSet;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * Handles a join or regular heartbeat of a consumer group member: updates its subscription,
 * reconciles it and returns its assignment.
 */
final class ConsumerHeartbeatOperation implements GroupCoordinatorOperation {
  /**
   * The lower bound of the shortened heartbeat interval for a member that is waiting for
   * partitions.
   */
  private static final int MIN_FAST_INTERVAL_MS = 200;

  private final ConsumerGroup group;
  private final ConsumerGroupPersistentState tables;
  private final ConsumerHeartbeatRequest request;
  private final Consumer<ConsumerHeartbeatResult> callback;
  private @Nullable ConsumerHeartbeatResult rejection;
  private boolean subscriptionChanged;

  ConsumerHeartbeatOperation(
      ConsumerGroup group,
      ConsumerHeartbeatRequest request,
      Consumer<ConsumerHeartbeatResult> callback) {
    this.group = group;
    this.tables = group.tables;
    this.request = request;
    this.callback = callback;
  }

  @Override
  public void apply(long nowMs) {
    String regex = request.regex();
    rejection = group.validator.validate(request);
    if (rejection == null && regex != null) {
      rejection = group.regexes.validate(regex);
    }
    if (rejection != null) {
      return;
    }
    String memberId = request.memberId();
    String currentMemberId =
        request.instanceId() == null ? null : tables.index.staticMemberId(request.instanceId());
    ConsumerGroupMember before =
        tables.members.get(currentMemberId == null ? memberId : currentMemberId);
    ConsumerGroupMember after = mergeWithRequest(before);
    if (!group.admits(memberId, currentMemberId, after)) {
      rejection = ConsumerHeartbeatResult.forError(ErrorCode.GROUP_MAX_SIZE_REACHED, Group.NO_ROOM);
      return;
    }
    if (currentMemberId != null && !currentMemberId.equals(memberId)) {
      group.replaceStaticMember(currentMemberId, memberId);
    }
    if (hasLeftTemporarily()) {
      // A static member that left temporarily is rejoining, so reset its member epoch.
      tables.currentAssignments.put(memberId, tables.current(memberId).withEpoch(0));
    }

    String preferredAssignor = tables.index.preferredAssignor();
    tables.members.put(memberId, after);
    subscriptionChanged = !after.hasSameSubscription(before);
    if (subscriptionChanged
        || !Objects.equals(preferredAssignor, tables.index.preferredAssignor())) {
      group.targetAssigner.onChange();
    }
    group.regexes.maybeResolve(request.isTopicAuthorized(), nowMs);
  }

  private boolean hasLeftTemporarily() {
    return tables.current(request.memberId()).epoch()
        == ConsumerMemberAssignment.LEAVE_STATIC_MEMBER_EPOCH;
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

  @Override
  public void respond(long nowMs, CoordinatorResult responses) {
    ConsumerGroupMember member = tables.members.get(request.memberId());
    // A later operation in the same write batch may have removed the member. In that case, respond
    // with an error, because reconciling the member's assignment would add the member back to the
    // group.
    if (rejection != null || member == null || hasLeftTemporarily()) {
      responses.respond(
          callback,
          rejection != null
              ? rejection
              : ConsumerGroupMemberValidator.unknownMember(request.memberId()));
      return;
    }
    ConsumerMemberAssignment before = tables.current(request.memberId());
    ConsumerMemberAssignment after =
        group.reconcile(request.memberId(), member, request.owned(), subscriptionChanged);
    MemberHeartbeatConfig heartbeatConfig = group.heartbeatConfig();
    group.timeouts.renewSession(request.memberId(), nowMs + heartbeatConfig.sessionTimeoutMs());
    group.timeouts.onReconciled(
        request.memberId(), before, after, nowMs + member.rebalanceTimeoutMs());
    boolean sendAssignment =
        request.epoch() == 0
            || request.isFull()
            || !before.assigned().keySet().equals(after.assigned().keySet());
    responses.respond(
        callback,
        new ConsumerHeartbeatResult(
            ErrorCode.NONE,
            null,
            request.memberId(),
            after.epoch(),
            intervalMs(after, heartbeatConfig),
            sendAssignment ? Set.copyOf(after.assigned().keySet()) : null));
  }

  /**
   * Returns the member's heartbeat interval. A member that is waiting for partitions or for a new
   * target assignment gets a shorter interval, to speed up the rebalance. That interval is about
   * one millisecond times the group size, which limits the waiting members to about 1,000
   * heartbeats per second in total.
   */
  private int intervalMs(ConsumerMemberAssignment after, MemberHeartbeatConfig heartbeatConfig) {
    boolean isWaiting =
        after.state() == ConsumerMemberReconciliationState.UNRELEASED_PARTITIONS
            || group.targetAssigner.isStale()
            || group.regexes.isResolving();
    return isWaiting
        ? Math.min(
            heartbeatConfig.heartbeatIntervalMs(),
            Math.max(MIN_FAST_INTERVAL_MS, tables.members.rows().size()))
        : heartbeatConfig.heartbeatIntervalMs();
  }

  @Override
  public void reject(ErrorCode error, CoordinatorResult out) {
    group.onRollback();
    out.respond(callback, ConsumerHeartbeatResult.forError(error, null));
  }
}
