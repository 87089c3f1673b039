package io.castellan.server.copy.core;

import static java.util.Objects.requireNonNull;

import io.castellan.kafka.protocol.message.Fetch.Response.AbortedTransaction;
import io.castellan.kafka.protocol.record.ControlRecord;
import io.castellan.kafka.protocol.record.EntryReader;
import io.castellan.kafka.protocol.record.InvalidRecordException;
import io.castellan.kafka.protocol.record.Record;
import io.castellan.kafka.protocol.record.RecordBatch;
import io.castellan.kafka.protocol.record.RecordBatchBuilder;
import io.castellan.kafka.protocol.record.Records;
import io.castellan.kafka.protocol.record.TimestampType;
import io.castellan.server.kafkaclient.CopyAppend;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.Unpooled;
import java.util.Comparator;
import java.util.HashSet;
import java.util.List;
import java.util.OptionalLong;
import java.util.PriorityQueue;
import java.util.Set;

/**
 * Turns a source's batches into those of its copy. Committed batches lose their producer and are
 * otherwise kept byte for byte. Only an old format, or a batch that the range cuts, is compressed
 * again.
 *
 * <p>Aborted batches become gaps. Markers lose their producer too, but stay, because some clients,
 * such as KafkaJS, never get past a response without any record. A chunk always has a batch at its
 * last offset, so that the copy ends where its source does.
 */
public final class ChunkBuilder {
  static final int MAX_RECORD_BYTES = 128 << 20;

  private final OffsetRange range;
  private final ByteBuf out;
  private final PriorityQueue<AbortedTransaction> laterAborts =
      new PriorityQueue<>(Comparator.comparingLong(AbortedTransaction::firstOffset));
  private final Set<Long> abortedProducers = new HashSet<>();
  private long written;
  private long records;
  private long firstHole = -1;
  private long minTimestamp = RecordBatch.NO_TIMESTAMP;
  private long maxTimestamp = RecordBatch.NO_TIMESTAMP;

  private ChunkBuilder(OffsetRange range, int bytes) {
    this.range = range;
    this.out = Unpooled.buffer(bytes);
    this.written = range.from();
  }

  /** Returns the copy of a range, as far as the complete batches reach. */
  public static Chunk build(ByteBuf fetched, List<AbortedTransaction> aborted, OffsetRange range)
      throws InvalidRecordException {
    ChunkBuilder builder = new ChunkBuilder(range, fetched.readableBytes());
    builder.laterAborts.addAll(aborted);
    return builder.copy(new Records().wrap(fetched));
  }

  /** Returns a chunk without records. */
  public static Chunk gap(long from, long to) {
    return new ChunkBuilder(new OffsetRange(from, to), 0).finish(to);
  }

  private Chunk copy(Records entries) throws InvalidRecordException {
    long reached = range.from();
    OptionalLong abortedAt = OptionalLong.empty();
    while (reached < range.to() && entries.next()) {
      entries.ensureValid();
      RecordBatch batch = entries.magic() == RecordBatch.MAGIC ? entries.batch() : null;
      boolean aborted = batch != null && isAborted(batch);
      long end = entries.lastOffset() + 1;
      if (end <= reached) {
        continue;
      }
      abortedAt = OptionalLong.empty();
      long recordsBefore = records;
      if (batch != null && (batch.recordsCount() == 0 || batch.baseOffset() >= range.to())) {
        // It has nothing in the range.
      } else if (batch != null && batch.isControl()) {
        mark(batch.baseOffset(), batch.maxTimestamp());
      } else if (batch != null && aborted) {
        abortedAt = OptionalLong.of(batch.maxTimestamp());
      } else if (batch != null && batch.baseOffset() >= reached && end <= range.to()) {
        bridge(batch.baseOffset());
        int start = out.writerIndex();
        entries.copyTo(out);
        RecordBatch copy = new RecordBatch().wrap(out, start);
        copy.clearProducer();
        onWritten(copy);
      } else {
        rewrite(entries, reached);
      }
      boolean isWhole =
          batch == null
              ? records - recordsBefore == Math.min(end, range.to()) - reached
              : batch.baseOffset() <= reached && batch.recordsCount() == end - batch.baseOffset();
      if (!isWhole && firstHole < 0) {
        firstHole = reached;
      }
      reached = Math.min(end, range.to());
    }
    if (abortedAt.isPresent()) {
      mark(reached - 1, abortedAt.getAsLong());
    }
    return finish(reached);
  }

  /** Follows the aborted transactions as a consumer does (KIP-98). */
  private boolean isAborted(RecordBatch batch) throws InvalidRecordException {
    while (!laterAborts.isEmpty() && laterAborts.element().firstOffset() <= batch.lastOffset()) {
      abortedProducers.add(laterAborts.remove().producerId());
    }
    if (batch.isControl()) {
      ControlRecord marker = ControlRecord.of(batch);
      if (marker != null && marker.type() == ControlRecord.Type.ABORT) {
        abortedProducers.remove(batch.producerId());
      }
    }
    return batch.isTransactional() && abortedProducers.contains(batch.producerId());
  }

  private void rewrite(Records entry, long from) throws InvalidRecordException {
    boolean legacy = entry.magic() < RecordBatch.MAGIC;
    RecordBatchBuilder builder = null;
    long base = -1;
    try (EntryReader reader = new EntryReader(MAX_RECORD_BYTES)) {
      for (reader.open(entry); reader.next(); ) {
        Record record = reader.record();
        if (record.offset() < from || record.offset() >= range.to()) {
          continue;
        }
        if (builder == null) {
          bridge(record.offset());
          base = record.offset();
          builder =
              new RecordBatchBuilder(out)
                  .baseOffset(base)
                  .compression(
                      requireNonNull(
                          legacy ? entry.legacy().compression() : entry.batch().compression()));
          if ((legacy ? entry.legacy().timestampType() : entry.batch().timestampType())
              == TimestampType.LOG_APPEND_TIME) {
            builder.logAppendTime(entry.maxTimestamp());
          }
        }
        builder.lastOffsetDelta(Math.toIntExact(record.offset() - base) - 1).append(record);
      }
    } finally {
      if (builder != null) {
        onWritten(builder.finish());
      }
    }
  }

  private void onWritten(RecordBatch batch) {
    written = batch.nextOffset();
    if (!batch.isControl()) {
      records += batch.recordsCount();
      minTimestamp = older(minTimestamp, batch.maxTimestamp());
    }
    maxTimestamp = Math.max(maxTimestamp, batch.maxTimestamp());
  }

  /** Returns the older of two timestamps, either of which may be absent. */
  public static long older(long one, long other) {
    return one < 0 || other < 0 ? Math.max(one, other) : Math.min(one, other);
  }

  private void mark(long offset, long timestamp) {
    bridge(offset);
    onWritten(
        new RecordBatchBuilder(out)
            .baseOffset(offset)
            .marker(timestamp, CopyAppend.MARKER)
            .finish());
  }

  /** Splits a gap that is too wide for one segment. */
  private void bridge(long to) {
    while (to - written > CopyAppend.MAX_GAP) {
      writeEmpty(written + CopyAppend.MAX_GAP);
    }
  }

  private void writeEmpty(long offset) {
    onWritten(new RecordBatchBuilder(out).baseOffset(offset).finishEmpty(RecordBatch.NO_TIMESTAMP));
  }

  private Chunk finish(long to) {
    if (written < to) {
      bridge(to - 1);
      writeEmpty(to - 1);
    }
    return new Chunk(range.from(), to, minTimestamp, maxTimestamp, records, firstHole, out);
  }

  /** Sees a record. */
  public interface TimestampVisitor {
    void visit(long offset, long timestamp);
  }

  /** Visits the records in a range, without the markers. */
  public static void forEachTimestamp(ByteBuf batches, OffsetRange range, TimestampVisitor visitor)
      throws InvalidRecordException {
    try (EntryReader reader = new EntryReader(MAX_RECORD_BYTES)) {
      for (Records entries = new Records().wrap(batches); entries.next(); ) {
        for (reader.open(entries); !entries.batch().isControl() && reader.next(); ) {
          long offset = reader.record().offset();
          if (range.from() <= offset && offset < range.to()) {
            visitor.visit(offset, reader.record().timestamp());
          }
        }
      }
    }
  }
}
