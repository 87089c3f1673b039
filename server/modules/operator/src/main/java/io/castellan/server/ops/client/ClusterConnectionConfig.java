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

  /** Returns whether the console has an AMQP section. */
  public boolean hasAmqp() {
    return servers.managementApi() != null || config.amqpUrl() != null;
  }

  /** Returns whether the console shows neither Kafka nor ZooKeeper. */
  public boolean isAmqpOnly() {
    return config.kafka() == null && config.zooKeeper() == null && hasAmqp();
  }

  /** Returns the management API of a console that {@linkplain #hasAmqp has AMQP}. */
  public HttpApi managementApi() {
    HttpUrl url = config.amqpUrl();
    return url == null
        ? Objects.requireNonNull(servers.managementApi())
        : new RemoteManagementApi(url);
  }

  /** Returns whether the console knows a schema registry. */
  public boolean hasRegistry() {
    return config.registryUrl() != null || servers.schemaRegistry() != null;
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
