package io.castellan.kafka.protocol.message;

import io.castellan.kafka.protocol.ApiKey;
import io.castellan.kafka.protocol.Uuid;
import io.castellan.kafka.protocol.schema.Api;
import io.castellan.kafka.protocol.schema.Ignorable;
import org.jspecify.annotations.Nullable;

/**
 * Removes a voter from the metadata quorum (KIP-853).
 *
 * <p>API key 81, version 0, flexible since version 0. Sent by admin clients and by controllers that
 * join by themselves.
 */
public final class RemoveRaftVoter {

  private RemoveRaftVoter() {}

  /** The RemoveRaftVoter request. */
  @Api(ApiKey.REMOVE_RAFT_VOTER)
  public record Request(@Nullable String clusterId, int voterId, Uuid voterDirectoryId) {}

  /**
   * The RemoveRaftVoter response.
   *
   * @param errorCode the {@code ErrorCode}, or 0 on success
   * @param errorMessage the error message, or null
   */
  @Api(ApiKey.REMOVE_RAFT_VOTER)
  public record Response(
      int throttleTimeMs, short errorCode, @Ignorable @Nullable String errorMessage) {}
}
