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
 * A port between ZooKeeper servers. It binds several addresses and can move to others while open
 * connections stay. One thread at a time moves it, never an event loop, because that waits for DNS
 * and for the bind. Any thread may close it.
 */
public final class MovingListener implements AutoCloseable {
  private final Transport transport;
  private final ChannelHandler connections;
  private final Map<InetSocketAddress, Listener> listening = new ConcurrentHashMap<>();

  /** They listen no more, and have connections perhaps. */
  private final Queue<Listener> left = new ConcurrentLinkedQueue<>();

  private volatile boolean closed;

  /**
   * One that does not listen yet.
   *
   * @param connections builds each connection's pipeline
   */
  public MovingListener(Transport transport, ChannelHandler connections) {
    this.transport = transport;
    this.connections = connections;
  }

  /**
   * Listens at these places, and nowhere else.
   *
   * @param places unresolved where a host is named: it is looked up when the port is opened
   * @throws IOException when one of them cannot be had; the others are then, and the next call
   *     tries again
   */
  public void listenAt(Set<InetSocketAddress> places) throws IOException {
    for (InetSocketAddress place : List.copyOf(listening.keySet())) {
      Listener listener = places.contains(place) ? null : listening.remove(place);
      if (listener != null) {
        listener.stopListening(); // first, since both may be the same port of another interface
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
      close(); // it was too late
    }
  }

  @Override
  public void close() {
    closed = true;
    listening.values().forEach(Listener::close);
    left.forEach(Listener::close);
  }
}
