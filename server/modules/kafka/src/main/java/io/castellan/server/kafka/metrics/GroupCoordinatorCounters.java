package io.castellan.server.kafka.metrics;

import io.castellan.server.kafka.group.GroupMetricsListener;
import io.castellan.server.kafka.group.common.GroupKind;
import io.castellan.server.metrics.MBeanNamePrefix;
import io.castellan.server.metrics.PerEntityMetrics;
import java.util.EnumSet;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.LongAdder;

/**
 * Counts group coordinator events since the broker started. Updated by the coordinator lanes and
 * readable from any thread.
 */
public final class GroupCoordinatorCounters implements GroupMetricsListener {
  private final LongAdder committed = new LongAdder();
  private final LongAdder expired = new LongAdder();
  private final LongAdder deleted = new LongAdder();
  private final Map<GroupKind, LongAdder> rebalances = new ConcurrentHashMap<>();

  @Override
  public void onOffsetsCommitted(int offsets) {
    committed.add(offsets);
  }

  @Override
  public void onOffsetsExpired(int offsets) {
    expired.add(offsets);
  }

  @Override
  public void onOffsetsDeleted(int offsets) {
    deleted.add(offsets);
  }

  @Override
  public void onRebalanceCompleted(GroupKind kind) {
    rebalances(kind).increment();
  }

  private LongAdder rebalances(GroupKind kind) {
    return rebalances.computeIfAbsent(kind, first -> new LongAdder());
  }

  /** Registers the offset and rebalance counters as attributes of the group coordinator's MBean. */
  public static void declare(PerEntityMetrics<GroupCoordinatorCounters> set, MBeanNamePrefix type) {
    set.counter(
        type.attribute("offset-commit-count", "Offsets committed"), "", c -> c.committed.sum());
    set.counter(
        type.attribute("offset-expiration-count", "Offsets that expired"),
        "",
        c -> c.expired.sum());
    set.counter(
        type.attribute("offset-deletion-count", "Offsets deleted by admin requests"),
        "",
        c -> c.deleted.sum());
    set.counter(
        type.attribute("group-completed-rebalance-count", "Completed rebalances of classic groups"),
        "",
        c -> c.rebalances(GroupKind.CLASSIC).sum());
    for (GroupKind kind : EnumSet.complementOf(EnumSet.of(GroupKind.CLASSIC))) {
      set.counter(
          type.attribute(
              kind.text() + "-group-rebalance-count",
              "New target assignments of " + kind.text() + " groups"),
          "",
          c -> c.rebalances(kind).sum());
    }
  }
}
