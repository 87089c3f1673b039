package io.castellan.server;

/**
 * Thrown when the environment prevents startup, for example a port in use, an unusable directory or
 * an unreachable cluster. The message is a single line meant for the operator.
 */
public final class StartException extends Exception {
  private static final long serialVersionUID = 1L;

  StartException(Exception cause) {
    super(cause.getMessage(), cause);
  }
}
