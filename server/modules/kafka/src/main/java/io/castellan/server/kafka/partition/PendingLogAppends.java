package io.castellan.server.kafka.partition;

import io.castellan.server.kafka.log.LogAppendResult;
import java.util.ArrayList;
import java.util.List;

/**
 * The appends that are buffered for a partition's log but not yet written. They are written
 * together and then acknowledged. Owned by the partition's lane.
 */
final class PendingLogAppends {
  /** A buffered append and the result to report once it has been written. */
  record Entry(PartitionAppendRequest append, LogAppendResult result) {}

  /**
   * The maximum number of bytes of buffered appends that are written together. Larger writes are no
   * cheaper per byte and hold request buffers for longer.
   */
  private static final int MAX_BYTES = 512 * 1024;

  private static final int MAX_COUNT = 256;

  private final List<Entry> staged = new ArrayList<>();
  private int bytes;

  boolean isEmpty() {
    return staged.isEmpty();
  }

  /**
   * Buffers an append. Returns true if the buffered appends have reached the size limit and should
   * be written now.
   */
  boolean add(PartitionAppendRequest append, LogAppendResult result) {
    staged.add(new Entry(append, result));
    bytes += append.records().readableBytes();
    return bytes >= MAX_BYTES || staged.size() >= MAX_COUNT;
  }

  /** Removes and returns the appends that have records at or above an offset. */
  List<Entry> takeFrom(long offset) {
    List<Entry> taken = new ArrayList<>();
    staged.removeIf(entry -> entry.result().lastOffset() >= offset && taken.add(entry));
    taken.forEach(entry -> bytes -= entry.append().records().readableBytes());
    return taken;
  }

  /**
   * Removes all buffered appends and returns them in a new list. The list is a copy, because the
   * callback of one append may buffer another.
   */
  List<Entry> takeAll() {
    List<Entry> taken = List.copyOf(staged);
    staged.clear();
    bytes = 0;
    return taken;
  }
}
