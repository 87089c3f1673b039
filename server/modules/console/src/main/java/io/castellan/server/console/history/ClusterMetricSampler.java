package io.castellan.server.console.history;

import io.castellan.kafka.protocol.message.DescribeLogDirs;
import io.castellan.kafka.protocol.message.Metadata;
import io.castellan.server.console.history.TimeSeriesKey.Measure;
import io.castellan.server.failure.OperationException;
import io.castellan.server.kafkaclient.PartitionId;
import io.castellan.server.ops.client.ClusterAuthorizedOperations;
import io.castellan.server.ops.client.KafkaClusterClient;
import io.castellan.server.ops.client.LogDirUsage;
import io.castellan.server.ops.client.PartitionHealth;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;

/**
 * Samples a Kafka cluster's metrics by sending the same requests that an admin client would. Not
 * thread-safe.
 */
final class ClusterMetricSampler {
  /**
   * The maximum length of a group id in the key of a lag time series. It bounds memory use, because
   * Kafka allows group ids of up to 32 KB.
   */
  private static final int MAX_GROUP_ID_LENGTH = 255;

  private final KafkaClusterClient kafka;
  private final boolean restricted;
  private final TopicTrafficTracker traffic;
  private final ConsumptionTracker consumption = new ConsumptionTracker();
  private final LagSampler groups;

  /**
   * One sample of the cluster's metrics, with the values to store in the metric history.
   *
   * @param values the value of each time series, the most important series first
   * @param mayDescribeCluster whether the user that took the sample has Describe permission on the
   *     cluster
   */
  record Result(
      ClusterMetricSample sample, Map<TimeSeriesKey, Float> values, boolean mayDescribeCluster) {}

  /**
   * Creates a sampler of cluster metrics.
   *
   * @param restricted whether ACLs may deny some of the sampler's requests
   * @param emptyAtMs a recent time at which the cluster had no topics, or -1 if no such time is
   *     known
   */
  ClusterMetricSampler(KafkaClusterClient kafka, boolean restricted, long emptyAtMs) {
    this.kafka = kafka;
    this.restricted = restricted;
    traffic = new TopicTrafficTracker(emptyAtMs);
    groups = new LagSampler(kafka, traffic, consumption);
  }

  /**
   * Takes a sample of the cluster's metrics. Values that are unreliable because a request failed
   * are omitted, and appear as gaps in the charts.
   *
   * @throws OperationException if no broker responds
   */
  Result sample(long nowMs) {
    Metadata.Response metadata = kafka.allMetadata();
    List<Integer> brokerIds =
        metadata.brokers().stream().map(Metadata.Response.Broker::nodeId).toList();
    if (brokerIds.isEmpty()) {
      throw OperationException.unavailable(
          "The broker has not received the cluster's metadata yet.");
    }
    boolean mayDescribeCluster = !restricted || ClusterAuthorizedOperations.fetch(kafka).describe();
    List<String> warnings = new ArrayList<>();
    LogDirUsage logDirs =
        LogDirUsage.fetch(kafka, mayDescribeCluster ? brokerIds : List.of(), null, warnings::add);
    Map<PartitionId, Long> sizes = logDirs.partitionSizes();
    Map<String, PartitionTrafficEstimator.Rate> rates =
        traffic.update(kafka, nowMs, metadata.topics(), sizes, warnings::add);
    consumption.start(nowMs);
    Map<String, Map<String, Long>> lags =
        metadata.topics().isEmpty()
            ? Map.of()
            : groups.sample(nowMs, metadata.topics(), warnings::add);

    Map<TimeSeriesKey, Float> values = new LinkedHashMap<>();
    putHealth(values, metadata);
    putBrokerSizes(values, logDirs, brokerIds.size());
    PartitionTrafficEstimator.Rate total = PartitionTrafficEstimator.Rate.ZERO;
    for (Metadata.Response.Topic topic : metadata.topics()) {
      if (!topic.isInternal()) {
        total = total.plus(rates.getOrDefault(topic.name(), PartitionTrafficEstimator.Rate.ZERO));
      }
    }
    // Without Describe permission on the cluster, the console's Kafka user may see only some of the
    // topics. The cluster-wide traffic rate is then recorded as unknown.
    putRate(values, "", mayDescribeCluster ? total : PartitionTrafficEstimator.Rate.UNKNOWN);
    var consumed = consumption.rates();
    Map<String, PartitionTrafficEstimator.Rate> consumedByTopic = new TreeMap<>();
    consumed
        .values()
        .forEach(topics ->
            topics.forEach((topic, rate) ->
                consumedByTopic.merge(topic, rate, PartitionTrafficEstimator.Rate::plus)));
    PartitionTrafficEstimator.Rate totalOut =
        consumedByTopic.values().stream()
            .reduce(PartitionTrafficEstimator.Rate.ZERO, PartitionTrafficEstimator.Rate::plus);
    boolean knowsOut = mayDescribeCluster && consumption.hasInterval();
    put(
        values,
        TimeSeriesKey.ofCluster(Measure.RECORDS_OUT),
        knowsOut ? totalOut.records() : Double.NaN);
    put(
        values,
        TimeSeriesKey.ofCluster(Measure.BYTES_OUT),
        knowsOut ? totalOut.bytes() : Double.NaN);
    putLags(values, lags);
    putTopics(values, rates, sizes);
    consumedByTopic.forEach(
        (topic, rate) -> put(values, TimeSeriesKey.of(Measure.BYTES_OUT, topic), rate.bytes()));
    Map<String, Map<String, Double>> consumeRates = putConsumeRates(values, consumed);
    return new Result(
        new ClusterMetricSample(
            nowMs, metadata, logDirs, lags, consumeRates, groups.lastActiveMs(), warnings),
        values,
        mayDescribeCluster);
  }

  private static void putHealth(Map<TimeSeriesKey, Float> values, Metadata.Response metadata) {
    int underReplicated = 0;
    int offline = 0;
    for (Metadata.Response.Topic topic : metadata.topics()) {
      for (Metadata.Response.Partition partition : topic.partitions()) {
        PartitionHealth health = PartitionHealth.of(partition);
        underReplicated += health == PartitionHealth.UNDER_REPLICATED ? 1 : 0;
        offline += health == PartitionHealth.OFFLINE ? 1 : 0;
      }
    }
    put(values, TimeSeriesKey.ofCluster(Measure.LIVE_BROKERS), metadata.brokers().size());
    put(values, TimeSeriesKey.ofCluster(Measure.UNDER_REPLICATED_PARTITIONS), underReplicated);
    put(values, TimeSeriesKey.ofCluster(Measure.OFFLINE_PARTITIONS), offline);
  }

  private static void putBrokerSizes(
      Map<TimeSeriesKey, Float> values, LogDirUsage logDirs, int liveBrokers) {
    long total = 0;
    for (Map.Entry<Integer, List<DescribeLogDirs.Response.Result>> broker :
        logDirs.byBroker().entrySet()) {
      long size =
          broker.getValue().stream()
              .flatMap(directory -> directory.topics().stream())
              .flatMap(topic -> topic.partitions().stream())
              .mapToLong(DescribeLogDirs.Response.Partition::partitionSize)
              .sum();
      put(values, TimeSeriesKey.of(Measure.BROKER_SIZE, broker.getKey().toString()), (double) size);
      total += size;
    }
    if (logDirs.byBroker().size() == liveBrokers) {
      put(values, TimeSeriesKey.ofCluster(Measure.SIZE), (double) total);
    }
  }

  private static void putLags(
      Map<TimeSeriesKey, Float> values, Map<String, Map<String, Long>> lags) {
    lags.forEach((group, topics) -> {
      if (group.length() <= MAX_GROUP_ID_LENGTH) {
        topics.forEach(
            (topic, lag) -> values.put(TimeSeriesKey.ofLag(group, topic), lag.floatValue()));
      }
    });
  }

  /** Returns the records per second, by group and then by topic. */
  private static Map<String, Map<String, Double>> putConsumeRates(
      Map<TimeSeriesKey, Float> values,
      Map<String, Map<String, PartitionTrafficEstimator.Rate>> consumed) {
    Map<String, Map<String, Double>> records = new HashMap<>();
    consumed.forEach((group, topics) ->
        topics.forEach((topic, rate) -> {
          records.computeIfAbsent(group, id -> new HashMap<>()).put(topic, rate.records());
          if (group.length() <= MAX_GROUP_ID_LENGTH) {
            put(values, new TimeSeriesKey(Measure.RECORDS_OUT, group, topic), rate.records());
          }
        }));
    return records;
  }

  /**
   * Adds each topic's metrics to the sample, busiest topics first. If the sample has too many time
   * series, those of idle topics are then the ones dropped.
   */
  private static void putTopics(
      Map<TimeSeriesKey, Float> values,
      Map<String, PartitionTrafficEstimator.Rate> rates,
      Map<PartitionId, Long> sizes) {
    Map<String, Double> topicSizes = new HashMap<>();
    sizes.forEach((id, size) -> topicSizes.merge(id.topic(), size.doubleValue(), Double::sum));
    rates.entrySet().stream()
        .sorted(Comparator.comparingDouble(topic -> -topic.getValue().records()))
        .forEachOrdered(topic -> {
          String name = topic.getKey();
          putRate(values, name, topic.getValue());
          put(
              values,
              TimeSeriesKey.of(Measure.SIZE, name),
              topicSizes.getOrDefault(name, Double.NaN));
        });
  }

  private static void putRate(
      Map<TimeSeriesKey, Float> values, String subject, PartitionTrafficEstimator.Rate rate) {
    put(values, TimeSeriesKey.of(Measure.RECORDS_IN, subject), rate.records());
    put(values, TimeSeriesKey.of(Measure.BYTES_IN, subject), rate.bytes());
  }

  /**
   * Adds a value to the metric sample, even if the value is NaN. The number of stored time series
   * is limited, and a NaN value still reserves a place for its series.
   */
  private static void put(Map<TimeSeriesKey, Float> values, TimeSeriesKey key, double value) {
    values.put(key, (float) value);
  }
}
