package io.castellan.server.kafka.group.consumer;

import io.castellan.kafka.protocol.ErrorCode;
import io.castellan.kafka.protocol.message.ConsumerProtocol;
import io.castellan.server.kafka.coordinator.CoordinatorResult;
import io.castellan.server.kafka.group.classic.ClassicJoinGroupRequest;
import io.castellan.server.kafka.group.classic.ClassicJoinGroupResult;
import io.castellan.server.kafka.group.common.GroupCoordinatorOperation;
import java.util.List;
import java.util.TreeSet;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * Handles a JoinGroup request to a consumer group. The response does not wait for other members. It
 * makes the member a follower, which then gets its assignment with SyncGroup.
 */
final class ClassicMemberJoinOperation implements GroupCoordinatorOperation {
  private final ConsumerGroup group;
  private final ConsumerGroupPersistentState tables;
  private final ClassicJoinGroupRequest request;

  /** The member's id; newly generated if the request had none. */
  private final String memberId;

  private final ConsumerProtocol.Subscription subscription;
  private final Consumer<ClassicJoinGroupResult> callback;
  private ErrorCode rejection = ErrorCode.NONE;
  private boolean subscriptionChanged;

  ClassicMemberJoinOperation(
      ConsumerGroup group,
      ClassicJoinGroupRequest request,
      String memberId,
      ConsumerProtocol.Subscription subscription,
      Consumer<ClassicJoinGroupResult> callback) {
    this.group = group;
    this.tables = group.tables;
    this.request = request;
    this.memberId = memberId;
    this.subscription = subscription;
    this.callback = callback;
  }

  @Override
  public void apply(long nowMs) {
    String instanceId = request.instanceId();
    String currentMemberId = instanceId == null ? null : tables.index.staticMemberId(instanceId);
    rejection = validate(currentMemberId);
    if (rejection != ErrorCode.NONE) {
      return;
    }

    ConsumerGroupMember after =
        new ConsumerGroupMember(
            instanceId,
            subscription.rackId(),
            request.clientId(),
            request.clientHost(),
            List.copyOf(new TreeSet<>(subscription.topics())),
            "",
            request.rebalanceTimeoutMs(),
            null,
            new ConsumerGroupMember.ClassicMetadata(
                request.sessionTimeoutMs(), request.protocols()));
    if (!group.admits(memberId, currentMemberId, after)) {
      rejection = ErrorCode.GROUP_MAX_SIZE_REACHED;
      return;
    }
    if (currentMemberId != null && !currentMemberId.equals(memberId)) {
      group.replaceStaticMember(currentMemberId, memberId);
    }
    ConsumerGroupMember before = tables.members.get(memberId);
    tables.members.put(memberId, after);
    subscriptionChanged = !after.hasSameSubscription(before);
    if (subscriptionChanged) {
      group.targetAssigner.onChange();
    }
  }

  private ErrorCode validate(@Nullable String currentMemberId) {
    if (!group.validator.acceptsClassicMembers()
        || !group.classicMembers.supportsProtocols(request)) {
      return ErrorCode.INCONSISTENT_GROUP_PROTOCOL;
    }
    if (currentMemberId != null
        && !request.memberId().isEmpty()
        && !currentMemberId.equals(memberId)) {
      return ErrorCode.FENCED_INSTANCE_ID;
    }
    boolean isNew = currentMemberId == null && tables.members.get(memberId) == null;
    return isNew && group.validator.validateGroupSize() != null
        ? ErrorCode.GROUP_MAX_SIZE_REACHED
        : ErrorCode.NONE;
  }

  @Override
  public void respond(long nowMs, CoordinatorResult responses) {
    ConsumerGroupMember member = tables.members.get(memberId);
    if (rejection != ErrorCode.NONE || member == null) {
      responses.respond(
          callback,
          ClassicJoinGroupResult.forError(
              rejection == ErrorCode.NONE ? ErrorCode.UNKNOWN_MEMBER_ID : rejection,
              request.memberId()));
      return;
    }
    ConsumerMemberAssignment after =
        group.reconcile(
            memberId,
            member,
            ConsumerProtocolSerde.toTopicIdPartitions(
                subscription.ownedPartitions(), group.image()),
            subscriptionChanged);
    group.timeouts.renewSession(memberId, nowMs + request.sessionTimeoutMs());
    // The member must send its SyncGroup within the rebalance timeout.
    group.timeouts.scheduleRebalanceTimeout(memberId, nowMs + request.rebalanceTimeoutMs());
    responses.respond(
        callback,
        new ClassicJoinGroupResult(
            ErrorCode.NONE,
            after.epoch(),
            group.protocolType(),
            request.protocols().get(0).name(),
            "",
            memberId,
            false,
            List.of()));
  }

  @Override
  public void reject(ErrorCode error, CoordinatorResult out) {
    group.onRollback();
    out.respond(callback, ClassicJoinGroupResult.forError(error, request.memberId()));
  }
}
