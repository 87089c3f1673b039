package io.castellan.server.kafka.log.segment;

import java.nio.ByteBuffer;
import java.nio.file.Path;

/**
 * A segment's {@code .index} file, which maps offsets to file positions. Every batch that ends
 * after an entry's offset starts at or after the entry's position.
 *
 * <pre>
 * relativeOffset int32 (to the base offset), position int32 (in the .log file)
 * </pre>
 */
public final class OffsetIndex extends SparseIndex {
  static final int ENTRY_BYTES = 8;

  private long lastOffset = -1;

  OffsetIndex(Path path, long baseOffset, Runnable onOpen) {
    super(path, baseOffset, ENTRY_BYTES, onOpen);
  }

  /**
   * Returns true if the first and last index entries are plausible for a log file of the given
   * size.
   */
  boolean isValid(long logBytes) {
    int count = count();
    if (count == 0) {
      lastOffset = -1;
      return true;
    }
    // Checking the last entry also detects a preallocated index file that still ends in zeros after
    // an unclean shutdown.
    ByteBuffer last = entry(count - 1);
    int relative = last.getInt(0);
    int position = last.getInt(4);
    lastOffset = baseOffset + relative;
    return relative >= 0
        && position > 0
        && position < logBytes
        && (count == 1 || relative > entry(0).getInt(0));
  }

  /** Returns the offset of the last entry, or -1 if the index is empty. */
  long lastOffset() {
    return lastOffset;
  }

  /** Appends an entry unless the offset is at or below the last indexed offset. */
  void append(long offset, int position) {
    if (offset <= lastOffset) {
      return;
    }
    reserve().putInt((int) (offset - baseOffset)).putInt(position);
    publish();
    lastOffset = offset;
  }

  /** Returns true if another entry would exceed {@code maxBytes}. */
  boolean isFull(int maxBytes) {
    return count() >= maxBytes / ENTRY_BYTES;
  }

  /** Returns the file position from which to scan for the batch that contains an offset. */
  int lookup(long offset) {
    long relative = offset - baseOffset;
    if (relative <= 0) {
      return 0;
    }
    // The search ends on the last index entry for which this predicate is true. Saving each match's
    // position here avoids reading that entry from the file again.
    int[] position = {0};
    floor((block, start) -> {
      if (block.getInt(start) > relative) {
        return false;
      }
      position[0] = block.getInt(start + 4);
      return true;
    });
    return position[0];
  }

  /**
   * Returns an exclusive upper bound on the offsets of the batches before the given file position.
   * Returns -1 if the offset index has no two entries at or after that position.
   */
  long upperBoundOffset(int position) {
    int index = floor((block, start) -> block.getInt(start + 4) < position) + 1;
    if (index + 1 >= count()) {
      return -1;
    }
    // Too low a bound would hide aborted transactions, so one damaged entry must not decide it.
    int relative = entry(index).getInt(0);
    ByteBuffer next = entry(index + 1);
    return next.getInt(4) < position || next.getInt(0) <= relative
        ? -1
        : baseOffset + next.getInt(0) + 1;
  }

  /** Removes the entries at or above an offset. */
  void truncateTo(long offset) {
    long relative = offset - baseOffset - 1;
    truncateTo(floor((block, start) -> block.getInt(start) <= relative) + 1);
    int count = count();
    lastOffset = count == 0 ? -1 : baseOffset + entry(count - 1).getInt(0);
  }

  @Override
  void delete() {
    super.delete();
    lastOffset = -1;
  }
}
