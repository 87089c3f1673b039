package io.castellan.server.kafka.group.common;

import io.castellan.kafka.protocol.ErrorCode;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * The result of a ConsumerGroupHeartbeat or ShareGroupHeartbeat request.
 *
 * @param message the error message, or null
 * @param epoch the member epoch
 * @param assignment the member's assignment; null if unchanged
 */
public record HeartbeatResult(
    ErrorCode error,
    @Nullable String message,
    String memberId,
    int epoch,
    int heartbeatIntervalMs,
    @Nullable Set<TopicIdPartition> assignment) {

  public static HeartbeatResult forError(GroupException error) {
    return new HeartbeatResult(error.code(), error.getMessage(), "", 0, 0, null);
  }

  /** Returns the result for a member that has left the group. */
  public static HeartbeatResult left(String memberId, int epoch) {
    return new HeartbeatResult(ErrorCode.NONE, null, memberId, epoch, 0, null);
  }
}
