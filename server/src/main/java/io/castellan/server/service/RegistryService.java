package io.castellan.server.service;

import io.castellan.server.auth.Principal;
import io.castellan.server.auth.SaslServerMechanism;
import io.castellan.server.config.SchemaRegistryConfig;
import io.castellan.server.heap.StateBudget;
import io.castellan.server.http.HttpApi;
import io.castellan.server.kafka.broker.KafkaBroker;
import io.castellan.server.kafka.network.KafkaConnectionIdentity;
import io.castellan.server.kafka.network.ListenerSaslConfig;
import io.castellan.server.kafka.security.KafkaAclOperation;
import io.castellan.server.kafka.security.ResourceType;
import io.castellan.server.lane.Clock;
import io.castellan.server.logs.LogCluster;
import io.castellan.server.schemas.registry.LocalBroker;
import io.castellan.server.schemas.registry.SchemaRegistry;
import io.castellan.server.schemas.registry.api.RegistryUser;
import io.castellan.server.schemas.registry.core.RegistryException;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Runs the schema registry on the node's broker. The registry outlives a broker that is restarted
 * after a disk failure, so each call looks the broker up. Thread-safe.
 */
public final class RegistryService implements Service, LocalBroker {
  private final BrokerService brokerService;
  private final SchemaRegistry registry;
  private final List<String> urls = new ArrayList<>();
  private @Nullable KafkaBroker broker;
  private @Nullable LogCluster cluster;

  public RegistryService(SchemaRegistryConfig config, BrokerService brokerService) {
    this.brokerService = brokerService;
    this.registry = new SchemaRegistry(config, this, StateBudget.PROCESS, Clock.SYSTEM);
  }

  @Override
  public void start() throws IOException {
    urls.addAll(registry.listen(SchemaRegistryConfig.LISTENER));
  }

  /** Returns the registry's API, for the console. */
  public HttpApi api() {
    return registry;
  }

  @Override
  public synchronized @Nullable LogCluster cluster() {
    KafkaBroker running = brokerService.broker();
    if (running != broker) {
      broker = running;
      cluster = running == null ? null : running.logCluster();
      if (running != null) {
        running.declareMetrics(registry::declareMetrics);
      }
    }
    return cluster;
  }

  @Override
  public String clusterId() {
    return running().clusterId();
  }

  @Override
  public List<SaslServerMechanism> mechanisms(String listener) {
    ListenerSaslConfig sasl = running().authConfig(listener).sasl();
    return sasl == null ? List.of() : sasl.mechanisms();
  }

  @Override
  public boolean isAuthorized(
      Principal principal,
      InetAddress client,
      RegistryUser.Operation operation,
      @Nullable String topic) {
    return running()
        .authorizer()
        .authorizeWithoutLogging(
            new KafkaConnectionIdentity("REGISTRY", new InetSocketAddress(client, 0), principal),
            KafkaAclOperation.valueOf(operation.name()),
            topic == null ? ResourceType.CLUSTER : ResourceType.TOPIC,
            topic == null ? ResourceType.CLUSTER_NAME : topic);
  }

  private KafkaBroker running() {
    KafkaBroker running = brokerService.broker();
    if (running == null) {
      throw new RegistryException(RegistryException.UNAVAILABLE, "This node's broker is down");
    }
    return running;
  }

  @Override
  public List<String> summary() {
    return List.of("The schema registry is at " + String.join(" and ", urls));
  }

  @Override
  public void close() {
    registry.close();
  }
}
