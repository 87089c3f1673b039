package io.castellan.server.main;

import io.castellan.server.zk.tool.PrintZooCfgValueTool;
import io.castellan.server.zk.tool.PurgeTxnLogTool;
import io.castellan.server.zk.tool.SnapshotComparerTool;
import io.castellan.server.zk.tool.SnapshotFormatterTool;
import io.castellan.server.zk.tool.SnapshotSummaryTool;
import io.castellan.server.zk.tool.TlsFourLetterWordTool;
import io.castellan.server.zk.tool.TxnLogTool;
import java.io.BufferedReader;
import java.io.FileDescriptor;
import java.io.FileOutputStream;
import java.io.InputStreamReader;
import java.io.PrintStream;
import java.nio.charset.StandardCharsets;
import java.util.List;

/**
 * The main class of the scripts for ZooKeeper's transaction logs and snapshots, and of {@code
 * zkServer.sh status} over TLS. The first argument selects the tool, and the process exits with the
 * tool's exit code.
 */
public final class ZooKeeperTools {
  private static final int EXIT_USAGE = 2;
  private static final int BUFFER_BYTES = 1 << 16;

  private ZooKeeperTools() {}

  /**
   * Runs the ZooKeeper tool that the first argument names, and exits with that tool's exit code.
   */
  public static void main(String[] arguments) {
    String tool = arguments.length == 0 ? "none" : arguments[0];
    List<String> toolArgs =
        List.of(arguments).subList(Math.min(1, arguments.length), arguments.length);
    PrintStream out = stream(FileDescriptor.out, BUFFER_BYTES);
    PrintStream err = stream(FileDescriptor.err, 1);
    BufferedReader in =
        new BufferedReader(new InputStreamReader(System.in, StandardCharsets.UTF_8));
    int exitCode =
        switch (tool) {
          case "txnlog" -> TxnLogTool.run(toolArgs, in, out, err);
          case "snapshot" ->
              SnapshotFormatterTool.run(toolArgs, System.currentTimeMillis(), out, err);
          case "summary" -> SnapshotSummaryTool.run(toolArgs, out, err);
          case "compare" -> SnapshotComparerTool.run(toolArgs, in, out, err);
          case "purge" -> PurgeTxnLogTool.run(toolArgs, out, err);
          case "word" -> TlsFourLetterWordTool.run(toolArgs, out, err);
          case "setting" -> PrintZooCfgValueTool.run(toolArgs, out, err);
          default -> {
            err.println(
                "Unknown tool: "
                    + tool
                    + ". Use txnlog, snapshot, summary, compare, purge, word or setting");
            yield EXIT_USAGE;
          }
        };
    out.flush();
    err.flush();
    System.exit(exitCode);
  }

  /** Returns a buffered stream that always writes UTF-8, regardless of the terminal's locale. */
  private static PrintStream stream(FileDescriptor descriptor, int bufferBytes) {
    return new PrintStream(
        new java.io.BufferedOutputStream(new FileOutputStream(descriptor), bufferBytes),
        false,
        StandardCharsets.UTF_8);
  }
}
