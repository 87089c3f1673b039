package io.castellan.server.console.history;

import io.castellan.server.console.history.PartitionTrafficEstimator.Rate;
import io.castellan.server.kafkaclient.PartitionId;
import io.castellan.server.lag.LogRange;
import io.castellan.server.lag.Position;
import java.util.Arrays;
import java.util.HashMap;
import java.util.Map;
import java.util.TreeMap;

/**
 * Estimates what groups consume from how their committed offsets move between two samples. A client
 * cannot see fetches, so consumers that do not commit are missing. Not thread-safe.
 */
final class ConsumptionTracker {
  private record GroupTopic(String group, String topic) {}

  /** The next offsets by partition index, plus one so that 0 means unknown. Arrays are compact. */
  private Map<GroupTopic, long[]> previous = Map.of();

  private Map<GroupTopic, long[]> current = new HashMap<>();
  private Map<String, Map<String, Rate>> rates = new TreeMap<>();
  private long timeMs = -1;
  private double seconds;

  /** Begins a sample. */
  void start(long nowMs) {
    seconds = timeMs < 0 || nowMs <= timeMs ? Double.NaN : (nowMs - timeMs) / 1000.0;
    timeMs = nowMs;
    previous = current;
    current = new HashMap<>();
    rates = new TreeMap<>();
  }

  /** Adds a group's position. A first commit and a rewind count as nothing consumed. */
  void add(
      String group, PartitionId partition, Position position, LogRange log, double bytesPerRecord) {
    if (!position.isCommitted()) {
      return;
    }
    GroupTopic key = new GroupTopic(group, partition.topic());
    int index = partition.partition();
    long[] offsets = current.getOrDefault(key, new long[0]);
    if (index >= offsets.length) {
      offsets = Arrays.copyOf(offsets, Math.max(index + 1, 2 * offsets.length));
      current.put(key, offsets);
    }
    offsets[index] = position.next(log) + 1;
    long[] before = previous.get(key);
    if (hasInterval() && before != null && index < before.length && before[index] > 0) {
      long records = Math.max(0, position.offset() + 1 - before[index]);
      Rate rate = new Rate(records / seconds, records * bytesPerRecord / seconds);
      rates
          .computeIfAbsent(group, id -> new TreeMap<>())
          .merge(partition.topic(), rate, Rate::plus);
    }
  }

  /** Returns whether time has passed since an earlier sample. */
  boolean hasInterval() {
    return !Double.isNaN(seconds);
  }

  /** Returns the rates of the latest sample, by group and then by topic. */
  Map<String, Map<String, Rate>> rates() {
    return rates;
  }
}
