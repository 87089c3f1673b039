package io.castellan.server.kafka.handler.fetch;

import io.castellan.kafka.protocol.schema.RecordsPayload;
import io.castellan.kafka.protocol.schema.RecordsStream;
import io.castellan.kafka.protocol.schema.Streamable;
import io.castellan.server.kafka.log.LogSegmentSlice;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.PooledByteBufAllocator;
import io.netty.util.ReferenceCountUtil;
import java.io.IOException;
import java.util.concurrent.Executor;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Sends a byte range of a log segment in chunks. Owned by the connection's event loop.
 *
 * <p>Chunks serve two purposes, which can apply together. On a TLS connection, the data must be
 * read into memory, and only one chunk is buffered at a time. For a consumer that reads old data
 * from disk, the chunks are spread over time, so that other connections are served in between.
 */
final class ChunkedSegmentRangeSender implements RecordsPayload, RecordsStream, Streamable {
  private static final Logger log = LoggerFactory.getLogger(ChunkedSegmentRangeSender.class);

  /**
   * The chunk size for rate-limited responses with old data. Sending one chunk with sendfile takes
   * about as long as serving one small fetch.
   */
  private static final int PACED_CHUNK_BYTES = 128 * 1024;

  /**
   * The chunk size when records are read into memory before sending. It lets one socket write carry
   * several 16 KiB TLS records.
   */
  private static final int BUFFERED_CHUNK_BYTES = 256 * 1024;

  private final LogSegmentSlice slice;
  private final Executor scheduler;
  private final int chunkBytes;
  private final boolean buffered;
  private int sentBytes;

  private ChunkedSegmentRangeSender(
      LogSegmentSlice slice, Executor scheduler, int chunkBytes, boolean buffered) {
    this.slice = slice;
    this.scheduler = scheduler;
    this.chunkBytes = chunkBytes;
    this.buffered = buffered;
  }

  /**
   * Returns a stream that reads each chunk into a buffer on demand. Takes ownership of the slice.
   */
  static ChunkedSegmentRangeSender buffered(LogSegmentSlice slice) {
    return new ChunkedSegmentRangeSender(slice, Runnable::run, BUFFERED_CHUNK_BYTES, true);
  }

  /**
   * Returns a rate-limited stream that sends a log slice in chunks, one Netty file region each time
   * the scheduler runs its task. Takes ownership of the slice.
   */
  static ChunkedSegmentRangeSender paced(LogSegmentSlice slice, Executor scheduler) {
    return new ChunkedSegmentRangeSender(slice, scheduler, PACED_CHUNK_BYTES, false);
  }

  @Override
  public Object transfer(int frameBytes) {
    return this;
  }

  @Override
  public RecordsStream stream() {
    return new ChunkedSegmentRangeSender(slice, scheduler, chunkBytes, true);
  }

  @Override
  public int sizeInBytes() {
    return slice.sizeInBytes();
  }

  @Override
  public void next(Consumer<@Nullable Object> onChunk) {
    scheduler.execute(() -> onChunk.accept(nextChunk()));
  }

  private @Nullable Object nextChunk() {
    int from = sentBytes;
    int bytes = Math.min(chunkBytes, slice.sizeInBytes() - from);
    sentBytes += bytes;
    ByteBuf buffer = null;
    try {
      if (!buffered) {
        return new LogSliceFileRegion(slice.retainedSubSlice(from, bytes));
      }
      buffer = PooledByteBufAllocator.DEFAULT.directBuffer(bytes);
      slice.readInto(buffer, from, bytes);
      return buffer;
    } catch (IOException | RuntimeException | OutOfMemoryError e) {
      log.error(
          "Failed to read records from a log segment while sending a fetch response; closing the"
              + " connection segment=[{}]",
          slice,
          e);
      ReferenceCountUtil.release(buffer);
      return null;
    }
  }

  @Override
  public void release() {
    slice.release();
  }
}
