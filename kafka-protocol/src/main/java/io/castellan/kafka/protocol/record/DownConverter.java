package io.castellan.kafka.protocol.record;

import io.netty.buffer.ByteBuf;
import java.io.Closeable;

/**
 * Down-converts log entries to magic 1 for clients older than Kafka 0.11, or to magic 0 for clients
 * older than 0.10.
 *
 * <p>An uncompressed batch becomes one message per record, starting at the fetch offset. A
 * compressed batch becomes one wrapper message that contains all of its records and uses the same
 * codec. Headers, producer state and transaction markers do not exist in the old formats and are
 * dropped. An entry that is already in the target format or an older one is copied unchanged.
 *
 * <p>Reusable across entries. Not thread-safe.
 */
public final class DownConverter implements Closeable {
  /** The result of down-converting one record batch or legacy message. */
  public enum Outcome {
    /** The records were appended to the output buffer in a format that the client supports. */
    CONVERTED,
    /**
     * The batch has no records to return to the client, for example because it is a control batch.
     */
    NOTHING,
    /** The batch is compressed with zstd, which magic 0 and magic 1 do not support. */
    UNKNOWN_CODEC
  }

  private final int magic;
  private final long fromOffset;
  private final EntryReader reader;

  /**
   * Creates a converter for one fetch.
   *
   * @param magic the newest format that the client supports: 0 or 1
   * @param fromOffset the client's fetch offset
   * @param maxRecordBytes the maximum decompressed size of a record
   */
  public DownConverter(int magic, long fromOffset, int maxRecordBytes) {
    this.magic = magic;
    this.fromOffset = fromOffset;
    this.reader = new EntryReader(maxRecordBytes);
  }

  /**
   * Down-converts one record batch or legacy message and appends the result to a buffer.
   *
   * @param entry an iterator positioned at the batch or message
   * @throws InvalidRecordException if the batch or message cannot be read, in which case nothing is
   *     appended
   */
  public Outcome convert(Records entry, ByteBuf out) throws InvalidRecordException {
    if (entry.magic() <= magic) {
      out.writeBytes(entry.buffer(), entry.index(), entry.sizeInBytes());
      return Outcome.CONVERTED;
    }
    boolean legacy = entry.magic() < RecordBatch.MAGIC;
    if (!legacy && entry.batch().isControl()) {
      return Outcome.NOTHING;
    }
    Compression codec = legacy ? entry.legacy().compression() : entry.batch().compression();
    if (codec == Compression.ZSTD) {
      return Outcome.UNKNOWN_CODEC;
    }
    if (codec == null) {
      throw InvalidRecordException.invalid(entry.index(), "Unknown compression codec id");
    }
    TimestampType type = legacy ? entry.legacy().timestampType() : entry.batch().timestampType();
    LegacySetBuilder builder = new LegacySetBuilder(out, magic, codec, type, entry.maxTimestamp());
    boolean finished = false;
    try {
      for (reader.open(entry); reader.next(); ) {
        if (codec != Compression.NONE || reader.record().offset() >= fromOffset) {
          builder.append(reader.record());
        }
      }
      builder.finish();
      finished = true;
    } finally {
      if (!finished) {
        builder.abandon();
      }
    }
    return builder.count() == 0 ? Outcome.NOTHING : Outcome.CONVERTED;
  }

  @Override
  public void close() {
    reader.close();
  }
}
