package io.castellan.server.zk.tool;

import io.castellan.zk.protocol.data.Acl;
import io.castellan.zk.protocol.data.StatPersisted;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.List;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/**
 * Computes the descendant count and data size of each znode's subtree while a snapshot is read.
 * Only znodes that pass a filter are included in the result.
 *
 * <p>A snapshot is in depth-first order, so a subtree is complete once a znode outside it is read.
 * The filter is applied to the subtree's root at that point.
 */
final class ZnodeSubtreeStatsCollector implements SnapshotZnodeVisitor {
  private final String start;
  private final Predicate<ZnodeSubtreeStats> filter;
  private final Deque<ZnodeSubtreeStats> open = new ArrayDeque<>();
  private final List<ZnodeSubtreeStats> subtrees = new ArrayList<>();

  /**
   * Creates a collector of per-znode subtree statistics.
   *
   * @param start the path of the topmost znode to collect, which has depth 0
   * @param filter selects the znodes to include in the result; it must accept all ancestors of any
   *     znode that it accepts
   */
  ZnodeSubtreeStatsCollector(String start, Predicate<ZnodeSubtreeStats> filter) {
    this.start = start;
    this.filter = filter;
  }

  /**
   * Returns the descendant count and data size of each collected znode's subtree, parents before
   * children.
   */
  List<ZnodeSubtreeStats> subtrees() {
    return subtrees;
  }

  @Override
  public void loadNode(String path, byte @Nullable [] data, List<Acl> acl, StatPersisted stat) {
    boolean below = path.startsWith(start.equals("/") ? start : start + "/");
    if (path.equals(start) || below) {
      int depth = depthOf(path) - depthOf(start);
      closeFrom(depth);
      ZnodeSubtreeStats subtree =
          new ZnodeSubtreeStats(path, depth, data == null ? 0 : data.length);
      open.push(subtree);
      subtrees.add(subtree);
    }
  }

  @Override
  public void endLoad() {
    closeFrom(0);
  }

  private void closeFrom(int depth) {
    while (!open.isEmpty() && open.element().depth() >= depth) {
      ZnodeSubtreeStats complete = open.pop();
      if (!open.isEmpty()) {
        open.element().add(complete);
      }
      if (!filter.test(complete)) {
        subtrees.remove(subtrees.size() - 1);
      }
    }
  }

  /** Returns the number of segments in a znode path, which is 0 for the root. */
  static int depthOf(String path) {
    return path.equals("/") ? 0 : (int) path.chars().filter(c -> c == '/').count();
  }
}
