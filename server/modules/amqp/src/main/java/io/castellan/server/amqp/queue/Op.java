package io.castellan.server.amqp.queue;

import io.castellan.server.amqp.message.Message;
import io.castellan.server.amqp.wire.Tagged;
import io.castellan.server.amqp.wire.WireId;
import java.util.List;

/** What a session asks of the owner of its queues. Consumers are numbered by their session. */
public sealed interface Op {
  @WireId("Publish")
  record Publish(List<Long> queues, Message message) implements Op {}

  /** Tells the owner that the session has passed on this many bytes of deliveries. */
  @WireId("Window")
  record Window(int bytes) implements Op {}

  /** An operation on one queue. */
  sealed interface OnQueue extends Op {
    long queue();
  }

  /**
   * Adds a consumer.
   *
   * @param prefetch 0 for no limit
   * @param needsPermits whether it needs a {@link Permit} for its deliveries, because it shares a
   *     prefetch limit with consumers of other queues
   */
  @WireId("Consume")
  record Consume(
      long queue,
      long consumer,
      int prefetch,
      int priority,
      boolean exclusive,
      boolean needsPermits)
      implements OnQueue {}

  /**
   * Removes a consumer.
   *
   * @param closing whether its channel has closed, so that all it holds is about to be requeued
   */
  @WireId("Cancel")
  record Cancel(long queue, long consumer, @Tagged(1) boolean closing) implements OnQueue {}

  /** Tells the owner that a consumer's socket has taken this many bytes of deliveries. */
  @WireId("Credit")
  record Credit(long queue, long consumer, int bytes) implements OnQueue {}

  @WireId("Meter")
  record RequirePermits(long queue, long consumer, boolean needsPermits) implements OnQueue {}

  /** Lets a consumer that needs permits have up to this many of the messages that are ready now. */
  @WireId("Permit")
  record Permit(long queue, long consumer, int count) implements OnQueue {}

  @WireId("Settle")
  record Settle(long queue, long id, Outcome outcome) implements OnQueue {}

  /** Tells a new owner which messages a consumer, or else the session, got from an earlier one. */
  @WireId("Claim")
  record Claim(long queue, long consumer, List<Long> ids) implements OnQueue {}

  @WireId("Get")
  record Get(long queue) implements OnQueue {}

  @WireId("Peek")
  record Peek(long queue, int count) implements OnQueue {}

  /** Peeks at the messages from an id on, ready or not, until they fill a page. */
  @WireId("Scan")
  record Scan(long queue, long fromId) implements OnQueue {
    public static final int PAGE_BYTES = 1 << 20;
  }

  @WireId("Purge")
  record Purge(long queue) implements OnQueue {}

  @WireId("Delete")
  record Delete(long queue, boolean ifUnused, boolean ifEmpty) implements OnQueue {}

  /** Asks for the counts. A use restarts the time after which an unused queue expires. */
  @WireId("Count")
  record Count(long queue, boolean isUse) implements OnQueue {}
}
