package io.castellan.server.copy.core;

import io.castellan.kafka.protocol.record.EntryReader;
import io.castellan.kafka.protocol.record.InvalidRecordException;
import io.castellan.kafka.protocol.record.Record;
import io.castellan.kafka.protocol.record.Records;
import io.netty.buffer.ByteBuf;
import java.nio.ByteBuffer;
import java.util.Objects;
import java.util.stream.Stream;
import java.util.zip.CRC32C;
import org.jspecify.annotations.Nullable;

/**
 * Where a copy ends. Its fingerprint shows whether the source has been truncated or recreated and
 * has grown again. Leader epochs and topic ids would not: the copy has its own epochs, and old
 * clusters have no ids.
 *
 * @param fingerprint the checksum of the record or marker at the last offset
 * @param isNew whether the copy may start wherever the source does
 */
public record CopyTail(long end, long fingerprint, boolean isNew) {
  /** The fingerprint of an offset that compaction or retention has removed. */
  public static final long UNKNOWN = -1;

  public static final CopyTail NEW = new CopyTail(0, UNKNOWN, true);

  /** Returns the fingerprint of an offset in a copy's batches. */
  public static long fingerprintOf(ByteBuf batches, long offset) throws InvalidRecordException {
    try (EntryReader reader = new EntryReader(ChunkBuilder.MAX_RECORD_BYTES)) {
      for (Records entries = new Records().wrap(batches); entries.next(); ) {
        if (entries.lastOffset() < offset) {
          continue;
        }

        for (reader.open(entries); reader.next(); ) {
          if (reader.record().offset() == offset) {
            return checksum(reader.record());
          }
        }
        break;
      }
    }
    return UNKNOWN;
  }

  private static long checksum(Record record) {
    CRC32C crc = new CRC32C();
    crc.update(ByteBuffer.allocate(Long.BYTES).putLong(0, record.timestamp()));
    Stream.of(record.nioKey(), record.nioValue()).filter(Objects::nonNull).forEach(crc::update);
    return crc.getValue();
  }

  /** Returns how the source contradicts the copy, or null. */
  public @Nullable String conflict(SourceLog source) {
    if (source.end() < end) {
      return "the source ends at offset %d and the copy at %d, so the source was truncated or recreated"
          .formatted(source.end(), end);
    }
    return isComparable(source) && fingerprint != source.fingerprint()
        ? "the source has another record at offset %d than the copy, so it was truncated or recreated"
            .formatted(end - 1)
        : null;
  }

  public boolean isComparable(SourceLog source) {
    return fingerprint != UNKNOWN && source.fingerprint() != UNKNOWN;
  }

  /** Returns what the source has deleted before it was copied, or null. */
  public @Nullable String gap(SourceLog source) {
    return isNew || source.start() <= end
        ? null
        : "the source deleted offsets %d to %d before they were copied"
            .formatted(end, source.start() - 1);
  }
}
