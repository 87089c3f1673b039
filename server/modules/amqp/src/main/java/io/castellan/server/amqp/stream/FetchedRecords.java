package io.castellan.server.amqp.stream;

import io.castellan.kafka.protocol.ErrorCode;
import io.castellan.kafka.protocol.message.Fetch.Response.AbortedTransaction;
import io.castellan.kafka.protocol.record.ControlRecord;
import io.castellan.kafka.protocol.record.EntryReader;
import io.castellan.kafka.protocol.record.InvalidRecordException;
import io.castellan.kafka.protocol.record.Record;
import io.castellan.kafka.protocol.record.RecordBatch;
import io.castellan.kafka.protocol.record.Records;
import io.castellan.server.kafkaclient.TopicCalls;
import java.util.ArrayDeque;
import java.util.Comparator;
import java.util.Deque;
import java.util.HashSet;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * A partition's part of a Fetch response. It decompresses a record at a time, and leaves out
 * control batches and aborted transactions. Not thread-safe.
 */
final class FetchedRecords implements AutoCloseable {
  final int partition;
  final ErrorCode error;
  final int sizeInBytes;

  private final Records batches;
  private final int maxRecordBytes;
  private final Deque<AbortedTransaction> aborted = new ArrayDeque<>();
  private final Set<Long> abortedProducers = new HashSet<>();
  private @Nullable EntryReader reader;
  private boolean inBatch;
  private long nextOffset = -1;

  FetchedRecords(TopicCalls.Fetched data, int maxRecordBytes) {
    this.partition = data.partition();
    this.error = data.error();
    this.sizeInBytes = data.batches().readableBytes();
    this.batches = new Records().wrap(data.batches());
    this.maxRecordBytes = maxRecordBytes;
    data.aborted().stream()
        .sorted(Comparator.comparingLong(AbortedTransaction::firstOffset))
        .forEach(aborted::add);
  }

  /** Returns the next record, which is valid until the next call, or null after the last. */
  @Nullable Record next() throws InvalidRecordException {
    if (reader == null) {
      reader = new EntryReader(maxRecordBytes);
    }
    while (!inBatch || !reader.next()) {
      inBatch = false;
      if (!batches.next()) {
        return null;
      }
      batches.ensureValid();
      nextOffset = batches.lastOffset() + 1;
      if (batches.magic() < RecordBatch.MAGIC || isVisible(batches.batch())) {
        reader.open(batches);
        inBatch = true;
      }
    }
    return reader.record();
  }

  /**
   * Filters as a {@code read_committed} consumer does (KIP-98). A producer's transactional batches
   * are hidden from the first offset of an aborted transaction up to its abort marker.
   */
  private boolean isVisible(RecordBatch batch) throws InvalidRecordException {
    while (!aborted.isEmpty() && aborted.element().firstOffset() <= batch.lastOffset()) {
      abortedProducers.add(aborted.remove().producerId());
    }
    if (batch.isControl()) {
      ControlRecord marker = ControlRecord.of(batch);
      if (marker != null && marker.type() == ControlRecord.Type.ABORT) {
        abortedProducers.remove(batch.producerId());
      }
      return false;
    }
    return !batch.isTransactional() || !abortedProducers.contains(batch.producerId());
  }

  /** Returns where to fetch once {@link #next} has returned null, or -1 if there was no batch. */
  long nextOffset() {
    return nextOffset;
  }

  @Override
  public void close() {
    if (reader != null) {
      reader.close();
    }
  }
}
