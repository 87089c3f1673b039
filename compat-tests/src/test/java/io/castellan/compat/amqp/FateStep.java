package io.castellan.compat.amqp;

import java.util.Locale;
import java.util.Map;

/**
 * One step of {@link MessageFateTest}.
 *
 * @param message the message that it publishes, gets or settles, or ""
 * @param arguments those of a declaration, or a publish's {@code expiration} and the bytes of
 *     {@code padding} in its headers
 */
record FateStep(Kind kind, String queue, String message, Map<String, Object> arguments) {
  /** A TTL of at most this passes before the next step. Any other outlasts the test. */
  static final int BRIEF_MS = 10;

  /** The size of every body. */
  static final int BODY_BYTES = 4;

  /** Routes a dead letter to the queue that its key names, and to a witness. */
  static final String DEAD_LETTERS = "amq.topic";

  enum Kind {
    DECLARE,
    DECLARE_TRANSIENT,
    DECLARE_EXCLUSIVE,
    PUBLISH,
    GET,
    ACK,
    REJECT,
    REQUEUE,
    PURGE,
    DELETE,
    /** Deletes the queue without waiting for the dead letter of the message that it rejects. */
    REJECT_THEN_DELETE,
    /** Does the same with all unacknowledged messages. */
    REJECT_ALL_THEN_DELETE,
    /** Lets the queue expire, by a policy. */
    EXPIRE
  }

  FateStep(Kind kind, String queue, String message) {
    this(kind, queue, message, Map.of());
  }

  int number(String argument) {
    return (int) arguments.getOrDefault(argument, Integer.MAX_VALUE);
  }

  boolean has(String argument, String value) {
    return value.equals(arguments.get(argument));
  }

  @Override
  public String toString() {
    return kind.name().toLowerCase(Locale.ROOT)
        + " "
        + queue
        + (message.isEmpty() ? "" : " " + message)
        + (arguments.isEmpty() ? "" : " " + arguments);
  }
}
