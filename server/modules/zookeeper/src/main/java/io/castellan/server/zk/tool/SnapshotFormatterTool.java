package io.castellan.server.zk.tool;

import io.castellan.server.storage.StorageException;
import io.castellan.server.zk.store.ZkDataDirLayout;
import io.castellan.server.zk.store.ZkSnapshotReader;
import io.castellan.zk.protocol.jute.JuteException;
import java.io.PrintStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;

/**
 * The equivalent of Apache ZooKeeper's {@code SnapshotFormatter}: prints a snapshot's nodes and
 * sessions as text, or its nodes as JSON.
 */
public final class SnapshotFormatterTool {
  private static final int EXIT_USAGE = 2;
  private static final int EXIT_FAILED = 1;
  private static final int MAX_VALUE_BYTES = 1 << 30;
  private static final String USAGE =
      """
      USAGE: SnapshotFormatter [-d|-json] snapshot_file
             -d dump the data for each znode
             -json dump znode info in json format
      """;

  private SnapshotFormatterTool() {}

  /**
   * Runs the tool.
   *
   * @param nowMs milliseconds since the Unix epoch
   * @return 0 on success, 2 for invalid arguments or a missing file, 1 if the file cannot be read
   */
  public static int run(List<String> arguments, long nowMs, PrintStream out, PrintStream err) {
    if (arguments.equals(List.of("-h")) || arguments.equals(List.of("--help"))) {
      out.print(USAGE);
      return 0;
    }
    String mode = arguments.size() == 2 ? arguments.get(0) : "";
    boolean withData = mode.equals("-d");
    boolean json = mode.equals("-json");
    int expectedArguments = withData || json ? 2 : 1;
    if (arguments.size() != expectedArguments
        || arguments.get(expectedArguments - 1).startsWith("-")) {
      err.print(USAGE);
      return EXIT_USAGE;
    }
    Path file = Path.of(arguments.get(arguments.size() - 1));
    return CliToolEntryPoint.runForExitCode(
        () -> {
          if (json) {
            countNodes(file);
            read(file, new SnapshotJsonPrinter(out, nowMs));
          } else {
            list(file, withData, out);
          }
        },
        out,
        err);
  }

  private static void list(Path file, boolean withData, PrintStream out) throws ZkToolException {
    // Add one to match Apache ZooKeeper, which counts the root znode twice, as "" and as "/".
    out.printf("ZNode Details (count=%d):%n", countNodes(file) + 1);
    read(file, new SnapshotTextPrinter(out, withData));
  }

  /** Counts the nodes of a snapshot, which also verifies that it is readable. */
  private static long countNodes(Path file) throws ZkToolException {
    long[] nodes = {0};
    read(file, (path, data, acl, stat) -> nodes[0]++);
    return nodes[0];
  }

  /**
   * Reads a snapshot into a visitor.
   *
   * @throws ZkToolException if the file is missing or corrupt
   * @throws StorageException if it cannot be read
   */
  static void read(Path file, SnapshotZnodeVisitor visitor) throws ZkToolException {
    if (!Files.isRegularFile(file)) {
      throw new ZkToolException(EXIT_USAGE, "File '" + file.toAbsolutePath() + "' does not exist.");
    }
    try {
      ZkSnapshotReader.read(
          new ZkDataDirLayout.ZxidFile(file, ZkDataDirLayout.snapshotZxid(file)),
          visitor,
          MAX_VALUE_BYTES,
          System::nanoTime);
    } catch (JuteException e) {
      throw new ZkToolException(
          EXIT_FAILED, file + ": corrupt or incomplete snapshot: " + e.getMessage());
    }
  }
}
