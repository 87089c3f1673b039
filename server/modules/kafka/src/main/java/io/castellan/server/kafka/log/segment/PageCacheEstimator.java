package io.castellan.server.kafka.log.segment;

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
 * <p>Recently written data is assumed to be cached, so a caught-up consumer causes no system call.
 * For any other data the kernel is queried; see {@link PageCacheResidencyChecker}. A byte range
 * counts as cached only if the data a few MiB further on is too. Otherwise readahead would make a
 * consumer that reads from disk look like one that reads from memory.
 *
 * <p>Where the kernel's reports cannot be trusted, a range is probed by timing its transfer to
 * {@code /dev/null}. The transfer is almost free for cached data, and loads uncached data into the
 * cache, so it must run on a thread that may block. A busy CPU can make cached data look uncached,
 * which slows that consumer but no other.
 *
 * <p>A few cached ranges are remembered for a few seconds, one per reader. More readers than that
 * only cause more probes.
 */
public final class PageCacheEstimator {
  /** Tests whether a byte range of the segment file is in the page cache. */
  interface Probe {
    /** Returns true if the byte range was in the page cache when the call began. */
    boolean wasCached(long position, int size) throws IOException;
  }

  /**
   * The method used to test whether a byte range is in the page cache. It is chosen during the
   * first call that is allowed to block on disk.
   */
  private enum ProbeMethod {
    UNDECIDED,
    MINCORE,
    TIMED_READ
  }

  /**
   * A byte range of a file that was found to be in the page cache at a given time; {@code until} is
   * exclusive.
   */
  private record CachedRange(int from, long until, long atNanos) {}

  /**
   * The file position and first offset of one append to the segment. All records before that
   * position have lower offsets.
   */
  private record AppendPosition(int position, long offset) {}

  /**
   * Tracks where the segment's recently appended data starts. That data is assumed to be in the
   * page cache. Time is divided into fixed windows, and an append is recent if it is in the current
   * or the previous window.
   *
   * @param older the first append of the previous window, if it is still recent
   * @param newer the first append of the current window
   * @param atNanos the time at which the current window started
   */
  private record RecentAppends(AppendPosition older, AppendPosition newer, long atNanos) {}

  /** The value that stands for an unknown file position. */
  public static final int UNKNOWN = -1;

  /** How long appended data is assumed to stay in the page cache. */
  static final long APPEND_TTL_NANOS = TimeUnit.SECONDS.toNanos(30);

  /**
   * How long a byte range that was found in the page cache is assumed to stay there. The time is
   * short because the data may have been about to be evicted.
   */
  static final long PROBE_TTL_NANOS = TimeUnit.SECONDS.toNanos(5);

  /**
   * How many bytes after a requested range are included in the mincore query. This is more than the
   * kernel usually reads ahead, and lets one query cover several fetches.
   */
  private static final int MINCORE_LOOKAHEAD_BYTES = 8 << 20;

  /**
   * The mincore lookahead for a reader that has reached the end of a cached range before that range
   * expired. Most of a query's cost is opening and mapping the file, so a fast reader gets fewer,
   * larger queries.
   */
  private static final int FAST_READER_LOOKAHEAD_BYTES = 48 << 20;

  /**
   * The lookahead distance when page cache hits are detected by timing reads. After a hit, one byte
   * this far ahead is read too. If that byte is cached, all bytes in between are assumed to be
   * cached.
   */
  private static final int LOOKAHEAD_BYTES = 4 << 20;

  /**
   * The number of most recently written bytes of a segment that are assumed to be in the page
   * cache.
   */
  private static final int RECENT_WRITE_BYTES = 2 << 20;

  /**
   * The time limit per MiB for a read to count as a page cache hit. It is well above the time of a
   * cached read, and below that of any disk read.
   */
  private static final long CACHED_NANOS_PER_MIB = TimeUnit.MICROSECONDS.toNanos(200);

  /**
   * A read counts as a page cache hit if it finishes within a time limit. This is the fixed part of
   * that limit, which covers the system call overhead. It is shorter than reading one page from
   * disk.
   */
  private static final long CACHED_BASE_NANOS = TimeUnit.MICROSECONDS.toNanos(60);

  /**
   * The maximum number of byte ranges remembered as being in the page cache. Consumers that read
   * different parts of the segment each need one.
   */
  private static final int MAX_CACHED_RANGES = 8;

  private static final CachedRange[] NO_RANGES = {};

  private static final @Nullable FileChannel DEV_NULL = openDevNull();

  private final LongSupplier nanoTime;

  /**
   * The byte ranges known to be in the page cache, newest first. The array is copy-on-write. If a
   * race loses an update, that range is just tested again.
   */
  private volatile CachedRange[] cachedRanges = NO_RANGES;

  private volatile @Nullable RecentAppends recentAppends;

  /**
   * The file position of the last probe that missed the page cache. A probe reads one byte ahead of
   * a consumer to test whether the data there is cached.
   */
  private volatile long lastMissPosition = -1;

  private volatile ProbeMethod probeMethod = ProbeMethod.UNDECIDED;

  /** When the kernel last reported the whole offset index as resident. */
  private volatile long indexResidentAtNanos;

  PageCacheEstimator(LongSupplier nanoTime) {
    this.nanoTime = nanoTime;
    this.indexResidentAtNanos = nanoTime.getAsLong() - PROBE_TTL_NANOS;
  }

  private static @Nullable FileChannel openDevNull() {
    try {
      return FileChannel.open(Path.of("/dev/null"), StandardOpenOption.WRITE);
    } catch (IOException e) {
      // Data is loaded into the page cache by a transfer to /dev/null. Without that device all
      // data is assumed to be cached, so reads may block on disk.
      return null;
    }
  }

  /**
   * Notes the file position and offset of an append, whose data is then assumed to be in the page
   * cache. Runs on the segment's lane.
   */
  void onAppend(int position, long offset) {
    RecentAppends last = recentAppends;
    long now = nanoTime.getAsLong();
    if (last == null || position < last.newer.position || now - last.atNanos >= APPEND_TTL_NANOS) {
      // Start a new range of recently written data if this is the segment's first append, or the
      // first after a truncation or a long pause.
      AppendPosition first = new AppendPosition(position, offset);
      recentAppends = new RecentAppends(first, first, now);
    } else if (now - last.atNanos >= APPEND_TTL_NANOS / 2) {
      recentAppends = new RecentAppends(last.newer, new AppendPosition(position, offset), now);
    }
  }

  /**
   * Returns the file position where the segment's recent appends start. Data from there on is
   * assumed to be in the page cache. Returns {@link #UNKNOWN} if the given offset is older than
   * those appends, or if nothing was appended recently.
   */
  public int recentAppendPosition(long offset) {
    RecentAppends last = recentAppends;
    return last != null && offset >= last.older.offset && isWithin(APPEND_TTL_NANOS, last.atNanos)
        ? last.older.position
        : UNKNOWN;
  }

  /** Returns true if everything from a position to the end of the file was written recently. */
  public boolean isRecentlyWritten(int position, int fileBytes) {
    RecentAppends last = recentAppends;
    return last != null
        && position >= Math.max(last.older.position, fileBytes - RECENT_WRITE_BYTES)
        && isWithin(APPEND_TTL_NANOS, last.atNanos);
  }

  /**
   * Returns true if a byte range is in the page cache, querying the kernel if necessary. Does not
   * block on disk. The segment's log file must be open.
   */
  boolean isCached(Path path, int position, int size, int fileBytes) {
    if (isKnownToBeCached(position, size, fileBytes)) {
      return true;
    }
    if (probeMethod != ProbeMethod.MINCORE) {
      return false;
    }
    // The range that is remembered as cached may extend past the end of the file, because data
    // appended there will be in the page cache too.
    int lookaheadBytes =
        isInCachedRange(position, 0) ? FAST_READER_LOOKAHEAD_BYTES : MINCORE_LOOKAHEAD_BYTES;
    long until = (long) position + size + lookaheadBytes;
    if (PageCacheResidencyChecker.isResident(
        path, position, Math.min(until, fileBytes) - position)) {
      addCachedRange(new CachedRange(position, until, nanoTime.getAsLong()));
      return true;
    }
    // The kernel may have evicted a few pages after the requested range. That must not slow this
    // fetch, so check only the range itself and the last byte of the lookahead.
    return isLookaheadResident(path, position, size, fileBytes)
        && PageCacheResidencyChecker.isResident(path, position, size);
  }

  /**
   * Returns true if the byte {@link #MINCORE_LOOKAHEAD_BYTES} past the end of a range is in the
   * page cache. In a shorter file, the file's last byte is tested.
   */
  private static boolean isLookaheadResident(Path path, int position, int size, int fileBytes) {
    long end = Math.min((long) position + size + MINCORE_LOOKAHEAD_BYTES, fileBytes);
    return PageCacheResidencyChecker.isResident(path, end - 1, 1);
  }

  /** Returns true if a byte range was recently written or found in the page cache. */
  boolean isKnownToBeCached(int position, int size, int fileBytes) {
    return isRecentlyWritten(position, fileBytes)
        || isInCachedRange(position, size)
        || DEV_NULL == null;
  }

  private boolean isInCachedRange(int position, int size) {
    for (CachedRange range : cachedRanges) {
      if (position >= range.from
          && position + size <= range.until
          && isWithin(PROBE_TTL_NANOS, range.atNanos)) {
        return true;
      }
    }
    return false;
  }

  /** Returns true if a lookup in the segment's offset index will not block on disk. */
  boolean isIndexCached(OffsetIndex index) {
    if (probeMethod != ProbeMethod.MINCORE) {
      return isBeingRead();
    }
    if (isWithin(PROBE_TTL_NANOS, indexResidentAtNanos)) {
      return true;
    }
    boolean resident = index.isResident();
    if (resident) {
      indexResidentAtNanos = nanoTime.getAsLong();
    }
    return resident;
  }

  /**
   * Returns true if the segment was recently read from the page cache, so that its index is
   * probably cached too.
   */
  boolean isBeingRead() {
    CachedRange[] all = cachedRanges;
    return all.length > 0 && isWithin(PROBE_TTL_NANOS, all[0].atNanos);
  }

  private boolean isWithin(long ttlNanos, long sinceNanos) {
    return nanoTime.getAsLong() - sinceNanos < ttlNanos;
  }

  /**
   * Loads a byte range into the page cache. May block on disk.
   *
   * @return false if the reader is catching up from disk, true if all or most of its data is cached
   */
  boolean load(Path path, FileChannel file, int position, int size, int fileBytes) {
    if (probeMethod == ProbeMethod.UNDECIDED) {
      probeMethod =
          PageCacheResidencyChecker.isReliable(path.resolveSibling("..").normalize())
              ? ProbeMethod.MINCORE
              : ProbeMethod.TIMED_READ;
    }
    FileChannel devNull = DEV_NULL;
    if (devNull == null || isCached(path, position, size, fileBytes)) {
      return true;
    }
    try {
      if (probeMethod == ProbeMethod.MINCORE) {
        boolean isSmallGap = isLookaheadResident(path, position, size, fileBytes);
        readAhead(file, position, size);
        return isSmallGap;
      }
      return load(
          position, size, fileBytes, (from, bytes) -> wasCached(file, from, bytes, devNull));
    } catch (IOException e) {
      throw StorageException.failed("read at position " + position, path, e);
    }
  }

  /**
   * Prefetches a byte range into the page cache, without recording it as cached. May block on disk.
   */
  public static void readAhead(FileChannel file, int position, int size) throws IOException {
    FileChannel devNull = DEV_NULL;
    if (devNull != null) {
      wasCached(file, position, size, devNull);
    }
  }

  boolean load(int position, int size, int fileBytes, Probe probe) throws IOException {
    long end = (long) position + size;
    long lookaheadPosition = Math.min(end + LOOKAHEAD_BYTES, fileBytes) - 1;
    boolean cached =
        probe.wasCached(position, size)
            && (lookaheadPosition < end || isLookaheadCached(end, lookaheadPosition, probe));
    if (cached) {
      addCachedRange(new CachedRange(position, end + LOOKAHEAD_BYTES, nanoTime.getAsLong()));
    }
    return cached;
  }

  /**
   * Returns true if a byte a few MiB ahead of the reader is in the page cache. A nearer byte would
   * prove nothing, because kernel readahead caches it anyway. Probing an uncached byte costs a disk
   * seek, so the position of a miss is remembered and not probed again.
   */
  private boolean isLookaheadCached(long end, long lookaheadPosition, Probe probe)
      throws IOException {
    long missPosition = lastMissPosition;
    if (missPosition >= end && missPosition <= lookaheadPosition) {
      return false;
    }
    if (probe.wasCached(lookaheadPosition, 1)) {
      return true;
    }
    lastMissPosition = lookaheadPosition;
    return false;
  }

  /**
   * Remembers that a byte range is in the page cache. If the new range starts within a remembered
   * range, it replaces that one. Otherwise it is added, and the oldest range is dropped if too many
   * are remembered.
   */
  private void addCachedRange(CachedRange newest) {
    List<CachedRange> kept = new ArrayList<>(List.of(newest));
    boolean replaced = false;
    for (CachedRange older : cachedRanges) {
      if (!replaced && newest.from >= older.from && newest.from <= older.until) {
        replaced = true;
      } else if (kept.size() < MAX_CACHED_RANGES) {
        kept.add(older);
      }
    }
    cachedRanges = kept.toArray(NO_RANGES);
  }

  private static boolean wasCached(FileChannel file, long position, int size, FileChannel devNull)
      throws IOException {
    long startNanos = System.nanoTime();
    for (long done = 0; done < size; ) {
      long transferred = file.transferTo(position + done, size - done, devNull);
      if (transferred <= 0) {
        // The file was truncated concurrently. No error is needed here, because the code that sends
        // the Fetch response detects the truncation.
        break;
      }
      done += transferred;
    }
    return System.nanoTime() - startNanos
        < CACHED_BASE_NANOS + ((CACHED_NANOS_PER_MIB * size) >> 20);
  }
}
