package io.castellan.kafka.protocol.message;

import io.castellan.kafka.protocol.ApiKey;
import io.castellan.kafka.protocol.Uuid;
import io.castellan.kafka.protocol.schema.Api;
import io.castellan.kafka.protocol.schema.Default;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Deletes the offsets of a share group.
 *
 * <p>API key 92, version 0, flexible since version 0. Sent by admin clients.
 */
public final class DeleteShareGroupOffsets {

  private DeleteShareGroupOffsets() {}

  /** The DeleteShareGroupOffsets request. */
  @Api(ApiKey.DELETE_SHARE_GROUP_OFFSETS)
  public record Request(String groupId, List<Topic> topics) {

    /** The per-topic data of the DeleteShareGroupOffsets request. */
    public record Topic(String topicName) {}
  }

  /**
   * The DeleteShareGroupOffsets response.
   *
   * @param throttleTimeMs the time for which the client is throttled because of a quota violation,
   *     or 0
   * @param errorCode the {@code ErrorCode}, or 0 on success
   * @param errorMessage the error message, or null
   * @param responses one result per requested item
   */
  @Api(ApiKey.DELETE_SHARE_GROUP_OFFSETS)
  public record Response(
      int throttleTimeMs,
      short errorCode,
      @Default("null") @Nullable String errorMessage,
      List<Topic> responses) {

    /**
     * The per-topic data of the DeleteShareGroupOffsets response.
     *
     * @param topicId the topic id, or zero if there is none
     * @param errorCode the {@code ErrorCode}, or 0 on success
     * @param errorMessage the error message, or null
     */
    public record Topic(
        String topicName,
        Uuid topicId,
        short errorCode,
        @Default("null") @Nullable String errorMessage) {}
  }
}
