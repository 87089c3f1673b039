package io.castellan.kafka.protocol.message;

import io.castellan.kafka.protocol.ApiKey;
import io.castellan.kafka.protocol.Bytes;
import io.castellan.kafka.protocol.schema.Api;
import io.castellan.kafka.protocol.schema.Ignorable;
import io.castellan.kafka.protocol.schema.Since;
import org.jspecify.annotations.Nullable;

/**
 * Carries SASL tokens inside Kafka requests and responses. Version 1 adds the session lifetime.
 *
 * <p>API key 36, versions 0 to 2, flexible since version 2. Sent by clients.
 */
public final class SaslAuthenticate {

  private SaslAuthenticate() {}

  /**
   * The SaslAuthenticate request.
   *
   * @param authBytes the SASL token, as defined by the mechanism
   */
  @Api(ApiKey.SASL_AUTHENTICATE)
  public record Request(Bytes authBytes) {}

  /**
   * The SaslAuthenticate response.
   *
   * @param errorCode the {@code ErrorCode}, or 0 on success
   * @param errorMessage the error message, or null
   * @param authBytes the SASL token, as defined by the mechanism
   * @param sessionLifetimeMs the time until the client must re-authenticate, or 0 if it never has
   *     to
   */
  @Api(ApiKey.SASL_AUTHENTICATE)
  public record Response(
      short errorCode,
      @Nullable String errorMessage,
      Bytes authBytes,
      @Since(1) @Ignorable long sessionLifetimeMs) {}
}
