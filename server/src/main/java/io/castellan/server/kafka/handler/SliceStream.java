package io.castellan.server.kafka.handler;

import io.castellan.kafka.protocol.schema.RecordsPayload;
import io.castellan.kafka.protocol.schema.RecordsStream;
import io.castellan.kafka.protocol.schema.Streamable;
import io.castellan.server.kafka.log.LogSlice;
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
 * Sends a log slice in chunks. For TLS connections each chunk is read into memory, so that only one
 * chunk of a large response is buffered at a time. For backfills the chunks are paced, so that
 * other connections are served in between. Both can apply at once. Owned by the connection's event
 * loop.
 */
final class SliceStream implements RecordsPayload, RecordsStream, Streamable {
  private static final Logger log = LoggerFactory.getLogger(SliceStream.class);

  /** Roughly what sendfile transfers in the time that a small fetch takes. */
  private static final int TURN_BYTES = 128 * 1024;

  /** Several 16 KiB TLS records per socket write. */
  private static final int READ_BYTES = 256 * 1024;

  private final LogSlice slice;
  private final Executor turns;
  private final int partBytes;
  private final boolean reads;
  private int done;

  private SliceStream(LogSlice slice, Executor turns, int partBytes, boolean reads) {
    this.slice = slice;
    this.turns = turns;
    this.partBytes = partBytes;
    this.reads = reads;
  }

  /**
   * Returns a stream that reads each chunk into a buffer on demand. Takes ownership of the slice.
   */
  static SliceStream read(LogSlice slice) {
    return new SliceStream(slice, Runnable::run, READ_BYTES, true);
  }

  /**
   * Returns a stream of file regions, each sent when the scheduler allows. Takes ownership of the
   * slice.
   */
  static SliceStream byTurns(LogSlice slice, Executor turns) {
    return new SliceStream(slice, turns, TURN_BYTES, false);
  }

  @Override
  public Object transfer(int frameBytes) {
    return this;
  }

  @Override
  public RecordsStream stream() {
    return new SliceStream(slice, turns, partBytes, true);
  }

  @Override
  public int sizeInBytes() {
    return slice.sizeInBytes();
  }

  @Override
  public void next(Consumer<@Nullable Object> onPart) {
    turns.execute(() -> onPart.accept(nextPart()));
  }

  private @Nullable Object nextPart() {
    int from = done;
    int bytes = Math.min(partBytes, slice.sizeInBytes() - from);
    done += bytes;
    ByteBuf read = null;
    try {
      if (!reads) {
        return new SliceRegion(slice.retainedPart(from, bytes));
      }
      read = PooledByteBufAllocator.DEFAULT.directBuffer(bytes);
      slice.readInto(read, from, bytes);
      return read;
    } catch (IOException | RuntimeException | OutOfMemoryError e) {
      log.error(
          "Failed to read records while sending a response; closing the connection slice={}",
          slice,
          e);
      ReferenceCountUtil.release(read);
      return null;
    }
  }

  @Override
  public void release() {
    slice.release();
  }
}
