package io.castellan.compat.harness;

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
  private static final Duration STOP_LIMIT = Waiting.patience(30);

  /** The exit code of a process that was killed by SIGKILL. */
  private static final int KILLED = 128 + 9;

  private final String name;
  private final Process process;
  private final Path log;
  private final long logStart;
  private final Duration startTime;
  private final Thread endWithUs;
  private boolean endedByUs;
  private @Nullable Complaints complaints;

  private ServerProcess(
      String name, Process process, Path log, long logStart, Duration startTime, Thread endWithUs) {
    this.name = name;
    this.process = process;
    this.log = log;
    this.logStart = logStart;
    this.startTime = startTime;
    this.endWithUs = endWithUs;
  }

  /**
   * Starts a server and waits until it is ready.
   *
   * @param name the name used in failure messages
   * @param directory the working directory; output is appended to {@code server.log} in it
   * @param environment variables to add to the inherited environment
   * @param limit the maximum time to wait for readiness
   * @throws IllegalStateException if the server exits or times out first; the message includes the
   *     end of its output
   */
  public static ServerProcess start(
      String name,
      List<String> command,
      Path directory,
      Map<String, String> environment,
      Probe ready,
      Duration limit) {
    Path log = directory.resolve("server.log");
    long logStart = log.toFile().length();
    long begun = System.nanoTime();
    Process process = spawn(command, directory, environment, log);
    Thread endWithUs = new Thread(process::destroyForcibly, "end-" + name);
    Runtime.getRuntime().addShutdownHook(endWithUs);
    try {
      Waiting.until(name + " to become ready", limit, () -> !process.isAlive() || ready.answers());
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
      Runtime.getRuntime().removeShutdownHook(endWithUs);
      throw new IllegalStateException(
          e.getMessage() + ", in " + directory + "\n" + Tail.of(log, 60), e);
    }
    return new ServerProcess(
        name, process, log, logStart, Duration.ofNanos(System.nanoTime() - begun), endWithUs);
  }

  private static Process spawn(
      List<String> command, Path directory, Map<String, String> environment, Path log) {
    ProcessBuilder builder =
        new ProcessBuilder(command)
            .directory(directory.toFile())
            .redirectErrorStream(true)
            .redirectOutput(ProcessBuilder.Redirect.appendTo(log.toFile()))
            .redirectInput(ProcessBuilder.Redirect.from(Path.of("/dev/null").toFile()));
    builder.environment().putAll(environment);
    try {
      return builder.start();
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  /**
   * Makes an unexpected exit, or an unexpected error in the output, fail the test.
   *
   * @return this process
   */
  ServerProcess heeding(Complaints heeded) {
    complaints = heeded;
    return this;
  }

  /**
   * Allows an error that the test causes on purpose.
   *
   * @param regex matches the output lines to allow
   */
  public void expectComplaint(String regex) {
    Complaints heeded = complaints;
    if (heeded != null) {
      complaints = heeded.except(regex);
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
  public ProcessUsage usage() {
    return ProcessUsage.of(process.toHandle());
  }

  /**
   * Returns the process's proportional set size: its resident memory, with shared pages divided
   * among their users.
   */
  public long proportionalBytes() {
    return ProcessUsage.proportionalBytes(process.toHandle());
  }

  /**
   * Sends SIGTERM and waits for the process to exit.
   *
   * @return the shutdown time
   * @throws IllegalStateException if it does not exit within 30 s
   */
  public Duration stop() {
    long begun = System.nanoTime();
    endAs("stopped");
    process.destroy();
    if (!awaitEnd(STOP_LIMIT)) {
      process.destroyForcibly();
      throw new IllegalStateException(
          name
              + " did not exit within "
              + STOP_LIMIT.toSeconds()
              + " s of SIGTERM\n"
              + Tail.of(log, 60));
    }
    forget();
    if (complaints != null) {
      complaints.check(name, output());
    }
    return Duration.ofNanos(System.nanoTime() - begun);
  }

  /**
   * Waits for a process that is expected to exit on its own.
   *
   * @return its exit code
   * @throws IllegalStateException if it does not exit within 30 s
   */
  public int awaitExit() {
    endedByUs = true;
    if (!awaitEnd(STOP_LIMIT)) {
      throw new IllegalStateException(
          name + " did not exit and is still running\n" + Tail.of(log, 60));
    }
    forget();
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
            name + " could not be sent SIG" + signal + ", " + state + "\n" + Tail.of(log, 60));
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
    if (process.isAlive() || process.exitValue() != KILLED) {
      endAs("killed");
    }
    endedByUs = true;
    process.destroyForcibly();
    if (!awaitEnd(STOP_LIMIT)) {
      throw new IllegalStateException(name + " survived SIGKILL, pid " + process.pid());
    }
    forget();
  }

  /**
   * Stops the server if it is still running.
   *
   * @throws IllegalStateException if it is a Castellan process that exited unexpectedly or logged
   *     unexpected errors
   */
  @Override
  public void close() {
    if (endedByUs) {
      forget();
    } else {
      stop();
    }
  }

  private void endAs(String what) {
    if (complaints != null && !process.isAlive() && !endedByUs) {
      endedByUs = true;
      forget();
      throw new IllegalStateException(
          name
              + " exited unexpectedly with status "
              + process.exitValue()
              + " before it was "
              + what
              + "\n"
              + Tail.of(log, 60));
    }
    endedByUs = true;
  }

  private void forget() {
    try {
      Runtime.getRuntime().removeShutdownHook(endWithUs);
    } catch (IllegalStateException shuttingDown) {
      // The JVM is shutting down. The hook is harmless, because the process has already exited.
    }
  }

  private boolean awaitEnd(Duration limit) {
    try {
      return process.waitFor(limit.toMillis(), TimeUnit.MILLISECONDS);
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      throw new IllegalStateException("Interrupted while waiting for " + name + " to exit", e);
    }
  }
}
