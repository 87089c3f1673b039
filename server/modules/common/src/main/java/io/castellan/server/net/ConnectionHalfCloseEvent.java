package io.castellan.server.net;

/**
 * The Netty user events that an {@link InboundBackpressureHandler} fires when the peer stops
 * sending. {@link #CLOSED} and then {@link #DRAINED} are fired once. TCP cannot distinguish a
 * half-closed peer from a disconnected one, so both are treated alike; a disconnected peer resets
 * the connection when a response reaches it.
 */
public enum ConnectionHalfCloseEvent {
  /**
   * The peer's last TLS record may be a close_notify, and is not decrypted until the earlier
   * requests have their responses. They should complete as after {@link #CLOSED}.
   */
  SUSPECTED,

  /** Ends {@link #SUSPECTED}. If the record was a close_notify, {@link #CLOSED} follows. */
  RESUMED,

  /**
   * The peer will send nothing more. Requests that are deliberately delayed, such as long polls,
   * should complete now.
   */
  CLOSED,

  /**
   * The peer has stopped sending, and all of its requests have been dispatched. The connection
   * should close after the last response.
   */
  DRAINED
}
