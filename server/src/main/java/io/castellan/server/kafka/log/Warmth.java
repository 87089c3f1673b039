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
 * What of one segment the system is believed to have in its memory, so that it can be sent without
 * waiting for a disk. Any thread, but for {@link #onAppend}.
 *
 * <p>What has just been written is there. Nothing asks the system about the rest, but it can be
 * tried: to send a piece to {@code /dev/null} costs next to nothing if the piece is there, and
 * brings it there if not. Where that was quick, and a byte some MiB further on too, all between is
 * believed to be there; where it was not, each piece is brought before it is sent. What a few
 * readers far apart have found is kept for each of them; more than those forget each other's
 * findings, which costs them a few more trials. Nothing is believed for long: a busy broker's
 * memory turns over in minutes, and the end of a quiet partition is as cold as its beginning.
 */
final class Warmth {
  /** Brings bytes of the file into memory. */
  interface Trial {
    /** Whether they seem to have been there already. */
    boolean wasThere(long position, int size) throws IOException;
  }

  /** Positions that were found in memory at a time; {@code until} is the one after the last. */
  private record Finding(int from, long until, long atNanos) {}

  /** Where an append began: no record before the position has this offset, or a higher one. */
  private record Mark(int position, long offset) {}

  /**
   * The latest appends, in two generations, so that there is no moment at which all are forgotten.
   *
   * @param older where the generation before began, if that is recent enough to count
   * @param newer where the present one began
   * @param atNanos and when
   */
  private record Appends(Mark older, Mark newer, long atNanos) {}

  /** Instead of a position. */
  static final int UNKNOWN = -1;

  /** For how long a finding holds. */
  static final long BELIEVED_NANOS = TimeUnit.SECONDS.toNanos(30);

  /** How far beyond what was found in memory the rest is believed to be there. */
  private static final int BELIEVED_BYTES = 4 << 20;

  /** How much of what was written last no system has forgotten yet. */
  private static final int JUST_WRITTEN_BYTES = 2 << 20;

  /** A MiB takes some 20 µs from memory, and at least ten times as long from any disk. */
  private static final long QUICK_NANOS_A_MIB = TimeUnit.MICROSECONDS.toNanos(200);

  /** What is allowed for the call itself: less than a disk takes for a single page. */
  private static final long QUICK_NANOS = TimeUnit.MICROSECONDS.toNanos(60);

  /** How many readers that are far apart have each a finding of their own. */
  private static final int MOST_FINDINGS = 8;

  private static final Finding[] NOTHING = {};

  private static final @Nullable FileChannel NOWHERE = nowhere();

  private final LongSupplier nanoTime;

  /**
   * The newest first. Never changed but as a whole; if two readers do that at once, one of them has
   * to try again.
   */
  private volatile Finding[] findings = NOTHING;

  private volatile @Nullable Appends appends;

  /** The position that was last tried ahead of a reader, and was not there. */
  private volatile long lastMissing = -1;

  Warmth(LongSupplier nanoTime) {
    this.nanoTime = nanoTime;
  }

  private static @Nullable FileChannel nowhere() {
    try {
      return FileChannel.open(Path.of("/dev/null"), StandardOpenOption.WRITE);
    } catch (IOException e) {
      return null; // a system without it: then readers wait for its disks
    }
  }

  /** The file is written from a position and an offset on. On the segment's owner. */
  void onAppend(int position, long offset) {
    Appends last = appends;
    long now = nanoTime.getAsLong();
    if (last == null || position < last.newer.position || now - last.atNanos >= BELIEVED_NANOS) {
      Mark only = new Mark(position, offset); // the first, after a cut, or after a pause
      appends = new Appends(only, only, now);
    } else if (now - last.atNanos >= BELIEVED_NANOS / 2) {
      appends = new Appends(last.newer, new Mark(position, offset), now);
    }
  }

  /** Where the latest appends begin, if an offset is of them; else {@link #UNKNOWN}. */
  int startOfAppendsWith(long offset) {
    Appends last = appends;
    return last != null && offset >= last.older.offset && holds(last.atNanos)
        ? last.older.position
        : UNKNOWN;
  }

  /** Whether all from a position to the file's end has just been written. */
  boolean isJustWritten(int position, int fileBytes) {
    Appends last = appends;
    return last != null
        && position >= Math.max(last.older.position, fileBytes - JUST_WRITTEN_BYTES)
        && holds(last.atNanos);
  }

  /** Whether a piece of the file is believed to be in memory. */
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

  /** Whether somebody is reading it from memory; then its index is believed to be there too. */
  boolean isBeingRead() {
    Finding[] all = findings;
    return all.length > 0 && holds(all[0].atNanos);
  }

  private boolean holds(long sinceNanos) {
    return nanoTime.getAsLong() - sinceNanos < BELIEVED_NANOS;
  }

  /**
   * Brings a piece of the file into memory; may wait for the disk.
   *
   * @return whether its reader goes through memory; false if it goes through the disk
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

  /** Brings a piece that nobody has asked for yet, and draws no conclusion; may wait as long. */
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
   * The system reads ahead of whoever goes through a file, so that each piece is there and what
   * follows is not: only the far end tells. Where that is missing it costs a seek, so once will do.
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

  /** Takes a finding in place of one that it goes on from, or else of the oldest. */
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
        break; // cut meanwhile: whoever sends it will see
      }
      done += step;
    }
    return System.nanoTime() - begun < QUICK_NANOS + ((QUICK_NANOS_A_MIB * size) >> 20);
  }
}
