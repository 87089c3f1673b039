package io.castellan.server.zk.tool;

import java.io.BufferedReader;
import java.io.IOException;
import java.io.PrintStream;
import java.util.List;

/**
 * Prints the differences between two trees, depth by depth, in Apache ZooKeeper's output format.
 */
final class Comparison {
  private static final String QUESTION =
      """
      - Press enter to move to print current depth layer;
      - Type a number to jump to and print all nodes at a given depth;
      - Enter an ABSOLUTE path to print the immediate subtree of a node. Path must start with '/'.
      """;

  private final Layers left;
  private final Layers right;
  private final CompareOptions options;
  private final PrintStream out;
  private final int depths;

  Comparison(Layers left, Layers right, CompareOptions options, PrintStream out) {
    this.left = left;
    this.right = right;
    this.options = options;
    this.out = out;
    this.depths = Math.max(left.size(), right.size());
  }

  /** Compares every depth, starting at the root. */
  void all() {
    tellThresholds();
    for (int depth = 0; depth < depths; depth++) {
      compareLayer(depth);
    }
    out.println("All layers compared.");
  }

  /** Compares what the user selects, until the last depth is done or the input ends. */
  void ask(BufferedReader in) throws IOException {
    int depth = 0;
    while (depth < depths) {
      out.println("Current depth is " + depth);
      out.print(QUESTION);
      out.flush();
      String answer = in.readLine();
      if (answer == null) {
        return;
      }
      tellThresholds();
      if (answer.isEmpty()) {
        compareLayer(depth++);
      } else if (answer.startsWith("/")) {
        out.println("Analysis for node " + answer);
        compareChildren(answer);
      } else if (!answer.matches("-?\\d{1,9}")) {
        out.printf(
            "Input %s is not valid. Depth must be in range [0, %d]."
                + " Path must be an absolute path which starts with '/'.%n",
            answer, depths - 1);
      } else if (Integer.parseInt(answer) < 0 || Integer.parseInt(answer) >= depths) {
        out.printf("Depth must be in range [0, %d]%n", depths - 1);
        continue;
      } else {
        depth = Integer.parseInt(answer);
        compareLayer(depth);
      }
      out.println();
    }
    out.println("All layers compared.");
  }

  private void tellThresholds() {
    out.printf(
        "Printing analysis for nodes difference larger than %d bytes"
            + " or node count difference larger than %d.%n",
        options.bytes(), options.nodes());
  }

  private void compareLayer(int depth) {
    out.println("Analysis for depth " + depth);
    compare(left.at(depth), right.at(depth));
  }

  private void compareChildren(String path) {
    int depth = SubtreeSums.levels(path);
    if (!has(left.at(depth), path) && !has(right.at(depth), path)) {
      out.printf("Path %s is neither found in left tree nor right tree.%n", path);
      return;
    }
    String above = path.equals("/") ? path : path + "/";
    compare(below(above, left.at(depth + 1)), below(above, right.at(depth + 1)));
  }

  private static boolean has(List<Subtree> layer, String path) {
    return layer.stream().anyMatch(subtree -> subtree.path().equals(path));
  }

  private static List<Subtree> below(String above, List<Subtree> layer) {
    return layer.stream().filter(subtree -> subtree.path().startsWith(above)).toList();
  }

  /** Merges and compares two lists that are sorted by path. */
  private void compare(List<Subtree> ofLeft, List<Subtree> ofRight) {
    int l = 0;
    int r = 0;
    while (l < ofLeft.size() || r < ofRight.size()) {
      int order;
      if (l == ofLeft.size()) {
        order = 1;
      } else if (r == ofRight.size()) {
        order = -1;
      } else {
        order = ofLeft.get(l).path().compareTo(ofRight.get(r).path());
        tellOrder(ofLeft.get(l), ofRight.get(r), order);
      }
      if (order < 0) {
        tellOnly("left", ofLeft.get(l++));
      } else if (order > 0) {
        tellOnly("right", ofRight.get(r++));
      } else {
        tellBoth(ofLeft.get(l++), ofRight.get(r++));
      }
    }
  }

  private void tellOrder(Subtree ofLeft, Subtree ofRight, int order) {
    if (options.debug()) {
      out.printf("Comparing %s to %s%n", name(ofLeft), name(ofRight));
      out.println(order == 0 ? "same" : (order < 0 ? "left" : "right") + " is less");
    }
  }

  private void tellOnly(String side, Subtree subtree) {
    if (subtree.bytes() > options.bytes() || subtree.descendants() > options.nodes()) {
      out.printf(
          "Node %s found only in %s tree. Descendant size: %d. Descendant count: %d%n",
          name(subtree), side, subtree.bytes(), subtree.descendants());
    } else if (options.debug() || options.interactive()) {
      out.printf("Filtered %s node %s of size %d%n", side, name(subtree), subtree.bytes());
    }
  }

  private void tellBoth(Subtree ofLeft, Subtree ofRight) {
    long bytes = ofRight.bytes() - ofLeft.bytes();
    long nodes = ofRight.descendants() - ofLeft.descendants();
    if (Math.abs(bytes) > options.bytes() || Math.abs(nodes) > options.nodes()) {
      out.printf(
          "Node %s found in both trees. Delta: %d bytes, %d descendants%n",
          name(ofLeft), bytes, nodes);
    } else if (options.debug() || options.interactive()) {
      out.printf(
          "Filtered node %s of left size %d, right size %d%n",
          name(ofLeft), ofLeft.bytes(), ofRight.bytes());
    }
  }

  /** Apache ZooKeeper prints the root as an empty name. */
  private static String name(Subtree subtree) {
    return subtree.path().equals("/") ? "" : subtree.path();
  }
}
