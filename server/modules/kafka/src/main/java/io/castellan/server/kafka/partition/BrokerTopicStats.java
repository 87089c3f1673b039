package io.castellan.server.kafka.partition;

import io.castellan.server.metrics.MBeanNamePrefix;
import io.castellan.server.metrics.MetricDescriptor;
import io.castellan.server.metrics.MetricLabels;
import io.castellan.server.metrics.MetricRegistry;
import io.castellan.server.metrics.PerEntityMetrics;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.LongAdder;
import java.util.function.Predicate;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * The produce and fetch counters of each topic that has a replica on this broker, and their
 * broker-wide totals. A topic's counters are dropped with its last replica. Thread-safe.
 */
public final class BrokerTopicStats {
  private final BrokerTopicMetrics allTopics = new BrokerTopicMetrics(null, null);
  private final Map<String, BrokerTopicMetrics> topics = new ConcurrentHashMap<>();

  /** The requests that wait for tiered storage, and the fetches among them that gave up. */
  public final LongAdder remoteFetches = new LongAdder();

  public final LongAdder remoteSearches = new LongAdder();
  public final LongAdder expiredRemoteFetches = new LongAdder();

  /** The share fetches that wait for records, and those that gave up. */
  public final LongAdder shareFetches = new LongAdder();

  public final LongAdder expiredShareFetches = new LongAdder();

  private volatile boolean tiered;

  BrokerTopicStats() {}

  /** Has the counts for tiered storage exported. Call it before the metrics are declared. */
  public void markTiered() {
    tiered = true;
  }

  public boolean isTiered() {
    return tiered;
  }

  /**
   * Returns a topic's counters, which also update the totals. For a topic without a replica on this
   * broker it returns only the totals, so that clients cannot create counters by naming topics.
   */
  public BrokerTopicMetrics topic(@Nullable String topic) {
    return topic == null ? allTopics : topics.getOrDefault(topic, allTopics);
  }

  void add(String topic) {
    topics.computeIfAbsent(topic, name -> new BrokerTopicMetrics(name, allTopics));
  }

  void remove(String topic) {
    topics.remove(topic);
  }

  /** Declares the {@code BrokerTopicMetrics} meters. */
  void declareMetrics(MetricRegistry registry) {
    MBeanNamePrefix type = new MBeanNamePrefix("kafka.server", "BrokerTopicMetrics");
    PerEntityMetrics<BrokerTopicMetrics> everyTopic = totalsAnd(registry, topic -> true);
    // Most topics have no share group, and would each add four MBeans.
    PerEntityMetrics<BrokerTopicMetrics> sharedTopics =
        totalsAnd(registry, BrokerTopicMetrics::hasShareTraffic);
    for (BrokerTopicMetrics.Meter meter : BrokerTopicMetrics.Meter.values()) {
      MetricDescriptor descriptor = type.metric(meter.mbeanName, meter.help);
      if (meter.isPerTopic()) {
        (meter.isForShareGroups() ? sharedTopics : everyTopic)
            .counter(descriptor, meter.unit, metrics -> metrics.count(meter));
      } else {
        registry.counter(descriptor, meter.unit, () -> allTopics.count(meter));
      }
    }
  }

  private PerEntityMetrics<BrokerTopicMetrics> totalsAnd(
      MetricRegistry registry, Predicate<BrokerTopicMetrics> filter) {
    return registry.forEach(
        () -> Stream.concat(Stream.of(allTopics), topics.values().stream().filter(filter)).toList(),
        metrics -> MetricLabels.of("topic", metrics.topic()));
  }
}
