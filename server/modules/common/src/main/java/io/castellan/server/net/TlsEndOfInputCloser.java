package io.castellan.server.net;

import io.netty.channel.Channel;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelInboundHandlerAdapter;
import io.netty.channel.socket.ChannelInputShutdownEvent;
import io.netty.channel.socket.SocketChannel;

/**
 * Closes an incoming TLS connection when the peer disconnects, but only after the peer's last bytes
 * have been decrypted. Owned by the connection's event loop.
 *
 * <p>A TLS 1.3 client finishes its handshake first. It can send a message and disconnect while the
 * server is still verifying its certificate on another thread. By default, Netty would then close
 * the channel and discard that message.
 */
public final class TlsEndOfInputCloser extends ChannelInboundHandlerAdapter {
  private TlsEndOfInputCloser() {}

  /** Adds the handlers to a pipeline that so far has only its TLS handlers. */
  public static void install(Channel channel) {
    if (channel instanceof SocketChannel socket) {
      socket.config().setAllowHalfClosure(true);
      channel.pipeline().addFirst(new TlsHalfCloseHandler(null)).addLast(new TlsEndOfInputCloser());
    }
  }

  @Override
  public void userEventTriggered(ChannelHandlerContext ctx, Object event) {
    // ChannelInputShutdownEvent arrives here only for plaintext on a port that accepts both.
    if (event == ConnectionHalfCloseEvent.CLOSED || event instanceof ChannelInputShutdownEvent) {
      ctx.close();
    } else {
      ctx.fireUserEventTriggered(event);
    }
  }
}
