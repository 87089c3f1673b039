package io.castellan.server.kafka.log;

import io.castellan.kafka.protocol.record.InvalidRecordException;
import io.castellan.kafka.protocol.record.Records;
import io.castellan.server.storage.AppendFile;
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
 * A stretch of a partition's log: one {@code .log} file, named after its first offset, and its
 * indexes.
 *
 * <p>Owner: the partition's lane, which alone appends, truncates, renames. Any thread may read what
 * a {@link LogView} has shown it, while it holds the segment: {@link #retain} before, {@link
 * #release} after. The owner holds it once itself; when the last holder lets go, the files are
 * closed. Deleting or renaming them does not wait for that, an open file outlives its name.
 *
 * <p>Files are opened when they are first needed. While nobody but the owner holds the segment, the
 * owner may close them ({@link OpenFiles}); whoever comes to hold it in that moment waits for the
 * few microseconds that it takes, and opens them again.
 */
public final class Segment {
  /** A smaller segment needs no offset index. */
  private static final int MIN_INDEXED_BYTES = 8 << 10;

  /** A larger segment is not the result of one append. */
  private static final int MAX_UNINDEXED_BYTES = 64 << 20;

  private final long baseOffset;
  private final SegmentIndexes indexes;
  private final AtomicReference<@Nullable AppendFile> file = new AtomicReference<>();
  private final Warmth warmth = new Warmth(System::nanoTime);
  private final AtomicBoolean hasOpenFiles = new AtomicBoolean();
  private final Holders holders = new Holders();
  private final long createdMs;
  private volatile Path path;
  private volatile int size;
  private volatile OpenFiles openFiles = OpenFiles.UNBOUNDED;

  /** Whether anybody has used the files lately; a lost update costs no more than opening them. */
  private volatile boolean used;

  /** Whether its files have yet to be made; they are with the first record. */
  private volatile boolean unmade;

  /** The batches that recovery has skipped; null if there are none. */
  private volatile @Nullable Verification verification;

  private boolean sealed;

  /** Whether something was cut off since it was last sealed. */
  private boolean cut;

  private long firstTimestamp = -1;
  private boolean firstTimestampKnown;

  private Segment(Path path, long baseOffset, String suffix, int size, long createdMs) {
    this.path = path;
    this.baseOffset = baseOffset;
    this.size = size;
    this.createdMs = createdMs;
    this.indexes = new SegmentIndexes(directory(), baseOffset, suffix, this::onOpen);
  }

  /**
   * Makes an empty segment. Files of the same base offset are replaced: only empty or orphaned ones
   * can be there.
   *
   * @param preallocateBytes how large the file is made at once, 0 for not
   * @param nowMs the time from which an empty segment's age counts
   */
  static Segment create(Path directory, long baseOffset, int preallocateBytes, long nowMs) {
    Segment segment = create(directory, baseOffset, "", nowMs);
    if (preallocateBytes > 0) {
      try {
        segment.file().extend(preallocateBytes);
      } catch (StorageException e) {
        segment.release();
        SegmentFiles.deleteAll(directory, baseOffset, "", e);
        throw e;
      }
    }
    return segment;
  }

  /**
   * The first segment of a new log. It has no files as long as it has no records: that a directory
   * is empty tells as much, and a topic of a thousand partitions is made in a fraction of the time.
   */
  static Segment ofNewLog(Path directory, long nowMs) {
    Segment segment =
        new Segment(SegmentFiles.path(directory, 0, SegmentFiles.LOG), 0, "", 0, nowMs);
    segment.unmade = true;
    return segment;
  }

  /** As the other one, with a suffix to the names of all its files. */
  static Segment create(Path directory, long baseOffset, String suffix, long nowMs) {
    SegmentFiles.createEmpty(directory, baseOffset, suffix);
    Path path = SegmentFiles.path(directory, baseOffset, SegmentFiles.LOG + suffix);
    return new Segment(path, baseOffset, suffix, 0, nowMs);
  }

  /**
   * Takes the file of a segment as it is, without looking at the indexes: all of the file counts as
   * records.
   */
  static Segment open(Path path, long baseOffset, long nowMs) {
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
    return new Segment(path, baseOffset, "", (int) size, nowMs);
  }

  /**
   * Takes the indexes from their files.
   *
   * @param endOffset no record of the segment has this offset or a larger one
   * @return false if one is missing or cannot be right; then {@link LogRecovery} rebuilds them
   */
  boolean loadIndexes(long endOffset) {
    boolean sane =
        unmade
            || (indexes.load(size)
                && indexes.endBefore(endOffset)
                && !lacksTimestamps()
                && !lacksOffsets());
    sealed |= sane;
    return sane;
  }

  /**
   * Returns whether the time index is empty or zeroed although records have timestamps. Retention
   * would take a zeroed one for records of 1970, and delete them.
   */
  boolean lacksTimestamps() {
    long claimed = maxTimestamp().timestamp();
    if (claimed > 0 || size == 0) {
      return false;
    }
    BatchCursor cursor = cursor(0, size);
    try {
      return cursor.next() && cursor.maxTimestamp() > claimed;
    } catch (InvalidRecordException damaged) {
      return true;
    }
  }

  /**
   * Returns a segment that is to take this one's place, with empty indexes whose names have a
   * suffix.
   */
  Segment replacement(Path logFile, int bytes, String suffix) {
    return new Segment(logFile, baseOffset, suffix, bytes, createdMs);
  }

  /**
   * Returns whether the offset index was emptied, so that every read would scan the segment. It is
   * rightly empty after a few appends only, which leave few time index entries.
   */
  private boolean lacksOffsets() {
    return indexes.offsets().count() == 0
        && size > MIN_INDEXED_BYTES
        && (indexes.times().count() > 2 || size > MAX_UNINDEXED_BYTES);
  }

  /** Gives the files of a {@link #replacement} their proper names, the log file last. */
  void takeNames() {
    indexes.renameTo(directory(), "");
    path = SegmentFiles.rename(path, SegmentFiles.path(directory(), baseOffset, SegmentFiles.LOG));
  }

  long createdMs() {
    return createdMs;
  }

  boolean isOpen() {
    return file.get() != null;
  }

  /** Returns whether someone has deleted its log file. */
  boolean isLogMissing() {
    return !unmade && Files.notExists(path);
  }

  /** Returns whether someone has deleted one of its indexes. */
  boolean isIndexMissing() {
    return !unmade && indexes.isFileMissing();
  }

  /** Returns whether its {@link Verification} has found a damaged batch. */
  boolean isDamaged() {
    Verification pending = verification();
    return pending != null && pending.isDamaged();
  }

  /** Asks the owner to {@linkplain PartitionLog#repair repair} the log. Any thread. */
  void reportProblem() {
    openFiles.onProblem(directory());
  }

  /** Returns the check of the batches that recovery has skipped; null once all are valid. */
  @Nullable Verification verification() {
    Verification pending = verification;
    return pending == null || pending.isDone() ? null : pending;
  }

  /** Recovery has skipped the batches between two offsets, which end at a position. */
  void verifyLater(long fromOffset, long untilOffset, int until) {
    verification = new Verification(this, fromOffset, untilOffset, positionOf(fromOffset), until);
  }

  /** All of its indexes; what changes them is for the owner. */
  SegmentIndexes indexes() {
    return indexes;
  }

  /** Forgets the indexes; {@link #index} then makes them anew, batch by batch. */
  SegmentIndexes clearIndexes() {
    sealed = false;
    return indexes.clear();
  }

  /** Whether its files have been made; those of a new log are not before its first record. */
  boolean hasFiles() {
    return !unmade;
  }

  /** The offset after which it is named: no record in it has a smaller one. */
  public long baseOffset() {
    return baseOffset;
  }

  /** The file's path at the moment. */
  public Path path() {
    return path;
  }

  /** How many bytes of records it has. */
  public int sizeInBytes() {
    return size;
  }

  /** Its largest timestamp and where that is; none if no record has one. */
  public TimestampOffset maxTimestamp() {
    return indexes.maxTimestamp();
  }

  /**
   * The time that retention goes by: the largest timestamp, or when the file was last written if
   * there is none.
   */
  public long largestTimestampMs() {
    long largest = maxTimestamp().timestamp();
    return largest >= 0 ? largest : lastModifiedMs();
  }

  /** Sets when the file was last written. */
  void setLastModifiedMs(long timeMs) {
    SegmentFiles.setTimeMs(path, timeMs);
  }

  /** When the file was last written. */
  public long lastModifiedMs() {
    return unmade ? createdMs : SegmentFiles.timeMs(path);
  }

  /**
   * Holds the segment.
   *
   * @return false if it has been closed already
   */
  boolean retain() {
    return holders.retain();
  }

  /** The owner lets go, of a segment that readers may still hold. */
  void disown() {
    holders.disown();
    release();
  }

  /** Lets go; the last one closes the files. */
  void release() {
    int left = holders.release();
    if (left == 0) {
      closeAll();
      if (hasOpenFiles.get()) {
        openFiles.onClosed(this);
      }
    } else if (left < 0) {
      throw new IllegalStateException("segment released too often: " + path);
    }
  }

  /** Counts its open files in from now on. On the owner. */
  void countIn(OpenFiles all) {
    openFiles = all;
    if (hasOpenFiles.get()) {
      all.onOpened(this);
    }
  }

  /** Whether the files have been used since this was last asked. */
  boolean takeUsed() {
    boolean was = used;
    used = false;
    return was;
  }

  /**
   * Closes the files if nobody needs them at the moment. On the owner.
   *
   * @return false if they are in use
   */
  boolean closeFiles() {
    AppendFile open = file.get();
    if (open != null && !sealed && isLogMissing()) {
      reportProblem(); // the open file is the only copy of acknowledged records
      return false;
    }
    if ((open != null && !open.isIdle()) || !holders.exclude()) {
      return holders.isEmpty(); // then its last holder closes them
    }
    try {
      closeAll();
      hasOpenFiles.set(false);
      return true;
    } finally {
      holders.admit();
    }
  }

  private void closeAll() {
    AppendFile open = file.getAndSet(null);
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

  /** The file, opened now if it was not. For the owner, and for who holds the segment. */
  private AppendFile file() {
    used = true;
    AppendFile open = file.get();
    return open != null ? open : openFile();
  }

  private AppendFile openFile() {
    Path tried = path;
    AppendFile mine;
    try {
      mine = AppendFile.open(tried, size);
    } catch (StorageException e) {
      if (!(e.getCause() instanceof NoSuchFileException)) {
        throw e;
      } else if (!tried.equals(path)) {
        return openFile(); // renamed meanwhile
      }
      throw new SegmentGoneException(tried);
    }
    // Two may get here at once: the one that comes second takes the first one's.
    AppendFile theirs = file.compareAndExchange(null, mine);
    if (theirs != null) {
      mine.close();
      return theirs;
    }
    onOpen();
    return mine;
  }

  /** Opens the file now, for a holder who may read only after it has been deleted. */
  void holdOpen() {
    file();
  }

  FileChannel channel() {
    return file().channel();
  }

  /** What of the file need not be waited for. */
  Warmth warmth() {
    return warmth;
  }

  /** The bytes of the offset index. */
  long offsetIndexBytes() {
    return (long) indexes.offsets().count() * OffsetIndex.ENTRY_BYTES;
  }

  /** The bytes of the time index. */
  long timeIndexBytes() {
    return (long) indexes.times().count() * TimeIndex.ENTRY_BYTES;
  }

  /** Where to begin to look for the batch that holds an offset: the start of some batch. */
  int positionOf(long offset) {
    int position = indexes.offsets().lookup(offset);
    return position >= 0 && position < size ? position : 0; // index entries have no checksum
  }

  AbortedTxnIndex txnIndex() {
    return indexes.txns();
  }

  /**
   * Makes the files, if it has none yet.
   *
   * @param preallocateBytes as with {@link #create}
   */
  void make(int preallocateBytes) {
    if (unmade) {
      create(directory(), baseOffset, preallocateBytes, createdMs).release();
      unmade = false;
    }
  }

  /**
   * Takes whole batches whose offsets are set, and what the indexes need to know of them. They are
   * in the file after {@link #write}; the buffer is retained until then, its indices stand.
   */
  void stage(ByteBuf records, long lastOffset, TimestampOffset largest, int indexIntervalBytes) {
    int position = size;
    int bytes = records.readableBytes();
    file().stage(records);
    warmth.onAppend(position, records.getLong(records.readerIndex()));
    if (!firstTimestampKnown && position == 0) {
      firstTimestamp = largest.timestamp();
      firstTimestampKnown = true;
    }
    index(position, bytes, lastOffset, largest, indexIntervalBytes);
    size = position + bytes;
  }

  /** Writes what is staged, with one system call. */
  void write() {
    AppendFile open = file.get();
    if (open != null) { // else nothing can be staged
      open.write();
    }
  }

  /**
   * Gives up what is staged; the segment ends at a position again. {@link #truncateIndexes} comes
   * next.
   */
  void unstage(int position) {
    if (!unmade) {
      file().unstage();
      truncateLog(position);
    }
  }

  /**
   * Appends what a compaction has left over: as {@link #stage} and {@link #write}, but with gaps
   * between the batches, each of which counts by itself.
   */
  void appendCleaned(ByteBuf batches, int indexIntervalBytes) throws InvalidRecordException {
    int position = size;
    int bytes = batches.readableBytes();
    Records records = new Records().wrap(batches);
    while (records.next()) {
      long last = records.lastOffset();
      index(
          position + records.position(),
          records.sizeInBytes(),
          last,
          new TimestampOffset(records.maxTimestamp(), last),
          indexIntervalBytes);
    }
    file().append(batches);
    size = position + bytes;
  }

  /** Takes note of a run of batches in the indexes. */
  void index(
      int position, int bytes, long lastOffset, TimestampOffset largest, int indexIntervalBytes) {
    indexes.note(position, bytes, lastOffset, largest, indexIntervalBytes);
    sealed = false;
  }

  /** Whether another append must go to a new segment. */
  boolean mustRoll(
      LogConfig config,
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
   * How long ago, in record time, its first batch was; in broker time if that one has no timestamp.
   */
  private long ageMs(long appendTimestamp, long nowMs) {
    if (!firstTimestampKnown && size > 0) {
      firstTimestamp = readFirstTimestamp();
      firstTimestampKnown = true;
    }
    return firstTimestamp >= 0 ? appendTimestamp - firstTimestamp : nowMs - createdMs;
  }

  private long readFirstTimestamp() {
    BatchCursor cursor = cursor(0, size);
    try {
      return cursor.next() ? cursor.maxTimestamp() : -1;
    } catch (InvalidRecordException e) {
      throw StorageException.corrupt(path, e.position(), String.valueOf(e.getMessage()));
    }
  }

  /**
   * Ends the segment: a last entry in the time index, all indexes on file, the file cut to what is
   * used. What was cut off is off the disk from then on: the power cannot bring it back beside the
   * segment that comes next.
   *
   * @return false if all of that was so already
   */
  boolean seal() {
    if (sealed || unmade) {
      return false;
    }
    indexes.save();
    if (file().size() > size) {
      file().truncate(size);
    }
    if (cut) {
      file().force(true);
      cut = false;
    }
    sealed = true;
    return true;
  }

  /**
   * Forces all that has been written. Any thread that holds the segment: when its turn comes, a
   * truncation may have made it the active one again, and its owner be writing.
   */
  void force() {
    if (!unmade) {
      file().forceWritten(true);
      indexes.txns().force();
    }
  }

  /** Forces the index files as well; after {@link #seal}. */
  void forceSealed() {
    force();
    indexes.force();
  }

  /**
   * An offset that every record before a position is below; -1 if only the end of the segment is
   * known to be one.
   */
  long boundAt(int position) {
    return indexes.offsets().boundAt(position);
  }

  /** Scans the batches between two positions, with the calling thread's cursor. */
  BatchCursor cursor(int from, int until) {
    return BatchCursor.ofThread().over(path, channel(), from, until);
  }

  /** Scans the batches to the end from the last one that the index knows at or before an offset. */
  BatchCursor cursorFrom(long offset) {
    return cursor(positionOf(offset), size);
  }

  /**
   * Scans the batches from the last one that the index knows to the end, to find out where that is.
   */
  BatchCursor cursorFromLastEntry() {
    return cursorFrom(baseOffset + Integer.MAX_VALUE);
  }

  /**
   * Finds the first batch whose last offset is at or above an offset.
   *
   * @param until the position where what may be seen ends
   * @return the calling thread's cursor on that batch, or null if there is none
   */
  @Nullable BatchCursor find(long offset, int until) {
    return findFrom(positionOf(offset), offset, until);
  }

  /**
   * As {@link #find}, from the start of a batch that is not after the one looked for. If a damaged
   * index has given another position, the search is repeated from the start of the segment.
   */
  @Nullable BatchCursor findFrom(int from, long offset, int until) {
    if (from >= until) {
      return null;
    }
    BatchCursor cursor = cursor(from, until);
    try {
      while (cursor.next()) {
        if (cursor.lastOffset() >= offset) {
          boolean overshot = cursor.position() == from && cursor.baseOffset() > offset;
          return overshot && from > 0 ? findFrom(0, offset, until) : cursor;
        }
      }
      return cursor.end() < until && from > 0 ? findFrom(0, offset, until) : null;
    } catch (InvalidRecordException e) {
      if (from > 0) {
        return findFrom(0, offset, until);
      }
      throw StorageException.corrupt(path, e.position(), String.valueOf(e.getMessage()));
    }
  }

  /** Cuts what is not a batch off the end. The indexes know nothing of it. */
  void cutTail(int position) {
    file().truncate(position);
    size = position;
    cut = true;
  }

  /** Truncates the log file at the end of a batch. {@link #truncateIndexes} comes next. */
  void truncateLog(int position) {
    AppendFile open = file();
    Verification pending = verification;
    if (pending != null) {
      pending.truncateTo(position);
    }
    open.truncate(position);
    cut |= position < size;
    size = position;
    sealed = false;
    if (position == 0) {
      firstTimestampKnown = false;
      firstTimestamp = -1;
    }
  }

  /** Drops the index entries from an offset on. Can be repeated after a failure. */
  void truncateIndexes(long offset) {
    if (!unmade) {
      sealed = false;
      indexes.truncateTo(offset);
      indexes.largestIs(TimestampSearch.largest(this));
    }
  }

  /**
   * Renames all of its files: to their own names with a suffix, such as {@link
   * SegmentFiles#DELETED}, or without one.
   */
  void renameTo(String suffix) {
    Path directory = directory();
    Path to = SegmentFiles.path(directory, baseOffset, SegmentFiles.LOG + suffix);
    boolean gone = suffix.equals(SegmentFiles.DELETED) && isLogMissing();
    path = unmade || gone ? to : SegmentFiles.rename(path, to);
    indexes.renameTo(directory, suffix);
  }

  /** Deletes its files. Readers that hold it can go on. */
  void deleteFiles() {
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
