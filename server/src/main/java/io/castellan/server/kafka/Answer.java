package io.castellan.server.kafka;

/**
 * The one answer to one request. Exactly one of its methods is called, once, on any thread; a later
 * call is ignored, and releases what the response holds.
 *
 * <p>Completing the answer releases the request's frame.
 *
 * @param <R> the response record
 */
public interface Answer<R extends Record> {

  /** Answer; buffers and file regions in the response become the connection's. */
  void send(R response);

  /** Answer, and close the connection once the answer is written. */
  void sendAndClose(R response);

  /** There is no answer to this request: a produce request with acks=0. */
  void none();

  /**
   * Close the connection instead of answering, after the answers before this one.
   *
   * @param why for the log line
   */
  void close(String why);

  /**
   * Rejects a request that exceeds one of the {@link RequestLimits}: with an error where the
   * response has one for the whole request, else by closing the connection.
   *
   * @param why names the limit and a remedy
   */
  default void reject(String why) {
    close(why);
  }
}
