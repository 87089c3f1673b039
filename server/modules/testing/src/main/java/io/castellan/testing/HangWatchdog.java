package io.castellan.testing;

import java.io.File;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.stream.Stream;
import org.junit.platform.engine.TestExecutionResult;
import org.junit.platform.launcher.TestExecutionListener;
import org.junit.platform.launcher.TestIdentifier;
import org.junit.platform.launcher.TestPlan;

/**
 * Ends a JVM whose test outlasts JUnit's timeout, {@code castellan.timeout.seconds}, by a tenth.
 * JUnit only interrupts, which does not end a read from a socket or a pipe, and it does not time
 * constructors or dynamic tests. The threads of this JVM and of those that it started are first
 * dumped to {@code target/surefire-reports/hung-PID.txt}.
 */
public final class HangWatchdog implements TestExecutionListener {
  private static final long LIMIT_NANOS =
      TimeUnit.SECONDS.toNanos(Long.getLong("castellan.timeout.seconds", 0)) / 10 * 11;

  private volatile String lastEvent = "";
  private volatile long lastEventNanos;
  private Runnable stop = () -> {};

  @Override
  public void testPlanExecutionStarted(TestPlan plan) {
    if (LIMIT_NANOS > 0) {
      note("the start");
      Thread thread = new Thread(this::watch, "hang-watchdog");
      thread.setDaemon(true);
      thread.start();
      stop = thread::interrupt;
    }
  }

  @Override
  public void executionStarted(TestIdentifier test) {
    note("the start of " + test.getUniqueId());
  }

  @Override
  public void executionFinished(TestIdentifier test, TestExecutionResult result) {
    note("the end of " + test.getUniqueId());
  }

  @Override
  public void testPlanExecutionFinished(TestPlan plan) {
    stop.run();
  }

  private void note(String event) {
    lastEvent = event;
    lastEventNanos = nowNanos();
  }

  private static long nowNanos() {
    return System.nanoTime() - RealTimersLock.waitedNanos();
  }

  private void watch() {
    try {
      while (nowNanos() - lastEventNanos < LIMIT_NANOS) {
        TimeUnit.SECONDS.sleep(1);
      }
      dumpAndHalt();
    } catch (InterruptedException finished) {
      // The tests have ended.
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  private void dumpAndHalt() throws IOException, InterruptedException {
    ProcessHandle self = ProcessHandle.current();
    List<ProcessHandle> processes = Stream.concat(Stream.of(self), self.descendants()).toList();
    try {
      Path reports = Files.createDirectories(Path.of("target", "surefire-reports"));
      File dump = reports.resolve("hung-" + self.pid() + ".txt").toFile();
      Files.writeString(dump.toPath(), "No progress since " + lastEvent + "\n");
      String jcmd = Path.of(System.getProperty("java.home"), "bin", "jcmd").toString();
      for (ProcessHandle process : processes) {
        if (process.info().command().orElse("").endsWith("/java")) {
          new ProcessBuilder(jcmd, Long.toString(process.pid()), "Thread.print")
              .redirectErrorStream(true)
              .redirectOutput(ProcessBuilder.Redirect.appendTo(dump))
              .start()
              .waitFor(30, TimeUnit.SECONDS);
        }
      }
    } finally {
      self.descendants().forEach(ProcessHandle::destroyForcibly);
      Runtime.getRuntime().halt(1);
    }
  }
}
