package io.castellan.server.kafka.log;

import static java.util.Objects.requireNonNull;

import io.castellan.kafka.protocol.ErrorCode;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * A partition's log at one moment: what readers on any thread go by. Immutable; the partition's
 * lane publishes another one after each change, and a reader samples it once per read, so that all
 * it sees belongs together.
 *
 * <p>Reads look into files: a few small reads to find the first batch, none for the batches
 * themselves, which are sent from the file.
 */
public final class LogView {
  /**
   * So little of the latest appends is searched without the index, which may have no entry for
   * them, and all its others on a disk.
   */
  private static final int UNINDEXED_BYTES = 8192;

  private final Segment[] segments;
  private final int activeBytes;
  private final int lastAppendPosition;
  private final long lastAppendOffset;
  private final long logStartOffset;
  private final long highWatermark;
  private final long lastStableOffset;
  private final long logEndOffset;
  private final long cleanedUntil;
  private final int truncations;
  private final TimestampOffset activeMaxTimestamp;
  private final List<LeaderEpochs.Entry> leaderEpochs;
  private final Supplier<LogView> latest;

  /**
   * A view.
   *
   * @param truncations how often the end of the log has been cut since it was opened
   * @param activeMaxTimestamp that of the last segment, as far as it may be seen
   * @param latest gives the log's newest view, for reads that come after this one has lost a
   *     segment
   */
  LogView(
      Segment[] segments,
      int activeBytes,
      int lastAppendPosition,
      long lastAppendOffset,
      long logStartOffset,
      long highWatermark,
      long lastStableOffset,
      long logEndOffset,
      long cleanedUntil,
      int truncations,
      TimestampOffset activeMaxTimestamp,
      List<LeaderEpochs.Entry> leaderEpochs,
      Supplier<LogView> latest) {
    this.segments = segments;
    this.activeBytes = activeBytes;
    this.lastAppendPosition = lastAppendPosition;
    this.lastAppendOffset = lastAppendOffset;
    this.logStartOffset = logStartOffset;
    this.highWatermark = highWatermark;
    this.lastStableOffset = lastStableOffset;
    this.logEndOffset = logEndOffset;
    this.cleanedUntil = cleanedUntil;
    this.truncations = truncations;
    this.activeMaxTimestamp = activeMaxTimestamp;
    this.leaderEpochs = leaderEpochs;
    this.latest = latest;
  }

  /** The first offset that may be read. */
  public long logStartOffset() {
    return logStartOffset;
  }

  /** The offset up to which records are on all replicas in sync: consumers see what is below it. */
  public long highWatermark() {
    return highWatermark;
  }

  /** The offset up to which all transactions have ended, at most the high watermark. */
  public long lastStableOffset() {
    return lastStableOffset;
  }

  /** The offset that the next record gets. */
  public long logEndOffset() {
    return logEndOffset;
  }

  /** The offset up to which the log has been compacted; -1 if it never was. */
  public long cleanedUntil() {
    return cleanedUntil;
  }

  /** How often the log's end has been cut since it was opened. */
  public int truncations() {
    return truncations;
  }

  /**
   * Whether the log's end has been cut after this view, so that its files may hold other records. A
   * log that has moved to another directory may say so too.
   */
  public boolean isCutSince() {
    return latest.get().truncations != truncations;
  }

  /**
   * The largest timestamp of a segment: of the last one as of this view, since the segment knows of
   * appends before anybody may see them.
   */
  private long maxTimestamp(int index) {
    return index == segments.length - 1
        ? activeMaxTimestamp.timestamp()
        : segments[index].maxTimestamp().timestamp();
  }

  /** The segments; not to be changed, and to be held before they are read. */
  Segment[] segments() {
    return segments;
  }

  /** The bytes of all segments. */
  public long sizeInBytes() {
    long size = activeBytes;
    for (int i = 0; i < segments.length - 1; i++) {
      size += segments[i].sizeInBytes();
    }
    return size;
  }

  /** Whether an offset belongs to a segment after the one that begins at a base offset. */
  boolean isBeforeSegmentOf(long offset, long baseOffset) {
    return baseOffset < segments[segments.length - 1].baseOffset()
        && baseOffset < segments[floorIndex(offset)].baseOffset();
  }

  /** How many segments there are. */
  public int segmentCount() {
    return segments.length;
  }

  /** The offset below which a reader may look. */
  public long limit(Isolation isolation) {
    return switch (isolation) {
      case LOG_END -> logEndOffset;
      case HIGH_WATERMARK -> highWatermark;
      case COMMITTED -> lastStableOffset;
    };
  }

  /**
   * Finds the batches from an offset on. The first one may begin before the offset, the last one
   * may be cut short by {@code maxBytes}; they are of one segment, so that there may be more after
   * them.
   *
   * @param offset of the first record wanted
   * @param maxBytes the most to return
   * @param isolation how far the reader may look
   * @param wholeFirstBatch whether the first batch is returned whole even if it is larger (KIP-74);
   *     otherwise nothing is returned then
   */
  public LogRead read(long offset, int maxBytes, Isolation isolation, boolean wholeFirstBatch) {
    return requireNonNull(read(offset, maxBytes, isolation, wholeFirstBatch, true));
  }

  /**
   * The same, for a thread that may not be able to wait for a disk.
   *
   * @return null if it cannot, and index or batches that must be looked at may lie on a disk only
   */
  public @Nullable LogRead read(
      long offset, int maxBytes, Isolation isolation, boolean wholeFirstBatch, boolean mayWait) {
    if (offset < logStartOffset || offset > logEndOffset) {
      return LogRead.OUT_OF_RANGE;
    }
    long limit = limit(isolation);
    if (offset >= limit || (maxBytes <= 0 && !wholeFirstBatch)) {
      return LogRead.NOTHING;
    }
    try {
      return readBelow(limit, offset, maxBytes, wholeFirstBatch, mayWait);
    } catch (SegmentGoneException e) {
      // Deleted, or compacted, after this view was sampled: only the newest one can tell which.
      LogView newest = latest.get();
      if (newest != this) {
        return newest.read(offset, maxBytes, isolation, wholeFirstBatch, mayWait);
      }
      segments[0].reportProblem(); // unless the log is closed, someone else has deleted a file
      return LogRead.CLOSED;
    }
  }

  /** Whether a reader finds anything at an offset, given room for it. */
  public boolean hasRecordsAt(long offset, Isolation isolation) {
    return offset >= logStartOffset && offset < limit(isolation);
  }

  private @Nullable LogRead readBelow(
      long limit, long offset, int maxBytes, boolean wholeFirstBatch, boolean mayWait) {
    for (int i = floorIndex(offset); i < segments.length && segments[i].baseOffset() < limit; i++) {
      Segment segment = segments[i];
      if (!segment.retain()) {
        throw new SegmentGoneException(segment.path());
      }
      LogSlice slice = null;
      try {
        int from = mayWait ? searchFrom(i, offset) : searchAtHandFrom(i, offset);
        if (from == Warmth.UNKNOWN || (!mayWait && isUnverified(segment, from))) {
          return null;
        }
        slice = slice(i, from, offset, maxBytes, limit, wholeFirstBatch);
      } finally {
        if (slice == null) {
          segment.release();
        }
      }
      if (slice != null) {
        return slice.sizeInBytes() == 0 ? released(slice) : new LogRead(ErrorCode.NONE, slice);
      }
      // Compaction may have taken all that was left of this segment: the next record is in the next
      // one.
    }
    return LogRead.NOTHING;
  }

  private static boolean isUnverified(Segment segment, int position) {
    Verification pending = segment.verification();
    return pending != null && pending.isPendingAt(position);
  }

  /** The position of a batch that is not after the one with an offset. */
  private int searchFrom(int index, long offset) {
    if (isOfLastAppend(index, offset)) {
      return lastAppendPosition;
    }
    Segment segment = segments[index];
    int lately = segment.warmth().startOfAppendsWith(offset);
    return lately != Warmth.UNKNOWN && segment.sizeInBytes() - lately <= UNINDEXED_BYTES
        ? lately
        : Math.max(lately, segment.positionOf(offset));
  }

  /** The same if index and batches seem to be in memory, else {@link Warmth#UNKNOWN}. */
  private int searchAtHandFrom(int index, long offset) {
    Warmth warmth = segments[index].warmth();
    if (warmth.startOfAppendsWith(offset) != Warmth.UNKNOWN) {
      return searchFrom(index, offset);
    }
    if (!warmth.isBeingRead()) {
      return Warmth.UNKNOWN;
    }
    int from = searchFrom(index, offset);
    return warmth.has(from, 1, segments[index].sizeInBytes()) ? from : Warmth.UNKNOWN;
  }

  /** A reader that keeps up wants the last append: no need to look for it. */
  private boolean isOfLastAppend(int index, long offset) {
    return index == segments.length - 1
        && offset >= lastAppendOffset
        && lastAppendOffset >= segments[index].baseOffset();
  }

  private static LogRead released(LogSlice slice) {
    slice.release();
    return LogRead.NOTHING;
  }

  private @Nullable LogSlice slice(
      int index, int from, long offset, int maxBytes, long limit, boolean wholeFirstBatch) {
    Segment segment = segments[index];
    int until = positionOf(limit, index);
    if (from >= until) {
      return null;
    }
    int position = from;
    int firstBytes = 0;
    // Of the last append, the size of the first batch matters only if not all can be returned.
    if (!isOfLastAppend(index, offset) || offset > lastAppendOffset || maxBytes < until - from) {
      BatchCursor cursor = segment.findFrom(from, offset, until);
      if (cursor == null) {
        return null;
      }
      position = cursor.position();
      firstBytes = cursor.sizeInBytes();
    }
    int size = Math.min(maxBytes, until - position);
    if (size < firstBytes) {
      // A part of a batch is of no use to anybody (KIP-74).
      size = wholeFirstBatch ? firstBytes : 0;
    }
    Verification pending = segment.verification();
    if (pending != null) {
      size = pending.validBytes(position, size);
    }
    segment.holdOpen();
    return new LogSlice(this, segment, position, size);
  }

  /**
   * The position in a segment of the first batch at or above an offset, its end if there is none.
   */
  private int positionOf(long limit, int index) {
    boolean active = index == segments.length - 1;
    int end = active ? activeBytes : segments[index].sizeInBytes();
    if (active ? limit >= logEndOffset : limit >= segments[index + 1].baseOffset()) {
      return end;
    }
    BatchCursor cursor = segments[index].findFrom(searchFrom(index, limit), limit, end);
    return cursor == null ? end : cursor.position();
  }

  /**
   * The transactions that were aborted among what a slice holds, as a Fetch answer of {@code
   * read_committed} lists them.
   *
   * @param fetchOffset the offset that was asked for
   * @param slice what was found
   */
  public List<AbortedTxn> abortedTxns(long fetchOffset, LogSlice slice) {
    if (slice.view() != this) {
      return slice.view().abortedTxns(fetchOffset, slice);
    }
    int first = floorIndex(slice.segmentBaseOffset());
    return abortedTxns(first, fetchOffset, upperBound(first, slice));
  }

  /**
   * The aborted transactions that touch a range of offsets.
   *
   * @param first the number of the segment that the range begins in
   */
  List<AbortedTxn> abortedTxns(int first, long fetchOffset, long upper) {
    List<AbortedTxn> aborted = new ArrayList<>();
    for (int i = first; i < segments.length; i++) {
      for (AbortedTxn txn : segments[i].txnIndex().all()) {
        if (txn.lastOffset() >= fetchOffset && txn.firstOffset() < upper) {
          aborted.add(txn);
        }
        if (txn.lastStableOffset() >= upper) {
          return aborted;
        }
      }
    }
    return aborted;
  }

  private long upperBound(int index, LogSlice slice) {
    long bound = segments[index].boundAt((int) slice.position() + slice.sizeInBytes());
    if (bound >= 0) {
      return Math.min(bound, lastStableOffset);
    }
    return index + 1 < segments.length
        ? Math.min(segments[index + 1].baseOffset(), lastStableOffset)
        : lastStableOffset;
  }

  /**
   * Finds the first record whose timestamp is at least the one given, in the whole log; null if
   * there is none.
   */
  public @Nullable FoundOffset offsetForTimestamp(long timestamp) {
    try {
      return firstAtOrAfter(timestamp);
    } catch (SegmentGoneException e) {
      LogView newest = latest.get();
      return newest == this ? goneFromNewest(e) : newest.offsetForTimestamp(timestamp);
    }
  }

  /** A closed log has no records. In an open one a file was deleted, and "none" would be wrong. */
  private @Nullable FoundOffset goneFromNewest(SegmentGoneException gone) {
    Segment active = segments[segments.length - 1];
    if (!active.retain()) {
      return null;
    }
    active.release();
    active.reportProblem();
    throw gone;
  }

  private @Nullable FoundOffset firstAtOrAfter(long timestamp) {
    for (int i = 0; i < segments.length; i++) {
      if (maxTimestamp(i) >= timestamp) {
        FoundOffset found = searchSegment(i, timestamp, logStartOffset);
        if (found != null) {
          return found;
        }
      }
    }
    return null;
  }

  /**
   * Finds the first record that has the largest timestamp of the log (KIP-734); null if no record
   * has any. It may lie before the log's start while its segment is there: no index knows the
   * largest of the rest.
   */
  public @Nullable FoundOffset offsetOfMaxTimestamp() {
    int largest = -1;
    long timestamp = -1;
    for (int i = 0; i < segments.length; i++) {
      if (maxTimestamp(i) > timestamp) {
        largest = i;
        timestamp = maxTimestamp(i);
      }
    }
    if (largest < 0) {
      return null;
    }
    try {
      FoundOffset found = searchSegment(largest, timestamp, logStartOffset);
      return found != null
          ? found
          : searchSegment(largest, timestamp, segments[largest].baseOffset());
    } catch (SegmentGoneException e) {
      LogView newest = latest.get();
      return newest == this ? goneFromNewest(e) : newest.offsetOfMaxTimestamp();
    }
  }

  private @Nullable FoundOffset searchSegment(int index, long timestamp, long fromOffset) {
    Segment segment = segments[index];
    if (!segment.retain()) {
      throw new SegmentGoneException(segment.path());
    }
    try {
      boolean active = index == segments.length - 1;
      return TimestampSearch.find(
          segment, timestamp, fromOffset, active ? activeBytes : segment.sizeInBytes());
    } finally {
      segment.release();
    }
  }

  /**
   * The first offsets of segments, as ListOffsets of version 0 lists them: latest first, from the
   * newest segment on that was last written at or before a time. The log's end counts as one more
   * segment, written now.
   *
   * @param timestamp in ms; -1 for the latest, -2 for the earliest
   * @param most how many at most
   * @param isolation up to where who asks may see; what lies beyond is shown as that limit
   */
  public List<Long> segmentOffsetsBefore(
      long timestamp, int most, Isolation isolation, long nowMs) {
    int newest = timestamp == -2 ? 0 : segments.length - 1;
    boolean ends = timestamp == -1 || timestamp >= nowMs;
    while (timestamp >= 0
        && !ends
        && newest >= 0
        && segments[newest].lastModifiedMs() > timestamp) {
      newest--;
    }
    List<Long> offsets = new ArrayList<>();
    if (ends && activeBytes > 0) {
      offsets.add(logEndOffset);
    }
    for (int i = newest; i >= 0 && offsets.size() < most; i--) {
      offsets.add(Math.max(segments[i].baseOffset(), logStartOffset));
    }
    List<Long> listed = offsets.subList(0, Math.min(Math.max(most, 0), offsets.size()));
    long limit = limit(isolation);
    if (listed.isEmpty() || listed.get(0) <= limit) {
      return listed;
    }
    List<Long> seen = new ArrayList<>(List.of(limit));
    listed.stream().filter(offset -> offset <= limit).forEach(seen::add);
    return seen;
  }

  /**
   * The end of a leader epoch (KIP-101): the epoch found and its end offset, both -1 if it is not
   * known.
   */
  public LeaderEpochs.Entry endOffsetForEpoch(int epoch) {
    return LeaderEpochs.endOffsetFor(leaderEpochs, epoch, logEndOffset);
  }

  /** The leader epoch that wrote an offset, -1 if it is not known. */
  public int leaderEpochOf(long offset) {
    return LeaderEpochs.epochOf(leaderEpochs, offset);
  }

  /** The newest leader epoch that the log knows, -1 if none. */
  public int latestLeaderEpoch() {
    return leaderEpochs.isEmpty()
        ? LeaderEpochs.UNDEFINED_EPOCH
        : leaderEpochs.get(leaderEpochs.size() - 1).epoch();
  }

  /**
   * Whether an earlier leader may have shown more than this one does yet, as long as the high
   * watermark is before the newest epoch: then nobody can say where the log ends for consumers.
   */
  public boolean isBehindEarlierLeaders() {
    return !leaderEpochs.isEmpty()
        && highWatermark < leaderEpochs.get(leaderEpochs.size() - 1).startOffset();
  }

  /** The segment that an offset belongs to: the last one that does not begin after it. */
  int floorIndex(long offset) {
    int low = 0;
    int high = segments.length - 1;
    while (low < high) {
      int middle = (low + high + 1) >>> 1;
      if (segments[middle].baseOffset() <= offset) {
        low = middle;
      } else {
        high = middle - 1;
      }
    }
    return low;
  }
}
