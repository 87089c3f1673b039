package io.castellan.server.kafka.group.share;

import io.castellan.kafka.protocol.ErrorCode;
import io.castellan.server.kafka.group.common.TopicIdPartition;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * The result of a ShareGroupHeartbeat request.
 *
 * @param message the error message, or null
 * @param epoch the member epoch
 * @param assignment the member's assignment; null if unchanged
 */
public record ShareHeartbeatResult(
    ErrorCode error,
    @Nullable String message,
    String memberId,
    int epoch,
    int heartbeatIntervalMs,
    @Nullable Set<TopicIdPartition> assignment) {

  /** Returns an error result. */
  public static ShareHeartbeatResult forError(ErrorCode error, @Nullable String message) {
    return new ShareHeartbeatResult(error, message, "", 0, 0, null);
  }
}
