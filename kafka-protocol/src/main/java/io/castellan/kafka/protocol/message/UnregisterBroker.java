package io.castellan.kafka.protocol.message;

import io.castellan.kafka.protocol.ApiKey;
import io.castellan.kafka.protocol.schema.Api;
import org.jspecify.annotations.Nullable;

/**
 * Removes a broker's registration.
 *
 * <p>API key 64, version 0, flexible since version 0. Sent by admin clients.
 */
public final class UnregisterBroker {

  private UnregisterBroker() {}

  /** The UnregisterBroker request. */
  @Api(ApiKey.UNREGISTER_BROKER)
  public record Request(int brokerId) {}

  /**
   * The UnregisterBroker response.
   *
   * @param errorCode the {@code ErrorCode}, or 0 on success
   * @param errorMessage the error message, or null
   */
  @Api(ApiKey.UNREGISTER_BROKER)
  public record Response(int throttleTimeMs, short errorCode, @Nullable String errorMessage) {}
}
