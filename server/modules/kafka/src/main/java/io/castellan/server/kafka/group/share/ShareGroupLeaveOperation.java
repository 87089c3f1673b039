package io.castellan.server.kafka.group.share;

import io.castellan.kafka.protocol.ErrorCode;
import io.castellan.server.kafka.coordinator.CoordinatorResult;
import io.castellan.server.kafka.group.common.GroupCoordinatorOperation;
import java.util.List;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/** Removes share group members that leave or whose session has expired. */
final class ShareGroupLeaveOperation implements GroupCoordinatorOperation {
  private final ShareGroup group;
  private final List<String> memberIds;

  /**
   * The response callback; null if the members are being removed because their sessions timed out.
   */
  private final @Nullable Consumer<ShareHeartbeatResult> callback;

  private boolean unknownMember;
  private long appliedMs;

  ShareGroupLeaveOperation(
      ShareGroup group, List<String> memberIds, @Nullable Consumer<ShareHeartbeatResult> callback) {
    this.group = group;
    this.memberIds = memberIds;
    this.callback = callback;
  }

  @Override
  public void apply(long nowMs) {
    appliedMs = nowMs;
    for (String memberId : memberIds) {
      if (group.tables.members.get(memberId) == null) {
        unknownMember = true;
      } else if (callback != null || group.timeouts.isExpired(memberId)) {
        // A member whose session expired is removed only if it has not sent a heartbeat while this
        // operation was queued.
        group.removeMember(memberId);
      }
    }
  }

  @Override
  public void respond(long nowMs, CoordinatorResult responses) {
    if (callback != null) {
      responses.respond(
          callback,
          unknownMember
              ? ShareGroup.unknownMember(memberIds.get(0))
              : new ShareHeartbeatResult(ErrorCode.NONE, null, memberIds.get(0), -1, 0, null));
    }
    group.stateSync.sendPendingRequests(nowMs, responses);
  }

  @Override
  public void reject(ErrorCode error, CoordinatorResult out) {
    group.targetAssigner.onRollback();
    if (callback != null) {
      out.respond(callback, ShareHeartbeatResult.forError(error, null));
    }
    // The failed write was rolled back, which restored these members. Schedule another removal,
    // because they may never send another heartbeat.
    memberIds.forEach(memberId -> group.timeouts.scheduleRemovalRetry(memberId, appliedMs));
  }
}
