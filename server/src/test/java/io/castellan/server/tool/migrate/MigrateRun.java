package io.castellan.server.tool.migrate;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.castellan.server.cli.CommandRunner;
import io.castellan.server.cli.Terminal;
import java.io.ByteArrayOutputStream;
import java.io.OutputStream;
import java.io.PrintStream;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CancellationException;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/** The result of {@code castellan migrate} in this JVM. */
record MigrateRun(int exitCode, String output) {
  static MigrateRun of(Object... arguments) {
    return withEnvironment(Map.of(), arguments);
  }

  static MigrateRun withEnvironment(Map<String, String> environment, Object... arguments) {
    ByteArrayOutputStream output = new ByteArrayOutputStream();
    PrintStream stream = new PrintStream(output, true, UTF_8);
    return new MigrateRun(
        CommandRunner.run(
            new MigrateOptions(), texts(arguments), Terminal.of(stream, stream), environment),
        output.toString(UTF_8));
  }

  /**
   * Ends a run when it has printed some lines. It prints each step before running it.
   *
   * @return false if the run had no more lines than that
   */
  static boolean interruptAfter(int lines, Object... arguments) {
    PrintStream failing =
        new PrintStream(OutputStream.nullOutputStream(), true, UTF_8) {
          private int printed;

          @Override
          public void println(@Nullable String line) {
            if (printed++ == lines && line != null && !line.matches("(?s)(Note|Done).*")) {
              throw new CancellationException();
            }
          }
        };
    try {
      assertEquals(
          0,
          CommandRunner.run(
              new MigrateOptions(), texts(arguments), Terminal.of(failing, failing), Map.of()));
      return false;
    } catch (CancellationException e) {
      return true;
    }
  }

  private static List<String> texts(Object... arguments) {
    return Stream.of(arguments)
        .flatMap(argument -> argument instanceof List<?> list ? list.stream() : Stream.of(argument))
        .map(String::valueOf)
        .toList();
  }

  void succeeds(String... expected) {
    assertEquals(0, exitCode, output);
    says(expected);
  }

  void fails(int expectedCode, String... expected) {
    assertEquals(expectedCode, exitCode, output);
    says(expected);
  }

  private void says(String... expected) {
    for (String text : expected) {
      assertTrue(output.contains(text), () -> "No \"" + text + "\" in " + output);
    }
  }
}
