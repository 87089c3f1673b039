package io.castellan.server.kafka.log;

import io.castellan.server.storage.StorageException;
import java.io.IOException;
import java.nio.channels.FileChannel;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/**
 * What of one segment the system is believed to have in its memory, so that it can be sent without
 * waiting for a disk. Any thread.
 *
 * <p>Nothing asks the system for that, but it can be tried: to send a piece to {@code /dev/null}
 * costs next to nothing if the piece is there, and brings it there if not. Where that was quick,
 * and a byte some MiB further on too, all between is believed to be there; where it was not, each
 * piece is brought before it is sent. What a few readers far apart have found is kept for each of
 * them; more than those forget each other's findings, which costs them a few more trials.
 */
final class Warmth {
  /** Brings bytes of the file into memory. */
  interface Trial {
    /** Whether they seem to have been there already. */
    boolean wasThere(long position, int size) throws IOException;
  }

  /** An event loop reads so much where the last batch begins, to find what is fetched next. */
  private static final int NEXT_HEADER_BYTES = 4096;

  /** How far beyond what was found in memory the rest is believed to be there. */
  private static final int BELIEVED_BYTES = 4 << 20;

  /** How much of what was written last no system has forgotten yet. */
  static final int JUST_WRITTEN_BYTES = 2 << 20;

  /** A MiB takes some 20 µs from memory, and at least ten times as long from any disk. */
  private static final long QUICK_NANOS_A_MIB = TimeUnit.MICROSECONDS.toNanos(200);

  /** What is allowed for the call itself: less than a disk takes for a single page. */
  private static final long QUICK_NANOS = TimeUnit.MICROSECONDS.toNanos(60);

  /** How many readers that are far apart have each a range of their own. */
  private static final int MOST_RANGES = 8;

  private static final long[] NOTHING = {};

  private static final @Nullable FileChannel NOWHERE = nowhere();

  /**
   * The ranges that are believed to be in memory, the newest first: the first position of each, and
   * in the lower half the one after its last. Never changed but as a whole; if two readers do that
   * at once, one of them has to try again.
   */
  private volatile long[] believed = NOTHING;

  /** The position that was last tried ahead of a reader, and was not there. */
  private volatile long lastMissing = -1;

  private static @Nullable FileChannel nowhere() {
    try {
      return FileChannel.open(Path.of("/dev/null"), StandardOpenOption.WRITE);
    } catch (IOException e) {
      return null; // a system without it: then readers wait for its disks
    }
  }

  /** Whether a piece of the file is believed to be in memory. */
  boolean has(int position, int size) {
    for (long range : believed) {
      if (position >= from(range) && position + size <= until(range)) {
        return true;
      }
    }
    return NOWHERE == null;
  }

  private static int from(long range) {
    return (int) (range >>> 32);
  }

  private static int until(long range) {
    return (int) range;
  }

  /** Believes in a range, in place of one that it goes on from or else of the oldest. */
  private void believe(int from, int until) {
    long[] before = believed;
    int replaced = 0;
    while (replaced < before.length
        && (from < from(before[replaced]) || from > until(before[replaced]))) {
      replaced++;
    }
    long[] after = new long[Math.min(Math.max(before.length, replaced + 1), MOST_RANGES)];
    after[0] = (long) from << 32 | until;
    for (int i = 0, kept = 1; i < before.length && kept < after.length; i++) {
      if (i != replaced) {
        after[kept++] = before[i];
      }
    }
    believed = after;
  }

  /** Nothing more is written to the file: what was last is there, for those who keep up. */
  void onWritten(int fileBytes) {
    believe(Math.max(0, fileBytes - JUST_WRITTEN_BYTES), fileBytes);
  }

  /** Brings a piece of the file into memory; may wait for the disk. */
  void bring(Path path, FileChannel file, int position, int size) {
    FileChannel nowhere = NOWHERE;
    if (nowhere == null) {
      return;
    }
    try {
      bring(position, size, (from, bytes) -> wasThere(file, from, bytes, nowhere));
    } catch (IOException e) {
      throw StorageException.failed("read at position " + position, path, e);
    }
  }

  void bring(int position, int size, Trial trial) throws IOException {
    long end = (long) position + size;
    boolean goesOn = trial.wasThere(position, size + NEXT_HEADER_BYTES) && goesOn(end, trial);
    believe(position, (int) Math.min(end + (goesOn ? BELIEVED_BYTES : 0), Integer.MAX_VALUE));
  }

  /**
   * The system reads ahead of whoever goes through a file, so that each piece is there and what
   * follows is not: only the far end tells. Where that is missing it costs a seek, so once will do.
   */
  private boolean goesOn(long end, Trial trial) throws IOException {
    long far = end + BELIEVED_BYTES - 1;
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

  private static boolean wasThere(FileChannel file, long position, int size, FileChannel nowhere)
      throws IOException {
    long begun = System.nanoTime();
    for (long done = 0; done < size; ) {
      long step = file.transferTo(position + done, size - done, nowhere);
      if (step <= 0) {
        break; // its end, or cut meanwhile: whoever sends it will see
      }
      done += step;
    }
    return System.nanoTime() - begun < QUICK_NANOS + ((QUICK_NANOS_A_MIB * size) >> 20);
  }
}
