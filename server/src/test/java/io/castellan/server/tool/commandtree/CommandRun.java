package io.castellan.server.tool.commandtree;

import io.castellan.server.cli.Terminal;
import java.io.ByteArrayInputStream;
import java.io.ByteArrayOutputStream;
import java.io.PrintStream;
import java.nio.charset.StandardCharsets;
import java.util.List;
import java.util.Map;

/** The outcome of a {@code castellan} command that ran in the test's JVM. */
public record CommandRun(int exitCode, String out, String err) {
  public static CommandRun of(String... arguments) throws InterruptedException {
    return of(Map.of(), "", false, arguments);
  }

  /** Runs a command with an environment and an input, on a terminal or between pipes. */
  public static CommandRun of(
      Map<String, String> environment, String input, boolean terminal, String... arguments)
      throws InterruptedException {
    var out = new ByteArrayOutputStream();
    var err = new ByteArrayOutputStream();
    int exitCode =
        CommandTree.run(
            List.of(arguments),
            new Terminal(
                new ByteArrayInputStream(input.getBytes(StandardCharsets.UTF_8)),
                new PrintStream(out, true, StandardCharsets.UTF_8),
                new PrintStream(err, true, StandardCharsets.UTF_8),
                terminal,
                terminal),
            environment);
    return new CommandRun(
        exitCode, out.toString(StandardCharsets.UTF_8), err.toString(StandardCharsets.UTF_8));
  }
}
