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
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/**
 * A server that a test has started, in a process of its own or {@link InJvmNode in the test's JVM}.
 * It can be stopped or killed, and a process can also be paused and measured.
 *
 * <p>Its output goes to a file in its directory, and the end of that file is included in failure
 * messages.
 */
public final class TestServer implements AutoCloseable {
  private static final Duration STOP_TIMEOUT = Await.scaledTimeout(30);

  private final String name;
  private final Path log;
  private final long logStart;
  private final Execution execution;
  private final Duration startTime;
  private boolean exitExpected;
  private @Nullable ServerLogErrorScanner logErrorCheck;

  /**
   * Starts a server and waits until it is ready.
   *
   * @param launch starts the server, which appends its output to the given file
   */
  TestServer(
      String name,
      Path directory,
      Function<Path, Execution> launch,
      ReadinessProbe ready,
      Duration timeout) {
    this.name = name;
    log = directory.resolve("server.log");
    logStart = log.toFile().length();
    long startNanos = System.nanoTime();
    execution = launch.apply(log);
    try {
      Await.until(name + " to become ready", timeout, () -> !isAlive() || ready.isReady());
      if (!isAlive()) {
        throw new IllegalStateException(
            name
                + " ended with "
                + execution.exitCode()
                + " as its exit status before it became ready");
      }
    } catch (IllegalStateException e) {
      execution.kill();
      if (!Thread.currentThread().isInterrupted()) {
        waitForExit(STOP_TIMEOUT);
      }
      throw new IllegalStateException(
          e.getMessage() + ", in " + directory + "\n" + ServerLogFileTailReader.of(log, 60), e);
    }
    startTime = Duration.ofNanos(System.nanoTime() - startNanos);
  }

  /**
   * Starts a process and waits until it is ready.
   *
   * @param name the name used in failure messages
   * @param directory the working directory; output is appended to {@code server.log} in it
   * @param environment variables to add to the inherited environment
   * @param timeout the maximum time to wait for readiness
   * @throws IllegalStateException if the server exits or times out first; the message includes the
   *     end of its output
   */
  public static TestServer start(
      String name,
      List<String> command,
      Path directory,
      Map<String, String> environment,
      ReadinessProbe ready,
      Duration timeout) {
    return new TestServer(
        name,
        directory,
        log -> new ChildProcess(command, directory, environment, log),
        ready,
        timeout);
  }

  /**
   * Enables a check that fails the test if this process exits unexpectedly or logs an unexpected
   * error.
   *
   * @return this process
   */
  TestServer withLogErrorCheck(ServerLogErrorScanner check) {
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
    return execution.process().pid();
  }

  /** Returns the time from the process's start until it was ready. */
  public Duration startTime() {
    return startTime;
  }

  public boolean isAlive() {
    return execution.isAlive();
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
    return ProcessResourceUsage.of(execution.process());
  }

  /**
   * Returns the process's proportional set size: its resident memory, with shared pages divided
   * among their users.
   */
  public long proportionalBytes() {
    return ProcessResourceUsage.proportionalBytes(execution.process());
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
    execution.terminate();
    if (!waitForExit(STOP_TIMEOUT)) {
      execution.kill();
      throw new IllegalStateException(
          name
              + " did not exit within "
              + STOP_TIMEOUT.toSeconds()
              + " s of SIGTERM\n"
              + ServerLogFileTailReader.of(log, 60));
    }
    Duration elapsed = Duration.ofNanos(System.nanoTime() - startNanos);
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
    return execution.exitCode();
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
          new ProcessBuilder("kill", "-" + signal, Long.toString(pid())).inheritIO().start();
      if (kill.waitFor() != 0) {
        String state = isAlive() ? "it is still running" : "exit code " + execution.exitCode();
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
    if (isAlive() || execution.exitCode() != Execution.KILLED) {
      markExitExpected("killed");
    }
    exitExpected = true;
    execution.kill();
    if (!waitForExit(STOP_TIMEOUT)) {
      throw new IllegalStateException(
          name + " is still running after it was killed\n" + ServerLogFileTailReader.of(log, 60));
    }
  }

  /**
   * Stops the server if it is still running.
   *
   * @throws IllegalStateException if it is a Castellan process that exited unexpectedly or logged
   *     unexpected errors
   */
  @Override
  public void close() {
    if (!exitExpected) {
      stop();
    }
  }

  private void markExitExpected(String action) {
    if (logErrorCheck != null && !isAlive() && !exitExpected) {
      exitExpected = true;
      throw new IllegalStateException(
          name
              + " exited unexpectedly with status "
              + execution.exitCode()
              + " before it was "
              + action
              + "\n"
              + ServerLogFileTailReader.of(log, 60));
    }
    exitExpected = true;
  }

  private boolean waitForExit(Duration timeout) {
    try {
      return execution.awaitExit(timeout);
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      throw new IllegalStateException("Interrupted while waiting for " + name + " to exit", e);
    }
  }
}
