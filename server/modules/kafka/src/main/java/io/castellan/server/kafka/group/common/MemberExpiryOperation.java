package io.castellan.server.kafka.group.common;

import io.castellan.kafka.protocol.ErrorCode;
import io.castellan.server.kafka.coordinator.CoordinatorResult;
import java.util.List;
import java.util.function.ObjLongConsumer;

/**
 * A group operation that removes members whose session timeout or rebalance timeout has expired. It
 * is also submitted with an empty member list, just to trigger an update of the target assignment.
 */
public final class MemberExpiryOperation implements GroupCoordinatorOperation {
  private final MemberTimeouts timeouts;
  private final List<String> memberIds;
  private final ObjLongConsumer<String> removeMember;
  private final Runnable onRollback;

  /**
   * Creates an operation that removes expired group members.
   *
   * @param memberIds the result of {@link MemberTimeouts#pollExpired}
   * @param removeMember removes a member from the group, given its id and the current time
   * @param onRollback runs if the operation fails and its changes are undone
   */
  public MemberExpiryOperation(
      MemberTimeouts timeouts,
      List<String> memberIds,
      ObjLongConsumer<String> removeMember,
      Runnable onRollback) {
    this.timeouts = timeouts;
    this.memberIds = memberIds;
    this.removeMember = removeMember;
    this.onRollback = onRollback;
  }

  @Override
  public void apply(long nowMs) {
    for (String memberId : memberIds) {
      // Skip a member that renewed its session with a heartbeat while this operation was queued.
      if (timeouts.isExpired(memberId)) {
        removeMember.accept(memberId, nowMs);
      }
    }
  }

  @Override
  public void reject(ErrorCode error, CoordinatorResult out) {
    onRollback.run();
  }
}
