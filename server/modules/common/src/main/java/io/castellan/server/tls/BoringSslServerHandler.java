package io.castellan.server.tls;

import io.castellan.server.net.BlockingTaskThreadPools;
import io.netty.buffer.ByteBuf;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelPromise;
import io.netty.handler.ssl.SslHandler;
import javax.net.ssl.SSLEngine;

/** An SslHandler that encrypts large writes without copying them first. */
final class BoringSslServerHandler extends SslHandler {
  private static final int RECORD_BYTES = 16 * 1024;

  /** A write of this size is encrypted into one buffer, not into a buffer per record. */
  private static final int LARGE_WRITE_BYTES = 4 * RECORD_BYTES;

  /** Creates a handler that releases the engine when it is removed from the pipeline. */
  BoringSslServerHandler(SSLEngine engine) {
    super(engine, BlockingTaskThreadPools.cpu());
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
}
