package io.castellan.server.kafka.metrics;

import io.castellan.server.kafka.common.GroupLag;
import java.util.List;
import java.util.Map;
import java.util.function.Consumer;

/**
 * A snapshot of the groups that one broker coordinates.
 *
 * @param states the number of groups in each state, such as {@code Stable}
 * @param offsetCount the number of committed offsets; share groups have none
 * @param lags the lag of each group on each partition
 */
public record GroupMetricsSnapshot(
    Map<String, Integer> states, int offsetCount, List<GroupLag> lags) {

  /** Supplies snapshots of the group metrics. */
  public interface Source {
    /**
     * Collects the group metrics from the group coordinator and from the leaders of the partitions
     * that the groups consume. May be called from any thread.
     *
     * @param callback called once, on a thread that is allowed to do slow work
     */
    void collect(Consumer<GroupMetricsSnapshot> callback);
  }

  /** Returns the total number of groups. */
  public int groupCount() {
    return states.values().stream().mapToInt(Integer::intValue).sum();
  }
}
