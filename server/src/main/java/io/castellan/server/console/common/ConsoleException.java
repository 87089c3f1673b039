package io.castellan.server.console.common;

/**
 * A failure that the console reports to its user: as an error page, beside the submitted form, or
 * as a JSON error. The message is one or two sentences that name the cause and the remedy.
 */
public final class ConsoleException extends RuntimeException {
  private static final long serialVersionUID = 1L;

  private final int status;

  /** Creates a failure with an HTTP status. */
  public ConsoleException(int status, String message) {
    super(message, null, false, false);
    this.status = status;
  }

  /** Returns a failure for invalid input. */
  public static ConsoleException badRequest(String message) {
    return new ConsoleException(400, message);
  }

  /** Returns a failure for missing or wrong credentials. */
  public static ConsoleException unauthenticated(String message) {
    return new ConsoleException(401, message);
  }

  /** Returns a failure for something that the user is not allowed to do. */
  public static ConsoleException forbidden(String message) {
    return new ConsoleException(403, message);
  }

  /** Returns a failure for something that does not exist. */
  public static ConsoleException notFound(String message) {
    return new ConsoleException(404, message);
  }

  /** Returns a failure for a change that the current state of the cluster does not allow. */
  public static ConsoleException conflict(String message) {
    return new ConsoleException(409, message);
  }

  /** Returns a failure for a server that cannot be reached or is not ready. */
  public static ConsoleException unavailable(String message) {
    return new ConsoleException(503, message);
  }

  /** Returns the HTTP status. */
  public int status() {
    return status;
  }

  @Override
  public String getMessage() {
    return String.valueOf(super.getMessage());
  }
}
