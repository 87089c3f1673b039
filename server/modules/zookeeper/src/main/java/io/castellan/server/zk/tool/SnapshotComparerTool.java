package io.castellan.server.zk.tool;

import java.io.BufferedReader;
import java.io.IOException;
import java.io.PrintStream;
import java.nio.file.Path;
import java.util.List;
import java.util.Locale;
import java.util.concurrent.TimeUnit;

/**
 * The equivalent of Apache ZooKeeper's {@code SnapshotComparer}: prints which subtrees grew,
 * shrank, appeared or disappeared between two snapshots.
 */
public final class SnapshotComparerTool {

  private SnapshotComparerTool() {}

  /**
   * Runs the tool.
   *
   * @param in the user's input in interactive mode
   * @return 0 on success, 2 for invalid arguments, 1 if a snapshot cannot be read
   */
  public static int run(
      List<String> arguments, BufferedReader in, PrintStream out, PrintStream err) {
    if (arguments.equals(List.of("-h")) || arguments.equals(List.of("--help"))) {
      out.print(SnapshotComparerOptions.USAGE);
      return 0;
    }
    return CliToolEntryPoint.runForExitCode(
        () -> compare(SnapshotComparerOptions.parse(arguments), in, out), out, err);
  }

  private static void compare(SnapshotComparerOptions options, BufferedReader in, PrintStream out)
      throws ZkToolException, IOException {
    out.println("Successfully parsed options!");
    SnapshotZnodeDepthIndex left = read(options.left(), out);
    SnapshotZnodeDepthIndex right = read(options.right(), out);
    out.println(left);
    out.println(right);
    SnapshotDiffPrinter printer = new SnapshotDiffPrinter(left, right, options, out);
    if (options.interactive()) {
      printer.runInteractive(in);
    } else {
      printer.compareAll();
    }
  }

  private static SnapshotZnodeDepthIndex read(Path file, PrintStream out) throws ZkToolException {
    ZnodeSubtreeStatsCollector collector = new ZnodeSubtreeStatsCollector("/", subtree -> true);
    long startNanos = System.nanoTime();
    SnapshotFormatterTool.read(file, collector);
    long readNanos = System.nanoTime();
    out.printf(
        "Deserialized snapshot in %s in %s seconds%n",
        file.getFileName(), seconds(readNanos - startNanos));
    SnapshotZnodeDepthIndex layers = new SnapshotZnodeDepthIndex(collector.subtrees());
    out.printf("Processed data tree in %s seconds%n", seconds(System.nanoTime() - readNanos));
    return layers;
  }

  private static String seconds(long nanos) {
    return String.format(Locale.ROOT, "%f", (double) nanos / TimeUnit.SECONDS.toNanos(1));
  }
}
