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
 * Distributes assignments in a classic group: the group leader submits them and each member
 * receives its own.
 *
 * <p>API key 14, versions 0 to 5, flexible since version 4. Sent by clients.
 */
public final class SyncGroup {

  private SyncGroup() {}

  /**
   * The SyncGroup request.
   *
   * @param generationId the group's generation
   * @param memberId the member id, or empty if none has been assigned yet
   * @param groupInstanceId the {@code group.instance.id} of a static member, or null
   * @param protocolType the group's protocol type, such as consumer
   * @param protocolName the selected protocol (assignor), which all members support
   * @param assignments each member's assignment; sent only by the group leader
   */
  @Api(ApiKey.SYNC_GROUP)
  public record Request(
      String groupId,
      int generationId,
      String memberId,
      @Since(3) @Default("null") @Nullable String groupInstanceId,
      @Since(5) @Ignorable @Default("null") @Nullable String protocolType,
      @Since(5) @Ignorable @Default("null") @Nullable String protocolName,
      List<Assignment> assignments) {

    /**
     * The partitions assigned to a group member.
     *
     * @param memberId the member id, or empty if none has been assigned yet
     * @param assignment the member's assignment, serialized according to the protocol type
     */
    public record Assignment(String memberId, Bytes assignment) {}
  }

  /**
   * The SyncGroup response.
   *
   * @param throttleTimeMs the time for which the client is throttled because of a quota violation,
   *     or 0
   * @param errorCode the {@code ErrorCode}, or 0 on success
   * @param protocolType the group's protocol type, such as consumer
   * @param protocolName the selected protocol (assignor), which all members support
   * @param assignment the member's assignment, serialized according to the protocol type
   */
  @Api(ApiKey.SYNC_GROUP)
  public record Response(
      @Since(1) @Ignorable int throttleTimeMs,
      short errorCode,
      @Since(5) @Ignorable @Default("null") @Nullable String protocolType,
      @Since(5) @Ignorable @Default("null") @Nullable String protocolName,
      Bytes assignment) {}
}
