package io.castellan.server.console.web;

import io.castellan.server.failure.OperationException;

/** A failure that only HTTP knows. {@link #statusOf} gives every other failure its status. */
public final class HttpFailure extends OperationException {
  private static final long serialVersionUID = 1L;

  private final int status;

  public HttpFailure(int status, String message) {
    super(status < 500 ? Kind.INVALID : Kind.BAD_RESPONSE, message);
    this.status = status;
  }

  public static int statusOf(OperationException failure) {
    if (failure instanceof HttpFailure own) {
      return own.status;
    }
    return switch (failure.kind()) {
      case INVALID -> 400;
      case UNAUTHENTICATED -> 401;
      case FORBIDDEN -> 403;
      case NOT_FOUND -> 404;
      case CONFLICT -> 409;
      case TOO_LARGE -> 413;
      case UNPROCESSABLE -> 422;
      case UNSUPPORTED -> 501;
      case BAD_RESPONSE, RESPONSE_TOO_LARGE -> 502;
      case UNAVAILABLE -> 503;
    };
  }
}
