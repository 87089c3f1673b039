package io.castellan.server.kafka.broker;

import io.castellan.kafka.protocol.metadata.Feature;
import io.castellan.server.config.DynamicBrokerConfigKeys;
import io.castellan.server.config.HostPort;
import io.castellan.server.config.Settings;
import io.castellan.server.config.dynamic.BrokerConfigLayers;
import io.castellan.server.config.dynamic.ConfigEntity;
import io.castellan.server.config.dynamic.HiddenValues;
import io.castellan.server.kafka.metadata.BrokerEndpoint;
import io.castellan.server.kafka.metadata.ClusterImage;
import io.castellan.server.kafka.partition.ReplicaStateChangeApplier;
import io.castellan.server.kafka.store.ConfigStore;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.function.Consumer;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Tracks dynamic broker config (KIP-226) and applies changes to topic defaults and connection
 * limits. Written by the controller lane, read by any thread.
 */
final class DynamicBrokerConfig {
  private static final Logger log = LoggerFactory.getLogger(DynamicBrokerConfig.class);

  private final Settings staticConfig;
  private final String brokerId;
  private final List<Consumer<Settings>> subscribers = new CopyOnWriteArrayList<>();
  private final HiddenValues hidden;
  private volatile Settings effective;
  private volatile BrokerConfigLayers layers;
  private @Nullable BrokerConfigLayers checked;
  private Set<String> seenKeys = Set.of();

  DynamicBrokerConfig(Settings staticConfig, int brokerId) {
    this.staticConfig = staticConfig;
    this.layers = BrokerConfigLayers.of(staticConfig);
    this.brokerId = String.valueOf(brokerId);
    this.effective = staticConfig;
    this.hidden = new HiddenValues(this.brokerId);
  }

  /** Returns the config that is currently in effect. */
  Settings effective() {
    return effective;
  }

  /**
   * Passes the effective config to a subscriber, immediately and after every change.
   *
   * @param subscriber called on the controller lane; must not block
   */
  void subscribe(Consumer<Settings> subscriber) {
    subscribers.add(subscriber);
    subscriber.accept(effective);
  }

  /**
   * Reads the dynamic config before the broker joins the cluster, because opening the logs depends
   * on it. Invalid values are logged later, when the first cluster image arrives.
   *
   * @return a future that completes when the config is loaded
   */
  CompletableFuture<Void> load(ConfigStore configStore) {
    CompletableFuture<Void> loaded = new CompletableFuture<>();
    configStore.read(
        ConfigEntity.ALL_BROKERS,
        (defaultsError, clusterDefaults) ->
            configStore.read(
                ConfigEntity.broker(brokerId),
                (error, perBroker) -> {
                  effective =
                      effectiveConfig(clusterDefaults.config(), perBroker.config(), problem -> {});
                  loaded.complete(null);
                }));
    return loaded;
  }

  private Settings effectiveConfig(
      Map<String, String> clusterDefaults,
      Map<String, String> perBroker,
      Consumer<String> onProblem) {
    try {
      layers =
          BrokerConfigLayers.withoutInvalid(staticConfig, clusterDefaults, perBroker, onProblem);
      return layers.effective();
    } catch (RuntimeException e) {
      log.error(
          "Invalid dynamic broker config; keeping the previous config: {}",
          BrokerConfigLayers.redactedMessage(e, staticConfig, List.of(clusterDefaults, perBroker)));
      return effective;
    }
  }

  /** Applies the config to one component. Its failure must stop neither the others nor the node. */
  private void applyTo(Consumer<Settings> component, Runnable onError) {
    try {
      component.accept(effective);
    } catch (RuntimeException e) {
      onError.run();
      log.error(
          "Failed to apply a part of the dynamic broker config; that part keeps its previous config",
          e);
    }
  }

  /**
   * Applies the dynamic config changes in a new cluster image that affect this broker.
   *
   * @param onError runs for each value or component that is left out
   */
  void onImage(
      ClusterImage before,
      ClusterImage after,
      DynamicConnectionQuotas connectionQuotas,
      ReplicaStateChangeApplier partitions,
      Runnable onError) {
    Map<String, String> clusterDefaults = after.config(ConfigEntity.ALL_BROKERS);
    Map<String, String> perBroker = after.brokerConfig(brokerId);
    if (clusterDefaults.equals(before.config(ConfigEntity.ALL_BROKERS))
        && perBroker.equals(before.brokerConfig(brokerId))) {
      return;
    }
    logKeysWithoutEffect(clusterDefaults, perBroker);
    effective =
        effectiveConfig(
            clusterDefaults,
            perBroker,
            problem -> {
              onError.run();
              logSkipped(problem);
            });
    applyTo(connectionQuotas::update, onError);
    after
        .topics()
        .keySet()
        .forEach(topic ->
            applyTo(
                changed -> partitions.updateTopicConfig(topic, after.topicConfig(topic)), onError));
    subscribers.forEach(subscriber -> applyTo(subscriber, onError));
    log.info(
        "Applied the dynamic broker config clusterDefaultKeys={} perBrokerKeys={}",
        clusterDefaults.keySet(),
        perBroker.keySet());
  }

  /** Warns once about each value in server.properties that the dynamic config overrides. */
  void logHiddenValues(
      ClusterImage before, ClusterImage after, Supplier<List<BrokerEndpoint>> advertised) {
    // The features decide on the remedy, and may change together with the configs or alone.
    Map<String, Integer> features = after.features().levels();
    if (layers != checked || !features.equals(before.features().levels())) {
      checked = layers;
      Optional<BrokerEndpoint> first = advertised.get().stream().findFirst();
      boolean isSecured =
          first.filter(each -> !each.securityProtocol().equals("PLAINTEXT")).isPresent();
      String address =
          first.map(each -> new HostPort(each.host(), each.port()).toString()).orElse("HOST:PORT");
      boolean hasElr = features.containsKey(Feature.ELIGIBLE_LEADER_REPLICAS_VERSION.featureName());
      hidden.newWarnings(layers, hasElr, address, isSecured).forEach(log::warn);
    }
  }

  /** Warns about configs that have no effect, once per key for as long as the key stays set. */
  private void logKeysWithoutEffect(
      Map<String, String> clusterDefaults, Map<String, String> perBroker) {
    Set<String> names = new TreeSet<>(clusterDefaults.keySet());
    names.addAll(perBroker.keySet());
    for (String name : names) {
      String reason = seenKeys.contains(name) ? null : DynamicBrokerConfigKeys.noEffectReason(name);
      if (reason != null) {
        log.warn("Dynamic broker config {} is stored but has no effect: {}", name, reason);
      }
    }
    seenKeys = names;
  }

  private static void logSkipped(String problem) {
    log.error(
        "Skipping invalid dynamic broker config: {}. Correct it with castellan config. If you delete it, the default applies, and a shorter retention deletes records",
        problem);
  }
}
