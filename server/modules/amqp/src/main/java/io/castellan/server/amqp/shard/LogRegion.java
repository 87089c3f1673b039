package io.castellan.server.amqp.shard;

import java.util.Arrays;

/** Consecutive blocks of a shard's log, and how much of them is needed. */
final class LogRegion {
  private static final long[] NO_LOCATIONS = {};
  private static final int[] NO_COUNTS = {};

  final long firstOffset;
  long endOffset;
  long bytes;

  /** What a copy of its messages would take. A body counts once, however many queues have it. */
  long liveBytes;

  // The messages of several queues, by location, and how many queues besides one still have each.
  private long[] locations = NO_LOCATIONS;
  private int[] others = NO_COUNTS;
  private int sharedCount;

  /** Whether a snapshot has the two arrays too, so that they are copied before a change. */
  private boolean frozen;

  LogRegion(long firstOffset) {
    this(firstOffset, firstOffset, 0, 0);
  }

  LogRegion(long firstOffset, long endOffset, long bytes, long liveBytes) {
    this.firstOffset = firstOffset;
    this.endOffset = endOffset;
    this.bytes = bytes;
    this.liveBytes = liveBytes;
  }

  /** Returns a copy for reading, which later changes do not reach. */
  LogRegion snapshot() {
    LogRegion copy = new LogRegion(firstOffset, endOffset, bytes, liveBytes);
    copy.locations = locations;
    copy.others = others;
    copy.sharedCount = sharedCount;
    frozen = true;
    return copy;
  }

  private void makeWritable() {
    if (frozen) {
      frozen = false;
      locations = locations.clone();
      others = others.clone();
    }
  }

  int sharedCount() {
    return sharedCount;
  }

  long sharedLocation(int index) {
    return locations[index];
  }

  int otherQueues(int index) {
    return others[index];
  }

  /** Counts further queues of a message. */
  void share(long location, int queues) {
    makeWritable();
    int index = Arrays.binarySearch(locations, 0, sharedCount, location);
    if (index < 0) {
      index = -index - 1;
      if (sharedCount == locations.length) {
        locations = Arrays.copyOf(locations, sharedCount * 3 / 2 + 8);
        others = Arrays.copyOf(others, locations.length);
      }
      System.arraycopy(locations, index, locations, index + 1, sharedCount - index);
      System.arraycopy(others, index, others, index + 1, sharedCount - index);
      sharedCount++;
      locations[index] = location;
      others[index] = 0;
    }
    others[index] += queues;
  }

  /** Counts a queue that no longer has a message, and returns whether another still does. */
  boolean unshare(long location) {
    int index = Arrays.binarySearch(locations, 0, sharedCount, location);
    boolean shared = index >= 0 && others[index] > 0;
    if (shared) {
      makeWritable();
      others[index]--;
    }
    return shared;
  }

  void count(long change) {
    liveBytes += change;
    if (liveBytes == 0) {
      locations = NO_LOCATIONS;
      others = NO_COUNTS;
      sharedCount = 0;
    }
  }

  long heapBytes() {
    return 120 + 12L * locations.length;
  }
}
