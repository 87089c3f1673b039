package io.castellan.server.kafka.log.segment;

import com.sun.management.UnixOperatingSystemMXBean;
import io.castellan.server.net.FileDescriptorBudget;
import java.lang.management.ManagementFactory;
import java.nio.file.Path;
import java.util.Iterator;
import java.util.LinkedHashSet;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.Executor;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * Limits how many of a lane's segments have open files. A segment opens its files on first use.
 * Over the limit, the least recently used segments are closed and reopen on demand, so a broker can
 * host more logs than it has file descriptors.
 *
 * <p>Recency is approximated with the CLOCK (second chance) algorithm, because exact LRU order
 * would add a contended write to every read.
 *
 * <p>Any thread may open a file. Only the lane closes files, because only it knows that no append
 * is in progress.
 */
public final class OpenSegmentCache {
  /**
   * Each open segment uses three file descriptors: the log file, the offset index and the time
   * index.
   */
  private static final int FILES_PER_SEGMENT = 3;

  /** A segment cache without a limit on open files, which therefore never closes any. */
  public static final OpenSegmentCache UNBOUNDED =
      new OpenSegmentCache(Integer.MAX_VALUE, Runnable::run);

  /**
   * The reduced limit on open segments that applies when client connections have used up the
   * process's file descriptors.
   */
  private static final int SEGMENTS_WHEN_EXHAUSTED = 4;

  private static final int MIN_OPEN_SEGMENTS = 64;

  /**
   * The bytes of maximum heap size required for each open segment. The resulting limit keeps the
   * file objects of open segments to a small part of the heap.
   */
  private static final int HEAP_BYTES_PER_SEGMENT = 12 << 10;

  private final int maxOpenSegments;
  private final Executor lane;

  /** The open segments, oldest first. Guarded by its monitor; reads and appends never take it. */
  private final Set<LogSegment> opened = new LinkedHashSet<>();

  private final AtomicInteger count = new AtomicInteger();
  private final AtomicBoolean evictionScheduled = new AtomicBoolean();
  private final FileDescriptorBudget budget = FileDescriptorBudget.ofProcess();
  private final Consumer<Path> repair;
  private final Set<Path> pendingRepairs = ConcurrentHashMap.newKeySet();

  /**
   * Creates a cache of open segment files without a repair callback, so reports of missing or
   * corrupt files are ignored.
   *
   * @param maxOpenSegments the limit on segments with open files, which may be exceeded briefly
   * @param lane the lane that owns the logs
   */
  public OpenSegmentCache(int maxOpenSegments, Executor lane) {
    this(maxOpenSegments, lane, directory -> {});
  }

  /**
   * Creates a cache of segments with open files.
   *
   * @param repair called on the lane when a log has a missing or corrupt file; it receives that
   *     log's directory
   */
  public OpenSegmentCache(int maxOpenSegments, Executor lane, Consumer<Path> repair) {
    this.maxOpenSegments = maxOpenSegments;
    this.lane = lane;
    this.repair = repair;
  }

  /**
   * Returns the process-wide limit on segments with open files. Segments may use half of the
   * process's file descriptors, leaving the rest for connections. A small heap lowers the limit.
   */
  public static int defaultMaxOpenSegments() {
    long files =
        ManagementFactory.getOperatingSystemMXBean() instanceof UnixOperatingSystemMXBean unix
            ? unix.getMaxFileDescriptorCount()
            : 1024;
    return maxOpenSegments(files, Runtime.getRuntime().maxMemory());
  }

  static int maxOpenSegments(long maxFiles, long maxHeapBytes) {
    long segments =
        Math.min(maxFiles / 2 / FILES_PER_SEGMENT, maxHeapBytes / HEAP_BYTES_PER_SEGMENT);
    return (int) Math.max(MIN_OPEN_SEGMENTS, Math.min(segments, Integer.MAX_VALUE / 2));
  }

  /** Returns the number of segments with open files. */
  public int count() {
    return count.get();
  }

  /**
   * Schedules a repair of the log in this directory, which has a missing or corrupt file.
   * Thread-safe.
   */
  void requestRepair(Path directory) {
    if (pendingRepairs.add(directory)) {
      lane.execute(() -> {
        pendingRepairs.remove(directory);
        repair.accept(directory);
      });
    }
  }

  /** Registers a segment that has opened its first file. Thread-safe. */
  void onOpened(LogSegment segment) {
    if (maxOpenSegments == Integer.MAX_VALUE) {
      return;
    }
    if (enqueue(segment)) {
      count(1);
    }
    evictIfOverLimit();
  }

  /** Has the lane close files if too many are open. Thread-safe. */
  void evictIfOverLimit() {
    if (isOverLimit() && evictionScheduled.compareAndSet(false, true)) {
      lane.execute(this::evict);
    }
  }

  /** Unregisters an open segment that has been closed permanently. Thread-safe. */
  void onClosed(LogSegment segment) {
    if (maxOpenSegments != Integer.MAX_VALUE && dequeue(segment)) {
      count(-1);
    }
  }

  private boolean enqueue(LogSegment segment) {
    synchronized (opened) {
      return opened.add(segment);
    }
  }

  private boolean dequeue(LogSegment segment) {
    synchronized (opened) {
      return opened.remove(segment);
    }
  }

  private @Nullable LogSegment pollOldest() {
    synchronized (opened) {
      Iterator<LogSegment> segments = opened.iterator();
      if (!segments.hasNext()) {
        return null;
      }
      LogSegment oldest = segments.next();
      segments.remove();
      return oldest;
    }
  }

  private void count(int delta) {
    count.addAndGet(delta);
    budget.addLogFiles(delta * FILES_PER_SEGMENT);
  }

  private boolean isOverLimit() {
    int open = count.get();
    return open > maxOpenSegments || (open > SEGMENTS_WHEN_EXHAUSTED && budget.isExhausted());
  }

  private void evict() {
    evictionScheduled.set(false);
    // Make up to two passes over the open segments until few enough are open. The first pass closes
    // only segments that were not used recently, and the second also closes recently used ones.
    int maxVisits = 2 * count.get();
    for (int i = 0; i < maxVisits && isOverLimit(); i++) {
      LogSegment segment = pollOldest();
      if (segment == null) {
        return;
      }
      boolean secondChance = segment.getAndClearRecentlyUsed() && i < maxVisits / 2;
      if ((!secondChance && segment.closeFiles()) || !enqueue(segment)) {
        count(-1);
      }
    }
  }
}
