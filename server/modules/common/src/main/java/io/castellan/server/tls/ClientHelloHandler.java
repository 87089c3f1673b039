package io.castellan.server.tls;

import io.netty.buffer.ByteBuf;
import io.netty.channel.ChannelHandlerContext;
import io.netty.handler.codec.ByteToMessageDecoder;
import io.netty.handler.ssl.SslHandler;
import io.netty.handler.ssl.SslHandshakeCompletionEvent;
import io.netty.handler.ssl.SslHandshakeTimeoutException;
import java.nio.channels.ClosedChannelException;
import java.util.List;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/**
 * Waits for a connection's ClientHello, then replaces itself with the SslHandler of the provider
 * that can serve this client. Until then it reports a timeout or a disconnect as the SslHandler
 * would. Owned by the connection's event loop.
 */
final class ClientHelloHandler extends ByteToMessageDecoder {
  /** The SslHandler's default handshake timeout. */
  static final long TIMEOUT_MS = 10_000;

  private final TlsContext tls;
  private @Nullable Future<?> timeout;
  private boolean failed;

  ClientHelloHandler(TlsContext tls) {
    this.tls = tls;
  }

  @Override
  public void handlerAdded(ChannelHandlerContext ctx) {
    timeout = ctx.executor().schedule(() -> onTimeout(ctx), TIMEOUT_MS, TimeUnit.MILLISECONDS);
  }

  @Override
  protected void decode(ChannelHandlerContext ctx, ByteBuf in, List<Object> out) {
    if (!failed && !ClientHello.isIncomplete(in)) {
      SslHandler handler = tls.newServerHandler(ctx.channel(), ClientHello.parse(in));
      // Removing this decoder passes the bytes already read to its replacement.
      ctx.pipeline().replace(this, null, handler);
    }
  }

  private void onTimeout(ChannelHandlerContext ctx) {
    fail(ctx, new SslHandshakeTimeoutException("handshake timed out after " + TIMEOUT_MS + "ms"));
    ctx.close();
  }

  @Override
  public void channelInactive(ChannelHandlerContext ctx) throws Exception {
    fail(ctx, new ClosedChannelException());
    super.channelInactive(ctx);
  }

  private void fail(ChannelHandlerContext ctx, Exception cause) {
    if (!failed) {
      failed = true;
      ctx.fireUserEventTriggered(new SslHandshakeCompletionEvent(cause));
    }
  }

  @Override
  protected void handlerRemoved0(ChannelHandlerContext ctx) {
    if (timeout != null) {
      timeout.cancel(false);
    }
  }
}
