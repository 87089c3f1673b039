package io.castellan.server.zk.tree;

import java.nio.charset.StandardCharsets;
import org.jspecify.annotations.Nullable;

/**
 * Maintains quota usage: {@code /zookeeper/quota<path>/zookeeper_stats} holds the number of znodes
 * and data bytes in the subtree at {@code <path>}.
 *
 * <p>Each server updates these znodes locally, without a transaction and without changing their
 * stat. Nothing under {@code /zookeeper} is part of the tree digest. In a tree without quotas, a
 * change costs one extra lookup.
 */
final class ZnodeQuotaTracker {
  private static final String LIMITS = "zookeeper_limits";
  private static final String STATS = "zookeeper_stats";

  private ZnodeQuotaTracker() {}

  /**
   * Returns whether a znode under {@code /zookeeper/quota} is a {@code zookeeper_limits} znode,
   * which holds a quota's limits.
   */
  static boolean isLimitsNode(Znode node) {
    return node.name().equals(LIMITS);
  }

  /** Returns the path of the znode that holds a quota's limits. */
  static String limitsPath(String prefix) {
    return ImmutableDataTree.QUOTA + prefix + "/" + LIMITS;
  }

  /** Returns the path of the znode that holds a quota's usage. */
  static String statsPath(String prefix) {
    return ImmutableDataTree.QUOTA + prefix + "/" + STATS;
  }

  static ImmutableDataTree afterCreate(ImmutableDataTree image, String path, Znode node) {
    ImmutableDataTree counted = adjustUsage(image, path, 1, node.dataBytes());
    return isStatsPath(path) ? recount(counted, prefixOf(path)) : counted;
  }

  /**
   * Returns the number of znodes that {@link #afterCreate} must traverse to compute quota usage. It
   * is 0 unless the path is a quota's {@code zookeeper_stats} znode.
   */
  static int recountCost(ImmutableDataTree image, String path) {
    Znode subtreeRoot = isStatsPath(path) ? image.find(prefixOf(path)) : null;
    return subtreeRoot == null ? 0 : subtreeRoot.children().descendantCount();
  }

  static boolean isStatsPath(String path) {
    return path.startsWith(ImmutableDataTree.QUOTA + "/") && path.endsWith("/" + STATS);
  }

  static ImmutableDataTree afterDelete(ImmutableDataTree image, String path, Znode node) {
    return adjustUsage(image, path, -1, -(long) node.dataBytes());
  }

  static ImmutableDataTree afterSetData(ImmutableDataTree image, String path, long bytesDelta) {
    return bytesDelta == 0 ? image : adjustUsage(image, path, 0, bytesDelta);
  }

  /**
   * Recomputes the usage of all quotas. Called after loading a snapshot, whose stored usage may be
   * out of date.
   */
  static ImmutableDataTree recountAll(ImmutableDataTree image) {
    Znode quota = image.find(ImmutableDataTree.QUOTA);
    if (quota == null || quota.children().count() == 0) {
      return image;
    }
    ImmutableDataTree[] result = {image};
    ImmutableDataTree.forEachFrom(
        ImmutableDataTree.QUOTA,
        quota,
        (path, node) -> {
          if (node.name().equals(LIMITS)) {
            result[0] = recount(result[0], prefixOf(path));
          }
        });
    return result[0];
  }

  private static ImmutableDataTree adjustUsage(
      ImmutableDataTree image, String path, int countDelta, long bytesDelta) {
    String prefix = nearestQuotaPath(image, path);
    Znode stats = prefix == null ? null : image.find(statsPath(prefix));
    if (prefix == null || stats == null) {
      return image;
    }
    return writeStats(
        image, prefix, QuotaZnodeData.parse(stats.data()).plus(countDelta, bytesDelta));
  }

  /**
   * Returns the longest prefix of the path that has a quota, or null. A quota on the root is
   * ignored.
   */
  static @Nullable String nearestQuotaPath(ImmutableDataTree image, String path) {
    Znode node = image.find(ImmutableDataTree.QUOTA);
    if (node == null || node.children().count() == 0) {
      return null;
    }
    String nearest = null;
    int from = 1;
    while (from <= path.length()) {
      int slash = path.indexOf('/', from);
      int end = slash < 0 ? path.length() : slash;
      node = node.children().find(path, from, end);
      if (node == null) {
        break;
      }
      if (node.children().find(LIMITS) != null) {
        nearest = path.substring(0, end);
      }
      from = end + 1;
    }
    return nearest;
  }

  /**
   * Returns the path on which a quota is set, given the path of its {@code zookeeper_limits} or
   * {@code zookeeper_stats} znode.
   */
  private static String prefixOf(String nodePath) {
    return nodePath.substring(ImmutableDataTree.QUOTA.length(), nodePath.lastIndexOf('/'));
  }

  private static ImmutableDataTree recount(ImmutableDataTree image, String prefix) {
    if (image.find(statsPath(prefix)) == null) {
      return image;
    }
    long[] countAndBytes = new long[2];
    Znode subtreeRoot = prefix.isEmpty() ? null : image.find(prefix);
    if (subtreeRoot != null) {
      ImmutableDataTree.forEachNodeFrom(
          subtreeRoot,
          node -> {
            countAndBytes[0]++;
            countAndBytes[1] += node.dataBytes();
          });
    }
    return writeStats(image, prefix, QuotaZnodeData.of(countAndBytes[0], countAndBytes[1]));
  }

  private static ImmutableDataTree writeStats(
      ImmutableDataTree image, String prefix, QuotaZnodeData stats) {
    DataTreeEditor editor = new DataTreeEditor(image);
    editor.setDataWithoutStatChange(
        statsPath(prefix), stats.toString().getBytes(StandardCharsets.UTF_8));
    return editor.image();
  }
}
