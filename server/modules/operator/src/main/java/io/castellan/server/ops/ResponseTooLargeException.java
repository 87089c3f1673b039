package io.castellan.server.ops;

/** Thrown when a broker's response is larger than the client accepts. */
public final class ResponseTooLargeException extends OperationException {
  private static final long serialVersionUID = 1L;

  /** Creates the exception, with HTTP status 502, from a sentence that names the response. */
  public ResponseTooLargeException(String problem) {
    super(502, problem + " Use Kafka's command-line tools.");
  }
}
