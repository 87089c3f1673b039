package io.castellan.server.zk.metrics;

import io.castellan.server.metrics.KeyedMetrics;
import io.castellan.server.metrics.SummaryMetric;
import org.jspecify.annotations.Nullable;

/**
 * Records the bytes read or written under each top-level znode (namespace). Owned by the ensemble
 * lane.
 *
 * <p>It runs on every read and write, so it avoids allocating a substring: an open-addressing hash
 * table is probed with a region of the path. The number of namespaces is bounded, so the table
 * never fills up.
 */
public final class NamespaceTraffic {
  /**
   * The maximum number of namespaces (top-level znodes) that get their own metrics. Without a
   * limit, clients could create any number of metrics.
   */
  public static final int MAX_NAMESPACES = 1024;

  /**
   * The maximum length of a top-level znode name that gets its own metrics. It is limited because
   * each name is retained forever and repeated in every scrape.
   */
  static final int MAX_NAME_LENGTH = 255;

  private static final int SLOTS = 4 * MAX_NAMESPACES;
  private static final int HASH_FACTOR = 31;

  private final KeyedMetrics<SummaryMetric> summarySet;
  private final @Nullable String[] names = new @Nullable String[SLOTS];
  private final @Nullable SummaryMetric[] summaries = new @Nullable SummaryMetric[SLOTS];

  NamespaceTraffic(KeyedMetrics<SummaryMetric> summarySet) {
    this.summarySet = summarySet;
  }

  /**
   * Adds bytes to the count of the path's top-level znode (its namespace). Operations on the root
   * znode are not counted.
   */
  void add(String path, long bytes) {
    int slash = path.indexOf('/', 1);
    int end = slash < 0 ? path.length() : slash;
    if (end <= 1 || end - 1 > MAX_NAME_LENGTH) {
      return;
    }
    int hash = 0;
    for (int i = 1; i < end; i++) {
      hash = HASH_FACTOR * hash + path.charAt(i);
    }
    for (int slot = hash & (SLOTS - 1); ; slot = (slot + 1) & (SLOTS - 1)) {
      String name = names[slot];
      if (name == null) {
        addNew(slot, path.substring(1, end), bytes);
        return;
      }
      if (name.length() == end - 1 && path.regionMatches(1, name, 0, end - 1)) {
        SummaryMetric summary = summaries[slot];
        if (summary != null) {
          summary.add(bytes);
        }
        return;
      }
    }
  }

  private void addNew(int slot, String name, long bytes) {
    SummaryMetric summary = summarySet.of(name);
    if (summary != null) {
      names[slot] = name;
      summaries[slot] = summary;
      summary.add(bytes);
    }
  }
}
