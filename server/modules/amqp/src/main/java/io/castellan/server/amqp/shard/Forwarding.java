package io.castellan.server.amqp.shard;

import io.castellan.server.amqp.definition.Definition.Queue;
import io.castellan.server.amqp.definition.QueueSettings;
import io.castellan.server.amqp.message.DeathReason;
import io.castellan.server.amqp.message.Message;
import java.util.Map;
import java.util.concurrent.atomic.AtomicBoolean;
import org.jspecify.annotations.Nullable;

/**
 * A message on its way from one queue to others: a dead letter, a delayed message that is due, or
 * an orphan.
 *
 * @param from its queue, or for an orphan the queue that it goes to
 * @param death null unless it is a dead letter
 * @param nextOfferMs by queue, when it may get the message again after an earlier attempt, or
 *     {@link #STORED_THERE}. The host adds to them
 * @param deferring shared by a queue's messages, and set by the host when it defers one. It then
 *     defers the later ones too, so that they keep their order
 */
public record Forwarding(
    Queue from,
    QueueSettings settings,
    Message message,
    @Nullable DeathReason death,
    boolean orphan,
    Map<Long, Long> nextOfferMs,
    AtomicBoolean deferring) {
  /** A target that has not confirmed a message for this long is stalled. */
  public static final long STALL_MS = 1000;

  /** The time of the next offer to a queue that has the message. */
  public static final long STORED_THERE = Long.MAX_VALUE;

  public enum Result {
    STORED,
    /** A queue has refused it. */
    REFUSED,
    /** Its exchange is missing, or routes it to no queue. */
    UNROUTABLE,
    /** It was not sent, because a target is stalled. */
    DEFERRED
  }
}
