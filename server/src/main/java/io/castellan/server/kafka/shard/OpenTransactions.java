package io.castellan.server.kafka.shard;

import io.castellan.kafka.protocol.Bytes;
import java.nio.ByteBuffer;
import java.util.ArrayDeque;
import java.util.Collections;
import java.util.HashMap;
import java.util.Map;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * Buffers the records of open transactions by producer id. They are applied on a COMMIT marker and
 * discarded on an ABORT marker. Used by one thread at a time.
 *
 * <p>Of two records with the same key, the one with the higher offset wins, regardless of when the
 * other's transaction commits. Compaction keeps only that record, and the replayed state must not
 * depend on whether the log was compacted. Non-transactional records must therefore be reported
 * with {@link #onCounted}.
 */
final class OpenTransactions implements PendingRecords {

  /** The state of a key that open transactions have written. */
  private static final class Key {
    final Bytes name;

    /** The number of pending records with this key. */
    int pending;

    /** The offset of the latest pending record. */
    long pendingOffset = -1;

    /** The offset of the latest applied record. */
    long countedOffset = -1;

    Key(Bytes name) {
      this.name = name;
    }
  }

  private record Pending(long offset, Key key, byte @Nullable [] value, long timestampMs) {}

  private final Map<Long, ArrayDeque<Pending>> byProducer = new HashMap<>();

  /** The keys whose value an open transaction may still change. */
  private final Map<Bytes, Key> keys = new HashMap<>();

  /** Adds a transactional record. */
  void add(long producerId, long offset, CoordinatorRecord record, long timestampMs) {
    add(producerId, offset, Bytes.wrap(record.key()), record.value(), timestampMs);
  }

  /** Adds a transactional record, copying its key and value. */
  void add(
      long producerId, long offset, ByteBuffer key, @Nullable ByteBuffer value, long timestampMs) {
    add(producerId, offset, Bytes.copyOf(key), value == null ? null : copy(value), timestampMs);
  }

  private void add(
      long producerId, long offset, Bytes name, byte @Nullable [] value, long timestampMs) {
    Key key = keys.computeIfAbsent(name, Key::new);
    key.pending++;
    key.pendingOffset = offset;
    byProducer
        .computeIfAbsent(producerId, id -> new ArrayDeque<>())
        .add(new Pending(offset, key, value, timestampMs));
  }

  /**
   * Reports a non-transactional record, which supersedes earlier pending records with the same key.
   */
  void onCounted(long offset, Bytes name) {
    Key key = keys.get(name);
    if (key != null) {
      count(key, offset);
    }
  }

  private void count(Key key, long offset) {
    key.countedOffset = Math.max(key.countedOffset, offset);
    if (key.countedOffset >= key.pendingOffset) {
      keys.remove(key.name, key);
    }
  }

  @Override
  public Set<Bytes> keys() {
    return Collections.unmodifiableSet(keys.keySet());
  }

  /**
   * Completes a producer's transaction.
   *
   * @param markerOffset the offset of the marker; later records belong to the producer's next
   *     transaction
   * @param committed whether the transaction was committed
   * @param sink receives the committed records in order
   * @return the number of records passed to the sink
   */
  int end(long producerId, long markerOffset, boolean committed, RecordSink sink) {
    ArrayDeque<Pending> pending = byProducer.get(producerId);
    if (pending == null) {
      return 0;
    }
    int count = 0;
    while (!pending.isEmpty() && pending.element().offset < markerOffset) {
      Pending record = pending.remove();
      Key key = record.key;
      if (committed && record.offset > key.countedOffset) {
        count(key, record.offset);
        count++;
        sink.replay(
            record.offset,
            ByteBuffer.wrap(key.name.toByteArray()),
            record.value == null ? null : ByteBuffer.wrap(record.value),
            record.timestampMs);
      }
      if (--key.pending == 0) {
        keys.remove(key.name, key);
      }
    }
    if (pending.isEmpty()) {
      byProducer.remove(producerId);
    }
    return count;
  }

  /** Returns whether no transaction is open. */
  boolean isEmpty() {
    return byProducer.isEmpty();
  }

  private static byte[] copy(ByteBuffer bytes) {
    byte[] copy = new byte[bytes.remaining()];
    bytes.get(bytes.position(), copy);
    return copy;
  }
}
