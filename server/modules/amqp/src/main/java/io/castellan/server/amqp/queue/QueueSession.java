package io.castellan.server.amqp.queue;

import io.castellan.server.amqp.queue.MessageIndex.Entry;

/** A session, as the queues that it uses see it. */
public interface QueueSession {
  /** Returns whether the session takes a delivery now. If not, it wakes the consumer later. */
  boolean hasRoom(QueueConsumer consumer);

  /** Sends an {@link Event.Deliver}, for which it reads the message from the log. */
  void deliver(long to, Entry message, long ready);

  void send(Event event);
}
