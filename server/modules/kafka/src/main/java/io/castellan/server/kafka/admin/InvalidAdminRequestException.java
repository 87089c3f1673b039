package io.castellan.server.kafka.admin;

import io.castellan.kafka.protocol.ErrorCode;

/**
 * Thrown at the first validation error in an admin request. Carries the error code and message for
 * the client.
 */
public final class InvalidAdminRequestException extends Exception {
  private static final long serialVersionUID = 1L;

  private final ErrorCode code;

  public InvalidAdminRequestException(ErrorCode code, String message) {
    super(message, null, false, false);
    this.code = code;
  }

  /** Returns the error to send to the client. */
  public KafkaAdminApiError error() {
    return new KafkaAdminApiError(code, getMessage());
  }
}
