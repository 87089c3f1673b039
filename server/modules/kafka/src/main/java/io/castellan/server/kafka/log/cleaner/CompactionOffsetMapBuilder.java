package io.castellan.server.kafka.log.cleaner;

import io.castellan.kafka.protocol.record.BatchDecompressor;
import io.castellan.kafka.protocol.record.EntryReader;
import io.castellan.kafka.protocol.record.InvalidRecordException;
import io.castellan.kafka.protocol.record.Record;
import io.castellan.kafka.protocol.record.Records;
import io.netty.buffer.ByteBuf;

/** Adds the record keys of batches to a compaction's offset map. Not thread-safe. */
final class CompactionOffsetMapBuilder {
  private final EntryReader reader;

  CompactionOffsetMapBuilder(int maxRecordBytes, BatchDecompressor decompressor) {
    reader = new EntryReader(maxRecordBytes, decompressor);
  }

  /**
   * Adds the keys of a batch's records at or above an offset.
   *
   * @return false if the map filled up before the end of the batch
   */
  boolean addKeys(Records entry, long from, OffsetMap map) throws InvalidRecordException {
    try (reader) {
      reader.open(entry);
      while (reader.next()) {
        Record record = reader.record();
        ByteBuf key = record.key();
        if (key != null && record.offset() >= from) {
          if (map.isFull()) {
            return false;
          }
          map.put(key, record.offset());
        }
      }
    }
    return true;
  }
}
