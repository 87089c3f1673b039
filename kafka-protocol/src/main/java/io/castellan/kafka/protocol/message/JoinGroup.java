package io.castellan.kafka.protocol.message;

import io.castellan.kafka.protocol.ApiKey;
import io.castellan.kafka.protocol.Bytes;
import io.castellan.kafka.protocol.schema.Api;
import io.castellan.kafka.protocol.schema.Default;
import io.castellan.kafka.protocol.schema.Ignorable;
import io.castellan.kafka.protocol.schema.NullableSince;
import io.castellan.kafka.protocol.schema.Since;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Joins a classic group, or rejoins it during a rebalance.
 *
 * <p>API key 11, versions 0 to 9, flexible since version 6. Sent by clients.
 */
public final class JoinGroup {

  private JoinGroup() {}

  /**
   * The JoinGroup request.
   *
   * @param sessionTimeoutMs the time without a heartbeat after which the member is removed
   * @param rebalanceTimeoutMs the maximum time that the member may take to rejoin or revoke
   *     partitions
   * @param memberId the member id, or empty if none has been assigned yet
   * @param groupInstanceId the {@code group.instance.id} of a static member, or null
   * @param protocolType the group's protocol type, such as consumer
   * @param protocols the protocols (assignors) that the member supports, in order of preference
   * @param reason the reason to log on the broker, or null
   */
  @Api(ApiKey.JOIN_GROUP)
  public record Request(
      String groupId,
      int sessionTimeoutMs,
      @Since(1) @Ignorable @Default("-1") int rebalanceTimeoutMs,
      String memberId,
      @Since(5) @Default("null") @Nullable String groupInstanceId,
      String protocolType,
      List<Protocol> protocols,
      @Since(8) @Ignorable @Default("null") @Nullable String reason) {

    /**
     * A group protocol (assignor) that the member supports.
     *
     * @param name the assignor's name
     * @param metadata the member's subscription, serialized according to the protocol type
     */
    public record Protocol(String name, Bytes metadata) {}
  }

  /**
   * The JoinGroup response.
   *
   * @param throttleTimeMs the time for which the client is throttled because of a quota violation,
   *     or 0
   * @param errorCode the {@code ErrorCode}, or 0 on success
   * @param generationId the group's generation
   * @param protocolType the group's protocol type, such as consumer
   * @param protocolName the selected protocol (assignor), which all members support; null on error
   *     since version 7
   * @param leader the id of the member that computes the assignment
   * @param skipAssignment whether the leader need not compute an assignment (KIP-814)
   * @param memberId the member id, or empty if none has been assigned yet
   * @param members the members with their subscriptions; only the leader gets them
   */
  @Api(ApiKey.JOIN_GROUP)
  public record Response(
      @Since(2) @Ignorable int throttleTimeMs,
      short errorCode,
      @Default("-1") int generationId,
      @Since(7) @Ignorable @Default("null") @Nullable String protocolType,
      @NullableSince(7) @Nullable String protocolName,
      String leader,
      @Since(9) boolean skipAssignment,
      String memberId,
      List<Member> members) {

    /**
     * A group member in the JoinGroup response.
     *
     * @param memberId the member id, or empty if none has been assigned yet
     * @param groupInstanceId the {@code group.instance.id} of a static member, or null
     * @param metadata the member's subscription, serialized according to the protocol type
     */
    public record Member(
        String memberId,
        @Since(5) @Ignorable @Default("null") @Nullable String groupInstanceId,
        Bytes metadata) {}
  }
}
