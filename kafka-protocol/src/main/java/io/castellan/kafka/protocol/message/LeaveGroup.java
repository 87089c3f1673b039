package io.castellan.kafka.protocol.message;

import io.castellan.kafka.protocol.ApiKey;
import io.castellan.kafka.protocol.schema.Api;
import io.castellan.kafka.protocol.schema.Default;
import io.castellan.kafka.protocol.schema.Ignorable;
import io.castellan.kafka.protocol.schema.Since;
import io.castellan.kafka.protocol.schema.Until;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Removes members from a classic group. Since version 3 it accepts several members and is also used
 * by admin clients.
 *
 * <p>API key 13, versions 0 to 5, flexible since version 4. Sent by clients.
 */
public final class LeaveGroup {

  private LeaveGroup() {}

  /**
   * The LeaveGroup request.
   *
   * @param memberId the member id, or empty if none has been assigned yet
   * @param members the departing members
   */
  @Api(ApiKey.LEAVE_GROUP)
  public record Request(
      String groupId, @Until(3) String memberId, @Since(3) List<MemberIdentity> members) {

    /**
     * A group member in the LeaveGroup request.
     *
     * @param memberId the member id, or empty if none has been assigned yet
     * @param groupInstanceId the {@code group.instance.id} of a static member, or null
     * @param reason the reason to log on the broker, or null
     */
    public record MemberIdentity(
        String memberId,
        @Default("null") @Nullable String groupInstanceId,
        @Since(5) @Ignorable @Default("null") @Nullable String reason) {}
  }

  /**
   * The LeaveGroup response.
   *
   * @param throttleTimeMs the time for which the client is throttled because of a quota violation,
   *     or 0
   * @param errorCode the {@code ErrorCode}, or 0 on success
   * @param members the departing members
   */
  @Api(ApiKey.LEAVE_GROUP)
  public record Response(
      @Since(1) @Ignorable int throttleTimeMs,
      short errorCode,
      @Since(3) List<MemberResponse> members) {

    /**
     * A group member in the LeaveGroup response.
     *
     * @param memberId the member id, or empty if none has been assigned yet
     * @param groupInstanceId the {@code group.instance.id} of a static member, or null
     * @param errorCode the {@code ErrorCode}, or 0 on success
     */
    public record MemberResponse(
        String memberId, @Nullable String groupInstanceId, short errorCode) {}
  }
}
