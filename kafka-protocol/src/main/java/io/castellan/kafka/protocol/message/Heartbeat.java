package io.castellan.kafka.protocol.message;

import io.castellan.kafka.protocol.ApiKey;
import io.castellan.kafka.protocol.schema.Api;
import io.castellan.kafka.protocol.schema.Default;
import io.castellan.kafka.protocol.schema.Ignorable;
import io.castellan.kafka.protocol.schema.Since;
import org.jspecify.annotations.Nullable;

/**
 * Keeps a member of a classic group alive.
 *
 * <p>API key 12, versions 0 to 4, flexible since version 4. Sent by clients.
 */
public final class Heartbeat {

  private Heartbeat() {}

  /**
   * The Heartbeat request.
   *
   * @param generationId the group's generation
   * @param memberId the member id, or empty if none has been assigned yet
   * @param groupInstanceId the {@code group.instance.id} of a static member, or null
   */
  @Api(ApiKey.HEARTBEAT)
  public record Request(
      String groupId,
      int generationId,
      String memberId,
      @Since(3) @Default("null") @Nullable String groupInstanceId) {}

  /**
   * The Heartbeat response.
   *
   * @param throttleTimeMs the time for which the client is throttled because of a quota violation,
   *     or 0
   * @param errorCode the {@code ErrorCode}, or 0 on success
   */
  @Api(ApiKey.HEARTBEAT)
  public record Response(@Since(1) @Ignorable int throttleTimeMs, short errorCode) {}
}
