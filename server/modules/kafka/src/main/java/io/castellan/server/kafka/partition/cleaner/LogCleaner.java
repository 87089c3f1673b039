package io.castellan.server.kafka.partition.cleaner;

import io.castellan.server.kafka.common.TopicPartition;
import io.castellan.server.kafka.log.cleaner.LogCleanerBuffers;
import io.castellan.server.kafka.log.dir.LogDirectory;
import io.castellan.server.kafka.partition.HostedPartitionRegistry;
import io.castellan.server.kafka.partition.LogManager;
import io.castellan.server.kafka.partition.PartitionHandle;
import io.castellan.server.lane.Lane;
import io.castellan.server.lane.LaneGroup;
import io.castellan.server.metrics.MetricRegistry;
import java.util.HashSet;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Consumer;
import java.util.function.IntFunction;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The log cleaner, which compacts logs with {@code cleanup.policy=compact} in order of dirty ratio,
 * on its own lanes. A log's storage lane only swaps the compacted segments in.
 *
 * <p>A config change stops the current {@link CleanerThreads} and then starts new ones (KIP-226).
 * Owned by a lane that may block while the cleaner threads exit.
 */
public final class LogCleaner implements AutoCloseable {
  private static final Logger log = LoggerFactory.getLogger(LogCleaner.class);

  /**
   * The log cleaner config.
   *
   * @param threads {@code log.cleaner.threads}
   * @param backoffMs {@code log.cleaner.backoff.ms}: the delay when no log needs cleaning
   * @param limits the memory limits of each thread
   * @param bytesPerSecond {@code log.cleaner.io.max.bytes.per.second}, shared by all threads
   */
  public record Config(
      int threads, long backoffMs, LogCleanerBuffers.Limits limits, double bytesPerSecond) {}

  private final LogManager logManager;
  private final HostedPartitionRegistry registry;
  private final Lane lane;
  private final IntFunction<LaneGroup> laneFactory;
  private final Consumer<LogDirectory> onCleaned;
  private final LogCleanerStats stats = new LogCleanerStats();
  private final Set<TopicPartition> inProgress = ConcurrentHashMap.newKeySet();

  /** Threads that were replaced because a disk stalled, and whose compactions have not ended. */
  private final Set<CleanerThreads> replaced = new HashSet<>();

  private int stalledLanes;
  private @Nullable Config config;
  private @Nullable CleanerThreads cleanerThreads;
  private boolean reconfiguring;

  /**
   * Creates a cleaner that is not running yet.
   *
   * @param lane the owning lane, which must be stopped before this is closed
   * @param laneFactory creates the given number of unstarted lanes
   * @param onCleaned called, on a cleaner lane, with the directory of each compacted log
   */
  public LogCleaner(
      LogManager logManager,
      HostedPartitionRegistry registry,
      Lane lane,
      IntFunction<LaneGroup> laneFactory,
      Consumer<LogDirectory> onCleaned) {
    this.logManager = logManager;
    this.registry = registry;
    this.lane = lane;
    this.laneFactory = laneFactory;
    this.onCleaned = onCleaned;
    stats.lastRunMs = lane.clock().monotonicMs();
  }

  /** Starts or reconfigures the cleaner. Thread-safe. */
  public void update(Config newConfig) {
    lane.execute(() -> reconfigure(newConfig));
  }

  private void reconfigure(Config newConfig) {
    if (newConfig.equals(config)) {
      return;
    }
    config = newConfig;
    CleanerThreads previous = cleanerThreads;
    if (previous == null) {
      startThreads(newConfig);
    } else if (!reconfiguring) {
      reconfiguring = true;
      previous.stopAsync(() -> lane.execute(() -> onThreadsStopped(previous)));
    }
  }

  /**
   * Starts the new cleaner threads once the old ones are idle. Uses the latest config, because it
   * may have changed again while the old threads were stopping.
   */
  private void onThreadsStopped(CleanerThreads previous) {
    previous.close();
    if (replaced.remove(previous)) {
      return;
    }
    reconfiguring = false;
    Config newest = config;
    if (newest != null) {
      startThreads(newest);
      log.info("Log cleaner was reconfigured threads={}", newest.threads());
    }
  }

  /**
   * Replaces the cleaner threads when a disk stalls, because they may be blocked on it. The new
   * threads skip stalled directories, so the other disks are still compacted. Runs on the owning
   * lane.
   */
  public void onStalledLanesChanged(int count) {
    boolean increased = count > stalledLanes;
    stalledLanes = count;
    CleanerThreads previous = cleanerThreads;
    Config current = config;
    if (increased && previous != null && current != null) {
      replaced.add(previous);
      if (!reconfiguring) {
        previous.stopAsync(() -> lane.execute(() -> onThreadsStopped(previous)));
      }
      reconfiguring = false;
      startThreads(current);
    }
  }

  /**
   * Periodically probes the disks of the logs that are being compacted. A stall is detected only
   * when a storage or checkpoint lane blocks, and the cleaner may be the only writer of an idle
   * directory. Thread-safe.
   */
  public void probeDisksEvery(long intervalMs) {
    lane.execute(() ->
        lane.schedule(
            intervalMs,
            () -> {
              inProgress.forEach(this::probeDisk);
              probeDisksEvery(intervalMs);
            }));
  }

  private void probeDisk(TopicPartition topicPartition) {
    PartitionHandle partition = registry.find(topicPartition);
    if (partition != null && !logManager.isStalled(topicPartition)) {
      partition.probeDisk();
    }
  }

  private void startThreads(Config newConfig) {
    CleanerThreads next =
        new CleanerThreads(
            newConfig,
            logManager,
            registry,
            laneFactory.apply(CleanerThreads.laneCount(newConfig)),
            onCleaned,
            stats,
            inProgress);
    cleanerThreads = next;
    next.start();
  }

  /** Declares the log cleaner's metrics. Thread-safe. */
  public void declareMetrics(MetricRegistry metrics) {
    stats.declareMetrics(metrics, logManager.directories(), lane.clock());
  }

  /** Aborts running compactions and stops the cleaner lanes. */
  @Override
  public void close() {
    replaced.forEach(CleanerThreads::close);
    CleanerThreads last = cleanerThreads;
    if (last != null) {
      last.close();
    }
  }
}
