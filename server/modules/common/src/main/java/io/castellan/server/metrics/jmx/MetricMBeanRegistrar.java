package io.castellan.server.metrics.jmx;

import io.castellan.server.metrics.MetricLabels;
import io.castellan.server.metrics.PerEntityMetrics;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.function.Function;
import java.util.function.LongSupplier;
import java.util.regex.Pattern;
import javax.management.MalformedObjectNameException;
import javax.management.ObjectName;

/**
 * Registers and unregisters the MBeans of one {@link PerEntityMetrics} as the measured objects,
 * such as partitions, come and go. Owned by one lane.
 */
final class MetricMBeanRegistrar<E> {
  /** The label values that Apache Kafka does not quote in an MBean name. */
  private static final Pattern UNQUOTED = Pattern.compile("[\\w-%. \t]*");

  private final PerEntityMetrics<E> set;
  private final MBeanRegistry mbeans;

  /**
   * The metrics grouped by the MBean that exposes them. The key is the MBean name without labels
   * such as the topic.
   */
  private final Map<String, List<PerEntityMetrics.Metric<E>>> metricsByMBean =
      new LinkedHashMap<>();

  private final Map<MetricLabels, Registration> registrations = new HashMap<>();
  private boolean updatedBefore;

  /**
   * The MBeans of one measured object, such as a partition. {@link #entity} is volatile because JMX
   * threads read it.
   */
  private final class Registration {
    final List<ObjectName> names = new ArrayList<>();
    final List<EwmaMeter> meters = new ArrayList<>();
    volatile E entity;

    Registration(E entity) {
      this.entity = entity;
    }
  }

  MetricMBeanRegistrar(PerEntityMetrics<E> set, MBeanRegistry mbeans) {
    this.set = set;
    this.mbeans = mbeans;
    for (PerEntityMetrics.Metric<E> metric : set.metrics()) {
      String name = metric.descriptor().mbeanName();
      if (name != null) {
        metricsByMBean.computeIfAbsent(name, key -> new ArrayList<>()).add(metric);
      }
    }
  }

  /**
   * Registers MBeans for measured objects, such as partitions, that are new. Unregisters the MBeans
   * of objects that no longer exist.
   */
  void update(long nowNanos) {
    if (metricsByMBean.isEmpty()) {
      return;
    }
    Map<MetricLabels, E> current = set.entities();
    registrations
        .entrySet()
        .removeIf(entry -> {
          boolean gone = !current.containsKey(entry.getKey());
          if (gone) {
            entry.getValue().names.forEach(mbeans::unregister);
          }
          return gone;
        });
    current.forEach((labels, entity) ->
        registrations.computeIfAbsent(labels, key -> register(labels, entity, nowNanos)).entity =
            entity);
    updatedBefore = true;
  }

  /** Returns the number of partitions, topics, groups and other entities that have MBeans. */
  int entityCount() {
    return registrations.size();
  }

  /** Updates the moving averages of all meters. */
  void tick(long nowNanos) {
    registrations.values().forEach(entry -> entry.meters.forEach(meter -> meter.tick(nowNanos)));
  }

  private Registration register(MetricLabels labels, E entity, long nowNanos) {
    Registration registration = new Registration(entity);
    Function<LongSupplier, EwmaMeter> newMeter =
        count -> {
          // If the metric has appeared since the previous MBean update, compute its rates from a
          // starting count of 0. Otherwise the rates would miss events that are already counted,
          // such as the first occurrence of an error.
          EwmaMeter meter = new EwmaMeter(count, updatedBefore ? 0 : count.getAsLong(), nowNanos);
          registration.meters.add(meter);
          return meter;
        };
    StringBuilder keyProperties = new StringBuilder();
    labels.forEach((name, value) ->
        keyProperties
            .append(',')
            .append(name)
            .append('=')
            .append(UNQUOTED.matcher(value).matches() ? value : ObjectName.quote(value)));
    metricsByMBean.forEach((mbeanName, metrics) -> {
      MetricAttributes attributes = new MetricAttributes(newMeter);
      metrics.forEach(metric -> attributes.add(metric, () -> metric.read(registration.entity)));
      ObjectName name = objectName(mbeanName + keyProperties);
      registration.names.add(name);
      mbeans.register(
          name, new ReadOnlyMBean(metrics.get(0).descriptor().help(), attributes.toMap()));
    });
    return registration;
  }

  private static ObjectName objectName(String name) {
    try {
      return new ObjectName(name);
    } catch (MalformedObjectNameException e) {
      throw new IllegalArgumentException(name, e);
    }
  }
}
