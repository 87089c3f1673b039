package io.castellan.compat.deployment;

import static org.junit.jupiter.api.Assertions.assertEquals;

import io.castellan.testing.Await;
import java.io.IOException;
import java.io.OutputStream;
import java.io.UncheckedIOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.TimeUnit;

/**
 * An external command with its standard input and timeout. Running it blocks until the process
 * exits.
 */
public record ExternalCommand(List<String> words, String input, Duration timeout) {
  /**
   * The exit code and output of an external command. The exit code is 127 if the program does not
   * exist.
   */
  public record Result(int exitCode, String out, String err) {}

  public static ExternalCommand of(String... words) {
    return of(List.of(words));
  }

  static ExternalCommand of(List<String> words) {
    return new ExternalCommand(List.copyOf(words), "", Await.scaledTimeout(120));
  }

  public ExternalCommand with(String... arguments) {
    return with(List.of(arguments));
  }

  public ExternalCommand with(List<String> arguments) {
    List<String> all = new ArrayList<>(words);
    all.addAll(arguments);
    return new ExternalCommand(all, input, timeout);
  }

  ExternalCommand withInput(String text) {
    return new ExternalCommand(words, text, timeout);
  }

  ExternalCommand withTimeout(Duration limit) {
    return new ExternalCommand(words, input, limit);
  }

  public boolean succeeds() {
    return run().exitCode() == 0;
  }

  /** Returns the standard output, and fails the test unless the exit code is 0. */
  public String output() {
    Result result = run();
    assertEquals(0, result.exitCode(), () -> words + "\n" + result.out() + result.err());
    return result.out();
  }

  public Result run() {
    try {
      Path out = Files.createTempFile("castellan-command-", ".out");
      Path err = Files.createTempFile("castellan-command-", ".err");
      try {
        return new Result(exitCode(out, err), Files.readString(out), Files.readString(err));
      } finally {
        Files.delete(out);
        Files.delete(err);
      }
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      throw new IllegalStateException(e);
    }
  }

  private int exitCode(Path out, Path err) throws IOException, InterruptedException {
    // Run the program through the env command, so that a missing program gives exit code 127
    // instead of an exception.
    Process process =
        new ProcessBuilder(of("env").with(words).words())
            .redirectOutput(out.toFile())
            .redirectError(err.toFile())
            .start();
    try (OutputStream in = process.getOutputStream()) {
      in.write(input.getBytes(StandardCharsets.UTF_8));
    }
    if (!process.waitFor(timeout.toMillis(), TimeUnit.MILLISECONDS)) {
      process.descendants().forEach(ProcessHandle::destroyForcibly);
      process.destroyForcibly().waitFor();
      throw new AssertionError(words + " timed out\n" + Files.readString(err));
    }
    return process.exitValue();
  }
}
