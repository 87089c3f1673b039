package io.castellan.server.kafka.log.segment;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;
import static org.junit.jupiter.api.Assumptions.assumeFalse;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import java.io.IOException;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import org.junit.jupiter.api.condition.OS;

/** Controls which parts of a test's files are in the page cache. */
public final class PageCacheFixtures {
  private PageCacheFixtures() {}

  /** Skips the test unless files in the directory can be evicted and their residency queried. */
  public static void assumePageCacheControl(Path directory) throws IOException {
    assumeTrue(OS.LINUX.isCurrentOs(), "eviction needs GNU dd");
    String type = Files.getFileStore(directory).type();
    assumeFalse(type.equals("tmpfs"), "tmpfs cannot evict data");
    // mincore is known to work on ext4 and XFS. Always run the tests there, so that a bug in
    // isReliable cannot silently skip them.
    assumeTrue(
        type.equals("ext4")
            || type.equals("xfs")
            || PageCacheResidencyChecker.isReliable(directory),
        "mincore is unreliable on " + type);
  }

  /**
   * Asserts a condition that holds only while a byte range is in the page cache. If the kernel has
   * evicted part of the range, the test is skipped instead. Proactive memory reclaim can evict data
   * within seconds.
   */
  public static void assertWhileCached(boolean observed, Path file, long position, long bytes)
      throws IOException {
    if (!observed) {
      assumeStillCached(file, position, bytes);
    }
    assertTrue(observed);
  }

  /** Skips the test if the kernel has evicted part of a byte range. */
  public static void assumeStillCached(Path file, long position, long bytes) throws IOException {
    try (FileChannel channel = FileChannel.open(file)) {
      assumeTrue(
          channel.map(FileChannel.MapMode.READ_ONLY, position, bytes).isLoaded(),
          "the kernel evicted " + file + " during the test");
    }
  }

  /** Evicts a file from the page cache, from a position to its end. */
  public static void evict(Path file, long fromPosition) throws IOException, InterruptedException {
    evict(file, fromPosition, 0);
  }

  /** Evicts part of a file from the page cache. A size of 0 means the rest of the file. */
  public static void evict(Path file, long fromPosition, long bytes)
      throws IOException, InterruptedException {
    try (FileChannel channel = FileChannel.open(file, StandardOpenOption.WRITE)) {
      channel.force(false); // Dirty pages cannot be evicted.
    }
    Process dd =
        new ProcessBuilder(
                "dd",
                "if=" + file,
                "of=/dev/null",
                "iflag=nocache,skip_bytes,count_bytes",
                "bs=" + Math.max(bytes, 1),
                "skip=" + fromPosition,
                "count=" + bytes)
            .start();
    assertEquals(0, dd.waitFor());
  }
}
