package io.castellan.kafka.protocol.message;

import io.castellan.kafka.protocol.ApiKey;
import io.castellan.kafka.protocol.schema.Api;
import org.jspecify.annotations.Nullable;

/**
 * Removes a controller's registration.
 *
 * <p>API key 94, version 0, flexible since version 0. Sent by admin clients.
 */
public final class UnregisterController {

  private UnregisterController() {}

  /** The UnregisterController request. */
  @Api(ApiKey.UNREGISTER_CONTROLLER)
  public record Request(int controllerId) {}

  /**
   * The UnregisterController response.
   *
   * @param errorCode the {@code ErrorCode}, or 0 on success
   * @param errorMessage the error message, or null
   */
  @Api(ApiKey.UNREGISTER_CONTROLLER)
  public record Response(int throttleTimeMs, short errorCode, @Nullable String errorMessage) {}
}
