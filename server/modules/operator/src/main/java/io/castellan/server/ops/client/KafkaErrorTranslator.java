package io.castellan.server.ops.client;

import io.castellan.kafka.protocol.ErrorCode;
import io.castellan.server.kafkaclient.ClusterException;
import io.castellan.server.kafkaclient.admin.AdminError;
import io.castellan.server.ops.OperationException;
import io.castellan.server.ops.ResponseTooLargeException;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/** Turns the error codes of Kafka responses into the failures of operations. */
public final class KafkaErrorTranslator {
  private KafkaErrorTranslator() {}

  /**
   * Throws an {@link OperationException} unless the code means success.
   *
   * @param message the broker's error message, if the response has one
   * @param attempt what was attempted, to follow "Cannot", such as {@code create topic orders}
   */
  public static void check(short errorCode, @Nullable String message, String attempt) {
    ErrorCode error = ErrorCode.forCode(errorCode);
    if (error != ErrorCode.NONE) {
      throw new OperationException(
          status(error), ClusterException.describe(errorCode, message, attempt));
    }
  }

  public static void check(AdminError error, String attempt) {
    check(error.code().code(), error.message(), attempt);
  }

  /** Makes calls to the cluster, and throws their failure as an {@link OperationException}. */
  public static <T> T translating(Supplier<T> calls) {
    try {
      return calls.get();
    } catch (ClusterException e) {
      throw translate(e);
    }
  }

  static OperationException translate(ClusterException failure) {
    String message = failure.getMessage();
    return switch (failure.error()) {
      case SASL_AUTHENTICATION_FAILED -> OperationException.unauthenticated(message);
      case MESSAGE_TOO_LARGE -> new ResponseTooLargeException(message);
      case UNSUPPORTED_VERSION -> new OperationException(501, message);

      default -> new OperationException(status(failure.error()), message);
    };
  }

  private static int status(ErrorCode error) {
    if (ClusterException.isAuthorizationFailure(error)) {
      return 403;
    }
    return switch (error) {
      case UNKNOWN_TOPIC_OR_PARTITION, UNKNOWN_TOPIC_ID, GROUP_ID_NOT_FOUND, RESOURCE_NOT_FOUND ->
          404;
      case TOPIC_ALREADY_EXISTS, NON_EMPTY_GROUP, REASSIGNMENT_IN_PROGRESS -> 409;
      case UNKNOWN_SERVER_ERROR -> 502;
      default -> error.isRetriable() ? 503 : 400;
    };
  }
}
