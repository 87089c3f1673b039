package io.castellan.server.metrics.jmx;

import io.castellan.server.lane.Lane;
import io.castellan.server.metrics.MetricRegistry;
import io.castellan.server.metrics.PerEntityMetrics;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.atomic.AtomicBoolean;

/**
 * Exports a registry's metrics as MBeans once an MBean server exists. MBeans are added and removed
 * as partitions, groups and clients come and go. Owned by the lane that is passed to the
 * constructor, which must be allowed to list those partitions, groups and clients.
 */
public final class JmxExporter implements AutoCloseable {
  /**
   * How often to check whether an MBean server has been created. The interval is short enough that
   * the MBeans are registered before a newly attached JMX client sends its first query.
   */
  private static final long SERVER_POLL_MS = 200;

  /**
   * The interval at which MBeans are registered for new metrics. Some metrics appear without
   * triggering an update, such as the request metrics of an API version that is used for the first
   * time.
   */
  private static final long UPDATE_INTERVAL_MS = 1000;

  /**
   * How long a requested MBean update is delayed, so that several changes in quick succession share
   * one update.
   */
  private static final long UPDATE_DELAY_MS = 20;

  /**
   * The minimum interval between calls to {@link MetricRegistry#refresh}, which fetches new values
   * for gauges.
   */
  private static final long REFRESH_MS = 5_000;

  /**
   * The minimum wait between two metric refreshes, as a multiple of the previous refresh's
   * duration. This limits the CPU cost on a broker with many groups, where a refresh is slow.
   */
  private static final long REFRESH_BACKOFF_FACTOR = 50;

  /**
   * Throttles MBean updates: the delay before the next update is one millisecond per this many
   * partitions, topics and groups with MBeans. Each update visits all of them, which is too costly
   * to do every {@link #UPDATE_DELAY_MS} while a broker creates many partitions.
   */
  private static final int ENTITIES_PER_PAUSE_MS = 50;

  private final MetricRegistry registry;
  private final Lane lane;
  private final MBeanRegistry mbeans = new MBeanRegistry();
  private final List<MetricMBeanRegistrar<?>> exported = new ArrayList<>();
  private final AtomicBoolean updateScheduled = new AtomicBoolean();
  private volatile long refreshAtMs = Long.MIN_VALUE;
  private long updateAllowedAtMs = Long.MIN_VALUE;
  private long lastTickMs;
  private boolean closed;

  /** Creates an exporter, which does nothing until {@link #start}. */
  public JmxExporter(MetricRegistry registry, Lane lane) {
    this.registry = registry;
    this.lane = lane;
  }

  /**
   * Starts checking periodically whether the JVM's MBean server has been created. May be called
   * from any thread.
   */
  public void start() {
    lane.execute(this::poll);
  }

  /**
   * Schedules an MBean update ahead of the periodic one, because a client may query a topic's
   * MBeans right after creating the topic. May be called from any thread.
   */
  public void requestUpdate() {
    if (updateScheduled.compareAndSet(false, true)) {
      lane.execute(() -> lane.schedule(UPDATE_DELAY_MS, this::runRequestedUpdate));
    }
  }

  private void runRequestedUpdate() {
    long nowMs = lane.clock().monotonicMs();
    if (nowMs < updateAllowedAtMs) {
      lane.schedule(updateAllowedAtMs - nowMs, this::runRequestedUpdate);
      return;
    }
    updateScheduled.set(false);
    if (!closed && MBeanRegistry.isJmxActive()) {
      update();
    }
  }

  private void poll() {
    if (closed) {
      return;
    }
    if (!MBeanRegistry.isJmxActive()) {
      lane.scheduleTick(SERVER_POLL_MS, this::poll);
      return;
    }
    if (lane.clock().monotonicMs() >= updateAllowedAtMs) {
      update();
    }
    long nowMs = lane.clock().monotonicMs();
    if (nowMs >= refreshAtMs) {
      refresh(nowMs);
    }
    // The nearest poll, because the one that took the last tick may have been late.
    if (nowMs - lastTickMs >= EwmaMeter.TICK_MS - UPDATE_INTERVAL_MS / 2) {
      lastTickMs = nowMs;
      long nowNanos = lane.clock().nanoTime();
      exported.forEach(set -> set.tick(nowNanos));
    }
    lane.scheduleTick(UPDATE_INTERVAL_MS, this::poll);
  }

  private void update() {
    List<PerEntityMetrics<?>> sets = registry.sets();
    for (PerEntityMetrics<?> added : sets.subList(exported.size(), sets.size())) {
      exported.add(new MetricMBeanRegistrar<>(added, mbeans));
    }
    long nowNanos = lane.clock().nanoTime();
    exported.forEach(set -> set.update(nowNanos));
    int entities = exported.stream().mapToInt(MetricMBeanRegistrar::entityCount).sum();
    updateAllowedAtMs = lane.clock().monotonicMs() + entities / ENTITIES_PER_PAUSE_MS;
  }

  private void refresh(long startMs) {
    refreshAtMs = Long.MAX_VALUE;
    var _ =
        registry
            .refresh()
            .whenComplete((done, failure) -> {
              long nowMs = lane.clock().monotonicMs();
              refreshAtMs =
                  nowMs + Math.max(REFRESH_MS, REFRESH_BACKOFF_FACTOR * (nowMs - startMs));
            });
  }

  /** Unregisters all MBeans. Must be called while the lane is still running. */
  @Override
  public void close() {
    lane.execute(() -> {
      closed = true;
      mbeans.clear();
    });
  }
}
