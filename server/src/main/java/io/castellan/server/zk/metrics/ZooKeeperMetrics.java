package io.castellan.server.zk.metrics;

import io.castellan.server.metrics.MetricRegistry;

/** All metrics of one ZooKeeper server, grouped by the thread that updates them. */
public final class ZooKeeperMetrics {
  private final MetricRegistry registry = new MetricRegistry();
  private final LaneMetrics lane = new LaneMetrics(registry);
  private final ThrottleMetrics throttles = new ThrottleMetrics(registry);
  private final LogMetrics log = new LogMetrics(registry);
  private final StoreMetrics store = new StoreMetrics(registry);
  private final AdminMetrics admin = new AdminMetrics(registry);
  private final ConnectionMetrics connections = new ConnectionMetrics(registry);

  /** Returns the registry of all metrics, which must be read on the ensemble lane. */
  public MetricRegistry registry() {
    return registry;
  }

  /** Resets all metrics, as {@code srst} does. Call on the ensemble lane. */
  public void reset() {
    registry.reset();
    connections.responseSizes().reset();
  }

  public LaneMetrics lane() {
    return lane;
  }

  public ThrottleMetrics throttles() {
    return throttles;
  }

  public LogMetrics log() {
    return log;
  }

  public StoreMetrics store() {
    return store;
  }

  public AdminMetrics admin() {
    return admin;
  }

  public ConnectionMetrics connections() {
    return connections;
  }
}
