package io.castellan.kafka.protocol.record;

import io.netty.buffer.ByteBuf;
import java.io.IOException;
import java.io.OutputStream;
import java.io.UncheckedIOException;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Writes a magic 2 record batch. The broker uses it for the batches that it creates itself, such as
 * offset commits, transaction markers and recompressed batches.
 *
 * <pre>{@code
 * RecordBatchBuilder builder = new RecordBatchBuilder(out).compression(Compression.ZSTD);
 * builder.append(timestampMs, key, value, headers);
 * builder.finish();
 * }</pre>
 *
 * <p>The batch is written at the writer index of the given buffer, which grows as needed and which
 * the caller still owns. Records of a compressed batch are staged in a second buffer from the same
 * allocator, which {@link #finish} or {@link #abandon} releases.
 *
 * <p>A builder writes one batch and is not thread-safe.
 */
public final class RecordBatchBuilder {
  private final ByteBuf out;
  private final int start;
  private final RecordBatch batch = new RecordBatch();
  private Compression compression = Compression.NONE;
  private int level;
  private long baseOffset;
  private int leaderEpoch = RecordBatch.NO_LEADER_EPOCH;
  private long producerId = RecordBatch.NO_PRODUCER_ID;
  private short producerEpoch = RecordBatch.NO_PRODUCER_EPOCH;
  private int baseSequence = RecordBatch.NO_SEQUENCE;
  private int attributeBits;
  private long appendTimeMs = RecordBatch.NO_TIMESTAMP;
  private long baseTimestamp = RecordBatch.NO_TIMESTAMP;
  private long maxTimestamp = RecordBatch.NO_TIMESTAMP;
  private boolean baseTimestampFixed;
  private int count;
  private int lastOffsetDelta = -1;
  private @Nullable ByteBuf staging;
  private @Nullable OutputStream compressor;
  private boolean finished;

  /** Creates a builder that writes at the buffer's writer index. */
  public RecordBatchBuilder(ByteBuf out) {
    this.out = out;
    this.start = out.writerIndex();
    out.writeZero(RecordBatch.HEADER_SIZE);
  }

  /** Sets the codec, at its default level. Must be called before the first record is appended. */
  public RecordBatchBuilder compression(Compression codec) {
    return compression(codec, codec.defaultLevel());
  }

  /** Sets the codec and its level. Must be called before the first record is appended. */
  public RecordBatchBuilder compression(Compression codec, int codecLevel) {
    requireEmpty();
    compression = codec;
    level = codecLevel;
    return this;
  }

  /** Sets the base offset, which defaults to 0. */
  public RecordBatchBuilder baseOffset(long offset) {
    baseOffset = offset;
    return this;
  }

  /** Sets the partition leader epoch, which defaults to -1. */
  public RecordBatchBuilder leaderEpoch(int epoch) {
    leaderEpoch = epoch;
    return this;
  }

  /**
   * Sets the producer id, producer epoch and base sequence of an idempotent or transactional batch.
   */
  public RecordBatchBuilder producer(
      long id, short epoch, int firstSequence, boolean transactional) {
    producerId = id;
    producerEpoch = epoch;
    baseSequence = firstSequence;
    attributeBits = transactional ? attributeBits | RecordBatch.TRANSACTIONAL_BIT : attributeBits;
    return this;
  }

  /** Sets the timestamp type to LogAppendTime, with the given append time. */
  public RecordBatchBuilder logAppendTime(long nowMs) {
    attributeBits |= RecordBatch.TIMESTAMP_TYPE_BIT;
    appendTimeMs = nowMs;
    return this;
  }

  /** Marks the batch as a control batch, whose record must be a {@link ControlRecord}. */
  public RecordBatchBuilder control() {
    requireEmpty();
    attributeBits |= RecordBatch.CONTROL_BIT;
    return this;
  }

  /**
   * Sets the time after which compaction may remove the batch's tombstones or transaction marker
   * (KIP-534). The delete horizon is stored as the base timestamp, which record timestamps are
   * relative to.
   */
  public RecordBatchBuilder deleteHorizon(long horizonMs) {
    requireEmpty();
    attributeBits |= RecordBatch.DELETE_HORIZON_BIT;
    baseTimestamp = horizonMs;
    baseTimestampFixed = true;
    return this;
  }

  /** Appends a record at the next offset. */
  public RecordBatchBuilder append(
      long timestampMs, byte @Nullable [] key, byte @Nullable [] value) {
    return append(timestampMs, key, value, List.of());
  }

  /** Appends a record with headers at the next offset. */
  public RecordBatchBuilder append(
      long timestampMs,
      byte @Nullable [] key,
      byte @Nullable [] value,
      List<RecordHeader> headers) {
    int headerBytes = Varint.sizeOf(headers.size());
    for (RecordHeader header : headers) {
      headerBytes += sizeOf(header.keyBytes()) + sizeOf(header.value());
    }
    ByteBuf to =
        beginRecord(lastOffsetDelta + 1, timestampMs, sizeOf(key) + sizeOf(value) + headerBytes);
    writeBytes(to, key);
    writeBytes(to, value);
    Varint.writeInt(to, headers.size());
    for (RecordHeader header : headers) {
      writeBytes(to, header.keyBytes());
      writeBytes(to, header.value());
    }
    endRecord(to);
    return this;
  }

  /**
   * Appends a copy of another batch's record (key, value, headers and timestamp) at this batch's
   * next offset.
   */
  public RecordBatchBuilder append(Record record) {
    return append(record, lastOffsetDelta + 1);
  }

  /**
   * Copies another batch's record, keeping its offset delta. The delta must be greater than that of
   * the last record appended.
   */
  public RecordBatchBuilder retain(Record record) {
    return append(record, record.offsetDelta());
  }

  private RecordBatchBuilder append(Record record, int offsetDelta) {
    int recordEnd = record.endIndex;
    int headerBytes = recordEnd - record.headersIndex + Varint.sizeOf(record.headerCount());
    ByteBuf key = record.key();
    ByteBuf value = record.value();
    int size =
        Varint.sizeOf(record.keySize())
            + Math.max(record.keySize(), 0)
            + Varint.sizeOf(record.valueSize())
            + Math.max(record.valueSize(), 0)
            + headerBytes;
    ByteBuf to = beginRecord(offsetDelta, record.timestamp(), size);
    Varint.writeInt(to, record.keySize());
    if (key != null) {
      to.writeBytes(key);
    }
    Varint.writeInt(to, record.valueSize());
    if (value != null) {
      to.writeBytes(value);
    }
    Varint.writeInt(to, record.headerCount());
    to.writeBytes(record.window, record.headersIndex, recordEnd - record.headersIndex);
    endRecord(to);
    return this;
  }

  /**
   * Marks the batch as a control batch and appends a transaction marker, which must be its only
   * record.
   */
  public RecordBatchBuilder marker(long timestampMs, ControlRecord marker) {
    return control().append(timestampMs, marker.keyBytes(), marker.valueBytes());
  }

  /** Returns the number of records appended so far. */
  public int count() {
    return count;
  }

  /**
   * Returns the number of bytes written so far, excluding data that the compressor still buffers.
   */
  public int sizeInBytes() {
    return out.writerIndex() - start;
  }

  /**
   * Overrides the last offset delta, to preserve the batch's last offset when compaction has
   * removed its last records. Must be called after the last record is appended.
   */
  public RecordBatchBuilder lastOffsetDelta(int delta) {
    lastOffsetDelta = delta;
    return this;
  }

  /**
   * Writes a copy of a batch's header with no records. Compaction retains such empty batches to
   * preserve a producer's last sequence number.
   */
  public static void writeEmpty(RecordBatch from, ByteBuf out) {
    int start = out.writerIndex();
    out.writeBytes(from.buffer(), from.index(), RecordBatch.HEADER_SIZE);
    int keptAttributes =
        RecordBatch.TIMESTAMP_TYPE_BIT | RecordBatch.TRANSACTIONAL_BIT | RecordBatch.CONTROL_BIT;
    out.setInt(
            start + RecordBatch.LENGTH_OFFSET, RecordBatch.HEADER_SIZE - RecordBatch.LOG_OVERHEAD)
        .setShort(start + RecordBatch.ATTRIBUTES_OFFSET, from.attributes() & keptAttributes)
        .setLong(start + RecordBatch.BASE_TIMESTAMP_OFFSET, RecordBatch.NO_TIMESTAMP)
        .setInt(start + RecordBatch.COUNT_OFFSET, 0);
    RecordBatch empty = new RecordBatch().wrap(out, start);
    out.setInt(start + RecordBatch.CRC_OFFSET, empty.computeCrc());
  }

  /** Completes the batch by writing its header, and returns a view of it. */
  public RecordBatch finish() {
    if (finished || count == 0) {
      throw new IllegalStateException("Cannot finish a batch that is empty or already finished");
    }
    finished = true;
    try {
      if (compressor != null) {
        compressor.close();
      }
    } catch (IOException e) {
      throw new UncheckedIOException("Failed to close the compression stream", e);
    } finally {
      releaseStaging();
    }
    return writeHeader();
  }

  /**
   * Finishes a batch that has one offset and no records, like those that compaction leaves.
   *
   * @param tag stored as the base timestamp, which no reader uses without records
   */
  public RecordBatch finishEmpty(long tag) {
    requireEmpty();
    finished = true;
    baseTimestamp = tag;
    lastOffsetDelta = 0;
    return writeHeader();
  }

  private RecordBatch writeHeader() {
    boolean appendTime = (attributeBits & RecordBatch.TIMESTAMP_TYPE_BIT) != 0;
    out.setLong(start, baseOffset)
        .setInt(
            start + RecordBatch.LENGTH_OFFSET, out.writerIndex() - start - RecordBatch.LOG_OVERHEAD)
        .setInt(start + RecordBatch.EPOCH_OFFSET, leaderEpoch)
        .setByte(start + RecordBatch.MAGIC_OFFSET, RecordBatch.MAGIC)
        .setShort(start + RecordBatch.ATTRIBUTES_OFFSET, attributeBits | compression.id())
        .setInt(start + RecordBatch.LAST_OFFSET_DELTA_OFFSET, lastOffsetDelta)
        .setLong(start + RecordBatch.BASE_TIMESTAMP_OFFSET, baseTimestamp)
        .setLong(start + RecordBatch.MAX_TIMESTAMP_OFFSET, appendTime ? appendTimeMs : maxTimestamp)
        .setLong(start + RecordBatch.PRODUCER_ID_OFFSET, producerId)
        .setShort(start + RecordBatch.PRODUCER_EPOCH_OFFSET, producerEpoch)
        .setInt(start + RecordBatch.BASE_SEQUENCE_OFFSET, baseSequence)
        .setInt(start + RecordBatch.COUNT_OFFSET, count);
    batch.wrap(out, start);
    out.setInt(start + RecordBatch.CRC_OFFSET, batch.computeCrc());
    return batch;
  }

  /** Discards the batch and restores the buffer's writer index. */
  public void abandon() {
    finished = true;
    try {
      if (compressor != null) {
        compressor.close();
      }
    } catch (IOException e) {
      throw new UncheckedIOException("Failed to close the compression stream", e);
    } finally {
      releaseStaging();
      out.writerIndex(start);
    }
  }

  /**
   * Writes the record fields that precede the key, and returns the buffer to write the remaining
   * fields to.
   */
  private ByteBuf beginRecord(int offsetDelta, long timestampMs, int restBytes) {
    if (finished) {
      throw new IllegalStateException("Cannot append to a finished batch");
    }
    if (count == 0 && !baseTimestampFixed) {
      baseTimestamp = timestampMs;
    }
    maxTimestamp = Math.max(maxTimestamp, timestampMs);
    long timestampDelta = timestampMs - baseTimestamp;
    ByteBuf to = compression == Compression.NONE ? out : staging();
    Varint.writeInt(to, 1 + Varint.sizeOf(timestampDelta) + Varint.sizeOf(offsetDelta) + restBytes);
    to.writeByte(0);
    Varint.writeLong(to, timestampDelta);
    Varint.writeInt(to, offsetDelta);
    lastOffsetDelta = offsetDelta;
    count++;
    return to;
  }

  private void endRecord(ByteBuf to) {
    OutputStream codec = compressor;
    if (codec == null) {
      return;
    }
    try {
      to.readBytes(codec, to.readableBytes());
      to.clear();
    } catch (IOException e) {
      throw new UncheckedIOException("Failed to compress record", e);
    }
  }

  private ByteBuf staging() {
    ByteBuf buffer = staging;
    if (buffer == null) {
      try {
        compressor = compression.newOutputStream(out, level);
      } catch (IOException e) {
        throw new UncheckedIOException("Failed to open the compression stream", e);
      }
      buffer = out.alloc().heapBuffer();
      staging = buffer;
    }
    return buffer;
  }

  private void releaseStaging() {
    if (staging != null) {
      staging.release();
      staging = null;
    }
    compressor = null;
  }

  private void requireEmpty() {
    if (count > 0) {
      throw new IllegalStateException(
          "This batch option must be set before the first record is appended");
    }
  }

  private static int sizeOf(byte @Nullable [] bytes) {
    return bytes == null ? 1 : Varint.sizeOf(bytes.length) + bytes.length;
  }

  private static void writeBytes(ByteBuf to, byte @Nullable [] bytes) {
    if (bytes == null) {
      Varint.writeInt(to, -1);
    } else {
      Varint.writeInt(to, bytes.length);
      to.writeBytes(bytes);
    }
  }
}
