package io.castellan.server.net;

import io.netty.channel.ChannelHandler;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.util.List;
import java.util.Map;
import java.util.Queue;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ConcurrentLinkedQueue;

/**
 * Listens on a ZooKeeper quorum or election port, possibly on several addresses. It can be rebound
 * to other addresses while open connections stay up. Only one thread at a time may rebind it. That
 * thread must not be an event loop, because rebinding blocks on DNS lookups and on the bind. Any
 * thread may close it.
 */
public final class PeerPortListener implements AutoCloseable {
  private final NettyTransport transport;
  private final ChannelHandler initializer;
  private final Map<InetSocketAddress, ServerSocketListener> listening = new ConcurrentHashMap<>();

  /** Listeners that have stopped listening but may still have connections. */
  private final Queue<ServerSocketListener> retired = new ConcurrentLinkedQueue<>();

  private volatile boolean closed;

  /**
   * Creates a listener for a quorum or election port, without binding it yet.
   *
   * @param initializer builds each connection's pipeline
   */
  public PeerPortListener(NettyTransport transport, ChannelHandler initializer) {
    this.transport = transport;
    this.initializer = initializer;
  }

  /**
   * Binds exactly the given addresses and stops listening on all others.
   *
   * @param addresses the addresses; unresolved ones are resolved when they are bound
   * @throws IOException if an address cannot be bound; the others are still bound, and the next
   *     call retries it
   */
  public void rebind(Set<InetSocketAddress> addresses) throws IOException {
    for (InetSocketAddress bindAddress : List.copyOf(listening.keySet())) {
      ServerSocketListener listener =
          addresses.contains(bindAddress) ? null : listening.remove(bindAddress);
      if (listener != null) {
        // Unbind the old address first, because the new address may use the same port.
        listener.stopListening();
        retired.add(listener);
      }
    }
    IOException failure = null;
    for (InetSocketAddress bindAddress : addresses) {
      try {
        open(bindAddress);
      } catch (IOException e) {
        failure = e;
      }
    }
    if (failure != null) {
      throw failure;
    }
  }

  /**
   * Makes this listener also accept connections from a port that several ZooKeeper protocols share.
   * It receives only the connections that use the given protocol.
   */
  public void acceptFrom(
      MultiplexedZooKeeperPort port, MultiplexedZooKeeperPort.Protocol protocol) {
    port.serve(protocol, initializer);
  }

  private void open(InetSocketAddress bindAddress) throws IOException {
    if (closed || listening.containsKey(bindAddress)) {
      return;
    }
    InetSocketAddress address =
        bindAddress.isUnresolved()
            ? new InetSocketAddress(
                InetAddress.getByName(bindAddress.getHostString()), bindAddress.getPort())
            : bindAddress;
    ServerSocketListener listener =
        ServerSocketListener.bindPaused(
            transport,
            address,
            ServerSocketListener.SocketOptions.DEFAULT,
            ConnectionAcceptThrottle.QUORUM,
            initializer);
    listening.put(bindAddress, listener);
    listener.accept();
    if (closed) {
      // Another thread called close() during the bind and may have missed the new socket, so close
      // again.
      close();
    }
  }

  @Override
  public void close() {
    closed = true;
    listening.values().forEach(ServerSocketListener::close);
    retired.forEach(ServerSocketListener::close);
  }
}
