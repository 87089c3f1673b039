package io.castellan.server.kafka.network;

import io.castellan.kafka.protocol.ErrorCode;
import io.castellan.kafka.protocol.schema.Codec;
import io.castellan.kafka.protocol.schema.FieldSchema;
import io.castellan.kafka.protocol.schema.FieldType;
import io.castellan.kafka.protocol.schema.OutboundFrame;
import io.castellan.server.net.ResponseSlot;
import io.netty.buffer.ByteBufAllocator;
import java.util.List;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Rejects a request that exceeds a resource limit. Sends {@code INVALID_REQUEST} if the response
 * has a top-level error code, and otherwise closes the connection. If the request could succeed
 * later, the connection is always closed, so that the client retries. Thread-safe.
 */
final class RequestRejector {
  private static final Logger log = LoggerFactory.getLogger(RequestRejector.class);

  private RequestRejector() {}

  /**
   * Logs the rejection, then sends an error response or closes the connection.
   *
   * @return whether the connection is closed
   */
  static <R extends Record> boolean reject(
      RequestContext context,
      RequestLimitExceededException cause,
      Codec<R> codec,
      ByteBufAllocator allocator,
      ResponseSlot responseSlot) {
    R response =
        cause.isRetriable() || !context.authenticator().isComplete()
            ? null
            : errorResponse(codec, cause.getMessage());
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

  /**
   * Returns a response with the error and default values in all other fields, or null if it has no
   * top-level error code.
   */
  // The cast is safe, because the response is built from the schema of the codec's own type R.
  @SuppressWarnings("unchecked")
  static <R extends Record> @Nullable R errorResponse(Codec<R> codec, @Nullable String message) {
    List<FieldSchema> fields = codec.schema().fields();
    if (fields.stream().noneMatch(field -> field.present() && field.name().equals("errorCode"))) {
      return null;
    }
    Class<?>[] types = new Class<?>[fields.size()];
    @Nullable Object[] values = new @Nullable Object[fields.size()];
    for (FieldSchema field : fields) {
      types[field.index()] = field.accessor().getReturnType();
      values[field.index()] =
          switch (field.present() ? field.name() : "") {
            case "errorCode" -> ErrorCode.INVALID_REQUEST.code();
            case "errorMessage" -> message;
            default -> defaultOf(field);
          };
    }
    try {
      return (R) codec.schema().type().getDeclaredConstructor(types).newInstance(values);
    } catch (ReflectiveOperationException e) {
      throw new IllegalStateException(codec.schema() + ": cannot be constructed", e);
    }
  }

  /**
   * Returns a field's default value. A null string default becomes empty in versions where the
   * field is not nullable.
   */
  private static @Nullable Object defaultOf(FieldSchema field) {
    boolean needsText =
        field.present() && !field.nullable() && field.type() == FieldType.Scalar.STRING;
    return needsText && field.defaultValue() == null ? "" : field.defaultValue();
  }
}
