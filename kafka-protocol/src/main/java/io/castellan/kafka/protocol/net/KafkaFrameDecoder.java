package io.castellan.kafka.protocol.net;

import io.castellan.kafka.protocol.DecodeException;
import io.castellan.kafka.protocol.FrameTooLargeException;
import io.netty.buffer.ByteBuf;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelInboundHandlerAdapter;
import java.util.concurrent.RejectedExecutionException;
import java.util.function.IntSupplier;
import org.jspecify.annotations.Nullable;

/**
 * Splits a connection's bytes into Kafka frames. Each frame is passed on without its length prefix,
 * as a {@link ByteBuf} that the next handler must release. Owned by the connection's event loop.
 *
 * <p>A read that contains exactly one frame is passed on as is, and a read that contains several is
 * passed on as retained slices. A frame that spans reads is accumulated in its own buffer. That
 * buffer is sized by the bytes that the connection has sent, never by the declared length alone,
 * and counts against the {@link UnfinishedFrames} limit. An invalid length fires a {@link
 * DecodeException} to the next handler, and all later input is discarded.
 */
public final class KafkaFrameDecoder extends ChannelInboundHandlerAdapter {
  private static final int LENGTH_BYTES = 4;

  /**
   * The default initial capacity, in bytes, of the buffer for a partially received frame. The
   * actual capacity is at most the frame's size, and is raised if many bytes have already arrived.
   */
  private static final int INITIAL_CAPACITY = 512;

  private final IntSupplier maxFrameBytes;
  private final UnfinishedFrames unfinished;

  /**
   * The capacity in bytes of the buffer that holds the partially received frame. May be read from
   * any thread.
   */
  private volatile int heldBytes;

  private @Nullable ChannelHandlerContext context;

  /** The partially received frame, including its length prefix. */
  private @Nullable ByteBuf partial;

  /** The size of the last frame that spanned reads, or 0 if there was none. */
  private int lastPartialFrameBytes;

  private boolean failed;

  /**
   * Creates a decoder with a fixed maximum frame size and no shared memory limit.
   *
   * @param maxFrameBytes the maximum frame size ({@code socket.request.max.bytes})
   */
  public KafkaFrameDecoder(int maxFrameBytes) {
    this(() -> maxFrameBytes, UnfinishedFrames.unbounded());
  }

  /**
   * Creates a decoder whose maximum frame size can change at runtime.
   *
   * @param maxFrameBytes supplies the current maximum frame size; called on the event loop
   * @param unfinished the shared limit on the memory that all connections use for partial frames
   */
  public KafkaFrameDecoder(IntSupplier maxFrameBytes, UnfinishedFrames unfinished) {
    this.maxFrameBytes = maxFrameBytes;
    this.unfinished = unfinished;
  }

  @Override
  public void handlerAdded(ChannelHandlerContext ctx) {
    context = ctx;
    unfinished.register(this);
  }

  @Override
  public void channelRead(ChannelHandlerContext ctx, Object message) {
    ByteBuf in = (ByteBuf) message;
    if (isSingleCompleteFrame(in)) {
      ctx.fireChannelRead(in.skipBytes(LENGTH_BYTES));
      return;
    }
    try {
      completePartial(ctx, in);
      while (!failed && in.readableBytes() >= LENGTH_BYTES) {
        int length = checkedLength(in.getInt(in.readerIndex()));
        if (in.readableBytes() - LENGTH_BYTES < length) {
          break;
        }
        in.skipBytes(LENGTH_BYTES);
        ctx.fireChannelRead(in.readRetainedSlice(length));
      }
      if (!failed && in.isReadable()) {
        startPartialFrame(ctx, in);
      }
    } catch (DecodeException error) {
      fail(ctx, error);
    } finally {
      in.release();
    }
  }

  /** Returns whether the buffer holds exactly one complete frame, which is the common case. */
  private boolean isSingleCompleteFrame(ByteBuf in) {
    int length = in.readableBytes() - LENGTH_BYTES;
    return length > 0
        && partial == null
        && !failed
        && in.getInt(in.readerIndex()) == length
        && length <= maxFrameBytes.getAsInt();
  }

  private void fail(ChannelHandlerContext ctx, DecodeException error) {
    failed = true;
    releasePartial();
    ctx.fireExceptionCaught(error);
  }

  private int checkedLength(int length) {
    int max = maxFrameBytes.getAsInt();
    if (length <= 0 || length > max) {
      String detail = "Invalid frame length: " + length + " (expected: 1 to " + max + ")";
      throw length > max ? new FrameTooLargeException(detail) : new DecodeException(detail);
    }
    return length;
  }

  /**
   * Copies the missing bytes into the partial frame, and passes the frame on once it is complete.
   */
  private void completePartial(ChannelHandlerContext ctx, ByteBuf in) {
    while (partial != null && in.isReadable()) {
      int frameSize = expectedFrameSize(partial);
      int missingBytes = frameSize - partial.readableBytes();
      int bytesToCopy = Math.min(missingBytes, in.readableBytes());
      ensureCapacity(partial, bytesToCopy, frameSize);
      partial.writeBytes(in, bytesToCopy);
      if (bytesToCopy == missingBytes && frameSize > LENGTH_BYTES) {
        ByteBuf frame = partial.skipBytes(LENGTH_BYTES);
        partial = null;
        lastPartialFrameBytes = frameSize;
        updateHeldBytes(0);
        ctx.fireChannelRead(frame);
      }
    }
  }

  /**
   * Returns the frame's total size, including its length prefix. If the prefix has not been fully
   * received yet, returns the size of the prefix alone.
   */
  private int expectedFrameSize(ByteBuf partialFrame) {
    return partialFrame.readableBytes() < LENGTH_BYTES
        ? LENGTH_BYTES
        : LENGTH_BYTES + checkedLength(partialFrame.getInt(partialFrame.readerIndex()));
  }

  /**
   * Grows the buffer of a partially received frame by doubling its capacity, but never beyond the
   * frame's size.
   */
  private void ensureCapacity(ByteBuf partialFrame, int additionalBytes, int frameSize) {
    int needed = partialFrame.readableBytes() + additionalBytes;
    if (needed > partialFrame.capacity()) {
      int capacity = (int) Math.max(needed, Math.min(frameSize, 2L * partialFrame.capacity()));
      if (needed < frameSize) {
        unfinished.checkGrowth(heldBytes, capacity);
      }
      partialFrame.capacity(capacity);
      updateHeldBytes(partialFrame.capacity());
    }
  }

  private void updateHeldBytes(int capacity) {
    int deltaBytes = capacity - heldBytes;
    heldBytes = capacity;
    unfinished.add(deltaBytes);
  }

  /** Returns the memory used by the partial frame. May be called from any thread. */
  int heldBytes() {
    return heldBytes;
  }

  /**
   * Schedules a task on this connection's event loop to check the shared memory limit for partially
   * received frames. If the limit is still exceeded, the task discards this connection's partial
   * frame and fails the connection. May be called from any thread.
   *
   * @return false if the connection is already closed, so that the task could not be scheduled
   */
  boolean scheduleLimitCheck() {
    ChannelHandlerContext ctx = context;
    if (ctx == null) {
      return false;
    }
    try {
      ctx.executor()
          .execute(() -> {
            try {
              unfinished.check(heldBytes);
            } catch (DecodeException limitExceeded) {
              fail(ctx, limitExceeded);
            }
          });
      return true;
    } catch (RejectedExecutionException eventLoopShutDown) {
      return false;
    }
  }

  /**
   * Buffers the start of a frame, allocating in proportion to the bytes received. Otherwise
   * connections that declare large frames and then stall could exhaust memory.
   */
  private void startPartialFrame(ChannelHandlerContext ctx, ByteBuf in) {
    int received = in.readableBytes();
    int frameSize = received < LENGTH_BYTES ? LENGTH_BYTES : expectedFrameSize(in);
    int capacity =
        Math.max(received, (int) Math.min(frameSize, Math.max(INITIAL_CAPACITY, 2L * received)));
    // A producer's requests have similar sizes, so allocate the whole frame at once if the previous
    // frame was about as large. That avoids a copy each time the buffer would double.
    if (frameSize <= 2L * lastPartialFrameBytes && unfinished.canPreallocate(frameSize)) {
      capacity = frameSize;
    }
    partial = ctx.alloc().directBuffer(capacity);
    partial.writeBytes(in);
    updateHeldBytes(capacity);
  }

  @Override
  public void channelInactive(ChannelHandlerContext ctx) {
    releasePartial();
    ctx.fireChannelInactive();
  }

  @Override
  public void handlerRemoved(ChannelHandlerContext ctx) {
    releasePartial();
    unfinished.unregister(this);
  }

  private void releasePartial() {
    if (partial != null) {
      partial.release();
      partial = null;
      updateHeldBytes(0);
    }
  }
}
