package io.castellan.kafka.protocol.message;

import io.castellan.kafka.protocol.ApiKey;
import io.castellan.kafka.protocol.Uuid;
import io.castellan.kafka.protocol.schema.Api;
import io.castellan.kafka.protocol.schema.Default;
import io.castellan.kafka.protocol.schema.Ignorable;
import io.castellan.kafka.protocol.schema.Since;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Describes KIP-848 consumer groups.
 *
 * <p>API key 69, versions 0 to 1, flexible since version 0. Sent by admin clients.
 */
public final class ConsumerGroupDescribe {

  private ConsumerGroupDescribe() {}

  /**
   * The ConsumerGroupDescribe request.
   *
   * @param groupIds the ids of the groups
   * @param includeAuthorizedOperations whether to include the client's authorized operations in the
   *     response
   */
  @Api(ApiKey.CONSUMER_GROUP_DESCRIBE)
  public record Request(List<String> groupIds, boolean includeAuthorizedOperations) {}

  /**
   * The ConsumerGroupDescribe response.
   *
   * @param throttleTimeMs the time for which the client is throttled because of a quota violation,
   *     or 0
   */
  @Api(ApiKey.CONSUMER_GROUP_DESCRIBE)
  public record Response(int throttleTimeMs, List<DescribedGroup> groups) {

    /**
     * The per-group data of the ConsumerGroupDescribe response.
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
     * A group member in the ConsumerGroupDescribe response.
     *
     * @param memberId the member id, or empty if none has been assigned yet
     * @param instanceId the {@code group.instance.id} of a static member, or null
     * @param rackId the member's rack, or null
     * @param memberEpoch the member's current epoch
     * @param clientHost the address that the member connects from
     * @param subscribedTopicNames the subscribed topic names
     * @param subscribedTopicRegex the subscription regex, or null
     * @param assignment the member's current assignment
     * @param targetAssignment the member's target assignment
     * @param memberType 0 classic, 1 consumer, -1 unknown
     */
    public record Member(
        String memberId,
        @Default("null") @Nullable String instanceId,
        @Default("null") @Nullable String rackId,
        int memberEpoch,
        String clientId,
        String clientHost,
        List<String> subscribedTopicNames,
        @Default("null") @Nullable String subscribedTopicRegex,
        Assignment assignment,
        Assignment targetAssignment,
        @Since(1) @Ignorable @Default("-1") byte memberType) {}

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
