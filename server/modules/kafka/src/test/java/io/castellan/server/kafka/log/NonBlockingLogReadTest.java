package io.castellan.server.kafka.log;

import static io.castellan.server.kafka.log.segment.PageCacheFixtures.assertWhileCached;
import static io.castellan.server.kafka.log.segment.PageCacheFixtures.assumeStillCached;
import static java.util.Objects.requireNonNull;
import static org.junit.jupiter.api.Assertions.assertFalse;

import io.castellan.server.kafka.log.segment.PageCacheFixtures;
import java.io.IOException;
import java.nio.file.Path;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Tests which reads of a backlog may run on an event loop, depending on the real page cache. */
class NonBlockingLogReadTest {
  private static final int MIB = 1 << 20;

  /** The number of batches. Each has one record and a little more than half a MiB. */
  private static final int BATCHES = 48;

  private final PartitionLogFixture test;
  private final Path logFile;
  private final Path indexFile;

  NonBlockingLogReadTest(@TempDir Path root) throws IOException {
    test = PartitionLogFixture.create(root);
    logFile = test.directory.resolve("00000000000000000000.log");
    indexFile = test.directory.resolve("00000000000000000000.index");
  }

  @BeforeEach
  void fill() throws IOException {
    PageCacheFixtures.assumePageCacheControl(test.directory);
    String value = "x".repeat(MIB / 2);
    for (int i = 0; i < BATCHES; i++) {
      test.appendValues(1, value);
    }
  }

  @AfterEach
  void close() {
    test.close();
  }

  @Test
  void onlyFirstReadOfCachedSegmentBlocksAfterRestart() throws IOException {
    test.restart();
    assertWhileCached(load(0), logFile, 0, BATCHES * MIB / 2);
    for (int offset = 0; offset < BATCHES; offset++) {
      assertWhileCached(isNonBlocking(offset), logFile, 0, BATCHES * MIB / 2);
    }
  }

  @Test
  void evictedBacklogIsReadFromDiskEvenIfRecentlyAppended() throws Exception {
    PageCacheFixtures.evict(logFile, 12 * MIB);
    assertWhileCached(load(0) && isNonBlocking(1), logFile, 0, 12 * MIB);
    assertFalse(isNonBlocking(28));
    assertFalse(load(28));
  }

  @Test
  void readIsTreatedAsUncachedIfFollowingDataIsEvicted() throws Exception {
    test.restart();
    PageCacheFixtures.evict(logFile, 4 * MIB);
    assertFalse(load(0));
    assertFalse(isNonBlocking(0));
  }

  @Test
  void evictedRangeBlocksOnlyReadsThatOverlapIt() throws Exception {
    test.restart();
    PageCacheFixtures.evict(logFile, 4 * MIB, 2 * MIB);
    boolean isUndisturbed = load(0) && isNonBlocking(2);
    assumeStillCached(logFile, 0, 4 * MIB);
    assertWhileCached(isUndisturbed, logFile, 6 * MIB, 12 * MIB);
    assertFalse(isNonBlocking(9));
    assertWhileCached(load(9), logFile, 6 * MIB, 12 * MIB);
  }

  @Test
  void evictedIndexIsLoadedByBlockingRead() throws Exception {
    test.restart();
    LogSegmentSlice slice = read(0);
    PageCacheFixtures.evict(indexFile, 0);
    boolean wasCached = slice.loadIntoPageCache();
    slice.release();
    assertWhileCached(wasCached && isNonBlocking(BATCHES / 2), logFile, 0, BATCHES * MIB / 2);
  }

  @Test
  void lookupInEvictedIndexIsBlocking() throws Exception {
    test.restart();
    // Read evicted records first. Such a read neither loads the offset index nor remembers it as
    // cached.
    PageCacheFixtures.evict(logFile, 20 * MIB);
    assertFalse(load(36));
    PageCacheFixtures.evict(indexFile, 0);
    assertFalse(isNonBlocking(0));
  }

  private LogSegmentSlice read(long offset) {
    return requireNonNull(test.log.view().read(offset, MIB, FetchIsolation.LOG_END, true).slice());
  }

  /** Reads as a disk read thread does, and returns whether the records were already cached. */
  private boolean load(long offset) {
    LogSegmentSlice slice = read(offset);
    try {
      return slice.loadIntoPageCache();
    } finally {
      slice.release();
    }
  }

  private boolean isNonBlocking(long offset) {
    LogReadResult read = test.log.view().read(offset, MIB, FetchIsolation.LOG_END, true, false);
    if (read == null) {
      return false;
    }
    LogSegmentSlice slice = requireNonNull(read.slice());
    try {
      return slice.isLikelyCached();
    } finally {
      slice.release();
    }
  }
}
