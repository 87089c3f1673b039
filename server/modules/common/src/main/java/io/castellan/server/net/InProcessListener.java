package io.castellan.server.net;

import io.netty.bootstrap.ServerBootstrap;
import io.netty.buffer.PooledByteBufAllocator;
import io.netty.channel.Channel;
import io.netty.channel.ChannelHandler;
import io.netty.channel.ChannelOption;
import io.netty.channel.EventLoopGroup;
import io.netty.channel.MultiThreadIoEventLoopGroup;
import io.netty.channel.group.ChannelGroup;
import io.netty.channel.group.DefaultChannelGroup;
import io.netty.channel.local.LocalAddress;
import io.netty.channel.local.LocalIoHandler;
import io.netty.channel.local.LocalServerChannel;
import io.netty.util.concurrent.DefaultThreadFactory;
import io.netty.util.concurrent.GlobalEventExecutor;
import java.io.IOException;
import java.util.concurrent.TimeUnit;

/**
 * A listener on Netty's local transport, which only this process can connect to. It has its own
 * event loop, because socket event loops cannot serve local channels.
 */
public final class InProcessListener implements AutoCloseable {
  private final EventLoopGroup loops;
  private final Channel channel;
  private final ChannelGroup connections;

  private InProcessListener(EventLoopGroup loops, Channel channel, ChannelGroup connections) {
    this.loops = loops;
    this.channel = channel;
    this.connections = connections;
  }

  /**
   * Listens on a new local address.
   *
   * @param name the prefix of the thread's name
   * @param initializer builds each connection's pipeline
   */
  public static InProcessListener bind(String name, ChannelHandler initializer) throws IOException {
    ChannelGroup connections = new DefaultChannelGroup(GlobalEventExecutor.INSTANCE);
    EventLoopGroup loops =
        new MultiThreadIoEventLoopGroup(
            1, new DefaultThreadFactory(name + "-local"), LocalIoHandler.newFactory());
    var bound =
        new ServerBootstrap()
            .group(loops)
            .channel(LocalServerChannel.class)
            .childOption(ChannelOption.ALLOCATOR, PooledByteBufAllocator.DEFAULT)
            .childHandler(
                new AcceptedChannelInitializer(
                    connections, ChannelSecurityInitializer.NONE, initializer))
            .bind(LocalAddress.ANY)
            .awaitUninterruptibly();
    if (!bound.isSuccess()) {
      loops.shutdownGracefully(0, 0, TimeUnit.SECONDS);
      throw new IOException(
          "Cannot listen on the in-process transport: " + bound.cause(), bound.cause());
    }
    return new InProcessListener(loops, bound.channel(), connections);
  }

  /** Returns the bound address. */
  public LocalAddress address() {
    return (LocalAddress) channel.localAddress();
  }

  /**
   * Returns the event loop that serves this listener's connections. Clients in this process may use
   * it too.
   */
  public EventLoopGroup eventLoops() {
    return loops;
  }

  /** Stops listening, closes all connections and shuts down the event loop. */
  @Override
  public void close() {
    channel.close().awaitUninterruptibly(1, TimeUnit.SECONDS);
    connections.close().awaitUninterruptibly(1, TimeUnit.SECONDS);
    loops.shutdownGracefully(0, 1, TimeUnit.SECONDS).awaitUninterruptibly(2, TimeUnit.SECONDS);
  }
}
