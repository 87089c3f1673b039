package io.castellan.server.kafka.log;

import io.castellan.server.storage.StorageException;
import java.io.IOException;
import java.nio.channels.FileChannel;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.function.LongSupplier;
import org.jspecify.annotations.Nullable;

/**
 * Estimates which parts of a segment are in the page cache and can be sent without blocking on
 * disk. Thread-safe, except for {@link #onAppend}.
 *
 * <p>Recently written data is assumed to be cached. Other ranges are probed by timing a transfer to
 * {@code /dev/null}, which is almost free for cached data and loads uncached data. If the probe is
 * fast for both the range and one byte a few MiB further on, everything in between is assumed to be
 * cached. Otherwise each range is loaded before it is sent.
 *
 * <p>A few cached ranges are remembered, one per reader; additional readers evict each other's
 * ranges, which only costs more probes. Estimates expire quickly, because a busy broker's page
 * cache turns over in minutes and the tail of an idle partition goes cold too.
 */
final class Warmth {
  /** Loads a byte range of the file into the page cache. */
  interface Trial {
    /** Loads the range and returns true if it seems to have been cached already. */
    boolean wasThere(long position, int size) throws IOException;
  }

  /**
   * A range of positions that was found to be cached at a given time; {@code until} is exclusive.
   */
  private record Finding(int from, long until, long atNanos) {}

  /** The start of an append. All records before the position have lower offsets. */
  private record Mark(int position, long offset) {}

  /**
   * The recent appends, kept as two generations so that they never all expire at once.
   *
   * @param older the start of the previous generation, if it is still recent
   * @param newer the start of the current generation
   * @param atNanos the time at which the current generation started
   */
  private record Appends(Mark older, Mark newer, long atNanos) {}

  /** Denotes an unknown position. */
  static final int UNKNOWN = -1;

  /** How long an estimate stays valid. */
  static final long BELIEVED_NANOS = TimeUnit.SECONDS.toNanos(30);

  /** How far beyond a cached range the file is probed and then assumed to be cached. */
  private static final int BELIEVED_BYTES = 4 << 20;

  /** How many of the most recently written bytes are assumed to be cached. */
  private static final int JUST_WRITTEN_BYTES = 2 << 20;

  /**
   * The probe time per MiB that counts as cached: well above a page cache read, and below any disk
   * read.
   */
  private static final long QUICK_NANOS_A_MIB = TimeUnit.MICROSECONDS.toNanos(200);

  /** The allowance for system call overhead, which is less than one page read from disk. */
  private static final long QUICK_NANOS = TimeUnit.MICROSECONDS.toNanos(60);

  /** The number of readers at distant positions that can each have a cached range. */
  private static final int MOST_FINDINGS = 8;

  private static final Finding[] NOTHING = {};

  private static final @Nullable FileChannel NOWHERE = nowhere();

  private final LongSupplier nanoTime;

  /**
   * The cached ranges, newest first. The array is copy-on-write; a lost update only costs another
   * probe.
   */
  private volatile Finding[] findings = NOTHING;

  private volatile @Nullable Appends appends;

  /** The last lookahead position that was probed and found uncached. */
  private volatile long lastMissing = -1;

  Warmth(LongSupplier nanoTime) {
    this.nanoTime = nanoTime;
  }

  private static @Nullable FileChannel nowhere() {
    try {
      return FileChannel.open(Path.of("/dev/null"), StandardOpenOption.WRITE);
    } catch (IOException e) {
      return null; // without /dev/null nothing is probed, and reads may block on disk
    }
  }

  /** Records an append at a position and offset. Runs on the segment's lane. */
  void onAppend(int position, long offset) {
    Appends last = appends;
    long now = nanoTime.getAsLong();
    if (last == null || position < last.newer.position || now - last.atNanos >= BELIEVED_NANOS) {
      // the first append, or the first after a truncation or a pause
      Mark only = new Mark(position, offset);
      appends = new Appends(only, only, now);
    } else if (now - last.atNanos >= BELIEVED_NANOS / 2) {
      appends = new Appends(last.newer, new Mark(position, offset), now);
    }
  }

  /**
   * Returns the start position of the recent appends if they contain the offset, otherwise {@link
   * #UNKNOWN}.
   */
  int startOfAppendsWith(long offset) {
    Appends last = appends;
    return last != null && offset >= last.older.offset && holds(last.atNanos)
        ? last.older.position
        : UNKNOWN;
  }

  /** Returns true if everything from a position to the end of the file was written recently. */
  boolean isJustWritten(int position, int fileBytes) {
    Appends last = appends;
    return last != null
        && position >= Math.max(last.older.position, fileBytes - JUST_WRITTEN_BYTES)
        && holds(last.atNanos);
  }

  /** Returns true if a byte range is probably in the page cache. */
  boolean has(int position, int size, int fileBytes) {
    if (isJustWritten(position, fileBytes)) {
      return true;
    }
    for (Finding found : findings) {
      if (position >= found.from && position + size <= found.until && holds(found.atNanos)) {
        return true;
      }
    }
    return NOWHERE == null;
  }

  /**
   * Returns true if the segment was recently read from the page cache, so that its index is
   * probably cached too.
   */
  boolean isBeingRead() {
    Finding[] all = findings;
    return all.length > 0 && holds(all[0].atNanos);
  }

  private boolean holds(long sinceNanos) {
    return nanoTime.getAsLong() - sinceNanos < BELIEVED_NANOS;
  }

  /**
   * Loads a byte range into the page cache. May block on disk.
   *
   * @return true if the reader is reading cached data, false if it is reading from disk
   */
  boolean bring(Path path, FileChannel file, int position, int size, int fileBytes) {
    FileChannel nowhere = NOWHERE;
    if (nowhere == null) {
      return true;
    }
    try {
      return bring(
          position, size, fileBytes, (from, bytes) -> wasThere(file, from, bytes, nowhere));
    } catch (IOException e) {
      throw StorageException.failed("read at position " + position, path, e);
    }
  }

  /**
   * Prefetches a byte range into the page cache without updating the estimate. May block on disk.
   */
  static void readAhead(FileChannel file, int position, int size) throws IOException {
    FileChannel nowhere = NOWHERE;
    if (nowhere != null) {
      wasThere(file, position, size, nowhere);
    }
  }

  boolean bring(int position, int size, int fileBytes, Trial trial) throws IOException {
    long end = (long) position + size;
    long far = Math.min(end + BELIEVED_BYTES, fileBytes) - 1;
    boolean warm = trial.wasThere(position, size) && (far < end || goesOn(end, far, trial));
    if (warm) {
      believe(new Finding(position, end + BELIEVED_BYTES, nanoTime.getAsLong()));
    }
    return warm;
  }

  /**
   * Returns true if the lookahead position is cached. Kernel readahead makes each next range look
   * cached to a sequential reader, so only a distant byte is informative. A miss costs a seek and
   * is therefore remembered.
   */
  private boolean goesOn(long end, long far, Trial trial) throws IOException {
    long missing = lastMissing;
    if (missing >= end && missing <= far) {
      return false;
    }
    if (trial.wasThere(far, 1)) {
      return true;
    }
    lastMissing = far;
    return false;
  }

  /** Adds a cached range, replacing the range that it continues or else the oldest one. */
  private void believe(Finding newest) {
    List<Finding> kept = new ArrayList<>(List.of(newest));
    boolean replaced = false;
    for (Finding older : findings) {
      if (!replaced && newest.from >= older.from && newest.from <= older.until) {
        replaced = true;
      } else if (kept.size() < MOST_FINDINGS) {
        kept.add(older);
      }
    }
    findings = kept.toArray(NOTHING);
  }

  private static boolean wasThere(FileChannel file, long position, int size, FileChannel nowhere)
      throws IOException {
    long begun = System.nanoTime();
    for (long done = 0; done < size; ) {
      long step = file.transferTo(position + done, size - done, nowhere);
      if (step <= 0) {
        break; // the file was truncated; the sender will detect that
      }
      done += step;
    }
    return System.nanoTime() - begun < QUICK_NANOS + ((QUICK_NANOS_A_MIB * size) >> 20);
  }
}
