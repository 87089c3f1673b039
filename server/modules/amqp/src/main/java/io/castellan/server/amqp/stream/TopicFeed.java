package io.castellan.server.amqp.stream;

import static java.util.concurrent.CompletableFuture.completedFuture;

import io.castellan.server.amqp.broker.AmqpBroker;
import io.castellan.server.amqp.broker.BrokerWorker;
import io.castellan.server.amqp.definition.Change;
import io.castellan.server.amqp.definition.Definition.Queue;
import io.castellan.server.amqp.definition.Definition.TopicLink;
import io.castellan.server.amqp.definition.QueueSettings;
import io.castellan.server.amqp.message.Message;
import io.castellan.server.amqp.queue.QueueStats;
import io.castellan.server.amqp.relay.Confirm;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.function.BooleanSupplier;
import java.util.stream.LongStream;
import org.jspecify.annotations.Nullable;

/**
 * Copies a topic's records into a classic or quorum queue, in rounds. The offsets are saved only
 * after the queue has confirmed a round, so a crash repeats messages and loses none. Owned by one
 * event loop.
 */
final class TopicFeed implements AutoCloseable {
  /** The feed pauses at this many ready messages. The rest waits in the topic, at no cost. */
  private static final int MAX_READY = 10_000;

  private static final long MAX_READY_BYTES = 64 << 20;
  private static final int ROUND_BYTES = 512 * 1024;
  private static final long PAUSE_MS = 100;

  private final BrokerWorker worker;
  private final AmqpBroker broker;
  private final Queue queue;
  private final TopicReader reader;

  /** The messages that the queue has rejected, and then one that it had no room for. */
  private final Deque<Message> waiting = new ArrayDeque<>();

  private @Nullable Message lastPolled;

  private TopicLink confirmed;
  private boolean working;
  private boolean saving;
  private boolean closed;

  TopicFeed(
      BrokerWorker worker,
      ReadAheadBudget readAhead,
      Queue queue,
      TopicLink link,
      BooleanSupplier permit) {
    this.worker = worker;
    this.broker = worker.broker();
    this.queue = queue;
    this.confirmed = link;
    boolean sameTopic = link.topicId().equals(broker.cluster().topicId(link.topic()));
    long[] offsets =
        sameTopic ? link.offsets().stream().mapToLong(Long::longValue).toArray() : new long[0];
    this.reader =
        new TopicReader(worker, readAhead, link.topic(), queue.name(), offsets, permit, this::next);
  }

  private void next() {
    if (!closed && !working && broker.blockedReason() == null && hasMessage()) {
      working = true;
      worker
          .queues(queue)
          .stats(queue, false)
          .whenComplete((stats, failure) -> {
            if (failure == null && !closed && broker.blockedReason() == null) {
              publish(take(stats));
            } else {
              finish(PAUSE_MS);
            }
          });
    } else if (!working) {
      advance();
      reader.pause();
    }
  }

  private boolean hasMessage() {
    Message polled = waiting.isEmpty() ? reader.poll() : null;
    if (polled != null) {
      lastPolled = polled;
      waiting.add(polled);
    }
    return !waiting.isEmpty();
  }

  /**
   * Notes the offsets below which the queue has confirmed every record. No message may be in
   * flight. The reader knows only its positions before and after the last record that it returned,
   * so the offsets stay as they are while an earlier record waits to be sent again.
   */
  private void advance() {
    if (waiting.isEmpty() || waiting.element().equals(lastPolled)) {
      long[] offsets = waiting.isEmpty() ? reader.positions() : reader.positionsBeforeLast();
      if (offsets.length > 0) {
        confirmed =
            confirmed.withOffsets(reader.topicId(), LongStream.of(offsets).boxed().toList());
      }
    }
  }

  /** Takes what fits below the queue's limits, so that the feed never makes it drop messages. */
  private List<Message> take(QueueStats stats) {
    QueueSettings settings = QueueSettings.of(broker.definitions(), queue);
    long room = Math.min(MAX_READY, Math.max(1, settings.maxLength())) - stats.ready();
    long roomBytes = Math.min(MAX_READY_BYTES, settings.maxBytes()) - stats.readyBytes();
    List<Message> round = new ArrayList<>();
    for (long bytes = 0; round.size() < room && bytes < ROUND_BYTES && hasMessage(); ) {
      roomBytes -= waiting.element().body().length;
      // An empty queue is offered even a message above its limit, which would never fit.
      if (roomBytes < 0 && stats.ready() + round.size() > 0) {
        break;
      }
      bytes += waiting.element().size();
      round.add(waiting.remove());
    }
    reader.pause();
    return round;
  }

  private void publish(List<Message> sent) {
    boolean[] stored = new boolean[sent.size()];
    Confirm all =
        new Confirm(ok -> {
          // Rejected messages go back first, in order, so that the offsets do not pass them.
          for (int i = sent.size() - 1; i >= 0; i--) {
            if (!stored[i]) {
              waiting.addFirst(sent.get(i));
            }
          }
          advance();
          finish(ok && !sent.isEmpty() ? 0 : PAUSE_MS);
        });
    for (int i = 0; i < sent.size(); i++) {
      int index = i;
      all.expect();
      Confirm one =
          new Confirm(ok -> {
            stored[index] = ok;
            all.done(ok);
          });
      worker.enqueue(List.of(queue), sent.get(i), one);
      one.done(true);
    }
    all.done(true);
  }

  private void finish(long pauseMs) {
    worker
        .loop()
        .schedule(
            () -> {
              working = false;
              next();
            },
            pauseMs,
            TimeUnit.MILLISECONDS);
  }

  void onMetadataChanged() {
    reader.onMetadataChanged();
  }

  /** Called periodically. */
  void tick() {
    reader.tick();
    if (!saving) {
      saving = true;
      save().whenCompleteAsync((changed, failure) -> saving = false, worker.loop());
    }
  }

  /** Stores the confirmed offsets, if they have changed. */
  CompletableFuture<?> save() {
    return confirmed.equals(broker.definitions().topicLink(queue.id()))
            || broker.definitions().isDeleted(queue.id())
        ? completedFuture(null)
        : broker.catalog().submit(new Change.Put(confirmed));
  }

  @Override
  public void close() {
    closed = true;
    reader.close();
  }
}
