package io.castellan.server.kafka.log;

import io.castellan.kafka.protocol.record.Expansion;
import io.castellan.kafka.protocol.record.InvalidRecordException;
import io.castellan.kafka.protocol.record.RecordBatch;
import io.castellan.kafka.protocol.record.Records;
import io.castellan.server.kafka.TopicPartition;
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
 * a {@link Cleaned} group in ({@link PartitionLog#replace}), which succeeds only if the source
 * segments are still part of the log. Retention and truncation therefore never wait for a
 * compaction.
 */
public final class Compaction implements AutoCloseable {

  private final PartitionLog log;
  private final TopicPartition topicPartition;
  private final Path directory;
  private final LogView view;
  private final LogConfig config;
  private final CleanerBench bench;
  private final long nowMs;
  private final List<AbortedTxn> retainedAborted = new ArrayList<>();
  private final CleanedTransactions transactions = new CleanedTransactions(retainedAborted::add);
  private List<List<Segment>> groups = List.of();
  private int nextGroup;
  private long endOffset;
  private long legacyHorizonMs;

  private Compaction(PartitionLog log, LogConfig config, CleanerBench bench, long nowMs) {
    this.log = log;
    this.topicPartition = log.topicPartition();
    this.directory = log.directory();
    this.view = log.view();
    this.config = config;
    this.bench = bench;
    this.nowMs = nowMs;
  }

  /**
   * Starts a pass by building the offset map from the dirty range. Blocks on disk.
   *
   * @param log the log; only its thread-safe directory and view are used
   * @param range the range to clean
   * @throws CompactionStoppedException if the cleaner is stopping, or the log is truncated or loses
   *     a segment meanwhile
   * @throws StorageException if a segment is unreadable or corrupt
   */
  public static Compaction begin(
      PartitionLog log, LogConfig config, Cleanable range, CleanerBench bench, long nowMs) {
    Compaction compaction = new Compaction(log, config, bench, nowMs);
    boolean begun = false;
    try {
      compaction.readDirty(range);
      begun = true;
      return compaction;
    } finally {
      if (!begun) {
        compaction.close();
      }
    }
  }

  private void readDirty(Cleanable range) {
    if (view.truncations() != range.truncations()) {
      throw new CompactionStoppedException();
    }
    long until = range.firstUncleanableOffset();
    List<Segment> cleanable =
        Arrays.stream(view.segments()).filter(segment -> segment.baseOffset() < until).toList();
    OffsetMap map = bench.map();
    map.clear();
    CleanedTransactions reading = new CleanedTransactions(txn -> {});
    long dirty = range.firstDirtyOffset();
    int first = view.floorIndex(dirty);
    reading.expect(view.abortedTxns(first, dirty, until));
    boolean room = true;
    for (int i = first; i < cleanable.size() && room; i++) {
      long next = i + 1 < cleanable.size() ? cleanable.get(i + 1).baseOffset() : until;
      room = learnKeys(cleanable.get(i), dirty, next, reading);
    }
    endOffset = map.latestOffset() + 1;
    legacyHorizonMs = legacyHorizonMs(cleanable, dirty);
    groups =
        SegmentGroups.of(
            cleanable.stream().filter(segment -> segment.baseOffset() < endOffset).toList(),
            until,
            config);
  }

  /**
   * Returns the delete horizon for magic 0 and 1: tombstones are removed from segments last
   * modified at or before it.
   */
  private long legacyHorizonMs(List<Segment> cleanable, long dirty) {
    long horizon = 0;
    for (Segment segment : cleanable) {
      if (segment.baseOffset() < dirty) {
        horizon = segment.lastModifiedMs() - config.deleteRetentionMs();
      }
    }
    return horizon;
  }

  private static void hold(Segment segment) {
    if (!segment.retain()) {
      throw new CompactionStoppedException();
    }
  }

  /** Adds a segment's keys to the offset map. Returns false if the map fills up. */
  private boolean learnKeys(
      Segment segment, long from, long nextBase, CleanedTransactions reading) {
    OffsetMap map = bench.map();
    KeyReader keys = new KeyReader(Expansion.MAX_BYTES);
    SegmentScan scan = bench.scan();
    hold(segment);
    try {
      scan.over(segment, segment.positionOf(from));
      while (scan.next()) {
        bench.checkStopping();
        Records entry = scan.records();
        if (!isWithoutKeys(entry, reading) && !keys.learn(entry, from, map)) {
          return false;
        }
        if (entry.lastOffset() >= from) {
          map.advanceTo(entry.lastOffset());
        }
      }
    } catch (InvalidRecordException e) {
      throw corrupt(segment, scan, e);
    } catch (SegmentGoneException e) {
      throw stoppedOrMissing(segment, e);
    } finally {
      segment.release();
    }
    // Any offset gap before the next segment holds no records.
    map.advanceTo(nextBase - 1);
    return true;
  }

  /**
   * Returns true for control batches and aborted batches, whose keys do not enter the offset map.
   */
  private static boolean isWithoutKeys(Records entry, CleanedTransactions reading)
      throws InvalidRecordException {
    if (entry.magic() < RecordBatch.MAGIC) {
      return false;
    }
    RecordBatch batch = entry.batch();
    if (batch.isControl()) {
      reading.onControl(batch);
      return true;
    }
    return reading.onData(batch);
  }

  /** Returns true if more segment groups remain to be cleaned. */
  public boolean hasNext() {
    return nextGroup < groups.size();
  }

  /**
   * Compacts the next group of segments into a new segment.
   *
   * @param producers the current result of {@link PartitionLog#lastRecords}
   * @throws CompactionStoppedException if the cleaner is stopping or a source segment was deleted
   * @throws StorageException if a segment is corrupt or cannot be read or written
   */
  public CleanedSegment cleanNext(Map<Long, LastRecord> producers) {
    List<Segment> sources = groups.get(nextGroup++);
    Segment cleaned =
        Segment.create(directory, sources.get(0).baseOffset(), SegmentFiles.CLEANED, nowMs);
    boolean done = false;
    try {
      retainedAborted.clear();
      BatchCleaner cleaner =
          new BatchCleaner(
              bench.map(),
              transactions,
              producers,
              nowMs,
              config.deleteRetentionMs(),
              Expansion.MAX_BYTES);
      for (Segment source : sources) {
        transactions.expect(
            view.abortedTxns(
                view.floorIndex(source.baseOffset()), source.baseOffset(), endOf(source)));
        copy(source, cleaner, cleaned);
      }
      retainedAborted.forEach(cleaned.txnIndex()::append);
      cleaned.seal();
      cleaned.forceSealed();
      // Retention uses the modification time if the records have no timestamps.
      cleaned.setLastModifiedMs(sources.get(sources.size() - 1).lastModifiedMs());
      done = true;
      return new CleanedSegment(cleaned, sources, truncations());
    } finally {
      if (!done) {
        new CleanedSegment(cleaned, sources, truncations()).discard();
      }
    }
  }

  private long endOf(Segment source) {
    Segment[] all = view.segments();
    return all[view.floorIndex(source.baseOffset()) + 1].baseOffset();
  }

  private void copy(Segment source, BatchCleaner cleaner, Segment into) {
    SegmentScan scan = bench.scan();
    ByteBuf out = bench.out();
    MessageCleaner messages =
        new MessageCleaner(
            bench.map(), source.lastModifiedMs() > legacyHorizonMs, Expansion.MAX_BYTES);
    hold(source);
    try {
      scan.over(source, 0);
      while (scan.next()) {
        bench.checkStopping();
        if (scan.records().magic() < RecordBatch.MAGIC) {
          messages.clean(scan.records(), out);
        } else {
          cleaner.clean(scan.records().batch(), out);
        }
        if (bench.isFull(out)) {
          write(out, into);
        }
      }
      write(out, into);
    } catch (InvalidRecordException e) {
      throw corrupt(source, scan, e);
    } catch (SegmentGoneException e) {
      throw stoppedOrMissing(source, e);
    } finally {
      source.release();
    }
  }

  private void write(ByteBuf out, Segment into) throws InvalidRecordException {
    int bytes = out.readableBytes();
    if (bytes > 0) {
      into.appendCleaned(out, config.indexIntervalBytes());
      out.clear();
      bench.onBytes(bytes);
    }
  }

  /**
   * Returns the missing-file error if the segment is still part of the log. Otherwise the log
   * deleted it, and the compaction is just aborted.
   */
  private RuntimeException stoppedOrMissing(Segment segment, SegmentGoneException gone) {
    return Arrays.asList(log.view().segments()).contains(segment)
        ? gone
        : new CompactionStoppedException();
  }

  private static StorageException corrupt(
      Segment segment, SegmentScan scan, InvalidRecordException e) {
    return StorageException.corrupt(
        segment.path(), scan.position(), String.valueOf(e.getMessage()));
  }

  /** Returns the offset up to which the log is clean once all groups have been swapped in. */
  public long endOffset() {
    return endOffset;
  }

  /** Returns the log's truncation count when the pass started. */
  int truncations() {
    return view.truncations();
  }

  /**
   * Returns true if this pass is for the given log instance, and not for an earlier log of the same
   * partition.
   */
  boolean isOf(PartitionLog other) {
    return log == other;
  }

  public TopicPartition topicPartition() {
    return topicPartition;
  }

  /** Releases the workspace's memory for the next pass. */
  @Override
  public void close() {
    bench.clear();
  }
}
