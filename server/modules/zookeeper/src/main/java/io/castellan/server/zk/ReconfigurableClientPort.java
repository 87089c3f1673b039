package io.castellan.server.zk;

import io.castellan.server.net.NettyTransport;
import io.castellan.server.net.ServerSocketListener;
import io.netty.channel.ChannelHandler;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * A client port that a dynamic reconfiguration can move to another address without dropping
 * established connections. The admin lane rebinds it; the thread that starts the server opens and
 * closes it.
 */
final class ReconfigurableClientPort implements AutoCloseable {
  private static final Logger log = LoggerFactory.getLogger(ReconfigurableClientPort.class);

  private final NettyTransport transport;
  private final ServerSocketListener.SocketOptions socketOptions;
  private final ChannelHandler channelInitializer;

  /** Every listener bound so far. Only the last one accepts connections. */
  private final List<ServerSocketListener> listeners = new CopyOnWriteArrayList<>();

  private volatile InetSocketAddress address;
  private volatile boolean closed;

  ReconfigurableClientPort(
      NettyTransport transport,
      InetSocketAddress address,
      ServerSocketListener.SocketOptions socketOptions,
      ChannelHandler channelInitializer)
      throws IOException {
    this.transport = transport;
    this.socketOptions = socketOptions;
    this.channelInitializer = channelInitializer;
    this.address = address;
    open(address);
  }

  private void open(InetSocketAddress bindAddress) throws IOException {
    listeners.add(
        ServerSocketListener.bind(transport, bindAddress, socketOptions, channelInitializer));
    if (closed) {
      // Another thread called close() while the port was being bound, so close the new listener
      // too.
      close();
    }
  }

  private ServerSocketListener currentListener() {
    return listeners.get(listeners.size() - 1);
  }

  /** Returns the bound address, including the actual port if port 0 was configured. */
  InetSocketAddress address() {
    return currentListener().address();
  }

  /**
   * Moves the client port to a new address. If that address cannot be bound, the previous address
   * is bound again.
   */
  void rebind(InetSocketAddress newAddress) {
    InetSocketAddress previousAddress = address;
    if (newAddress.equals(previousAddress) || newAddress.equals(address())) {
      return;
    }
    // Unbind the old address first, because the new address may use the same port.
    currentListener().stopListening();
    try {
      open(newAddress);
      address = newAddress;
      log.info(
          "ZooKeeper now listens for clients on a new address after a reconfig address={}",
          address());
    } catch (IOException e) {
      log.error(
          "Failed to bind the new ZooKeeper client address after a reconfig; returning to the"
              + " previous address: {}",
          e.getMessage());
      try {
        open(previousAddress);
      } catch (IOException rebindFailure) {
        log.error(
            "Failed to rebind the ZooKeeper client port after a reconfig, so clients cannot"
                + " connect; free the port and restart the server: {}",
            rebindFailure.getMessage());
      }
    }
  }

  @Override
  public void close() {
    closed = true;
    listeners.forEach(ServerSocketListener::close);
  }
}
