package io.castellan.server.amqp.peer;

import static java.util.concurrent.CompletableFuture.completedFuture;
import static java.util.concurrent.CompletableFuture.failedFuture;

import io.castellan.server.logs.LogCluster;
import java.io.IOException;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.function.BiConsumer;
import java.util.function.Consumer;

/** This node's links to the others, and the services that it offers them. Thread-safe. */
public final class PeerLinks implements AutoCloseable {
  /** Runs on an event loop or on a local caller's thread, so it must not block. */
  public interface Handler<Q, R> {
    CompletableFuture<R> handle(Link from, Q request);
  }

  record Served<Q, R>(PeerService<Q, R> service, Handler<Q, R> handler) {}

  private static final CompletableFuture<Boolean> DONE = completedFuture(true);

  private final LogCluster cluster;
  private final Map<String, Served<?, ?>> services = new ConcurrentHashMap<>();
  private final Map<Integer, RemoteLink> outgoing = new ConcurrentHashMap<>();
  private final Set<RemoteLink> links = ConcurrentHashMap.newKeySet();
  private final List<Consumer<Link>> closeListeners = new CopyOnWriteArrayList<>();
  private final Link local = new LocalLink();
  private volatile boolean closed;

  public PeerLinks(LogCluster cluster) {
    this.cluster = cluster;
  }

  public <Q, R> void serve(PeerService<Q, R> service, Handler<Q, R> handler) {
    services.put(service.name(), new Served<>(service, handler));
  }

  /** Serves a one-way service. */
  public <Q> void receive(PeerService<Q, Boolean> service, BiConsumer<Link, Q> receiver) {
    serve(
        service,
        (from, message) -> {
          receiver.accept(from, message);
          return DONE;
        });
  }

  /** Calls a listener, on any thread, for every link that closes. */
  public void onClose(Consumer<Link> listener) {
    closeListeners.add(listener);
  }

  /** Begins to accept links, once the core's services are there. */
  public void start() {
    cluster.acceptPeers(channel -> newLink().attach(channel));
  }

  /**
   * Returns the link to a node, and opens one if there is none. Order holds only within one link,
   * so a caller that depends on it keeps the link and watches for it to close.
   */
  public Link link(int brokerId) {
    if (brokerId == cluster.brokerId()) {
      return local;
    }
    RemoteLink link = outgoing.get(brokerId);
    if (link != null && link.isOpen()) {
      return link;
    }
    synchronized (outgoing) {
      link = outgoing.get(brokerId);
      if (link != null && link.isOpen()) {
        return link;
      }
      link = newLink();
      outgoing.put(brokerId, link);
    }
    RemoteLink opening = link;
    cluster
        .connectPeer(brokerId, opening::attach)
        .whenComplete((channel, failure) -> {
          if (failure != null) {
            opening.close();
          }
        });
    return link;
  }

  private RemoteLink newLink() {
    RemoteLink link = new RemoteLink(services, this::onClosed);
    links.add(link);
    // The link is listed before this check, so a concurrent close cannot miss it.
    if (closed) {
      link.close();
    }
    return link;
  }

  private void onClosed(RemoteLink link) {
    links.remove(link);
    closeListeners.forEach(listener -> listener.accept(link));
  }

  @Override
  public void close() {
    closed = true;
    links.forEach(RemoteLink::close);
  }

  /** Hands requests to this node's own services, without encoding them. */
  private final class LocalLink implements Link {
    @Override
    public <Q> void send(PeerService<Q, ?> service, Q message) {
      call(service, message);
    }

    @Override
    @SuppressWarnings("unchecked") // A name stands for one service.
    public <Q, R> CompletableFuture<R> call(PeerService<Q, R> service, Q request) {
      Served<Q, R> served = (Served<Q, R>) services.get(service.name());
      return served == null
          ? failedFuture(new IOException("this node does not serve " + service.name()))
          : served.handler.handle(this, request);
    }

    @Override
    public boolean isOpen() {
      return true;
    }
  }
}
