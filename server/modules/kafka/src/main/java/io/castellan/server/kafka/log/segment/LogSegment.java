package io.castellan.server.kafka.log.segment;

import io.castellan.kafka.protocol.record.InvalidRecordException;
import io.castellan.kafka.protocol.record.Records;
import io.castellan.server.config.TopicConfig;
import io.castellan.server.storage.AppendOnlyFile;
import io.castellan.server.storage.StorageException;
import io.netty.buffer.ByteBuf;
import java.io.IOException;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicReference;
import org.jspecify.annotations.Nullable;

/**
 * One segment of a partition's log: a {@code .log} file named after its base offset, and its
 * indexes.
 *
 * <p>Owned by the partition's lane, which alone appends, truncates and renames. Any thread may read
 * the range that a {@code LogView} exposes, between {@link #retain} and {@link #release}. The log
 * holds one reference itself, and the last release closes the files. Deleting or renaming does not
 * wait for readers, because an open file outlives its name.
 *
 * <p>Files are opened on first use. While the log holds the only reference, its lane may close them
 * ({@link OpenSegmentCache}). A concurrent reader spins for those few microseconds and then reopens
 * them.
 */
public final class LogSegment {
  /** The segment size up to which an empty offset index is not treated as corrupt. */
  private static final int MIN_INDEXED_BYTES = 8 << 10;

  /**
   * The segment size above which an empty offset index is always treated as corrupt. Such a large
   * segment must have had several appends, and so must have index entries.
   */
  private static final int MAX_UNINDEXED_BYTES = 64 << 20;

  private final long baseOffset;
  private final SegmentIndexes indexes;
  private final AtomicReference<@Nullable AppendOnlyFile> file = new AtomicReference<>();
  private final PageCacheEstimator pageCache = new PageCacheEstimator(System::nanoTime);
  private final AtomicBoolean hasOpenFiles = new AtomicBoolean();
  private final SegmentRefCount refCount = new SegmentRefCount();
  private final long createdMs;
  private volatile Path path;
  private volatile int size;
  private volatile @Nullable Path damagedIndex;
  private volatile @Nullable ReadFailures readFailures;
  private volatile OpenSegmentCache openFiles = OpenSegmentCache.UNBOUNDED;

  /**
   * Whether the files were used since the open segment cache last checked (the CLOCK algorithm's
   * reference bit). A lost update only costs a reopen.
   */
  private volatile boolean recentlyUsed;

  /**
   * True while this segment has no files on disk. The first segment of a new log creates its files
   * only on the first append.
   */
  private volatile boolean filesNotCreated;

  /** The pending CRC check of the batches that crash recovery did not scan, or null. */
  private volatile @Nullable PostRecoverySegmentCrcCheck verification;

  private boolean sealed;

  /**
   * Whether the log file has been truncated since this segment was last {@linkplain #seal closed
   * for appends}.
   */
  private boolean truncatedSinceSeal;

  private long firstTimestamp = -1;
  private boolean firstTimestampKnown;

  private LogSegment(Path path, long baseOffset, String suffix, int size, long createdMs) {
    this.path = path;
    this.baseOffset = baseOffset;
    this.size = size;
    this.createdMs = createdMs;
    this.indexes = new SegmentIndexes(directory(), baseOffset, suffix, this::onOpen);
  }

  /**
   * Creates an empty segment. Existing files with the same base offset are replaced, since they can
   * only be empty or orphaned.
   *
   * @param preallocateBytes the initial file size, or 0 for no preallocation
   * @param nowMs the creation time, from which the segment's age is measured
   */
  public static LogSegment create(
      Path directory, long baseOffset, int preallocateBytes, long nowMs) {
    LogSegment segment = create(directory, baseOffset, "", nowMs);
    if (preallocateBytes > 0) {
      try {
        segment.file().preallocate(preallocateBytes);
      } catch (StorageException e) {
        segment.release();
        SegmentFiles.deleteAll(directory, baseOffset, "", e);
        throw e;
      }
    }
    return segment;
  }

  /**
   * Returns the first segment of a new log. Its files are created on the first append, which makes
   * creating a topic with many partitions much faster.
   */
  public static LogSegment ofNewLog(Path directory, long nowMs) {
    LogSegment segment =
        new LogSegment(SegmentFiles.path(directory, 0, SegmentFiles.LOG), 0, "", 0, nowMs);
    segment.filesNotCreated = true;
    return segment;
  }

  /** Creates an empty segment whose file names all have the given suffix. */
  public static LogSegment create(Path directory, long baseOffset, String suffix, long nowMs) {
    SegmentFiles.createEmpty(directory, baseOffset, suffix);
    Path path = SegmentFiles.path(directory, baseOffset, SegmentFiles.LOG + suffix);
    return new LogSegment(path, baseOffset, suffix, 0, nowMs);
  }

  /**
   * Opens an existing segment without loading its indexes. The whole file is assumed to hold
   * records.
   */
  public static LogSegment open(Path path, long baseOffset, long nowMs) {
    long size;
    try {
      size = Files.size(path);
    } catch (IOException e) {
      throw StorageException.failed("read the size of", path, e);
    }
    if (size > Integer.MAX_VALUE) {
      throw StorageException.corrupt(
          path, "size: " + size + " (expected: <= " + Integer.MAX_VALUE + ")");
    }
    return new LogSegment(path, baseOffset, "", (int) size, nowMs);
  }

  /**
   * Loads and sanity-checks the indexes.
   *
   * @param endOffset an exclusive upper bound on the segment's offsets
   * @return false if an index is missing or corrupt, so that {@code PartitionLogRecovery} must
   *     rebuild them
   */
  public boolean loadIndexes(long endOffset) {
    boolean valid =
        filesNotCreated
            || (indexes.load(size)
                && indexes.allEntriesBelow(endOffset)
                && !lacksTimestamps()
                && !lacksOffsets()
                && SegmentTimestampSearch.endsWithMaxTimestamp(this));
    sealed |= valid;
    return valid;
  }

  /**
   * Returns true if the time index is empty or zeroed although the records have timestamps. With a
   * zeroed index, retention would treat the records as written in 1970 and delete them.
   */
  public boolean lacksTimestamps() {
    long indexedMax = maxTimestamp().timestamp();
    if (indexedMax > 0 || size == 0) {
      return false;
    }
    SegmentBatchHeaderCursor cursor = cursor(0, size);
    try {
      return cursor.next() && cursor.maxTimestamp() > indexedMax;
    } catch (InvalidRecordException e) {
      return true;
    }
  }

  /**
   * Creates the segment object for a rewritten copy of this segment's log file. Its indexes start
   * empty, and their file names end in the given suffix.
   */
  LogSegment replacement(Path logFile, int bytes, String suffix) {
    return new LogSegment(logFile, baseOffset, suffix, bytes, createdMs);
  }

  /**
   * Returns true if the offset index is empty although the segment should have entries. Every read
   * would then scan the whole segment. An empty index is normal for a small segment, and for a
   * medium-sized one with at most two time index entries.
   */
  private boolean lacksOffsets() {
    return indexes.offsets().count() == 0
        && size > MIN_INDEXED_BYTES
        && (indexes.times().count() > 2 || size > MAX_UNINDEXED_BYTES);
  }

  /**
   * Renames the files of a repaired segment (see {@link #replacement}) from their temporary names
   * to their final names. The log file is renamed last.
   */
  void renameToFinalNames() {
    indexes.renameTo(directory(), "");
    path = SegmentFiles.rename(path, SegmentFiles.path(directory(), baseOffset, SegmentFiles.LOG));
  }

  public long createdMs() {
    return createdMs;
  }

  public boolean isOpen() {
    return file.get() != null;
  }

  /** Returns true if the log file was deleted externally. */
  public boolean isLogMissing() {
    return !filesNotCreated && Files.notExists(path);
  }

  /** Returns true if an index file was deleted externally. */
  public boolean isIndexMissing() {
    return !filesNotCreated && indexes.isFileMissing();
  }

  /** Returns the index file in which a read found a wrong entry, or null. */
  public @Nullable Path damagedIndex() {
    return damagedIndex;
  }

  /** Returns true if a read of the log file has ever failed. */
  public boolean hasFailedRead() {
    return readFailures != null;
  }

  /** Notes a failed read, and returns the series that it belongs to. Thread-safe. */
  public synchronized ReadFailures onFailedRead(long nowMs) {
    ReadFailures next = ReadFailures.add(readFailures, nowMs);
    readFailures = next;
    return next;
  }

  /**
   * Returns how much of {@link #sizeInBytes} the file has, which is less if something else has
   * shortened it.
   */
  public int bytesOnDisk() {
    try {
      return (int) Math.min(size, channel().size());
    } catch (IOException e) {
      throw StorageException.failed("read the size of", path, e);
    }
  }

  /** Has the indexes rebuilt. Thread-safe. */
  void onWrongEntry(SparseIndex index) {
    damagedIndex = index.path();
    requestRepair();
  }

  /** Returns true if an index file was deleted or has a wrong entry. */
  public boolean needsReindex() {
    return damagedIndex != null || isIndexMissing();
  }

  /** Returns true if the {@link PostRecoverySegmentCrcCheck} has found a corrupt batch. */
  public boolean isDamaged() {
    PostRecoverySegmentCrcCheck pending = verification();
    return pending != null && pending.isDamaged();
  }

  /**
   * Schedules a {@linkplain io.castellan.server.kafka.log.PartitionLog#repair repair} of the log on
   * its lane. Thread-safe.
   */
  public void requestRepair() {
    openFiles.requestRepair(directory());
  }

  /**
   * Returns the pending CRC check of the batches that recovery skipped, or null once all are
   * verified.
   */
  public @Nullable PostRecoverySegmentCrcCheck verification() {
    PostRecoverySegmentCrcCheck pending = verification;
    return pending == null || pending.isDone() ? null : pending;
  }

  /** Schedules a CRC check of the batches in an offset range that crash recovery did not scan. */
  public void scheduleVerification(long fromOffset, long endOffset, int endPosition) {
    verification =
        new PostRecoverySegmentCrcCheck(
            this, fromOffset, endOffset, positionOf(fromOffset), endPosition);
  }

  /** Returns the indexes. Only the owning lane may modify them. */
  public SegmentIndexes indexes() {
    return indexes;
  }

  /** Clears the indexes so that {@link #updateIndexes} can rebuild them batch by batch. */
  public SegmentIndexes clearIndexes() {
    sealed = false;
    return indexes.clear();
  }

  /**
   * Returns true if the segment's files have been created. A new log has none until its first
   * append.
   */
  public boolean hasFiles() {
    return !filesNotCreated;
  }

  /**
   * Returns the base offset, which names the files and is a lower bound on the segment's offsets.
   */
  public long baseOffset() {
    return baseOffset;
  }

  /** Returns the current path of the log file. */
  public Path path() {
    return path;
  }

  /** Returns the size of the records, excluding preallocated space. */
  public int sizeInBytes() {
    return size;
  }

  /** Returns the largest timestamp and its offset, or {@code NONE} if no record has a timestamp. */
  public RecordTimestampAndOffset maxTimestamp() {
    return indexes.maxTimestamp();
  }

  /**
   * Returns the time used for retention: the largest timestamp, or the file's modification time if
   * there is none.
   */
  public long largestTimestampMs() {
    long largest = maxTimestamp().timestamp();
    return largest >= 0 ? largest : lastModifiedMs();
  }

  /** Sets the log file's modification time. */
  public void setLastModifiedMs(long timeMs) {
    SegmentFiles.setLastModifiedMs(path, timeMs);
  }

  /** Returns the log file's modification time. */
  public long lastModifiedMs() {
    return filesNotCreated ? createdMs : SegmentFiles.lastModifiedMs(path);
  }

  /**
   * Adds a reference.
   *
   * @return false if the segment is already closed
   */
  public boolean retain() {
    return refCount.retain();
  }

  /** Releases the log's own reference. Readers may still hold theirs. */
  public void releaseByOwner() {
    refCount.markOwnerReleased();
    release();
  }

  /** Releases a reference. The last release closes the files. */
  public void release() {
    int remaining = refCount.release();
    if (remaining == 0) {
      closeAll();
      if (hasOpenFiles.get()) {
        openFiles.onClosed(this);
      }
    } else if (remaining == 1) {
      // The cache could not close the files while they had a reader.
      openFiles.evictIfOverLimit();
    } else if (remaining < 0) {
      throw new IllegalStateException(
          "Segment was released more often than it was retained: " + path);
    }
  }

  /** Registers the segment with a cache of open files. Runs on the owning lane. */
  public void setOpenSegmentCache(OpenSegmentCache cache) {
    openFiles = cache;
    if (hasOpenFiles.get()) {
      cache.onOpened(this);
    }
  }

  /** Returns true if the segment's files were used since the previous call to this method. */
  boolean getAndClearRecentlyUsed() {
    boolean wasUsed = recentlyUsed;
    recentlyUsed = false;
    return wasUsed;
  }

  /**
   * Closes the files unless they are in use. Runs on the owning lane.
   *
   * @return false if they are in use
   */
  public boolean closeFiles() {
    AppendOnlyFile open = file.get();
    if (open != null && !sealed && isLogMissing()) {
      // The file was deleted externally. Keep it open and request a repair, because the open
      // descriptor holds the only copy of acknowledged records.
      requestRepair();
      return false;
    }
    if ((open != null && !open.isIdle()) || !refCount.tryLockExclusive()) {
      // The files cannot be closed now. Report them as closed only if the segment's last reference
      // was released, which has closed them already.
      return refCount.isReleased();
    }
    try {
      closeAll();
      hasOpenFiles.set(false);
      return true;
    } finally {
      refCount.unlockExclusive();
    }
  }

  private void closeAll() {
    AppendOnlyFile open = file.getAndSet(null);
    if (open != null) {
      open.close();
    }
    indexes.close();
  }

  private void onOpen() {
    if (hasOpenFiles.compareAndSet(false, true)) {
      openFiles.onOpened(this);
    }
  }

  /** Returns the log file, opening it if necessary. The caller must hold a reference. */
  private AppendOnlyFile file() {
    recentlyUsed = true;
    AppendOnlyFile open = file.get();
    return open != null ? open : openFile();
  }

  private AppendOnlyFile openFile() {
    Path attemptedPath = path;
    AppendOnlyFile opened;
    try {
      opened = AppendOnlyFile.open(attemptedPath, size);
    } catch (StorageException e) {
      if (!(e.getCause() instanceof NoSuchFileException)) {
        throw e;
      } else if (!attemptedPath.equals(path)) {
        // Another thread renamed the file while it was being opened, so retry with the new path.
        return openFile();
      }
      throw new SegmentFileMissingException(attemptedPath);
    }
    // If another thread opened the file first, close this copy and use that thread's file.
    AppendOnlyFile existing = file.compareAndExchange(null, opened);
    if (existing != null) {
      opened.close();
      return existing;
    }
    onOpen();
    return opened;
  }

  /** Opens the log file now, so that it stays readable if it is deleted later. */
  public void ensureOpen() {
    file();
  }

  public FileChannel channel() {
    return file().channel();
  }

  /** Returns the estimate of which parts of the file are in the page cache. */
  public PageCacheEstimator pageCache() {
    return pageCache;
  }

  /**
   * Returns true if a byte range can be read without blocking on disk. The caller must hold a
   * reference.
   *
   * @param endPosition the end of the visible range
   */
  public boolean isCached(int position, int bytes, int endPosition) {
    return isOpen() && pageCache.isCached(path, position, bytes, endPosition);
  }

  /** Returns true if {@link #positionOf} will not block on disk. */
  public boolean isOffsetIndexCached() {
    return pageCache.isIndexCached(indexes.offsets());
  }

  /**
   * Loads a byte range into the page cache. May block on disk.
   *
   * @param endPosition the end of the visible range
   * @return false if the reader is catching up from disk
   */
  public boolean loadIntoPageCache(int position, int bytes, int endPosition) {
    boolean wasCached = pageCache.load(path, channel(), position, bytes, endPosition);
    if (wasCached && !isOffsetIndexCached()) {
      // The records are cached, so load the offset index too. An uncached index would force this
      // consumer's fetches from the event loop onto disk read threads.
      indexes.offsets().loadIntoPageCache();
    }
    return wasCached;
  }

  public long offsetIndexBytes() {
    return (long) indexes.offsets().count() * OffsetIndex.ENTRY_BYTES;
  }

  public long timeIndexBytes() {
    return (long) indexes.times().count() * TimeIndex.ENTRY_BYTES;
  }

  /** Returns the position of a batch from which to scan for an offset. */
  public int positionOf(long offset) {
    int position = indexes.offsets().lookup(offset);
    // Ignore a file position outside the segment. Index entries have no checksum, so the entry may
    // be corrupt.
    return position >= 0 && position < size ? position : 0;
  }

  public AbortedTxnIndex txnIndex() {
    return indexes.txns();
  }

  /**
   * Creates the files if they do not exist yet.
   *
   * @param preallocateBytes as in {@link #create}
   */
  public void createFilesIfAbsent(int preallocateBytes) {
    if (filesNotCreated) {
      create(directory(), baseOffset, preallocateBytes, createdMs).release();
      filesNotCreated = false;
    }
  }

  /**
   * Queues complete batches, whose offsets are already assigned, for writing, and adds them to the
   * segment's indexes. The buffer is retained until {@link #write} puts them in the file, and its
   * reader and writer indexes are not changed.
   */
  public void stage(
      ByteBuf records, long lastOffset, RecordTimestampAndOffset largest, int indexIntervalBytes) {
    int position = size;
    int bytes = records.readableBytes();
    file().stage(records);
    pageCache.onAppend(position, records.getLong(records.readerIndex()));
    if (!firstTimestampKnown && position == 0) {
      firstTimestamp = largest.timestamp();
      firstTimestampKnown = true;
    }
    updateIndexes(position, bytes, lastOffset, largest, indexIntervalBytes);
    size = position + bytes;
  }

  /** Writes the queued batches to the log file with one system call. */
  public void write() {
    AppendOnlyFile open = file.get();
    if (open != null) {
      // Queuing a batch opens the file, so a closed file has nothing to write.
      open.write();
    }
  }

  /**
   * Discards the batches that are queued for writing and truncates the log file to a position. Must
   * be followed by {@link #truncateIndexes}.
   */
  public void discardStaged(int position) {
    if (!filesNotCreated) {
      file().discardStaged();
      truncateLog(position);
    }
  }

  /**
   * Writes compacted batches to this segment. Each batch is indexed separately, because there may
   * be offset gaps between them.
   */
  public void appendCleaned(ByteBuf batches, int indexIntervalBytes) throws InvalidRecordException {
    int position = size;
    int bytes = batches.readableBytes();
    Records records = new Records().wrap(batches);
    while (records.next()) {
      long last = records.lastOffset();
      updateIndexes(
          position + records.position(),
          records.sizeInBytes(),
          last,
          new RecordTimestampAndOffset(records.maxTimestamp(), last),
          indexIntervalBytes);
    }
    file().append(batches);
    size = position + bytes;
  }

  /** Updates the indexes for one or more consecutive batches that were appended together. */
  public void updateIndexes(
      int position,
      int bytes,
      long lastOffset,
      RecordTimestampAndOffset largest,
      int indexIntervalBytes) {
    indexes.onAppend(position, bytes, lastOffset, largest, indexIntervalBytes);
    sealed = false;
  }

  /** Returns true if the next append must go to a new segment. */
  public boolean shouldRoll(
      TopicConfig config,
      long rollMs,
      int appendBytes,
      long appendTimestamp,
      long lastOffset,
      long nowMs) {
    return size > config.segmentBytes() - appendBytes
        || (size > 0 && ageMs(appendTimestamp, nowMs) > rollMs)
        || indexes.isFull(config.segmentIndexBytes())
        || lastOffset - baseOffset > Integer.MAX_VALUE;
  }

  /**
   * Returns the segment's age: the timestamp of the new append minus that of the segment's first
   * batch. If that batch has no timestamp, returns the time since the segment was created.
   */
  private long ageMs(long appendTimestamp, long nowMs) {
    if (!firstTimestampKnown && size > 0) {
      firstTimestamp = readFirstTimestamp();
      firstTimestampKnown = true;
    }
    return firstTimestamp >= 0 ? appendTimestamp - firstTimestamp : nowMs - createdMs;
  }

  private long readFirstTimestamp() {
    SegmentBatchHeaderCursor cursor = cursor(0, size);
    try {
      return cursor.next() ? cursor.maxTimestamp() : -1;
    } catch (InvalidRecordException e) {
      throw StorageException.corrupt(path, e.position(), String.valueOf(e.getMessage()));
    }
  }

  /**
   * Finishes the segment: adds a final time index entry, writes the indexes and trims preallocated
   * space. Any earlier truncation is fsynced, so that a power loss cannot restore records that
   * overlap the next segment.
   *
   * @return false if the segment was already sealed or has no files
   */
  public boolean seal() {
    if (sealed || filesNotCreated) {
      return false;
    }
    indexes.seal();
    if (file().size() > size) {
      file().truncate(size);
    }
    if (truncatedSinceSeal) {
      file().fsync(true);
      truncatedSinceSeal = false;
    }
    sealed = true;
    return true;
  }

  /**
   * Fsyncs the log file and the transaction index. Any thread that holds a reference may call this,
   * even if a truncation has made the segment active again and its lane is appending.
   */
  public void fsync() {
    if (!filesNotCreated) {
      file().fsyncWritten(true);
      indexes.txns().fsync();
    }
  }

  /** Fsyncs the log file and all indexes. Call after {@link #seal}. */
  public void fsyncWithIndexes() {
    fsync();
    indexes.fsync();
  }

  /**
   * Returns an offset that is higher than every offset stored before the given file position.
   * Returns -1 if the offset index has no entry at or after that position.
   */
  public long upperBoundOffset(int position) {
    return indexes.offsets().upperBoundOffset(position);
  }

  /**
   * Returns a cursor over the batches between two file positions. The cursor is a reused
   * thread-local object.
   */
  public SegmentBatchHeaderCursor cursor(int from, int endPosition) {
    return SegmentBatchHeaderCursor.threadLocal().reset(path, channel(), from, endPosition);
  }

  /**
   * Returns a cursor from the last index entry at or before an offset to the end of the segment.
   */
  public SegmentBatchHeaderCursor cursorFrom(long offset) {
    return cursor(positionOf(offset), size);
  }

  /**
   * Returns a cursor from the last index entry to the end of the segment, for finding the end
   * offset.
   */
  public SegmentBatchHeaderCursor cursorFromLastEntry() {
    return cursorFrom(baseOffset + Integer.MAX_VALUE);
  }

  /** Returns the offset after the last batch, or the base offset if there is none. */
  public long readEndOffset() throws InvalidRecordException {
    long end = baseOffset;
    for (SegmentBatchHeaderCursor cursor = cursorFromLastEntry(); cursor.next(); ) {
      end = cursor.lastOffset() + 1;
    }
    return end;
  }

  /**
   * Finds the first batch whose last offset is at or above an offset.
   *
   * @param endPosition the end of the visible range
   * @return the calling thread's cursor on that batch, or null if there is none
   */
  public @Nullable SegmentBatchHeaderCursor find(long offset, int endPosition) {
    return findFrom(positionOf(offset), offset, endPosition, false);
  }

  /**
   * Like {@link #find}, finds the batch that contains an offset, but scans from the file position
   * {@code from}. If that position turns out to be wrong because the index is corrupt, the scan
   * restarts at the beginning of the segment.
   *
   * @throws StorageException also for a damaged length or offset that a reader would take for a gap
   */
  public @Nullable SegmentBatchHeaderCursor findFrom(int from, long offset, int endPosition) {
    return findFrom(from, offset, endPosition, true);
  }

  private @Nullable SegmentBatchHeaderCursor findFrom(
      int from, long offset, int endPosition, boolean strict) {
    if (from >= endPosition) {
      return from == 0 || startsBatchAtOrBelow(from, offset)
          ? null
          : findFromStart(from, offset, endPosition, strict);
    }
    SegmentBatchHeaderCursor cursor = cursor(from, endPosition);
    try {
      long previousOffset = baseOffset - 1;
      int misplaced = -1;
      boolean found;
      while ((found = cursor.next()) && cursor.lastOffset() < offset) {
        misplaced = cursor.lastOffset() <= previousOffset ? cursor.position() : -1;
        previousOffset = cursor.lastOffset();
      }
      if (found && cursor.baseOffset() <= offset) {
        return cursor;
      }
      if (from > 0 && (found ? cursor.position() == from : cursor.end() < endPosition)) {
        return findFromStart(from, offset, endPosition, strict);
      }
      if (strict && misplaced >= 0) {
        throw new InvalidRecordException(
            InvalidRecordException.Kind.CORRUPT, misplaced, "the batch's offset is out of order");
      } else if (strict && !found) {
        cursor.ensureAtEnd();
      }
      return found ? cursor : null;
    } catch (InvalidRecordException e) {
      if (from > 0) {
        return findFromStart(from, offset, endPosition, strict);
      }
      throw StorageException.corrupt(path, e.position(), String.valueOf(e.getMessage()));
    }
  }

  private boolean startsBatchAtOrBelow(int position, long offset) {
    if (position != positionOf(offset)) {
      // The position is not from the index, and its batch may not be written yet.
      return true;
    }
    SegmentBatchHeaderCursor cursor = cursor(position, size);
    try {
      return cursor.next() && cursor.baseOffset() >= baseOffset && cursor.baseOffset() <= offset;
    } catch (InvalidRecordException e) {
      return false;
    }
  }

  /**
   * Repeats a search without the index, which is to blame if the search then ends elsewhere. The
   * header of a compressed message set has its last offset, so a right entry can seem too late.
   */
  private @Nullable SegmentBatchHeaderCursor findFromStart(
      int from, long offset, int endPosition, boolean strict) {
    boolean fromIndex = from == positionOf(offset);
    SegmentBatchHeaderCursor cursor = findFrom(0, offset, endPosition, strict);
    if (cursor != null && fromIndex && cursor.position() != from) {
      onWrongEntry(indexes.offsets());
    }
    return cursor;
  }

  /** Truncates invalid bytes, which have no index entries, from the end of the file. */
  public void truncateTail(int position) {
    file().truncate(position);
    size = position;
    truncatedSinceSeal = true;
  }

  /** Truncates the log file at a batch boundary. Must be followed by {@link #truncateIndexes}. */
  public void truncateLog(int position) {
    AppendOnlyFile open = file();
    PostRecoverySegmentCrcCheck pending = verification;
    if (pending != null) {
      pending.truncateTo(position);
    }
    open.truncate(position);
    truncatedSinceSeal |= position < size;
    size = position;
    sealed = false;
    if (position == 0) {
      firstTimestampKnown = false;
      firstTimestamp = -1;
    }
  }

  /** Removes the index entries at or above an offset. Can be retried after a failure. */
  public void truncateIndexes(long offset) {
    if (!filesNotCreated) {
      sealed = false;
      indexes.truncateTo(offset);
      indexes.setMaxTimestamp(SegmentTimestampSearch.findMaxTimestamp(this));
    }
  }

  /**
   * Renames all of the segment's files to have the given suffix, such as {@link
   * SegmentFiles#DELETED}, or none.
   */
  public void renameTo(String suffix) {
    Path directory = directory();
    Path to = SegmentFiles.path(directory, baseOffset, SegmentFiles.LOG + suffix);
    boolean alreadyDeleted = suffix.equals(SegmentFiles.DELETED) && isLogMissing();
    path = filesNotCreated || alreadyDeleted ? to : SegmentFiles.rename(path, to);
    indexes.renameTo(directory, suffix);
  }

  /** Deletes the files. Readers that have them open are unaffected. */
  public void deleteFiles() {
    SegmentFiles.delete(path);
    indexes.files().forEach(SegmentFiles::delete);
  }

  private Path directory() {
    Path parent = path.getParent();
    return parent == null ? Path.of("") : parent;
  }

  @Override
  public String toString() {
    return path + " (" + size + " bytes)";
  }
}
