package io.castellan.server.kafka.log.cleaner;

import io.castellan.kafka.protocol.record.EntryReader;
import io.castellan.kafka.protocol.record.Expansion;
import io.castellan.kafka.protocol.record.InvalidRecordException;
import io.castellan.kafka.protocol.record.Record;
import io.castellan.kafka.protocol.record.RecordBatch;
import io.castellan.kafka.protocol.record.RecordReader;
import io.castellan.kafka.protocol.record.Records;
import io.castellan.server.config.TopicConfig;
import io.castellan.server.kafka.common.TopicPartition;
import io.castellan.server.kafka.log.CompactedSegmentSwap;
import io.castellan.server.kafka.log.CompactionPassResult;
import io.castellan.server.kafka.log.LogView;
import io.castellan.server.kafka.log.PartitionLog;
import io.castellan.server.kafka.log.producer.ProducerLastOffsetAndEpoch;
import io.castellan.server.kafka.log.segment.AbortedTxn;
import io.castellan.server.kafka.log.segment.LogSegment;
import io.castellan.server.kafka.log.segment.SegmentBatchScanner;
import io.castellan.server.kafka.log.segment.SegmentFileMissingException;
import io.castellan.server.kafka.log.segment.SegmentFiles;
import io.castellan.server.storage.StorageException;
import io.netty.buffer.ByteBuf;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Map;

/**
 * One compaction pass over one log. It reads the dirty range to find the latest offset of each key,
 * then copies the log up to that point without the superseded records, one group of segments at a
 * time.
 *
 * <p>Runs off the log's lane, on a thread that may block on disk. It reads the segments of one
 * {@link LogView} and retains each only while reading it. The log is unchanged until its lane swaps
 * a {@link CompactedSegmentSwap} in ({@link PartitionLog#replaceSegments}), which succeeds only if
 * the source segments are still part of the log. Retention and truncation therefore never wait for
 * a compaction.
 */
public final class LogCompactionPass implements CompactionPassResult, AutoCloseable {

  private final PartitionLog log;
  private final TopicPartition topicPartition;
  private final Path directory;
  private final LogView view;
  private final TopicConfig config;
  private final LogCleanerBuffers resources;
  private final long nowMs;
  private final List<AbortedTxn> retainedAborted = new ArrayList<>();
  private final CleanedTransactionMetadata transactions =
      new CleanedTransactionMetadata(retainedAborted::add);
  private List<List<LogSegment>> groups = List.of();
  private int nextGroup;
  private long endOffset;

  private long rangeEndOffset;
  private long legacyDeleteHorizonMs;

  private LogCompactionPass(
      PartitionLog log, TopicConfig config, LogCleanerBuffers resources, long nowMs) {
    this.log = log;
    this.topicPartition = log.topicPartition();
    this.directory = log.directory();
    this.view = log.view();
    this.config = config;
    this.resources = resources;
    this.nowMs = nowMs;
  }

  /**
   * Starts a pass by building the offset map from the dirty range. Blocks on disk.
   *
   * @param log the log; only its thread-safe directory and view are used
   * @param range the range to clean
   * @throws LogCleaningAbortedException if the cleaner is stopping, or the log is truncated or
   *     loses a segment meanwhile
   * @throws StorageException if a segment is unreadable or corrupt
   */
  public static LogCompactionPass begin(
      PartitionLog log,
      TopicConfig config,
      CleanableRange range,
      LogCleanerBuffers resources,
      long nowMs) {
    LogCompactionPass compaction = new LogCompactionPass(log, config, resources, nowMs);
    boolean started = false;
    try {
      compaction.buildOffsetMap(range);
      started = true;
      return compaction;
    } finally {
      if (!started) {
        compaction.close();
      }
    }
  }

  private void buildOffsetMap(CleanableRange range) {
    if (view.truncationCount() != range.truncationCount()) {
      throw new LogCleaningAbortedException();
    }
    long until = range.firstUncleanableOffset();
    rangeEndOffset = until;
    List<LogSegment> cleanable =
        Arrays.stream(view.segments()).filter(segment -> segment.baseOffset() < until).toList();
    OffsetMap map = resources.offsetMap();
    map.clear();
    CleanedTransactionMetadata scanTransactions = new CleanedTransactionMetadata(txn -> {});
    long firstDirtyOffset = range.firstDirtyOffset();
    int first = view.floorIndex(firstDirtyOffset);
    scanTransactions.addAbortedTransactions(view.abortedTxns(first, firstDirtyOffset, until));
    boolean mapHasSpace = true;
    for (int i = first; i < cleanable.size() && mapHasSpace; i++) {
      long nextBaseOffset = i + 1 < cleanable.size() ? cleanable.get(i + 1).baseOffset() : until;
      mapHasSpace =
          addSegmentToOffsetMap(
              cleanable.get(i), firstDirtyOffset, nextBaseOffset, scanTransactions);
    }
    endOffset = map.latestOffset() + 1;
    legacyDeleteHorizonMs = computeLegacyDeleteHorizonMs(cleanable, firstDirtyOffset);
    groups =
        groupBySize(
            cleanable.stream().filter(segment -> segment.baseOffset() < endOffset).toList(),
            until,
            config);
  }

  /**
   * Groups adjacent segments that compaction merges into one, in offset order. A group holds as
   * many as fit in one segment at their current sizes.
   *
   * @param limitOffset the offset after the last segment
   */
  private static List<List<LogSegment>> groupBySize(
      List<LogSegment> segments, long limitOffset, TopicConfig config) {
    List<List<LogSegment>> groups = new ArrayList<>();
    List<LogSegment> group = new ArrayList<>();
    long bytes = 0;
    long offsetIndexBytes = 0;
    long timeIndexBytes = 0;
    for (int i = 0; i < segments.size(); i++) {
      LogSegment segment = segments.get(i);
      long lastOffset =
          (i + 1 < segments.size() ? segments.get(i + 1).baseOffset() : limitOffset) - 1;
      bytes += segment.sizeInBytes();
      offsetIndexBytes += segment.offsetIndexBytes();
      timeIndexBytes += segment.timeIndexBytes();
      // A merged segment may span at most 2^31 offsets. Empty segments are exempt from this limit,
      // so that compaction does not leave one empty segment for every 2^31 offsets.
      boolean fits =
          bytes <= config.segmentBytes()
              && offsetIndexBytes <= config.segmentIndexBytes()
              && timeIndexBytes <= config.segmentIndexBytes()
              && (segment.sizeInBytes() == 0
                  || group.isEmpty()
                  || lastOffset - group.get(0).baseOffset() <= Integer.MAX_VALUE);
      if (!fits && !group.isEmpty()) {
        groups.add(List.copyOf(group));
        group.clear();
        bytes = segment.sizeInBytes();
        offsetIndexBytes = segment.offsetIndexBytes();
        timeIndexBytes = segment.timeIndexBytes();
      }
      group.add(segment);
    }
    if (!group.isEmpty()) {
      groups.add(List.copyOf(group));
    }
    return groups;
  }

  /**
   * Returns the delete horizon for message formats 0 and 1. Tombstones are removed from the
   * segments that were last modified at or before that time.
   */
  private long computeLegacyDeleteHorizonMs(List<LogSegment> cleanable, long firstDirtyOffset) {
    long horizon = 0;
    for (LogSegment segment : cleanable) {
      if (segment.baseOffset() < firstDirtyOffset) {
        horizon = segment.lastModifiedMs() - config.deleteRetentionMs();
      }
    }
    return horizon;
  }

  private static void retainOrAbort(LogSegment segment) {
    if (!segment.retain()) {
      throw new LogCleaningAbortedException();
    }
  }

  /** Adds a segment's keys to the offset map. Returns false if the map fills up. */
  private boolean addSegmentToOffsetMap(
      LogSegment segment, long from, long nextBase, CleanedTransactionMetadata scanTransactions) {
    OffsetMap map = resources.offsetMap();
    EntryReader reader = new EntryReader(Expansion.MAX_BYTES, resources.decompressor());
    SegmentBatchScanner scanner = resources.scanner();
    retainOrAbort(segment);
    try {
      scanner.reset(segment, segment.positionOf(from));
      while (scanner.next()) {
        resources.checkStopping();
        Records entry = scanner.records();
        if (!isControlOrAborted(entry, scanTransactions) && !addKeys(reader, entry, from, map)) {
          return false;
        }
        if (entry.lastOffset() >= from) {
          map.advanceTo(entry.lastOffset());
        }
      }
    } catch (InvalidRecordException e) {
      throw corrupt(segment, scanner, e);
    } catch (SegmentFileMissingException e) {
      throw abortedOrMissing(segment, e);
    } finally {
      segment.release();
    }
    // The offsets between this segment's last batch and the next segment's base offset have no
    // records, so mark them as covered by the offset map.
    map.advanceTo(nextBase - 1);
    return true;
  }

  /**
   * Adds the keys of a batch's records at or above an offset.
   *
   * @return false if the map filled up before the end of the batch
   */
  private static boolean addKeys(EntryReader reader, Records entry, long from, OffsetMap map)
      throws InvalidRecordException {
    try (reader) {
      reader.open(entry);
      while (reader.next()) {
        Record record = reader.record();
        ByteBuf key = record.key();
        if (key != null && record.offset() >= from) {
          if (map.isFull()) {
            return false;
          }
          map.put(key, record.offset());
        }
      }
    }
    return true;
  }

  /**
   * Returns true for control batches and aborted batches, whose keys do not enter the offset map.
   */
  private static boolean isControlOrAborted(
      Records entry, CleanedTransactionMetadata scanTransactions) throws InvalidRecordException {
    if (entry.magic() < RecordBatch.MAGIC) {
      return false;
    }
    RecordBatch batch = entry.batch();
    if (batch.isControl()) {
      scanTransactions.onControlBatch(batch);
      return true;
    }
    return scanTransactions.onDataBatch(batch);
  }

  /** Returns true if more segment groups remain to be cleaned. */
  public boolean hasNext() {
    return nextGroup < groups.size();
  }

  /**
   * Compacts the next group of segments into a new segment.
   *
   * @param producers the current result of {@link PartitionLog#lastRecords}
   * @throws LogCleaningAbortedException if the cleaner is stopping or a source segment was deleted
   * @throws StorageException if a segment is corrupt or cannot be read or written
   */
  public CompactedSegmentSwap cleanNext(Map<Long, ProducerLastOffsetAndEpoch> producers) {
    List<LogSegment> sources = groups.get(nextGroup++);
    LogSegment cleaned =
        LogSegment.create(directory, sources.get(0).baseOffset(), SegmentFiles.CLEANED, nowMs);
    boolean done = false;
    try {
      retainedAborted.clear();
      RecordBatchCompactor compactor =
          new RecordBatchCompactor(
              resources.offsetMap(),
              transactions,
              producers,
              rangeEndOffset,
              nowMs,
              config.deleteRetentionMs(),
              new RecordReader(
                  RecordReader.Depth.WHOLE, Expansion.MAX_BYTES, resources.decompressor()));
      for (LogSegment source : sources) {
        transactions.addAbortedTransactions(
            view.abortedTxns(
                view.floorIndex(source.baseOffset()), source.baseOffset(), nextBaseOffset(source)));
        cleanInto(source, compactor, cleaned);
      }
      retainedAborted.forEach(cleaned.txnIndex()::append);
      cleaned.seal();
      cleaned.fsyncWithIndexes();
      // Keep the last source segment's modification time, because retention uses that time if the
      // records have no timestamps.
      cleaned.setLastModifiedMs(sources.get(sources.size() - 1).lastModifiedMs());
      done = true;
      return new CompactedSegmentSwap(cleaned, sources, truncationCount());
    } finally {
      if (!done) {
        new CompactedSegmentSwap(cleaned, sources, truncationCount()).discard();
      }
    }
  }

  @Override
  public long endOffset() {
    return endOffset;
  }

  @Override
  public int truncationCount() {
    return view.truncationCount();
  }

  @Override
  public boolean isFor(PartitionLog other) {
    return log == other;
  }

  private long nextBaseOffset(LogSegment source) {
    LogSegment[] all = view.segments();
    return all[view.floorIndex(source.baseOffset()) + 1].baseOffset();
  }

  private void cleanInto(LogSegment source, RecordBatchCompactor compactor, LogSegment target) {
    SegmentBatchScanner scanner = resources.scanner();
    ByteBuf out = resources.writeBuffer();
    LegacyMessageCompactor legacyCompactor =
        new LegacyMessageCompactor(
            resources.offsetMap(),
            source.lastModifiedMs() > legacyDeleteHorizonMs,
            Expansion.MAX_BYTES);
    retainOrAbort(source);
    try {
      scanner.reset(source, 0);
      while (scanner.next()) {
        resources.checkStopping();
        if (scanner.records().magic() < RecordBatch.MAGIC) {
          legacyCompactor.clean(scanner.records(), out);
        } else {
          compactor.clean(scanner.records().batch(), out);
        }
        if (resources.isFull(out)) {
          write(out, target);
        }
      }
      write(out, target);
    } catch (InvalidRecordException e) {
      throw corrupt(source, scanner, e);
    } catch (SegmentFileMissingException e) {
      throw abortedOrMissing(source, e);
    } finally {
      source.release();
    }
  }

  private void write(ByteBuf out, LogSegment target) throws InvalidRecordException {
    int bytes = out.readableBytes();
    if (bytes > 0) {
      target.appendCleaned(out, config.indexIntervalBytes());
      out.clear();
      resources.maybeThrottle(bytes);
    }
  }

  /**
   * Returns the exception to throw when a segment file is missing. If the segment is still part of
   * the log, this is the original I/O error. If the log has removed the segment on purpose, it is
   * an exception that only aborts the compaction.
   */
  private RuntimeException abortedOrMissing(
      LogSegment segment, SegmentFileMissingException missing) {
    return Arrays.asList(log.view().segments()).contains(segment)
        ? missing
        : new LogCleaningAbortedException();
  }

  private static StorageException corrupt(
      LogSegment segment, SegmentBatchScanner scanner, InvalidRecordException e) {
    return StorageException.corrupt(
        segment.path(), scanner.position(), String.valueOf(e.getMessage()));
  }

  public TopicPartition topicPartition() {
    return topicPartition;
  }

  /** Releases the offset map and I/O buffers that this pass used. */
  @Override
  public void close() {
    resources.clear();
  }
}
