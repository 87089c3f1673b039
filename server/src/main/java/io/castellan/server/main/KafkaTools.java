package io.castellan.server.main;

import io.castellan.server.cli.Terminal;
import io.castellan.server.commandtree.CommandTree;
import io.castellan.server.config.ConfigException;
import io.castellan.server.config.env.OriginTrackedProperties;
import io.castellan.server.config.env.ServerConfigFromEnvVars;
import io.castellan.server.kafka.tool.ConsumerLagTool;
import io.castellan.server.logging.LogMessageEscaper;
import io.castellan.server.storagetool.StorageTool;
import java.io.FileDescriptor;
import java.io.FileOutputStream;
import java.io.PrintStream;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;

/**
 * The main class of {@code castellan lag}, {@code rebalance}, {@code drain}, {@code mirror}, {@code
 * backup}, {@code restore}, {@code migrate} and {@code remote-orphans}, and {@code
 * kafka-storage.sh}. The first argument selects the tool, and the process exits with the tool's
 * exit code.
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

    } else if (tool.equals("env-config")) {
      exitCode = printBrokerConfig(out, err);
    } else if (arguments.length > 0) {
      var terminal =
          new Terminal(
              System.in,
              out,
              err,
              Boolean.getBoolean("castellan.stdin.terminal"),
              Boolean.getBoolean("castellan.stdout.terminal"));
      exitCode = CommandTree.run(List.of(arguments), terminal, System.getenv());
    } else {
      err.println(
          "Unknown tool: "
              + tool
              + ". The tools are lag, rebalance, drain, mirror, backup, restore, migrate, remote-orphans and storage");
    }
    out.flush();
    err.flush();
    System.exit(exitCode);
  }

  /** Prints the broker's variables as a server.properties, for the image's configure script. */
  private static int printBrokerConfig(PrintStream out, PrintStream err) {
    try {
      OriginTrackedProperties broker =
          ServerConfigFromEnvVars.read(System.getenv(), List.of(), Map.of(), Path.of("/")).broker();
      out.print(broker == null ? "" : broker.toPropertiesText());
      return 0;
    } catch (ConfigException e) {
      err.println(LogMessageEscaper.escape(String.valueOf(e.getMessage())));
      return EXIT_USAGE;
    }
  }

  private static PrintStream stream(FileDescriptor descriptor) {
    return new PrintStream(new FileOutputStream(descriptor), false, StandardCharsets.UTF_8);
  }
}
