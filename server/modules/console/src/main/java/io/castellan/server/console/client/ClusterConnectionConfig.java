package io.castellan.server.console.client;

import io.castellan.server.config.ConsoleConfig;
import io.castellan.server.config.ConsoleKafkaConnectionConfig;
import io.castellan.server.config.HostPort;
import io.castellan.server.console.common.LocalServerStatusProvider;
import io.castellan.server.net.NettyTransport;
import java.util.List;

/**
 * The config and transport with which parts of the web console open their own connections to the
 * cluster.
 *
 * @param transport the console's event loop
 */
public record ClusterConnectionConfig(
    ConsoleConfig config, LocalServerStatusProvider servers, NettyTransport transport) {

  /** Returns whether the console is in a controller, whose ZooKeeper server takes no clients. */
  public boolean isController() {
    return config.zooKeeper() == null && servers.hasZooKeeper();
  }

  /** Returns a factory for clients of the console's Kafka cluster. */
  public KafkaClientFactory kafkaClients() {
    return new KafkaClientFactory(transport, this::bootstrapServers);
  }

  private List<HostPort> bootstrapServers() {
    ConsoleKafkaConnectionConfig kafka = config.kafka();
    if (kafka == null) {
      return List.of();
    }
    return kafka.listenerName() == null
        ? kafka.bootstrapServers()
        : servers.brokerAddresses(kafka.listenerName());
  }
}
