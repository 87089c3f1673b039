package io.castellan.server.kafka.log;

import com.sun.management.UnixOperatingSystemMXBean;
import io.castellan.server.net.DescriptorBudget;
import java.lang.management.ManagementFactory;
import java.nio.file.Path;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.Executor;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Consumer;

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
public final class OpenFiles {
  /** The log file, the offset index and the time index. */
  private static final int FILES_PER_SEGMENT = 3;

  /** A cache that never closes files. */
  static final OpenFiles UNBOUNDED = new OpenFiles(Integer.MAX_VALUE, Runnable::run);

  /** The number of segments kept open when connections have exhausted the file descriptors. */
  private static final int SEGMENTS_WHEN_EXHAUSTED = 4;

  private static final int LEAST_SEGMENTS = 64;
  private static final int MOST_SEGMENTS = 20_000;

  private final int most;
  private final Executor lane;
  private final ConcurrentLinkedQueue<Segment> opened = new ConcurrentLinkedQueue<>();
  private final AtomicInteger count = new AtomicInteger();
  private final AtomicBoolean closing = new AtomicBoolean();
  private final DescriptorBudget budget = DescriptorBudget.ofProcess();
  private final Consumer<Path> repair;
  private final Set<Path> reported = ConcurrentHashMap.newKeySet();

  /**
   * Creates a cache that ignores repair requests.
   *
   * @param maxOpenSegments the limit on segments with open files, which may be exceeded briefly
   * @param lane the lane that owns the logs
   */
  public OpenFiles(int most, Executor lane) {
    this(most, lane, directory -> {});
  }

  /**
   * Creates a cache.
   *
   * @param repair called on the lane with the directory of a log that has a missing or corrupt file
   */
  public OpenFiles(int most, Executor lane, Consumer<Path> repair) {
    this.most = most;
    this.lane = lane;
    this.repair = repair;
  }

  /**
   * Returns the process-wide limit on open segments. They may use half of the file descriptor
   * limit, leaving the rest for connections.
   */
  public static int mostSegments() {
    long files =
        ManagementFactory.getOperatingSystemMXBean() instanceof UnixOperatingSystemMXBean unix
            ? unix.getMaxFileDescriptorCount()
            : 1024;
    return (int) Math.max(LEAST_SEGMENTS, Math.min(MOST_SEGMENTS, files / 2 / FILES_PER_SEGMENT));
  }

  /** Returns the number of segments with open files. */
  public int count() {
    return count.get();
  }

  /**
   * Schedules a repair of the log in this directory, which has a missing or corrupt file.
   * Thread-safe.
   */
  void onProblem(Path directory) {
    if (reported.add(directory)) {
      lane.execute(
          () -> {
            reported.remove(directory);
            repair.accept(directory);
          });
    }
  }

  /** Registers a segment that has opened its first file. Thread-safe. */
  void onOpened(Segment segment) {
    if (most == Integer.MAX_VALUE) {
      return;
    }
    opened.add(segment);
    count(1);
    if (isOverLimit() && closing.compareAndSet(false, true)) {
      lane.execute(this::closeSome);
    }
  }

  /** Unregisters an open segment that has been closed permanently. Thread-safe. */
  void onClosed(Segment segment) {
    if (most != Integer.MAX_VALUE && opened.remove(segment)) {
      count(-1);
    }
  }

  private void count(int segments) {
    count.addAndGet(segments);
    budget.addLogFiles(segments * FILES_PER_SEGMENT);
  }

  private boolean isOverLimit() {
    int open = count.get();
    return open > most || (open > SEGMENTS_WHEN_EXHAUSTED && budget.isExhausted());
  }

  private void closeSome() {
    closing.set(false);
    int looks = 2 * count.get(); // the second round evicts even recently used segments
    for (int i = 0; i < looks && isOverLimit(); i++) {
      Segment segment = opened.poll();
      if (segment == null) {
        return;
      }
      boolean spared = segment.takeUsed() && i < looks / 2;
      if (!spared && segment.closeFiles()) {
        count(-1);
      } else {
        opened.add(segment);
      }
    }
  }
}
