package io.castellan.server.kafka.kraft.image;

import io.castellan.kafka.protocol.metadata.Feature;
import io.castellan.kafka.protocol.metadata.MetadataVersion;
import io.castellan.kafka.protocol.metadata.RegisterBrokerRecord;
import io.castellan.kafka.protocol.metadata.RegisterControllerRecord;
import io.castellan.server.kafka.metadata.FeatureRange;
import java.util.Collections;
import java.util.HashMap;
import java.util.Map;
import java.util.SortedMap;
import java.util.TreeMap;

/** The feature levels that this release supports in KRaft mode. */
public final class KraftFeatures {
  /** The supported levels by feature. */
  public static final SortedMap<String, FeatureRange> SUPPORTED = supported();

  private static final FeatureRange DISABLED = new FeatureRange(0, 0);

  private KraftFeatures() {}

  private static SortedMap<String, FeatureRange> supported() {
    SortedMap<String, FeatureRange> ranges = new TreeMap<>();
    ranges.put(
        MetadataVersion.FEATURE_NAME,
        new FeatureRange(MetadataVersion.MINIMUM.level(), MetadataVersion.LATEST.level()));
    for (Feature feature : Feature.values()) {
      ranges.put(feature.featureName(), new FeatureRange(0, feature.maxLevel()));
    }
    return Collections.unmodifiableSortedMap(ranges);
  }

  /** Returns a node's range for a feature. A node that omits a feature supports only level 0. */
  public static FeatureRange rangeOf(Map<String, FeatureRange> node, String feature) {
    return node.getOrDefault(feature, DISABLED);
  }

  public static Map<String, FeatureRange> of(RegisterBrokerRecord broker) {
    Map<String, FeatureRange> ranges = new HashMap<>();
    broker
        .features()
        .forEach(f ->
            ranges.put(
                f.name(), new FeatureRange(f.minSupportedVersion(), f.maxSupportedVersion())));
    return ranges;
  }

  public static Map<String, FeatureRange> of(RegisterControllerRecord controller) {
    Map<String, FeatureRange> ranges = new HashMap<>();
    controller
        .features()
        .forEach(f ->
            ranges.put(
                f.name(), new FeatureRange(f.minSupportedVersion(), f.maxSupportedVersion())));
    return ranges;
  }
}
