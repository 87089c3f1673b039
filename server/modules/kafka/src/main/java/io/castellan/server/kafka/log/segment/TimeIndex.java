package io.castellan.server.kafka.log.segment;

import java.nio.ByteBuffer;
import java.nio.file.Path;

/**
 * A segment's {@code .timeindex} file, which maps timestamps to offsets (KIP-33). Every record with
 * a larger timestamp than an entry's comes after the entry's offset.
 *
 * <pre>
 * timestamp int64 (ms), relativeOffset int32 (to the base offset)
 * </pre>
 */
public final class TimeIndex extends SparseIndex {
  public static final int ENTRY_BYTES = 12;

  private long lastTimestamp = -1;

  TimeIndex(Path path, long baseOffset, Runnable onOpen) {
    super(path, baseOffset, ENTRY_BYTES, onOpen);
  }

  /** Returns true if the first and last index entries are plausible and in order. */
  boolean isValid() {
    int count = count();
    if (count == 0) {
      lastTimestamp = -1;
      return true;
    }
    long first = entry(0).getLong(0);
    ByteBuffer last = entry(count - 1);
    lastTimestamp = last.getLong(0);
    return last.getInt(8) >= 0 && lastTimestamp >= 0 && (count == 1 || first < lastTimestamp);
  }

  /** Appends an entry if its timestamp is larger than the last entry's. */
  void append(RecordTimestampAndOffset entry) {
    if (entry.timestamp() <= lastTimestamp) {
      return;
    }
    reserve().putLong(entry.timestamp()).putInt((int) (entry.offset() - baseOffset));
    publish();
    lastTimestamp = entry.timestamp();
  }

  /**
   * Returns true if the time index is full, apart from one slot reserved for the final entry that
   * is added when the segment is closed.
   */
  boolean isFull(int maxBytes) {
    return count() >= maxBytes / ENTRY_BYTES - 1;
  }

  /** Returns the last entry, or {@code NONE} if the index is empty. */
  public RecordTimestampAndOffset last() {
    int count = count();
    return count == 0 ? RecordTimestampAndOffset.NONE : entryAt(count - 1);
  }

  /** Returns the last entry at or below this timestamp, or {@code NONE}. */
  RecordTimestampAndOffset lookup(long timestamp) {
    int found = floor((block, start) -> block.getLong(start) <= timestamp);
    return found < 0 ? RecordTimestampAndOffset.NONE : entryAt(found);
  }

  /** Removes the entries at or above an offset. */
  void truncateTo(long offset) {
    long relative = offset - baseOffset;
    truncateTo(floor((block, start) -> block.getInt(start + 8) < relative) + 1);
    lastTimestamp = last().timestamp();
  }

  /** Removes all time index entries. */
  void clear() {
    truncateTo(0);
    lastTimestamp = -1;
  }

  private RecordTimestampAndOffset entryAt(int index) {
    ByteBuffer entry = entry(index);
    return new RecordTimestampAndOffset(entry.getLong(0), baseOffset + entry.getInt(8));
  }
}
