package io.castellan.server.amqp.definition;

import io.castellan.amqp.protocol.FieldTable;
import io.castellan.amqp.protocol.FieldValue;
import io.castellan.server.amqp.definition.Definition.Queue;
import java.util.Objects;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/** What a queue's type, arguments and policies amount to. An absent limit is {@link #NONE}. */
public record QueueSettings(
    QueueType type,
    boolean autoDelete,
    long expiresMs,
    long messageTtlMs,
    long maxLength,
    long maxBytes,
    Overflow overflow,
    @Nullable String deadLetterExchange,
    @Nullable String deadLetterKey,
    boolean deadLettersAtLeastOnce,
    int maxPriority,
    boolean singleActiveConsumer,
    long deliveryLimit,
    long consumerTimeoutMs) {
  public static final long NONE = Long.MAX_VALUE;

  /** Starts the name of a queue that belongs to a client's session. */
  public static final String SESSION_PREFIX = "mqtt-subscription-";

  private static final long SESSION_GRACE_MS = 60_000;
  private static final int DEFAULT_DELIVERY_LIMIT = 20;

  /** The settings of a queue whose definition has not arrived yet. */
  public static final QueueSettings DEFAULT = unlimited(QueueType.CLASSIC);

  /** What happens to a message beyond the length limit. */
  public enum Overflow {
    DROP_HEAD,
    REJECT_PUBLISH,
    REJECT_PUBLISH_DLX
  }

  public static QueueSettings unlimited(QueueType type) {
    return forwarding(type, null, null, false);
  }

  /** Returns the settings of a queue that only sends its dead letters on. */
  public static QueueSettings forwarding(
      QueueType type, @Nullable String exchange, @Nullable String key, boolean atLeastOnce) {
    return new QueueSettings(
        type,
        false,
        NONE,
        NONE,
        NONE,
        NONE,
        Overflow.DROP_HEAD,
        exchange,
        key,
        atLeastOnce,
        0,
        false,
        NONE,
        NONE);
  }

  public static QueueSettings of(Definitions definitions, Queue queue) {
    FieldTable policy = Policies.effective(definitions, queue);
    Function<String, @Nullable FieldValue> values = key -> Policies.resolve(queue, policy, key);
    boolean quorum = queue.type() == QueueType.QUORUM;
    Overflow overflow =
        switch (String.valueOf(text(values.apply("overflow")))) {
          case "reject-publish" -> Overflow.REJECT_PUBLISH;
          case "reject-publish-dlx" -> quorum ? Overflow.DROP_HEAD : Overflow.REJECT_PUBLISH_DLX;
          default -> Overflow.DROP_HEAD;
        };
    FieldValue single = queue.arguments().get("x-single-active-consumer");
    return new QueueSettings(
        queue.type(),
        queue.autoDelete(),
        expiresMs(queue, limit(values.apply("expires"), NONE)),
        limit(values.apply("message-ttl"), NONE),
        limit(values.apply("max-length"), NONE),
        limit(values.apply("max-length-bytes"), NONE),
        overflow,
        text(values.apply("dead-letter-exchange")),
        text(values.apply("dead-letter-routing-key")),
        quorum
            && overflow == Overflow.REJECT_PUBLISH
            && "at-least-once".equals(text(values.apply("dead-letter-strategy"))),
        quorum ? 1 : (int) Math.min(255, limit(queue.arguments().get("x-max-priority"), 0)),
        single != null && Objects.equals(single.asBoolean(), true),
        quorum ? limit(values.apply("delivery-limit"), DEFAULT_DELIVERY_LIMIT) : NONE,
        limit(values.apply("consumer-timeout"), NONE));
  }

  /**
   * A session deletes its queues when it expires. Their own timers start earlier, with the end of
   * the consumer, and must not take a queue from a client that resumes the session in time.
   */
  private static long expiresMs(Queue queue, long limitMs) {
    boolean followsSession =
        queue.name().startsWith(SESSION_PREFIX)
            && limitMs != NONE
            && limitMs == limit(queue.arguments().get("x-expires"), NONE);
    return followsSession ? limitMs + SESSION_GRACE_MS : limitMs;
  }

  private static long limit(@Nullable FieldValue value, long absent) {
    Long number = value == null ? null : value.asLong();
    return number == null ? absent : number < 0 ? NONE : number;
  }

  private static @Nullable String text(@Nullable FieldValue value) {
    return value == null ? null : value.asString();
  }
}
