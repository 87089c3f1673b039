package io.castellan.server.kafka.zk.data;

import io.castellan.server.json.JsonFactories;
import java.util.Map;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/**
 * The znode {@code /feature}, which stores the cluster's finalized features (KIP-584). Its data
 * version is the finalized features epoch.
 *
 * @param enabled whether the inter-broker protocol version supports features
 * @param maxLevels the finalized level of each feature; empty in an Apache Kafka ZooKeeper-mode
 *     cluster
 */
public record FeatureZnode(boolean enabled, Map<String, Integer> maxLevels) {
  public static final String PATH = "/feature";

  public FeatureZnode {
    maxLevels = Map.copyOf(maxLevels);
  }

  /**
   * Encodes the {@code /feature} znode in the format version (1 or 2) that the inter-broker
   * protocol version requires.
   */
  public byte[] encode(KafkaZnodeSchemaVersions format) {
    int version = Math.max(1, format.featureVersion());
    return JsonFactories.writeObject(json -> {
      json.writeObjectFieldStart("features");
      for (var feature : new TreeMap<>(maxLevels).entrySet()) {
        json.writeObjectFieldStart(feature.getKey());
        if (version == 1) {
          json.writeNumberField("min_version_level", 1);
        }
        json.writeNumberField("max_version_level", feature.getValue());
        json.writeEndObject();
      }
      json.writeEndObject();
      json.writeNumberField("version", version);
      json.writeNumberField("status", enabled ? 1 : 0);
    });
  }

  /**
   * Returns whether the {@code /feature} znode's data has format version 1, the only version that
   * brokers before 3.3 can read.
   */
  public static boolean isVersion1(byte @Nullable [] data) {
    return ZnodeJsonObject.parse(PATH, data).intOr("version", 1) == 1;
  }

  /** Returns whether the znode's data has a format version that this release does not know. */
  public static boolean isNewerFormat(byte @Nullable [] data) {
    return ZnodeJsonObject.parse(PATH, data).intOr("version", 1) > 2;
  }

  /** Parses the {@code /feature} znode in any of its format versions. */
  public static FeatureZnode decode(byte @Nullable [] data) {
    ZnodeJsonObject json = ZnodeJsonObject.parse(PATH, data);
    ZnodeJsonObject features = json.objectOrEmpty("features");
    Map<String, Integer> maxLevels = new TreeMap<>();
    for (String feature : features.keys()) {
      maxLevels.put(feature, features.object(feature).intValue("max_version_level"));
    }
    return new FeatureZnode(json.intOr("status", 1) == 1, maxLevels);
  }
}
