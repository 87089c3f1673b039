package io.castellan.kafka.protocol.message;

import io.castellan.kafka.protocol.ApiKey;
import io.castellan.kafka.protocol.Uuid;
import io.castellan.kafka.protocol.schema.Api;
import io.castellan.kafka.protocol.schema.Default;
import io.castellan.kafka.protocol.schema.Ignorable;
import io.castellan.kafka.protocol.schema.NullableSince;
import io.castellan.kafka.protocol.schema.Since;
import io.castellan.kafka.protocol.schema.Until;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Deletes topics by name or, since version 6, by topic id.
 *
 * <p>API key 20, versions 0 to 6, flexible since version 4. Sent by admin clients.
 */
public final class DeleteTopics {

  private DeleteTopics() {}

  /**
   * The DeleteTopics request.
   *
   * @param timeoutMs the maximum time to wait for the operation to complete
   */
  @Api(ApiKey.DELETE_TOPICS)
  public record Request(
      @Since(6) List<DeleteTopicState> topics,
      @Until(6) @Ignorable List<String> topicNames,
      int timeoutMs) {

    /**
     * The per-topic data of the DeleteTopics request.
     *
     * @param name the topic's name, or null if the id is given
     * @param topicId the topic id, or zero if there is none
     */
    public record DeleteTopicState(@Default("null") @Nullable String name, Uuid topicId) {}
  }

  /**
   * The DeleteTopics response.
   *
   * @param throttleTimeMs the time for which the client is throttled because of a quota violation,
   *     or 0
   * @param responses one result per requested item
   */
  @Api(ApiKey.DELETE_TOPICS)
  public record Response(
      @Since(1) @Ignorable int throttleTimeMs, List<DeletableTopicResult> responses) {

    /**
     * The per-topic data of the DeleteTopics response.
     *
     * @param name the topic's name, or null if only the id is known
     * @param topicId the topic id, or zero if there is none
     * @param errorCode the {@code ErrorCode}, or 0 on success
     * @param errorMessage the error message, or null
     */
    public record DeletableTopicResult(
        @NullableSince(6) @Nullable String name,
        @Since(6) @Ignorable Uuid topicId,
        short errorCode,
        @Since(5) @Ignorable @Default("null") @Nullable String errorMessage) {}
  }
}
