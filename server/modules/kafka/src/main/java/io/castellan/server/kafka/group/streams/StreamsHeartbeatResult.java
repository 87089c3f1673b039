package io.castellan.server.kafka.group.streams;

import io.castellan.kafka.protocol.ErrorCode;
import io.castellan.kafka.protocol.message.StreamsGroupHeartbeat;
import java.util.List;

/**
 * The result of a StreamsGroupHeartbeat request.
 *
 * @param topicsToCreate the missing internal topics, to be created on behalf of the requesting
 *     principal
 */
public record StreamsHeartbeatResult(
    StreamsGroupHeartbeat.Response response,
    List<ConfiguredTopology.InternalTopic> topicsToCreate) {

  /** Returns an error result. */
  public static StreamsHeartbeatResult forError(ErrorCode error, String message) {
    return new StreamsHeartbeatResult(
        new StreamsGroupHeartbeat.Response(
            0,
            error.code(),
            message.isEmpty() ? null : message,
            "",
            0,
            0,
            0,
            0,
            -1,
            null,
            null,
            null,
            null,
            false,
            0,
            null),
        List.of());
  }
}
