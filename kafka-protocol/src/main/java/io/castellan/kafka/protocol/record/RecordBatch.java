package io.castellan.kafka.protocol.record;

import io.netty.buffer.ByteBuf;
import org.jspecify.annotations.Nullable;

/**
 * A view of the header of one magic 2 record batch in a buffer (KIP-98).
 *
 * <pre>
 *  0 baseOffset int64          21 attributes int16        53 baseSequence int32
 *  8 batchLength int32         23 lastOffsetDelta int32   57 recordsCount int32
 * 12 partitionLeaderEpoch int32 27 baseTimestamp int64    61 records
 * 16 magic int8                35 maxTimestamp int64
 * 17 crc uint32                43 producerId int64, 51 producerEpoch int16
 * </pre>
 *
 * <p>The checksum covers everything from the attributes to the end of the batch. The leader can
 * therefore set the base offset and leader epoch in place, whereas {@link #setMaxTimestamp} must
 * recompute the checksum.
 *
 * <p>The view is reusable through {@link #wrap} and is not thread-safe. It does not own the buffer
 * and never changes its indexes or reference count. The getters rely only on the buffer's bounds
 * checks; {@link Records} returns only batches that fit in the buffer.
 */
public final class RecordBatch {
  /** The size of the batch header, which precedes the records. */
  public static final int HEADER_SIZE = 61;

  /** The size of the base offset and length fields, which {@code batchLength} excludes. */
  public static final int LOG_OVERHEAD = 12;

  /** The position of the magic byte, which is the same in every format version. */
  public static final int MAGIC_OFFSET = 16;

  /** The magic value of the record batch format that this class reads. */
  public static final byte MAGIC = 2;

  /** The timestamp value that means "no timestamp". */
  public static final long NO_TIMESTAMP = -1;

  /** The producer id of a non-idempotent batch. */
  public static final long NO_PRODUCER_ID = -1;

  /** The producer epoch of a non-idempotent batch. */
  public static final short NO_PRODUCER_EPOCH = -1;

  /** The base sequence of a batch without sequence numbers. */
  public static final int NO_SEQUENCE = -1;

  /** The leader epoch value that means "unknown". */
  public static final int NO_LEADER_EPOCH = -1;

  static final int LENGTH_OFFSET = 8;
  static final int EPOCH_OFFSET = 12;

  /** The position of the checksum, which covers all bytes after it. */
  public static final int CRC_OFFSET = 17;

  /** The position of the attributes, the first field that the checksum covers. */
  public static final int ATTRIBUTES_OFFSET = 21;

  static final int LAST_OFFSET_DELTA_OFFSET = 23;
  static final int BASE_TIMESTAMP_OFFSET = 27;
  static final int MAX_TIMESTAMP_OFFSET = 35;
  static final int PRODUCER_ID_OFFSET = 43;
  static final int PRODUCER_EPOCH_OFFSET = 51;
  static final int BASE_SEQUENCE_OFFSET = 53;
  static final int COUNT_OFFSET = 57;

  static final int CODEC_MASK = 0x07;
  static final int TIMESTAMP_TYPE_BIT = 0x08;
  static final int TRANSACTIONAL_BIT = 0x10;
  static final int CONTROL_BIT = 0x20;
  static final int DELETE_HORIZON_BIT = 0x40;

  private @Nullable ByteBuf buf;
  private int start;

  /**
   * Points this view at a batch and returns the view.
   *
   * @param buffer a buffer that contains at least the batch header at {@code index}
   * @param index the absolute index at which the batch starts
   */
  public RecordBatch wrap(ByteBuf buffer, int index) {
    buf = buffer;
    start = index;
    return this;
  }

  /** Returns the underlying buffer. */
  public ByteBuf buffer() {
    ByteBuf b = buf;
    if (b == null) {
      throw new IllegalStateException("RecordBatch has no buffer; call wrap() first");
    }
    return b;
  }

  /** Returns the absolute index in {@link #buffer} at which the batch starts. */
  public int index() {
    return start;
  }

  /** Returns the size of the batch, including its header. */
  public int sizeInBytes() {
    return buffer().getInt(start + LENGTH_OFFSET) + LOG_OVERHEAD;
  }

  /** Returns the offset of the batch's original first record, which compaction may have removed. */
  public long baseOffset() {
    return buffer().getLong(start);
  }

  /**
   * Returns the offset of the batch's original last record. Compaction preserves this offset even
   * if it removes the record.
   */
  public long lastOffset() {
    return baseOffset() + lastOffsetDelta();
  }

  /** Returns the offset that follows the batch's last offset. */
  public long nextOffset() {
    return lastOffset() + 1;
  }

  /** Returns the epoch of the leader that appended the batch, or -1 in a batch sent by a client. */
  public int partitionLeaderEpoch() {
    return buffer().getInt(start + EPOCH_OFFSET);
  }

  /** Returns the record format version. */
  public byte magic() {
    return buffer().getByte(start + MAGIC_OFFSET);
  }

  /** Returns the stored CRC-32C. */
  public int crc() {
    return buffer().getInt(start + CRC_OFFSET);
  }

  /** Returns the raw {@code attributes} field of the record batch header. */
  public short attributes() {
    return buffer().getShort(start + ATTRIBUTES_OFFSET);
  }

  /** Returns the last offset minus the base offset. */
  public int lastOffsetDelta() {
    return buffer().getInt(start + LAST_OFFSET_DELTA_OFFSET);
  }

  /**
   * Returns the timestamp, in milliseconds, that record timestamps are relative to. It is the
   * delete horizon if {@link #hasDeleteHorizon} is true.
   */
  public long baseTimestamp() {
    return buffer().getLong(start + BASE_TIMESTAMP_OFFSET);
  }

  /**
   * Returns the largest record timestamp or the log append time, in milliseconds, or -1 if there is
   * none.
   */
  public long maxTimestamp() {
    return buffer().getLong(start + MAX_TIMESTAMP_OFFSET);
  }

  /** Returns the producer id, or -1. */
  public long producerId() {
    return buffer().getLong(start + PRODUCER_ID_OFFSET);
  }

  /** Returns the producer epoch, or -1. */
  public short producerEpoch() {
    return buffer().getShort(start + PRODUCER_EPOCH_OFFSET);
  }

  /** Returns the sequence number of the first record, or -1. */
  public int baseSequence() {
    return buffer().getInt(start + BASE_SEQUENCE_OFFSET);
  }

  /**
   * Returns the sequence number of the last record, or -1. Sequence numbers wrap to 0 after {@code
   * Integer.MAX_VALUE}.
   */
  public int lastSequence() {
    int base = baseSequence();
    return base == NO_SEQUENCE ? NO_SEQUENCE : incrementSequence(base, lastOffsetDelta());
  }

  /** Returns the number of records in the batch, which can be 0 after compaction. */
  public int recordsCount() {
    return buffer().getInt(start + COUNT_OFFSET);
  }

  /** Returns the compression codec, or null if the codec id is unknown. */
  public @Nullable Compression compression() {
    return Compression.ofId(attributes() & CODEC_MASK);
  }

  /** Returns whether the records are compressed. */
  public boolean isCompressed() {
    return (attributes() & CODEC_MASK) != 0;
  }

  /** Returns whether the timestamps are create times or the log append time. */
  public TimestampType timestampType() {
    return (attributes() & TIMESTAMP_TYPE_BIT) == 0
        ? TimestampType.CREATE_TIME
        : TimestampType.LOG_APPEND_TIME;
  }

  /** Returns whether the batch is part of a transaction. */
  public boolean isTransactional() {
    return (attributes() & TRANSACTIONAL_BIT) != 0;
  }

  /** Returns whether the batch contains a {@link ControlRecord} instead of data. */
  public boolean isControl() {
    return (attributes() & CONTROL_BIT) != 0;
  }

  /**
   * Returns whether the base timestamp is the time after which compaction may remove the batch's
   * tombstones (KIP-534).
   */
  public boolean hasDeleteHorizon() {
    return (attributes() & DELETE_HORIZON_BIT) != 0;
  }

  /** Returns whether the batch has a producer id. */
  public boolean hasProducerId() {
    return producerId() > NO_PRODUCER_ID;
  }

  /** Sets the base offset in place; every record's offset is relative to it. */
  public void setBaseOffset(long offset) {
    buffer().setLong(start, offset);
  }

  /** Sets the partition leader epoch in place. */
  public void setPartitionLeaderEpoch(int epoch) {
    buffer().setInt(start + EPOCH_OFFSET, epoch);
  }

  /**
   * Sets the timestamp type and the max timestamp, and recomputes the checksum if either changed.
   */
  public void setMaxTimestamp(TimestampType type, long timestampMs) {
    if (type == timestampType() && timestampMs == maxTimestamp()) {
      return;
    }
    ByteBuf b = buffer();
    int bits = attributes() & ~TIMESTAMP_TYPE_BIT;
    b.setShort(
        start + ATTRIBUTES_OFFSET,
        type == TimestampType.LOG_APPEND_TIME ? bits | TIMESTAMP_TYPE_BIT : bits);
    b.setLong(start + MAX_TIMESTAMP_OFFSET, timestampMs);
    b.setInt(start + CRC_OFFSET, computeCrc());
  }

  /**
   * Makes this a batch of no producer and no transaction, and recomputes the checksum if it was
   * one.
   */
  public void clearProducer() {
    if (hasProducerId() || isTransactional()) {
      buffer()
          .setShort(start + ATTRIBUTES_OFFSET, attributes() & ~TRANSACTIONAL_BIT)
          .setLong(start + PRODUCER_ID_OFFSET, NO_PRODUCER_ID)
          .setShort(start + PRODUCER_EPOCH_OFFSET, NO_PRODUCER_EPOCH)
          .setInt(start + BASE_SEQUENCE_OFFSET, NO_SEQUENCE)
          .setInt(start + CRC_OFFSET, computeCrc());
    }
  }

  /** Computes the CRC-32C of the batch, which must be fully contained in the buffer. */
  public int computeCrc() {
    return RecordChecksums.crc32c(
        buffer(), start + ATTRIBUTES_OFFSET, sizeInBytes() - ATTRIBUTES_OFFSET);
  }

  /**
   * Verifies the batch size and checksum.
   *
   * @throws InvalidRecordException with kind {@code CORRUPT} if either is invalid
   */
  public void ensureValid() throws InvalidRecordException {
    int size = sizeInBytes();
    if (size < HEADER_SIZE) {
      throw InvalidRecordException.corrupt(
          start, "Invalid batch size: " + size + " (expected: >= " + HEADER_SIZE + ")");
    }
    int computed = computeCrc();
    if (computed != crc()) {
      throw InvalidRecordException.corrupt(
          start,
          String.format(
              "Record batch CRC-32C mismatch: stored %08x, computed %08x, base offset %d",
              crc(), computed, baseOffset()));
    }
  }

  /** Increments a sequence number, wrapping to 0 after {@code Integer.MAX_VALUE} (KIP-98). */
  public static int incrementSequence(int sequence, int increment) {
    return sequence > Integer.MAX_VALUE - increment
        ? increment - (Integer.MAX_VALUE - sequence) - 1
        : sequence + increment;
  }

  @Override
  public String toString() {
    if (buf == null) {
      return "RecordBatch(unset)";
    }
    return "RecordBatch(baseOffset="
        + baseOffset()
        + ", lastOffset="
        + lastOffset()
        + ", sizeInBytes="
        + sizeInBytes()
        + ", producerId="
        + producerId()
        + ", producerEpoch="
        + producerEpoch()
        + ", baseSequence="
        + baseSequence()
        + ")";
  }
}
