package io.castellan.server.kafka.interbroker;

/**
 * Receives the outcome of an inter-broker request, once, on the client's event loop.
 *
 * @param <R> the response record
 */
public interface InterBrokerCallback<R extends Record> {
  /**
   * Handles the response.
   *
   * @param response the response; any record batches in it are valid only until this method
   *     returns, because their buffer is then released
   */
  void onResponse(R response);

  /**
   * Handles a failure. The request may still have been executed.
   *
   * @param reason a description for logs that names the other broker
   */
  void onFailure(String reason);

  /**
   * Handles a refused connection, which means that the other broker's process is down and the
   * request was not executed. Treated as any other failure by default.
   */
  default void onConnectionRefused(String reason) {
    onFailure(reason);
  }
}
