package io.castellan.server.kafka.log;

import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collections;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * The segments of a log in offset order. There is always at least one, and the last is the active
 * segment. Owned by the partition's lane. The {@link #array} is copy-on-write and may be shared
 * with readers.
 */
final class SegmentList {
  private final Path directory;
  private final DeletionQueue deletions;
  private Segment[] segments;
  private OpenFiles openFiles = OpenFiles.UNBOUNDED;

  /** Creates the list, which must have at least one segment. */
  SegmentList(Path directory, List<Segment> segments, DeletionQueue deletions) {
    this.directory = directory;
    this.segments = segments.toArray(new Segment[0]);
    this.deletions = deletions;
  }

  /** Registers current and future segments with a cache of open files. */
  void countIn(OpenFiles all) {
    openFiles = all;
    for (Segment segment : segments) {
      segment.countIn(all);
    }
  }

  Segment[] array() {
    return segments;
  }

  Segment first() {
    return segments[0];
  }

  Segment active() {
    return segments[segments.length - 1];
  }

  /** Returns the active segment, creating its files if necessary. */
  Segment writable(LogConfig config) {
    Segment active = active();
    active.make(config.preallocatedBytes());
    return active;
  }

  int count() {
    return segments.length;
  }

  /** Adds a new, empty active segment. */
  void add(long baseOffset, LogConfig config, long nowMs) {
    Segment next = Segment.create(directory, baseOffset, config.preallocatedBytes(), nowMs);
    next.countIn(openFiles);
    segments = Arrays.copyOf(segments, segments.length + 1);
    segments[segments.length - 1] = next;
  }

  /** Returns the segment that contains an offset, which must not be below the first base offset. */
  Segment floor(long offset) {
    int index = segments.length - 1;
    while (segments[index].baseOffset() > offset) {
      index--;
    }
    return segments[index];
  }

  /** Returns the next segment's base offset, or the log end offset for the active segment. */
  long endOf(Segment segment, long logEndOffset) {
    int next = Arrays.asList(segments).indexOf(segment) + 1;
    return next < segments.length ? segments[next].baseOffset() : logEndOffset;
  }

  /** Removes and returns the oldest segments. */
  List<Segment> dropFirst(int count) {
    List<Segment> gone = List.of(Arrays.copyOf(segments, count));
    segments = Arrays.copyOfRange(segments, count, segments.length);
    return gone;
  }

  /** Removes the segments that start after an offset and returns them, newest first. */
  List<Segment> dropAfter(long offset) {
    int kept = segments.length;
    while (segments[kept - 1].baseOffset() > offset) {
      kept--;
    }
    List<Segment> gone = Arrays.asList(Arrays.copyOfRange(segments, kept, segments.length));
    Collections.reverse(gone);
    segments = Arrays.copyOf(segments, kept);
    return gone;
  }

  /**
   * Marks all segments for deletion and replaces them with one empty segment. Returns the old
   * segments.
   */
  List<Segment> replaceAll(long baseOffset, LogConfig config, long nowMs) {
    List<Segment> gone = List.of(segments);
    // Rename first, because the new segment may have the same name as an old one.
    gone.forEach(segment -> segment.renameTo(SegmentFiles.DELETED));
    segments =
        new Segment[] {Segment.create(directory, baseOffset, config.preallocatedBytes(), nowMs)};
    segments[0].countIn(openFiles);
    return gone;
  }

  /**
   * Swaps a compacted segment in for its sources with three renames: {@code .cleaned} to {@code
   * .swap}, the sources to {@code .deleted}, and {@code .swap} to the final name. A crash before
   * the first rename keeps the sources; after it, {@link SegmentDirectory} completes the swap.
   *
   * @return false, with nothing changed, unless the sources are still consecutive closed segments
   *     of this list
   */
  boolean replace(Segment cleaned, List<Segment> sources) {
    int from = Arrays.asList(segments).indexOf(sources.get(0));
    int until = from + sources.size();
    if (from < 0
        || until >= segments.length
        || !Arrays.asList(segments).subList(from, until).equals(sources)) {
      return false;
    }
    cleaned.renameTo(SegmentFiles.SWAP);
    markDeleted(sources);
    cleaned.renameTo("");
    Segment[] replaced = new Segment[segments.length - sources.size() + 1];
    System.arraycopy(segments, 0, replaced, 0, from);
    replaced[from] = cleaned;
    cleaned.countIn(openFiles);
    System.arraycopy(segments, until, replaced, from + 1, segments.length - until);
    segments = replaced;
    return true;
  }

  /** Replaces a segment in the list, or removes it if {@code next} is null. No file is touched. */
  void substitute(Segment old, @Nullable Segment next) {
    List<Segment> changed = new ArrayList<>(Arrays.asList(segments));
    if (next == null) {
      changed.remove(old);
    } else {
      changed.set(changed.indexOf(old), next);
      next.countIn(openFiles);
    }
    segments = changed.toArray(new Segment[0]);
  }

  /** Adds the {@code .deleted} suffix to the files of removed segments. */
  static void markDeleted(List<Segment> gone) {
    gone.forEach(segment -> segment.renameTo(SegmentFiles.DELETED));
  }

  /** Schedules the deletion of segments that have been removed and renamed. */
  void deleteAt(List<Segment> gone, long dueMs) {
    for (Segment segment : gone) {
      deletions.add(
          dueMs,
          () -> {
            segment.deleteFiles();
            segment.disown();
          });
    }
  }

  /** Releases the log's reference to every segment. */
  void release() {
    for (Segment segment : segments) {
      segment.disown();
    }
  }
}
