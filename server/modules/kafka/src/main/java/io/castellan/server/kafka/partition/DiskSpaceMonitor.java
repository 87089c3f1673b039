package io.castellan.server.kafka.partition;

import io.castellan.server.fault.Fault;
import io.castellan.server.kafka.common.LocalFault;
import io.castellan.server.lane.Clock;
import io.castellan.server.lane.Lane;
import io.castellan.server.storage.StorageException;
import java.io.IOException;
import java.nio.file.FileStore;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicLong;
import org.jspecify.annotations.Nullable;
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

  /**
   * Below this, space is freed as on a full disk. With equal disks only the leader's write fails,
   * and its followers are left with less room than that write needed.
   */
  private static final long NEARLY_FULL_BYTES = 16 << 20;

  private static final long DESCRIPTOR_LOG_INTERVAL_MS = 30_000;

  /** Free space says nothing of quotas, inodes or descriptors, so a file is written as a test. */
  private static final String PROBE_FILE = "castellan.probe.tmp";

  private static final int PROBE_BYTES = 64 << 10;

  private final Path directory;
  private final AtomicLong nextDescriptorLogMs = new AtomicLong(Long.MIN_VALUE);
  private final AtomicBoolean full = new AtomicBoolean();
  private final AtomicLong nextRetryMs = new AtomicLong(Long.MIN_VALUE);
  private volatile long lastFullMs = Long.MIN_VALUE;
  private volatile boolean outOfDescriptors;
  private volatile @Nullable FileStore store;

  DiskSpaceMonitor(Path directory) {
    this.directory = directory;
  }

  /** Records a write that failed for lack of disk space or file descriptors. */
  void onDiskFull(StorageException cause, long monotonicMs) {
    nextRetryMs.set(monotonicMs + RETRY_MS);
    if (cause.isOutOfDescriptors()) {
      outOfDescriptors = true;
      onOutOfDescriptors(cause, monotonicMs);
      return;
    }
    lastFullMs = monotonicMs;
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
    if (freeBytes() >= MIN_FREE_BYTES) {
      return false;
    }
    nextRetryMs.set(monotonicMs + RETRY_MS);
    return true;
  }

  /** Returns what the last write has shown, or null if it worked. */
  LocalFault.@Nullable Kind fault() {
    if (full.get()) {
      return LocalFault.Kind.DISK_FULL;
    }
    return outOfDescriptors ? LocalFault.Kind.NO_DESCRIPTORS : null;
  }

  boolean wasFullSince(long monotonicMs) {
    return full.get() || lastFullMs > monotonicMs;
  }

  boolean hadFaultSince(long monotonicMs) {
    return fault() != null || nextRetryMs.get() > monotonicMs;
  }

  /** Keeps {@link #fault} current while nothing is appended. Call it on a lane that may block. */
  void watch(Lane lane) {
    lane.scheduleTick(
        RETRY_MS,
        () -> {
          // The time at which the tick was due, or a late probe would suppress the next one.
          long nowMs = lane.clock().monotonicMs();
          check(nowMs - Math.floorMod(nowMs, RETRY_MS));
          watch(lane);
        });
  }

  void check(long monotonicMs) {
    check(monotonicMs, freeBytes());
  }

  void check(long monotonicMs, long free) {
    if (free < NEARLY_FULL_BYTES) {
      lastFullMs = monotonicMs;
    }
    boolean hasRoom = free >= MIN_FREE_BYTES;
    boolean mayHaveChanged = full.get() ? hasRoom : outOfDescriptors || !hasRoom;
    if (mayHaveChanged && monotonicMs >= nextRetryMs.get()) {
      probe(monotonicMs);
    }
  }

  private void probe(long monotonicMs) {
    Path file = directory.resolve(PROBE_FILE);
    try {
      try {
        Files.write(file, new byte[PROBE_BYTES]);
      } finally {
        Files.deleteIfExists(file);
      }
    } catch (IOException e) {
      StorageException failure = StorageException.failed("write to", directory, e);
      if (failure.isFull()) {
        onDiskFull(failure, monotonicMs);
        return;
      }
      // Any other error is for the next append to report.
    }
    outOfDescriptors = false;
    onWritten();
  }

  private long freeBytes() {
    try {
      FileStore known = store;
      if (known == null) {
        known = Files.getFileStore(directory);
        store = known;
      }
      return known.getUsableSpace();
    } catch (IOException e) {
      // The free space is unknown, so allow the append, which will report any disk error itself.
      return Long.MAX_VALUE;
    }
  }
}
