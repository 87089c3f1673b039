package io.castellan.server.zk;

import io.castellan.server.config.ServerLine;
import io.castellan.server.net.InProcessListener;
import io.castellan.server.net.InboundBackpressureHandler;
import io.castellan.server.net.MultiplexedZooKeeperPort;
import io.castellan.server.net.NettyTransport;
import io.castellan.server.net.RequestBoundaryFinder;
import io.castellan.server.net.ServerSocketListener;
import io.castellan.server.tls.ListenerTlsMode;
import io.castellan.zk.protocol.net.ZkFrameDecoder;
import io.netty.channel.Channel;
import io.netty.channel.ChannelHandler;
import io.netty.channel.ChannelInitializer;
import io.netty.channel.EventLoopGroup;
import io.netty.channel.local.LocalAddress;
import io.netty.handler.ssl.SslHandler;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/**
 * Accepts ZooKeeper client connections on the plaintext port, the TLS port or both, and on Netty's
 * local transport, over which a broker in the same process speaks the same protocol without a
 * socket.
 *
 * <p>The ports are bound before the data directories are opened. If another server still holds a
 * port, and so may still be writing to those directories, startup fails with only a bind error.
 * Until {@link #serve} is called, new connections are closed immediately, as in Apache ZooKeeper,
 * so that clients try another server.
 */
final class ZkClientPortListener implements AutoCloseable {
  /**
   * The number of requests passed to the decoder between two checks of whether to pause reading. A
   * check after every request is unnecessary, because decoding a request only adds it to a queue.
   */
  private static final int REQUESTS_PER_CHUNK = 32;

  private final int maxFrameBytes;
  private @Nullable ReconfigurableClientPort plain;
  private @Nullable ServerSocketListener secure;
  private @Nullable InProcessListener local;
  private volatile @Nullable ZkConnectionSharedState serverContext;

  private ZkClientPortListener(int maxFrameBytes) {
    this.maxFrameBytes = maxFrameBytes;
  }

  /**
   * Binds the client ports.
   *
   * @throws IOException if a port cannot be bound; the message includes the address
   */
  static ZkClientPortListener bind(
      NettyTransport transport,
      ZkClientPortConfig ports,
      ServerSocketListener.SocketOptions socketOptions,
      int maxFrameBytes)
      throws IOException {
    ZkClientPortListener listener = new ZkClientPortListener(maxFrameBytes);
    try {
      if (ports.plain() != null) {
        listener.plain =
            new ReconfigurableClientPort(
                transport,
                ports.plain(),
                socketOptions,
                listener.channelInitializer(ports.plainTls()));
      }
      if (ports.secure() != null) {
        listener.secure =
            ServerSocketListener.bind(
                transport,
                ports.secure(),
                socketOptions,
                listener.channelInitializer(ports.secureTls()));
      }
      listener.local = InProcessListener.bind("zookeeper", listener.channelInitializer(null));
      return listener;
    } catch (IOException | RuntimeException e) {
      listener.close();
      throw e;
    }
  }

  /**
   * Creates a listener that binds no TCP port itself. It accepts clients through a port that is
   * shared with other protocols, and from within this process.
   */
  static ZkClientPortListener acceptFrom(MultiplexedZooKeeperPort port, int maxFrameBytes)
      throws IOException {
    ZkClientPortListener listener = new ZkClientPortListener(maxFrameBytes);
    listener.local = InProcessListener.bind("zookeeper", listener.channelInitializer(null));
    port.serve(MultiplexedZooKeeperPort.Protocol.CLIENT, listener.channelInitializer(null));
    return listener;
  }

  /** Starts serving new client connections. Until this is called, they are closed immediately. */
  void serve(ZkConnectionSharedState context) {
    serverContext = context;
  }

  private ChannelHandler channelInitializer(@Nullable ListenerTlsMode tls) {
    return new ChannelInitializer<Channel>() {
      @Override
      protected void initChannel(Channel channel) {
        ZkConnectionSharedState serverContext = ZkClientPortListener.this.serverContext;
        if (serverContext == null) {
          channel.close();
          return;
        }
        InboundBackpressureHandler gate =
            new InboundBackpressureHandler(
                channel, RequestBoundaryFinder.lengthPrefixed(REQUESTS_PER_CHUNK));
        gate.countIncompleteRequest();
        ZkConnection connection = new ZkConnection(channel, gate, serverContext);
        if (tls != null) {
          tls.prepare(channel, connection);
        }
        // The connection may use TLS even without a TLS config here, because a port shared with
        // other protocols adds its own SslHandler.
        gate.install(tls != null || channel.pipeline().get(SslHandler.class) != null);
        channel
            .pipeline()
            .addLast(ZkFrameDecoder.forServer(maxFrameBytes))
            .addLast(new ZkFrameWriter(serverContext.metrics()))
            .addLast(connection);
      }
    };
  }

  /**
   * Moves the plaintext client port after a reconfiguration.
   *
   * @param client the client address in the new configuration, or null if only zoo.cfg specifies it
   */
  void rebind(ServerLine.@Nullable Client client) {
    if (plain != null && client != null) {
      plain.rebind(ZkClientPortConfig.address(client.host(), client.port()));
    }
  }

  /**
   * Returns the address of the plaintext port, or of the TLS port if there is no plaintext port.
   */
  InetSocketAddress address() {
    InetSocketAddress clientAddress = plain == null ? secureAddress() : plain.address();
    if (clientAddress == null) {
      throw new IllegalStateException("No ZooKeeper client port is bound");
    }
    return clientAddress;
  }

  @Nullable InetSocketAddress secureAddress() {
    return secure == null ? null : secure.address();
  }

  LocalAddress localAddress() {
    return local().address();
  }

  EventLoopGroup localEventLoops() {
    return local().eventLoops();
  }

  private InProcessListener local() {
    return Objects.requireNonNull(local, "The local ZooKeeper listener is not bound");
  }

  @Override
  public void close() {
    if (plain != null) {
      plain.close();
    }
    if (secure != null) {
      secure.close();
    }
    if (local != null) {
      local.close();
    }
  }
}
