package io.castellan.kafka.protocol.message;

import io.castellan.kafka.protocol.ApiKey;
import io.castellan.kafka.protocol.Uuid;
import io.castellan.kafka.protocol.schema.Api;
import io.castellan.kafka.protocol.schema.Default;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Joins or leaves a share group, keeps the membership alive and returns the member's assignment.
 *
 * <p>API key 76, version 1, flexible since version 0. Sent by clients.
 */
public final class ShareGroupHeartbeat {

  private ShareGroupHeartbeat() {}

  /**
   * The ShareGroupHeartbeat request.
   *
   * @param memberId the member id, or empty if none has been assigned yet
   * @param memberEpoch the member's current epoch, or 0 to join, -1 to leave
   * @param rackId the client's rack
   * @param subscribedTopicNames the subscribed topic names, or null if unchanged
   */
  @Api(ApiKey.SHARE_GROUP_HEARTBEAT)
  public record Request(
      String groupId,
      String memberId,
      int memberEpoch,
      @Default("null") @Nullable String rackId,
      @Default("null") @Nullable List<String> subscribedTopicNames) {}

  /**
   * The ShareGroupHeartbeat response.
   *
   * @param throttleTimeMs the time for which the client is throttled because of a quota violation,
   *     or 0
   * @param errorCode the {@code ErrorCode}, or 0 on success
   * @param errorMessage the error message, or null
   * @param memberId the member id, or empty if none has been assigned yet
   * @param memberEpoch the member's current epoch
   * @param heartbeatIntervalMs the interval between heartbeats
   * @param assignment the member's assignment, or null if unchanged
   */
  @Api(ApiKey.SHARE_GROUP_HEARTBEAT)
  public record Response(
      int throttleTimeMs,
      short errorCode,
      @Default("null") @Nullable String errorMessage,
      @Default("null") @Nullable String memberId,
      int memberEpoch,
      int heartbeatIntervalMs,
      @Default("null") @Nullable Assignment assignment) {

    /** The partitions assigned to a group member. */
    public record Assignment(List<TopicPartitions> topicPartitions) {}

    /**
     * A topic and a list of its partitions.
     *
     * @param topicId the topic id, or zero if there is none
     * @param partitions the partition indexes
     */
    public record TopicPartitions(Uuid topicId, List<Integer> partitions) {}
  }
}
