package io.castellan.server.tool.storagetool;

import io.castellan.kafka.protocol.metadata.Feature;
import io.castellan.kafka.protocol.metadata.MetadataVersion;
import io.castellan.server.config.ConfigException;
import io.castellan.server.tool.storagetool.StorageToolOptions.Option;
import java.io.PrintStream;
import java.util.Arrays;
import java.util.EnumMap;
import java.util.Map;
import java.util.stream.Collectors;

/**
 * The {@code --release-version} and {@code --feature} options of {@code kafka-storage.sh}.
 *
 * @param levels the levels that {@code --feature} sets, other than {@code metadata.version}
 */
record FeatureOptions(MetadataVersion version, Map<Feature, Short> levels) {
  /**
   * Reads the options of {@code format} or {@code version-mapping}.
   *
   * @throws ConfigException if a version, feature or level is unknown or lacks a dependency
   */
  static FeatureOptions of(StorageToolOptions options) {
    String release = options.optional(Option.RELEASE_VERSION);
    MetadataVersion version;
    try {
      version = release == null ? MetadataVersion.LATEST : MetadataVersion.parse(release);
    } catch (IllegalArgumentException e) {
      throw new ConfigException(String.valueOf(e.getMessage()));
    }
    Map<Feature, Short> levels = new EnumMap<>(Feature.class);
    for (String text : options.all(Option.FEATURE)) {
      Level level = Level.parse(text);
      if (!level.isMetadataVersion()) {
        levels.put(level.feature(), level.value);
      } else if (release == null) {
        version = level.metadataVersion();
      } else {
        throw new ConfigException(
            "Use --release-version instead of --feature metadata.version=X to avoid ambiguity.");
      }
    }
    for (var level : levels.entrySet()) {
      Short needed =
          level.getKey().dependencies(level.getValue()).get(MetadataVersion.FEATURE_NAME);
      if (needed != null && version.level() < needed) {
        throw new ConfigException(
            "%s could not be set to %d because it depends on metadata.version level %d"
                .formatted(level.getKey().featureName(), level.getValue(), needed));
      }
    }
    return new FeatureOptions(version, levels);
  }

  /** Implements {@code version-mapping}. */
  static void printMapping(StorageToolOptions options, PrintStream out) {
    MetadataVersion version = of(options).version;
    String release = options.optional(Option.RELEASE_VERSION);
    out.println(
        "metadata.version=" + version.level() + " (" + (release == null ? version : release) + ")");
    for (Feature feature : Feature.values()) {
      out.println(feature.featureName() + "=" + feature.defaultLevel(version));
    }
  }

  /** Implements {@code feature-dependencies}. */
  static void printDependencies(StorageToolOptions options, PrintStream out) {
    var _ = options.required(Option.FEATURE);
    for (String text : options.all(Option.FEATURE)) {
      Level level = Level.parse(text);
      Map<String, Short> needed =
          level.isMetadataVersion() ? Map.of() : level.feature().dependencies(level.value);
      out.println(level + (needed.isEmpty() ? " has no dependencies." : " requires:"));
      needed.forEach((name, value) -> out.println("    " + new Level(name, value)));
    }
  }

  /** One {@code NAME=LEVEL}. */
  private record Level(String name, short value) {
    static Level parse(String text) {
      String[] parts = text.split("=", 2);
      if (parts.length < 2 || !parts[1].trim().matches("\\d{1,4}")) {
        throw new ConfigException(
            "Can't parse feature=level string "
                + text
                + ": expected a name and a number, as in group.version=1.");
      }
      return new Level(parts[0].trim(), Short.parseShort(parts[1].trim()));
    }

    boolean isMetadataVersion() {
      return name.equals(MetadataVersion.FEATURE_NAME);
    }

    MetadataVersion metadataVersion() {
      MetadataVersion version = MetadataVersion.forLevel(value);
      if (version == null) {
        throw new ConfigException(
            "Unknown metadata.version %d. Valid feature levels are from %d to %d."
                .formatted(value, MetadataVersion.MINIMUM.level(), MetadataVersion.LATEST.level()));
      }
      return version;
    }

    Feature feature() {
      Feature feature = Feature.forName(name);
      if (feature == null) {
        throw new ConfigException(
            "Unsupported feature: "
                + name
                + ". Supported features are: "
                + Arrays.stream(Feature.values())
                    .map(Feature::featureName)
                    .sorted()
                    .collect(Collectors.joining(", ")));
      }
      if (value > feature.maxLevel()) {
        throw new ConfigException(
            "Feature level " + value + " is not supported for feature " + name);
      }
      return feature;
    }

    @Override
    public String toString() {
      return name + "=" + value + (isMetadataVersion() ? " (" + metadataVersion() + ")" : "");
    }
  }
}
