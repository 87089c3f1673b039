package io.castellan.server.kafka.interbroker;

import io.castellan.kafka.protocol.schema.Codecs;
import io.castellan.server.kafka.znodes.BrokerEndpoint;
import io.castellan.server.net.Transport;
import java.util.function.Function;

/** Creates clients for other brokers. Thread-safe. */
public final class BrokerLinks {
  private final Function<String, Transport> transports;
  private final Codecs codecs;

  /** Creates a factory whose clients all use the event loops of one transport. */
  public BrokerLinks(Transport transport, Codecs codecs) {
    this(listener -> transport, codecs);
  }

  /**
   * Creates a factory with a transport per listener name, because each listener has its own
   * security config.
   */
  public BrokerLinks(Function<String, Transport> transports, Codecs codecs) {
    this.transports = transports;
    this.codecs = codecs;
  }

  /** Returns a new, unconnected client for the endpoint. */
  public BrokerLink to(BrokerEndpoint endpoint, LinkSettings settings) {
    Transport transport = transports.apply(endpoint.listener());
    return new BrokerLink(
        transport.eventLoops().next(),
        transport,
        codecs,
        endpoint.host(),
        endpoint.port(),
        settings);
  }
}
