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
 * A records payload that stays in its segment file and is sent with sendfile. A small payload is
 * copied into the response buffer instead, which takes one system call and one packet instead of
 * three, each of which would wake the client.
 */
public final class LogSliceFetchPayload implements RecordsPayload {
  private static final Logger log = LoggerFactory.getLogger(LogSliceFetchPayload.class);

  /**
   * The largest total size of records that is copied into the response buffer. Up to this size, two
   * copies cost less than two extra packets. The limit applies to all records of a response
   * together, which bounds the memory held for a consumer of many partitions that does not read.
   */
  private static final int MAX_COPY_BYTES = 32 * 1024;

  private final LogSegmentSlice slice;
  private final ByteBufAllocator allocator;

  /** Creates a payload that takes ownership of the slice. */
  public LogSliceFetchPayload(LogSegmentSlice slice) {
    this(slice, PooledByteBufAllocator.DEFAULT);
  }

  LogSliceFetchPayload(LogSegmentSlice slice, ByteBufAllocator allocator) {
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

  /** Reads the records into a buffer. Returns null if the read fails or memory is exhausted. */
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
