package io.castellan.server.zk.tree;

import java.util.Map;
import java.util.TreeMap;
import java.util.function.Function;

/**
 * The quota limits and usage of each top-level znode (namespace), for metrics. A namespace usually
 * has one quota; if it has several, only the first one visited is reported.
 */
public final class QuotaTotals {
  private final Map<String, QuotaUse> byName = new TreeMap<>();

  private QuotaTotals() {}

  /**
   * Collects the totals by walking the quota subtree, which is small.
   *
   * @param maxNames the maximum number of namespaces to report
   */
  public static QuotaTotals of(TreeImage image, int maxNames) {
    QuotaTotals totals = new QuotaTotals();
    Znode quota = image.find(TreeImage.QUOTA);
    if (quota != null && quota.children().count() > 0) {
      TreeImage.forEachFrom("", quota, (path, node) -> totals.add(image, path, node, maxNames));
    }
    return totals;
  }

  private void add(TreeImage image, String path, Znode node, int maxNames) {
    if (path.isEmpty() || !Quotas.isLimits(node) || byName.size() >= maxNames) {
      return;
    }
    String prefix = path.substring(0, path.lastIndexOf('/'));
    int slash = prefix.indexOf('/', 1);
    String name =
        prefix.substring(Math.min(1, prefix.length()), slash < 0 ? prefix.length() : slash);
    QuotaUse use = QuotaUse.at(image, prefix);
    if (use != null && !name.isEmpty()) {
      byName.putIfAbsent(name, use);
    }
  }

  /** Returns the znode count limit of each namespace that has one. */
  public Map<String, Number> countLimits() {
    return limits(QuotaUse::count);
  }

  /** Returns the byte limit of each namespace that has one. */
  public Map<String, Number> bytesLimits() {
    return limits(QuotaUse::bytes);
  }

  private Map<String, Number> limits(Function<QuotaUse, QuotaUse.Amount> amount) {
    Map<String, Number> limits = new TreeMap<>();
    byName.forEach(
        (name, use) -> {
          if (amount.apply(use).isLimited()) {
            limits.put(name, amount.apply(use).limit());
          }
        });
    return limits;
  }

  /** Returns the znode count of each namespace. */
  public Map<String, Number> countUsed() {
    return used(QuotaUse::count);
  }

  /** Returns the data size in bytes of each namespace. */
  public Map<String, Number> bytesUsed() {
    return used(QuotaUse::bytes);
  }

  private Map<String, Number> used(Function<QuotaUse, QuotaUse.Amount> amount) {
    Map<String, Number> used = new TreeMap<>();
    byName.forEach((name, use) -> used.put(name, amount.apply(use).used()));
    return used;
  }
}
