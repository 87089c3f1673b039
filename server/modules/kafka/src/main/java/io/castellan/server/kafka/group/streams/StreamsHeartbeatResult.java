package io.castellan.server.kafka.group.streams;

import io.castellan.kafka.protocol.ErrorCode;
import io.castellan.kafka.protocol.message.StreamsGroupHeartbeat;
import io.castellan.server.kafka.group.common.GroupException;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * The result of a StreamsGroupHeartbeat request.
 *
 * @param topicsToCreate the missing internal topics, to be created on behalf of the requesting
 *     principal
 */
public record StreamsHeartbeatResult(
    StreamsGroupHeartbeat.Response response,
    List<ConfiguredTopology.InternalTopic> topicsToCreate) {

  public static StreamsHeartbeatResult forError(GroupException error) {
    return withoutTasks(error.code(), error.getMessage(), "", 0);
  }

  /** Returns the result for a member that has left the group. */
  static StreamsHeartbeatResult left(String memberId, int epoch) {
    return withoutTasks(ErrorCode.NONE, null, memberId, epoch);
  }

  private static StreamsHeartbeatResult withoutTasks(
      ErrorCode error, @Nullable String message, String memberId, int epoch) {
    return new StreamsHeartbeatResult(
        new StreamsGroupHeartbeat.Response(
            0,
            error.code(),
            message,
            memberId,
            epoch,
            0,
            0,
            0,
            -1,
            List.of(),
            null,
            null,
            null,
            false,
            0,
            null),
        List.of());
  }
}
