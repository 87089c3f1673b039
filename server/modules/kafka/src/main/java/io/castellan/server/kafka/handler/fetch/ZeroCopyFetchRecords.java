package io.castellan.server.kafka.handler.fetch;

import io.castellan.kafka.protocol.schema.RecordsPayload;
import io.castellan.server.kafka.log.LogSegmentSlice;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.ByteBufAllocator;
import io.netty.buffer.PooledByteBufAllocator;
import io.netty.util.ReferenceCountUtil;
import java.io.IOException;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The records of a Fetch response, sent directly from the segment file with sendfile. Small
 * payloads are copied into the response buffer instead. The response then takes one system call and
 * one packet rather than three, so the client wakes up only once.
 */
public final class ZeroCopyFetchRecords implements RecordsPayload {
  private static final Logger log = LoggerFactory.getLogger(ZeroCopyFetchRecords.class);

  /**
   * The most record bytes that a Fetch response copies into its buffer instead of using sendfile.
   * Up to this size, copying is cheaper than the two extra packets that sendfile causes. The limit
   * covers all partitions of a response together, which bounds the memory held for a consumer that
   * stops reading.
   */
  private static final int MAX_COPY_BYTES = 32 * 1024;

  private final LogSegmentSlice slice;
  private final ByteBufAllocator allocator;

  /** Creates the records of a Fetch response from a log slice, and takes ownership of the slice. */
  public ZeroCopyFetchRecords(LogSegmentSlice slice) {
    this(slice, PooledByteBufAllocator.DEFAULT);
  }

  ZeroCopyFetchRecords(LogSegmentSlice slice, ByteBufAllocator allocator) {
    this.slice = slice;
    this.allocator = allocator;
  }

  @Override
  public int sizeInBytes() {
    return slice.sizeInBytes();
  }

  @Override
  public Object transfer(int frameBytes) {
    ByteBuf buffer = frameBytes <= MAX_COPY_BYTES ? readIntoBuffer() : null;
    if (buffer == null) {
      return new LogSliceFileRegion(slice);
    }
    slice.release();
    return buffer;
  }

  /**
   * Copies the fetched records from the segment file into a buffer. Returns null if the read fails
   * or memory is exhausted.
   */
  private @Nullable ByteBuf readIntoBuffer() {
    ByteBuf buffer = null;
    try {
      buffer = allocator.directBuffer(slice.sizeInBytes());
      slice.readInto(buffer, 0, slice.sizeInBytes());
      return buffer;
    } catch (IOException | RuntimeException | OutOfMemoryError e) {
      log.warn(
          "Failed to buffer records for a fetch response; sending them directly from the segment"
              + " file instead segment=[{}] reason={}",
          slice,
          e.toString());
      ReferenceCountUtil.release(buffer);
      return null;
    }
  }

  @Override
  public void release() {
    slice.release();
  }
}
