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
 * <p>Each buffer and each file region takes one system call. With {@code TCP_NODELAY}, each call
 * sends its own packet and wakes the peer, so a fetch response would take two packets per
 * partition, however little data it has. The socket is therefore corked ({@code TCP_CORK}, tcp(7)),
 * but only during a flush that contains a file region. Data that this flush cannot write, because
 * the socket is full or Netty's limit of sixteen writes in a row is reached, is sent uncorked
 * afterwards.
 */
public final class TcpCorkHandler extends ChannelOutboundHandlerAdapter {
  private final EpollSocketChannel channel;
  private boolean hasRegion;

  private TcpCorkHandler(EpollSocketChannel channel) {
    this.channel = channel;
  }

  /** Adds this handler at the head of the pipeline if the transport supports TCP_CORK. */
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
