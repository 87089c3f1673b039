package io.castellan.server.kafka.interbroker;

import io.castellan.kafka.protocol.schema.Codecs;
import io.castellan.server.kafka.metadata.BrokerEndpoint;
import io.castellan.server.kafkaclient.BrokerClient;
import io.castellan.server.kafkaclient.BrokerClientConfig;
import io.castellan.server.net.NettyTransport;
import java.util.function.Function;

/** Creates clients for other brokers. Thread-safe. */
public final class InterBrokerClientFactory {
  private final Function<String, NettyTransport> transports;
  private final Codecs codecs;

  /** Creates a factory whose clients all use the event loops of one transport. */
  public InterBrokerClientFactory(NettyTransport transport, Codecs codecs) {
    this(listener -> transport, codecs);
  }

  /**
   * Creates a factory with a transport per listener name, because each listener has its own
   * security config.
   */
  public InterBrokerClientFactory(Function<String, NettyTransport> transports, Codecs codecs) {
    this.transports = transports;
    this.codecs = codecs;
  }

  /** Returns the transport of the connections to a listener. */
  public NettyTransport transport(String listener) {
    return transports.apply(listener);
  }

  /** Returns a new, unconnected client for the endpoint. */
  public BrokerClient newClient(BrokerEndpoint endpoint, BrokerClientConfig config) {
    NettyTransport transport = transports.apply(endpoint.listener());
    return new BrokerClient(
        transport.eventLoops().next(), transport, codecs, endpoint.host(), endpoint.port(), config);
  }
}
