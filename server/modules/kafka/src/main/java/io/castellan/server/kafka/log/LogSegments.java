package io.castellan.server.kafka.log;

import io.castellan.server.config.TopicConfig;
import io.castellan.server.kafka.log.segment.LogSegment;
import io.castellan.server.kafka.log.segment.OpenSegmentCache;
import io.castellan.server.kafka.log.segment.SegmentFiles;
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
final class LogSegments {
  private final Path directory;
  private final FileDeletionQueue deletions;
  private LogSegment[] segments;
  private OpenSegmentCache openFiles = OpenSegmentCache.UNBOUNDED;

  /** Creates a log's segment list. {@code segments} must not be empty. */
  LogSegments(Path directory, List<LogSegment> segments, FileDeletionQueue deletions) {
    this.directory = directory;
    this.segments = segments.toArray(new LogSegment[0]);
    this.deletions = deletions;
  }

  /** Registers current and future segments with a cache of open files. */
  void setOpenSegmentCache(OpenSegmentCache cache) {
    openFiles = cache;
    for (LogSegment segment : segments) {
      segment.setOpenSegmentCache(cache);
    }
  }

  LogSegment[] array() {
    return segments;
  }

  LogSegment first() {
    return segments[0];
  }

  LogSegment active() {
    return segments[segments.length - 1];
  }

  /** Returns the active segment, creating its files if necessary. */
  LogSegment writable(TopicConfig config) {
    LogSegment active = active();
    active.createFilesIfAbsent(preallocatedBytes(config));
    return active;
  }

  int count() {
    return segments.length;
  }

  /** Adds a new, empty active segment. */
  void add(long baseOffset, TopicConfig config, long nowMs) {
    LogSegment next = LogSegment.create(directory, baseOffset, preallocatedBytes(config), nowMs);
    next.setOpenSegmentCache(openFiles);
    segments = Arrays.copyOf(segments, segments.length + 1);
    segments[segments.length - 1] = next;
  }

  /** Returns the segment that contains an offset, which must not be below the first base offset. */
  LogSegment floor(long offset) {
    int index = segments.length - 1;
    while (segments[index].baseOffset() > offset) {
      index--;
    }
    return segments[index];
  }

  /** Returns the next segment's base offset, or the log end offset for the active segment. */
  long endOffsetOf(LogSegment segment, long logEndOffset) {
    int next = Arrays.asList(segments).indexOf(segment) + 1;
    return next < segments.length ? segments[next].baseOffset() : logEndOffset;
  }

  /** Removes and returns the oldest segments. */
  List<LogSegment> removeOldest(int count) {
    List<LogSegment> removed = List.of(Arrays.copyOf(segments, count));
    segments = Arrays.copyOfRange(segments, count, segments.length);
    return removed;
  }

  /** Removes the segments that start after an offset and returns them, newest first. */
  List<LogSegment> removeAfter(long offset) {
    int keptCount = segments.length;
    while (segments[keptCount - 1].baseOffset() > offset) {
      keptCount--;
    }
    List<LogSegment> removed =
        Arrays.asList(Arrays.copyOfRange(segments, keptCount, segments.length));
    Collections.reverse(removed);
    segments = Arrays.copyOf(segments, keptCount);
    return removed;
  }

  /**
   * Marks all segments for deletion and replaces them with one empty segment. Returns the old
   * segments.
   */
  List<LogSegment> replaceAll(long baseOffset, TopicConfig config, long nowMs) {
    List<LogSegment> removed = List.of(segments);
    // Rename the old segments' files first, because the new segment may have the same file name as
    // one of them.
    removed.forEach(segment -> segment.renameTo(SegmentFiles.DELETED));
    segments =
        new LogSegment[] {
          LogSegment.create(directory, baseOffset, preallocatedBytes(config), nowMs)
        };
    segments[0].setOpenSegmentCache(openFiles);
    return removed;
  }

  /**
   * Replaces the source segments of a compaction with the compacted segment, in three steps. First,
   * the compacted segment is renamed from {@code .cleaned} to {@code .swap}. Second, the source
   * segments are renamed to {@code .deleted}. Third, the {@code .swap} suffix is removed. After a
   * crash, {@link TempSegmentFileCleaner} completes the swap if the first step was done.
   *
   * @return false, with nothing changed, if the source segments are no longer consecutive closed
   *     segments of this log
   */
  boolean replace(LogSegment cleaned, List<LogSegment> sources) {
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
    LogSegment[] replaced = new LogSegment[segments.length - sources.size() + 1];
    System.arraycopy(segments, 0, replaced, 0, from);
    replaced[from] = cleaned;
    cleaned.setOpenSegmentCache(openFiles);
    System.arraycopy(segments, until, replaced, from + 1, segments.length - until);
    segments = replaced;
    return true;
  }

  /**
   * Replaces a segment in the list, or removes it if {@code replacement} is null. No file is
   * touched.
   */
  void substitute(LogSegment old, @Nullable LogSegment replacement) {
    List<LogSegment> changed = new ArrayList<>(Arrays.asList(segments));
    if (replacement == null) {
      changed.remove(old);
    } else {
      changed.set(changed.indexOf(old), replacement);
      replacement.setOpenSegmentCache(openFiles);
    }
    segments = changed.toArray(new LogSegment[0]);
  }

  /** Adds the {@code .deleted} suffix to the files of removed segments. */
  static void markDeleted(List<LogSegment> removed) {
    removed.forEach(segment -> segment.renameTo(SegmentFiles.DELETED));
  }

  /** Schedules the deletion of segments that have been removed and renamed. */
  void scheduleDeletion(List<LogSegment> removed, long dueMs) {
    for (LogSegment segment : removed) {
      deletions.add(dueMs, () -> delete(List.of(segment)));
    }
  }

  /** Deletes such segments without a delay. */
  static void delete(List<LogSegment> removed) {
    for (LogSegment segment : removed) {
      segment.deleteFiles();
      segment.releaseByOwner();
    }
  }

  /** Releases the log's reference to every segment. */
  void release() {
    for (LogSegment segment : segments) {
      segment.releaseByOwner();
    }
  }

  /** Returns the initial size of a new segment file, or 0 without preallocation. */
  private static int preallocatedBytes(TopicConfig config) {
    return config.preallocate() ? config.segmentBytes() : 0;
  }
}
