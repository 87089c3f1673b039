package io.castellan.server.zk;

import io.castellan.server.config.ServerLine;
import io.castellan.server.net.Framing;
import io.castellan.server.net.Listener;
import io.castellan.server.net.LocalListener;
import io.castellan.server.net.RequestGate;
import io.castellan.server.net.Transport;
import io.castellan.server.tls.TlsPort;
import io.castellan.zk.protocol.net.ZkFrameDecoder;
import io.netty.channel.Channel;
import io.netty.channel.ChannelHandler;
import io.netty.channel.ChannelInitializer;
import io.netty.channel.EventLoopGroup;
import io.netty.channel.local.LocalAddress;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/**
 * Where clients connect: a TCP port, one for TLS, or both, and Netty's local transport for the
 * broker in the same process, which then speaks the same protocol without a socket.
 *
 * <p>The ports are taken before the data directories are touched, which another server may still be
 * writing to: who has its port is told so, and nothing else. Until the server {@linkplain #serve
 * serves}, connections are closed at once, as by stock: their clients try another server.
 */
final class ZkListener implements AutoCloseable {
  /** Requests only queue up while they are decoded, so the gate need not stop after each one. */
  private static final int REQUESTS_PER_CHUNK = 32;

  private final int maxFrameBytes;
  private @Nullable ClientPort plain;
  private @Nullable Listener secure;
  private @Nullable LocalListener local;
  private volatile @Nullable ServerRooms rooms;

  private ZkListener(int maxFrameBytes) {
    this.maxFrameBytes = maxFrameBytes;
  }

  /**
   * Take the ports.
   *
   * @throws IOException when one cannot be had; its message names the address
   */
  static ZkListener bind(
      Transport transport, ClientPorts ports, Listener.Settings settings, int maxFrameBytes)
      throws IOException {
    ZkListener listener = new ZkListener(maxFrameBytes);
    try {
      if (ports.plain() != null) {
        listener.plain =
            new ClientPort(
                transport, ports.plain(), settings, listener.connections(ports.plainTls()));
      }
      if (ports.secure() != null) {
        listener.secure =
            Listener.bind(
                transport, ports.secure(), settings, listener.connections(ports.secureTls()));
      }
      listener.local = LocalListener.bind("zookeeper", listener.connections(null));
      return listener;
    } catch (IOException | RuntimeException e) {
      listener.close();
      throw e;
    }
  }

  /** Serve whoever connects from now on. */
  void serve(ServerRooms served) {
    rooms = served;
  }

  private ChannelHandler connections(@Nullable TlsPort tls) {
    return new ChannelInitializer<Channel>() {
      @Override
      protected void initChannel(Channel channel) {
        ServerRooms rooms = ZkListener.this.rooms;
        if (rooms == null) {
          channel.close();
          return;
        }
        RequestGate gate = new RequestGate(channel, Framing.lengthPrefixed(REQUESTS_PER_CHUNK));
        gate.countIncompleteRequest();
        ZkConnection connection = new ZkConnection(channel, gate, rooms);
        if (tls != null) {
          tls.prepare(channel, connection);
        }
        gate.install(tls != null);
        channel
            .pipeline()
            .addLast(ZkFrameDecoder.forServer(maxFrameBytes))
            .addLast(new ZkFrameWriter(rooms.metrics()))
            .addLast(connection);
      }
    };
  }

  /**
   * A new configuration says where clients connect without TLS.
   *
   * @param client null when it says nothing, and the file of the server does
   */
  void moveTo(ServerLine.@Nullable Client client) {
    if (plain != null && client != null) {
      plain.moveTo(ClientPorts.address(client.host(), client.port()));
    }
  }

  /** The plain port's address, or that of the port for TLS where there is no other. */
  InetSocketAddress address() {
    InetSocketAddress any = plain == null ? secureAddress() : plain.address();
    if (any == null) {
      throw new IllegalStateException("no port for clients");
    }
    return any;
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

  private LocalListener local() {
    return Objects.requireNonNull(local, "not bound");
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
