package io.castellan.server.main;

import io.castellan.server.amqp.ctl.CliTool;
import io.castellan.server.amqp.importer.ImportOptions;
import io.castellan.server.cli.CommandRunner;
import io.castellan.server.cli.Terminal;
import java.io.BufferedOutputStream;
import java.io.FileDescriptor;
import java.io.FileOutputStream;
import java.io.PrintStream;
import java.nio.charset.StandardCharsets;
import java.util.List;

/**
 * The main class of {@code rabbitmqctl}, of the {@code rabbitmq-*} tools, and of {@code castellan
 * import-rabbitmq}.
 */
public final class RabbitTools {
  private RabbitTools() {}

  /** Runs the tool that the first argument names, and exits with that tool's exit code. */
  public static void main(String[] arguments) {
    List<String> toolArgs = List.of(arguments).subList(1, arguments.length);
    PrintStream out = stream(FileDescriptor.out);
    PrintStream err = stream(FileDescriptor.err);
    int exitCode =
        arguments[0].equals("import-rabbitmq")
            ? CommandRunner.run(
                new ImportOptions(), toolArgs, Terminal.of(out, err), System.getenv())
            : new CliTool(arguments[0], System.getenv(), System.in, out, err).run(toolArgs);
    out.flush();
    err.flush();
    System.exit(exitCode);
  }

  private static PrintStream stream(FileDescriptor descriptor) {
    return new PrintStream(
        new BufferedOutputStream(new FileOutputStream(descriptor)), false, StandardCharsets.UTF_8);
  }
}
