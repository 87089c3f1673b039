package io.castellan.server.kafka.log.segment;

import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;

/**
 * The offset, time and aborted transaction indexes of one segment. The threading rules of {@link
 * LogSegment} apply.
 */
public final class SegmentIndexes {
  private final long baseOffset;
  private final OffsetIndex offsets;
  private final TimeIndex times;
  private final AbortedTxnIndex txns;
  private volatile RecordTimestampAndOffset maxTimestamp = RecordTimestampAndOffset.NONE;
  private int bytesSinceEntry;

  /**
   * Creates empty indexes.
   *
   * @param suffix the file name suffix, empty for a live segment
   * @param onOpen called when an index file is opened
   */
  SegmentIndexes(Path directory, long baseOffset, String suffix, Runnable onOpen) {
    this.baseOffset = baseOffset;
    offsets =
        new OffsetIndex(
            SegmentFiles.path(directory, baseOffset, SegmentFiles.OFFSET_INDEX + suffix),
            baseOffset,
            onOpen);
    times =
        new TimeIndex(
            SegmentFiles.path(directory, baseOffset, SegmentFiles.TIME_INDEX + suffix),
            baseOffset,
            onOpen);
    txns =
        new AbortedTxnIndex(
            SegmentFiles.path(directory, baseOffset, SegmentFiles.TXN_INDEX + suffix));
  }

  /** Loads the indexes. Returns false if one is missing or corrupt. */
  public boolean load(int segmentBytes) {
    boolean valid =
        offsets.load()
            && offsets.isValid(segmentBytes)
            && times.load()
            && times.isValid()
            && txns.load();
    if (valid) {
      maxTimestamp = times.last();
    }
    return valid;
  }

  /** Returns true if every index entry refers to an offset below {@code endOffset}. */
  public boolean allEntriesBelow(long endOffset) {
    List<AbortedTxn> aborted = txns.all();
    return offsets.lastOffset() < endOffset
        && (times.count() == 0 || maxTimestamp.offset() <= endOffset)
        && (aborted.isEmpty() || aborted.get(aborted.size() - 1).lastOffset() < endOffset);
  }

  /** Returns true if an index file that has entries was deleted. */
  boolean isFileMissing() {
    return offsets.isFileMissing()
        || times.isFileMissing()
        || (!txns.all().isEmpty() && Files.notExists(txns.path()));
  }

  /**
   * Clears the indexes for a rebuild, which ends with {@link #finishRebuild}. Until then the offset
   * index has a temporary file name, which marks the rebuild as unfinished. After a crash, the next
   * startup deletes that file and rebuilds all indexes, so an incomplete transaction index is never
   * used.
   */
  SegmentIndexes clear() {
    offsets.delete();
    offsets.setPath(offsetIndex(SegmentFiles.CLEANED));
    times.clear();
    txns.truncateTo(baseOffset);
    maxTimestamp = RecordTimestampAndOffset.NONE;
    bytesSinceEntry = 0;
    return this;
  }

  /**
   * Completes the index rebuild started by {@link #clear}: fsyncs the transaction index, then
   * renames the offset index from its temporary name to its regular one.
   */
  public void finishRebuild() {
    txns.fsync();
    offsets.setPath(SegmentFiles.renameIfExists(offsets.path(), offsetIndex("")));
  }

  private Path offsetIndex(String suffix) {
    Path sibling = offsets.path();
    return sibling.resolveSibling(
        SegmentFiles.path(sibling, baseOffset, SegmentFiles.OFFSET_INDEX + suffix).getFileName());
  }

  public OffsetIndex offsets() {
    return offsets;
  }

  public TimeIndex times() {
    return times;
  }

  AbortedTxnIndex txns() {
    return txns;
  }

  /** Returns the largest timestamp and its offset, or {@code NONE} if no record has a timestamp. */
  RecordTimestampAndOffset maxTimestamp() {
    return maxTimestamp;
  }

  /** Updates the indexes for one or more consecutive batches that were appended together. */
  void onAppend(
      int position,
      int bytes,
      long lastOffset,
      RecordTimestampAndOffset largest,
      int intervalBytes) {
    if (largest.timestamp() > maxTimestamp.timestamp()) {
      maxTimestamp = largest;
    }
    if (bytesSinceEntry > intervalBytes) {
      offsets.append(lastOffset, position);
      times.append(maxTimestamp);
      bytesSinceEntry = 0;
    }
    bytesSinceEntry += bytes;
  }

  /** Returns true if the offset index or the time index is full. */
  boolean isFull(int maxBytes) {
    return offsets.isFull(maxBytes) || times.isFull(maxBytes);
  }

  /**
   * Adds a final time index entry for the largest timestamp and writes all entries to the files.
   */
  void seal() {
    times.append(maxTimestamp);
    writeEntries();
  }

  /**
   * Writes the buffered index entries to the index files. Unlike {@link #seal}, it does not add a
   * time index entry for the segment's largest timestamp.
   */
  public void writeEntries() {
    offsets.writeEntries();
    times.writeEntries();
  }

  /** Removes the entries at or above an offset. Must be followed by {@link #setMaxTimestamp}. */
  public void truncateTo(long offset) {
    offsets.truncateTo(offset);
    times.truncateTo(offset);
    txns.truncateTo(offset);
    bytesSinceEntry = 0;
  }

  /** Sets the largest timestamp of the records that remain after a truncation. */
  public void setMaxTimestamp(RecordTimestampAndOffset largest) {
    maxTimestamp = largest;
  }

  /** Fsyncs the offset and time indexes. Call after {@link #seal}. */
  public void fsync() {
    offsets.fsync();
    times.fsync();
  }

  /** Renames the index files to have the given suffix. */
  void renameTo(Path directory, String suffix) {
    offsets.setPath(
        SegmentFiles.renameIfExists(
            offsets.path(),
            SegmentFiles.path(directory, baseOffset, SegmentFiles.OFFSET_INDEX + suffix)));
    times.setPath(
        SegmentFiles.renameIfExists(
            times.path(),
            SegmentFiles.path(directory, baseOffset, SegmentFiles.TIME_INDEX + suffix)));
    txns.setPath(
        SegmentFiles.renameIfExists(
            txns.path(),
            SegmentFiles.path(directory, baseOffset, SegmentFiles.TXN_INDEX + suffix)));
  }

  /** Returns the paths of the index files, which need not exist. */
  List<Path> files() {
    return List.of(offsets.path(), times.path(), txns.path());
  }

  /** Closes the files, which reopen on demand. No thread may be reading. */
  void close() {
    offsets.close();
    times.close();
  }
}
