package io.castellan.server.net;

import io.netty.channel.Channel;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelOutboundHandlerAdapter;
import io.netty.channel.ChannelPromise;
import io.netty.channel.FileRegion;
import io.netty.channel.epoll.EpollSocketChannel;

/**
 * Corks the socket so that a response containing file regions is sent in full packets. Owned by the
 * connection's event loop.
 *
 * <p>Each buffer and file region takes one system call, and with {@code TCP_NODELAY} each call
 * sends its own packet and wakes the peer: two per partition of a fetch, however small. The socket
 * is therefore corked ({@code TCP_CORK}, tcp(7)) for the duration of such a flush only. Data that
 * the socket could not take, or that exceeds Netty's sixteen writes per connection and turn, is
 * sent uncorked afterwards.
 */
public final class TcpCorkHandler extends ChannelOutboundHandlerAdapter {
  private final EpollSocketChannel channel;
  private boolean hasRegion;

  private TcpCorkHandler(EpollSocketChannel channel) {
    this.channel = channel;
  }

  /** Adds the handler next to the socket if the transport supports corking. */
  public static void install(Channel channel) {
    if (channel instanceof EpollSocketChannel socket) {
      channel.pipeline().addFirst(new TcpCorkHandler(socket));
    }
  }

  @Override
  public void write(ChannelHandlerContext ctx, Object message, ChannelPromise promise) {
    hasRegion |= message instanceof FileRegion;
    ctx.write(message, promise);
  }

  @Override
  public void flush(ChannelHandlerContext ctx) {
    boolean shouldCork = hasRegion;
    hasRegion = false;
    if (shouldCork) {
      cork(true);
    }
    ctx.flush();
    if (shouldCork) {
      cork(false);
    }
  }

  private void cork(boolean corked) {
    if (channel.isOpen()) { // A failed flush may have closed the channel.
      channel.config().setTcpCork(corked);
    }
  }
}
