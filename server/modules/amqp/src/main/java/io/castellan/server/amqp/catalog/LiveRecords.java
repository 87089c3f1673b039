package io.castellan.server.amqp.catalog;

import io.castellan.server.amqp.definition.Definition;
import io.castellan.server.logs.RecordLog;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.HashMap;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/** Which keys have a value in the definitions' log, and how much of that log is history. */
final class LiveRecords {
  private static final int RECORD_OVERHEAD = 40;
  private static final Definition.Key CHECKSUM = CatalogMark.CHECKSUM.key();

  private record Stored(long offset, int size) {}

  private final Map<Definition.Key, Stored> stored = new HashMap<>();
  private final Map<Definition.Key, byte[]> verbatim = new HashMap<>();
  private long liveBytes;
  private long logBytes;
  private long checksum;
  private boolean snapshotRequested;

  static int size(RecordLog.Entry entry) {
    return RECORD_OVERHEAD + length(entry.key()) + length(entry.value());
  }

  private static int length(byte @Nullable [] bytes) {
    return bytes == null ? 0 : bytes.length;
  }

  /**
   * Counts the log's next record.
   *
   * @param opaque whether its value has parts that this release cannot read, and so cannot encode
   */
  void add(Definition.Key key, RecordLog.Entry entry, boolean opaque) {
    int size = size(entry);
    byte[] value = entry.value();
    logBytes += size;
    Stored replaced = stored.remove(key);
    if (replaced != null) {
      liveBytes -= replaced.size;
      checksum -= replaced.offset;
    }
    if (value != null && !key.equals(CHECKSUM)) {
      stored.put(key, new Stored(entry.offset(), size));
      liveBytes += size;
      checksum += entry.offset();
    }
    if (opaque && value != null) {
      verbatim.put(key, value);
    } else {
      verbatim.remove(key);
    }
  }

  boolean contains(Definition.Key key) {
    return stored.containsKey(key);
  }

  /** Returns whether a key has a value, whose record is before an offset. */
  boolean endsBefore(Definition.Key key, long offset) {
    Stored last = stored.get(key);
    return last != null && last.offset < offset;
  }

  /** Returns the value of an opaque record, or null. */
  byte @Nullable [] verbatim(Definition.Key key) {
    return verbatim.get(key);
  }

  void requestSnapshot() {
    snapshotRequested = true;
  }

  boolean isSnapshotRequested() {
    return snapshotRequested;
  }

  long bytes() {
    return liveBytes;
  }

  /** Returns the sum of the live records' offsets, which compaction does not change. */
  long checksum() {
    return checksum;
  }

  long logBytes() {
    return logBytes;
  }

  /** Counts the log's size from here, and returns the keys to copy. */
  Deque<Definition.Key> beginSnapshot() {
    snapshotRequested = false;
    logBytes = 0;
    return new ArrayDeque<>(stored.keySet());
  }
}
