package io.castellan.server.kafkaclient;

import io.castellan.kafka.protocol.ErrorCode;
import io.castellan.server.config.HostPort;
import java.util.Locale;
import org.jspecify.annotations.Nullable;

/** A call to a cluster has failed. The message is a sentence for the user. */
public final class ClusterException extends RuntimeException {
  private static final long serialVersionUID = 1L;

  private final ErrorCode error;

  public ClusterException(ErrorCode error, String message) {
    this(error, message, null);
  }

  private ClusterException(ErrorCode error, String message, @Nullable BrokerException cause) {
    super(message, cause, false, false);
    this.error = error;
  }

  /** Returns a failure that may pass, such as that of a broker that is down. */
  public static ClusterException unavailable(String message) {
    return new ClusterException(ErrorCode.NETWORK_EXCEPTION, message);
  }

  /** Returns the failure of a request without a response, with advice that may be empty. */
  static ClusterException of(BrokerException failure, HostPort address, String advice) {
    ClusterException plain = of(failure, address);
    return new ClusterException(plain.error, plain.getMessage() + advice, failure);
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
              ErrorCode.MESSAGE_TOO_LARGE,
              "The %s response of the broker at %s is too large.".formatted(api, broker));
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

  /** Returns the broker's error, or the nearest one if there was no response. */
  public ErrorCode error() {
    return error;
  }

  @Override
  public String getMessage() {
    return String.valueOf(super.getMessage());
  }
}
