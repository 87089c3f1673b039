package io.castellan.server.kafka.log.producer;

import io.castellan.kafka.protocol.record.RecordBatch;
import io.castellan.server.kafka.log.producer.ProducerStateEntry.BatchMetadata;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/**
 * The last batches that producers sent to the previous leader. Owned by the partition's lane.
 *
 * <p>The Java producer limits its requests in flight for each broker, not for each partition. So
 * while the old leader has yet to respond to five batches, the producer can send further ones to
 * the new leader. These displace the five from its {@link ProducerStateEntry}, and their retries
 * would be out of order until they time out. Apache Kafka rarely gets there, because it appends a
 * connection's next request only after its response to the previous one.
 */
final class InheritedBatches {
  /** Five times the default of {@code delivery.timeout.ms}. */
  private static final long KEEP_MS = TimeUnit.MINUTES.toMillis(10);

  private static final int MAX_PRODUCERS = 1_000;

  private record Inherited(short producerEpoch, List<BatchMetadata> batches) {}

  private final Map<Long, Inherited> byProducer = new HashMap<>();
  private int leaderEpoch = -1;
  private long startOffset;
  private long startMs;

  /** Call before a client's batch is appended at {@code offset}. */
  void beforeAppend(@Nullable ProducerStateEntry producer, int epoch, long offset, long nowMs) {
    if (epoch != leaderEpoch) {
      leaderEpoch = epoch;
      startOffset = offset;
      startMs = nowMs;
      byProducer.clear();
    }
    BatchMetadata last = producer == null ? null : producer.lastBatch();
    if (producer != null
        && last != null
        && last.lastOffset() < startOffset
        && nowMs - startMs < KEEP_MS
        && byProducer.size() < MAX_PRODUCERS) {
      byProducer.put(producer.producerId, new Inherited(producer.epoch, producer.batches()));
    }
  }

  /** Returns the inherited batch that a batch of this producer repeats, or null. */
  @Nullable BatchMetadata findDuplicate(ProducerStateEntry producer, RecordBatch batch) {
    Inherited inherited = byProducer.isEmpty() ? null : byProducer.get(producer.producerId);
    BatchMetadata last = producer.lastBatch();
    if (inherited == null
        || last == null
        || inherited.producerEpoch != producer.epoch
        || batch.producerEpoch() != producer.epoch
        // Sequence numbers wrap, after which a new batch could match an old one.
        || last.lastOffset() - startOffset > Integer.MAX_VALUE / 2) {
      return null;
    }
    return inherited.batches.stream()
        .filter(old -> old.hasSequences(batch.baseSequence(), batch.lastSequence()))
        .findFirst()
        .orElse(null);
  }

  int size() {
    return byProducer.size();
  }

  void remove(long producerId) {
    byProducer.remove(producerId);
  }

  void expire(long nowMs) {
    if (nowMs - startMs >= KEEP_MS) {
      byProducer.clear();
    }
  }

  void clear() {
    byProducer.clear();
    leaderEpoch = -1;
  }
}
