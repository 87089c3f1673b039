package io.castellan.server.kafka.network;

import io.castellan.kafka.protocol.ErrorCode;
import io.castellan.kafka.protocol.schema.Codec;
import io.castellan.kafka.protocol.schema.OutboundFrame;
import io.castellan.server.net.ResponseSlot;
import io.netty.buffer.ByteBufAllocator;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Rejects a request that exceeds a resource limit. Sends {@code INVALID_REQUEST} if the response
 * has a place for it, and otherwise closes the connection. If the request could succeed later, the
 * connection is always closed, so that the client retries. Thread-safe.
 */
final class RequestRejector {
  private static final Logger log = LoggerFactory.getLogger(RequestRejector.class);

  private RequestRejector() {}

  /**
   * Logs the rejection, then sends an error response or closes the connection.
   *
   * @param request null if it has not been decoded
   * @return whether the connection is closed
   */
  static <R extends Record> boolean reject(
      RequestContext context,
      @Nullable Record request,
      RequestLimitExceededException cause,
      Codec<R> codec,
      ByteBufAllocator allocator,
      ResponseSlot responseSlot) {
    R response =
        cause.isRetriable() || !context.authenticator().isComplete()
            ? null
            : ErrorResponses.of(codec, request, ErrorCode.INVALID_REQUEST, cause.getMessage());
    log.warn(
        "Rejected a request that exceeds a limit of the broker: {} connectionClosed={} request=[{}]",
        cause.getMessage(),
        response == null,
        context);
    if (response == null) {
      responseSlot.close();
      return true;
    }
    responseSlot.send(
        OutboundFrame.response(
            allocator,
            context.api(),
            context.version(),
            context.header().correlationId(),
            codec,
            response));
    return false;
  }
}
