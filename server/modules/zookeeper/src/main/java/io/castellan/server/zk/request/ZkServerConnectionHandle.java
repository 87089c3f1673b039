package io.castellan.server.zk.request;

/** A client connection as seen from the ensemble lane. All methods may be called on that lane. */
public interface ZkServerConnectionHandle {
  /** Sends a watch event after all responses that have already completed. */
  void push(ZkOutgoingFrame event);

  /** Closes the connection without waiting for unsent responses. */
  void close();
}
