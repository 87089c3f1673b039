package io.castellan.server.zk;

import io.castellan.server.net.Listener;
import io.castellan.server.net.Transport;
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
final class ClientPort implements AutoCloseable {
  private static final Logger log = LoggerFactory.getLogger(ClientPort.class);

  private final Transport transport;
  private final Listener.Settings settings;
  private final ChannelHandler connections;

  /** Every listener bound so far. Only the last one accepts connections. */
  private final List<Listener> listeners = new CopyOnWriteArrayList<>();

  private volatile InetSocketAddress address;
  private volatile boolean closed;

  ClientPort(
      Transport transport,
      InetSocketAddress address,
      Listener.Settings settings,
      ChannelHandler connections)
      throws IOException {
    this.transport = transport;
    this.settings = settings;
    this.connections = connections;
    this.address = address;
    open(address);
  }

  private void open(InetSocketAddress where) throws IOException {
    listeners.add(Listener.bind(transport, where, settings, connections));
    if (closed) {
      close(); // close() was called while the port was being bound
    }
  }

  private Listener listening() {
    return listeners.get(listeners.size() - 1);
  }

  /** Returns the bound address, including the actual port if port 0 was configured. */
  InetSocketAddress address() {
    return listening().address();
  }

  /** Binds to the new address, or falls back to the previous address if that fails. */
  void moveTo(InetSocketAddress next) {
    InetSocketAddress before = address;
    if (next.equals(before) || next.equals(address())) {
      return;
    }
    listening().stopListening(); // unbind first: both addresses may use the same port
    try {
      open(next);
      address = next;
      log.info("Client port moved after reconfiguration address={}", address());
    } catch (IOException e) {
      log.error(
          "Failed to move the client port, rebinding to the previous address: {}", e.getMessage());
      try {
        open(before);
      } catch (IOException lost) {
        log.error(
            "Failed to rebind the client port, so it accepts no new connections; free the port and"
                + " restart the server: {}",
            lost.getMessage());
      }
    }
  }

  @Override
  public void close() {
    closed = true;
    listeners.forEach(Listener::close);
  }
}
