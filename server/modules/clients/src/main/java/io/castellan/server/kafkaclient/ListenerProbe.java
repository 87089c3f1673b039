package io.castellan.server.kafkaclient;

import io.castellan.kafka.protocol.message.SaslHandshake;
import io.castellan.kafka.protocol.schema.Codecs;
import io.castellan.server.config.HostPort;
import io.castellan.server.net.ChannelSecurityInitializer;
import io.castellan.server.net.NettyTransport;
import io.castellan.server.tls.TlsContext;
import io.netty.bootstrap.Bootstrap;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.Unpooled;
import io.netty.channel.Channel;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelInboundHandlerAdapter;
import io.netty.channel.ChannelInitializer;
import io.netty.channel.SimpleChannelInboundHandler;
import io.netty.handler.ssl.SslHandshakeCompletionEvent;
import java.net.InetSocketAddress;
import java.nio.charset.StandardCharsets;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import org.jspecify.annotations.Nullable;

/**
 * Asks a port what it speaks, on connections of its own that carry no password. Its calls block.
 */
final class ListenerProbe {
  private static final int TIMEOUT_MS = 5_000;
  private static final BrokerClientConfig CLIENT =
      new BrokerClientConfig("castellan-probe", TIMEOUT_MS, 2 * TIMEOUT_MS, 1 << 20);

  private final NettyTransport transport;
  private final @Nullable TlsContext tls;
  private final HostPort address;
  private boolean timedOut;
  private volatile boolean connected;
  private volatile boolean encrypted;
  private volatile @Nullable Throwable tlsFailure;

  ListenerProbe(NettyTransport transport, @Nullable TlsContext tls, HostPort address) {
    this.transport = transport;
    this.tls = tls;
    this.address = address;
  }

  /**
   * Proposes a SASL mechanism. A broker answers with its mechanisms, or with ILLEGAL_SASL_STATE if
   * the listener has no SASL. Returns null if no broker answers.
   */
  SaslHandshake.@Nullable Response handshake() throws InterruptedException {
    var security =
        new ChannelSecurityInitializer() {
          @Override
          public void onAccepted(Channel channel) {}

          @Override
          public void onConnecting(Channel channel, InetSocketAddress peer) {
            observe(channel);
          }
        };
    try (var client =
        new BrokerClient(
            transport.eventLoops().next(),
            transport.withSecurity(security),
            Codecs.interpreted(),
            () -> address,
            CLIENT)) {
      return await(
          client.send(
              KafkaCall.of(
                  new SaslHandshake.Request("SCRAM-SHA-512"), SaslHandshake.Response.class)));
    }
  }

  /** Sends a text, and returns the start of the answer, or an empty string. */
  String ask(String text) throws InterruptedException {
    CompletableFuture<String> answer = new CompletableFuture<>();
    var reader =
        new SimpleChannelInboundHandler<ByteBuf>() {
          @Override
          public void channelActive(ChannelHandlerContext ctx) {
            ctx.writeAndFlush(Unpooled.copiedBuffer(text, StandardCharsets.US_ASCII));
          }

          @Override
          protected void channelRead0(ChannelHandlerContext ctx, ByteBuf bytes) {
            answer.complete(bytes.toString(StandardCharsets.US_ASCII));
          }

          @Override
          public void exceptionCaught(ChannelHandlerContext ctx, Throwable cause) {
            answer.complete("");
          }

          @Override
          public void channelUnregistered(ChannelHandlerContext ctx) {
            answer.complete("");
          }
        };
    Channel channel =
        new Bootstrap()
            .group(transport.eventLoops())
            .channel(transport.clientChannel())
            .handler(
                new ChannelInitializer<Channel>() {
                  @Override
                  protected void initChannel(Channel opened) {
                    observe(opened);
                    opened.pipeline().addLast(reader);
                  }
                })
            .connect(new InetSocketAddress(address.host(), address.port()))
            .channel();
    try {
      return Objects.requireNonNullElse(await(answer), "");
    } finally {
      channel.close();
    }
  }

  boolean hasTimedOut() {
    return timedOut;
  }

  boolean hasConnected() {
    return connected;
  }

  /**
   * Returns whether this side has completed a TLS handshake. In TLS 1.3 the server may still
   * refuse.
   */
  boolean hasEncrypted() {
    return encrypted;
  }

  /** Returns the outermost cause of this type of the first failure of TLS, or null. */
  @Nullable Throwable tlsFailure(Class<? extends Throwable> type) {
    Throwable cause = tlsFailure;
    while (cause != null && !type.isInstance(cause)) {
      cause = cause.getCause();
    }
    return cause;
  }

  private void observe(Channel channel) {
    if (tls != null) {
      channel.pipeline().addLast(tls.newClientHandler(address.host(), address.port()));
    }
    channel
        .pipeline()
        .addLast(
            new ChannelInboundHandlerAdapter() {
              @Override
              public void channelActive(ChannelHandlerContext ctx) {
                connected = true;
                ctx.fireChannelActive();
              }

              @Override
              public void userEventTriggered(ChannelHandlerContext ctx, Object event) {
                if (event instanceof SslHandshakeCompletionEvent handshake
                    && handshake.isSuccess()) {
                  encrypted = true;
                }
              }

              @Override
              public void exceptionCaught(ChannelHandlerContext ctx, Throwable cause) {
                if (tlsFailure == null) {
                  tlsFailure = cause;
                }
                ctx.fireExceptionCaught(cause);
              }
            });
  }

  private <T> @Nullable T await(CompletableFuture<T> result) throws InterruptedException {
    try {
      return result.get(TIMEOUT_MS, TimeUnit.MILLISECONDS);
    } catch (ExecutionException | TimeoutException e) {
      timedOut |= e instanceof TimeoutException;
      return null;
    }
  }
}
