package io.castellan.server.zk.tool;

import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;

/** The nodes of a snapshot, grouped by depth and sorted by path. */
final class SnapshotZnodesByDepth {
  private final List<List<ZnodeSubtreeStats>> byDepth = new ArrayList<>();
  private final long count;

  /**
   * Groups the nodes.
   *
   * @param subtrees every node of the tree, root first
   */
  SnapshotZnodesByDepth(List<ZnodeSubtreeStats> subtrees) {
    count = subtrees.size();
    for (ZnodeSubtreeStats subtree : subtrees) {
      while (byDepth.size() <= subtree.depth()) {
        byDepth.add(new ArrayList<>());
      }
      byDepth.get(subtree.depth()).add(subtree);
    }
    byDepth.forEach(layer -> layer.sort(Comparator.comparing(ZnodeSubtreeStats::path)));
  }

  /** Returns the number of depth levels. */
  int size() {
    return byDepth.size();
  }

  /** Returns the nodes at a depth, or an empty list beyond the deepest level. */
  List<ZnodeSubtreeStats> at(int depth) {
    return depth < byDepth.size() ? byDepth.get(depth) : List.of();
  }

  /** Returns the summary in Apache ZooKeeper's output format. */
  @Override
  public String toString() {
    StringBuilder text = new StringBuilder();
    text.append("Node count: ").append(count).append('\n');
    text.append("Total size: ").append(byDepth.get(0).get(0).bytes()).append('\n');
    text.append("Max depth: ").append(byDepth.size()).append('\n');
    for (int depth = 0; depth < byDepth.size(); depth++) {
      text.append("Count of nodes at depth ").append(depth).append(": ");
      text.append(byDepth.get(depth).size()).append('\n');
    }
    return text.toString();
  }
}
