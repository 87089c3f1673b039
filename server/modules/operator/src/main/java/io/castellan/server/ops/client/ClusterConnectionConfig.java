package io.castellan.server.ops.client;

import io.castellan.server.config.ConsoleConfig;
import io.castellan.server.config.ConsoleKafkaConnectionConfig;
import io.castellan.server.config.HostPort;
import io.castellan.server.config.HttpUrl;
import io.castellan.server.http.HttpApi;
import io.castellan.server.net.NettyTransport;
import io.castellan.server.ops.LocalServerStatusProvider;
import java.util.List;
import java.util.Objects;

/**
 * The config and transport with which operations open their own connections. A command states its
 * target in the console's terms.
 *
 * @param transport the event loop of the console or the command
 */
public record ClusterConnectionConfig(
    ConsoleConfig config, LocalServerStatusProvider servers, NettyTransport transport) {

  /** Returns whether this process is a controller, whose ZooKeeper server takes no clients. */
  public boolean isController() {
    return config.zooKeeper() == null && servers.hasZooKeeper();
  }

  /** Returns whether an AMQP server is known. */
  public boolean hasAmqp() {
    return servers.managementApi() != null || config.amqpUrl() != null;
  }

  /** Returns whether AMQP is known, but neither Kafka nor ZooKeeper. */
  public boolean isAmqpOnly() {
    return config.kafka() == null && config.zooKeeper() == null && hasAmqp();
  }

  /** Returns the management API of a cluster that {@linkplain #hasAmqp has AMQP}. */
  public HttpApi managementApi() {
    HttpUrl url = config.amqpUrl();
    return url == null
        ? Objects.requireNonNull(servers.managementApi())
        : new RemoteManagementApi(url, config);
  }

  /** Returns whether a schema registry is known. */
  public boolean hasRegistry() {
    return config.registryUrl() != null || servers.schemaRegistry() != null;
  }

  /** Returns no addresses without Kafka, or while a broker in this process starts. */
  public List<HostPort> bootstrapServers() {
    ConsoleKafkaConnectionConfig kafka = config.kafka();
    if (kafka == null) {
      return List.of();
    }
    return kafka.listenerName() == null
        ? kafka.bootstrapServers()
        : servers.brokerAddresses(kafka.listenerName());
  }
}
