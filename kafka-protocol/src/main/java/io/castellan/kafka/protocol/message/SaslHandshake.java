package io.castellan.kafka.protocol.message;

import io.castellan.kafka.protocol.ApiKey;
import io.castellan.kafka.protocol.schema.Api;
import java.util.List;

/**
 * Selects the SASL mechanism. After a version 0 handshake, the client sends raw SASL tokens; after
 * version 1, it wraps them in SaslAuthenticate requests.
 *
 * <p>API key 17, versions 0 to 1, never flexible. Sent by clients.
 */
public final class SaslHandshake {

  private SaslHandshake() {}

  /**
   * The SaslHandshake request.
   *
   * @param mechanism the SASL mechanism that the client requests
   */
  @Api(ApiKey.SASL_HANDSHAKE)
  public record Request(String mechanism) {}

  /**
   * The SaslHandshake response.
   *
   * @param errorCode the {@code ErrorCode}, or 0 on success
   * @param mechanisms the SASL mechanisms of the listener
   */
  @Api(ApiKey.SASL_HANDSHAKE)
  public record Response(short errorCode, List<String> mechanisms) {}
}
