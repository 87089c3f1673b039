package io.castellan.server.kafka.log;

import io.netty.buffer.ByteBuf;
import io.netty.buffer.Unpooled;
import java.util.function.BooleanSupplier;
import java.util.function.IntConsumer;

/**
 * The resources that one cleaner thread uses to compact logs: the offset map, I/O buffers and the
 * throttle. Memory is allocated on first use and released after each log.
 */
public final class CleanerBench implements AutoCloseable {
  /**
   * One cleaner thread's share of the {@code log.cleaner.*} memory limits.
   *
   * @param mapBytes its share of {@code log.cleaner.dedupe.buffer.size}
   * @param mapLoadFactor {@code log.cleaner.io.buffer.load.factor}
   * @param bufferBytes the size of each read or write, its share of {@code
   *     log.cleaner.io.buffer.size}
   */
  public record Share(long mapBytes, double mapLoadFactor, int bufferBytes) {}

  private final Share share;
  private final IntConsumer throttle;
  private final BooleanSupplier stopping;
  private final OffsetMap map;
  private final SegmentScan scan;
  private ByteBuf out = Unpooled.EMPTY_BUFFER;

  /**
   * Creates a workspace.
   *
   * @param throttle receives the number of bytes read or written, and blocks to enforce the rate
   *     limit
   * @param stopping returns true if the compaction must be aborted
   */
  public CleanerBench(Share share, IntConsumer throttle, BooleanSupplier stopping) {
    this.share = share;
    this.throttle = throttle;
    this.stopping = stopping;
    this.map = new OffsetMap(share.mapBytes, share.mapLoadFactor);
    this.scan = new SegmentScan(share.bufferBytes, this::onBytes);
  }

  /**
   * Blocks as the I/O rate limit requires, then aborts the compaction if the cleaner is stopping.
   */
  void onBytes(int count) {
    throttle.accept(count);
    checkStopping();
  }

  void checkStopping() {
    if (stopping.getAsBoolean()) {
      throw new CompactionStoppedException();
    }
  }

  OffsetMap map() {
    return map;
  }

  SegmentScan scan() {
    return scan;
  }

  /** Returns the cleared write buffer, which should be written out once {@link #isFull} is true. */
  ByteBuf out() {
    if (out.capacity() == 0) {
      out = Unpooled.directBuffer(share.bufferBytes);
    }
    return out.clear();
  }

  boolean isFull(ByteBuf buffer) {
    return buffer.readableBytes() >= share.bufferBytes;
  }

  /** Releases the memory used for the last log. */
  void clear() {
    map.clear();
    scan.close();
    out.release();
    out = Unpooled.EMPTY_BUFFER;
  }

  @Override
  public void close() {
    clear();
  }
}
