package io.castellan.server.kafka.partition;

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
 * readable and consistent, and retention keeps freeing space. While it is full, appends are
 * rejected at once; every second, if there is free space, they are let through again to test the
 * disk. Apache Kafka instead takes the directory offline, and exits if it was the last one.
 *
 * <p>Thread-safe.
 */
final class DiskRoom {
  private static final Logger log = LoggerFactory.getLogger(DiskRoom.class);

  /** The interval between checks for free space. */
  private static final long RETRY_MS = 1000;

  /** Appends are not retried with less free space than this. */
  private static final long LEAST_BYTES = 1 << 20;

  private static final long DESCRIPTOR_LINE_MS = 30_000;

  private final Path directory;
  private final AtomicLong nextDescriptorLineMs = new AtomicLong(Long.MIN_VALUE);
  private final AtomicBoolean full = new AtomicBoolean();
  private final AtomicLong nextTryMs = new AtomicLong();

  DiskRoom(Path directory) {
    this.directory = directory;
  }

  /** Records a write that failed for lack of disk space or file descriptors. */
  void onFull(StorageException why, long monotonicMs) {
    if (why.isOutOfDescriptors()) {
      onOutOfDescriptors(why, monotonicMs);
      return;
    }
    nextTryMs.set(monotonicMs + RETRY_MS);
    if (full.compareAndSet(false, true)) {
      log.error(
          "Log directory is full; produce requests are rejected until disk space is freed, and"
              + " fetches still work directory={} reason={}",
          directory,
          why.getMessage());
    }
  }

  /**
   * Logs a rate-limited error. Appends to open files still work, so none is rejected in advance.
   */
  private void onOutOfDescriptors(StorageException why, long monotonicMs) {
    long due = nextDescriptorLineMs.get();
    if (monotonicMs >= due
        && nextDescriptorLineMs.compareAndSet(due, monotonicMs + DESCRIPTOR_LINE_MS)) {
      log.error(
          "Out of file descriptors; operations that open a file fail and are retried. Raise the"
              + " limit (ulimit -n, LimitNOFILE) or lower max.connections directory={} reason={}",
          directory,
          why.getMessage());
    }
  }

  /** Records a successful write, which ends the disk-full state. */
  void onWritten() {
    if (full.get() && full.compareAndSet(true, false)) {
      log.info("Log directory has free space again and accepts appends directory={}", directory);
    }
  }

  /**
   * Returns true if an append should be rejected without trying it. Once a retry is due, every
   * caller may try: a follower checks both before it fetches and when records arrive, and a
   * caught-up follower writes nothing.
   */
  boolean isFull(Clock clock) {
    if (!full.get()) {
      return false;
    }
    long monotonicMs = clock.monotonicMs();
    if (monotonicMs < nextTryMs.get()) {
      return true;
    }
    if (hasLeastRoom()) {
      return false;
    }
    nextTryMs.set(monotonicMs + RETRY_MS);
    return true;
  }

  private boolean hasLeastRoom() {
    try {
      return Files.getFileStore(directory).getUsableSpace() >= LEAST_BYTES;
    } catch (IOException unreadable) {
      return true; // let the append report the error
    }
  }
}
