package io.castellan.server.console.history;

import io.castellan.kafka.protocol.message.Metadata;
import io.castellan.server.kafkaclient.PartitionId;
import io.castellan.server.kafkaclient.PartitionLeaders;
import io.castellan.server.kafkaclient.TopicCalls;
import io.castellan.server.lag.LogRange;
import io.castellan.server.lag.Position;
import io.castellan.server.ops.client.KafkaClusterClient;
import io.castellan.server.ops.groups.GroupScan;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.function.Consumer;

/**
 * Samples the lag and the consume rate of every group, and remembers when each was last in use. Not
 * thread-safe.
 */
final class LagSampler {
  private final KafkaClusterClient kafka;
  private final TopicTrafficTracker traffic;
  private final ConsumptionTracker consumption;

  /** Like the end offsets, these are kept while a partition is offline. */
  private final Map<PartitionId, Long> startOffsets = new HashMap<>();

  private Map<String, Activity> activity = Map.of();

  /** A changed {@code offsetSum} reveals consumers that assign their partitions themselves. */
  private record Activity(long offsetSum, long lastActiveMs) {}

  LagSampler(
      KafkaClusterClient kafka, TopicTrafficTracker traffic, ConsumptionTracker consumption) {
    this.consumption = consumption;
    this.kafka = kafka;
    this.traffic = traffic;
  }

  /** Returns the lag by group and topic. The traffic tracker must have been updated first. */
  Map<String, Map<String, Long>> sample(
      long nowMs, List<Metadata.Response.Topic> topics, Consumer<String> onFailure) {
    PartitionLeaders leaders = kafka.leaders(topics);
    startOffsets.putAll(leaders.offsets(TopicCalls.EARLIEST, onFailure));
    startOffsets.keySet().removeIf(partition -> traffic.endOffset(partition) < 0);
    // The size of a tiered log is that of its local records.
    Map<PartitionId, Long> localStarts =
        topics.stream().anyMatch(topic -> "__remote_log_metadata".equals(topic.name()))
            ? leaders.offsets(TopicCalls.EARLIEST_LOCAL, failure -> {})
            : Map.of();
    Map<String, Map<String, Long>> lags = new TreeMap<>();
    Map<String, Activity> current = new HashMap<>();
    GroupScan.forEach(
        kafka,
        progress -> {
          current.put(progress.group(), activityOf(progress, nowMs));
          progress
              .positions()
              .forEach((partition, position) -> {
                Long start = startOffsets.get(partition);
                if (start != null) {
                  LogRange log = new LogRange(start, traffic.endOffset(partition));
                  consumption.add(
                      progress.group(),
                      partition,
                      position,
                      log,
                      traffic.bytesPerRecord(
                          partition, localStarts.getOrDefault(partition, start)));
                  lags.computeIfAbsent(progress.group(), id -> new TreeMap<>())
                      .merge(partition.topic(), position.lag(log), Long::sum);
                }
              });
        },
        onFailure);
    activity = current;
    return lags;
  }

  private Activity activityOf(GroupScan.Progress progress, long nowMs) {
    long offsetSum =
        progress.positions().values().stream()
            .filter(Position::isCommitted)
            .mapToLong(Position::offset)
            .sum();
    Activity before = activity.getOrDefault(progress.group(), new Activity(offsetSum, -1));
    boolean isActive = progress.hasMembers() || offsetSum != before.offsetSum();
    return new Activity(offsetSum, isActive ? nowMs : before.lastActiveMs());
  }

  /** See {@link ClusterMetricSample#lastActiveMs}. */
  Map<String, Long> lastActiveMs() {
    Map<String, Long> times = new HashMap<>();
    activity.forEach((group, seen) -> {
      if (seen.lastActiveMs() >= 0) {
        times.put(group, seen.lastActiveMs());
      }
    });
    return times;
  }
}
