package io.castellan.server.kafka.partition;

import io.castellan.server.kafka.log.dir.LogDirectory;
import io.castellan.server.metrics.MBeanNamePrefix;
import io.castellan.server.metrics.MetricDescriptor;
import io.castellan.server.metrics.MetricLabels;
import io.castellan.server.metrics.MetricRegistry;
import io.castellan.server.metrics.PerEntityMetrics;
import java.nio.file.Path;
import java.util.List;
import java.util.stream.Stream;

/** Declares the metrics of the broker's log directories. */
public final class LogDirectoryMetrics {
  private LogDirectoryMetrics() {}

  /** Declares the health and disk space of each log directory, and the time spent in flushes. */
  public static void declare(MetricRegistry registry, LogManager logManager) {
    LogDirectories directories = logManager.directories();
    MBeanNamePrefix type = new MBeanNamePrefix("kafka.log", "LogManager");
    registry.gauge(
        type.metric("OfflineLogDirectoryCount", "Log directories that have failed"),
        () -> directories.offline().size());
    registry
        .forEach(
            () ->
                Stream.concat(onlinePaths(directories).stream(), directories.offline().stream())
                    .toList(),
            LogDirectoryMetrics::labels)
        .gauge(
            type.metric("LogDirectoryOffline", "1 if the log directory has failed"),
            path -> directories.offline().contains(path) ? 1 : 0);
    PerEntityMetrics<Path> online =
        registry.forEach(() -> onlinePaths(directories), LogDirectoryMetrics::labels);
    registry.gauge(
        type.metric("CordonedLogDirectoryCount", "Log directories that take no new replicas"),
        () -> directories.cordoned().size());
    online.gauge(
        type.metric("LogDirectoryCordoned", "1 if the log directory takes no new replicas"),
        path -> directories.cordoned().contains(path) ? 1 : 0);
    online.gauge(
        MetricDescriptor.of(
            "castellan_log_directory_usable_bytes", "Free space on the log directory's volume"),
        path -> path.toFile().getUsableSpace());
    online.gauge(
        MetricDescriptor.of(
            "castellan_log_directory_total_bytes", "Size of the log directory's volume"),
        path -> path.toFile().getTotalSpace());
    registry
        .forEach(logManager::directoryStorages, storage -> labels(storage.directory().path()))
        .gauge(
            MetricDescriptor.of(
                "castellan_log_directory_stalled",
                "1 while a write to the log directory is blocked"),
            storage -> storage.isStalled() ? 1 : 0);
    registry.timer(
        new MBeanNamePrefix("kafka.log", "LogFlushStats")
            .metric("LogFlushRateAndTimeMs", "Time to fsync a log, in milliseconds"),
        logManager.flushMicros());
  }

  /** Returns the paths of the log directories that have not failed. */
  public static List<Path> onlinePaths(LogDirectories directories) {
    return directories.online().stream().map(LogDirectory::path).toList();
  }

  /** Returns the metric label that identifies a log directory. */
  public static MetricLabels labels(Path directory) {
    return MetricLabels.of("logDirectory", directory.toAbsolutePath().toString());
  }
}
