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
 * A quorum or election port. It binds several addresses and can be rebound to others while open
 * connections stay up. Only one thread at a time may rebind it, and never an event loop, because
 * rebinding blocks on DNS and the bind. Any thread may close it.
 */
public final class MovingListener implements AutoCloseable {
  private final Transport transport;
  private final ChannelHandler connections;
  private final Map<InetSocketAddress, Listener> listening = new ConcurrentHashMap<>();

  /** Listeners that have stopped listening but may still have connections. */
  private final Queue<Listener> left = new ConcurrentLinkedQueue<>();

  private volatile boolean closed;

  /**
   * Creates a listener that is not bound yet.
   *
   * @param connections builds each connection's pipeline
   */
  public MovingListener(Transport transport, ChannelHandler connections) {
    this.transport = transport;
    this.connections = connections;
  }

  /**
   * Binds exactly the given addresses and stops listening on all others.
   *
   * @param places the addresses; unresolved ones are resolved when they are bound
   * @throws IOException if an address cannot be bound; the others are still bound, and the next
   *     call retries it
   */
  public void listenAt(Set<InetSocketAddress> places) throws IOException {
    for (InetSocketAddress place : List.copyOf(listening.keySet())) {
      Listener listener = places.contains(place) ? null : listening.remove(place);
      if (listener != null) {
        // unbind first, because the new address may use the same port
        listener.stopListening();
        left.add(listener);
      }
    }
    IOException missing = null;
    for (InetSocketAddress place : places) {
      try {
        open(place);
      } catch (IOException e) {
        missing = e;
      }
    }
    if (missing != null) {
      throw missing;
    }
  }

  private void open(InetSocketAddress place) throws IOException {
    if (closed || listening.containsKey(place)) {
      return;
    }
    InetSocketAddress address =
        place.isUnresolved()
            ? new InetSocketAddress(InetAddress.getByName(place.getHostString()), place.getPort())
            : place;
    Listener listener =
        Listener.bindWaiting(
            transport, address, Listener.Settings.DEFAULT, AcceptGate.QUORUM, connections);
    listening.put(place, listener);
    listener.accept();
    if (closed) {
      close(); // closed concurrently
    }
  }

  @Override
  public void close() {
    closed = true;
    listening.values().forEach(Listener::close);
    left.forEach(Listener::close);
  }
}
