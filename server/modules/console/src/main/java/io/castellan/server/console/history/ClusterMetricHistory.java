package io.castellan.server.console.history;

import io.castellan.server.config.ConsoleKafkaConnectionConfig;
import io.castellan.server.config.ConsoleMetricHistoryConfig;
import io.castellan.server.config.KafkaClientSecurityConfig;
import io.castellan.server.console.client.KafkaClientFactory;
import io.castellan.server.console.history.TimeSeriesKey.Measure;
import io.castellan.server.failure.OperationException;
import io.castellan.server.lane.BoundedWorkerPool;
import io.castellan.server.ops.client.ClusterConnectionConfig;
import io.castellan.server.ops.client.KafkaClusterClient;
import java.io.IOException;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Samples the cluster's metrics in the background and stores them. Sampling uses the console's own
 * credentials, and this class does not check a viewer's permissions. Thread-safe.
 *
 * <p>Samples are taken on a worker thread; the event loop only schedules them. The Kafka client,
 * the sampler and the store are created on that thread on first use, so they do not slow down
 * server startup. To keep an unused server's memory small, a cluster without topics is not sampled
 * until someone opens the console.
 */
public final class ClusterMetricHistory implements AutoCloseable {
  private static final Logger log = LoggerFactory.getLogger(ClusterMetricHistory.class);

  private static final long FIRST_SAMPLE_DELAY_MS = 5_000;

  private final ClusterConnectionConfig cluster;
  private final ConsoleMetricHistoryConfig config;
  private final List<MetricSampleListener> listeners = new CopyOnWriteArrayList<>();
  private final BoundedWorkerPool worker = new BoundedWorkerPool("console-history", 1, 1);
  private volatile @Nullable KafkaClusterClient kafka;
  private volatile @Nullable ClusterMetricSampler sampler;
  private volatile @Nullable ClusterMetricSample latestSample;
  private volatile @Nullable String failure;
  private volatile boolean lacksPermissions;
  private volatile boolean isConsoleOpened;
  private volatile long lastSampleMs;

  /**
   * The last time at which metric sampling was skipped because the cluster had no topics, or -1 if
   * that has not happened.
   */
  private volatile long emptyAtMs = -1;

  private @Nullable MetricHistoryStore store;
  private boolean closed;

  /**
   * The incoming traffic of all topics that are not internal, or what all groups consume.
   *
   * @param bytesPerSecond null if the sizes of the logs are not known
   */
  public record Throughput(double recordsPerSecond, @Nullable Double bytesPerSecond) {}

  private ClusterMetricHistory(ClusterConnectionConfig cluster) {
    this.cluster = cluster;
    this.config = cluster.config().history();
  }

  /**
   * Starts sampling as soon as the local servers are ready. Sampling stops when the console's event
   * loop shuts down.
   */
  public static ClusterMetricHistory start(ClusterConnectionConfig cluster) {
    ClusterMetricHistory history = new ClusterMetricHistory(cluster);
    long intervalMs = history.config.intervalMs();
    cluster
        .transport()
        .eventLoops()
        .scheduleAtFixedRate(
            history::submitSample,
            Math.min(FIRST_SAMPLE_DELAY_MS, intervalMs),
            intervalMs,
            TimeUnit.MILLISECONDS);
    return history;
  }

  /**
   * Called when a user opens the console. Samples the cluster's metrics now if there is no sample
   * yet. From then on, sampling runs even if the cluster has no topics.
   */
  public void onConsoleOpened() {
    isConsoleOpened = true;
    if (lastSampleMs == 0) {
      submitSample();
    }
  }

  /**
   * Adds a listener for metric samples. As long as any listener is registered, the cluster is
   * sampled even if metric history is disabled.
   */
  public void addListener(MetricSampleListener listener) {
    listeners.add(listener);
  }

  /**
   * Returns the groups whose lag in a topic has kept growing throughout the given window, the
   * largest lag first. The list is empty until metric samples exist for the whole window.
   *
   * @param window at least three sampling intervals, and at most 30 minutes
   */
  public List<GrowingLag> growingLags(Duration window) {
    MetricHistoryStore current = isCurrent() ? store() : null;
    if (current == null) {
      return List.of();
    }
    long fromMs = lastSampleMs - window.toMillis();
    MetricSampleTable lags = current.recentLags(fromMs);
    boolean coversWindow = lags.rowCount() > 0 && lags.timeMs(0) < fromMs + 2 * config.intervalMs();
    return coversWindow ? GrowingLag.find(lags) : List.of();
  }

  /** Returns the latest sample, or null if there is none yet or the last attempt failed. */
  public @Nullable ClusterMetricSample latestSample() {
    return latestSample;
  }

  /**
   * Returns the cluster's incoming traffic rate between the last two metric samples, or null if it
   * is not known.
   */
  public @Nullable Throughput latestThroughput() {
    return latest(Measure.RECORDS_IN, Measure.BYTES_IN);
  }

  /** Like {@link #latestThroughput}, for what all groups consumed. */
  public @Nullable Throughput latestConsumption() {
    return latest(Measure.RECORDS_OUT, Measure.BYTES_OUT);
  }

  /** Returns a group's latest records per second, by topic; empty if they are not known. */
  public Map<String, Double> consumeRates(String group) {
    ClusterMetricSample sample = isCurrent() ? latestSample : null;
    return sample == null ? Map.of() : sample.consumeRates().getOrDefault(group, Map.of());
  }

  private @Nullable Throughput latest(Measure recordRate, Measure byteRate) {
    MetricHistoryStore current = isCurrent() ? store() : null;
    if (current == null) {
      return null;
    }
    Map<TimeSeriesKey, Float> latest = current.latest(key -> key.subject().isEmpty());
    Float records = latest.get(TimeSeriesKey.ofCluster(recordRate));
    Float bytes = latest.get(TimeSeriesKey.ofCluster(byteRate));
    return records == null
        ? null
        : new Throughput(records, bytes == null ? null : bytes.doubleValue());
  }

  private boolean isCurrent() {
    return System.currentTimeMillis() - lastSampleMs < 3 * config.intervalMs();
  }

  ConsoleMetricHistoryConfig config() {
    return config;
  }

  /** Returns why no history is collected and what to do about it, or null if it is collected. */
  public @Nullable String reasonUnavailable() {
    ConsoleKafkaConnectionConfig access = cluster.config().kafka();
    if (!config.enabled()) {
      return "History is off. Set castellan.console.history.enabled=true to collect it.";
    }
    return access != null && access.background() != null
        ? null
        : "History is off, because the console has no Kafka credentials of its own. Put them in a"
            + " client properties file, and name it in castellan.console.command.config.";
  }

  /**
   * Returns a message that explains why the recent metric history may be incomplete, or null. The
   * message reveals no topic or group names.
   */
  @Nullable String reasonIncomplete() {
    String lastFailure = failure;
    if (lastFailure != null) {
      return "The last sample failed. " + lastFailure;
    }
    if (lacksPermissions) {
      return "The console's own Kafka user needs Describe permission on the cluster, the topics and"
          + " the groups. Its credentials are in castellan.console.command.config.";
    }
    MetricHistoryStore current = store();
    return current != null && current.dropsSeries()
        ? "The cluster has more topics and groups than the history can hold."
        : null;
  }

  /**
   * Returns the metric history store, or null while the broker may still be preparing its log
   * directories.
   */
  synchronized @Nullable MetricHistoryStore store() {
    if (store == null && !closed && cluster.servers().nodeHealth().reasonNotReady() == null) {
      store = MetricHistoryStore.open(config);
    }
    return store;
  }

  private void submitSample() {
    ConsoleKafkaConnectionConfig access = cluster.config().kafka();
    KafkaClientSecurityConfig security = access == null ? null : access.background();
    if (access == null || security == null || (!config.enabled() && listeners.isEmpty())) {
      return;
    }
    if (!isConsoleOpened && listeners.isEmpty() && cluster.servers().isClusterEmpty()) {
      emptyAtMs = System.currentTimeMillis();
    } else {
      worker.tryExecute(() -> sample(security, access.restrictsAccess()));
    }
  }

  private void sample(KafkaClientSecurityConfig security, boolean restricted) {
    MetricHistoryStore target = store();
    long nowMs = System.currentTimeMillis();
    // After a pause, the scheduler runs all missed samples back to back. Skip them, because rates
    // over such short intervals would be noise.
    if (target == null || Math.abs(nowMs - lastSampleMs) < config.intervalMs() / 2) {
      return;
    }
    try {
      KafkaClusterClient client = kafka;
      if (client == null) {
        client = new KafkaClientFactory(cluster).create(security);
        kafka = client;
        sampler = new ClusterMetricSampler(client, restricted, emptyAtMs);
      }
      ClusterMetricSampler.Result result = Objects.requireNonNull(sampler).sample(nowMs);
      target.append(nowMs, result.values());
      lastSampleMs = nowMs;
      latestSample = result.sample();
      lacksPermissions = !result.mayDescribeCluster();
      failure = null;
      notifyListeners(
          listener -> listener.onSample(result.sample(), Objects.requireNonNull(kafka)));
    } catch (IOException | RuntimeException e) {
      onFailure(nowMs, e);
    }
  }

  private void onFailure(long nowMs, Exception e) {
    if (Thread.currentThread().isInterrupted()) {
      // The sampling thread was interrupted because the console is shutting down, so do not report
      // a failure.
      return;
    }
    String reason =
        e instanceof OperationException refused
            ? refused.getMessage()
            : "The server's log has the details.";
    // Do not log the failure while a local server is not ready, for example during shutdown. That
    // server logs the reason itself.
    if (failure == null && cluster.servers().nodeHealth().reasonNotReady() == null) {
      log.warn(
          "Failed to collect the cluster metrics for the console's charts reason=[{}]",
          e.getMessage());
      log.debug("Sampling failed", e);
    }
    failure = reason;
    latestSample = null;
    notifyListeners(listener -> listener.onFailure(nowMs, reason));
  }

  private void notifyListeners(Consumer<MetricSampleListener> notification) {
    for (MetricSampleListener listener : listeners) {
      try {
        notification.accept(listener);
      } catch (RuntimeException e) {
        if (!Thread.currentThread().isInterrupted()) {
          log.warn(
              "The web console failed to process a new sample of cluster metrics, so alerts may be delayed component={}",
              listener.getClass().getName(),
              e);
        }
      }
    }
  }

  @Override
  public void close() {
    worker.close();
    KafkaClusterClient client = kafka;
    if (client != null) {
      client.close();
    }
    synchronized (this) {
      closed = true;
      if (store != null) {
        store.close();
      }
    }
  }
}
