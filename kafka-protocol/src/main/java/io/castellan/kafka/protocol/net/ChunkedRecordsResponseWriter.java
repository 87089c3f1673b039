package io.castellan.kafka.protocol.net;

import io.castellan.kafka.protocol.schema.RecordsStream;
import io.netty.buffer.ByteBuf;
import io.netty.channel.ChannelDuplexHandler;
import io.netty.channel.ChannelFuture;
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

  private record PendingWrite(Object message, ChannelPromise promise) {}

  private final ArrayDeque<PendingWrite> pendingWrites = new ArrayDeque<>();
  private @Nullable RecordsStream stream;
  private int remainingBytes;
  private boolean awaitingPart;
  private boolean closed;

  @Override
  public void write(ChannelHandlerContext ctx, Object message, ChannelPromise promise) {
    if (closed) {
      discard(message);
      return;
    }
    pendingWrites.add(new PendingWrite(message, promise));
    if (stream == null) {
      writePending(ctx);
    }
  }

  private void writePending(ChannelHandlerContext ctx) {
    PendingWrite next;
    while (stream == null && (next = pendingWrites.poll()) != null) {
      if (next.message() instanceof RecordsStream newStream) {
        beginStream(ctx, newStream);
      } else {
        ctx.write(next.message(), next.promise());
      }
    }
  }

  private void beginStream(ChannelHandlerContext ctx, RecordsStream newStream) {
    stream = newStream;
    remainingBytes = newStream.sizeInBytes();
    setWritable(ctx, false);
    requestNextPart(ctx, newStream);
  }

  private void requestNextPart(ChannelHandlerContext ctx, RecordsStream source) {
    awaitingPart = true;
    source.next(
        part -> {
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
      ctx.close();
      return;
    }
    remainingBytes -= sizeOf(part);
    ctx.writeAndFlush(part).addListener((ChannelFuture sent) -> onSent(ctx, source, sent));
  }

  private static int sizeOf(Object part) {
    return part instanceof FileRegion region
        ? Math.toIntExact(region.count())
        : ((ByteBuf) part).readableBytes();
  }

  private void onSent(ChannelHandlerContext ctx, RecordsStream source, ChannelFuture sent) {
    if (closed || stream != source) {
      return;
    }
    if (!sent.isSuccess()) {
      ctx.close();
      return;
    }
    if (remainingBytes > 0) {
      requestNextPart(ctx, source);
      return;
    }
    stream = null;
    source.release();
    writePending(ctx);
    if (stream == null) {
      setWritable(ctx, true);
    }
    ctx.flush();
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
