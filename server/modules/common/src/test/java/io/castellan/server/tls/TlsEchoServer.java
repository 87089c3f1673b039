package io.castellan.server.tls;

import io.netty.bootstrap.Bootstrap;
import io.netty.bootstrap.ServerBootstrap;
import io.netty.channel.Channel;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelInboundHandlerAdapter;
import io.netty.channel.ChannelInitializer;
import io.netty.channel.EventLoopGroup;
import io.netty.channel.MultiThreadIoEventLoopGroup;
import io.netty.channel.group.ChannelGroup;
import io.netty.channel.group.DefaultChannelGroup;
import io.netty.channel.nio.NioIoHandler;
import io.netty.channel.socket.nio.NioServerSocketChannel;
import io.netty.channel.socket.nio.NioSocketChannel;
import io.netty.handler.ssl.ReferenceCountedOpenSslEngine;
import io.netty.handler.ssl.SslHandler;
import java.net.InetSocketAddress;
import java.security.cert.X509Certificate;
import java.util.Objects;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.TimeUnit;
import javax.net.ssl.SSLEngine;
import org.jspecify.annotations.Nullable;

/** A loopback server that echoes what it decrypts, and reports the outcome of each handshake. */
final class TlsEchoServer implements AutoCloseable {
  static final String FAILED = "failed";
  static final String ANONYMOUS = "anonymous";

  /**
   * The outcome of a handshake.
   *
   * @param engine null if the connection ended before a provider was chosen
   * @param peer the subject of the peer's certificate, {@link #ANONYMOUS} or {@link #FAILED}
   */
  record Handshake(@Nullable SSLEngine engine, String peer) {
    boolean usedBoringSsl() {
      return engine instanceof ReferenceCountedOpenSslEngine;
    }
  }

  private final EventLoopGroup loop = new MultiThreadIoEventLoopGroup(1, NioIoHandler.newFactory());
  private final BlockingQueue<Handshake> handshakes = new LinkedBlockingQueue<>();
  private final ChannelGroup clients = new DefaultChannelGroup(loop.next());
  private final int port;

  TlsEchoServer(TlsContext tls) throws InterruptedException {
    this(new ListenerTlsMode(tls, false));
  }

  TlsEchoServer(ListenerTlsMode tlsMode) throws InterruptedException {
    Channel listener =
        new ServerBootstrap()
            .group(loop)
            .channel(NioServerSocketChannel.class)
            .childHandler(
                new ChannelInitializer<Channel>() {
                  @Override
                  protected void initChannel(Channel channel) {
                    tlsMode.prepare(channel, new Reporter(channel));
                    channel.pipeline().addLast(new EchoHandler());
                  }
                })
            .bind("127.0.0.1", 0)
            .sync()
            .channel();
    port = ((InetSocketAddress) listener.localAddress()).getPort();
  }

  int port() {
    return port;
  }

  /** Waits for the server's side of the next handshake. */
  Handshake nextHandshake() throws InterruptedException {
    return Objects.requireNonNull(handshakes.poll(30, TimeUnit.SECONDS), "no handshake");
  }

  /** Connects as one server does to another, and returns the client's side of the handshake. */
  Handshake connectFrom(TlsContext client, String host) throws Exception {
    CompletableFuture<SslHandler> added = new CompletableFuture<>();
    new Bootstrap()
        .group(loop)
        .channel(NioSocketChannel.class)
        .handler(
            new ChannelInitializer<Channel>() {
              @Override
              protected void initChannel(Channel channel) {
                clients.add(channel);
                client.connect(channel, host, port);
                added.complete(channel.pipeline().get(SslHandler.class));
              }
            })
        .connect("127.0.0.1", port)
        .sync();
    SslHandler tls = added.get();
    boolean succeeded = tls.handshakeFuture().await().isSuccess();
    loop.submit(() -> {}).sync(); // Lets the handshake's listeners finish.
    return new Handshake(
        tls.engine(), succeeded ? tls.engine().getSession().getPeerPrincipal().getName() : FAILED);
  }

  /** Closes the connections that {@link #connectFrom} has opened. */
  void disconnectClients() {
    clients.close().awaitUninterruptibly();
  }

  @Override
  public void close() {
    loop.shutdownGracefully(0, 10, TimeUnit.SECONDS).syncUninterruptibly();
  }

  private final class Reporter implements TlsHandshakeListener {
    private final Channel channel;

    Reporter(Channel channel) {
      this.channel = channel;
    }

    @Override
    public void onSuccess(@Nullable X509Certificate certificate) {
      report(certificate == null ? ANONYMOUS : certificate.getSubjectX500Principal().getName());
    }

    @Override
    public void onFailure() {
      report(FAILED);
    }

    private void report(String peer) {
      SslHandler tls = channel.pipeline().get(SslHandler.class);
      handshakes.add(new Handshake(tls == null ? null : tls.engine(), peer));
    }
  }

  private static final class EchoHandler extends ChannelInboundHandlerAdapter {
    @Override
    public void channelRead(ChannelHandlerContext context, Object bytes) {
      context.writeAndFlush(bytes);
    }

    /** Closes the connection, as the servers' own handlers do. */
    @Override
    public void exceptionCaught(ChannelHandlerContext context, Throwable cause) {
      context.close();
    }
  }
}
