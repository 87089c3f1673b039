package io.castellan.server.net;

import io.netty.channel.Channel;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelOutboundHandlerAdapter;
import io.netty.channel.ChannelPromise;
import io.netty.channel.FileRegion;
import io.netty.channel.epoll.EpollSocketChannel;

/**
 * Has an answer that is partly in files leave in full packets. Owned by its connection's event
 * loop.
 *
 * <p>Buffers and regions of files take a system call each, and with {@code TCP_NODELAY} each call
 * ends in a packet of its own, for which the peer wakes: two for every partition of a fetch,
 * however little it has. So the socket is corked ({@code TCP_CORK}, tcp(7)) for the time of such a
 * flush, and never beyond. What is left then follows uncorked: what the socket could not take, and
 * what comes after the sixteen calls that Netty makes for one connection before it turns to others.
 */
public final class Cork extends ChannelOutboundHandlerAdapter {
  private final EpollSocketChannel channel;
  private boolean hasRegion;

  private Cork(EpollSocketChannel channel) {
    this.channel = channel;
  }

  /** Puts one next to the socket, if its transport can cork. */
  public static void fit(Channel channel) {
    if (channel instanceof EpollSocketChannel socket) {
      channel.pipeline().addFirst(new Cork(socket));
    }
  }

  @Override
  public void write(ChannelHandlerContext ctx, Object message, ChannelPromise promise) {
    hasRegion |= message instanceof FileRegion;
    ctx.write(message, promise);
  }

  @Override
  public void flush(ChannelHandlerContext ctx) {
    boolean corks = hasRegion;
    hasRegion = false;
    if (corks) {
      cork(true);
    }
    ctx.flush();
    if (corks) {
      cork(false);
    }
  }

  private void cork(boolean corked) {
    if (channel.isOpen()) { // a flush that fails closes it
      channel.config().setTcpCork(corked);
    }
  }
}
