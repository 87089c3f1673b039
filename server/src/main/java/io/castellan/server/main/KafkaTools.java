package io.castellan.server.main;

import io.castellan.server.kafka.tool.ConsumerLagTool;
import io.castellan.server.kraft.StorageTool;
import java.io.FileDescriptor;
import java.io.FileOutputStream;
import java.io.PrintStream;
import java.nio.charset.StandardCharsets;
import java.util.List;

/**
 * The main class of {@code castellan lag} and {@code kafka-storage.sh}. The first argument selects
 * the tool, and the process exits with the tool's exit code.
 */
public final class KafkaTools {
  private static final int EXIT_USAGE = 2;

  private KafkaTools() {}

  /** Runs the Kafka tool that the first argument names, and exits with that tool's exit code. */
  public static void main(String[] arguments) throws InterruptedException {
    String tool = arguments.length == 0 ? "none" : arguments[0];
    List<String> toolArgs =
        List.of(arguments).subList(Math.min(1, arguments.length), arguments.length);
    PrintStream out = stream(FileDescriptor.out);
    PrintStream err = stream(FileDescriptor.err);
    int exitCode = EXIT_USAGE;
    if (tool.equals("lag")) {
      exitCode = ConsumerLagTool.run(toolArgs, out, err);
    } else if (tool.equals("storage")) {
      exitCode = StorageTool.run(toolArgs, out, err);
    } else {
      err.println("Unknown tool: " + tool + ". The tools are lag and storage");
    }
    out.flush();
    err.flush();
    System.exit(exitCode);
  }

  private static PrintStream stream(FileDescriptor descriptor) {
    return new PrintStream(new FileOutputStream(descriptor), false, StandardCharsets.UTF_8);
  }
}
