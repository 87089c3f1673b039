package io.castellan.server.amqp.queue;

import io.castellan.server.amqp.definition.QueueSettings;
import io.castellan.server.amqp.definition.QueueType;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.TreeSet;
import org.jspecify.annotations.Nullable;

/** The consumers of a queue, and whose turn it is. */
final class Consumers {
  private record Key(QueueSession client, long id) {}

  private final Map<Key, QueueConsumer> all = new LinkedHashMap<>();

  /**
   * The consumers that wait for a message, by priority and then round robin. A consumer is in this
   * set exactly while its turn is not 0. The turn is a sort key, so it changes only outside the
   * set.
   */
  private final TreeSet<QueueConsumer> available =
      new TreeSet<>((a, b) ->
          a.priority != b.priority
              ? Integer.compare(b.priority, a.priority)
              : Long.compare(a.turn, b.turn));

  private long lastTurn;

  /** The single active consumer, if the queue has that option. */
  private @Nullable QueueConsumer active;

  /** Takes over from the active consumer once that has settled everything. */
  private @Nullable QueueConsumer successor;

  int size() {
    return all.size();
  }

  List<QueueConsumer> list() {
    return List.copyOf(all.values());
  }

  @Nullable QueueConsumer find(QueueSession client, long id) {
    return all.get(new Key(client, id));
  }

  long activeId() {
    return active == null ? 0 : active.id;
  }

  boolean hasExclusive() {
    return all.size() == 1 && all.values().iterator().next().exclusive;
  }

  void add(QueueConsumer consumer, QueueSettings settings) {
    all.put(new Key(consumer.client, consumer.id), consumer);
    elect(settings);
    offer(consumer);
  }

  void remove(QueueConsumer consumer, QueueSettings settings) {
    all.remove(new Key(consumer.client, consumer.id));
    consumer.cancelled = true;
    withdraw(consumer);
    elect(settings);
  }

  /** Keeps a consumer that holds messages from an earlier owner active. */
  void resume(QueueConsumer consumer, QueueSettings settings) {
    if (active != null) {
      activate(consumer);
      elect(settings);
    }
  }

  private void elect(QueueSettings settings) {
    if (!settings.singleActiveConsumer()) {
      return;
    }
    QueueConsumer best = active == null || active.cancelled ? null : active;
    // In a classic queue, a higher priority decides the succession but displaces nobody.
    boolean byPriority = best == null || settings.type() == QueueType.QUORUM;
    for (QueueConsumer candidate : all.values()) {
      if (best == null || (byPriority && candidate.priority > best.priority)) {
        best = candidate;
      }
    }
    // The successor must not get later messages before those of a closed channel are back.
    if (active != null
        && (!active.cancelled || active.closing)
        && active.unacked > 0
        && !active.equals(best)) {
      successor = best;
      withdraw(active);
    } else {
      activate(best);
    }
  }

  private void activate(@Nullable QueueConsumer consumer) {
    if (active != null) {
      withdraw(active);
    }
    active = consumer;
    successor = null;
    if (consumer != null) {
      offer(consumer);
    }
  }

  /** Lets a consumer wait for its turn, if it can take a message. */
  void offer(QueueConsumer consumer) {
    if (active != null && successor != null) {
      if (active.unacked == 0) {
        activate(successor);
      }
    } else if (consumer.turn == 0
        && consumer.isAvailable()
        && (active == null || active.equals(consumer))) {
      consumer.turn = ++lastTurn;
      available.add(consumer);
    }
  }

  private void withdraw(QueueConsumer consumer) {
    if (consumer.turn != 0) {
      available.remove(consumer);
      consumer.turn = 0;
    }
  }

  /** Returns the consumer for a ready message, or null. It must be offered again afterwards. */
  @Nullable QueueConsumer next() {
    for (QueueConsumer next = available.pollFirst(); next != null; next = available.pollFirst()) {
      next.turn = 0;
      if (!next.isAvailable()) {
        continue;
      }
      if (next.needsPermits && next.permits == 0) {
        next.wantsPermit = true;
        next.client.send(new Event.PermitWanted(next.id));
      } else if (next.client.hasRoom(next)) {
        return next;
      }
    }
    return null;
  }
}
