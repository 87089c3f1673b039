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
 * A slice of a segment that is sent part by part: read into memory for connections whose bytes are
 * encrypted, so that of an answer of many megabytes one part is there; or by turns, so that others
 * are served between the parts; or both. Owned by its connection's event loop.
 */
final class SliceStream implements RecordsPayload, RecordsStream, Streamable {
  private static final Logger log = LoggerFactory.getLogger(SliceStream.class);

  /** What is sent from a file in about the time that a small fetch takes. */
  private static final int TURN_BYTES = 128 * 1024;

  /** Some records of TLS, each of 16 KiB, for every time that the socket is written to. */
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

  /** Buffers, each as soon as it is asked for. Takes over the slice. */
  static SliceStream read(LogSlice slice) {
    return new SliceStream(slice, Runnable::run, READ_BYTES, true);
  }

  /** Regions of the file, each when it has its turn. Takes over the slice. */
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
      log.error("records cannot be read, connection closed file={}", slice, e);
      ReferenceCountUtil.release(read);
      return null;
    }
  }

  @Override
  public void release() {
    slice.release();
  }
}
