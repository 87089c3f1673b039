package io.castellan.server.kafka.broker;

import io.castellan.server.config.ClientSettings;
import io.castellan.server.kafka.admin.QuotaPaths;
import io.castellan.server.kafka.cluster.ClusterImage;
import io.castellan.server.kafka.quota.ClientQuotas;
import io.castellan.server.kafka.quota.QuotaKey;
import io.castellan.server.kafka.quota.QuotaRules;
import io.castellan.server.kafka.znodes.EntityName;
import io.castellan.server.lane.Clock;
import java.util.EnumMap;
import java.util.HashMap;
import java.util.Map;

/**
 * Loads client quotas from server.properties and the cluster image into the broker's quota manager.
 */
final class Quotas {
  private Quotas() {}

  /**
   * Creates the quota manager with the defaults from server.properties, which apply until the
   * cluster's quotas are loaded.
   */
  static ClientQuotas of(ClientSettings settings, Clock clock) {
    Map<QuotaKey, Double> fallback = new EnumMap<>(QuotaKey.class);
    if (settings.producerByteRate() < Long.MAX_VALUE) {
      fallback.put(QuotaKey.PRODUCER_BYTE_RATE, (double) settings.producerByteRate());
    }
    if (settings.consumerByteRate() < Long.MAX_VALUE) {
      fallback.put(QuotaKey.CONSUMER_BYTE_RATE, (double) settings.consumerByteRate());
    }
    return new ClientQuotas(
        new ClientQuotas.Settings(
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
   * @param hosts notified when the IP quotas change
   */
  static void onImage(
      ClientQuotas quotas, ClusterImage before, ClusterImage after, QuotaHosts hosts) {
    if (before.userConfigs() == after.userConfigs()
        && before.entityConfigs() == after.entityConfigs()) {
      return;
    }
    QuotaRules rules = rules(after);
    quotas.update(rules);
    if (!ofAddresses(before).equals(ofAddresses(after))) {
      hosts.onLimits(rules.hosts());
    }
  }

  private static Map<String, Map<String, String>> ofAddresses(ClusterImage image) {
    Map<String, Map<String, String>> own = new HashMap<>(image.entityConfigs());
    own.keySet().removeIf(path -> !path.startsWith(QuotaPaths.IPS));
    return own;
  }

  /** Returns all client quotas in the cluster image. */
  static QuotaRules rules(ClusterImage image) {
    Map<String, Map<String, String>> configs = new HashMap<>(image.entityConfigs());
    image.userConfigs().forEach((user, own) -> configs.put("users/" + EntityName.write(user), own));
    return QuotaPaths.rules(configs);
  }
}
