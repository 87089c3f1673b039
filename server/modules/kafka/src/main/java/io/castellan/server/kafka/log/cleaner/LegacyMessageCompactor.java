package io.castellan.server.kafka.log.cleaner;

import io.castellan.kafka.protocol.record.Compression;
import io.castellan.kafka.protocol.record.EntryReader;
import io.castellan.kafka.protocol.record.InvalidRecordException;
import io.castellan.kafka.protocol.record.LegacyMessages;
import io.castellan.kafka.protocol.record.LegacySetBuilder;
import io.castellan.kafka.protocol.record.Record;
import io.castellan.kafka.protocol.record.Records;
import io.netty.buffer.ByteBuf;
import java.util.BitSet;

/**
 * Compacts one message or compressed message set of magic 0 or 1. These formats have no delete
 * horizon field, so a tombstone is removed once its segment is at least {@code delete.retention.ms}
 * older than the last clean segment.
 *
 * <p>Not thread-safe.
 */
final class LegacyMessageCompactor {
  private final OffsetMap map;
  private final boolean retainTombstones;
  private final EntryReader reader;
  private final BitSet retained = new BitSet();

  LegacyMessageCompactor(OffsetMap map, boolean retainTombstones, int maxRecordBytes) {
    this.map = map;
    this.retainTombstones = retainTombstones;
    this.reader = new EntryReader(maxRecordBytes);
  }

  /**
   * Writes the messages that survive compaction from one legacy log entry, which is a single
   * message or a compressed wrapper message.
   *
   * @throws InvalidRecordException if the entry is corrupt, in which case it must not be dropped
   */
  void clean(Records entry, ByteBuf out) throws InvalidRecordException {
    retained.clear();
    int recordsRead = 0;
    try (reader) {
      for (reader.open(entry); reader.next(); recordsRead++) {
        retained.set(recordsRead, shouldRetain(reader.record()));
      }
    }
    int count = retained.cardinality();
    if (count == recordsRead) {
      entry.copyTo(out);
    } else if (count > 0) {
      rewrite(entry, out);
    }
  }

  private boolean shouldRetain(Record record) {
    if (record.offset() > map.latestOffset()) {
      // Keep the record, because the offset map filled up before this offset and cannot tell
      // whether it is superseded.
      return true;
    }
    ByteBuf key = record.key();
    return key != null
        && record.offset() >= map.get(key)
        && (record.valueSize() >= 0 || retainTombstones);
  }

  private void rewrite(Records entry, ByteBuf out) throws InvalidRecordException {
    LegacyMessages messages = entry.legacy();
    Compression codec = messages.compression();
    LegacySetBuilder builder =
        new LegacySetBuilder(
            out,
            entry.magic(),
            codec == null ? Compression.NONE : codec,
            messages.timestampType(),
            messages.timestamp());
    boolean finished = false;
    try (reader) {
      reader.open(entry);
      for (int i = 0; reader.next(); i++) {
        if (retained.get(i)) {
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
  }
}
