package io.castellan.server.kafka.broker;

import io.castellan.kafka.protocol.schema.Codecs;
import io.castellan.server.config.ConnectionTimeouts;
import io.castellan.server.kafka.interbroker.PerBrokerClientCache;
import io.castellan.server.kafka.metadata.BrokerEndpoint;
import io.castellan.server.kafka.metadata.BrokerImage;
import io.castellan.server.kafkaclient.BrokerClient;
import io.castellan.server.kafkaclient.BrokerClientConfig;
import io.castellan.server.net.NettyTransport;
import io.netty.channel.EventLoop;
import io.netty.channel.EventLoopGroup;
import java.util.concurrent.Executor;
import java.util.function.BiFunction;
import org.jspecify.annotations.Nullable;

/** Opens connections to the inter-broker listeners of other brokers. Callable from any thread. */
final class InterBrokerTransport {
  private final NettyTransport transport;
  private final Codecs codecs;
  private final String listener;
  private final ConnectionTimeouts timeouts;

  /**
   * Creates the connection factory. {@code transport} must be configured with the security protocol
   * of {@code listener}.
   */
  InterBrokerTransport(
      NettyTransport transport, Codecs codecs, String listener, ConnectionTimeouts timeouts) {
    this.timeouts = timeouts;
    this.transport = transport;
    this.codecs = codecs;
    this.listener = listener;
  }

  /** Returns the time limits in the broker's config. */
  ConnectionTimeouts timeouts() {
    return timeouts;
  }

  EventLoopGroup eventLoops() {
    return transport.eventLoops();
  }

  /** Returns a pool with one connection per broker, each wrapped by {@code factory}. */
  <T> PerBrokerClientCache<T> perBroker(
      BrokerClientConfig settings, BiFunction<BrokerClient, Executor, T> factory) {
    return new PerBrokerClientCache<>(transport, codecs, settings, listener, factory);
  }

  /** Returns a pool with one connection per broker. */
  PerBrokerClientCache<BrokerClient> perBroker(BrokerClientConfig settings) {
    return perBroker(settings, (client, loop) -> client);
  }

  /**
   * Returns a new connection to a broker, or null if the broker is unknown or does not advertise
   * the listener to connect to.
   */
  @Nullable BrokerClient connect(
      @Nullable BrokerImage broker, EventLoop loop, BrokerClientConfig settings) {
    BrokerEndpoint endpoint = broker == null ? null : broker.endpoint(listener);
    return endpoint == null
        ? null
        : new BrokerClient(loop, transport, codecs, endpoint.host(), endpoint.port(), settings);
  }
}
