package io.castellan.server.kafka.kraft.image;

import static java.util.Objects.requireNonNull;

import io.castellan.kafka.protocol.metadata.Feature;
import io.castellan.kafka.protocol.metadata.MetadataRecord;
import io.castellan.kafka.protocol.metadata.MetadataVersion;
import io.castellan.kafka.protocol.metadata.RegisterBrokerRecord;
import io.castellan.kafka.protocol.metadata.RegisterControllerRecord;
import io.castellan.server.kafka.metadata.ClusterImage;
import io.castellan.server.kafka.metadata.FeatureRange;
import io.castellan.server.kafka.metadata.ShardedImmutableMap;
import io.castellan.server.kafka.security.DelegationToken;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/**
 * The immutable state after a prefix of the metadata log.
 *
 * @param offset the offset of the last record that it includes, or -1
 * @param cluster the topics, configs, features and live brokers; it names no controller
 * @param brokers the registrations by broker ID
 * @param controllers the registrations by controller ID
 * @param tokens the delegation tokens by ID
 * @param nextProducerId the first producer ID that no broker has been given
 * @param migrationState how far Apache Kafka's migration from ZooKeeper has come, or 0
 */
public record MetadataImage(
    long offset,
    ClusterImage cluster,
    Map<Integer, RegisterBrokerRecord> brokers,
    Map<Integer, RegisterControllerRecord> controllers,
    AclImage acls,
    ShardedImmutableMap<String, DelegationToken> tokens,
    long nextProducerId,
    byte migrationState) {
  private static final byte MIGRATING = 1;
  private static final byte BEFORE_MIGRATION = 2;

  /** Returns the image of an empty log. */
  public static MetadataImage empty(String clusterId) {
    return new MetadataImage(
        -1,
        ClusterImage.empty(clusterId),
        Map.of(),
        Map.of(),
        AclImage.EMPTY,
        ShardedImmutableMap.empty(),
        0,
        (byte) 0);
  }

  /** Returns the image after more records, the last of which has the given offset. */
  public MetadataImage with(List<? extends MetadataRecord> records, long lastOffset) {
    MetadataEditor editor = new MetadataEditor(this);
    records.forEach(editor::replay);
    return editor.build(lastOffset);
  }

  /** Returns whether a controller has written the cluster's first features. */
  public boolean isInitialized() {
    return cluster.isKraft();
  }

  /** Returns the finalized level of a feature, which is 0 if it is off. */
  public int level(String feature) {
    return cluster.features().levels().getOrDefault(feature, 0);
  }

  /**
   * Returns the finalized {@code metadata.version}. The image must be initialized and supported.
   */
  public MetadataVersion version() {
    return requireNonNull(
        MetadataVersion.forLevel(level(MetadataVersion.FEATURE_NAME)), "metadata.version");
  }

  /** Returns whether the controller tracks eligible leader replicas (KIP-966). */
  public boolean hasElr() {
    return level(Feature.ELIGIBLE_LEADER_REPLICAS_VERSION.featureName()) > 0;
  }

  /**
   * Returns why this release cannot run a cluster in this state, with the remedy, or null if it
   * can.
   */
  public @Nullable String refusal() {
    if (migrationState == MIGRATING || migrationState == BEFORE_MIGRATION) {
      return "The cluster is in the middle of Apache Kafka's migration from ZooKeeper. Finish or revert the migration with Apache Kafka first";
    }
    for (Map.Entry<String, Integer> feature :
        new TreeMap<>(cluster.features().levels()).entrySet()) {
      FeatureRange range = KraftFeatures.rangeOf(KraftFeatures.SUPPORTED, feature.getKey());
      if (!range.contains(feature.getValue())) {
        return "The cluster has finalized %s=%d, but this release of Castellan supports levels %d to %d. Run Apache Kafka on this node, and %s"
            .formatted(
                feature.getKey(),
                feature.getValue(),
                range.min(),
                range.max(),
                feature.getValue() < range.min()
                    ? "raise the level with kafka-features.sh"
                    : "lower the level with kafka-features.sh or upgrade Castellan");
      }
    }
    return null;
  }
}
