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
 * Whether a log directory's disk has room. A full disk is no broken one: what is in the logs stays
 * readable and right, and retention goes on and makes room. So appends are refused at once while it
 * lasts, and once a second they are let through until one finds out whether there is room again.
 * (Stock takes the directory offline, and stops if it was the last.)
 *
 * <p>Any thread.
 */
final class DiskRoom {
  private static final Logger log = LoggerFactory.getLogger(DiskRoom.class);

  /** How often it is looked for room. */
  private static final long RETRY_MS = 1000;

  /** With less than this free it is not even tried. */
  private static final long LEAST_BYTES = 1 << 20;

  private static final long DESCRIPTOR_LINE_MS = 30_000;

  private final Path directory;
  private final AtomicLong nextDescriptorLineMs = new AtomicLong(Long.MIN_VALUE);
  private final AtomicBoolean full = new AtomicBoolean();
  private final AtomicLong nextTryMs = new AtomicLong();

  DiskRoom(Path directory) {
    this.directory = directory;
  }

  /** Something could not be written for want of room. */
  void onFull(StorageException why, long monotonicMs) {
    if (why.isOutOfDescriptors()) {
      onOutOfDescriptors(why, monotonicMs);
      return;
    }
    nextTryMs.set(monotonicMs + RETRY_MS);
    if (full.compareAndSet(false, true)) {
      log.error(
          "log directory full directory={} reason={}: produce is refused until there is room, fetch"
              + " goes on",
          directory,
          why.getMessage());
    }
  }

  /** Appends to files that are open still work, so nothing is refused in advance. */
  private void onOutOfDescriptors(StorageException why, long monotonicMs) {
    long due = nextDescriptorLineMs.get();
    if (monotonicMs >= due
        && nextDescriptorLineMs.compareAndSet(due, monotonicMs + DESCRIPTOR_LINE_MS)) {
      log.error(
          "Out of file descriptors; operations that open a file fail and are retried. Raise the limit (ulimit -n, LimitNOFILE) or lower max.connections directory={} reason={}",
          directory,
          why.getMessage());
    }
  }

  /** Something was written. */
  void onWritten() {
    if (full.get() && full.compareAndSet(true, false)) {
      log.info("log directory has room again directory={}", directory);
    }
  }

  /**
   * Whether an append is to be refused without being tried. Not only the first to ask may try: a
   * follower asks before it fetches and again when records have come, and one that has caught up
   * has nothing to try with.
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
      return true; // the append will tell
    }
  }
}
