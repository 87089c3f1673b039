package io.castellan.compat.harness;

import io.castellan.testing.Await;
import java.io.IOException;
import java.io.InputStream;
import java.io.UncheckedIOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/**
 * A server running in a separate process, which can be started, probed for readiness, paused,
 * stopped or killed.
 *
 * <p>Its output goes to a file in its directory, and the end of that file is included in failure
 * messages. A shutdown hook kills the server if the test JVM exits first.
 */
public final class ServerProcess implements AutoCloseable {
  private static final Duration STOP_TIMEOUT = Await.scaledTimeout(30);

  /** The exit code of a process that was killed by SIGKILL. */
  private static final int SIGKILL_EXIT_CODE = 128 + 9;

  private final String name;
  private final Process process;
  private final Path log;
  private final long logStart;
  private final Duration startTime;
  private final Thread shutdownHook;
  private boolean exitExpected;
  private @Nullable ServerLogErrorScanner logErrorCheck;

  private ServerProcess(
      String name,
      Process process,
      Path log,
      long logStart,
      Duration startTime,
      Thread shutdownHook) {
    this.name = name;
    this.process = process;
    this.log = log;
    this.logStart = logStart;
    this.startTime = startTime;
    this.shutdownHook = shutdownHook;
  }

  /**
   * Starts a server and waits until it is ready.
   *
   * @param name the name used in failure messages
   * @param directory the working directory; output is appended to {@code server.log} in it
   * @param environment variables to add to the inherited environment
   * @param timeout the maximum time to wait for readiness
   * @throws IllegalStateException if the server exits or times out first; the message includes the
   *     end of its output
   */
  public static ServerProcess start(
      String name,
      List<String> command,
      Path directory,
      Map<String, String> environment,
      ReadinessProbe ready,
      Duration timeout) {
    Path log = directory.resolve("server.log");
    long logStart = log.toFile().length();
    long startNanos = System.nanoTime();
    Process process = spawn(command, directory, environment, log);
    Thread shutdownHook = new Thread(process::destroyForcibly, "end-" + name);
    Runtime.getRuntime().addShutdownHook(shutdownHook);
    try {
      Await.until(name + " to become ready", timeout, () -> !process.isAlive() || ready.isReady());
      if (!process.isAlive()) {
        throw new IllegalStateException(
            name
                + " ended with "
                + process.exitValue()
                + " as its exit status before it became ready");
      }
    } catch (IllegalStateException e) {
      process.destroyForcibly();
      process.onExit().join();
      Runtime.getRuntime().removeShutdownHook(shutdownHook);
      throw new IllegalStateException(
          e.getMessage() + ", in " + directory + "\n" + ServerLogFileTailReader.of(log, 60), e);
    }
    return new ServerProcess(
        name,
        process,
        log,
        logStart,
        Duration.ofNanos(System.nanoTime() - startNanos),
        shutdownHook);
  }

  private static Process spawn(
      List<String> command, Path directory, Map<String, String> environment, Path log) {
    ProcessBuilder builder =
        new ProcessBuilder(command)
            .directory(directory.toFile())
            .redirectErrorStream(true)
            .redirectOutput(ProcessBuilder.Redirect.appendTo(log.toFile()))
            .redirectInput(ProcessBuilder.Redirect.from(Path.of("/dev/null").toFile()));
    // No test may ask a cloud's metadata address for credentials.
    builder.environment().put("AWS_EC2_METADATA_DISABLED", "true");
    builder.environment().putAll(environment);
    try {
      return builder.start();
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  /**
   * Enables a check that fails the test if this process exits unexpectedly or logs an unexpected
   * error.
   *
   * @return this process
   */
  ServerProcess withLogErrorCheck(ServerLogErrorScanner check) {
    logErrorCheck = check;
    return this;
  }

  /**
   * Allows an error that the test causes on purpose.
   *
   * @param regex matches the output lines to allow
   */
  public void expectLogError(String regex) {
    ServerLogErrorScanner check = logErrorCheck;
    if (check != null) {
      logErrorCheck = check.allow(regex);
    }
  }

  public long pid() {
    return process.pid();
  }

  /** Returns the time from the process's start until it was ready. */
  public Duration startTime() {
    return startTime;
  }

  public boolean isAlive() {
    return process.isAlive();
  }

  /**
   * Returns this process's output so far, excluding that of earlier processes in the same
   * directory.
   */
  public String output() {
    try (InputStream in = Files.newInputStream(log)) {
      in.skipNBytes(logStart);
      return new String(in.readAllBytes(), StandardCharsets.UTF_8);
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  /** Returns the process's current CPU and memory usage. */
  public ProcessResourceUsage usage() {
    return ProcessResourceUsage.of(process.toHandle());
  }

  /**
   * Returns the process's proportional set size: its resident memory, with shared pages divided
   * among their users.
   */
  public long proportionalBytes() {
    return ProcessResourceUsage.proportionalBytes(process.toHandle());
  }

  /**
   * Sends SIGTERM and waits for the process to exit.
   *
   * @return the shutdown time
   * @throws IllegalStateException if it does not exit within 30 s
   */
  public Duration stop() {
    long startNanos = System.nanoTime();
    markExitExpected("stopped");
    process.destroy();
    if (!waitForExit(STOP_TIMEOUT)) {
      process.destroyForcibly();
      throw new IllegalStateException(
          name
              + " did not exit within "
              + STOP_TIMEOUT.toSeconds()
              + " s of SIGTERM\n"
              + ServerLogFileTailReader.of(log, 60));
    }
    Duration elapsed = Duration.ofNanos(System.nanoTime() - startNanos);
    removeShutdownHook();
    checkLog();
    return elapsed;
  }

  /** Throws if the check of the log is enabled and finds an unexpected error. */
  public void checkLog() {
    if (logErrorCheck != null) {
      logErrorCheck.check(name, output());
    }
  }

  /**
   * Waits for a process that is expected to exit on its own.
   *
   * @return its exit code
   * @throws IllegalStateException if it does not exit within 30 s
   */
  public int awaitExit() {
    exitExpected = true;
    if (!waitForExit(STOP_TIMEOUT)) {
      throw new IllegalStateException(
          name + " did not exit and is still running\n" + ServerLogFileTailReader.of(log, 60));
    }
    removeShutdownHook();
    return process.exitValue();
  }

  /** Sends SIGSTOP, which freezes the server but leaves its connections open. */
  public void pause() {
    signal("STOP");
  }

  /** Sends SIGCONT, which resumes a paused server. */
  public void resume() {
    signal("CONT");
  }

  private void signal(String signal) {
    try {
      Process kill =
          new ProcessBuilder("kill", "-" + signal, Long.toString(process.pid()))
              .inheritIO()
              .start();
      if (kill.waitFor() != 0) {
        String state =
            process.isAlive() ? "it is still running" : "exit code " + process.exitValue();
        throw new IllegalStateException(
            name
                + " could not be sent SIG"
                + signal
                + ", "
                + state
                + "\n"
                + ServerLogFileTailReader.of(log, 60));
      }
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      throw new IllegalStateException(
          "Interrupted while " + name + " was being sent SIG" + signal, e);
    }
  }

  /**
   * Sends SIGKILL and waits for the process to exit. It is not an error if another process has
   * already killed it.
   */
  public void kill() {
    if (process.isAlive() || process.exitValue() != SIGKILL_EXIT_CODE) {
      markExitExpected("killed");
    }
    exitExpected = true;
    process.destroyForcibly();
    if (!waitForExit(STOP_TIMEOUT)) {
      throw new IllegalStateException(name + " survived SIGKILL, pid " + process.pid());
    }
    removeShutdownHook();
  }

  /**
   * Stops the server if it is still running.
   *
   * @throws IllegalStateException if it is a Castellan process that exited unexpectedly or logged
   *     unexpected errors
   */
  @Override
  public void close() {
    if (exitExpected) {
      removeShutdownHook();
    } else {
      stop();
    }
  }

  private void markExitExpected(String action) {
    if (logErrorCheck != null && !process.isAlive() && !exitExpected) {
      exitExpected = true;
      removeShutdownHook();
      throw new IllegalStateException(
          name
              + " exited unexpectedly with status "
              + process.exitValue()
              + " before it was "
              + action
              + "\n"
              + ServerLogFileTailReader.of(log, 60));
    }
    exitExpected = true;
  }

  private void removeShutdownHook() {
    try {
      Runtime.getRuntime().removeShutdownHook(shutdownHook);
    } catch (IllegalStateException shuttingDown) {
      // The JVM is shutting down. The hook is harmless, because the process has already exited.
    }
  }

  private boolean waitForExit(Duration timeout) {
    try {
      return process.waitFor(timeout.toMillis(), TimeUnit.MILLISECONDS);
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      throw new IllegalStateException("Interrupted while waiting for " + name + " to exit", e);
    }
  }
}
