package io.castellan.server.kafka.raft.core;

/** Thrown when this node cannot stay in the quorum. The message tells the operator what to do. */
public final class QuorumException extends RuntimeException {
  private static final long serialVersionUID = 1L;

  public QuorumException(String message) {
    super(message);
  }
}
