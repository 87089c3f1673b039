package io.castellan.server.zk.tool;

import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;

/** The nodes of a snapshot, grouped by depth and sorted by path. */
final class SnapshotZnodeDepthIndex {
  private final List<List<ZnodeSubtreeStats>> byDepth = new ArrayList<>();
  private final long count;

  /**
   * Groups a snapshot's znodes by their depth in the tree.
   *
   * @param subtrees the statistics of every znode in the tree, root first
   */
  SnapshotZnodeDepthIndex(List<ZnodeSubtreeStats> subtrees) {
    count = subtrees.size();
    for (ZnodeSubtreeStats subtree : subtrees) {
      while (byDepth.size() <= subtree.depth()) {
        byDepth.add(new ArrayList<>());
      }
      byDepth.get(subtree.depth()).add(subtree);
    }
    byDepth.forEach(layer -> layer.sort(Comparator.comparing(ZnodeSubtreeStats::path)));
  }

  /** Returns the number of levels in the snapshot's znode tree. */
  int size() {
    return byDepth.size();
  }

  /**
   * Returns the snapshot's znodes at the given tree depth, or an empty list if the tree is not that
   * deep.
   */
  List<ZnodeSubtreeStats> at(int depth) {
    return depth < byDepth.size() ? byDepth.get(depth) : List.of();
  }

  /**
   * Returns the snapshot's znode count, total data size and znode count per depth, in Apache
   * ZooKeeper's output format.
   */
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
