package io.castellan.kafka.protocol.metadata;

import java.util.Map;
import org.jspecify.annotations.Nullable;

/** The features other than {@code metadata.version} (KIP-1022). Level 0 turns a feature off. */
public enum Feature {
  /** Dynamic voters. Its level is kept in a control record, not in a {@link FeatureLevelRecord}. */
  KRAFT_VERSION("kraft.version", 1),
  TRANSACTION_VERSION("transaction.version", 2),
  GROUP_VERSION("group.version", 1),
  ELIGIBLE_LEADER_REPLICAS_VERSION("eligible.leader.replicas.version", 1),
  SHARE_VERSION("share.version", 2),
  STREAMS_VERSION("streams.version", 1);

  private final String featureName;
  private final short maxLevel;

  Feature(String featureName, int maxLevel) {
    this.featureName = featureName;
    this.maxLevel = (short) maxLevel;
  }

  /** Returns the feature with a name such as {@code group.version}, or null if it is unknown. */
  public static @Nullable Feature forName(String name) {
    for (Feature feature : values()) {
      if (feature.featureName.equals(name)) {
        return feature;
      }
    }
    return null;
  }

  /** Returns the name used in requests and records. */
  public String featureName() {
    return featureName;
  }

  /** Returns the highest supported level. The lowest is 0. */
  public short maxLevel() {
    return maxLevel;
  }

  /** Returns the level of a new cluster that is formatted with the given metadata version. */
  public short defaultLevel(MetadataVersion version) {
    short level = maxLevel;
    while (level > 0 && !version.isAtLeast(defaultSince(level))) {
      level--;
    }
    return level;
  }

  /** Returns the lowest level of each other feature that the given level of this one needs. */
  public Map<String, Short> dependencies(int level) {
    return this == ELIGIBLE_LEADER_REPLICAS_VERSION && level > 0
        ? Map.of(MetadataVersion.FEATURE_NAME, MetadataVersion.V4_0_IV1.level())
        : Map.of();
  }

  private MetadataVersion defaultSince(int level) {
    return switch (this) {
      case KRAFT_VERSION -> MetadataVersion.V3_9_IV0;
      case TRANSACTION_VERSION -> MetadataVersion.V4_0_IV2;
      case GROUP_VERSION -> MetadataVersion.V4_0_IV0;
      case ELIGIBLE_LEADER_REPLICAS_VERSION -> MetadataVersion.V4_1_IV0;
      case SHARE_VERSION -> level == 1 ? MetadataVersion.V4_2_IV0 : MetadataVersion.V4_4_IV0;
      case STREAMS_VERSION -> MetadataVersion.V4_2_IV1;
    };
  }
}
