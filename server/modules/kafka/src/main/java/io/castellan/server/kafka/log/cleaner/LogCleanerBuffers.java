package io.castellan.server.kafka.log.cleaner;

import io.castellan.kafka.protocol.record.BatchDecompressor;
import io.castellan.server.kafka.log.segment.SegmentBatchScanner;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.Unpooled;
import java.util.function.BooleanSupplier;
import java.util.function.IntConsumer;

/**
 * The resources that one cleaner thread uses to compact logs: the offset map, I/O buffers and the
 * throttle. Memory is allocated on first use and released after each log.
 */
public final class LogCleanerBuffers implements AutoCloseable {
  /**
   * One cleaner thread's share of the {@code log.cleaner.*} memory limits.
   *
   * @param mapBytes its share of {@code log.cleaner.dedupe.buffer.size}
   * @param mapLoadFactor {@code log.cleaner.io.buffer.load.factor}
   * @param bufferBytes the size of each read or write, its share of {@code
   *     log.cleaner.io.buffer.size}
   */
  public record Limits(long mapBytes, double mapLoadFactor, int bufferBytes) {}

  private final Limits limits;
  private final IntConsumer throttle;
  private final BooleanSupplier stopping;
  private final OffsetMap offsetMap;
  private final SegmentBatchScanner scanner;
  private final BatchDecompressor decompressor = new BatchDecompressor();
  private ByteBuf writeBuffer = Unpooled.EMPTY_BUFFER;

  /**
   * Creates the resources of one cleaner thread.
   *
   * @param throttle receives the number of bytes read or written, and blocks to enforce the rate
   *     limit
   * @param stopping returns true if the compaction must be aborted
   */
  public LogCleanerBuffers(Limits limits, IntConsumer throttle, BooleanSupplier stopping) {
    this.limits = limits;
    this.throttle = throttle;
    this.stopping = stopping;
    this.offsetMap = new OffsetMap(limits.mapBytes, limits.mapLoadFactor);
    this.scanner = new SegmentBatchScanner(limits.bufferBytes, this::maybeThrottle);
  }

  /**
   * Blocks as the I/O rate limit requires, then aborts the compaction if the cleaner is stopping.
   */
  void maybeThrottle(int count) {
    throttle.accept(count);
    checkStopping();
  }

  void checkStopping() {
    if (stopping.getAsBoolean()) {
      throw new LogCleaningAbortedException();
    }
  }

  OffsetMap offsetMap() {
    return offsetMap;
  }

  BatchDecompressor decompressor() {
    return decompressor;
  }

  SegmentBatchScanner scanner() {
    return scanner;
  }

  /**
   * Returns an empty buffer for compacted batches. The caller should write the buffer out once
   * {@link #isFull} is true.
   */
  ByteBuf writeBuffer() {
    if (writeBuffer.capacity() == 0) {
      writeBuffer = Unpooled.directBuffer(limits.bufferBytes);
    }
    return writeBuffer.clear();
  }

  boolean isFull(ByteBuf buffer) {
    return buffer.readableBytes() >= limits.bufferBytes;
  }

  /** Releases the offset map and I/O buffers after a log has been compacted. */
  void clear() {
    offsetMap.clear();
    scanner.close();
    decompressor.close();
    writeBuffer.release();
    writeBuffer = Unpooled.EMPTY_BUFFER;
  }

  @Override
  public void close() {
    clear();
  }
}
