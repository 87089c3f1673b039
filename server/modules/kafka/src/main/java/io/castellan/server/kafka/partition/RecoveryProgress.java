package io.castellan.server.kafka.partition;

import io.castellan.server.metrics.MBeanNamePrefix;
import io.castellan.server.metrics.MetricLabels;
import io.castellan.server.metrics.MetricRegistry;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.atomic.AtomicInteger;

/** What remains to be loaded in each log directory while the broker starts. Thread-safe. */
public final class RecoveryProgress {
  /** The progress of one of the threads that load a directory. */
  final class Loader {
    private final Path directory;
    private final int thread;
    private volatile int segments;

    private Loader(Path directory, int thread) {
      this.directory = directory;
      this.thread = thread;
    }

    /**
     * The segment that is being scanned counts too. It is usually the log's only one to recover.
     */
    void onSegment(int following) {
      segments = following + 1;
    }

    void onLoaded() {
      segments = 0;
      remainingLogs(directory).decrementAndGet();
    }
  }

  private final Map<Path, AtomicInteger> logs = new ConcurrentHashMap<>();
  private final List<Loader> loaders = new CopyOnWriteArrayList<>();

  /** Returns the count of a directory's logs that are not loaded yet. */
  AtomicInteger remainingLogs(Path directory) {
    return logs.computeIfAbsent(directory, key -> new AtomicInteger());
  }

  Loader addLoader(Path directory, int thread) {
    Loader loader = new Loader(directory, thread);
    loaders.add(loader);
    return loader;
  }

  /** Removes the series, as Apache Kafka does once all logs are loaded. */
  void onFinished() {
    logs.clear();
    loaders.clear();
  }

  public void declareMetrics(MetricRegistry registry) {
    MBeanNamePrefix type = new MBeanNamePrefix("kafka.log", "LogManager");
    registry
        .forEach(logs::entrySet, entry -> labels(entry.getKey()))
        .gauge(
            type.metric(
                "remainingLogsToRecover",
                "Logs in the directory `dir` that are not loaded yet; only during startup"),
            entry -> entry.getValue().get());
    registry
        .forEach(
            () -> loaders,
            each -> labels(each.directory).with("threadNum", Integer.toString(each.thread)))
        .gauge(
            type.metric(
                "remainingSegmentsToRecover",
                "Segments that remain in the log that the thread `threadNum` of `dir` recovers; only during startup"),
            each -> each.segments);
  }

  private static MetricLabels labels(Path directory) {
    return MetricLabels.of("dir", directory.toAbsolutePath().toString());
  }
}
