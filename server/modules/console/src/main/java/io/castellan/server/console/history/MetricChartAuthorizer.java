package io.castellan.server.console.history;

import io.castellan.server.console.client.DescribePermissionChecker;
import io.castellan.server.console.history.TimeSeriesKey.Measure;
import io.castellan.server.console.web.UserSession;
import io.castellan.server.failure.OperationException;
import io.castellan.server.ops.client.KafkaClusterClient;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.TreeMap;
import java.util.function.Predicate;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Selects the time series for a chart. This is the only place where the viewer's permissions are
 * applied to the metric history.
 *
 * <p>It requires the same permissions as Kafka does for the same data. Offsets need Describe on the
 * topic. Lag and consume rates need Describe on the group and the topic. Sizes and totals need
 * Describe on the cluster.
 */
final class MetricChartAuthorizer {
  private static final int MAX_LINES = 6;

  /**
   * The maximum number of groups that are considered for a lag chart. Only this many groups with
   * the largest lag are checked for the viewer's Describe permission.
   */
  private static final int MAX_CANDIDATE_GROUPS = 200;

  private MetricChartAuthorizer() {}

  /**
   * Fails unless the viewer may describe everything that the query names.
   *
   * @throws OperationException with status 403, or 404 for a topic that does not exist
   */
  static void authorize(UserSession session, MetricChartQuery query) {
    KafkaClusterClient kafka = session.kafka();
    if (query.topic() != null) {
      kafka.topic(query.topic());
    }
    String group = query.group();
    if (group != null
        && DescribePermissionChecker.describableGroups(kafka, List.of(group)).isEmpty()) {
      throw OperationException.forbidden("This chart needs Describe permission on the group.");
    }
    boolean needsCluster =
        switch (query.metric()) {
          case LAG, RECORDS_OUT -> false;
          case RECORDS_IN -> query.topic() == null;
          default -> true;
        };
    if (needsCluster && !session.clusterPermissions().describe()) {
      throw OperationException.forbidden("This chart needs Describe permission on the cluster.");
    }
  }

  /**
   * Returns the lines to draw in the requested metrics chart. The caller must first check the
   * viewer's permissions with {@link #authorize}.
   */
  static List<ChartLineDefinition> select(
      KafkaClusterClient kafka,
      MetricHistoryStore store,
      MetricChartQuery query,
      @Nullable ClusterMetricSample latest) {
    String topic = Objects.requireNonNullElse(query.topic(), "");
    return switch (query.metric()) {
      case RECORDS_IN ->
          List.of(
              ChartLineDefinition.of("Records in", TimeSeriesKey.of(Measure.RECORDS_IN, topic)));
      case BYTES_IN ->
          List.of(ChartLineDefinition.of("Bytes in", TimeSeriesKey.of(Measure.BYTES_IN, topic)));
      case BYTES_OUT ->
          List.of(ChartLineDefinition.of("Bytes out", TimeSeriesKey.of(Measure.BYTES_OUT, topic)));
      case SIZE ->
          List.of(
              ChartLineDefinition.of(
                  "Size",
                  query.broker() == null
                      ? TimeSeriesKey.of(Measure.SIZE, topic)
                      : TimeSeriesKey.of(Measure.BROKER_SIZE, query.broker().toString())));
      case UNHEALTHY_PARTITIONS ->
          List.of(
              ChartLineDefinition.of(
                  "Under-replicated", TimeSeriesKey.ofCluster(Measure.UNDER_REPLICATED_PARTITIONS)),
              ChartLineDefinition.of(
                  "Offline", TimeSeriesKey.ofCluster(Measure.OFFLINE_PARTITIONS)));
      case LIVE_BROKERS ->
          List.of(
              ChartLineDefinition.of(
                  "Live brokers", TimeSeriesKey.ofCluster(Measure.LIVE_BROKERS)));
      case LAG, RECORDS_OUT -> {
        Measure measure = query.metric() == ChartedMetric.LAG ? Measure.LAG : Measure.RECORDS_OUT;
        if (query.group() == null) {
          yield byGroup(
              kafka,
              store,
              measure,
              topic.isEmpty() ? visibleTopics(kafka) : Set.of(topic),
              latest);
        }
        yield topic.isEmpty()
            ? ofGroup(kafka, store, measure, query.group())
            : List.of(
                ChartLineDefinition.of(topic, new TimeSeriesKey(measure, query.group(), topic)));
      }
    };
  }

  /**
   * Returns the chart lines for a group: its total, and the topics with the largest values. Only
   * topics that the viewer may describe are included.
   */
  private static List<ChartLineDefinition> ofGroup(
      KafkaClusterClient kafka, MetricHistoryStore store, Measure measure, String group) {
    Set<String> topics = visibleTopics(kafka);
    Predicate<TimeSeriesKey> visible =
        key ->
            key.measure() == measure && key.subject().equals(group) && topics.contains(key.topic());
    List<ChartLineDefinition> lines = new ArrayList<>();
    lines.add(new ChartLineDefinition("Total", new TimeSeriesKey(measure, group, ""), visible));
    List<TimeSeriesKey> largest = largestFirst(store.latest(visible), MAX_LINES - 1);
    if (largest.size() > 1) {
      largest.stream()
          .sorted(Comparator.comparing(TimeSeriesKey::topic))
          .forEachOrdered(key -> lines.add(ChartLineDefinition.of(key.topic(), key)));
    }
    return lines;
  }

  /**
   * Returns a chart line for each of the groups with the largest values in the given topics. Half
   * of the lines are kept for groups that are in use, because abandoned ones have the largest lag.
   * Groups that the viewer may not describe are left out.
   */
  private static List<ChartLineDefinition> byGroup(
      KafkaClusterClient kafka,
      MetricHistoryStore store,
      Measure measure,
      Set<String> topics,
      @Nullable ClusterMetricSample latest) {
    Predicate<TimeSeriesKey> inTopics =
        key -> key.measure() == measure && topics.contains(key.topic());
    Map<String, Float> totals = new TreeMap<>();
    store.latest(inTopics).forEach((key, lag) -> totals.merge(key.subject(), lag, Float::sum));
    List<String> largest = largestFirst(totals, MAX_CANDIDATE_GROUPS);
    List<String> inUse =
        latest == null
            ? List.of()
            : largestFirst(totals, totals.size()).stream()
                .filter(latest.lastActiveMs()::containsKey)
                .sorted(Comparator.comparingLong(latest::idleMs))
                .limit(MAX_CANDIDATE_GROUPS)
                .toList();
    Set<String> groups =
        DescribePermissionChecker.describableGroups(
            kafka, Stream.concat(inUse.stream(), largest.stream()).distinct().toList());
    return Stream.concat(
            inUse.stream().filter(groups::contains).limit(MAX_LINES / 2),
            largest.stream().filter(groups::contains))
        .distinct()
        .limit(MAX_LINES)
        .sorted()
        .map(group ->
            new ChartLineDefinition(
                group,
                new TimeSeriesKey(measure, group, ""),
                inTopics.and(key -> key.subject().equals(group))))
        .toList();
  }

  private static Set<String> visibleTopics(KafkaClusterClient kafka) {
    return kafka.allMetadata().topics().stream()
        .map(topic -> String.valueOf(topic.name()))
        .collect(Collectors.toSet());
  }

  private static <K> List<K> largestFirst(Map<K, Float> lags, int limit) {
    return lags.entrySet().stream()
        .sorted(Map.Entry.<K, Float>comparingByValue().reversed())
        .limit(limit)
        .map(Map.Entry::getKey)
        .toList();
  }
}
