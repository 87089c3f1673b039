package io.castellan.server.ops;

import io.castellan.server.failure.OperationException;

/** Says that the AMQP credentials are missing or wrong. The user's Kafka login stays valid. */
public final class AmqpLoginException extends OperationException {
  private static final long serialVersionUID = 1L;

  public AmqpLoginException(String message) {
    super(Kind.UNAUTHENTICATED, message);
  }
}
