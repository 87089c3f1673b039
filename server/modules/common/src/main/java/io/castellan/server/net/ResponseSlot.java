package io.castellan.server.net;

/**
 * The one-shot handle for responding to a request. Exactly one of its methods is called, once, on
 * any thread. A second call is ignored and its message is released, since the first response may
 * already have been sent.
 */
public interface ResponseSlot {

  /**
   * Sends a message that the connection's encoder can encode, and takes ownership of its buffers.
   */
  void send(Object message);

  /**
   * Completes the request without a response, as for Kafka's acks=0, so that later responses can be
   * sent.
   */
  void skip();

  /** Sends a response and closes the connection once it is written. */
  void sendAndClose(Object message);

  /** Closes the connection without a response, after the earlier responses are written. */
  void close();

  /** Receives the progress of one response, on the event loop. */
  interface SendObserver {
    /** The earlier responses are written, and this one is passed to the channel. */
    void onSending();

    /** The socket has taken the last byte. */
    void onSent();
  }

  /** Sets the observer of the response. Call before the request is handled. */
  default void observe(SendObserver observer) {}
}
