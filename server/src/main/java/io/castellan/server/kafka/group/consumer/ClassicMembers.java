package io.castellan.server.kafka.group.consumer;

import io.castellan.kafka.protocol.ErrorCode;
import io.castellan.kafka.protocol.message.ConsumerProtocol;
import io.castellan.server.kafka.group.base.TopicIdPartition;
import io.castellan.server.kafka.group.classic.JoinRequest;
import io.castellan.server.kafka.group.classic.JoinResult;
import io.castellan.server.kafka.group.classic.Protocol;
import io.castellan.server.kafka.group.classic.SyncRequest;
import io.castellan.server.kafka.group.classic.SyncResult;
import io.castellan.server.kafka.shard.Effects;
import java.util.Set;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * Serves classic protocol members of a consumer group, so that clients can be upgraded one at a
 * time. To them the group looks like a classic group in which they are never the leader. Their
 * generation is their member epoch, and each reconciliation step is a rebalance that involves only
 * that member. Owned by the group.
 */
public final class ClassicMembers {
  private static final int MAX_METADATA_BYTES = 512 * 1024;

  private final ConsumerGroup group;
  private final ConsumerTables tables;

  ClassicMembers(ConsumerGroup group) {
    this.group = group;
    this.tables = group.tables;
  }

  /**
   * Handles a JoinGroup request without waiting for other members.
   *
   * @param newId the id to use if the request has none; null if no id could be generated
   */
  public void join(
      JoinRequest request,
      @Nullable String newId,
      Consumer<JoinResult> answer,
      long nowMs,
      Effects out) {
    boolean isNew = request.memberId().isEmpty();
    String memberId = isNew ? newId : request.memberId();
    if (memberId == null) {
      out.answer(answer, JoinResult.refused(ErrorCode.INVALID_REQUEST, ""));
      return;
    }
    ConsumerProtocol.Subscription subscription =
        request.protocolType().equals(group.protocolType()) && !request.protocols().isEmpty()
            ? EmbeddedProtocol.subscription(request.protocols().get(0).metadata())
            : null;
    if (request.protocols().stream().mapToLong(one -> one.metadata().size()).sum()
        > MAX_METADATA_BYTES) {
      // The member's record would be too large to append, which would fail the whole batch.
      out.answer(answer, JoinResult.refused(ErrorCode.UNKNOWN_SERVER_ERROR, request.memberId()));
    } else if (subscription == null) {
      out.answer(
          answer, JoinResult.refused(ErrorCode.INCONSISTENT_GROUP_PROTOCOL, request.memberId()));
    } else if (isNew && request.memberIdRequired() && request.instanceId() == null) {
      out.answer(answer, JoinResult.refused(ErrorCode.MEMBER_ID_REQUIRED, memberId));
    } else {
      group.take(new ClassicJoin(group, request, memberId, subscription, answer), nowMs, out);
    }
  }

  /** Returns whether the request has a protocol that all other classic members support. */
  boolean canSpeakWith(JoinRequest request) {
    MemberMetadata.Classic itself = classic(request.memberId());
    Set<String> itsOwn = itself == null ? Set.of() : itself.strategies();
    int others = tables.roster.classicCount() - (itself == null ? 0 : 1);
    for (Protocol protocol : request.protocols()) {
      int knownTo = tables.roster.countOf(protocol.name());
      if (knownTo - (itsOwn.contains(protocol.name()) ? 1 : 0) == others) {
        return true;
      }
    }
    return false;
  }

  /**
   * Handles a SyncGroup request, returning the assignment that was reconciled when the member
   * joined.
   */
  public SyncResult sync(SyncRequest request, long nowMs) {
    ErrorCode wrong = check(request.memberId(), request.instanceId(), request.generation());
    MemberMetadata.Classic classic = classic(request.memberId());
    if (wrong != ErrorCode.NONE || classic == null) {
      return SyncResult.refused(wrong);
    }
    Protocol protocol = classic.protocols().get(0);
    if (!request.agreesWith(group.protocolType(), protocol.name())) {
      return SyncResult.refused(ErrorCode.INCONSISTENT_GROUP_PROTOCOL);
    }
    CurrentAssignment current = tables.current(request.memberId());
    if (isBehind(current) && current.state() != MemberState.REVOKING) {
      remindToJoin(request.memberId(), nowMs);
      return SyncResult.refused(ErrorCode.REBALANCE_IN_PROGRESS);
    }
    group.patience.heardOf(request.memberId(), nowMs + classic.sessionTimeoutMs());
    group.patience.done(request.memberId());
    return new SyncResult(
        ErrorCode.NONE,
        group.protocolType(),
        protocol.name(),
        EmbeddedProtocol.assignment(current.has().keySet(), protocol.metadata(), group.image()));
  }

  /**
   * Handles a Heartbeat request. Returns REBALANCE_IN_PROGRESS when the member can take its next
   * reconciliation step.
   */
  public ErrorCode heartbeat(
      String memberId, @Nullable String instanceId, int generation, long nowMs) {
    ErrorCode wrong = check(memberId, instanceId, generation);
    MemberMetadata.Classic classic = classic(memberId);
    if (wrong != ErrorCode.NONE || classic == null) {
      return wrong;
    }
    group.patience.heardOf(memberId, nowMs + classic.sessionTimeoutMs());
    CurrentAssignment current = tables.current(memberId);
    if (isBehind(current)
        || current.state() == MemberState.REVOKING
        || (current.state() == MemberState.WAITING && canHaveMore(memberId, current))) {
      remindToJoin(memberId, nowMs);
      return ErrorCode.REBALANCE_IN_PROGRESS;
    }
    return ErrorCode.NONE;
  }

  /** Handles one member of a LeaveGroup request. */
  public void leave(
      String memberId,
      @Nullable String instanceId,
      Consumer<ErrorCode> answer,
      long nowMs,
      Effects out) {
    group.take(new ClassicLeave(group, memberId, instanceId, answer), nowMs, out);
  }

  private boolean isBehind(CurrentAssignment current) {
    return current.epoch() < tables.targetEpoch.get().epoch();
  }

  private boolean canHaveMore(String memberId, CurrentAssignment current) {
    for (TopicIdPartition partition : tables.target(memberId)) {
      if (!current.has().containsKey(partition) && tables.roster.isFree(partition, memberId)) {
        return true;
      }
    }
    return false;
  }

  private void remindToJoin(String memberId, long nowMs) {
    MemberMetadata member = tables.members.get(memberId);
    if (member != null) {
      group.patience.remind(memberId, nowMs + member.rebalanceTimeoutMs());
    }
  }

  private MemberMetadata.@Nullable Classic classic(String memberId) {
    MemberMetadata member = tables.members.get(memberId);
    return member == null ? null : member.classic();
  }

  private ErrorCode check(String memberId, @Nullable String instanceId, int generation) {
    String holder = instanceId == null ? memberId : tables.roster.memberOf(instanceId);
    if (holder == null) {
      return ErrorCode.UNKNOWN_MEMBER_ID;
    }
    if (!holder.equals(memberId)) {
      return ErrorCode.FENCED_INSTANCE_ID;
    }
    if (classic(memberId) == null) {
      return ErrorCode.UNKNOWN_MEMBER_ID;
    }
    return generation == tables.current(memberId).epoch()
        ? ErrorCode.NONE
        : ErrorCode.ILLEGAL_GENERATION;
  }
}
