package io.castellan.server.kafka.log.segment;

import static java.nio.file.StandardOpenOption.CREATE_NEW;
import static java.nio.file.StandardOpenOption.DELETE_ON_CLOSE;
import static java.nio.file.StandardOpenOption.READ;
import static java.nio.file.StandardOpenOption.WRITE;

import io.netty.util.internal.PlatformDependent;
import java.io.IOException;
import java.lang.foreign.Arena;
import java.lang.foreign.MemorySegment;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ThreadLocalRandom;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Asks the kernel whether a byte range of a file is in the page cache, with mincore(2).
 * Thread-safe.
 *
 * <p>Java exposes mincore only as {@link MemorySegment#isLoaded}, so each query maps the range and
 * unmaps it before returning. No mapping keeps a deleted file's disk space or counts against {@code
 * vm.max_map_count}. The mapped memory is never accessed, so a query reads nothing from disk and a
 * concurrent truncation cannot raise SIGBUS.
 */
final class PageCacheResidencyChecker {
  private static final Logger log = LoggerFactory.getLogger(PageCacheResidencyChecker.class);

  /**
   * The size of the hole in the sparse file that is used to test whether mincore is reliable. It
   * exceeds the largest unit in which the kernel caches file data.
   */
  private static final int TEST_HOLE_BYTES = 4 << 20;

  private static final Map<Object, Boolean> RELIABLE_BY_DEVICE = new ConcurrentHashMap<>();

  private PageCacheResidencyChecker() {}

  /**
   * Returns true if the whole range is in the page cache, and false if it is not or the query
   * fails. Does not block on disk if the file is already open elsewhere in the process, because
   * that keeps its directory entry and inode in memory.
   */
  static boolean isResident(Path file, long position, long size) {
    if (position < 0 || size < 0) {
      // A negative position or size means that the segment was truncated while the caller computed
      // the range.
      return false;
    }
    // The segment's own channel must not be used. Mapping through a writable channel extends a
    // file that was just truncated, and waits for the channel's lock during a stalled write.
    try (FileChannel readOnly = FileChannel.open(file, READ)) {
      return isResident(readOnly, position, size);
    } catch (IOException e) {
      return false;
    }
  }

  private static boolean isResident(FileChannel file, long position, long size) throws IOException {
    try (Arena arena = Arena.ofConfined()) {
      return file.map(FileChannel.MapMode.READ_ONLY, position, size, arena).isLoaded();
    }
  }

  /**
   * Returns whether {@link #isResident} can be trusted for the writable files of a log directory.
   * May block on disk.
   *
   * <p>Each file system is tested once. ZFS has its own cache, so it reports cached data as absent,
   * and sandboxes such as gVisor report everything as resident. Linux does the same for files that
   * the user may not write, but segments are always opened for writing.
   */
  static boolean isReliable(Path logDirectory) {
    if (PlatformDependent.isWindows()) {
      return false;
    }
    try {
      Object device = Files.getAttribute(logDirectory, "unix:dev");
      Boolean reliable = RELIABLE_BY_DEVICE.get(device);
      if (reliable == null) {
        reliable = distinguishesHoleFromWrittenPage(logDirectory);
        if (RELIABLE_BY_DEVICE.put(device, reliable) == null && !reliable) {
          log.info(
              "The file system does not report which data is in the page cache; estimating it from"
                  + " read latency instead logDir={}",
              logDirectory);
        }
      }
      return reliable;
    } catch (IOException e) {
      // The I/O error may be temporary, such as a full disk, so the file system is tested again on
      // the next call.
      log.debug("Failed to test mincore logDir={} reason={}", logDirectory, e.toString());
      return false;
    }
  }

  static boolean distinguishesHoleFromWrittenPage(Path directory) throws IOException {
    Path path =
        directory.resolve(".mincore-test-" + ThreadLocalRandom.current().nextLong(1L << 62));
    // On Unix, DELETE_ON_CLOSE unlinks the file as soon as it is open.
    try (FileChannel file = FileChannel.open(path, CREATE_NEW, READ, WRITE, DELETE_ON_CLOSE)) {
      file.write(ByteBuffer.allocate(1), TEST_HOLE_BYTES);
      try {
        return isResident(file, TEST_HOLE_BYTES, 1) && !isResident(file, 0, 1);
      } catch (IOException mmapNotSupported) {
        return false;
      }
    }
  }
}
