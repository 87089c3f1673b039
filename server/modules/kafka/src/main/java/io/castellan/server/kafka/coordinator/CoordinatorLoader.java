package io.castellan.server.kafka.coordinator;

import io.castellan.kafka.protocol.Bytes;
import io.castellan.kafka.protocol.record.ControlRecord;
import io.castellan.kafka.protocol.record.EntryReader;
import io.castellan.kafka.protocol.record.Expansion;
import io.castellan.kafka.protocol.record.InvalidRecordException;
import io.castellan.kafka.protocol.record.Record;
import io.castellan.kafka.protocol.record.RecordBatch;
import io.castellan.kafka.protocol.record.Records;
import io.netty.buffer.ByteBuf;
import java.nio.ByteBuffer;
import org.jspecify.annotations.Nullable;

/**
 * Replays a partition's log to load a coordinator shard. Transactional records are applied at their
 * COMMIT marker; those of aborted or still open transactions are not. Not thread-safe.
 */
public final class CoordinatorLoader implements CoordinatorLog.BatchSink {
  private final ReplayListener sink;
  private final Records records = new Records();
  private final EntryReader reader = new EntryReader(Expansion.MAX_BYTES);
  private final PendingTransactionalRecords openTransactions = new PendingTransactionalRecords();
  private long recordCount;

  public CoordinatorLoader(ReplayListener sink) {
    this.sink = sink;
  }

  /** Returns the number of replayed records. */
  long recordCount() {
    return recordCount;
  }

  /**
   * Returns the transactions that are open at the end of the replay. The caller takes ownership.
   */
  PendingTransactionalRecords openTransactions() {
    return openTransactions;
  }

  @Override
  public void onBatches(ByteBuf batches) throws InvalidRecordException {
    records.wrap(batches);
    while (records.next()) {
      try {
        replay();
      } catch (InvalidRecordException cause) {
        sink.onCorruptBatch(records.baseOffset(), cause);
      }
    }
  }

  /** Replays the batch at which the {@link #records} iterator is positioned. */
  private void replay() throws InvalidRecordException {
    records.ensureValid();
    // Message formats before 0.11, which later brokers can also be configured to write, have no
    // transactions.
    RecordBatch batch = records.magic() < RecordBatch.MAGIC ? null : records.batch();
    try (reader) {
      reader.open(records);
      while (reader.next()) {
        replay(batch, reader.record());
      }
    }
  }

  private void replay(@Nullable RecordBatch batch, Record record) throws InvalidRecordException {
    if (batch != null && batch.isControl()) {
      endTransaction(batch, record);
      return;
    }
    ByteBuffer key = record.nioKey();
    if (key == null) {
      // Skip a record without a key. It cannot be a coordinator record, because compacted topics
      // reject null keys.
      return;
    }
    ByteBuffer value = record.nioValue();
    if (batch != null && batch.isTransactional()) {
      openTransactions.add(batch.producerId(), record.offset(), key, value, record.timestamp());
      return;
    }
    if (!openTransactions.isEmpty()) {
      openTransactions.onApplied(record.offset(), Bytes.copyOf(key));
    }
    recordCount++;
    sink.replay(record.offset(), key, value, record.timestamp());
  }

  private void endTransaction(RecordBatch batch, Record marker) throws InvalidRecordException {
    ControlRecord.Type type = ControlRecord.of(marker).type();
    if (type == ControlRecord.Type.OTHER) {
      return;
    }
    boolean committed = type == ControlRecord.Type.COMMIT;
    recordCount +=
        openTransactions.completeTransaction(batch.producerId(), marker.offset(), committed, sink);
  }
}
