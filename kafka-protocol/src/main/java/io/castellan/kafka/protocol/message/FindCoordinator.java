package io.castellan.kafka.protocol.message;

import io.castellan.kafka.protocol.ApiKey;
import io.castellan.kafka.protocol.schema.Api;
import io.castellan.kafka.protocol.schema.Ignorable;
import io.castellan.kafka.protocol.schema.Since;
import io.castellan.kafka.protocol.schema.Until;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Finds the group, transaction or share coordinator for a key. Share coordinator lookups require
 * version 6 and are internal to brokers.
 *
 * <p>API key 10, versions 0 to 6, flexible since version 3. Sent by clients.
 */
public final class FindCoordinator {

  private FindCoordinator() {}

  /**
   * The FindCoordinator request.
   *
   * @param key the group id or transactional id
   * @param keyType 0 group, 1 transaction, 2 share
   * @param coordinatorKeys the keys to look up
   */
  @Api(ApiKey.FIND_COORDINATOR)
  public record Request(
      @Until(4) String key, @Since(1) byte keyType, @Since(4) List<String> coordinatorKeys) {}

  /**
   * The FindCoordinator response.
   *
   * @param throttleTimeMs the time for which the client is throttled because of a quota violation,
   *     or 0
   * @param errorCode the {@code ErrorCode}, or 0 on success
   * @param errorMessage the error message, or null
   * @param nodeId the coordinator's broker id
   * @param host the coordinator's host
   * @param port the coordinator's port
   * @param coordinators one entry per coordinator key
   */
  @Api(ApiKey.FIND_COORDINATOR)
  public record Response(
      @Since(1) @Ignorable int throttleTimeMs,
      @Until(4) short errorCode,
      @Since(1) @Until(4) @Ignorable @Nullable String errorMessage,
      @Until(4) int nodeId,
      @Until(4) String host,
      @Until(4) int port,
      @Since(4) List<Coordinator> coordinators) {

    /**
     * The coordinator found for one key.
     *
     * @param key the key that was looked up
     * @param nodeId the coordinator's broker id
     * @param host the coordinator's host
     * @param port the coordinator's port
     * @param errorCode the {@code ErrorCode}, or 0 on success
     * @param errorMessage the error message, or null
     */
    public record Coordinator(
        String key,
        int nodeId,
        String host,
        int port,
        short errorCode,
        @Ignorable @Nullable String errorMessage) {}
  }
}
