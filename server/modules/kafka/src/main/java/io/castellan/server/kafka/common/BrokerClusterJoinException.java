package io.castellan.server.kafka.common;

/** Thrown when the broker cannot join its cluster. The message is a single line with the reason. */
public final class BrokerClusterJoinException extends RuntimeException {
  private static final long serialVersionUID = 1L;

  public BrokerClusterJoinException(String message) {
    super(message);
  }
}
