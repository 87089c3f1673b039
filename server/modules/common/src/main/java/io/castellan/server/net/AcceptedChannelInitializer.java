package io.castellan.server.net;

import io.netty.channel.ChannelHandler;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelInboundHandlerAdapter;
import io.netty.channel.group.ChannelGroup;

/**
 * Adds each accepted connection to its listener's channel group and installs its security handlers,
 * before the rest of the pipeline is built.
 */
@ChannelHandler.Sharable
final class AcceptedChannelInitializer extends ChannelInboundHandlerAdapter {
  private final ChannelGroup connections;
  private final ChannelSecurityInitializer security;
  private final ChannelHandler initializer;

  AcceptedChannelInitializer(
      ChannelGroup connections, ChannelSecurityInitializer security, ChannelHandler initializer) {
    this.connections = connections;
    this.security = security;
    this.initializer = initializer;
  }

  @Override
  public void channelRegistered(ChannelHandlerContext context) {
    connections.add(context.channel());
    if (!context.channel().isOpen()) {
      return; // The listener has been closed.
    }
    security.onAccepted(context.channel());
    context.pipeline().addLast(initializer);
    context.pipeline().remove(this);
    context.pipeline().fireChannelRegistered();
  }
}
