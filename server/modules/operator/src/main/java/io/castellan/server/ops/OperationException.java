package io.castellan.server.ops;

/**
 * A failure that the console or a command reports to its user. The message is one or two sentences
 * that name the cause and the remedy.
 */
public sealed class OperationException extends RuntimeException
    permits AmqpLoginException, ResponseTooLargeException {
  private static final long serialVersionUID = 1L;

  private final int status;

  /** Creates a failure. An HTTP status classifies it, also for commands. */
  public OperationException(int status, String message) {
    super(message, null, false, false);
    this.status = status;
  }

  /** Returns a failure for invalid input. */
  public static OperationException badRequest(String message) {
    return new OperationException(400, message);
  }

  /** Returns an HTTP 401 exception, for missing or wrong credentials. */
  public static OperationException unauthenticated(String message) {
    return new OperationException(401, message);
  }

  /** Returns an HTTP 403 exception, for an operation that the user is not allowed to perform. */
  public static OperationException forbidden(String message) {
    return new OperationException(403, message);
  }

  /** Returns an HTTP 404 exception, for a resource that does not exist. */
  public static OperationException notFound(String message) {
    return new OperationException(404, message);
  }

  /**
   * Returns an HTTP 409 exception, for a change that the current state of the cluster does not
   * allow.
   */
  public static OperationException conflict(String message) {
    return new OperationException(409, message);
  }

  /** Returns a failure for a server that cannot be reached or is not ready. */
  public static OperationException unavailable(String message) {
    return new OperationException(503, message);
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
