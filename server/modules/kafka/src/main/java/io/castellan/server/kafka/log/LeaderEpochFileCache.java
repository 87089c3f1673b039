package io.castellan.server.kafka.log;

import io.castellan.kafka.protocol.record.InvalidRecordException;
import io.castellan.server.kafka.log.segment.LogSegment;
import io.castellan.server.kafka.log.segment.SegmentBatchHeaderCursor;
import io.castellan.server.kafka.log.segment.SegmentFiles;
import io.castellan.server.storage.CheckpointFile;
import io.castellan.server.storage.StorageException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.TreeSet;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The start offset of each leader epoch in a log (KIP-101, KIP-279), stored in {@code
 * leader-epoch-checkpoint}. Owned by the partition's lane.
 */
public final class LeaderEpochFileCache {
  private static final Logger log = LoggerFactory.getLogger(LeaderEpochFileCache.class);

  /** The name of the checkpoint file. */
  public static final String FILE = "leader-epoch-checkpoint";

  /** Denotes an unknown leader epoch. */
  public static final int UNDEFINED_EPOCH = -1;

  /** Denotes an unknown offset. */
  public static final long UNDEFINED_OFFSET = -1;

  /** A leader epoch and the offset of the first record written in it. */
  public record Entry(int epoch, long startOffset) {}

  private final CheckpointFile checkpoint;
  private List<Entry> entries;
  private boolean dirty;

  private LeaderEpochFileCache(CheckpointFile checkpoint, List<Entry> entries) {
    this.checkpoint = checkpoint;
    this.entries = List.copyOf(entries);
  }

  /**
   * Loads the checkpoint from a partition directory. A missing or corrupt file yields an empty
   * cache.
   */
  static LeaderEpochFileCache open(Path directory) {
    CheckpointFile checkpoint = new CheckpointFile(directory.resolve(FILE));
    try {
      return new LeaderEpochFileCache(checkpoint, read(checkpoint));
    } catch (StorageException e) {
      if (e.getCause() != null) {
        throw e;
      }
      log.warn(
          "Leader epoch checkpoint is damaged; rebuilding it from the log file={} reason={}",
          checkpoint.path(),
          e.getMessage());
      SegmentFiles.delete(checkpoint.path());
      return new LeaderEpochFileCache(checkpoint, List.of());
    }
  }

  /**
   * Rebuilds the leader epoch entries from the batch headers. The rest of a segment is skipped once
   * a batch has the same epoch as the next segment's first batch, because no other epoch can start
   * in between.
   */
  void rebuild(List<LogSegment> segments) {
    clear();
    for (int i = 0; i < segments.size(); i++) {
      LogSegment segment = segments.get(i);
      int nextEpoch = i + 1 < segments.size() ? firstEpoch(segments.get(i + 1)) : UNDEFINED_EPOCH;
      SegmentBatchHeaderCursor cursor = segment.cursor(0, segment.sizeInBytes());
      try {
        while ((nextEpoch < 0 || latestEpoch() < nextEpoch) && cursor.next()) {
          assign(cursor.leaderEpoch(), cursor.baseOffset());
        }
      } catch (InvalidRecordException e) {
        log.warn(
            "Skipped the rest of a damaged segment while rebuilding the leader epoch checkpoint"
                + " segment={} reason={}",
            segment.path(),
            e.getMessage());
      }
      segment.closeFiles();
    }
  }

  /**
   * Checks the entries against the batches on both sides of each epoch's start and at both ends of
   * the log, and rebuilds them if they differ. The file has no checksum.
   *
   * @return true if they were rebuilt
   */
  boolean verify(List<LogSegment> segments, long startOffset, long endOffset) {
    TreeSet<Long> offsets = new TreeSet<>(List.of(startOffset, endOffset - 1));
    entries.forEach(entry -> offsets.addAll(List.of(entry.startOffset - 1, entry.startOffset)));
    int index = 0;
    for (long offset : offsets.subSet(startOffset, endOffset)) {
      while (index + 1 < segments.size() && segments.get(index + 1).baseOffset() <= offset) {
        segments.get(index++).closeFiles();
      }
      if (contradicts(segments.get(index), offset)) {
        log.warn(
            "Leader epoch checkpoint does not match the log; rebuilding it file={} offset={}",
            checkpoint.path(),
            offset);
        rebuild(segments);
        return true;
      }
    }
    return false;
  }

  private boolean contradicts(LogSegment segment, long offset) {
    try {
      SegmentBatchHeaderCursor batch = segment.find(offset, segment.sizeInBytes());
      return batch != null
          && batch.leaderEpoch() >= 0
          && batch.leaderEpoch() != epochForOffset(entries, Math.max(offset, batch.baseOffset()));
    } catch (StorageException e) {
      // An unreadable batch proves nothing, and fails only the requests that read it.
      return false;
    }
  }

  private static int firstEpoch(LogSegment segment) {
    SegmentBatchHeaderCursor cursor = segment.cursor(0, segment.sizeInBytes());
    try {
      return cursor.next() ? cursor.leaderEpoch() : UNDEFINED_EPOCH;
    } catch (InvalidRecordException e) {
      return UNDEFINED_EPOCH;
    }
  }

  /** Schedules a rewrite of the leader epoch checkpoint file if it has been deleted externally. */
  void markDirtyIfFileMissing() {
    dirty |= !entries.isEmpty() && Files.notExists(checkpoint.path());
  }

  /** Returns an empty leader epoch cache for a new log, without reading the checkpoint file. */
  static LeaderEpochFileCache empty(Path directory) {
    return new LeaderEpochFileCache(new CheckpointFile(directory.resolve(FILE)), List.of());
  }

  /**
   * Returns the latest epoch of a log that is not open, or {@link #UNDEFINED_EPOCH} if its
   * checkpoint is missing or damaged. Changes no file.
   */
  public static int latestEpoch(Path directory) {
    CheckpointFile checkpoint = new CheckpointFile(directory.resolve(FILE));
    try {
      return new LeaderEpochFileCache(checkpoint, read(checkpoint)).latestEpoch();
    } catch (StorageException e) {
      return UNDEFINED_EPOCH;
    }
  }

  private static List<Entry> read(CheckpointFile checkpoint) {
    Path path = checkpoint.path();
    return entries(CheckpointFileFormat.read(checkpoint, 2), path);
  }

  /**
   * Parses the content of a checkpoint file.
   *
   * @throws StorageException if it is malformed
   */
  public static List<Entry> parse(String text) {
    Path name = Path.of(FILE);
    return entries(CheckpointFileFormat.parse(text, 2, name), name);
  }

  private static List<Entry> entries(List<String[]> lines, Path path) {
    List<Entry> entries = new ArrayList<>(lines.size());
    for (String[] line : lines) {
      int epoch = (int) CheckpointFileFormat.parseLong(line[0], path);
      long startOffset = CheckpointFileFormat.parseLong(line[1], path);
      if (!entries.isEmpty() && entries.get(entries.size() - 1).epoch >= epoch) {
        throw StorageException.corrupt(path, "epoch: " + epoch + " (expected: ascending)");
      }
      if (!entries.isEmpty() && entries.get(entries.size() - 1).startOffset > startOffset) {
        throw StorageException.corrupt(
            path, "start offset: " + startOffset + " (expected: ascending)");
      }
      entries.add(new Entry(epoch, startOffset));
    }
    return entries;
  }

  /** Returns an immutable list of the leader epochs and their start offsets, in ascending order. */
  public List<Entry> entries() {
    return entries;
  }

  /** Returns the latest epoch, or {@link #UNDEFINED_EPOCH}. */
  public int latestEpoch() {
    return entries.isEmpty() ? UNDEFINED_EPOCH : entries.get(entries.size() - 1).epoch;
  }

  /**
   * Adds a leader epoch if it is newer than the latest one. Earlier epochs that start at or after
   * {@code startOffset} have no records and are removed.
   *
   * <p>The checkpoint file is not written yet. This is safe because recovery can rebuild epochs
   * from the batches, and {@link #writeIfDirty} runs before the recovery point passes those
   * batches.
   */
  void assign(int epoch, long startOffset) {
    if (epoch < 0 || epoch <= latestEpoch()) {
      return;
    }
    List<Entry> changed = new ArrayList<>(entriesBefore(startOffset));
    changed.add(new Entry(epoch, startOffset));
    entries = List.copyOf(changed);
    dirty = true;
  }

  /**
   * Returns the result of an OffsetForLeaderEpoch lookup (KIP-101): the largest known epoch at or
   * below the requested one, and the start offset of the next larger epoch.
   *
   * @param logEndOffset the end offset of the latest epoch
   * @return epoch -1 and offset -1 if the requested epoch is undefined or newer than the latest
   */
  static Entry endOffsetFor(List<Entry> entries, int epoch, long logEndOffset) {
    int latest = entries.isEmpty() ? UNDEFINED_EPOCH : entries.get(entries.size() - 1).epoch;
    if (epoch == UNDEFINED_EPOCH || epoch > latest) {
      return new Entry(UNDEFINED_EPOCH, UNDEFINED_OFFSET);
    }
    if (epoch == latest) {
      return new Entry(epoch, logEndOffset);
    }
    int floor = -1;
    for (int i = 0; i < entries.size() && entries.get(i).epoch <= epoch; i++) {
      floor = i;
    }
    // An epoch older than all known epochs ends at the start offset of the oldest known one.
    return floor < 0
        ? new Entry(epoch, entries.get(0).startOffset)
        : new Entry(entries.get(floor).epoch, entries.get(floor + 1).startOffset);
  }

  /** Returns the leader epoch that contains an offset, or {@link #UNDEFINED_EPOCH}. */
  public static int epochForOffset(List<Entry> entries, long offset) {
    int epoch = UNDEFINED_EPOCH;
    for (Entry entry : entries) {
      if (entry.startOffset > offset) {
        break;
      }
      epoch = entry.epoch;
    }
    return epoch;
  }

  /** Removes the epochs that start at or after the new log end offset. */
  void truncateFromEnd(long endOffset) {
    List<Entry> kept = entriesBefore(endOffset);
    dirty |= kept.size() < entries.size();
    entries = kept;
  }

  /**
   * Removes the epochs that end before the new log start offset. The epoch that contains that
   * offset now starts there.
   */
  void truncateFromStart(long startOffset) {
    int firstKeptIndex = -1;
    for (int i = 0; i < entries.size() && entries.get(i).startOffset <= startOffset; i++) {
      firstKeptIndex = i;
    }
    if (firstKeptIndex < 0 || (firstKeptIndex == 0 && entries.get(0).startOffset == startOffset)) {
      return;
    }
    List<Entry> changed = new ArrayList<>(entries.subList(firstKeptIndex, entries.size()));
    changed.set(0, new Entry(entries.get(firstKeptIndex).epoch, startOffset));
    entries = List.copyOf(changed);
    dirty = true;
  }

  /** Returns the leader epochs whose start offset is below the given offset. */
  List<Entry> entriesBefore(long offset) {
    return entries.stream().filter(entry -> entry.startOffset < offset).toList();
  }

  /** Replaces the leader epochs with those of a {@link RecoveryMark} or a {@link LogPrefix}. */
  void restore(List<Entry> saved) {
    entries = List.copyOf(saved);
    dirty = true;
  }

  /** Removes all leader epochs from the cache. */
  void clear() {
    dirty |= !entries.isEmpty();
    entries = List.of();
  }

  /**
   * Writes the checkpoint file if the entries have changed since the last write.
   *
   * @return true if it did, which also fsyncs the log's directory
   */
  boolean writeIfDirty() {
    if (!dirty) {
      return false;
    }
    checkpoint.write(format(entries));
    dirty = false;
    return true;
  }

  /** Returns the content of a checkpoint file. */
  public static String format(List<Entry> entries) {
    return CheckpointFileFormat.format(
        entries.stream().map(entry -> entry.epoch + " " + entry.startOffset).toList());
  }
}
