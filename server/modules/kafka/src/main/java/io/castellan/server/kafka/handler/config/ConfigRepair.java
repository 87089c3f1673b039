package io.castellan.server.kafka.handler.config;

import io.castellan.kafka.protocol.ErrorCode;
import io.castellan.server.config.BrokerConfig;
import io.castellan.server.config.dynamic.ConfigEntity;
import io.castellan.server.config.dynamic.StoredBrokerConfig;
import io.castellan.server.config.dynamic.StoredConfigs;
import io.castellan.server.kafka.membership.MetadataCache;
import io.castellan.server.kafka.metadata.ClusterImage;
import io.castellan.server.kafka.store.ConfigStore;
import java.util.Iterator;
import java.util.Map;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Rewrites stored configs that Apache Kafka cannot load, without changing their effect. Earlier
 * releases have stored such values. The active controller repairs {@link StoredConfigs}, and each
 * broker the {@link StoredBrokerConfig} that it applies, which depends on its server.properties.
 * Runs on the lane of the metadata cache.
 */
public final class ConfigRepair {
  private static final Logger log = LoggerFactory.getLogger(ConfigRepair.class);

  private final MetadataCache cache;
  private final ConfigStore store;
  private final @Nullable BrokerConfig broker;

  /**
   * Creates the repair for one role of a node.
   *
   * @param broker null on a KRaft controller
   */
  public ConfigRepair(MetadataCache cache, ConfigStore store, @Nullable BrokerConfig broker) {
    this.cache = cache;
    this.store = store;
    this.broker = broker;
  }

  /** Checks the current image, and later ones that may need it. */
  public void start() {
    cache.addImageListener(this::onImage);
    cache.awaitImage(
        image -> true,
        MetadataCache.NO_TIMEOUT_MS,
        image -> onImage(ClusterImage.empty(""), image),
        () -> {});
  }

  private void onImage(ClusterImage before, ClusterImage after) {
    boolean upgraded = before.isKafka4() != after.isKafka4();
    if (cache.isController() && (upgraded || before.controllerId() != after.controllerId())) {
      repair(after.configEntities().filter(entity -> !entity.isBroker()).iterator());
    }
    if (broker != null) {
      repair(
          Stream.of(
                  ConfigEntity.ALL_BROKERS, ConfigEntity.broker(Integer.toString(cache.brokerId())))
              .filter(entity -> upgraded || !before.config(entity).equals(after.config(entity)))
              .iterator());
    }
  }

  /** Writes one config at a time. */
  private void repair(Iterator<ConfigEntity> entities) {
    while (entities.hasNext()) {
      ConfigEntity entity = entities.next();
      Map<String, String> config = cache.image().config(entity);
      if (!repaired(entity, config).equals(config)) {
        new EntityConfigUpdater(cache, store, entity)
            .apply(
                stored -> repaired(entity, stored),
                false,
                error -> {
                  if (error.code() == ErrorCode.NONE) {
                    log.info(
                        "Rewrote a config in a form that Apache Kafka can load entity={}", entity);
                  } else if (error.code() == ErrorCode.NOT_CONTROLLER) {
                    return;
                  } else {
                    log.warn(
                        "Cannot rewrite a config that Apache Kafka would not load. Before you go back to it, set any key of this entity with kafka-configs.sh entity={} error={}",
                        entity,
                        error.code());
                  }
                  repair(entities);
                });
        return;
      }
    }
  }

  private Map<String, String> repaired(ConfigEntity entity, Map<String, String> config) {
    boolean kafka4 = cache.image().isKafka4();
    return broker != null && entity.isBroker()
        ? StoredBrokerConfig.stored(broker, kafka4, config, config)
        : StoredConfigs.stored(entity, config, kafka4);
  }
}
