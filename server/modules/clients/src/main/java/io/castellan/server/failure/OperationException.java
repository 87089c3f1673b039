package io.castellan.server.failure;

import org.jspecify.annotations.Nullable;

/**
 * A failure that the console or a command reports to its user. The message is one or two sentences
 * that name the cause and the remedy. Code decides on the {@link Kind}.
 */
public class OperationException extends RuntimeException {
  private static final long serialVersionUID = 1L;

  /** What has gone wrong. */
  public enum Kind {
    /** The input is not valid. */
    INVALID,
    /** The credentials are missing or wrong. */
    UNAUTHENTICATED,
    FORBIDDEN,
    NOT_FOUND,
    /** The cluster's current state does not allow the change. */
    CONFLICT,
    /** The input or the data exceeds a limit. */
    TOO_LARGE,
    /** The input is well formed, but it or the data cannot be processed. */
    UNPROCESSABLE,
    /** The server lacks the API. */
    UNSUPPORTED,
    /** The server has failed, or its response makes no sense. */
    BAD_RESPONSE,
    RESPONSE_TOO_LARGE,
    /** The server cannot be reached or is not ready. */
    UNAVAILABLE;

    /** Returns the kind for the status from 400 to 499 with which an HTTP API has refused. */
    public static Kind ofRefusal(int status) {
      return switch (status) {
        case 404 -> NOT_FOUND;
        case 409 -> CONFLICT;
        case 413 -> TOO_LARGE;
        case 422 -> UNPROCESSABLE;
        default -> INVALID;
      };
    }
  }

  private final Kind kind;

  public OperationException(Kind kind, String message) {
    this(kind, message, null);
  }

  protected OperationException(Kind kind, String message, @Nullable Throwable cause) {
    super(message, cause, false, false);
    this.kind = kind;
  }

  public static OperationException badRequest(String message) {
    return new OperationException(Kind.INVALID, message);
  }

  public static OperationException unauthenticated(String message) {
    return new OperationException(Kind.UNAUTHENTICATED, message);
  }

  public static OperationException forbidden(String message) {
    return new OperationException(Kind.FORBIDDEN, message);
  }

  public static OperationException notFound(String message) {
    return new OperationException(Kind.NOT_FOUND, message);
  }

  public static OperationException conflict(String message) {
    return new OperationException(Kind.CONFLICT, message);
  }

  public static OperationException unprocessable(String message) {
    return new OperationException(Kind.UNPROCESSABLE, message);
  }

  public static OperationException unsupported(String message) {
    return new OperationException(Kind.UNSUPPORTED, message);
  }

  public static OperationException badResponse(String message) {
    return new OperationException(Kind.BAD_RESPONSE, message);
  }

  public static OperationException unavailable(String message) {
    return new OperationException(Kind.UNAVAILABLE, message);
  }

  public Kind kind() {
    return kind;
  }

  /** Returns whether the server is at fault, so that other requests are likely to fail too. */
  public boolean isServerFault() {
    return switch (kind) {
      case UNSUPPORTED, BAD_RESPONSE, RESPONSE_TOO_LARGE, UNAVAILABLE -> true;
      default -> false;
    };
  }

  /** Returns a failure of the same kind with another message. */
  public OperationException withMessage(String message) {
    return new OperationException(kind, message);
  }

  @Override
  public String getMessage() {
    return String.valueOf(super.getMessage());
  }
}
