package io.castellan.server.kafkaclient;

import io.castellan.kafka.protocol.ErrorCode;
import io.castellan.server.config.HostPort;
import io.castellan.server.failure.OperationException;
import java.util.Locale;
import org.jspecify.annotations.Nullable;

/** A call to a Kafka cluster has failed. Its kind follows from the protocol's error code. */
public final class ClusterException extends OperationException {
  private static final long serialVersionUID = 1L;

  private final ErrorCode error;

  public ClusterException(ErrorCode error, String message) {
    this(kindOf(error), error, message, null);
  }

  private ClusterException(
      Kind kind, ErrorCode error, String message, @Nullable BrokerException cause) {
    super(kind, message, cause);
    this.error = error;
  }

  /** Returns a failure that may pass, such as that of a broker that is down. */
  public static ClusterException unavailable(String message) {
    return new ClusterException(ErrorCode.NETWORK_EXCEPTION, message);
  }

  /** Returns the failure of a request without a response, with advice that may be empty. */
  static ClusterException of(BrokerException failure, HostPort address, String advice) {
    ClusterException plain = of(failure, address);
    return new ClusterException(plain.kind(), plain.error, plain.getMessage() + advice, failure);
  }

  static ClusterException of(BrokerException failure, HostPort address) {
    String broker = address.host() + ":" + address.port();
    String api = failure.api().displayName();
    return switch (failure.kind()) {
      case NO_RESPONSE, TIMED_OUT, UNREACHABLE ->
          unavailable("No response from the " + failure.getMessage() + ".");
      case CONNECTION_REFUSED ->
          unavailable("No response from the broker at " + broker + ": connection refused.");
      case AUTHENTICATION_FAILED ->
          new ClusterException(
              ErrorCode.SASL_AUTHENTICATION_FAILED, "Kafka rejected the credentials.");
      case INVALID_REQUEST ->
          new ClusterException(
              ErrorCode.INVALID_REQUEST, "Cannot send " + failure.getMessage() + ".");
      case RESPONSE_TOO_LARGE ->
          new ClusterException(
              Kind.RESPONSE_TOO_LARGE,
              ErrorCode.MESSAGE_TOO_LARGE,
              "The %s response of the broker at %s is too large.".formatted(api, broker),
              null);
      case UNSUPPORTED_VERSION ->
          new ClusterException(
              ErrorCode.UNSUPPORTED_VERSION,
              "The broker at %s does not support the %s request that this needs."
                  .formatted(broker, api));
    };
  }

  /** Returns the failure for a response's code. The arguments are those of {@link #describe}. */
  public static ClusterException of(short errorCode, @Nullable String message, String attempt) {
    return new ClusterException(
        ErrorCode.forCode(errorCode), describe(errorCode, message, attempt));
  }

  /**
   * Throws unless a response's code means success. The arguments are those of {@link #describe}.
   */
  public static void check(short errorCode, @Nullable String message, String attempt) {
    if (errorCode != ErrorCode.NONE.code()) {
      throw of(errorCode, message, attempt);
    }
  }

  /**
   * Returns the sentence for a response's error code.
   *
   * @param message the broker's error message, if the response has one
   * @param attempt what was attempted, to follow "Cannot", such as {@code create topic orders}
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

  /** Returns whether the cluster's ACLs have refused the call. */
  public boolean isDenial() {
    return isAuthorizationFailure(error);
  }

  public static boolean isAuthorizationFailure(ErrorCode error) {
    return error.name().endsWith("_AUTHORIZATION_FAILED");
  }

  @Override
  public ClusterException withMessage(String message) {
    return new ClusterException(kind(), error, message, null);
  }

  /** Returns the broker's error, or the nearest one if there was no response. */
  public ErrorCode error() {
    return error;
  }

  private static Kind kindOf(ErrorCode error) {
    if (isAuthorizationFailure(error)) {
      return Kind.FORBIDDEN;
    }
    return switch (error) {
      case SASL_AUTHENTICATION_FAILED -> Kind.UNAUTHENTICATED;
      case UNKNOWN_TOPIC_OR_PARTITION, UNKNOWN_TOPIC_ID, GROUP_ID_NOT_FOUND, RESOURCE_NOT_FOUND ->
          Kind.NOT_FOUND;
      case TOPIC_ALREADY_EXISTS, NON_EMPTY_GROUP, REASSIGNMENT_IN_PROGRESS -> Kind.CONFLICT;
      case UNSUPPORTED_VERSION -> Kind.UNSUPPORTED;
      case UNKNOWN_SERVER_ERROR -> Kind.BAD_RESPONSE;
      default -> error.isRetriable() ? Kind.UNAVAILABLE : Kind.INVALID;
    };
  }
}
