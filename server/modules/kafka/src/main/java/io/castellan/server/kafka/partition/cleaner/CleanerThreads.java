package io.castellan.server.kafka.partition.cleaner;

import io.castellan.server.kafka.common.TopicPartition;
import io.castellan.server.kafka.log.cleaner.LogCleanerBuffers;
import io.castellan.server.kafka.log.dir.LogDirectory;
import io.castellan.server.kafka.partition.HostedPartitionRegistry;
import io.castellan.server.kafka.partition.LogManager;
import io.castellan.server.kafka.partition.Throttler;
import io.castellan.server.lane.Lane;
import io.castellan.server.lane.LaneGroup;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.Consumer;

/**
 * The lanes that compact logs under one cleaner config. The first lane owns the {@link
 * LogCleanerManager} and this object's mutable state. It also compacts, but only if it is the only
 * lane: otherwise a stalled disk that blocks it would hold up the other lanes' logs.
 */
final class CleanerThreads implements AutoCloseable {
  private final LogCleaner.Config config;
  private final LogManager logManager;
  private final LaneGroup lanes;
  private final Consumer<LogDirectory> onCleaned;
  private final LogCleanerStats stats;
  private final Lane managerLane;
  private final LogCleanerManager manager;
  private final List<Throttler> throttlers = new ArrayList<>();
  private final Map<Lane, LogCleanerBuffers> buffers = new HashMap<>();
  private int activeCompactions;
  private Runnable onIdle = () -> {};

  /**
   * Creates the cleaner threads.
   *
   * @param lanes {@link #laneCount} unstarted lanes
   * @param onCleaned called, on a cleaner lane, with the directory of each compacted log
   */
  CleanerThreads(
      LogCleaner.Config config,
      LogManager logManager,
      HostedPartitionRegistry registry,
      LaneGroup lanes,
      Consumer<LogDirectory> onCleaned,
      LogCleanerStats stats,
      Set<TopicPartition> inProgress) {
    this.config = config;
    this.logManager = logManager;
    this.lanes = lanes;
    this.onCleaned = onCleaned;
    this.stats = stats;
    this.managerLane = lanes.forHash(0);
    this.manager = new LogCleanerManager(managerLane, registry, inProgress, logManager::isStalled);
  }

  /** Returns the number of lanes that a config needs. */
  static int laneCount(LogCleaner.Config config) {
    return config.threads() == 1 ? 1 : config.threads() + 1;
  }

  void start() {
    double rate = config.bytesPerSecond() / config.threads();
    List<Lane> all = lanes.all();
    for (Lane lane : all.subList(all.size() - config.threads(), all.size())) {
      Throttler throttler = new Throttler(() -> rate, lane.clock()::nanoTime);
      throttlers.add(throttler);
      LogCleanerBuffers resources =
          new LogCleanerBuffers(
              config.limits(), count -> onBytes(throttler, count), throttler::isStopped);
      buffers.put(lane, resources);
      managerLane.execute(() -> findWork(lane, resources, throttler));
    }
    lanes.start();
    stats.threads = List.copyOf(lanes.all());
  }

  /**
   * Assigns the dirtiest log to a cleaner lane, or retries after the backoff. Runs on the manager's
   * lane.
   */
  private void findWork(Lane lane, LogCleanerBuffers resources, Throttler throttler) {
    if (throttler.isStopped()) {
      return;
    }
    stats.lastRunMs = lane.clock().monotonicMs();
    LogCleanerManager.LogToClean logToClean = manager.grabDirtiestLog(lane.clock().wallClockMs());
    stats.maxDirtyRatio = manager.maxDirtyRatio();
    stats.uncleanable = manager.uncleanableLogs();
    if (logToClean == null) {
      managerLane.schedule(config.backoffMs(), () -> findWork(lane, resources, throttler));
      return;
    }
    activeCompactions++;
    CompactionTask task =
        new CompactionTask(
            lane,
            logToClean,
            resources,
            logManager,
            outcome -> onCompactionFinished(logToClean, outcome, lane, resources, throttler));
    lane.execute(task::start);
  }

  private void onCompactionFinished(
      LogCleanerManager.LogToClean logToClean,
      CompactionTask.Outcome outcome,
      Lane lane,
      LogCleanerBuffers resources,
      Throttler throttler) {
    // Do not leave this to the manager's lane, which may be blocked reading from another disk.
    manager.onCompactionEnded(logToClean.partition());
    managerLane.execute(() -> {
      activeCompactions--;
      manager.release(logToClean.partition());
      LogDirectory directory = outcome.directory();
      if (outcome.failure() != null) {
        manager.markUncleanable(logToClean.partition(), outcome.failure());
      } else if (directory != null) {
        stats.runs.increment();
        stats.lastCompaction =
            new LogCleanerStats.Compaction(
                outcome.durationMs(), logToClean.range().overdueMs(), outcome.retainedRatio());
        onCleaned.accept(directory);
      } else {
        manager.backOff(logToClean.partition(), config.backoffMs());
      }
      if (throttler.isStopped() && activeCompactions == 0) {
        onIdle.run();
      }
      findWork(lane, resources, throttler);
    });
  }

  private void onBytes(Throttler throttler, int count) {
    stats.ioBytes.add(count);
    throttler.maybeThrottle(count);
  }

  /**
   * Aborts running compactions and starts no new ones. Thread-safe.
   *
   * @param idle called on a cleaner lane once no compaction is running, after which the lanes can
   *     be closed
   */
  void stopAsync(Runnable idle) {
    throttlers.forEach(Throttler::stop);
    managerLane.execute(() -> {
      if (activeCompactions == 0) {
        idle.run();
      } else {
        onIdle = idle;
      }
    });
  }

  /** Aborts running compactions and stops the lanes. */
  @Override
  public void close() {
    throttlers.forEach(Throttler::stop);
    if (stats.threads.equals(lanes.all())) {
      stats.threads = List.of();
    }
    // A compaction that is waiting for a storage lane never resumes, so it cannot free its buffers.
    // Free them on their own lane, which may still be blocked in a read after close() returns.
    buffers.forEach((lane, resources) -> lane.execute(resources::close));
    lanes.close();
  }
}
