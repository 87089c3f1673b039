package io.castellan.server.zk.tool;

import java.io.BufferedReader;
import java.io.IOException;
import java.io.PrintStream;
import java.util.List;

/**
 * Prints the differences between two trees, depth by depth, in Apache ZooKeeper's output format.
 */
final class SnapshotDiffPrinter {
  private static final String PROMPT =
      """
      - Press enter to move to print current depth layer;
      - Type a number to jump to and print all nodes at a given depth;
      - Enter an ABSOLUTE path to print the immediate subtree of a node. Path must start with '/'.
      """;

  private final SnapshotZnodeDepthIndex left;
  private final SnapshotZnodeDepthIndex right;
  private final SnapshotComparerOptions options;
  private final PrintStream out;
  private final int depths;

  SnapshotDiffPrinter(
      SnapshotZnodeDepthIndex left,
      SnapshotZnodeDepthIndex right,
      SnapshotComparerOptions options,
      PrintStream out) {
    this.left = left;
    this.right = right;
    this.options = options;
    this.out = out;
    this.depths = Math.max(left.size(), right.size());
  }

  /** Compares the znodes of the two snapshots at every tree depth, starting at the root. */
  void compareAll() {
    printThresholds();
    for (int depth = 0; depth < depths; depth++) {
      compareLayer(depth);
    }
    out.println("All layers compared.");
  }

  /**
   * Runs the interactive mode, in which the user enters a tree depth or a znode path to compare in
   * the two snapshots. Stops after the deepest level or at the end of the input.
   */
  void runInteractive(BufferedReader in) throws IOException {
    int depth = 0;
    while (depth < depths) {
      out.println("Current depth is " + depth);
      out.print(PROMPT);
      out.flush();
      String input = in.readLine();
      if (input == null) {
        return;
      }
      printThresholds();
      if (input.isEmpty()) {
        compareLayer(depth++);
      } else if (input.startsWith("/")) {
        out.println("Analysis for node " + input);
        compareChildren(input);
      } else if (!input.matches("-?\\d{1,9}")) {
        out.printf(
            "Input %s is not valid. Depth must be in range [0, %d]."
                + " Path must be an absolute path which starts with '/'.%n",
            input, depths - 1);
      } else if (Integer.parseInt(input) < 0 || Integer.parseInt(input) >= depths) {
        out.printf("Depth must be in range [0, %d]%n", depths - 1);
        continue;
      } else {
        depth = Integer.parseInt(input);
        compareLayer(depth);
      }
      out.println();
    }
    out.println("All layers compared.");
  }

  private void printThresholds() {
    out.printf(
        "Printing analysis for nodes difference larger than %d bytes"
            + " or node count difference larger than %d.%n",
        options.byteThreshold(), options.nodeThreshold());
  }

  private void compareLayer(int depth) {
    out.println("Analysis for depth " + depth);
    compare(left.at(depth), right.at(depth));
  }

  private void compareChildren(String path) {
    int depth = ZnodeSubtreeStatsCollector.depthOf(path);
    if (!has(left.at(depth), path) && !has(right.at(depth), path)) {
      out.printf("Path %s is neither found in left tree nor right tree.%n", path);
      return;
    }
    String prefix = path.equals("/") ? path : path + "/";
    compare(below(prefix, left.at(depth + 1)), below(prefix, right.at(depth + 1)));
  }

  private static boolean has(List<ZnodeSubtreeStats> layer, String path) {
    return layer.stream().anyMatch(subtree -> subtree.path().equals(path));
  }

  private static List<ZnodeSubtreeStats> below(String prefix, List<ZnodeSubtreeStats> layer) {
    return layer.stream().filter(subtree -> subtree.path().startsWith(prefix)).toList();
  }

  /**
   * Walks the znode lists of the two snapshots in step and prints their differences. Both lists
   * must be sorted by path.
   */
  private void compare(List<ZnodeSubtreeStats> leftSide, List<ZnodeSubtreeStats> rightSide) {
    int l = 0;
    int r = 0;
    while (l < leftSide.size() || r < rightSide.size()) {
      int order;
      if (l == leftSide.size()) {
        order = 1;
      } else if (r == rightSide.size()) {
        order = -1;
      } else {
        order = leftSide.get(l).path().compareTo(rightSide.get(r).path());
        printOrder(leftSide.get(l), rightSide.get(r), order);
      }
      if (order < 0) {
        printOneSided("left", leftSide.get(l++));
      } else if (order > 0) {
        printOneSided("right", rightSide.get(r++));
      } else {
        printDelta(leftSide.get(l++), rightSide.get(r++));
      }
    }
  }

  private void printOrder(ZnodeSubtreeStats leftSide, ZnodeSubtreeStats rightSide, int order) {
    if (options.debug()) {
      out.printf("Comparing %s to %s%n", name(leftSide), name(rightSide));
      out.println(order == 0 ? "same" : (order < 0 ? "left" : "right") + " is less");
    }
  }

  private void printOneSided(String side, ZnodeSubtreeStats subtree) {
    if (subtree.bytes() > options.byteThreshold()
        || subtree.descendants() > options.nodeThreshold()) {
      out.printf(
          "Node %s found only in %s tree. Descendant size: %d. Descendant count: %d%n",
          name(subtree), side, subtree.bytes(), subtree.descendants());
    } else if (options.debug() || options.interactive()) {
      out.printf("Filtered %s node %s of size %d%n", side, name(subtree), subtree.bytes());
    }
  }

  private void printDelta(ZnodeSubtreeStats leftSide, ZnodeSubtreeStats rightSide) {
    long bytes = rightSide.bytes() - leftSide.bytes();
    long nodes = rightSide.descendants() - leftSide.descendants();
    if (Math.abs(bytes) > options.byteThreshold() || Math.abs(nodes) > options.nodeThreshold()) {
      out.printf(
          "Node %s found in both trees. Delta: %d bytes, %d descendants%n",
          name(leftSide), bytes, nodes);
    } else if (options.debug() || options.interactive()) {
      out.printf(
          "Filtered node %s of left size %d, right size %d%n",
          name(leftSide), leftSide.bytes(), rightSide.bytes());
    }
  }

  /** Returns the path as Apache ZooKeeper prints it, with an empty name for the root. */
  private static String name(ZnodeSubtreeStats subtree) {
    return subtree.path().equals("/") ? "" : subtree.path();
  }
}
