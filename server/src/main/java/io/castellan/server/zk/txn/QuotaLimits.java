package io.castellan.server.zk.txn;

import io.castellan.server.zk.tree.QuotaUse;
import io.castellan.server.zk.tree.TreeImage;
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
final class QuotaLimits {
  private static final Logger log = LoggerFactory.getLogger(QuotaLimits.class);

  /** Minimum interval between warnings for the same limit. */
  private static final long WARNING_INTERVAL_MS = 60_000;

  /** Maximum number of limits whose last warning time is kept. */
  private static final int REMEMBERED = 1000;

  private final boolean enforced;

  /** The time of the last warning for each limit, oldest first. */
  private final Map<String, Long> warnedMs = new LinkedHashMap<>();

  QuotaLimits(boolean enforced) {
    this.enforced = enforced;
  }

  /**
   * Returns whether the change would exceed a hard limit.
   *
   * @param countStep the change in the number of znodes
   * @param bytesStep the change in data size
   * @param nowMs the wall-clock time
   */
  boolean refuse(TreeImage image, String path, long countStep, long bytesStep, long nowMs) {
    if (!enforced) {
      return false;
    }
    QuotaUse use = QuotaUse.of(image, path);
    return use != null
        && (isBeyond(use.count(), countStep, use.prefix(), "count", nowMs)
            || isBeyond(use.bytes(), bytesStep, use.prefix(), "bytes", nowMs));
  }

  /**
   * Returns whether the change exceeds a hard limit, and logs a warning for any exceeded limit. A
   * limit that the change does not affect is ignored, even if it is already exceeded.
   */
  private boolean isBeyond(
      QuotaUse.Amount amount, long step, String prefix, String what, long nowMs) {
    long wanted = amount.used() + step;
    if (step == 0 || !amount.isLimited() || wanted <= amount.limit()) {
      return false;
    }
    boolean hard = amount.isHard();
    String limit = prefix + ' ' + what;
    Long before = warnedMs.get(limit);
    if (before == null || nowMs - before >= WARNING_INTERVAL_MS) {
      log.warn(
          "ZooKeeper quota exceeded path={} {}={} {}Limit={}{}",
          prefix,
          what,
          wanted,
          hard ? "hard" : "soft",
          amount.limit(),
          hard ? " (write rejected)" : "");
      warnedMs.remove(limit);
      warnedMs.put(limit, nowMs);
      if (warnedMs.size() > REMEMBERED) {
        warnedMs.remove(warnedMs.keySet().iterator().next());
      }
    }
    return hard;
  }
}
