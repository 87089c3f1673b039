package io.castellan.server.kafka.interbroker;

import io.castellan.kafka.protocol.schema.Codecs;
import io.castellan.server.kafka.cluster.BrokerImage;
import io.castellan.server.kafka.znodes.BrokerEndpoint;
import io.castellan.server.net.Transport;
import io.netty.channel.EventLoop;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.Executor;
import java.util.function.BiFunction;
import org.jspecify.annotations.Nullable;

/**
 * Keeps one object per other broker, each with its own client, created on first use. Thread-safe.
 *
 * @param <T> the object kept for each broker
 */
public final class PerBroker<T> implements AutoCloseable {
  private final Transport transport;
  private final Codecs codecs;
  private final LinkSettings settings;
  private final String listener;
  private final BiFunction<BrokerLink, Executor, T> maker;
  private final Map<Integer, Peer<T>> peers = new ConcurrentHashMap<>();

  private record Peer<T>(BrokerEndpoint endpoint, BrokerLink link, T made) {}

  /**
   * Creates an empty cache.
   *
   * @param listener the inter-broker listener name
   * @param factory creates the object from a client and its event loop
   */
  public PerBroker(
      Transport transport,
      Codecs codecs,
      LinkSettings settings,
      String listener,
      BiFunction<BrokerLink, Executor, T> maker) {
    this.transport = transport;
    this.codecs = codecs;
    this.settings = settings;
    this.listener = listener;
    this.maker = maker;
  }

  /**
   * Returns the object for a broker, or null if the broker is null or lacks the inter-broker
   * listener.
   */
  public @Nullable T to(@Nullable BrokerImage broker) {
    BrokerEndpoint endpoint = broker == null ? null : broker.endpoint(listener);
    if (broker == null || endpoint == null) {
      return null;
    }
    Peer<T> known = peers.get(broker.id());
    if (known == null || !known.endpoint.equals(endpoint)) {
      known = peers.compute(broker.id(), (id, before) -> renewed(before, endpoint));
    }
    return known.made;
  }

  /**
   * Returns an entry for the endpoint, closing the previous client if the broker's address changed.
   */
  private Peer<T> renewed(@Nullable Peer<T> before, BrokerEndpoint endpoint) {
    if (before != null) {
      if (before.endpoint.equals(endpoint)) {
        return before;
      }
      before.link.close();
    }
    return open(endpoint);
  }

  /**
   * Closes the clients of brokers that are no longer live. Their outstanding requests fail, so that
   * callers can retry with the new leaders.
   */
  public void retain(Set<Integer> liveBrokers) {
    peers
        .entrySet()
        .removeIf(
            peer -> {
              boolean gone = !liveBrokers.contains(peer.getKey());
              if (gone) {
                peer.getValue().link.close();
              }
              return gone;
            });
  }

  private Peer<T> open(BrokerEndpoint endpoint) {
    EventLoop loop = transport.eventLoops().next();
    BrokerLink link =
        new BrokerLink(loop, transport, codecs, endpoint.host(), endpoint.port(), settings);
    return new Peer<>(endpoint, link, maker.apply(link, loop));
  }

  @Override
  public void close() {
    peers.values().forEach(peer -> peer.link.close());
  }
}
