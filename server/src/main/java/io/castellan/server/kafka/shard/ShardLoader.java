package io.castellan.server.kafka.shard;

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
 * Replays the log of a partition, into a shard that nobody else sees yet or into a checkpoint.
 * Records of a transaction count when its COMMIT marker is met, and never when an ABORT marker or
 * the end of the log is. Used by one thread.
 */
final class ShardLoader implements ShardLog.BatchSink {
  private final RecordSink sink;
  private final Records records = new Records();
  private final EntryReader reader = new EntryReader(Expansion.MAX_BYTES);
  private final OpenTransactions openTransactions = new OpenTransactions();
  private long recordCount;

  ShardLoader(RecordSink sink) {
    this.sink = sink;
  }

  /** How many records were replayed. */
  long recordCount() {
    return recordCount;
  }

  /** Those that had begun at the end of what was read; whoever goes on from there owns them. */
  OpenTransactions openTransactions() {
    return openTransactions;
  }

  /** Whether a transaction has begun whose end was not met yet. */
  boolean isInTransaction() {
    return !openTransactions.isEmpty();
  }

  @Override
  public void onBatches(ByteBuf batches, long nextOffset) throws InvalidRecordException {
    records.wrap(batches);
    while (records.next()) {
      try {
        replay();
      } catch (InvalidRecordException damage) {
        sink.onDamaged(records.baseOffset(), damage);
      }
    }
  }

  /** Replays the batch that {@link #records} stands at. */
  private void replay() throws InvalidRecordException {
    records.ensureValid();
    // Brokers before 0.11, and later ones that were told to, have left what no transaction wrote.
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
      return; // compaction takes none, so nobody can have written it here
    }
    ByteBuffer value = record.nioValue();
    if (batch != null && batch.isTransactional()) {
      openTransactions.add(batch.producerId(), record.offset(), key, value, record.timestamp());
      return;
    }
    if (isInTransaction()) {
      openTransactions.onCounted(record.offset(), Bytes.copyOf(key));
    }
    recordCount++;
    sink.replay(record.offset(), key, value, record.timestamp());
  }

  private void endTransaction(RecordBatch batch, Record marker) throws InvalidRecordException {
    boolean committed = ControlRecord.of(marker).type() == ControlRecord.Type.COMMIT;
    recordCount += openTransactions.end(batch.producerId(), marker.offset(), committed, sink);
  }
}
