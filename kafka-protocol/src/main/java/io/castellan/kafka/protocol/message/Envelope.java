package io.castellan.kafka.protocol.message;

import io.castellan.kafka.protocol.ApiKey;
import io.castellan.kafka.protocol.Bytes;
import io.castellan.kafka.protocol.schema.Api;
import io.castellan.kafka.protocol.schema.Default;
import org.jspecify.annotations.Nullable;

/**
 * Wraps a client request, with the client's principal, for forwarding to the controller.
 *
 * <p>API key 58, version 0, flexible since version 0. Sent by brokers to the controller.
 */
public final class Envelope {

  private Envelope() {}

  /**
   * The Envelope request.
   *
   * @param requestData the client's request, header included
   * @param requestPrincipal the client's serialized principal, or null if unknown
   * @param clientHostAddress the client's address: 4 or 16 bytes
   */
  @Api(ApiKey.ENVELOPE)
  public record Request(
      Bytes requestData, @Nullable Bytes requestPrincipal, Bytes clientHostAddress) {}

  /**
   * The Envelope response.
   *
   * @param responseData the response to the client, header included, or null
   * @param errorCode the {@code ErrorCode}, or 0 on success
   */
  @Api(ApiKey.ENVELOPE)
  public record Response(@Default("null") @Nullable Bytes responseData, short errorCode) {}
}
