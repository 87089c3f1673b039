package io.castellan.kafka.protocol.message;

import io.castellan.kafka.protocol.ApiKey;
import io.castellan.kafka.protocol.Uuid;
import io.castellan.kafka.protocol.schema.Api;
import io.castellan.kafka.protocol.schema.Uint16;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Registers a controller's listeners and supported features (KIP-919).
 *
 * <p>API key 70, version 0, flexible since version 0. Sent by controllers to the active controller.
 */
public final class ControllerRegistration {

  private ControllerRegistration() {}

  /**
   * The ControllerRegistration request.
   *
   * @param incarnationId a random id that changes with each start of the process
   */
  @Api(ApiKey.CONTROLLER_REGISTRATION)
  public record Request(
      int controllerId,
      Uuid incarnationId,
      boolean zkMigrationReady,
      List<Listener> listeners,
      List<Feature> features) {

    /**
     * The address of a listener.
     *
     * @param securityProtocol 0 for PLAINTEXT, 1 for SSL, 2 for SASL_PLAINTEXT and 3 for SASL_SSL
     */
    public record Listener(String name, String host, @Uint16 int port, short securityProtocol) {}

    /** The levels of a feature that the node supports. */
    public record Feature(String name, short minSupportedVersion, short maxSupportedVersion) {}
  }

  /**
   * The ControllerRegistration response.
   *
   * @param errorCode the {@code ErrorCode}, or 0 on success
   * @param errorMessage the error message, or null
   */
  @Api(ApiKey.CONTROLLER_REGISTRATION)
  public record Response(int throttleTimeMs, short errorCode, @Nullable String errorMessage) {}
}
