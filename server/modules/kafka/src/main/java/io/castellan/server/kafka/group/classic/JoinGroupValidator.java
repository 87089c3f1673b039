package io.castellan.server.kafka.group.classic;

import io.castellan.kafka.protocol.ErrorCode;
import io.castellan.server.kafka.group.common.GroupCoordinatorOptions;

/** Validates the session timeout, group size limit and protocols of a JoinGroup request. */
final class JoinGroupValidator {
  private JoinGroupValidator() {}

  static ErrorCode validate(
      ClassicJoinGroupRequest request,
      GroupCoordinatorOptions options,
      ClassicGroupMetadata group) {
    ClassicGroupMembers members = group.members;
    if (!options.allowsSessionTimeout(request.sessionTimeoutMs())) {
      return ErrorCode.INVALID_SESSION_TIMEOUT;
    }
    if (!acceptsMember(request, options.maxMembers(), group)) {
      return ErrorCode.GROUP_MAX_SIZE_REACHED;
    }
    if (request.protocolType().isEmpty() || request.protocols().isEmpty()) {
      return ErrorCode.INCONSISTENT_GROUP_PROTOCOL;
    }
    boolean compatible =
        members.isEmpty()
            || (group.protocolType.equals(request.protocolType())
                && members.supportAnyOf(request.protocols()));
    return compatible ? ErrorCode.NONE : ErrorCode.INCONSISTENT_GROUP_PROTOCOL;
  }

  /**
   * Returns whether the group size limit allows this member to join (KIP-389). During a rebalance,
   * only members that have already rejoined count towards the limit. A new member can thus replace
   * a dead one. If the group is over the limit, the members that rejoin last are rejected.
   */
  private static boolean acceptsMember(
      ClassicJoinGroupRequest request, int maxMembers, ClassicGroupMetadata group) {
    ClassicGroupMember existing = group.members.get(request.memberId());
    if (existing == null && request.instanceId() != null) {
      existing = group.members.getByInstanceId(request.instanceId());
    }
    return group.state == ClassicGroupState.PREPARING_REBALANCE
        ? (existing != null && existing.awaitingJoin != null)
            || group.members.joinedCount() < maxMembers
        : existing != null || group.members.count() < maxMembers;
  }
}
