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
 * Registers a starting broker and returns its broker epoch (KIP-631).
 *
 * <p>API key 62, versions 0 to 4, flexible since version 0. Sent by brokers to the active
 * controller.
 */
public final class BrokerRegistration {

  private BrokerRegistration() {}

  /**
   * The BrokerRegistration request.
   *
   * @param incarnationId a random id that changes with each start of the process
   * @param previousBrokerEpoch the epoch of the broker's last clean shutdown, or -1
   */
  @Api(ApiKey.BROKER_REGISTRATION)
  public record Request(
      int brokerId,
      String clusterId,
      Uuid incarnationId,
      List<Listener> listeners,
      List<Feature> features,
      @Nullable String rack,
      @Since(1) boolean isMigratingZkBroker,
      @Since(2) @Ignorable List<Uuid> logDirs,
      @Since(3) @Ignorable @Default("-1") long previousBrokerEpoch) {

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
   * The BrokerRegistration response.
   *
   * @param errorCode the {@code ErrorCode}, or 0 on success
   */
  @Api(ApiKey.BROKER_REGISTRATION)
  public record Response(int throttleTimeMs, short errorCode, @Default("-1") long brokerEpoch) {}
}
