package io.castellan.server.net;

/**
 * User events that an {@link InboundBackpressureHandler} fires when the peer stops sending, each
 * once and in this order. TCP cannot distinguish a half-closed peer from one that is gone, so both
 * are treated alike. A peer that is gone resets the connection when a response reaches it.
 */
public enum InputShutdownEvent {
  /**
   * The peer will send nothing more. Requests that are deliberately delayed, such as long polls,
   * should complete now.
   */
  CLOSED,

  /** All input has been dispatched. Close the connection after the last response. */
  DRAINED
}
