package io.castellan.server.tls;

import io.castellan.server.net.BlockingTaskThreadPools;
import io.netty.buffer.ByteBuf;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelPromise;
import io.netty.handler.codec.DecoderException;
import io.netty.handler.ssl.ReferenceCountedOpenSslEngine;
import io.netty.handler.ssl.SslCloseCompletionEvent;
import io.netty.handler.ssl.SslHandler;
import io.netty.internal.tcnative.SSL;
import java.lang.invoke.MethodHandles;
import java.lang.invoke.VarHandle;
import java.util.List;
import java.util.concurrent.Executor;
import javax.net.ssl.SSLException;

/**
 * An SslHandler for BoringSSL that can still send responses after the client's close_notify, as TLS
 * 1.3 allows (RFC 8446, 6.1) and the JDK's engine does. Owned by the connection's event loop.
 *
 * <p>BoringSSL supports this half-close, but Netty's engine closes its output on close_notify
 * unless it has seen one before. The alert is encrypted, so it cannot be filtered out, and Netty
 * has no option for this. This class therefore sets the engine's private flag in advance, and
 * reports the close_notify itself.
 */
final class BoringSslServerHandler extends SslHandler {
  private static final VarHandle RECEIVED_SHUTDOWN = findReceivedShutdown();

  private static final int RECORD_BYTES = 16 * 1024;

  /** A write of this size is encrypted into one buffer, not into a buffer per record. */
  private static final int LARGE_WRITE_BYTES = 4 * RECORD_BYTES;

  private final ReferenceCountedOpenSslEngine engine;
  private boolean inputClosed;

  /** Creates a handler that releases the engine when it is removed from the pipeline. */
  BoringSslServerHandler(ReferenceCountedOpenSslEngine engine) {
    super(engine, BlockingTaskThreadPools.cpu());
    this.engine = engine;
    RECEIVED_SHUTDOWN.set(engine, true);
  }

  private static VarHandle findReceivedShutdown() {
    Class<?> engine = ReferenceCountedOpenSslEngine.class;
    try {
      return MethodHandles.privateLookupIn(engine, MethodHandles.lookup())
          .findVarHandle(engine, "receivedShutdown", boolean.class);
    } catch (ReflectiveOperationException e) {
      throw new LinkageError("Netty's OpenSSL engine has no field receivedShutdown", e);
    }
  }

  @Override
  public void write(ChannelHandlerContext ctx, Object message, ChannelPromise promise)
      throws Exception {
    if (message instanceof ByteBuf data && data.readableBytes() >= LARGE_WRITE_BYTES) {
      // Until the next flush, stop SslHandler from merging writes before it encrypts them. Merging
      // would copy this large buffer.
      setWrapDataSize(0);
    }
    super.write(ctx, message, promise);
  }

  @Override
  public void flush(ChannelHandlerContext ctx) throws Exception {
    super.flush(ctx);
    setWrapDataSize(RECORD_BYTES);
  }

  @Override
  protected void decode(ChannelHandlerContext ctx, ByteBuf in, List<Object> out)
      throws SSLException {
    if (!inputClosed) {
      super.decode(ctx, in, out);
      if (!handshakeFuture().isSuccess() || !hasInputEnded()) {
        return;
      }
      inputClosed = true;
      throwIfFailed(ctx);
      // Fire the close_notify event from a new task, so that it follows any decrypted bytes that an
      // earlier task has yet to deliver.
      Executor loop = ctx.executor();
      loop.execute(() -> ctx.fireUserEventTriggered(SslCloseCompletionEvent.SUCCESS));
    }
    // BoringSSL consumes nothing after close_notify, so further input would pile up.
    in.skipBytes(in.readableBytes());
  }

  /**
   * An invalid record also ends the input. The engine reports that error only on the next write.
   */
  private void throwIfFailed(ChannelHandlerContext ctx) {
    try {
      flush(ctx);
    } catch (Exception e) {
      throw new DecoderException(e);
    }
  }

  private boolean hasInputEnded() {
    // The native pointer is 0 once the engine has been freed.
    long ssl = engine.sslPointer();
    return ssl != 0 && (SSL.getShutdown(ssl) & SSL.SSL_RECEIVED_SHUTDOWN) != 0;
  }
}
