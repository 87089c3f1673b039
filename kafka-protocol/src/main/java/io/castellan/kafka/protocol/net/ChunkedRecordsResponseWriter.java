package io.castellan.kafka.protocol.net;

import io.castellan.kafka.protocol.schema.RecordsStream;
import io.netty.buffer.ByteBuf;
import io.netty.channel.ChannelDuplexHandler;
import io.netty.channel.ChannelFuture;
import io.netty.channel.ChannelFutureListener;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelOutboundBuffer;
import io.netty.channel.ChannelPromise;
import io.netty.channel.FileRegion;
import io.netty.util.ReferenceCountUtil;
import java.util.ArrayDeque;
import java.util.concurrent.RejectedExecutionException;
import org.jspecify.annotations.Nullable;

/**
 * Sends {@link RecordsStream}s one part at a time, requesting the next part once the previous one
 * has been written. Messages written after a stream are queued until the stream ends.
 *
 * <p>The last part of a stream is flushed together with the messages and streams that follow it. A
 * Fetch response with little data for many partitions thus takes few TLS records and system calls.
 *
 * <p>The channel is marked unwritable while a stream is being sent. Other handlers then stop
 * writing responses and reading requests, as they do for a slow peer.
 *
 * <p>Owned by the connection's event loop.
 */
final class ChunkedRecordsResponseWriter extends ChannelDuplexHandler {
  /**
   * The index of the Netty user-defined writability flag that marks the channel unwritable while a
   * stream is being sent.
   */
  private static final int WRITABILITY_FLAG = 1;

  /**
   * Once this many record bytes are waiting to be sent, no further records are read until the
   * socket has accepted them.
   */
  static final int MAX_UNSENT_BYTES = 256 * 1024;

  private record PendingWrite(Object message, ChannelPromise promise) {}

  private final ArrayDeque<PendingWrite> pendingWrites = new ArrayDeque<>();
  private @Nullable RecordsStream stream;
  private @Nullable ChannelPromise streamPromise;
  private int remainingBytes;

  /**
   * The number of record bytes written since this handler last waited for a socket write to
   * complete.
   */
  private long unsentBytes;

  /** The socket write that must complete before the next chunk of records is requested. */
  private @Nullable ChannelFuture blockingWrite;

  private boolean awaitingPart;
  private boolean awaitingSocket;
  private boolean advancing;
  private boolean closed;

  /** Whether {@link #write} is on the stack, in which case its caller is going to flush. */
  private boolean inWrite;

  @Override
  public void write(ChannelHandlerContext ctx, Object message, ChannelPromise promise) {
    if (closed) {
      discard(message);
    } else if (stream == null && pendingWrites.isEmpty() && !(message instanceof RecordsStream)) {
      ctx.write(message, promise);
    } else {
      pendingWrites.add(new PendingWrite(message, promise));
      inWrite = true;
      try {
        advance(ctx);
      } finally {
        inWrite = false;
      }
    }
  }

  /**
   * Writes the queued messages until none is left, or until it must wait for the next chunk of
   * records or for the socket.
   */
  private void advance(ChannelHandlerContext ctx) {
    if (advancing) {
      return;
    }
    advancing = true;
    try {
      while (!closed && !awaitingPart) {
        if (stream == null && !pendingWrites.isEmpty()) {
          begin(ctx, pendingWrites.remove());
        } else if (stream != null && blockingWrite == null) {
          requestNextPart(ctx, stream);
        } else {
          break;
        }
      }
    } finally {
      advancing = false;
    }
    ChannelFuture write = blockingWrite;
    if (stream != null && write != null && !awaitingSocket) {
      awaitingSocket = true;
      ctx.flush();
      write.addListener(sent -> onSent(ctx));
    }
    setWritable(ctx, stream == null);
  }

  private void begin(ChannelHandlerContext ctx, PendingWrite next) {
    if (next.message() instanceof RecordsStream newStream) {
      stream = newStream;
      streamPromise = next.promise().isVoid() ? null : next.promise();
      remainingBytes = newStream.sizeInBytes();
      if (blockingWrite != null && blockingWrite.isSuccess()) {
        blockingWrite = null;
        unsentBytes = 0;
      }
    } else {
      ctx.write(next.message(), next.promise());
    }
  }

  private void requestNextPart(ChannelHandlerContext ctx, RecordsStream source) {
    awaitingPart = true;
    source.next(part -> {
      if (ctx.executor().inEventLoop()) {
        onPart(ctx, source, part);
        return;
      }
      try {
        ctx.executor().execute(() -> onPart(ctx, source, part));
      } catch (RejectedExecutionException eventLoopShutDown) {
        ReferenceCountUtil.release(part);
        source.release();
      }
    });
  }

  private void onPart(ChannelHandlerContext ctx, RecordsStream source, @Nullable Object part) {
    awaitingPart = false;
    if (closed) {
      ReferenceCountUtil.release(part);
      source.release();
      return;
    }
    if (part == null || sizeOf(part) > remainingBytes) {
      ReferenceCountUtil.release(part);
      releaseAll();
      ctx.flush().close();
      return;
    }
    remainingBytes -= sizeOf(part);
    unsentBytes += sizeOf(part);
    boolean last = remainingBytes == 0;
    if (last) {
      stream = null;
      source.release();
    }
    ChannelPromise promise = last && streamPromise != null ? streamPromise : ctx.newPromise();
    ChannelFuture write =
        ctx.write(part, promise).addListener(ChannelFutureListener.CLOSE_ON_FAILURE);
    if (!last || unsentBytes >= MAX_UNSENT_BYTES) {
      blockingWrite = write;
    }
    resume(ctx);
  }

  private static int sizeOf(Object part) {
    return part instanceof FileRegion region
        ? Math.toIntExact(region.count())
        : ((ByteBuf) part).readableBytes();
  }

  private void onSent(ChannelHandlerContext ctx) {
    ChannelFuture write = blockingWrite;
    if (write == null || !write.isSuccess()) {
      return; // The connection is closing.
    }
    blockingWrite = null;
    awaitingSocket = false;
    unsentBytes = 0;
    resume(ctx);
  }

  /**
   * Resumes writing after a wait for records or for the socket. Flushes, unless called from within
   * {@link #write}: the last part is then sent together with the rest of the response.
   */
  private void resume(ChannelHandlerContext ctx) {
    if (!advancing) {
      advance(ctx);
      if (!inWrite) {
        ctx.flush();
      }
    }
  }

  @Override
  public void channelInactive(ChannelHandlerContext ctx) {
    releaseAll();
    ctx.fireChannelInactive();
  }

  @Override
  public void handlerRemoved(ChannelHandlerContext ctx) {
    releaseAll();
  }

  private void releaseAll() {
    closed = true;
    if (stream != null && !awaitingPart) {
      // The stream of record batches must not be released while it is still producing a chunk. In
      // that case, onPart releases the stream when the chunk arrives.
      stream.release();
    }
    stream = null;
    PendingWrite next;
    while ((next = pendingWrites.poll()) != null) {
      discard(next.message());
    }
  }

  private static void discard(Object message) {
    if (message instanceof RecordsStream unsent) {
      unsent.release();
    } else {
      ReferenceCountUtil.release(message);
    }
  }

  private static void setWritable(ChannelHandlerContext ctx, boolean writable) {
    ChannelOutboundBuffer buffer = ctx.channel().unsafe().outboundBuffer();
    if (buffer != null) {
      buffer.setUserDefinedWritability(WRITABILITY_FLAG, writable);
    }
  }
}
