package io.castellan.server.console.messages;

import io.castellan.kafka.protocol.record.RecordBatch;
import io.netty.buffer.ByteBuf;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Reads one partition's range forward or backward, and buffers the matching records.
 *
 * <p>Kafka only fetches forward. A backward scan therefore fetches a window of offsets that ends at
 * its position, and decodes the window's batches in reverse. The window shrinks if one fetch does
 * not cover it, and grows if it holds little data, so that compacted gaps are crossed quickly.
 */
final class PartitionScan {
  private static final int MAX_WINDOW_GROWTH = 16;

  /** Enough for a batch of the default {@code message.max.bytes}. */
  private static final int MAX_FETCH_BYTES = (1 << 20) + RecordBatch.LOG_OVERHEAD;

  private final PartitionOffsetRange range;
  private final TopicScanOptions options;
  private final TopicScanBudget budget;
  private final BatchDecoder decoder;
  private final Deque<ScannedRecord> buffer = new ArrayDeque<>();

  /** The offsets from {@code from} to before {@code to} have not been decoded yet. */
  private long from;

  private long to;
  private int maxBuffered;
  private long windowOffsets;

  /**
   * The offset at which a fetch last stopped short of the requested offset window. The next window
   * does not start below this offset.
   */
  private long shortFetchEnd;

  private int completedFetches;
  private int decodedBatches;
  private boolean needsLargerFetch;
  private @Nullable String error;

  PartitionScan(
      PartitionOffsetRange range,
      TopicScanOptions options,
      TopicScanBudget budget,
      int maxBuffered) {
    this.range = range;
    this.options = options;
    this.budget = budget;
    this.decoder = new BatchDecoder(range.partition(), options, budget);
    this.from = range.from();
    this.to = range.to();
    this.maxBuffered = maxBuffered;
    this.windowOffsets = maxBuffered;
  }

  /** Returns whether another fetch is needed to find this partition's next matching record. */
  boolean needsFetch() {
    return buffer.isEmpty() && from < to && error == null;
  }

  RecordBatchSource.Read nextRead(int fairShareBytes) {
    long offset = from;
    if (options.newestFirst()) {
      // A fetch must not cross the last stable offset, because the offsets below and above it are
      // read with different isolation levels.
      long lowest = to > range.lastStableOffset() ? Math.max(from, range.lastStableOffset()) : from;
      offset = Math.max(lowest, to - windowOffsets);
      offset = to > shortFetchEnd ? Math.max(offset, shortFetchEnd) : offset;
    }
    int maxBytes = needsLargerFetch ? MAX_FETCH_BYTES : Math.min(fairShareBytes, MAX_FETCH_BYTES);
    return new RecordBatchSource.Read(
        range.partition(), offset, maxBytes, offset < range.lastStableOffset());
  }

  /**
   * Handles the result of {@link #nextRead}.
   *
   * @param result null if the response had no room for this partition
   * @return whether the scan advanced or failed
   */
  boolean accept(RecordBatchSource.Read read, RecordBatchSource.@Nullable Result result) {
    if (result == null) {
      needsLargerFetch = true;
      return false;
    }
    completedFetches++;
    error = result.error();
    if (error != null) {
      return true;
    }
    int decodedBefore = decodedBatches;
    if (options.newestFirst()) {
      readBackward(read, result.batches());
    } else {
      readForward(read, result.batches());
    }
    maxBuffered = Math.min(options.limit(), 2 * maxBuffered);
    // Skipping offsets that hold no records does not count as progress, because the next step of
    // the scan would start again with a small fetch window.
    return decodedBatches > decodedBefore || from == to;
  }

  private void readForward(RecordBatchSource.Read read, List<FetchedBatch> batches) {
    if (batches.isEmpty()) {
      from = read.stable() ? Math.min(to, range.lastStableOffset()) : to;
    }
    for (FetchedBatch batch : batches) {
      boolean complete = decode(batch);
      from = Math.min(to, (complete ? batch.lastOffset() : buffer.getLast().lastOffset()) + 1);
      if (!complete || from == to || isFull()) {
        return;
      }
    }
  }

  private void readBackward(RecordBatchSource.Read read, List<FetchedBatch> batches) {
    long reached = batches.isEmpty() ? to : batches.get(batches.size() - 1).lastOffset() + 1;
    if (reached < to) {
      shortFetchEnd = reached;
      windowOffsets = Math.max(1, (to - reached) / 2);
      return;
    }
    long window = to - read.offset();
    long windowBytes = 1;
    boolean reachedWindowStart = true;
    for (int i = batches.size() - 1; i >= 0 && reachedWindowStart; i--) {
      FetchedBatch batch = batches.get(i);
      if (batch.firstOffset() < to) {
        ByteBuf content = batch.content();
        windowBytes += content == null ? read.maxBytes() : content.readableBytes();
        boolean complete = decode(batch);
        to = Math.max(from, complete ? batch.firstOffset() : buffer.getLast().offset());
        reachedWindowStart = complete && (i == 0 || !isFull());
      }
    }
    if (reachedWindowStart) {
      to = Math.min(to, read.offset());
      double growth = Math.min(MAX_WINDOW_GROWTH, 0.75 * read.maxBytes() / windowBytes);
      windowOffsets = Math.max(1, (long) (window * growth));
    }
  }

  /**
   * Buffers the batch's matching records. Returns false if the batch may contain further matches
   * that were not buffered.
   */
  private boolean decode(FetchedBatch batch) {
    BatchDecoder.Matches matches = decoder.decode(batch, from, to, maxBuffered - buffer.size());
    buffer.addAll(matches.records());
    decodedBatches++;
    return matches.complete();
  }

  private boolean isFull() {
    return buffer.size() >= maxBuffered || budget.isOutOfBytes();
  }

  boolean hasNext() {
    return !buffer.isEmpty();
  }

  ScannedRecord peek() {
    return buffer.getFirst();
  }

  ScannedRecord next() {
    return buffer.removeFirst();
  }

  int completedFetches() {
    return completedFetches;
  }

  @Nullable String error() {
    return error;
  }

  /** Returns the range that a later scan must read, which includes the buffered records. */
  PartitionOffsetRange remaining() {
    long first = hasNext() && !options.newestFirst() ? peek().offset() : from;
    long end = hasNext() && options.newestFirst() ? peek().lastOffset() + 1 : to;
    return new PartitionOffsetRange(range.partition(), first, end, range.lastStableOffset());
  }
}
