package io.castellan.server.kafka.broker;

import io.castellan.server.config.BrokerConfig;
import io.castellan.server.config.Settings;
import io.castellan.server.config.SocketLimits;
import io.castellan.server.kafka.network.ConnectionQuotas;
import io.castellan.server.lane.Clock;
import java.net.InetAddress;

/** Keeps the connection limits of all listeners in step with the broker's config. */
final class DynamicConnectionQuotas {
  private final ConnectionLimitResolver overrideResolver =
      new ConnectionLimitResolver(InetAddress::getAllByName);
  private final String interBrokerListener;
  private final ConnectionQuotas quotas;

  DynamicConnectionQuotas(BrokerConfig config) {
    this.interBrokerListener = config.listeners().interBroker();
    this.quotas = new ConnectionQuotas(quotaConfig(config.sockets()), Clock.SYSTEM);
  }

  ConnectionQuotas quotas() {
    return quotas;
  }

  /** Applies dynamically changed connection limits. Callable from any thread. */
  void update(Settings settings) {
    quotas.update(quotaConfig(SocketLimits.of(settings)));
  }

  private ConnectionQuotas.Config quotaConfig(SocketLimits sockets) {
    return new ConnectionQuotas.Config(
        sockets.maxConnections(),
        sockets.maxConnectionsPerIp(),
        overrideResolver.byAddress(sockets.maxConnectionsByHost()),
        sockets.connectionRate(),
        sockets.maxConnectionsByListener(),
        sockets.connectionRateByListener(),
        interBrokerListener);
  }
}
