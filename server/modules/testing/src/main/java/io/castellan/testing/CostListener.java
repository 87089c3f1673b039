package io.castellan.testing;

import io.castellan.testing.ci.JavaSource;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.concurrent.TimeUnit;
import org.junit.platform.engine.TestExecutionResult;
import org.junit.platform.launcher.TestExecutionListener;
import org.junit.platform.launcher.TestIdentifier;

/**
 * Appends a line for each test class to the file that {@code castellan.costs} names: its wall time,
 * its CPU time, the part of the wall time that it waited for {@link RealTimers}, all in
 * milliseconds, and its name. A further execution of Surefire adds its id to the name, as in {@code
 * server/kafka.broker.HandoverTest@kraft}. A JVM runs one class at a time.
 */
public final class CostListener implements TestExecutionListener {
  private final String file = System.getProperty("castellan.costs", "");
  private long startNanos;
  private long startCpuMs;
  private long startWaitedNanos;

  @Override
  public void executionStarted(TestIdentifier test) {
    if (isMeasured(test)) {
      startNanos = System.nanoTime();
      startWaitedNanos = RealTimersLock.waitedNanos();
      startCpuMs = ProcessTree.cpuMs();
    }
  }

  @Override
  public void executionFinished(TestIdentifier test, TestExecutionResult result) {
    if (isMeasured(test)) {
      long wallMs = TimeUnit.NANOSECONDS.toMillis(System.nanoTime() - startNanos);
      long cpuMs = ProcessTree.cpuMs() - startCpuMs;
      long waitedMs =
          TimeUnit.NANOSECONDS.toMillis(RealTimersLock.waitedNanos() - startWaitedNanos);
      String line = wallMs + " " + cpuMs + " " + waitedMs + " " + name(test);
      try {
        Files.writeString(
            Path.of(file), line + "\n", StandardOpenOption.CREATE, StandardOpenOption.APPEND);
      } catch (IOException e) {
        throw new UncheckedIOException(e);
      }
    }
  }

  private static String name(TestIdentifier test) {
    // Surefire runs in the module's directory.
    String module = System.getProperty("user.dir");
    String name = JavaSource.id(module, test.getUniqueIdObject().getLastSegment().getValue());
    String execution = System.getProperty("castellan.execution", "default-test");
    return execution.equals("default-test") ? name : name + "@" + execution;
  }

  private boolean isMeasured(TestIdentifier test) {
    // The segments of a top-level class are its engine and itself.
    return !file.isEmpty() && test.getUniqueIdObject().getSegments().size() == 2;
  }
}
