package io.castellan.server.kafka.quota;

import io.castellan.server.kafka.broker.ClientQuotaLoader;
import io.castellan.server.kafka.metadata.ClusterImage;
import io.castellan.server.kafka.metadata.ClusterMetadataDelta;
import io.castellan.server.kafka.zk.data.ConfigPaths;
import java.util.Map;

/** Builds quotas as a broker loads them. */
public final class QuotaFixtures {
  private QuotaFixtures() {}

  /** Takes the configs by their paths below {@code /config}. */
  public static ClientQuotaSnapshot quotasOf(Map<String, Map<String, String>> configs) {
    ClusterMetadataDelta delta = new ClusterMetadataDelta();
    configs.forEach((path, config) -> delta.putConfig(ConfigPaths.parse(path), config));
    return ClientQuotaLoader.quotaSnapshot(ClusterImage.empty("").apply(delta));
  }
}
