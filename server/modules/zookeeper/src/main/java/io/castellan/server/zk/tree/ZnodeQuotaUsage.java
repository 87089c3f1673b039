package io.castellan.server.zk.tree;

import org.jspecify.annotations.Nullable;

/**
 * The limits and current usage of one quota.
 *
 * @param prefix the path on which the quota is set
 * @param count the limit and usage for the number of znodes in the subtree
 * @param bytes the limit and usage for the total data size of the subtree
 */
public record ZnodeQuotaUsage(String prefix, LimitAndUsage count, LimitAndUsage bytes) {
  /**
   * One limit of a znode quota (znode count or bytes), with the current usage.
   *
   * @param soft the limit above which a warning is logged, or -1 for none
   * @param hard the enforced limit, which overrides the soft limit, or -1 for none
   */
  public record LimitAndUsage(long used, long soft, long hard) {
    /** Returns whether a soft or hard limit is set. */
    public boolean isLimited() {
      return soft > -1 || hard > -1;
    }

    /** Returns whether a hard limit is set. */
    public boolean isHard() {
      return hard > -1;
    }

    /** Returns the hard limit if it is set, and the soft limit otherwise. */
    public long limit() {
      return isHard() ? hard : soft;
    }
  }

  /**
   * Returns the quota that applies to a path, or null if there is none. Also returns null if the
   * quota's {@code zookeeper_limits} or {@code zookeeper_stats} znode is missing.
   */
  public static @Nullable ZnodeQuotaUsage of(ImmutableDataTree image, String path) {
    String prefix = ZnodeQuotaTracker.nearestQuotaPath(image, path);
    return prefix == null ? null : at(image, prefix);
  }

  /**
   * Returns the quota that is set on exactly this path. Returns null if the quota's {@code
   * zookeeper_limits} or {@code zookeeper_stats} znode is missing.
   */
  static @Nullable ZnodeQuotaUsage at(ImmutableDataTree image, String prefix) {
    Znode limits = image.find(ZnodeQuotaTracker.limitsPath(prefix));
    Znode stats = image.find(ZnodeQuotaTracker.statsPath(prefix));
    if (limits == null || stats == null) {
      return null;
    }
    QuotaZnodeData limit = QuotaZnodeData.parse(limits.data());
    QuotaZnodeData used = QuotaZnodeData.parse(stats.data());
    return new ZnodeQuotaUsage(
        prefix,
        new LimitAndUsage(used.count(), limit.count(), limit.countHardLimit()),
        new LimitAndUsage(used.bytes(), limit.bytes(), limit.byteHardLimit()));
  }
}
