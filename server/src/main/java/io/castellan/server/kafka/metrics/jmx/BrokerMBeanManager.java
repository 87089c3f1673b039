package io.castellan.server.kafka.metrics.jmx;

import io.castellan.server.lane.Lane;
import io.castellan.server.metrics.jmx.MBeanRegistry;
import java.util.HashMap;
import java.util.Map;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.LongSupplier;
import java.util.function.Supplier;
import javax.management.MalformedObjectNameException;
import javax.management.ObjectName;

/**
 * Registers the broker's MBeans once an MBean server exists, ticks their meters, and adds and
 * removes MBeans as partitions come and go. Owned by the lane passed to it.
 */
public final class BrokerMBeanManager implements AutoCloseable {
  /**
   * How often to check whether an MBean server has been created. The interval is short enough that
   * the MBeans are registered before a newly attached JMX client sends its first query.
   */
  private static final long SERVER_POLL_MS = 200;

  /**
   * The interval of the periodic MBean update. It registers MBeans that no event announces, such as
   * the request metrics of an API version that was just used for the first time.
   */
  private static final long UPDATE_INTERVAL_MS = 1000;

  /**
   * How long a requested MBean update is delayed, so that several changes in quick succession share
   * one update.
   */
  private static final long UPDATE_DELAY_MS = 20;

  /**
   * A callback that registers and unregisters MBeans to match the broker's current partitions,
   * groups and clients.
   */
  interface Source {
    void update(BrokerMBeanManager beans);
  }

  private final Lane lane;
  private final Source source;
  private final MBeanRegistry registry = new MBeanRegistry();
  private final Map<String, ObjectName> names = new HashMap<>();
  private final Map<String, EwmaMeter> meters = new HashMap<>();
  private final AtomicBoolean updateScheduled = new AtomicBoolean();
  private long lastTickMs;
  private boolean closed;

  BrokerMBeanManager(Lane lane, Source source) {
    this.lane = lane;
    this.source = source;
  }

  /** Starts polling for an MBean server. May be called from any thread. */
  public void start() {
    lane.execute(this::poll);
  }

  private void poll() {
    if (closed) {
      return;
    }
    if (!MBeanRegistry.isJmxActive()) {
      lane.schedule(SERVER_POLL_MS, this::poll);
      return;
    }
    source.update(this);
    long nowMs = lane.clock().monotonicMs();
    if (nowMs - lastTickMs >= EwmaMeter.TICK_MS) {
      lastTickMs = nowMs;
      long nowNanos = lane.clock().nanoTime();
      meters.values().forEach(meter -> meter.tick(nowNanos));
    }
    lane.schedule(UPDATE_INTERVAL_MS, this::poll);
  }

  /**
   * Schedules a prompt update, because a client may query a topic's MBeans right after creating it.
   * May be called from any thread.
   */
  void requestUpdate() {
    if (updateScheduled.compareAndSet(false, true)) {
      lane.execute(() -> lane.schedule(UPDATE_DELAY_MS, this::runRequestedUpdate));
    }
  }

  private void runRequestedUpdate() {
    updateScheduled.set(false);
    if (!closed && MBeanRegistry.isJmxActive()) {
      source.update(this);
    }
  }

  /** Unregisters an MBean and drops its meter. */
  void remove(String name) {
    ObjectName objectName = names.remove(name);
    if (objectName != null) {
      registry.unregister(objectName);
    }
    meters.remove(name);
  }

  /**
   * Registers a gauge unless it exists.
   *
   * @param name the object name, with its properties in Apache Kafka's order
   */
  void gauge(String name, Supplier<Object> value) {
    add(name, () -> KafkaMetricMBean.gauge(value));
  }

  /**
   * Registers a meter unless it exists.
   *
   * @param eventType the unit that is counted
   * @param count supplies the total so far; must be thread-safe
   */
  void meter(String name, String eventType, LongSupplier count) {
    add(name, () -> KafkaMetricMBean.meter(newMeter(name, count), eventType));
  }

  /**
   * Creates a meter whose rates are updated periodically until the MBean with this name is removed.
   *
   * @param count supplies the total so far; must be thread-safe
   */
  EwmaMeter newMeter(String name, LongSupplier count) {
    EwmaMeter meter = new EwmaMeter(count, lane.clock().nanoTime());
    meters.put(name, meter);
    return meter;
  }

  /** Registers an MBean unless one with this name exists. */
  void add(String name, Supplier<KafkaMetricMBean> bean) {
    if (!names.containsKey(name)) {
      ObjectName objectName = objectName(name);
      names.put(name, objectName);
      registry.register(objectName, bean.get());
    }
  }

  private static ObjectName objectName(String name) {
    try {
      return new ObjectName(name);
    } catch (MalformedObjectNameException e) {
      throw new IllegalArgumentException(name, e);
    }
  }

  /** Unregisters all MBeans. Must be called while the lane is still running. */
  @Override
  public void close() {
    lane.execute(
        () -> {
          closed = true;
          registry.clear();
        });
  }
}
