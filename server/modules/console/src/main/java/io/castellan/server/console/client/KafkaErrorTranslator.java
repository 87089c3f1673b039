package io.castellan.server.console.client;

import io.castellan.kafka.protocol.ErrorCode;
import io.castellan.server.console.common.ConsoleException;
import java.util.Locale;
import org.jspecify.annotations.Nullable;

/** Turns the error codes of Kafka responses into messages and HTTP statuses. */
public final class KafkaErrorTranslator {
  private KafkaErrorTranslator() {}

  /**
   * Throws a {@link ConsoleException} unless the code means success.
   *
   * @param message the broker's error message, if the response has one
   * @param attempt what was attempted, to follow "Cannot", such as {@code create topic orders}
   */
  public static void check(short errorCode, @Nullable String message, String attempt) {
    ErrorCode error = ErrorCode.forCode(errorCode);
    if (error != ErrorCode.NONE) {
      throw new ConsoleException(status(error), describe(errorCode, message, attempt));
    }
  }

  /**
   * Returns the user-facing message for a Kafka error code. Unlike {@link #check}, it does not
   * throw, so callers can report partial failures.
   */
  public static String describe(short errorCode, @Nullable String message, String attempt) {
    ErrorCode error = ErrorCode.forCode(errorCode);
    String reason;
    if (isAuthorizationFailure(error)) {
      reason = "the cluster's ACLs do not allow it for this user";
    } else if (message != null && !message.isBlank()) {
      reason = message.endsWith(".") ? message.substring(0, message.length() - 1) : message;
    } else if (error == ErrorCode.UNKNOWN_TOPIC_OR_PARTITION) {
      reason = "the topic or partition does not exist";
    } else {
      reason = error.name().toLowerCase(Locale.ROOT).replace('_', ' ');
    }
    return "Cannot " + attempt + ": " + reason + " (" + error.name() + ").";
  }

  private static boolean isAuthorizationFailure(ErrorCode error) {
    return error.name().endsWith("_AUTHORIZATION_FAILED");
  }

  private static int status(ErrorCode error) {
    if (isAuthorizationFailure(error)) {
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
