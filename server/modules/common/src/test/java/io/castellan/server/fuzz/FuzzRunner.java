package io.castellan.server.fuzz;

import static org.junit.jupiter.api.Assertions.assertTrue;

import ch.qos.logback.classic.Level;
import ch.qos.logback.classic.Logger;
import ch.qos.logback.classic.spi.ILoggingEvent;
import ch.qos.logback.classic.spi.ThrowableProxy;
import ch.qos.logback.core.AppenderBase;
import com.sun.management.ThreadMXBean;
import io.netty.util.concurrent.FastThreadLocal;
import java.io.IOException;
import java.lang.management.ManagementFactory;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.slf4j.LoggerFactory;

/**
 * Runs a fuzz target with the checks that all targets share: allocation is bounded, and no bug is
 * hidden by a catch-all that only logs it. Log output is suppressed during the run.
 */
final class FuzzRunner implements AutoCloseable {
  private static final ThreadMXBean THREADS = (ThreadMXBean) ManagementFactory.getThreadMXBean();

  private final FuzzTarget target;
  private final Path directory;
  private final long overheadPerByte;
  private final Logger logger = (Logger) LoggerFactory.getLogger("io.castellan");
  private final @Nullable Level previousLevel = logger.getLevel();
  private final Thread thread = Thread.currentThread();
  private final BugDetector bugDetector = new BugDetector();
  private @Nullable RuntimeException loggedBug;
  private long allocatedBytes;

  /**
   * Prepares a fuzz target for running inputs.
   *
   * @param overheadPerByte the extra bytes that the fuzzer's instrumentation may allocate per input
   *     byte
   */
  FuzzRunner(FuzzTarget target, Path directory, long overheadPerByte) {
    this.overheadPerByte = overheadPerByte;
    this.target = target;
    this.directory = directory;
    bugDetector.start();
    logger.addAppender(bugDetector);
    logger.setAdditive(false);
    logger.setLevel(Level.ERROR);
  }

  List<byte[]> seeds() throws Exception {
    List<byte[]> seeds = target.seeds(directory);
    clearDirectory(directory);
    return seeds;
  }

  boolean accepts(byte[] input) throws Exception {
    boolean accepted = measure(input);
    if (loggedBug != null) {
      throw loggedBug;
    }
    long limit = target.allocationLimitBytes(input.length) + overheadPerByte * input.length;
    if (allocatedBytes > limit) {
      // Measure again, because the first run may have included allocations for class loading.
      measure(input);
      assertTrue(
          allocatedBytes <= limit,
          "Allocated " + allocatedBytes + " bytes for an input of " + input.length + " bytes");
    }
    return accepted;
  }

  private boolean measure(byte[] input) throws Exception {
    loggedBug = null;
    long before = THREADS.getCurrentThreadAllocatedBytes();
    try {
      return target.fuzz(input.clone(), directory);
    } finally {
      allocatedBytes = THREADS.getCurrentThreadAllocatedBytes() - before;
      clearDirectory(directory);
    }
  }

  private static void clearDirectory(Path directory) throws IOException {
    try (Stream<Path> entries = Files.list(directory)) {
      for (Path entry : entries.toList()) {
        if (Files.isDirectory(entry)) {
          clearDirectory(entry);
        }
        Files.delete(entry);
      }
    }
  }

  @Override
  public void close() {
    logger.setLevel(previousLevel);
    logger.setAdditive(true);
    logger.detachAppender(bugDetector);
    // Unlike the server's threads, a test thread does not free its decompression buffer on exit.
    FastThreadLocal.removeAll();
  }

  private final class BugDetector extends AppenderBase<ILoggingEvent> {
    @Override
    protected void append(ILoggingEvent event) {
      if (thread.equals(Thread.currentThread())
          && event.getThrowableProxy() instanceof ThrowableProxy proxy
          && proxy.getThrowable() instanceof RuntimeException bug
          && proxy.getClassName().startsWith("java.")) {
        loggedBug = bug;
      }
    }
  }
}
