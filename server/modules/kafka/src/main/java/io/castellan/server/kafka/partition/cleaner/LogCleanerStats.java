package io.castellan.server.kafka.partition.cleaner;

import io.castellan.server.kafka.partition.LogDirectories;
import io.castellan.server.kafka.partition.LogDirectoryMetrics;
import io.castellan.server.lane.Clock;
import io.castellan.server.lane.Lane;
import io.castellan.server.metrics.MBeanNamePrefix;
import io.castellan.server.metrics.MetricDescriptor;
import io.castellan.server.metrics.MetricRegistry;
import io.castellan.server.metrics.PerEntityMetrics;
import java.nio.file.Path;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.LongAdder;
import java.util.stream.Stream;

/** The log cleaner's statistics, over all of its threads. Thread-safe. */
final class LogCleanerStats {
  /** A log that cannot be compacted, and the size of its part that is not compacted yet. */
  record UncleanableLog(Path directory, long bytes) {}

  /**
   * The outcome of a completed compaction.
   *
   * @param overdueMs how far the log was past {@code max.compaction.lag.ms}
   * @param retainedRatio the size of the rewritten segments after compaction, relative to before
   */
  record Compaction(long durationMs, long overdueMs, double retainedRatio) {}

  final LongAdder ioBytes = new LongAdder();
  final LongAdder runs = new LongAdder();
  volatile List<UncleanableLog> uncleanable = List.of();
  volatile Compaction lastCompaction = new Compaction(0, 0, 0);
  volatile double maxDirtyRatio;
  volatile long lastRunMs;

  /** The running cleaner threads; empty while they are being replaced or after shutdown. */
  volatile List<Lane> threads = List.of();

  void declareMetrics(MetricRegistry registry, LogDirectories directories, Clock clock) {
    registry.counter(
        MetricDescriptor.of("kafka_log_logcleaner_runs_total", "Completed log compactions"),
        "",
        runs::sum);
    registry.counter(
        MetricDescriptor.of(
            "kafka_log_logcleaner_bytes_total", "Bytes read and written by the log cleaner"),
        "",
        ioBytes::sum);
    MBeanNamePrefix cleaner = new MBeanNamePrefix("kafka.log", "LogCleaner");
    registry.gauge(
        cleaner.metric("DeadThreadCount", "Cleaner threads that have stopped after an error"),
        () -> (int) threads.stream().filter(Lane::isTerminated).count());
    registry.gauge(
        cleaner.metric("max-clean-time-secs", "Duration of the last compaction"),
        () -> seconds(lastCompaction.durationMs));
    registry.gauge(
        cleaner.metric(
            "max-compaction-delay-secs",
            "How far the last compacted log was past max.compaction.lag.ms"),
        () -> seconds(lastCompaction.overdueMs));
    registry.gauge(
        cleaner.metric(
            "cleaner-recopy-percent", "Share of the bytes that the last compaction retained"),
        () -> percent(lastCompaction.retainedRatio));

    MBeanNamePrefix manager = new MBeanNamePrefix("kafka.log", "LogCleanerManager");
    registry.gauge(
        manager.metric("max-dirty-percent", "Largest share of a compacted log that can be cleaned"),
        () -> percent(maxDirtyRatio));
    registry.gauge(
        manager.metric(
            "time-since-last-run-ms",
            "Time since the log cleaner last looked for a log to compact"),
        () -> clock.monotonicMs() - lastRunMs);
    PerEntityMetrics<Path> eachDirectory =
        registry.forEach(
            () -> LogDirectoryMetrics.onlinePaths(directories), LogDirectoryMetrics::labels);
    String uncleanableHelp = "Logs that cannot be compacted; see the broker log for the cause";
    eachDirectory.gauge(
        manager.metric("uncleanable-partitions-count", uncleanableHelp).jmxOnly(),
        directory -> (int) uncleanableIn(directory).count());
    registry.gauge(
        MetricDescriptor.of(
            "kafka_log_logcleanermanager_uncleanable_partitions_count", uncleanableHelp),
        () -> uncleanable.size());
    eachDirectory.gauge(
        manager.metric(
            "uncleanable-bytes", "Bytes that await compaction in logs that cannot be compacted"),
        directory -> uncleanableIn(directory).mapToLong(UncleanableLog::bytes).sum());
  }

  private Stream<UncleanableLog> uncleanableIn(Path directory) {
    return uncleanable.stream().filter(log -> log.directory.equals(directory));
  }

  private static int seconds(long ms) {
    return (int) Math.min(Integer.MAX_VALUE, TimeUnit.MILLISECONDS.toSeconds(ms));
  }

  private static int percent(double ratio) {
    return (int) (100 * ratio);
  }
}
