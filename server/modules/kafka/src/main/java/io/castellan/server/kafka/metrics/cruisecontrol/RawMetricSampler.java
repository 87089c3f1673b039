package io.castellan.server.kafka.metrics.cruisecontrol;

import io.castellan.server.lane.Clock;
import io.castellan.server.metrics.MetricLabels;
import io.castellan.server.metrics.MetricRegistry;
import io.castellan.server.metrics.PerEntityMetrics;
import io.castellan.server.metrics.SummaryMetricSnapshot;
import io.castellan.server.metrics.ThreadUtilizationSample;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.function.BiConsumer;
import java.util.function.DoubleSupplier;
import org.jspecify.annotations.Nullable;

/**
 * Turns the broker's metrics into Cruise Control's. A rate is the mean since the previous sample.
 * The numbers here are the ids of Cruise Control's {@code RawMetricType}. Owned by one thread.
 */
final class RawMetricSampler {
  private static final int PARTITION_SIZE = 4;
  private static final int CPU_UTIL = 5;
  private static final int IDLE_SHARE = 19;
  private static final int REQUEST_QUEUE_SIZE = 20;
  private static final int RESPONSE_QUEUE_SIZE = 21;
  private static final int FLUSH_RATE = 40;
  private static final double MICROS_PER_MILLI = 1e3;
  private static final double NANOS_PER_SECOND = 1e9;

  /** The request types, in the order of the ids of their rates and times. */
  private static final List<String> REQUESTS = List.of("Produce", "FetchConsumer", "FetchFollower");

  private static final int FIRST_REQUEST_RATE = 16;

  /** A counter and, once sampled, its rate. */
  private record Counter(int type, @Nullable String topic) {}

  private final MetricRegistry registry;
  private final int brokerId;
  private final Clock clock;
  private final DoubleSupplier cores;
  private final List<RawMetric> metrics = new ArrayList<>();
  private Map<Counter, Double> counts = new HashMap<>();
  private long timeMs;
  private long sampledNanos;

  /**
   * Takes the first sample, which only starts the rates.
   *
   * @param cores how many cores the process has when its CPU utilization is 1
   */
  RawMetricSampler(MetricRegistry registry, int brokerId, Clock clock, DoubleSupplier cores) {
    this.registry = registry;
    this.brokerId = brokerId;
    this.clock = clock;
    this.cores = cores;
    var unusedRefresh = registry.refresh(); // Starts the request timers.
    var unusedSample = sample();
  }

  List<RawMetric> sample() {
    Map<Counter, Double> before = counts;
    long nowNanos = clock.nanoTime();
    double seconds = Math.max(1, nowNanos - sampledNanos) / NANOS_PER_SECOND;
    sampledNanos = nowNanos;
    timeMs = clock.wallClockMs();
    counts = new HashMap<>();
    for (int request = 0; request < REQUESTS.size(); request++) {
      count(FIRST_REQUEST_RATE + request, null, 0);
    }
    Duration cpu = ProcessHandle.current().info().totalCpuDuration().orElse(Duration.ZERO);
    count(CPU_UTIL, null, cpu.toNanos() / NANOS_PER_SECOND);
    registry.sets().forEach(this::read);
    counts.forEach((counter, count) -> {
      double last = before.getOrDefault(counter, 0.0);
      // A topic's count starts again when the topic returns to this broker.
      double rate = (count < last && counter.topic != null ? count : count - last) / seconds;
      add(counter.type, counter.topic, -1, bounded(counter.type, Math.max(0, rate)));
    });
    List<RawMetric> sample = List.copyOf(metrics);
    metrics.clear();
    return sample;
  }

  private double bounded(int type, double rate) {
    return switch (type) {
      case CPU_UTIL -> Math.min(1, rate / cores.getAsDouble());
      case IDLE_SHARE -> Math.min(1, rate);
      default -> rate;
    };
  }

  private <E> void read(PerEntityMetrics<E> set) {
    for (PerEntityMetrics.Metric<E> metric : set.metrics()) {
      var mbean = metric.descriptor().mbeanType();
      BiConsumer<MetricLabels, Object> reader =
          mbean == null ? null : readerOf(mbean.type() + "." + metric.descriptor().name());
      if (reader != null) {
        set.entities().forEach((labels, entity) -> reader.accept(labels, metric.read(entity)));
      }
    }
  }

  private @Nullable BiConsumer<MetricLabels, Object> readerOf(String name) {
    return switch (name) {
      case "BrokerTopicMetrics.BytesInPerSec" -> traffic(0, 2);
      case "BrokerTopicMetrics.BytesOutPerSec" -> traffic(1, 3);
      case "BrokerTopicMetrics.ReplicationBytesInPerSec" -> traffic(6, 11);
      case "BrokerTopicMetrics.ReplicationBytesOutPerSec" -> traffic(7, 12);
      case "BrokerTopicMetrics.TotalProduceRequestsPerSec" -> traffic(8, 13);
      case "BrokerTopicMetrics.TotalFetchRequestsPerSec" -> traffic(9, 14);
      case "BrokerTopicMetrics.MessagesInPerSec" -> traffic(10, 15);
      case "RequestMetrics.RequestsPerSec" -> this::countRequests;
      case "RequestMetrics.RequestQueueTimeMs" -> requestTimes(22, 43);
      case "RequestMetrics.TotalTimeMs" -> requestTimes(28, 49);
      case "RequestMetrics.LocalTimeMs" -> requestTimes(34, 55);
      case "RequestChannel.RequestQueueSize" -> gauge(REQUEST_QUEUE_SIZE);
      case "RequestChannel.ResponseQueueSize" -> gauge(RESPONSE_QUEUE_SIZE);
      case "KafkaRequestHandlerPool.RequestHandlerAvgIdlePercent" ->
          (labels, idle) ->
              count(IDLE_SHARE, null, ((ThreadUtilizationSample) idle).nanos() / NANOS_PER_SECOND);
      case "LogFlushStats.LogFlushRateAndTimeMs" ->
          (labels, micros) -> {
            count(FLUSH_RATE, null, (double) ((SummaryMetricSnapshot) micros).count());
            addTimes(41, 61, (SummaryMetricSnapshot) micros);
          };
      case "Log.Size" ->
          (labels, size) ->
              add(
                  PARTITION_SIZE,
                  topicOf(labels),
                  Integer.parseInt(Objects.requireNonNull(labels.get("partition"))),
                  number(size));
      default -> null;
    };
  }

  private BiConsumer<MetricLabels, Object> gauge(int type) {
    return (labels, value) -> add(type, null, -1, number(value));
  }

  private BiConsumer<MetricLabels, Object> traffic(int brokerType, int topicType) {
    return (labels, count) -> {
      String topic = topicOf(labels);
      // Cruise Control takes a topic's missing rate for 0.
      if (topic == null || number(count) > 0) {
        count(topic == null ? brokerType : topicType, topic, number(count));
      }
    };
  }

  private void countRequests(MetricLabels labels, Object count) {
    int request = REQUESTS.indexOf(labels.get("request"));
    if (request >= 0) {
      count(FIRST_REQUEST_RATE + request, null, number(count));
    }
  }

  private BiConsumer<MetricLabels, Object> requestTimes(int firstMaxType, int firstMedianType) {
    return (labels, micros) -> {
      int request = REQUESTS.indexOf(labels.get("request"));
      if (request >= 0) {
        addTimes(
            firstMaxType + 2 * request,
            firstMedianType + 2 * request,
            (SummaryMetricSnapshot) micros);
      }
    };
  }

  /** The mean's id follows the maximum's, and the 99.9th percentile's follows the median's. */
  private void addTimes(int maxType, int medianType, SummaryMetricSnapshot micros) {
    add(maxType, null, -1, micros.max() / MICROS_PER_MILLI);
    add(maxType + 1, null, -1, micros.mean() / MICROS_PER_MILLI);
    add(medianType, null, -1, micros.percentile(0.5) / MICROS_PER_MILLI);
    add(medianType + 1, null, -1, micros.percentile(0.999) / MICROS_PER_MILLI);
  }

  private void count(int type, @Nullable String topic, double count) {
    counts.merge(new Counter(type, topic), count, Double::sum);
  }

  private void add(int type, @Nullable String topic, int partition, double value) {
    metrics.add(new RawMetric(type, timeMs, brokerId, topic, partition, value));
  }

  /** Cruise Control looks topics up as Yammer's scopes spell them, with no dots. */
  private static @Nullable String topicOf(MetricLabels labels) {
    String topic = labels.get("topic");
    return topic == null ? null : topic.replace('.', '_');
  }

  private static double number(Object value) {
    return ((Number) value).doubleValue();
  }
}
