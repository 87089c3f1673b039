package io.castellan.server.kafka.coordinator;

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
 * <p>If two records have the same key, the one with the higher offset wins, whatever the order in
 * which their transactions commit. This matches log compaction, so a replay gives the same state
 * before and after compaction. A non-transactional record can supersede a buffered one, so it must
 * be reported with {@link #onApplied}.
 */
final class PendingTransactionalRecords implements OpenTxnKeys {

  /**
   * The bookkeeping for one record key that an open transaction has written. It determines whether
   * a transactional record is still the latest for that key when it commits.
   */
  private static final class KeyState {
    final Bytes keyBytes;

    /** The number of records with this key that belong to open transactions. */
    int pending;

    /** The offset of the latest record with this key that belongs to an open transaction. */
    long pendingOffset = -1;

    /**
     * The offset of the latest record with this key that has been applied to the coordinator's
     * state.
     */
    long appliedOffset = -1;

    KeyState(Bytes keyBytes) {
      this.keyBytes = keyBytes;
    }
  }

  private record PendingRecord(
      long offset, KeyState key, byte @Nullable [] value, long timestampMs) {}

  private final Map<Long, ArrayDeque<PendingRecord>> byProducer = new HashMap<>();

  /**
   * The record keys that open transactions have written. Their values may still change when those
   * transactions commit.
   */
  private final Map<Bytes, KeyState> keys = new HashMap<>();

  private long heapBytes;

  /** Buffers a record of an open transaction. */
  void add(long producerId, long offset, CoordinatorRecord record, long timestampMs) {
    add(producerId, offset, Bytes.wrap(record.key()), record.value(), timestampMs);
  }

  /** Adds a transactional record, copying its key and value. */
  void add(
      long producerId, long offset, ByteBuffer key, @Nullable ByteBuffer value, long timestampMs) {
    add(producerId, offset, Bytes.copyOf(key), value == null ? null : copy(value), timestampMs);
  }

  private void add(
      long producerId, long offset, Bytes keyBytes, byte @Nullable [] value, long timestampMs) {
    KeyState key = keys.computeIfAbsent(keyBytes, KeyState::new);
    key.pending++;
    heapBytes += CoordinatorRecord.pendingBytes(keyBytes.size(), value);
    key.pendingOffset = offset;
    byProducer
        .computeIfAbsent(producerId, id -> new ArrayDeque<>())
        .add(new PendingRecord(offset, key, value, timestampMs));
  }

  /**
   * Notes that a non-transactional record was applied. It supersedes earlier records with the same
   * key in open transactions.
   */
  void onApplied(long offset, Bytes keyBytes) {
    KeyState key = keys.get(keyBytes);
    if (key != null) {
      markApplied(key, offset);
    }
  }

  private void markApplied(KeyState key, long offset) {
    key.appliedOffset = Math.max(key.appliedOffset, offset);
    if (key.appliedOffset >= key.pendingOffset) {
      keys.remove(key.keyBytes, key);
    }
  }

  @Override
  public long heapBytes() {
    return heapBytes;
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
  int completeTransaction(
      long producerId, long markerOffset, boolean committed, ReplayListener sink) {
    ArrayDeque<PendingRecord> pending = byProducer.get(producerId);
    if (pending == null) {
      return 0;
    }
    int count = 0;
    while (!pending.isEmpty() && pending.element().offset < markerOffset) {
      PendingRecord record = pending.remove();
      KeyState key = record.key;
      heapBytes -= CoordinatorRecord.pendingBytes(key.keyBytes.size(), record.value);
      if (committed && record.offset > key.appliedOffset) {
        markApplied(key, record.offset);
        count++;
        sink.replay(
            record.offset,
            ByteBuffer.wrap(key.keyBytes.toByteArray()),
            record.value == null ? null : ByteBuffer.wrap(record.value),
            record.timestampMs);
      }
      if (--key.pending == 0) {
        keys.remove(key.keyBytes, key);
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
