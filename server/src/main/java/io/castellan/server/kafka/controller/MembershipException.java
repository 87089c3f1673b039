package io.castellan.server.kafka.controller;

/** Thrown when the broker cannot join its cluster. The message is a single line with the reason. */
public final class MembershipException extends RuntimeException {
  private static final long serialVersionUID = 1L;

  public MembershipException(String message) {
    super(message);
  }
}
