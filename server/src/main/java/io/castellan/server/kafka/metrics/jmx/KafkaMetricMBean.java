package io.castellan.server.kafka.metrics.jmx;

import io.castellan.server.metrics.SummaryMetricSnapshot;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.function.Supplier;
import javax.management.Attribute;
import javax.management.AttributeList;
import javax.management.AttributeNotFoundException;
import javax.management.DynamicMBean;
import javax.management.MBeanAttributeInfo;
import javax.management.MBeanInfo;
import javax.management.ReflectionException;
import org.jspecify.annotations.Nullable;

/**
 * A gauge, meter or histogram MBean with Apache Kafka's attribute names. Immutable; read by JMX
 * threads.
 */
final class KafkaMetricMBean implements DynamicMBean {
  private static final double MICROS_PER_MILLI = 1000;
  static final double NANOS_PER_SECOND = 1e9;

  private final Map<String, Supplier<Object>> attributes;

  private KafkaMetricMBean(Map<String, Supplier<Object>> attributes) {
    this.attributes = attributes;
  }

  /** Returns a gauge whose value is read at query time. */
  static KafkaMetricMBean gauge(Supplier<Object> value) {
    return new KafkaMetricMBean(Map.of("Value", value));
  }

  /**
   * Returns an MBean with arbitrary attributes, like those of Kafka's own metrics library.
   *
   * @param values the attributes in display order
   */
  static KafkaMetricMBean of(Map<String, Supplier<Object>> values) {
    return new KafkaMetricMBean(new LinkedHashMap<>(values));
  }

  /**
   * Returns a meter with a count and its rates.
   *
   * @param eventType the unit that is counted, such as {@code bytes}
   */
  static KafkaMetricMBean meter(EwmaMeter meter, String eventType) {
    Map<String, Supplier<Object>> values = new LinkedHashMap<>();
    values.put("Count", meter::count);
    values.put("EventType", () -> eventType);
    values.put("RateUnit", () -> "SECONDS");
    values.put("MeanRate", meter::meanRate);
    values.put("OneMinuteRate", meter::oneMinuteRate);
    values.put("FiveMinuteRate", meter::fiveMinuteRate);
    values.put("FifteenMinuteRate", meter::fifteenMinuteRate);
    return new KafkaMetricMBean(values);
  }

  /**
   * Returns a meter MBean that reports the fraction of time spent in some state, between 0 and 1.
   *
   * @param nanos a meter of the nanoseconds spent in that state
   */
  static KafkaMetricMBean timeFraction(EwmaMeter nanos) {
    Map<String, Supplier<Object>> values = new LinkedHashMap<>();
    values.put("Count", nanos::count);
    values.put("EventType", () -> "percent");
    values.put("RateUnit", () -> "NANOSECONDS");
    values.put("MeanRate", () -> nanos.meanRate() / NANOS_PER_SECOND);
    values.put("OneMinuteRate", () -> nanos.oneMinuteRate() / NANOS_PER_SECOND);
    values.put("FiveMinuteRate", () -> nanos.fiveMinuteRate() / NANOS_PER_SECOND);
    values.put("FifteenMinuteRate", () -> nanos.fifteenMinuteRate() / NANOS_PER_SECOND);
    return new KafkaMetricMBean(values);
  }

  /** Returns a timer with a call rate and a latency histogram in milliseconds. */
  static KafkaMetricMBean timer(EwmaMeter meter, Supplier<SummaryMetricSnapshot> micros) {
    Map<String, Supplier<Object>> values = new LinkedHashMap<>(histogramMs(micros).attributes);
    values.putAll(meter(meter, "calls").attributes);
    values.put("LatencyUnit", () -> "MILLISECONDS");
    return new KafkaMetricMBean(values);
  }

  /** Returns a histogram MBean that reports the given microsecond statistics in milliseconds. */
  static KafkaMetricMBean histogramMs(Supplier<SummaryMetricSnapshot> micros) {
    Map<String, Supplier<Object>> values = new LinkedHashMap<>();
    values.put("Count", () -> micros.get().count());
    values.put("Min", () -> micros.get().min() / MICROS_PER_MILLI);
    values.put("Max", () -> micros.get().max() / MICROS_PER_MILLI);
    values.put("Mean", () -> micros.get().mean() / MICROS_PER_MILLI);
    values.put("50thPercentile", () -> percentile(micros, 0.5));
    values.put("75thPercentile", () -> percentile(micros, 0.75));
    values.put("95thPercentile", () -> percentile(micros, 0.95));
    values.put("98thPercentile", () -> percentile(micros, 0.98));
    values.put("99thPercentile", () -> percentile(micros, 0.99));
    values.put("999thPercentile", () -> percentile(micros, 0.999));
    return new KafkaMetricMBean(values);
  }

  private static Double percentile(Supplier<SummaryMetricSnapshot> micros, double quantile) {
    return micros.get().percentile(quantile) / MICROS_PER_MILLI;
  }

  @Override
  public Object getAttribute(String name) throws AttributeNotFoundException {
    Supplier<Object> value = attributes.get(name);
    if (value == null) {
      throw new AttributeNotFoundException(name);
    }
    return value.get();
  }

  /** Returns the named attributes. Unknown names are skipped, as the JMX interface specifies. */
  @Override
  public AttributeList getAttributes(String[] names) {
    AttributeList list = new AttributeList(names.length);
    for (String name : names) {
      Supplier<Object> value = attributes.get(name);
      if (value != null) {
        list.add(new Attribute(name, value.get()));
      }
    }
    return list;
  }

  @Override
  public void setAttribute(Attribute attribute) throws AttributeNotFoundException {
    throw new AttributeNotFoundException(attribute.getName() + " is read-only");
  }

  @Override
  public AttributeList setAttributes(AttributeList requested) {
    return new AttributeList();
  }

  @Override
  public Object invoke(String name, Object @Nullable [] arguments, String @Nullable [] signature)
      throws ReflectionException {
    throw new ReflectionException(new NoSuchMethodException(name));
  }

  @Override
  public MBeanInfo getMBeanInfo() {
    MBeanAttributeInfo[] infos =
        attributes.entrySet().stream()
            .map(
                entry ->
                    new MBeanAttributeInfo(
                        entry.getKey(),
                        entry.getValue().get().getClass().getName(),
                        entry.getKey(),
                        true,
                        false,
                        false))
            .toArray(MBeanAttributeInfo[]::new);
    return new MBeanInfo(getClass().getName(), "Kafka broker metric", infos, null, null, null);
  }
}
