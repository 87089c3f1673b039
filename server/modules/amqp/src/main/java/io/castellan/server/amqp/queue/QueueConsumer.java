package io.castellan.server.amqp.queue;

import io.castellan.server.amqp.message.MessageMemory;

/** A consumer, as its queue sees it. */
public final class QueueConsumer {
  /** The bytes that may be on their way to a consumer's socket, besides one message. */
  public static final int WINDOW_BYTES = MessageMemory.LARGE_BYTES;

  final QueueState queue;
  final QueueSession client;
  final long id;
  final int prefetch;
  final int priority;
  final boolean exclusive;
  boolean needsPermits;
  int permits;

  /** Whether the session knows that there is a message for which this consumer needs a permit. */
  boolean wantsPermit;

  long credit = WINDOW_BYTES;
  int unacked;

  /** Its place in the round robin, or 0 while it is not available. */
  long turn;

  boolean cancelled;

  /** Whether it was cancelled because its channel has closed. */
  boolean closing;

  QueueConsumer(QueueState queue, QueueSession client, Op.Consume options, int prefetch) {
    this.queue = queue;
    this.client = client;
    this.id = options.consumer();
    this.prefetch = prefetch;
    this.priority = options.priority();
    this.exclusive = options.exclusive();
    this.needsPermits = options.needsPermits();
  }

  public QueueState queue() {
    return queue;
  }

  public int unacked() {
    return unacked;
  }

  boolean isAvailable() {
    return !cancelled
        && credit > 0
        && (prefetch == 0 || unacked < prefetch)
        && (!needsPermits || permits > 0 || !wantsPermit);
  }
}
