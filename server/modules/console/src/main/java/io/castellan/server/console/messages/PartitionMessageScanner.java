package io.castellan.server.console.messages;

import io.castellan.kafka.protocol.record.RecordBatch;
import io.castellan.server.ops.records.FetchedBatch;
import io.netty.buffer.ByteBuf;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Scans an offset range of one partition, forward or backward, and buffers the records that match
 * the search filter.
 *
 * <p>Kafka can only fetch forward. A backward scan therefore fetches a window of offsets just
 * before its current position, and decodes those batches in reverse. The window shrinks if one
 * fetch does not cover it. It grows if it holds little data, so that gaps left by compaction are
 * crossed quickly.
 */
final class PartitionMessageScanner {
  private static final int MAX_WINDOW_GROWTH = 16;

  /**
   * The maximum fetch size per partition. It fits one batch of the default {@code
   * message.max.bytes}.
   */
  private static final int MAX_FETCH_BYTES = (1 << 20) + RecordBatch.LOG_OVERHEAD;

  private final PartitionOffsetRange range;
  private final TopicScanOptions options;
  private final RecordScanLimiter budget;
  private final RecordBatchScanner decoder;
  private final Deque<ScanEntry> buffer = new ArrayDeque<>();

  /**
   * The range of offsets that is still to be decoded: {@code from} is inclusive, and {@code to} is
   * exclusive.
   */
  private long from;

  private long to;
  private int maxBuffered;
  private long windowOffsets;

  /**
   * Used in backward scans: the end offset of the last fetch that returned only part of the
   * requested offset range. The next fetch starts at or after this offset.
   */
  private long shortFetchEnd;

  private int completedFetches;
  private int decodedBatches;
  private boolean needsLargerFetch;
  private @Nullable String error;

  PartitionMessageScanner(
      PartitionOffsetRange range,
      TopicScanOptions options,
      RecordScanLimiter budget,
      int maxBuffered) {
    this.range = range;
    this.options = options;
    this.budget = budget;
    this.decoder = new RecordBatchScanner(range.partition(), options, budget);
    this.from = range.from();
    this.to = range.to();
    this.maxBuffered = maxBuffered;
    this.windowOffsets = maxBuffered;
  }

  /** Returns whether another fetch is needed to find this partition's next matching record. */
  boolean needsFetch() {
    return buffer.isEmpty() && from < to && error == null;
  }

  RecordBatchFetcher.Read nextRead(int fairShareBytes) {
    long offset = from;
    if (options.newestFirst()) {
      // A fetch must not cross the last stable offset, because the offsets below and above it are
      // read with different isolation levels.
      long lowest = to > range.lastStableOffset() ? Math.max(from, range.lastStableOffset()) : from;
      offset = Math.max(lowest, to - windowOffsets);
      offset = to > shortFetchEnd ? Math.max(offset, shortFetchEnd) : offset;
    }
    int maxBytes = needsLargerFetch ? MAX_FETCH_BYTES : Math.min(fairShareBytes, MAX_FETCH_BYTES);
    return new RecordBatchFetcher.Read(
        range.partition(), offset, maxBytes, offset < range.lastStableOffset());
  }

  /**
   * Handles the result of the fetch that {@link #nextRead} requested.
   *
   * @param result null if the Fetch response reached its size limit before this partition
   * @return true if the partition's scan made progress or ended with an error
   */
  boolean accept(RecordBatchFetcher.Read read, RecordBatchFetcher.@Nullable Result result) {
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
    // Skipping a range of offsets without records does not count as progress, so the scan
    // continues. If it stopped here, the next console request would restart with small fetches and
    // cross the gap slowly.
    return decodedBatches > decodedBefore || from == to;
  }

  private void readForward(RecordBatchFetcher.Read read, List<FetchedBatch> batches) {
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

  private void readBackward(RecordBatchFetcher.Read read, List<FetchedBatch> batches) {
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
   * Buffers the records of the batch that match the search filter. Returns false if decoding
   * stopped early, so that the batch may hold more matching records.
   */
  private boolean decode(FetchedBatch batch) {
    RecordBatchScanner.Matches matches =
        decoder.decode(batch, from, to, maxBuffered - buffer.size());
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

  ScanEntry peek() {
    return buffer.getFirst();
  }

  ScanEntry next() {
    return buffer.removeFirst();
  }

  int completedFetches() {
    return completedFetches;
  }

  @Nullable String error() {
    return error;
  }

  /**
   * Returns the offset range that is left for the next page of results. It includes records that
   * were fetched but not yet returned.
   */
  PartitionOffsetRange remaining() {
    long first = hasNext() && !options.newestFirst() ? peek().offset() : from;
    long end = hasNext() && options.newestFirst() ? peek().lastOffset() + 1 : to;
    return new PartitionOffsetRange(range.partition(), first, end, range.lastStableOffset());
  }
}
