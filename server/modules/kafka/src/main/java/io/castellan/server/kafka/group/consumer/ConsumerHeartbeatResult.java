package io.castellan.server.kafka.group.consumer;

import io.castellan.kafka.protocol.ErrorCode;
import io.castellan.server.kafka.group.common.TopicIdPartition;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * The result of a ConsumerGroupHeartbeat request.
 *
 * @param message the error message, or null
 * @param epoch the member epoch
 * @param assignment the member's assignment; null if unchanged
 */
public record ConsumerHeartbeatResult(
    ErrorCode error,
    @Nullable String message,
    String memberId,
    int epoch,
    int heartbeatIntervalMs,
    @Nullable Set<TopicIdPartition> assignment) {

  /** Returns an error result. */
  public static ConsumerHeartbeatResult forError(ErrorCode error, @Nullable String message) {
    return new ConsumerHeartbeatResult(error, message, "", 0, 0, null);
  }

  /** Returns the result for a member that has left the group. */
  static ConsumerHeartbeatResult left(String memberId, int epoch) {
    return new ConsumerHeartbeatResult(ErrorCode.NONE, null, memberId, epoch, 0, null);
  }
}
