package io.castellan.server.kafka.broker;

import io.castellan.server.config.ClientSettings;
import io.castellan.server.config.dynamic.ConfigEntity;
import io.castellan.server.kafka.metadata.ClusterImage;
import io.castellan.server.kafka.quota.ClientQuotaManager;
import io.castellan.server.kafka.quota.ClientQuotaSnapshot;
import io.castellan.server.kafka.quota.ClientQuotaType;
import io.castellan.server.kafka.quota.QuotaEntity;
import io.castellan.server.lane.Clock;
import java.util.EnumMap;
import java.util.HashMap;
import java.util.Map;

/**
 * Loads client quotas from server.properties and the cluster image into the broker's quota manager.
 */
public final class ClientQuotaLoader {
  private ClientQuotaLoader() {}

  /**
   * Creates the quota manager with the defaults from server.properties, which apply until the
   * cluster's quotas are loaded.
   */
  public static ClientQuotaManager create(ClientSettings settings, Clock clock) {
    Map<ClientQuotaType, Double> fallback = new EnumMap<>(ClientQuotaType.class);
    if (settings.producerByteRate() < Long.MAX_VALUE) {
      fallback.put(ClientQuotaType.PRODUCER_BYTE_RATE, (double) settings.producerByteRate());
    }
    if (settings.consumerByteRate() < Long.MAX_VALUE) {
      fallback.put(ClientQuotaType.CONSUMER_BYTE_RATE, (double) settings.consumerByteRate());
    }
    return new ClientQuotaManager(
        new ClientQuotaManager.Config(
            settings.quotaWindows(),
            settings.quotaWindowMs(),
            settings.mutationWindows(),
            settings.mutationWindowMs()),
        fallback,
        clock);
  }

  /**
   * Applies the quota changes in a new cluster image.
   *
   * @param hostResolver notified when the IP quotas change
   */
  @SuppressWarnings("ReferenceEquality") // An image shares what has not changed.
  static void onImage(
      ClientQuotaManager quotas,
      ClusterImage before,
      ClusterImage after,
      ConnectionQuotaDnsResolver hostResolver) {
    if (before.userConfigs() == after.userConfigs()
        && before.entityConfigs() == after.entityConfigs()) {
      return;
    }
    ClientQuotaSnapshot snapshot = quotaSnapshot(after);
    quotas.update(snapshot);
    if (!ipQuotaConfigs(before).equals(ipQuotaConfigs(after))) {
      hostResolver.setHosts(snapshot.hosts());
    }
  }

  private static Map<ConfigEntity, Map<String, String>> ipQuotaConfigs(ClusterImage image) {
    Map<ConfigEntity, Map<String, String>> config = new HashMap<>(image.entityConfigs());
    config.keySet().removeIf(entity -> entity.type() != ConfigEntity.Type.IP);
    return config;
  }

  /** Returns all client quotas in the cluster image. */
  public static ClientQuotaSnapshot quotaSnapshot(ClusterImage image) {
    Map<QuotaEntity, Map<String, String>> configs = new HashMap<>();
    image.userConfigs().forEach((user, config) -> configs.put(QuotaEntity.of(user, null), config));
    for (var config : image.entityConfigs().entrySet()) {
      QuotaEntity entity = QuotaEntity.from(config.getKey());
      if (entity != null) {
        configs.put(entity, config.getValue());
      }
    }
    return ClientQuotaSnapshot.of(configs);
  }
}
