package io.castellan.server.tls;

import io.netty.buffer.ByteBuf;
import io.netty.channel.ChannelHandlerContext;
import io.netty.handler.codec.ByteToMessageDecoder;
import java.util.List;

/**
 * Detects from a connection's first byte whether it uses TLS, then removes itself from the
 * pipeline. A TLS handshake starts with the byte 22. Plaintext protocols on these ports start with
 * a length or a server id, which would have to be in the hundreds of millions to begin with that
 * byte.
 */
final class PortUnificationHandler extends ByteToMessageDecoder {
  private static final int HANDSHAKE = 22;

  private final TlsContext tls;
  private final TlsHandshakeListener handshake;
  private final Runnable onPlain;

  PortUnificationHandler(TlsContext tls, TlsHandshakeListener handshake, Runnable onPlain) {
    this.tls = tls;
    this.handshake = handshake;
    this.onPlain = onPlain;
  }

  @Override
  protected void decode(ChannelHandlerContext context, ByteBuf in, List<Object> out) {
    if (in.getByte(in.readerIndex()) == HANDSHAKE) {
      if (!handshake.onBegin()) {
        in.skipBytes(in.readableBytes());
        context.close();
        return;
      }
      context
          .pipeline()
          .addAfter(context.name(), "handshake-watch", new TlsHandshakeMonitor(handshake))
          .addAfter(context.name(), "tls", tls.newAcceptHandler(context.channel()));
    } else {
      onPlain.run();
    }
    // Removing this decoder passes the bytes already read to the next handler.
    context.pipeline().remove(this);
  }
}
