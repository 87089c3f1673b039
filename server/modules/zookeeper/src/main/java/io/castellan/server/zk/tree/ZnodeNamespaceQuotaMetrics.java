package io.castellan.server.zk.tree;

import java.util.Map;
import java.util.TreeMap;
import java.util.function.Function;

/**
 * The quota limits and usage of each top-level znode (namespace), for metrics. A namespace usually
 * has one quota; if it has several, only the first one visited is reported.
 */
public final class ZnodeNamespaceQuotaMetrics {
  private final Map<String, ZnodeQuotaUsage> byNamespace = new TreeMap<>();

  private ZnodeNamespaceQuotaMetrics() {}

  /**
   * Collects the quota limits and usage of each top-level znode (namespace) by walking the small
   * {@code /zookeeper/quota} subtree.
   *
   * @param maxNamespaces the maximum number of namespaces to report
   */
  public static ZnodeNamespaceQuotaMetrics of(ImmutableDataTree image, int maxNamespaces) {
    ZnodeNamespaceQuotaMetrics totals = new ZnodeNamespaceQuotaMetrics();
    Znode quota = image.find(ImmutableDataTree.QUOTA);
    if (quota != null && quota.children().count() > 0) {
      ImmutableDataTree.forEachFrom(
          "", quota, (path, node) -> totals.add(image, path, node, maxNamespaces));
    }
    return totals;
  }

  private void add(ImmutableDataTree image, String path, Znode node, int maxNamespaces) {
    if (path.isEmpty()
        || !ZnodeQuotaTracker.isLimitsNode(node)
        || byNamespace.size() >= maxNamespaces) {
      return;
    }
    String prefix = path.substring(0, path.lastIndexOf('/'));
    int slash = prefix.indexOf('/', 1);
    String namespace =
        prefix.substring(Math.min(1, prefix.length()), slash < 0 ? prefix.length() : slash);
    ZnodeQuotaUsage usage = ZnodeQuotaUsage.at(image, prefix);
    if (usage != null && !namespace.isEmpty()) {
      byNamespace.putIfAbsent(namespace, usage);
    }
  }

  /**
   * Returns the quota's znode count limit for each namespace (top-level znode) that has such a
   * limit.
   */
  public Map<String, Number> countLimits() {
    return limits(ZnodeQuotaUsage::count);
  }

  /** Returns the quota's byte limit for each namespace (top-level znode) that has such a limit. */
  public Map<String, Number> bytesLimits() {
    return limits(ZnodeQuotaUsage::bytes);
  }

  private Map<String, Number> limits(
      Function<ZnodeQuotaUsage, ZnodeQuotaUsage.LimitAndUsage> amount) {
    Map<String, Number> limits = new TreeMap<>();
    byNamespace.forEach((namespace, usage) -> {
      if (amount.apply(usage).isLimited()) {
        limits.put(namespace, amount.apply(usage).limit());
      }
    });
    return limits;
  }

  /**
   * Returns the znode count that each quota currently tracks, keyed by the top-level znode
   * (namespace) to which the quota belongs.
   */
  public Map<String, Number> countUsed() {
    return used(ZnodeQuotaUsage::count);
  }

  /**
   * Returns the data size in bytes that each quota currently tracks, keyed by the top-level znode
   * (namespace) to which the quota belongs.
   */
  public Map<String, Number> bytesUsed() {
    return used(ZnodeQuotaUsage::bytes);
  }

  private Map<String, Number> used(
      Function<ZnodeQuotaUsage, ZnodeQuotaUsage.LimitAndUsage> amount) {
    Map<String, Number> used = new TreeMap<>();
    byNamespace.forEach((namespace, usage) -> used.put(namespace, amount.apply(usage).used()));
    return used;
  }
}
