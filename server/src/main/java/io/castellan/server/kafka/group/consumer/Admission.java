package io.castellan.server.kafka.group.consumer;

import io.castellan.kafka.protocol.ErrorCode;
import io.castellan.server.kafka.group.base.TopicIdPartition;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/** Validates the assignor, member identity and member epoch of a consumer group heartbeat. */
record Admission(ConsumerTables tables, ConsumerRules rules) {

  /** Returns the error response, or null if the heartbeat is valid. */
  @Nullable HeartbeatResult refuse(HeartbeatRequest request) {
    if (rules.assignor(request.assignor()) == null) {
      return HeartbeatResult.refused(
          ErrorCode.UNSUPPORTED_ASSIGNOR,
          "ServerAssignor "
              + request.assignor()
              + " is not supported. Supported assignors: "
              + String.join(", ", rules.assignors().stream().map(one -> one.name()).toList())
              + ".");
    }
    HeartbeatResult stranger =
        request.instanceId() == null
            ? refuseDynamic(request)
            : refuseStatic(request, request.instanceId());
    return stranger != null || request.epoch() == 0
        ? stranger
        : refuseEpoch(
            tables.current(request.memberId()),
            request.memberId(),
            request.epoch(),
            request.owned());
  }

  private @Nullable HeartbeatResult refuseDynamic(HeartbeatRequest request) {
    if (tables.members.get(request.memberId()) != null) {
      return null;
    }
    return request.epoch() == 0 ? refuseNewcomer() : unknown(request.memberId());
  }

  private @Nullable HeartbeatResult refuseStatic(HeartbeatRequest request, String instanceId) {
    String holder = tables.roster.memberOf(instanceId);
    if (request.epoch() != 0) {
      if (holder == null) {
        return unknown(request.memberId());
      }
      return holder.equals(request.memberId()) ? null : fenced(request.memberId(), instanceId);
    }
    if (holder == null) {
      return refuseNewcomer();
    }
    MemberMetadata there = tables.members.get(holder);
    boolean released =
        holder.equals(request.memberId())
            || tables.current(holder).epoch() == CurrentAssignment.AWAY
            || (there != null && there.classic() != null);
    return released
        ? null
        : HeartbeatResult.refused(
            ErrorCode.UNRELEASED_INSTANCE_ID,
            "Static member "
                + request.memberId()
                + " with instance id "
                + instanceId
                + " cannot join the group because the instance id is owned by "
                + holder
                + " member.");
  }

  /**
   * Returns whether classic members may join. With migration disabled, the protocols cannot be
   * mixed, as in Apache Kafka 4.4.
   */
  boolean takesClassicMembers() {
    return rules.migration() != ConsumerRules.Migration.DISABLED || tables.members.isEmpty();
  }

  /** Returns the error response if the group is full, or null. */
  @Nullable HeartbeatResult refuseNewcomer() {
    return tables.members.rows().size() < rules.maxMembers()
        ? null
        : HeartbeatResult.refused(
            ErrorCode.GROUP_MAX_SIZE_REACHED,
            "The consumer group has reached its maximum capacity of "
                + rules.maxMembers()
                + " members.");
  }

  static HeartbeatResult unknown(String memberId) {
    return HeartbeatResult.refused(
        ErrorCode.UNKNOWN_MEMBER_ID, "Member " + memberId + " is not a member of the group.");
  }

  static HeartbeatResult fenced(String memberId, String instanceId) {
    return HeartbeatResult.refused(
        ErrorCode.FENCED_INSTANCE_ID,
        "Static member "
            + memberId
            + " with instance id "
            + instanceId
            + " was fenced by another member.");
  }

  /**
   * Validates the member epoch. The previous epoch is also accepted, in case a response was lost,
   * if the member owns only partitions that are still assigned to it.
   */
  private static @Nullable HeartbeatResult refuseEpoch(
      CurrentAssignment now, String memberId, int epoch, @Nullable Set<TopicIdPartition> owned) {
    boolean startsAgain = now.state() == MemberState.UNKNOWN && (owned == null || !owned.isEmpty());
    boolean missedAnAnswer =
        epoch == now.previousEpoch()
            && epoch < now.epoch()
            && owned != null
            && now.has().keySet().containsAll(owned);
    if (!startsAgain && (epoch == now.epoch() || missedAnAnswer)) {
      return null;
    }
    return HeartbeatResult.refused(
        ErrorCode.FENCED_MEMBER_EPOCH,
        "The consumer group member "
            + memberId
            + " has epoch "
            + epoch
            + " (expected: "
            + now.epoch()
            + "). The member must abandon all its partitions and rejoin.");
  }
}
