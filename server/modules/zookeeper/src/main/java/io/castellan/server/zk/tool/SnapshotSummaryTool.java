package io.castellan.server.zk.tool;

import java.io.PrintStream;
import java.nio.file.Path;
import java.util.List;

/**
 * The equivalent of Apache ZooKeeper's {@code SnapshotRecursiveSummary}: prints the descendant
 * count and data size of each node that has children.
 */
public final class SnapshotSummaryTool {
  private static final int EXIT_USAGE = 2;
  private static final int EXIT_FAILED = 1;
  private static final int ARGUMENTS = 3;
  private static final String USAGE =
      """
      USAGE: SnapshotRecursiveSummary snapshot_file starting_node max_depth
             starting_node: the path of the node to start from
             max_depth: the number of levels to print, 0 for all. Totals include every level.
      """;

  private SnapshotSummaryTool() {}

  /**
   * Runs the tool.
   *
   * @return 0 on success, 2 for invalid arguments or a missing file, 1 if the snapshot cannot be
   *     read or does not contain the znode given on the command line
   */
  public static int run(List<String> arguments, PrintStream out, PrintStream err) {
    if (arguments.equals(List.of("-h")) || arguments.equals(List.of("--help"))) {
      out.print(USAGE);
      return 0;
    }
    if (arguments.size() != ARGUMENTS || !arguments.get(2).matches("\\d{1,9}")) {
      err.print(USAGE);
      return EXIT_USAGE;
    }
    String start = arguments.get(1);
    int maxDepth = Integer.parseInt(arguments.get(2));
    ZnodeSubtreeStatsCollector collector =
        new ZnodeSubtreeStatsCollector(
            start,
            node ->
                node.depth() == 0
                    || (node.descendants() > 0 && (maxDepth == 0 || node.depth() <= maxDepth)));
    return CliToolEntryPoint.runForExitCode(
        () -> {
          SnapshotFormatterTool.read(Path.of(arguments.get(0)), collector);
          if (collector.subtrees().isEmpty()) {
            throw new ZkToolException(
                EXIT_FAILED, "starting_node: " + start + " does not exist in the snapshot");
          }
          print(collector.subtrees(), out);
        },
        out,
        err);
  }

  private static void print(List<ZnodeSubtreeStats> subtrees, PrintStream out) {
    for (ZnodeSubtreeStats subtree : subtrees) {
      if (subtree.descendants() > 0) {
        String indent = "--".repeat(subtree.depth());
        out.println(indent + " " + subtree.path());
        out.println(indent + "   children: " + subtree.descendants());
        out.println(indent + "   data: " + subtree.bytes());
      }
    }
    out.println();
  }
}
