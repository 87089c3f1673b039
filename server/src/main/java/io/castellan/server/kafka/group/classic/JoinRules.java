package io.castellan.server.kafka.group.classic;

import io.castellan.kafka.protocol.ErrorCode;
import io.castellan.server.kafka.group.base.GroupSettings;

/** Validates the session timeout, group size limit and protocols of a JoinGroup request. */
final class JoinRules {
  private JoinRules() {}

  static ErrorCode check(JoinRequest request, GroupSettings settings, Standing group) {
    Members members = group.members;
    if (request.sessionTimeoutMs() < settings.minSessionTimeoutMs()
        || request.sessionTimeoutMs() > settings.maxSessionTimeoutMs()) {
      return ErrorCode.INVALID_SESSION_TIMEOUT;
    }
    if (!hasRoomFor(request, settings.maxMembers(), group)) {
      return ErrorCode.GROUP_MAX_SIZE_REACHED;
    }
    if (request.protocolType().isEmpty() || request.protocols().isEmpty()) {
      return ErrorCode.INCONSISTENT_GROUP_PROTOCOL;
    }
    boolean compatible =
        members.isEmpty()
            || (group.protocolType.equals(request.protocolType())
                && members.haveInCommonWith(request.protocols()));
    return compatible ? ErrorCode.NONE : ErrorCode.INCONSISTENT_GROUP_PROTOCOL;
  }

  /**
   * Applies the group size limit (KIP-389). During a rebalance only members that have rejoined
   * count. A new member can thus replace a dead one, and an oversized group rejects the last
   * members to rejoin.
   */
  private static boolean hasRoomFor(JoinRequest request, int most, Standing group) {
    Member known = group.members.get(request.memberId());
    if (known == null && request.instanceId() != null) {
      known = group.members.ofInstance(request.instanceId());
    }
    return group.state == GroupState.PREPARING_REBALANCE
        ? (known != null && known.join != null) || group.members.joinedCount() < most
        : known != null || group.members.count() < most;
  }
}
