package io.castellan.server.kafka.group.consumer;

import io.castellan.kafka.protocol.ErrorCode;
import io.castellan.kafka.protocol.message.ConsumerProtocol;
import io.castellan.server.kafka.coordinator.CoordinatorResult;
import io.castellan.server.kafka.group.classic.ClassicJoinGroupRequest;
import io.castellan.server.kafka.group.classic.ClassicJoinGroupResult;
import io.castellan.server.kafka.group.classic.ClassicSyncGroupRequest;
import io.castellan.server.kafka.group.classic.ClassicSyncGroupResult;
import io.castellan.server.kafka.group.classic.JoinGroupProtocol;
import io.castellan.server.kafka.group.common.GroupException;
import io.castellan.server.kafka.group.common.MemberAssignment;
import io.castellan.server.kafka.group.common.MemberState;
import io.castellan.server.kafka.group.common.ModernGroup;
import io.castellan.server.kafka.group.common.TopicIdPartition;
import java.util.Set;
import java.util.function.Consumer;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/**
 * Serves classic protocol members of a consumer group, so that clients can be upgraded one at a
 * time. To them the group looks like a classic group in which they are never the leader. Their
 * generation is their member epoch, and each reconciliation step is a rebalance that involves only
 * that member. Owned by the group.
 */
public final class ClassicMemberAdapter {
  private static final int MAX_METADATA_BYTES = 512 * 1024;

  private final ConsumerGroup group;

  ClassicMemberAdapter(ConsumerGroup group) {
    this.group = group;
  }

  /**
   * Handles a JoinGroup request without waiting for other members.
   *
   * @param newId the id to use if the request has none; null if no id could be generated
   */
  public void join(
      ClassicJoinGroupRequest request,
      @Nullable String newId,
      Consumer<ClassicJoinGroupResult> callback,
      long nowMs,
      CoordinatorResult out) {
    boolean isNew = request.memberId().isEmpty();
    String memberId = isNew ? newId : request.memberId();
    if (memberId == null) {
      out.respond(callback, ClassicJoinGroupResult.forError(ErrorCode.INVALID_REQUEST, ""));
      return;
    }
    Function<GroupException, ClassicJoinGroupResult> refusal =
        error -> ClassicJoinGroupResult.forError(error.code(), request.memberId());
    try {
      if (isNew && request.memberIdRequired() && request.instanceId() == null) {
        validateJoin(request, memberId);
        out.respond(
            callback, ClassicJoinGroupResult.forError(ErrorCode.MEMBER_ID_REQUIRED, memberId));
      } else {
        group.submit(
            new ClassicMemberJoinOperation(group, request, memberId, subscriptionOf(request)),
            refusal,
            callback,
            nowMs,
            out);
      }
    } catch (GroupException e) {
      out.respond(callback, refusal.apply(e));
    }
  }

  private static ConsumerProtocol.Subscription subscriptionOf(ClassicJoinGroupRequest request)
      throws GroupException {
    if (request.protocols().stream().mapToLong(protocol -> protocol.metadata().size()).sum()
        > MAX_METADATA_BYTES) {
      // The append of the member's record would fail, and with it the other operations in its
      // batch.
      throw new GroupException(ErrorCode.MESSAGE_TOO_LARGE);
    }
    ConsumerProtocol.Subscription subscription =
        request.protocols().isEmpty()
            ? null
            : ConsumerProtocolSerde.subscription(request.protocols().get(0).metadata());
    if (subscription == null) {
      throw new GroupException(ErrorCode.INCONSISTENT_GROUP_PROTOCOL);
    }
    return subscription;
  }

  /** Checks that the group, as it is now, admits the member. */
  void validateJoin(ClassicJoinGroupRequest request, String memberId) throws GroupException {
    ConsumerGroupBrokerConfig options = group.context.options();
    // With migration disabled, the protocols cannot be mixed, as in Apache Kafka 4.4.
    boolean acceptsClassic =
        options.migration() != ConsumerGroupBrokerConfig.MigrationPolicy.DISABLED
            || group.isEmpty();
    if (!acceptsClassic
        || !request.protocolType().equals(group.protocolType())
        || !supportsProtocols(request)) {
      throw new GroupException(ErrorCode.INCONSISTENT_GROUP_PROTOCOL);
    }
    String staticId = group.staticMemberId(request.instanceId());
    if (staticId != null && !request.memberId().isEmpty() && !staticId.equals(memberId)) {
      throw new GroupException(ErrorCode.FENCED_INSTANCE_ID);
    }
    if (staticId == null && !group.hasMember(memberId)) {
      group.checkSize(options.maxMembers());
    }
  }

  /** Returns whether the request has a protocol that all other classic members support. */
  private boolean supportsProtocols(ClassicJoinGroupRequest request) {
    ConsumerGroupMember.ClassicMetadata existing = group.classicMetadata(request.memberId());
    Set<String> existingProtocols = existing == null ? Set.of() : existing.protocolNames();
    int otherMemberCount = group.index.classicCount() - (existing == null ? 0 : 1);
    for (JoinGroupProtocol protocol : request.protocols()) {
      int supporterCount = group.index.classicProtocolCount(protocol.name());
      if (supporterCount - (existingProtocols.contains(protocol.name()) ? 1 : 0)
          == otherMemberCount) {
        return true;
      }
    }
    return false;
  }

  /**
   * Handles a classic member's SyncGroup request. The response carries the assignment that the
   * coordinator chose for the member during its JoinGroup.
   */
  public ClassicSyncGroupResult sync(ClassicSyncGroupRequest request, long nowMs) {
    ErrorCode validationError =
        validateMember(request.memberId(), request.instanceId(), request.generation());
    ConsumerGroupMember.ClassicMetadata classic = group.classicMetadata(request.memberId());
    if (validationError != ErrorCode.NONE || classic == null) {
      return ClassicSyncGroupResult.forError(validationError);
    }
    JoinGroupProtocol protocol = classic.protocols().get(0);
    if (!request.matchesProtocol(group.protocolType(), protocol.name())) {
      return ClassicSyncGroupResult.forError(ErrorCode.INCONSISTENT_GROUP_PROTOCOL);
    }
    MemberAssignment<TopicIdPartition> current = group.current(request.memberId());
    if (isBehind(current) && current.state() != MemberState.UNREVOKED) {
      scheduleJoinTimeout(request.memberId(), nowMs);
      return ClassicSyncGroupResult.forError(ErrorCode.REBALANCE_IN_PROGRESS);
    }
    group.timeouts.renewSession(request.memberId(), nowMs + classic.sessionTimeoutMs());
    group.timeouts.cancelRebalanceTimeout(request.memberId());
    return new ClassicSyncGroupResult(
        ErrorCode.NONE,
        group.protocolType(),
        protocol.name(),
        ConsumerProtocolSerde.assignment(
            current.assigned().keySet(), protocol.metadata(), group.image()));
  }

  /**
   * Handles a classic member's Heartbeat request. If the member can move closer to its target
   * assignment, returns REBALANCE_IN_PROGRESS to make it rejoin.
   */
  public ErrorCode heartbeat(
      String memberId, @Nullable String instanceId, int generation, long nowMs) {
    ErrorCode validationError = validateMember(memberId, instanceId, generation);
    ConsumerGroupMember.ClassicMetadata classic = group.classicMetadata(memberId);
    if (validationError != ErrorCode.NONE || classic == null) {
      return validationError;
    }
    group.timeouts.renewSession(memberId, nowMs + classic.sessionTimeoutMs());
    MemberAssignment<TopicIdPartition> current = group.current(memberId);
    if (isBehind(current)
        || current.state() == MemberState.UNREVOKED
        || (current.state() == MemberState.UNRELEASED
            && hasReleasedTargetPartitions(memberId, current))) {
      scheduleJoinTimeout(memberId, nowMs);
      return ErrorCode.REBALANCE_IN_PROGRESS;
    }
    return ErrorCode.NONE;
  }

  /** Handles one member of a LeaveGroup request. An admin may name it by its instance id alone. */
  public void leave(
      String memberId,
      @Nullable String instanceId,
      Consumer<ErrorCode> callback,
      long nowMs,
      CoordinatorResult out) {
    ModernGroup.Change<ErrorCode> removal =
        laterMs -> {
          String staticId = group.staticMemberId(instanceId);
          String leaving = memberId.isEmpty() && staticId != null ? staticId : memberId;
          group.validateIdentity(leaving, instanceId);
          group.removeMember(leaving, laterMs);
          return () -> ErrorCode.NONE;
        };
    group.submit(removal, GroupException::code, callback, nowMs, out);
  }

  private boolean isBehind(MemberAssignment<TopicIdPartition> current) {
    return current.epoch() < group.assignmentEpoch();
  }

  private boolean hasReleasedTargetPartitions(
      String memberId, MemberAssignment<TopicIdPartition> current) {
    for (TopicIdPartition partition : group.target(memberId)) {
      if (!current.assigned().containsKey(partition) && group.index.isFree(partition, memberId)) {
        return true;
      }
    }
    return false;
  }

  private void scheduleJoinTimeout(String memberId, long nowMs) {
    ConsumerGroupMember member = group.members.get(memberId);
    if (member != null) {
      group.timeouts.scheduleRebalanceTimeoutIfAbsent(
          memberId, nowMs + member.rebalanceTimeoutMs());
    }
  }

  private ErrorCode validateMember(String memberId, @Nullable String instanceId, int generation) {
    try {
      group.validateIdentity(memberId, instanceId);
    } catch (GroupException e) {
      return e.code();
    }
    if (group.classicMetadata(memberId) == null) {
      return ErrorCode.UNKNOWN_MEMBER_ID;
    }
    return generation == group.current(memberId).epoch()
        ? ErrorCode.NONE
        : ErrorCode.ILLEGAL_GENERATION;
  }
}
