package io.castellan.server.kafka.interbroker;

import io.castellan.server.config.BrokerConfig;
import io.castellan.server.config.FailoverSettings;
import io.castellan.server.kafka.controller.core.EarlyFailover;
import io.castellan.server.kafka.controller.core.EarlyFailover.Outcome;
import io.castellan.server.kafka.metadata.BrokerEndpoint;
import io.castellan.server.kafka.metadata.BrokerImage;
import io.castellan.server.kafka.network.InboundConnections;
import io.castellan.server.lane.Lane;
import io.castellan.server.net.NettyTransport;
import io.castellan.server.net.PortProbe;
import java.util.function.Consumer;

/**
 * Does the I/O of {@link EarlyFailover} on a lane. A probe is a bare TCP connection, since a KRaft
 * controller has no credentials for brokers' listeners.
 */
public final class PeerNetwork implements EarlyFailover.Network {
  private final BrokerConfig config;
  private final PortProbe ports;
  private final Lane lane;
  private final InboundConnections inbound = new InboundConnections();

  public PeerNetwork(BrokerConfig config, NettyTransport transport, Lane lane) {
    this.config = config;
    this.ports = new PortProbe(transport);
    this.lane = lane;
  }

  /** Returns a decider that uses this network, and belongs to its lane. */
  public EarlyFailover newFailover(Consumer<BrokerImage> onDown) {
    return new EarlyFailover(FailoverSettings.of(config.settings()).early(), this, onDown);
  }

  public InboundConnections inbound() {
    return inbound;
  }

  @Override
  public boolean hasConnectionFrom(int broker) {
    return inbound.contains(broker);
  }

  @Override
  public void schedule(long delayMs, Runnable task) {
    var _ = lane.schedule(delayMs, task);
  }

  @Override
  public void probe(BrokerImage broker, Consumer<Outcome> done) {
    if (broker.endpoints().isEmpty()) {
      lane.execute(() -> done.accept(Outcome.UNKNOWN));
      return;
    }
    BrokerEndpoint preferred =
        broker.endpoint(config.listeners().control(), config.listeners().interBroker());
    BrokerEndpoint endpoint = preferred == null ? broker.endpoints().get(0) : preferred;
    var _ =
        ports
            .connect(endpoint.host(), endpoint.port())
            .thenApply(PeerNetwork::outcome)
            .thenAcceptAsync(done, lane);
  }

  private static Outcome outcome(PortProbe.Outcome outcome) {
    return switch (outcome) {
      case OPEN -> Outcome.CONNECTED;
      case REFUSED -> Outcome.REFUSED;
      case SILENT -> Outcome.UNKNOWN;
    };
  }
}
