package io.castellan.server.amqp.shard;

import io.castellan.server.amqp.definition.Definition.Queue;
import io.castellan.server.amqp.definition.QueueSettings;
import io.castellan.server.amqp.definition.QueueType;
import io.castellan.server.amqp.queue.QueueState;
import java.util.HashMap;
import java.util.HashSet;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Keeps the dead letters of expired and deleted queues moving. Their names are free meanwhile.
 *
 * <p>Invariant: a queue's {@link QueueEnd} is committed before its leader has the definition
 * deleted, and stays in the log until the last dead letter has left. So any later leader can go on
 * from the log alone. Owned by the shard's lane.
 */
final class EndedQueues {
  private static final Logger log = LoggerFactory.getLogger(EndedQueues.class);

  private final int epoch;
  private final int previousEpoch;
  private final ShardStore store;
  private final Block.Writer writer;
  private final ShardLeader leader;

  /** The queues that forward dead letters without a definition. */
  private final Map<Long, QueueState> draining = new HashMap<>();

  private final Set<Long> warned = new HashSet<>();

  EndedQueues(int epoch, ShardStore store, Block.Writer writer, ShardLeader leader) {
    this.epoch = epoch;
    this.previousEpoch = store.lastEpoch();
    this.store = store;
    this.writer = writer;
    this.leader = leader;
  }

  void onEnded(QueueState queue) {
    QueueSettings settings = queue.settings();
    Queue definition = queue.definition();
    write(
        queue.id(),
        new QueueEnd(
            epoch,
            definition.vhost(),
            definition.name(),
            settings.deadLetterExchange(),
            settings.deadLetterKey(),
            settings.deadLettersAtLeastOnce()));
  }

  private void write(long id, @Nullable QueueEnd end) {
    store.ended(id, end);
    writer.ended(id, end);
  }

  /** Ends a queue again that the last leader has ended, and whose definition is still there. */
  void onOpened(QueueState queue) {
    QueueEnd end = store.end(queue.id());
    Queue definition = queue.definition();
    if (end == null) {
      return;
    }
    // Invariant: an ended queue confirms no declaration. The last leader's deletion may still be on
    // its way, and would take the new messages with it. Each leader repeats the entry in its first
    // block, so one from an earlier epoch shows that an older release has served the queue since.
    if (end.epoch() == previousEpoch
        && end.vhost().equals(definition.vhost())
        && end.name().equals(definition.name())) {
      queue.drain(end.exchange(), end.routingKey(), end.atLeastOnce());
      leader.delete(queue);
    } else {
      write(queue.id(), null);
    }
  }

  /**
   * Takes over a draining queue whose definition is gone, with the dead letters that it has in
   * flight.
   */
  void adopt(QueueState queue) {
    draining.put(queue.id(), queue);
  }

  /**
   * Forwards the dead letters of a queue without a definition, if it has ended. Returns whether any
   * are left.
   */
  boolean drain(long id) {
    QueueEnd end = store.end(id);
    // A queue with other messages was in service again, under a release that skips the entry.
    if (end == null || store.count(id) == 0 || store.count(id) > store.backlog(id).deadCount()) {
      return false;
    } else if (!draining.containsKey(id)) {
      QueueState queue = leader.openUndefined(id, end.vhost(), end.name(), QueueType.CLASSIC);
      queue.drain(end.exchange(), end.routingKey(), end.atLeastOnce());
      adopt(queue);
      leader.advance(queue);
    }
    return true;
  }

  /** Names the queues whose dead letters are stuck, since no list shows them. */
  void warnOfStalls() {
    for (QueueState queue : draining.values()) {
      if (queue.isStalled() && warned.add(queue.id())) {
        log.warn(
            "The dead letters of an expired or deleted queue wait for a target that is full or unavailable. Make room there, or delete the target to drop them vhost={} queue={} messages={} exchange={} routingKey={}",
            queue.definition().vhost(),
            queue.definition().name(),
            store.count(queue.id()),
            queue.settings().deadLetterExchange(),
            queue.settings().deadLetterKey());
      }
    }
  }

  boolean isAnyDrained() {
    return draining.values().stream().anyMatch(queue -> !queue.isDraining());
  }

  void stop(long id) {
    warned.remove(id);
    Optional.ofNullable(draining.remove(id)).ifPresent(leader::release);
  }
}
