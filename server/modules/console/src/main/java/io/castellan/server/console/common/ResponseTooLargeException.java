package io.castellan.server.console.common;

/** Thrown when a broker's response is larger than the console accepts. */
public final class ResponseTooLargeException extends ConsoleException {
  private static final long serialVersionUID = 1L;

  /**
   * Creates the exception, with HTTP status 502.
   *
   * @param broker the broker's address
   * @param request the name of the Kafka request
   */
  public ResponseTooLargeException(String broker, String request) {
    super(
        502,
        "The "
            + request
            + " response of the broker at "
            + broker
            + " is too large for the console. Use Kafka's command-line tools.");
  }
}
