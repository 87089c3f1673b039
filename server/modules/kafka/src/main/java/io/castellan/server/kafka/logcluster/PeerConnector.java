package io.castellan.server.kafka.logcluster;

import io.castellan.server.kafka.metadata.BrokerEndpoint;
import io.castellan.server.kafka.network.PeerUpgrade;
import io.castellan.server.net.Dialer;
import io.castellan.server.net.NettyTransport;
import io.netty.bootstrap.Bootstrap;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.PooledByteBufAllocator;
import io.netty.channel.Channel;
import io.netty.channel.ChannelHandler.Sharable;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelInboundHandlerAdapter;
import io.netty.channel.ChannelInitializer;
import io.netty.channel.ChannelOption;
import io.netty.util.concurrent.Future;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;

/** The connecting side of a {@link PeerUpgrade}. It leaves the pipeline once that is accepted. */
@Sharable // Of the channels that are tried, only one becomes active.
final class PeerConnector extends ChannelInboundHandlerAdapter {
  private final CompletableFuture<Channel> result = new CompletableFuture<>();
  private final BrokerEndpoint endpoint;
  private final Consumer<Channel> initializer;

  private PeerConnector(BrokerEndpoint endpoint, Consumer<Channel> initializer) {
    this.endpoint = endpoint;
    this.initializer = initializer;
  }

  static CompletableFuture<Channel> connect(
      NettyTransport transport,
      BrokerEndpoint endpoint,
      int timeoutMs,
      Consumer<Channel> initializer) {
    PeerConnector connector = new PeerConnector(endpoint, initializer);
    InetSocketAddress address =
        InetSocketAddress.createUnresolved(endpoint.host(), endpoint.port());
    Bootstrap bootstrap =
        new Bootstrap()
            .group(transport.eventLoops())
            .channel(transport.clientChannel())
            .option(ChannelOption.CONNECT_TIMEOUT_MILLIS, timeoutMs)
            .option(ChannelOption.ALLOCATOR, PooledByteBufAllocator.DEFAULT)
            .option(ChannelOption.TCP_NODELAY, true)
            .handler(
                new ChannelInitializer<Channel>() {
                  @Override
                  protected void initChannel(Channel channel) {
                    transport.security().onConnecting(channel, address);
                    channel.pipeline().addLast(connector);
                  }
                });
    new Dialer()
        .connect(bootstrap, address)
        .addListener((Future<Channel> connected) -> {
          if (connected.isSuccess()) {
            connector.failAfter(connected.getNow(), timeoutMs);
            connected.getNow().writeAndFlush(PeerUpgrade.request());
          } else {
            connector.fail(String.valueOf(connected.cause().getMessage()));
          }
        });
    return connector.result;
  }

  private void failAfter(Channel channel, int timeoutMs) {
    Future<?> timer =
        channel
            .eventLoop()
            .schedule(
                () -> fail(channel, "no response for " + timeoutMs + " ms"),
                timeoutMs,
                TimeUnit.MILLISECONDS);
    var _ = result.whenComplete((connected, failure) -> timer.cancel(false));
  }

  @Override
  public void channelRead(ChannelHandlerContext ctx, Object message) {
    ByteBuf input = (ByteBuf) message;
    if (!input.isReadable()) {
      input.release();
      return;
    }
    if (result.isDone() || input.readByte() != PeerUpgrade.ACCEPTED) {
      input.release();
      fail(ctx.channel(), "unexpected response");
      return;
    }
    initializer.accept(ctx.channel());
    if (!result.complete(ctx.channel())) {
      ctx.close();
    }
    if (input.isReadable()) {
      ctx.fireChannelRead(input);
    } else {
      input.release();
    }
    ctx.pipeline().remove(this);
  }

  @Override
  public void channelInactive(ChannelHandlerContext ctx) {
    fail(ctx.channel(), "it closed the connection. It runs no AMQP server, or its log says why");
  }

  @Override
  public void exceptionCaught(ChannelHandlerContext ctx, Throwable cause) {
    fail(ctx.channel(), String.valueOf(cause.getMessage()));
  }

  private void fail(Channel channel, String reason) {
    fail(reason);
    channel.close();
  }

  private void fail(String reason) {
    result.completeExceptionally(
        new IOException(
            "Cannot open a peer connection to the broker at %s:%d: %s"
                .formatted(endpoint.host(), endpoint.port(), reason)));
  }
}
