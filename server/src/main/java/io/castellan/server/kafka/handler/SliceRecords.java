package io.castellan.server.kafka.handler;

import io.castellan.kafka.protocol.schema.RecordsPayload;
import io.castellan.server.kafka.log.LogSlice;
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
final class SliceRecords implements RecordsPayload {
  private static final Logger log = LoggerFactory.getLogger(SliceRecords.class);

  /**
   * Up to this size, two copies cost less than two extra packets. The limit applies to all records
   * of a response together, which bounds the memory held for a consumer of many partitions that
   * does not read.
   */
  private static final int FEW_BYTES = 32 * 1024;

  private final LogSlice slice;
  private final ByteBufAllocator allocator;

  /** Takes ownership of the slice. */
  SliceRecords(LogSlice slice) {
    this(slice, PooledByteBufAllocator.DEFAULT);
  }

  SliceRecords(LogSlice slice, ByteBufAllocator allocator) {
    this.slice = slice;
    this.allocator = allocator;
  }

  @Override
  public int sizeInBytes() {
    return slice.sizeInBytes();
  }

  @Override
  public Object transfer(int frameBytes) {
    ByteBuf read = frameBytes <= FEW_BYTES ? read() : null;
    if (read == null) {
      return new SliceRegion(slice);
    }
    slice.release();
    return read;
  }

  /** Reads the records into a buffer. Returns null if the read fails or memory is exhausted. */
  private @Nullable ByteBuf read() {
    ByteBuf read = null;
    try {
      read = allocator.directBuffer(slice.sizeInBytes());
      slice.readInto(read, 0, slice.sizeInBytes());
      return read;
    } catch (IOException | RuntimeException | OutOfMemoryError e) {
      log.warn(
          "Failed to copy records into a buffer; sending them directly from the segment file"
              + " slice={} reason={}",
          slice,
          e.toString());
      ReferenceCountUtil.release(read);
      return null;
    }
  }

  @Override
  public void release() {
    slice.release();
  }
}
