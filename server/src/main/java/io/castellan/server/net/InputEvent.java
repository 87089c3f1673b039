package io.castellan.server.net;

/**
 * User events that a {@link RequestGate} fires when the peer stops sending: each once, in this
 * order. TCP does not tell a peer that has half-closed from one that is gone, so both are treated
 * alike. A peer that is gone resets the connection when a response reaches it.
 */
public enum InputEvent {
  /** The peer sends nothing more. Requests that wait voluntarily should complete now. */
  CLOSED,

  /** All input has been dispatched. Close the connection after the last response. */
  DRAINED
}
