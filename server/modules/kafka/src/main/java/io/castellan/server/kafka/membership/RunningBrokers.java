package io.castellan.server.kafka.membership;

import io.castellan.server.config.BrokerConfig;
import io.castellan.server.kafka.interbroker.InterBrokerClientFactory;
import io.castellan.server.kafka.metadata.BrokerEndpoint;
import io.castellan.server.kafka.metadata.BrokerImage;
import io.castellan.server.kafkaclient.BrokerClient;
import io.castellan.server.kafkaclient.BrokerClientConfig;
import java.util.Collection;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;

/**
 * Finds out which registered brokers run. A registration outlasts a crash until its session ends,
 * and a broker that is starting has bound its ports. So only a response counts.
 */
public final class RunningBrokers {
  private static final BrokerClientConfig PROBE =
      new BrokerClientConfig("start-guard", 2_000, 5_000, 1 << 20);

  private final InterBrokerClientFactory clients;
  private final String listener;

  public RunningBrokers(BrokerConfig config, InterBrokerClientFactory clients) {
    this.clients = clients;
    this.listener = config.listeners().interBroker();
  }

  /** Returns the ids of those that respond on the inter-broker listener. Blocks. */
  Set<Integer> among(Collection<BrokerImage> brokers) {
    Set<Integer> running = ConcurrentHashMap.newKeySet();
    brokers.stream()
        .map(broker -> responds(broker).thenApply(yes -> yes && running.add(broker.id())))
        .toList()
        .forEach(CompletableFuture::join);
    return running;
  }

  private CompletableFuture<Boolean> responds(BrokerImage broker) {
    BrokerEndpoint endpoint = broker.endpoint(listener);
    if (endpoint == null) {
      return CompletableFuture.completedFuture(false);
    }
    CompletableFuture<Boolean> responded = new CompletableFuture<>();
    BrokerClient client = clients.newClient(endpoint, PROBE);
    client.fetchVersions(
        versions -> responded.complete(true), failure -> responded.complete(false));
    return responded.whenComplete((result, failure) -> client.close());
  }
}
