package io.castellan.server.kafka.interbroker;

import io.castellan.kafka.protocol.schema.Codecs;
import io.castellan.server.kafka.metadata.BrokerEndpoint;
import io.castellan.server.kafka.metadata.BrokerImage;
import io.castellan.server.kafkaclient.BrokerClient;
import io.castellan.server.kafkaclient.BrokerClientConfig;
import io.castellan.server.net.NettyTransport;
import io.netty.channel.EventLoop;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.Executor;
import java.util.function.BiFunction;
import org.jspecify.annotations.Nullable;

/**
 * Caches one client for each other broker, together with a caller-defined wrapper around that
 * client. Both are created on first use. Thread-safe.
 *
 * @param <T> the type of the wrapper
 */
public final class PerBrokerClientCache<T> implements AutoCloseable {
  private final NettyTransport transport;
  private final Codecs codecs;
  private final BrokerClientConfig config;
  private final String listener;
  private final BiFunction<BrokerClient, Executor, T> factory;
  private final Map<Integer, CacheEntry<T>> entries = new ConcurrentHashMap<>();

  private record CacheEntry<T>(BrokerEndpoint endpoint, BrokerClient client, T value) {}

  /**
   * Creates an empty cache of inter-broker clients.
   *
   * @param listener the inter-broker listener name
   * @param factory wraps a newly created client; it receives the client and the client's event loop
   */
  public PerBrokerClientCache(
      NettyTransport transport,
      Codecs codecs,
      BrokerClientConfig config,
      String listener,
      BiFunction<BrokerClient, Executor, T> factory) {
    this.transport = transport;
    this.codecs = codecs;
    this.config = config;
    this.listener = listener;
    this.factory = factory;
  }

  /**
   * Returns the cached connection object for a broker, creating it with the factory on first use.
   * Returns null if the broker is null or has no inter-broker listener.
   */
  public @Nullable T forBroker(@Nullable BrokerImage broker) {
    BrokerEndpoint endpoint = broker == null ? null : broker.endpoint(listener);
    if (broker == null || endpoint == null) {
      return null;
    }
    CacheEntry<T> entry = entries.get(broker.id());
    if (entry == null || !entry.endpoint.equals(endpoint)) {
      entry = entries.compute(broker.id(), (id, previous) -> replaceIfMoved(previous, endpoint));
    }
    return entry.value;
  }

  /**
   * Returns the cached client entry if the broker's address is unchanged. Otherwise closes the old
   * client, if any, and creates a new one.
   */
  private CacheEntry<T> replaceIfMoved(@Nullable CacheEntry<T> previous, BrokerEndpoint endpoint) {
    if (previous != null) {
      if (previous.endpoint.equals(endpoint)) {
        return previous;
      }
      previous.client.close();
    }
    return open(endpoint);
  }

  /**
   * Closes the clients of brokers that are no longer live. Their outstanding requests fail, so that
   * callers can retry with the new leaders.
   */
  public void retain(Set<Integer> liveBrokers) {
    entries
        .entrySet()
        .removeIf(entry -> {
          boolean gone = !liveBrokers.contains(entry.getKey());
          if (gone) {
            entry.getValue().client.close();
          }
          return gone;
        });
  }

  private CacheEntry<T> open(BrokerEndpoint endpoint) {
    EventLoop loop = transport.eventLoops().next();
    BrokerClient client =
        new BrokerClient(loop, transport, codecs, endpoint.host(), endpoint.port(), config);
    return new CacheEntry<>(endpoint, client, factory.apply(client, loop));
  }

  @Override
  public void close() {
    entries.values().forEach(entry -> entry.client.close());
  }
}
