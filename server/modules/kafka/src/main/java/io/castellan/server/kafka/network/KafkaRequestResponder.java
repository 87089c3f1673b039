package io.castellan.server.kafka.network;

/**
 * Completes one Kafka request. Call exactly one method, once, from any thread. Later calls are
 * ignored and release the buffers of their response.
 *
 * <p>Completing the request releases its frame.
 *
 * @param <R> the response record
 */
public interface KafkaRequestResponder<R extends Record> {

  /** Sends the response. The connection takes ownership of its buffers and file regions. */
  void send(R response);

  /** Sends the response and closes the connection once it is written. */
  void sendAndClose(R response);

  /** Completes the request without a response, as for a Produce request with acks=0. */
  void sendNoResponse();

  /**
   * Closes the connection without a response, after earlier responses have been sent.
   *
   * @param reason the reason to log
   */
  void close(String reason);

  /**
   * Rejects a request that exceeds one of the {@link KafkaResourceLimits}. Sends an error if the
   * response has a top-level error code, and otherwise closes the connection.
   *
   * @param reason names the limit and a remedy
   */
  default void reject(String reason) {
    close(reason);
  }
}
