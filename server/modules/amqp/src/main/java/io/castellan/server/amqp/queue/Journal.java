package io.castellan.server.amqp.queue;

import io.castellan.server.amqp.message.DeathReason;
import io.castellan.server.amqp.queue.MessageIndex.Entry;

/** Receives the changes to a queue's messages that a later owner must repeat. */
public interface Journal {
  void removed(long queue, Entry message);

  void delivered(long queue, long id);

  void returned(long queue, long id, int returns);

  void died(long queue, Entry message, DeathReason death);
}
