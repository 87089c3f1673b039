package io.castellan.server.kafkaclient;

/**
 * Receives the outcome of a request to a broker, once, on the client's event loop.
 *
 * @param <R> the response record
 */
public interface BrokerResponseCallback<R extends Record> {
  /**
   * Handles the response.
   *
   * @param response the response; any record batches in it are valid only until this method
   *     returns, because their buffer is then released
   */
  void onResponse(R response);

  /**
   * Called if the request got no response. The broker may still have executed it.
   *
   * @param reason a log message that describes the failure and names the broker
   */
  void onFailure(String reason);

  /**
   * Handles a refused connection, which means that the broker's process is down and the request was
   * not executed. Treated as any other failure by default.
   */
  default void onConnectionRefused(String reason) {
    onFailure(reason);
  }

  /**
   * Handles a broker's rejection of the SASL credentials. The request was not executed. Treated as
   * any other failure by default.
   */
  default void onAuthenticationFailure(String reason) {
    onFailure(reason);
  }

  /**
   * Handles a request that cannot be encoded, for example because a string is too long. It was not
   * sent. Treated as any other failure by default.
   */
  default void onInvalidRequest(String reason) {
    onFailure(reason);
  }

  /**
   * Handles a response that exceeds {@link BrokerClientConfig#maxResponseBytes}. Treated as any
   * other failure by default.
   */
  default void onResponseTooLarge(String reason) {
    onFailure(reason);
  }
}
