package io.castellan.server.kafka.admin;

import io.castellan.kafka.protocol.ErrorCode;

/**
 * Thrown at the first validation error in an admin request. Carries the error code and message for
 * the client.
 */
public final class AdminValidationException extends Exception {
  private static final long serialVersionUID = 1L;

  private final ErrorCode code;

  public AdminValidationException(ErrorCode code, String message) {
    super(message, null, false, false);
    this.code = code;
  }

  /** Returns the error to send to the client. */
  public AdminError error() {
    return new AdminError(code, getMessage());
  }
}
