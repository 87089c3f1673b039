package io.castellan.kafka.protocol.record;

import io.netty.buffer.ByteBuf;
import org.jspecify.annotations.Nullable;

/**
 * The single record of a control batch, such as the marker that ends a transaction in a partition
 * (KIP-98).
 *
 * <p>The key is {@code version int16 = 0, type int16}. The value of a transaction marker is {@code
 * version int16 = 0, coordinatorEpoch int32}. Later versions of either may append fields.
 *
 * @param coordinatorEpoch the epoch of the transaction coordinator that sent the marker, or -1 if
 *     the record is not a transaction marker
 */
public record ControlRecord(Type type, int coordinatorEpoch) {
  /** The control record type. Consumers ignore unknown types. */
  public enum Type {
    /** The marker of an aborted transaction. */
    ABORT,
    /** The marker of a committed transaction. */
    COMMIT,
    /** A KRaft metadata log control record, or an unknown type. */
    OTHER
  }

  private static final int KEY_BYTES = 4;
  private static final int VALUE_BYTES = 6;

  /**
   * The size limit, in bytes, when reading a control record. It is far above the size of any valid
   * control record.
   */
  private static final int MAX_RECORD_BYTES = 1 << 20;

  /**
   * Parses a control record from a record that was read with {@code Depth.WHOLE}.
   *
   * @throws InvalidRecordException if the key, or the value of a transaction marker, is missing or
   *     too short
   */
  public static ControlRecord of(Record record) throws InvalidRecordException {
    ByteBuf key = required(record.key(), KEY_BYTES, "key", record);
    Type type = typeOf(key.getShort(key.readerIndex() + 2));
    if (type == Type.OTHER) {
      return new ControlRecord(type, -1);
    }
    ByteBuf value = required(record.value(), VALUE_BYTES, "value", record);
    return new ControlRecord(type, value.getInt(value.readerIndex() + 2));
  }

  /**
   * Parses the record of a control batch, which must be fully contained in its buffer.
   *
   * @return the control record, or null if compaction has removed it
   * @throws InvalidRecordException if the first record is not a valid control record
   */
  public static @Nullable ControlRecord of(RecordBatch batch) throws InvalidRecordException {
    if (batch.recordsCount() == 0) {
      return null;
    }
    try (RecordReader reader = new RecordReader(RecordReader.Depth.WHOLE, MAX_RECORD_BYTES)) {
      reader.open(batch);
      reader.next();
      return of(reader.record());
    }
  }

  private static Type typeOf(short code) {
    return switch (code) {
      case 0 -> Type.ABORT;
      case 1 -> Type.COMMIT;
      default -> Type.OTHER;
    };
  }

  private static ByteBuf required(
      @Nullable ByteBuf bytes, int size, String fieldName, Record record)
      throws InvalidRecordException {
    if (bytes == null || bytes.readableBytes() < size) {
      throw InvalidRecordException.invalid(
          record.offset(),
          "Invalid control record "
              + fieldName
              + " size: "
              + (bytes == null ? -1 : bytes.readableBytes())
              + " (expected: >= "
              + size
              + ")");
    }
    if (bytes.getShort(bytes.readerIndex()) < 0) {
      throw InvalidRecordException.invalid(
          record.offset(), "Control record " + fieldName + " has a negative version");
    }
    return bytes;
  }

  byte[] keyBytes() {
    byte code =
        switch (type) {
          case ABORT -> 0;
          case COMMIT -> 1;
          case OTHER ->
              throw new IllegalStateException(
                  "Only COMMIT and ABORT control records can be written");
        };
    return new byte[] {0, 0, 0, code};
  }

  byte[] valueBytes() {
    return new byte[] {
      0,
      0,
      (byte) (coordinatorEpoch >>> 24),
      (byte) (coordinatorEpoch >>> 16),
      (byte) (coordinatorEpoch >>> 8),
      (byte) coordinatorEpoch
    };
  }
}
