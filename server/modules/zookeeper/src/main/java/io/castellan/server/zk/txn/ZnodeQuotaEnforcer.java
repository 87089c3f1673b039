package io.castellan.server.zk.txn;

import io.castellan.server.zk.tree.ImmutableDataTree;
import io.castellan.server.zk.tree.ZnodeQuotaUsage;
import java.util.LinkedHashMap;
import java.util.Map;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Checks writes against znode quotas (ZOOKEEPER-3301). A write that exceeds a hard limit is
 * rejected, and one that exceeds a soft limit is allowed with a warning. Owned by the ensemble
 * lane.
 *
 * <p>The check includes outstanding changes. Apache ZooKeeper checks only the applied tree, so
 * closely pipelined writes can exceed a quota there.
 */
final class ZnodeQuotaEnforcer {
  private static final Logger log = LoggerFactory.getLogger(ZnodeQuotaEnforcer.class);

  /** The minimum interval between log warnings about the same exceeded quota limit. */
  private static final long WARNING_INTERVAL_MS = 60_000;

  /**
   * The maximum size of the map that remembers when each exceeded quota limit was last logged as a
   * warning.
   */
  private static final int MAX_TRACKED_WARNINGS = 1000;

  private final boolean enforced;

  /** The time of the last warning about each exceeded quota limit, oldest first. */
  private final Map<Integer, Long> lastWarningMs = new LinkedHashMap<>();

  ZnodeQuotaEnforcer(boolean enforced) {
    this.enforced = enforced;
  }

  /**
   * Returns whether the change would exceed a hard limit.
   *
   * @param countDelta the change in the number of znodes
   * @param bytesDelta the change in data size
   * @param nowMs the wall-clock time
   */
  boolean exceedsHardLimit(
      ImmutableDataTree image, String path, long countDelta, long bytesDelta, long nowMs) {
    if (!enforced) {
      return false;
    }
    ZnodeQuotaUsage usage = ZnodeQuotaUsage.of(image, path);
    return usage != null
        && (checkLimit(usage.count(), countDelta, usage.prefix(), "count", nowMs)
            || checkLimit(usage.bytes(), bytesDelta, usage.prefix(), "bytes", nowMs));
  }

  /**
   * Returns whether the change exceeds a hard limit, and logs a warning for any exceeded limit. A
   * limit that the change does not affect is ignored, even if it is already exceeded.
   */
  private boolean checkLimit(
      ZnodeQuotaUsage.LimitAndUsage amount,
      long delta,
      String prefix,
      String dimension,
      long nowMs) {
    long newUsage = amount.used() + delta;
    if (delta == 0 || !amount.isLimited() || newUsage <= amount.limit()) {
      return false;
    }
    boolean hard = amount.isHard();
    // A hash, because the path may be a megabyte long.
    int warningKey = (prefix + ' ' + dimension).hashCode();
    Long previousWarningMs = lastWarningMs.get(warningKey);
    if (previousWarningMs == null || nowMs - previousWarningMs >= WARNING_INTERVAL_MS) {
      log.warn(
          "ZooKeeper quota exceeded path={} quota={} usage={} limit={} writeRejected={}",
          prefix,
          dimension,
          newUsage,
          amount.limit(),
          hard);
      lastWarningMs.remove(warningKey);
      lastWarningMs.put(warningKey, nowMs);
      if (lastWarningMs.size() > MAX_TRACKED_WARNINGS) {
        lastWarningMs.remove(lastWarningMs.keySet().iterator().next());
      }
    }
    return hard;
  }
}
