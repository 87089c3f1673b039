package io.castellan.server.auth.oauth;

/** The rejection of a bearer token. The message is for the log and never contains the token. */
final class InvalidTokenException extends Exception {
  private static final long serialVersionUID = 1L;

  private final String errorResponse;

  InvalidTokenException(String reason) {
    this(reason, "{\"status\":\"invalid_token\"}");
  }

  InvalidTokenException(String reason, String errorResponse) {
    super(reason);
    this.errorResponse = errorResponse;
  }

  /** Returns the JSON error that the client receives (RFC 7628, section 3.2.2). */
  String errorResponse() {
    return errorResponse;
  }
}
