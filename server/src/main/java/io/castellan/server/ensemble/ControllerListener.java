package io.castellan.server.ensemble;

import io.castellan.kafka.protocol.schema.Codecs;
import io.castellan.server.auth.Principal;
import io.castellan.server.config.AuthorizerSettings;
import io.castellan.server.config.Endpoint;
import io.castellan.server.kafka.network.ControllerAuthHandler;
import io.castellan.server.kafka.network.ListenerAuthConfig;
import io.castellan.server.net.ConnectionAcceptThrottle;
import io.castellan.server.net.NettyTransport;
import io.castellan.server.net.ServerSocketListener;
import io.netty.buffer.ByteBuf;
import io.netty.channel.Channel;
import io.netty.channel.ChannelFutureListener;
import io.netty.channel.ChannelHandler;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelInitializer;
import io.netty.channel.SimpleChannelInboundHandler;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Accepts connections on the controller listeners. Each peer must be authenticated, be authorized
 * and belong to this cluster. Its connection is then passed to the handler of the protocol that it
 * requested. Thread-safe.
 */
public final class ControllerListener {
  private static final Logger log = LoggerFactory.getLogger(ControllerListener.class);
  private static final int HELLO_TIMEOUT_MS = 30_000;

  private final Supplier<EnsembleIdentity> identity;
  private final @Nullable AuthorizerSettings authorizer;
  private final Codecs codecs;
  private final Map<String, ChannelHandler> services = new ConcurrentHashMap<>();

  /**
   * Creates the controller listener without binding a port.
   *
   * @param authorizer the authorizer config, or null if every authenticated principal is allowed
   */
  ControllerListener(
      Supplier<EnsembleIdentity> identity, @Nullable AuthorizerSettings authorizer, Codecs codecs) {
    this.identity = identity;
    this.authorizer = authorizer;
    this.codecs = codecs;
  }

  /**
   * Registers the channel initializer for connections that request the given service in their
   * handshake.
   */
  void serve(String service, ChannelHandler initializer) {
    services.put(service, initializer);
  }

  /** Binds a port, which accepts nothing until {@link ServerSocketListener#accept} is called. */
  ServerSocketListener bind(NettyTransport transport, Endpoint endpoint, ListenerAuthConfig auth)
      throws IOException {
    return bind(
        transport,
        endpoint,
        new ChannelInitializer<>() {
          @Override
          protected void initChannel(Channel channel) {
            ControllerAuthHandler authentication =
                ControllerAuthHandler.install(channel, endpoint.name(), auth, codecs);
            channel.pipeline().addLast(new HelloHandler(authentication));
          }
        });
  }

  public static ServerSocketListener bind(
      NettyTransport transport, Endpoint endpoint, ChannelInitializer<Channel> initializer)
      throws IOException {
    return ServerSocketListener.bindPaused(
        transport,
        endpoint.host().isEmpty()
            ? new InetSocketAddress(endpoint.port())
            : new InetSocketAddress(endpoint.host(), endpoint.port()),
        ServerSocketListener.SocketOptions.DEFAULT,
        ConnectionAcceptThrottle.QUORUM,
        initializer);
  }

  private @Nullable String rejection(
      @Nullable Principal principal, ControllerHandshakeRequest hello) {
    if (principal == null) {
      return "the node has not authenticated. Configure the controller listener's security protocol"
          + " and credentials in the same way on all nodes";
    }
    // Only super users may connect, because a ZooKeeper session can rewrite all metadata, including
    // the ACLs.
    if (authorizer != null && !authorizer.superUsers().contains(principal.toString())) {
      return principal + " is not authorized. Add it to super.users on the controllers";
    }
    if (!services.containsKey(hello.service())) {
      return "the node expects a quorum of several voters. Use the same controller.quorum.voters on"
          + " all nodes";
    }
    return identity.get().conflictWith(hello.identity());
  }

  /** Reads the {@link ControllerHandshakeRequest}. Owned by the connection's event loop. */
  private final class HelloHandler extends SimpleChannelInboundHandler<ByteBuf> {
    private final ControllerAuthHandler authentication;
    private @Nullable Future<?> timeout;
    private boolean rejected;

    HelloHandler(ControllerAuthHandler authentication) {
      this.authentication = authentication;
    }

    @Override
    public void handlerAdded(ChannelHandlerContext context) {
      timeout = closeAfter(context.channel(), HELLO_TIMEOUT_MS);
    }

    @Override
    public void handlerRemoved(ChannelHandlerContext context) {
      if (timeout != null) {
        timeout.cancel(false);
      }
    }

    @Override
    protected void channelRead0(ChannelHandlerContext context, ByteBuf frame) {
      if (rejected) {
        return;
      }
      ControllerHandshakeRequest hello = ControllerHandshakeRequest.read(frame);
      if (hello == null) {
        closeForeign(context);
        return;
      }
      String rejection = rejection(authentication.principal(), hello);
      if (rejection == null) {
        accept(context, hello);
        return;
      }
      rejected = true;
      log.error(
          "Rejected a connection from another node to the controller listener: {} peer={}",
          rejection,
          context.channel().remoteAddress());
      context
          .writeAndFlush(ControllerHandshakeRequest.frame(context.alloc(), rejection))
          .addListener(ChannelFutureListener.CLOSE);
    }

    private void accept(ChannelHandlerContext context, ControllerHandshakeRequest hello) {
      Channel channel = context.channel();
      long lifetimeMs = authentication.sessionLifetimeMs();
      if (lifetimeMs > 0) {
        // Close the connection when its SASL session expires. ZooKeeper's protocols cannot carry a
        // re-authentication, so the peer must reconnect.
        Future<?> expiry = closeAfter(channel, lifetimeMs);
        channel.closeFuture().addListener(closed -> expiry.cancel(false));
      }
      context.writeAndFlush(
          ControllerHandshakeRequest.frame(context.alloc(), ControllerHandshakeRequest.ACCEPTED));
      authentication.uninstall(context.pipeline());
      context.pipeline().addLast(services.get(hello.service()));
      // Fire channelActive again, because the handlers that were just added missed the original
      // event.
      context.fireChannelActive();
      context.pipeline().remove(this);
    }

    private void closeForeign(ChannelHandlerContext context) {
      rejected = true;
      log.warn(
          "Closing a connection to the controller listener that is not from a Castellan node with"
              + " the same security protocol. Kafka clients and tools must use a broker's listener"
              + " (--bootstrap-server) peer={}",
          context.channel().remoteAddress());
      context.close();
    }

    @Override
    public void exceptionCaught(ChannelHandlerContext context, Throwable cause) {
      if (rejected || cause instanceof IOException) {
        context.close();
      } else {
        log.debug("Malformed input on the controller listener", cause);
        closeForeign(context);
      }
    }
  }

  public static Future<?> closeAfter(Channel channel, long delayMs) {
    Runnable close = channel::close;
    return channel.eventLoop().schedule(close, delayMs, TimeUnit.MILLISECONDS);
  }
}
