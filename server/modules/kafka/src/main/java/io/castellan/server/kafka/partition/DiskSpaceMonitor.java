package io.castellan.server.kafka.partition;

import io.castellan.server.fault.Fault;
import io.castellan.server.lane.Clock;
import io.castellan.server.storage.StorageException;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicLong;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Tracks whether a log directory's disk is full. A full disk is not a failed disk: the logs stay
 * readable and consistent, and retention keeps freeing space. While the disk is full, appends are
 * rejected at once. Free space is checked every second, and appends are tried again when there is
 * some. Apache Kafka instead takes the directory offline, and exits if it was the last one.
 *
 * <p>Thread-safe.
 */
final class DiskSpaceMonitor {
  private static final Logger log = LoggerFactory.getLogger(DiskSpaceMonitor.class);

  /** The interval at which a full disk is checked for free space. */
  private static final long RETRY_MS = 1000;

  /** The free space that a full disk must have again before appends are retried. */
  private static final long MIN_FREE_BYTES = 1 << 20;

  private static final long DESCRIPTOR_LOG_INTERVAL_MS = 30_000;

  private final Path directory;
  private final AtomicLong nextDescriptorLogMs = new AtomicLong(Long.MIN_VALUE);
  private final AtomicBoolean full = new AtomicBoolean();
  private final AtomicLong nextRetryMs = new AtomicLong();

  DiskSpaceMonitor(Path directory) {
    this.directory = directory;
  }

  /** Records a write that failed for lack of disk space or file descriptors. */
  void onDiskFull(StorageException cause, long monotonicMs) {
    if (cause.isOutOfDescriptors()) {
      onOutOfDescriptors(cause, monotonicMs);
      return;
    }
    nextRetryMs.set(monotonicMs + RETRY_MS);
    if (full.compareAndSet(false, true)) {
      log.error(
          "Log directory is full; produce requests are rejected until disk space is freed, and"
              + " fetches still work directory={} reason={}",
          directory,
          cause.getMessage());
    }
  }

  /**
   * Logs a rate-limited error when the process runs out of file descriptors. Unlike on a full disk,
   * appends are still attempted, because those to files that are already open succeed.
   */
  private void onOutOfDescriptors(StorageException cause, long monotonicMs) {
    long due = nextDescriptorLogMs.get();
    if (monotonicMs >= due
        && nextDescriptorLogMs.compareAndSet(due, monotonicMs + DESCRIPTOR_LOG_INTERVAL_MS)) {
      log.error(
          Fault.OUT_OF_DESCRIPTORS.text() + " directory={} reason={}",
          directory,
          cause.getMessage());
    }
  }

  /** Records a successful write, which ends the disk-full state. */
  void onWritten() {
    if (full.get() && full.compareAndSet(true, false)) {
      log.info("Log directory has free space again and accepts appends directory={}", directory);
    }
  }

  /**
   * Returns true if the disk is considered full, so that an append should be rejected without
   * trying it.
   *
   * <p>Once the retry delay has passed and the disk has free space, this returns false for all
   * callers. A single trial caller would not be enough to test the disk, because it may be a
   * follower with nothing to write.
   */
  boolean isFull(Clock clock) {
    if (!full.get()) {
      return false;
    }
    long monotonicMs = clock.monotonicMs();
    if (monotonicMs < nextRetryMs.get()) {
      return true;
    }
    if (hasMinFreeSpace()) {
      return false;
    }
    nextRetryMs.set(monotonicMs + RETRY_MS);
    return true;
  }

  private boolean hasMinFreeSpace() {
    try {
      return Files.getFileStore(directory).getUsableSpace() >= MIN_FREE_BYTES;
    } catch (IOException e) {
      // The free space is unknown, so allow the append, which will report any disk error itself.
      return true;
    }
  }
}
