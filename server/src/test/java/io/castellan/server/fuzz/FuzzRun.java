package io.castellan.server.fuzz;

import static org.junit.jupiter.api.Assertions.assertTrue;

import ch.qos.logback.classic.Level;
import ch.qos.logback.classic.Logger;
import com.sun.management.ThreadMXBean;
import java.io.IOException;
import java.lang.management.ManagementFactory;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.stream.Stream;
import org.slf4j.LoggerFactory;

/** Runs a target with logging off, bounds its allocation, and empties its scratch directory. */
final class FuzzRun implements AutoCloseable {
  private static final ThreadMXBean THREADS = (ThreadMXBean) ManagementFactory.getThreadMXBean();

  private final FuzzTarget target;
  private final Path directory;
  private final Logger rootLogger = (Logger) LoggerFactory.getLogger(Logger.ROOT_LOGGER_NAME);
  private final Level previousLevel = rootLogger.getLevel();
  private long allocatedBytes;

  FuzzRun(FuzzTarget target, Path directory) {
    this.target = target;
    this.directory = directory;
    rootLogger.setLevel(Level.OFF);
  }

  List<byte[]> seeds() throws Exception {
    List<byte[]> seeds = target.seeds(directory);
    empty(directory);
    return seeds;
  }

  boolean accepts(byte[] input) throws Exception {
    boolean accepted = measure(input);
    long limit = target.allocationLimitBytes(input.length);
    if (allocatedBytes > limit) {
      // Class loading allocates too, but only the first time.
      measure(input);
      assertTrue(
          allocatedBytes <= limit,
          "Allocated " + allocatedBytes + " bytes for an input of " + input.length + " bytes");
    }
    return accepted;
  }

  private boolean measure(byte[] input) throws Exception {
    long before = THREADS.getCurrentThreadAllocatedBytes();
    try {
      return target.fuzz(input.clone(), directory);
    } finally {
      allocatedBytes = THREADS.getCurrentThreadAllocatedBytes() - before;
      empty(directory);
    }
  }

  private static void empty(Path directory) throws IOException {
    try (Stream<Path> entries = Files.list(directory)) {
      for (Path entry : entries.toList()) {
        if (Files.isDirectory(entry)) {
          empty(entry);
        }
        Files.delete(entry);
      }
    }
  }

  @Override
  public void close() {
    rootLogger.setLevel(previousLevel);
  }
}
