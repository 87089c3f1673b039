package io.castellan.kafka.protocol.message;

import io.castellan.kafka.protocol.ApiKey;
import io.castellan.kafka.protocol.Bytes;
import io.castellan.kafka.protocol.schema.Api;
import io.castellan.kafka.protocol.schema.Default;
import io.castellan.kafka.protocol.schema.Ignorable;
import io.castellan.kafka.protocol.schema.Since;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Describes classic groups.
 *
 * <p>API key 15, versions 0 to 6, flexible since version 5. Sent by admin clients.
 */
public final class DescribeGroups {

  private DescribeGroups() {}

  /**
   * The DescribeGroups request.
   *
   * @param groups the ids of the groups to describe
   * @param includeAuthorizedOperations whether to include the client's authorized operations in the
   *     response
   */
  @Api(ApiKey.DESCRIBE_GROUPS)
  public record Request(List<String> groups, @Since(3) boolean includeAuthorizedOperations) {}

  /**
   * The DescribeGroups response.
   *
   * @param throttleTimeMs the time for which the client is throttled because of a quota violation,
   *     or 0
   */
  @Api(ApiKey.DESCRIBE_GROUPS)
  public record Response(@Since(1) @Ignorable int throttleTimeMs, List<DescribedGroup> groups) {

    /**
     * The per-group data of the DescribeGroups response.
     *
     * @param errorCode the {@code ErrorCode}, or 0 on success
     * @param errorMessage the error message, or null
     * @param groupState the name of the group's state
     * @param protocolType the group's protocol type, such as consumer
     * @param protocolData the assignor in use
     * @param authorizedOperations a bit field of the client's authorized operations, or {@code
     *     Integer.MIN_VALUE} if not requested
     */
    public record DescribedGroup(
        short errorCode,
        @Since(6) @Default("null") @Nullable String errorMessage,
        String groupId,
        String groupState,
        String protocolType,
        String protocolData,
        List<DescribedGroupMember> members,
        @Since(3) @Default("-2147483648") int authorizedOperations) {}

    /**
     * A group member in the DescribeGroups response.
     *
     * @param memberId the member id, or empty if none has been assigned yet
     * @param groupInstanceId the {@code group.instance.id} of a static member, or null
     * @param clientHost the address that the member connects from
     * @param memberMetadata the member's subscription, serialized according to the protocol type
     * @param memberAssignment the member's assignment, serialized according to the protocol type
     */
    public record DescribedGroupMember(
        String memberId,
        @Since(4) @Ignorable @Default("null") @Nullable String groupInstanceId,
        String clientId,
        String clientHost,
        Bytes memberMetadata,
        Bytes memberAssignment) {}
  }
}
