package io.castellan.server.kafka.network;

/**
 * Thrown when a request exceeds one of the {@link KafkaResourceLimits}. The message names the limit
 * and a remedy.
 */
final class RequestLimitExceededException extends Exception {
  private static final long serialVersionUID = 1L;

  private final boolean retriable;

  RequestLimitExceededException(String message, boolean retriable) {
    super(message, null, false, false);
    this.retriable = retriable;
  }

  /**
   * Returns whether the same request may succeed later, once other requests have released memory.
   */
  boolean isRetriable() {
    return retriable;
  }
}
