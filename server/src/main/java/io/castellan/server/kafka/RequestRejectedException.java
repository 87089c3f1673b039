package io.castellan.server.kafka;

/** A request exceeds one of the {@link RequestLimits}. The message names the limit and a remedy. */
final class RequestRejectedException extends Exception {
  private static final long serialVersionUID = 1L;

  private final boolean retriable;

  RequestRejectedException(String message, boolean retriable) {
    super(message, null, false, false);
    this.retriable = retriable;
  }

  /** Whether the same request may succeed later, when others hold less memory. */
  boolean isRetriable() {
    return retriable;
  }
}
