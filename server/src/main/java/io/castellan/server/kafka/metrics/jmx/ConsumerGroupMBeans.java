package io.castellan.server.kafka.metrics.jmx;

import io.castellan.server.kafka.common.GroupLag;
import io.castellan.server.kafka.metrics.GroupMetricsSnapshot;
import io.castellan.server.lane.Clock;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;

/**
 * The MBeans of the groups that this broker coordinates: Apache Kafka's, plus a lag gauge per group
 * and topic that Apache Kafka lacks. Owned by the MBean lane; group snapshots arrive on other
 * threads.
 */
final class ConsumerGroupMBeans {
  private static final String MANAGER = "kafka.coordinator.group:type=GroupMetadataManager,name=";
  private static final String LAG = "kafka.coordinator.group:type=ConsumerGroup,name=Lag,group=";
  private static final List<String> STATES =
      List.of("PreparingRebalance", "CompletingRebalance", "Stable", "Empty", "Dead");
  private static final long REFRESH_MS = 5_000;

  /**
   * The minimum wait between refreshes of the group metrics, as a multiple of the time that the
   * last refresh took. This limits the cost on a broker with many groups.
   */
  private static final long REFRESH_BACKOFF_FACTOR = 50;

  /**
   * The latest metrics of the consumer groups, together with their lag values keyed by MBean name.
   */
  private record Snapshot(GroupMetricsSnapshot groups, Map<String, Long> lags) {}

  private final GroupMetricsSnapshot.Source source;
  private final Clock clock;
  private volatile Snapshot snapshot =
      new Snapshot(new GroupMetricsSnapshot(Map.of(), 0, List.of()), Map.of());
  private volatile long refreshAtMs;
  private final Set<String> registered = new HashSet<>();

  ConsumerGroupMBeans(GroupMetricsSnapshot.Source source, Clock clock) {
    this.source = source;
    this.clock = clock;
    this.refreshAtMs = clock.monotonicMs();
  }

  /**
   * Refreshes the consumer group metrics if a refresh is due, and registers or unregisters lag
   * MBeans to match.
   */
  void update(BrokerMBeanManager beans) {
    long nowMs = clock.monotonicMs();
    if (nowMs >= refreshAtMs) {
      refreshAtMs = Long.MAX_VALUE;
      source.collect(groups -> onSnapshot(groups, nowMs));
    }
    beans.gauge(MANAGER + "NumGroups", () -> snapshot.groups.groupCount());
    beans.gauge(MANAGER + "NumOffsets", () -> snapshot.groups.offsetCount());
    for (String state : STATES) {
      beans.gauge(
          MANAGER + "NumGroups" + state, () -> snapshot.groups.states().getOrDefault(state, 0));
    }
    Map<String, Long> lags = snapshot.lags;
    for (String name : List.copyOf(registered)) {
      if (!lags.containsKey(name)) {
        registered.remove(name);
        beans.remove(name);
      }
    }
    for (String name : lags.keySet()) {
      if (registered.add(name)) {
        beans.gauge(name, () -> snapshot.lags.getOrDefault(name, 0L));
      }
    }
  }

  private void onSnapshot(GroupMetricsSnapshot groups, long requestedMs) {
    Map<String, Long> lags = new HashMap<>();
    for (GroupLag lag : groups.lags()) {
      if (lag.isKnown()) {
        lags.merge(
            LAG
                + MBeanNameSanitizer.quoteIfNeeded(lag.group())
                + ",topic="
                + lag.partition().topic(),
            lag.records(),
            Long::sum);
      }
    }
    snapshot = new Snapshot(groups, lags);
    long nowMs = clock.monotonicMs();
    refreshAtMs = nowMs + Math.max(REFRESH_MS, REFRESH_BACKOFF_FACTOR * (nowMs - requestedMs));
  }
}
