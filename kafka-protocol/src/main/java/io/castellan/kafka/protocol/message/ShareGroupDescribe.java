package io.castellan.kafka.protocol.message;

import io.castellan.kafka.protocol.ApiKey;
import io.castellan.kafka.protocol.Uuid;
import io.castellan.kafka.protocol.schema.Api;
import io.castellan.kafka.protocol.schema.Default;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Describes share groups.
 *
 * <p>API key 77, version 1, flexible since version 0. Sent by admin clients.
 */
public final class ShareGroupDescribe {

  private ShareGroupDescribe() {}

  /**
   * The ShareGroupDescribe request.
   *
   * @param groupIds the ids of the groups
   * @param includeAuthorizedOperations whether to include the client's authorized operations in the
   *     response
   */
  @Api(ApiKey.SHARE_GROUP_DESCRIBE)
  public record Request(List<String> groupIds, boolean includeAuthorizedOperations) {}

  /**
   * The ShareGroupDescribe response.
   *
   * @param throttleTimeMs the time for which the client is throttled because of a quota violation,
   *     or 0
   */
  @Api(ApiKey.SHARE_GROUP_DESCRIBE)
  public record Response(int throttleTimeMs, List<DescribedGroup> groups) {

    /**
     * The per-group data of the ShareGroupDescribe response.
     *
     * @param errorCode the {@code ErrorCode}, or 0 on success
     * @param errorMessage the error message, or null
     * @param groupState the name of the group's state
     * @param groupEpoch the group epoch, bumped whenever members, subscriptions or topics change
     * @param assignmentEpoch the group epoch that the target assignment was computed for
     * @param assignorName the assignor that computed the target assignment
     * @param authorizedOperations a bit field of the client's authorized operations, or {@code
     *     Integer.MIN_VALUE} if not requested
     */
    public record DescribedGroup(
        short errorCode,
        @Default("null") @Nullable String errorMessage,
        String groupId,
        String groupState,
        int groupEpoch,
        int assignmentEpoch,
        String assignorName,
        List<Member> members,
        @Default("-2147483648") int authorizedOperations) {}

    /**
     * A group member in the ShareGroupDescribe response.
     *
     * @param memberId the member id, or empty if none has been assigned yet
     * @param rackId the member's rack, or null
     * @param memberEpoch the member's current epoch
     * @param clientHost the address that the member connects from
     * @param subscribedTopicNames the subscribed topic names
     * @param assignment the member's current assignment
     */
    public record Member(
        String memberId,
        @Default("null") @Nullable String rackId,
        int memberEpoch,
        String clientId,
        String clientHost,
        List<String> subscribedTopicNames,
        Assignment assignment) {}

    /** The partitions assigned to a group member. */
    public record Assignment(List<TopicPartitions> topicPartitions) {}

    /**
     * A topic and a list of its partitions.
     *
     * @param topicId the topic id, or zero if there is none
     * @param partitions the partition indexes
     */
    public record TopicPartitions(Uuid topicId, String topicName, List<Integer> partitions) {}
  }
}
