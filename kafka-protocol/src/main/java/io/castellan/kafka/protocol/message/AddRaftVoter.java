package io.castellan.kafka.protocol.message;

import io.castellan.kafka.protocol.ApiKey;
import io.castellan.kafka.protocol.Uuid;
import io.castellan.kafka.protocol.schema.Api;
import io.castellan.kafka.protocol.schema.Default;
import io.castellan.kafka.protocol.schema.Ignorable;
import io.castellan.kafka.protocol.schema.Since;
import io.castellan.kafka.protocol.schema.Uint16;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Adds a voter to the metadata quorum (KIP-853).
 *
 * <p>API key 80, versions 0 to 1, flexible since version 0. Sent by admin clients and by
 * controllers that join by themselves.
 */
public final class AddRaftVoter {

  private AddRaftVoter() {}

  /**
   * The AddRaftVoter request.
   *
   * @param ackWhenCommitted whether the response waits until the new voter set is committed
   */
  @Api(ApiKey.ADD_RAFT_VOTER)
  public record Request(
      @Nullable String clusterId,
      int timeoutMs,
      int voterId,
      Uuid voterDirectoryId,
      List<Listener> listeners,
      @Since(1) @Default("true") boolean ackWhenCommitted) {

    /** The address of a listener. */
    public record Listener(String name, String host, @Uint16 int port) {}
  }

  /**
   * The AddRaftVoter response.
   *
   * @param errorCode the {@code ErrorCode}, or 0 on success
   * @param errorMessage the error message, or null
   */
  @Api(ApiKey.ADD_RAFT_VOTER)
  public record Response(
      int throttleTimeMs, short errorCode, @Ignorable @Nullable String errorMessage) {}
}
