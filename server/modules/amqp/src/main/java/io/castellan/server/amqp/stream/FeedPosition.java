package io.castellan.server.amqp.stream;

import static java.util.Objects.requireNonNullElse;

import io.castellan.amqp.protocol.FieldTable;
import io.castellan.amqp.protocol.FieldValue;
import io.castellan.server.amqp.broker.AmqpBroker;
import io.castellan.server.amqp.broker.BrokerWorker;
import io.castellan.server.amqp.broker.TopicBridge;
import io.castellan.server.amqp.definition.Definition.Queue;
import io.castellan.server.amqp.definition.Definition.TopicLink;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/**
 * Finds the offsets below which a fed queue has finished with every record. The feed's own offsets
 * are further, by the messages that wait in the queue or are not yet acknowledged.
 */
final class FeedPosition {
  private static final long TIMEOUT_MS = 30_000;

  private FeedPosition() {}

  /** See {@link TopicBridge#position}. */
  static CompletableFuture<List<Long>> find(BrokerWorker worker, Queue queue) {
    AmqpBroker broker = worker.broker();
    // The link comes first: a record below its offsets that the scan misses has left the queue.
    TopicLink link = broker.definitions().topicLink(queue.id());
    if (link == null || !link.topicId().equals(broker.cluster().topicId(link.topic()))) {
      return CompletableFuture.completedFuture(List.of());
    }
    List<Long> offsets = new ArrayList<>(link.offsets());
    return worker
        .relay()
        .scan(queue, message -> lower(offsets, message.headers()))
        .orTimeout(TIMEOUT_MS, TimeUnit.MILLISECONDS)
        .thenApply(done -> offsets);
  }

  /** A publisher can forge these headers, and so cause repeats, but no loss. */
  private static void lower(List<Long> offsets, FieldTable headers) {
    long offset = number(headers.get(RecordMapper.OFFSET), -1);
    long partition = number(headers.get(RecordMapper.PARTITION), 0);
    if (offset >= 0 && partition >= 0 && partition < offsets.size()) {
      offsets.set((int) partition, Math.min(offset, offsets.get((int) partition)));
    }
  }

  private static long number(@Nullable FieldValue value, long absent) {
    return value == null ? absent : requireNonNullElse(value.asLong(), absent);
  }
}
