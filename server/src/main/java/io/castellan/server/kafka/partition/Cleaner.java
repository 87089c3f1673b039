package io.castellan.server.kafka.partition;

import io.castellan.server.kafka.log.CleanerBench;
import io.castellan.server.kafka.log.LogDirectory;
import io.castellan.server.lane.Lane;
import io.castellan.server.lane.LaneGroup;
import java.util.function.Consumer;
import java.util.function.IntFunction;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The log cleaner, which compacts logs with {@code cleanup.policy=compact} in order of dirty ratio,
 * on its own lanes. A log's storage lane only swaps the compacted segments in.
 *
 * <p>A config change stops the current {@link CleanerCrew} and then starts a new one (KIP-226).
 * Owned by a lane that may block while the cleaner threads exit.
 */
public final class Cleaner implements AutoCloseable {
  private static final Logger log = LoggerFactory.getLogger(Cleaner.class);

  /**
   * The log cleaner config.
   *
   * @param threads {@code log.cleaner.threads}
   * @param backoffMs {@code log.cleaner.backoff.ms}: the delay when no log needs cleaning
   * @param limits the memory limits of each thread
   * @param bytesPerSecond {@code log.cleaner.io.max.bytes.per.second}, shared by all threads
   */
  public record Settings(
      int threads, long backoffMs, CleanerBench.Share share, double bytesPerSecond) {}

  private final LogManager logManager;
  private final PartitionTable table;
  private final Lane lane;
  private final IntFunction<LaneGroup> lanes;
  private final Consumer<LogDirectory> onCleaned;
  private final CleanerCounts counts = new CleanerCounts();
  private @Nullable Settings settings;
  private @Nullable CleanerCrew crew;
  private boolean changing;

  /**
   * Creates a cleaner that is not running yet.
   *
   * @param lane the owning lane, which must be stopped before this is closed
   * @param laneFactory creates the given number of unstarted lanes
   * @param onCleaned called, on a cleaner lane, with the directory of each compacted log
   */
  public Cleaner(
      LogManager logManager,
      PartitionTable table,
      Lane lane,
      IntFunction<LaneGroup> lanes,
      Consumer<LogDirectory> onCleaned) {
    this.logManager = logManager;
    this.table = table;
    this.lane = lane;
    this.lanes = lanes;
    this.onCleaned = onCleaned;
  }

  /** Starts or reconfigures the cleaner. Thread-safe. */
  public void update(Settings wanted) {
    lane.execute(() -> change(wanted));
  }

  private void change(Settings wanted) {
    if (wanted.equals(settings)) {
      return;
    }
    settings = wanted;
    CleanerCrew before = crew;
    if (before == null) {
      begin(wanted);
    } else if (!changing) {
      changing = true;
      before.dismiss(() -> lane.execute(() -> relieve(before)));
    }
  }

  /**
   * Starts new threads once the old ones are idle, using the latest config, which may have changed
   * again.
   */
  private void relieve(CleanerCrew before) {
    changing = false;
    before.close();
    Settings newest = settings;
    if (newest != null) {
      begin(newest);
      log.info("Log cleaner was reconfigured threads={}", newest.threads());
    }
  }

  private void begin(Settings wanted) {
    CleanerCrew next =
        new CleanerCrew(
            wanted, logManager, table, lanes.apply(wanted.threads()), onCleaned, counts);
    crew = next;
    next.start();
  }

  /** Returns the number of compactions completed since startup. Thread-safe. */
  public long runCount() {
    return counts.runs.sum();
  }

  /** Returns the total bytes read and written by compaction. Thread-safe. */
  public long movedBytes() {
    return counts.movedBytes.sum();
  }

  /** Returns the last known number of uncleanable logs. Thread-safe. */
  public int uncleanableCount() {
    return counts.uncleanable;
  }

  /** Returns the time since a cleaner thread last looked for work. Thread-safe. */
  public long sinceLastRunMs() {
    return lane.clock().monotonicMs() - counts.lastRunMs;
  }

  /** Aborts running compactions and stops the cleaner lanes. */
  @Override
  public void close() {
    CleanerCrew last = crew;
    if (last != null) {
      last.close();
    }
  }
}
