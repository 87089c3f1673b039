package io.castellan.server.kafka.group.consumer;

import io.castellan.kafka.protocol.ErrorCode;
import io.castellan.kafka.protocol.message.ConsumerProtocol;
import io.castellan.server.kafka.coordinator.CoordinatorResult;
import io.castellan.server.kafka.group.classic.ClassicJoinGroupRequest;
import io.castellan.server.kafka.group.classic.ClassicJoinGroupResult;
import io.castellan.server.kafka.group.classic.ClassicSyncGroupRequest;
import io.castellan.server.kafka.group.classic.ClassicSyncGroupResult;
import io.castellan.server.kafka.group.classic.JoinGroupProtocol;
import io.castellan.server.kafka.group.common.TopicIdPartition;
import java.util.Set;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * Serves classic protocol members of a consumer group, so that clients can be upgraded one at a
 * time. To them the group looks like a classic group in which they are never the leader. Their
 * generation is their member epoch, and each reconciliation step is a rebalance that involves only
 * that member. Owned by the group.
 */
public final class ClassicToConsumerProtocolAdapter {
  private static final int MAX_METADATA_BYTES = 512 * 1024;

  private final ConsumerGroup group;
  private final ConsumerGroupPersistentState tables;

  ClassicToConsumerProtocolAdapter(ConsumerGroup group) {
    this.group = group;
    this.tables = group.tables;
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
    ConsumerProtocol.Subscription subscription =
        request.protocolType().equals(group.protocolType()) && !request.protocols().isEmpty()
            ? ConsumerProtocolSerde.subscription(request.protocols().get(0).metadata())
            : null;
    if (request.protocols().stream().mapToLong(protocol -> protocol.metadata().size()).sum()
        > MAX_METADATA_BYTES) {
      // Reject the join: the member's log record would be too large to append, and the failed
      // append would also fail the other operations in its batch.
      out.respond(
          callback,
          ClassicJoinGroupResult.forError(ErrorCode.UNKNOWN_SERVER_ERROR, request.memberId()));
    } else if (subscription == null) {
      out.respond(
          callback,
          ClassicJoinGroupResult.forError(
              ErrorCode.INCONSISTENT_GROUP_PROTOCOL, request.memberId()));
    } else if (isNew && request.memberIdRequired() && request.instanceId() == null) {
      out.respond(
          callback, ClassicJoinGroupResult.forError(ErrorCode.MEMBER_ID_REQUIRED, memberId));
    } else {
      group.submit(
          new ClassicMemberJoinOperation(group, request, memberId, subscription, callback),
          nowMs,
          out);
    }
  }

  /** Returns whether the request has a protocol that all other classic members support. */
  boolean supportsProtocols(ClassicJoinGroupRequest request) {
    ConsumerGroupMember.ClassicMetadata existing = classicMetadata(request.memberId());
    Set<String> existingProtocols = existing == null ? Set.of() : existing.protocolNames();
    int otherMemberCount = tables.index.classicCount() - (existing == null ? 0 : 1);
    for (JoinGroupProtocol protocol : request.protocols()) {
      int supporterCount = tables.index.classicProtocolCount(protocol.name());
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
    ConsumerGroupMember.ClassicMetadata classic = classicMetadata(request.memberId());
    if (validationError != ErrorCode.NONE || classic == null) {
      return ClassicSyncGroupResult.forError(validationError);
    }
    JoinGroupProtocol protocol = classic.protocols().get(0);
    if (!request.matchesProtocol(group.protocolType(), protocol.name())) {
      return ClassicSyncGroupResult.forError(ErrorCode.INCONSISTENT_GROUP_PROTOCOL);
    }
    ConsumerMemberAssignment current = tables.current(request.memberId());
    if (isBehind(current)
        && current.state() != ConsumerMemberReconciliationState.UNREVOKED_PARTITIONS) {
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
    ConsumerGroupMember.ClassicMetadata classic = classicMetadata(memberId);
    if (validationError != ErrorCode.NONE || classic == null) {
      return validationError;
    }
    group.timeouts.renewSession(memberId, nowMs + classic.sessionTimeoutMs());
    ConsumerMemberAssignment current = tables.current(memberId);
    if (isBehind(current)
        || current.state() == ConsumerMemberReconciliationState.UNREVOKED_PARTITIONS
        || (current.state() == ConsumerMemberReconciliationState.UNRELEASED_PARTITIONS
            && hasReleasedTargetPartitions(memberId, current))) {
      scheduleJoinTimeout(memberId, nowMs);
      return ErrorCode.REBALANCE_IN_PROGRESS;
    }
    return ErrorCode.NONE;
  }

  /** Handles one member of a LeaveGroup request. */
  public void leave(
      String memberId,
      @Nullable String instanceId,
      Consumer<ErrorCode> callback,
      long nowMs,
      CoordinatorResult out) {
    group.submit(
        new ClassicMemberLeaveOperation(group, memberId, instanceId, callback), nowMs, out);
  }

  private boolean isBehind(ConsumerMemberAssignment current) {
    return current.epoch() < tables.targetEpoch.get().epoch();
  }

  private boolean hasReleasedTargetPartitions(String memberId, ConsumerMemberAssignment current) {
    for (TopicIdPartition partition : tables.target(memberId)) {
      if (!current.assigned().containsKey(partition) && tables.index.isFree(partition, memberId)) {
        return true;
      }
    }
    return false;
  }

  private void scheduleJoinTimeout(String memberId, long nowMs) {
    ConsumerGroupMember member = tables.members.get(memberId);
    if (member != null) {
      group.timeouts.scheduleRebalanceTimeoutIfAbsent(
          memberId, nowMs + member.rebalanceTimeoutMs());
    }
  }

  private ConsumerGroupMember.@Nullable ClassicMetadata classicMetadata(String memberId) {
    ConsumerGroupMember member = tables.members.get(memberId);
    return member == null ? null : member.classic();
  }

  private ErrorCode validateMember(String memberId, @Nullable String instanceId, int generation) {
    String currentMemberId =
        instanceId == null ? memberId : tables.index.staticMemberId(instanceId);
    if (currentMemberId == null) {
      return ErrorCode.UNKNOWN_MEMBER_ID;
    }
    if (!currentMemberId.equals(memberId)) {
      return ErrorCode.FENCED_INSTANCE_ID;
    }
    if (classicMetadata(memberId) == null) {
      return ErrorCode.UNKNOWN_MEMBER_ID;
    }
    return generation == tables.current(memberId).epoch()
        ? ErrorCode.NONE
        : ErrorCode.ILLEGAL_GENERATION;
  }
}
