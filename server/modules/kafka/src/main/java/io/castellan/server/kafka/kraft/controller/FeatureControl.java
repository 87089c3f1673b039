package io.castellan.server.kafka.kraft.controller;

import static java.util.Objects.requireNonNull;

import io.castellan.kafka.protocol.ErrorCode;
import io.castellan.kafka.protocol.metadata.Feature;
import io.castellan.kafka.protocol.metadata.FeatureLevelRecord;
import io.castellan.kafka.protocol.metadata.MetadataRecord;
import io.castellan.kafka.protocol.metadata.MetadataRecordType;
import io.castellan.kafka.protocol.metadata.MetadataVersion;
import io.castellan.kafka.protocol.metadata.NoOpRecord;
import io.castellan.server.config.dynamic.ConfigEntity;
import io.castellan.server.kafka.admin.FinalizedFeatureUpdate;
import io.castellan.server.kafka.admin.KafkaAdminApiError;
import io.castellan.server.kafka.kraft.image.EntityConfigs;
import io.castellan.server.kafka.kraft.image.KraftFeatures;
import io.castellan.server.kafka.kraft.image.MetadataImage;
import io.castellan.server.kafka.metadata.FeatureRange;
import io.castellan.server.kafka.raft.RaftClient;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.function.Consumer;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/** Changes the finalized features (KIP-584, KIP-778). A request succeeds or fails as a whole. */
final class FeatureControl {
  private static final String KRAFT_VERSION = Feature.KRAFT_VERSION.featureName();
  private static final int UPGRADE = 1;
  private static final int UNSAFE_DOWNGRADE = 3;

  private final MetadataWriter writer;
  private final RaftClient raft;
  private final ElectionConfig config;

  FeatureControl(MetadataWriter writer, RaftClient raft, ElectionConfig config) {
    this.writer = writer;
    this.raft = raft;
    this.config = config;
  }

  void update(
      List<FinalizedFeatureUpdate> updates,
      boolean validateOnly,
      Consumer<KafkaAdminApiError> done) {
    if (updates.stream().map(FinalizedFeatureUpdate::feature).distinct().count() < updates.size()) {
      done.accept(
          new KafkaAdminApiError(ErrorCode.INVALID_REQUEST, "A feature is listed more than once."));
      return;
    }
    MetadataImage image = writer.latest();
    Map<String, Integer> levels = new HashMap<>(image.cluster().features().levels());
    updates.forEach(update -> levels.put(update.feature(), update.level()));
    List<MetadataRecord> records = new ArrayList<>();
    int kraftVersion = raft.kraftVersion();
    for (FinalizedFeatureUpdate update : updates) {
      String problem = problem(update, levels);
      if (problem != null) {
        done.accept(
            new KafkaAdminApiError(
                ErrorCode.INVALID_UPDATE_VERSION,
                "The update failed for all features since the following feature had an error: "
                    + problem));
        return;
      } else if (update.feature().equals(KRAFT_VERSION)) {
        kraftVersion = update.level();
      } else if (update.level() != image.level(update.feature())) {
        records.add(
            update.feature().equals(MetadataVersion.FEATURE_NAME) ? 0 : records.size(),
            new FeatureLevelRecord(update.feature(), (short) update.level()));
      }
    }
    KafkaAdminApiError refusal =
        kraftVersion == raft.kraftVersion()
            ? null
            : raft.upgradeKraftVersion(writer.epoch(), kraftVersion, validateOnly);
    if (refusal != null) {
      done.accept(refusal);
      return;
    }
    if (!image.hasElr()) {
      // In the batch that enables the feature, so that no committed state has eligible leader
      // replicas and a minimum that differs between brokers (KIP-966).
      records.addAll(0, prepareForElr(image.with(records, image.offset()), config));
    }
    // The no-op follows a control record for kraft.version, so its commit shows that of both.
    records.add(new NoOpRecord());
    writer.write(
        validateOnly ? List.of() : records,
        error -> done.accept(new KafkaAdminApiError(error, null)));
  }

  /**
   * Returns the records that give all brokers the same {@code min.insync.replicas}, if the image
   * has eligible leader replicas. The controller could not know which replicas are eligible
   * otherwise.
   */
  static List<MetadataRecord> prepareForElr(MetadataImage image, ElectionConfig config) {
    List<MetadataRecord> records = new ArrayList<>();
    if (image.hasElr()) {
      Stream.concat(
              Stream.of(ConfigEntity.ALL_BROKERS),
              image.cluster().configEntities().filter(ConfigEntity::isBroker))
          .distinct()
          .forEach(entity -> {
            Map<String, String> after = new HashMap<>(image.cluster().config(entity));
            if (entity.equals(ConfigEntity.ALL_BROKERS)) {
              after.putIfAbsent(ElectionConfig.MIN_ISR, Integer.toString(config.minIsr()));
            } else {
              after.remove(ElectionConfig.MIN_ISR);
            }
            records.addAll(EntityConfigs.records(entity, image.cluster().config(entity), after));
          });
    }
    return records;
  }

  private @Nullable String problem(FinalizedFeatureUpdate update, Map<String, Integer> levels) {
    int current =
        update.feature().equals(KRAFT_VERSION)
            ? raft.kraftVersion()
            : writer.latest().level(update.feature());
    String reason = reason(update, current, levels);
    if (reason != null) {
      return "Invalid update version %d for feature %s. %s"
          .formatted(update.level(), update.feature(), reason);
    }
    if (update.feature().equals(MetadataVersion.FEATURE_NAME)) {
      for (int level = update.level() + 1; level <= current; level++) {
        if (requireNonNull(MetadataVersion.forLevel(level)).changedRecords()) {
          return "Unsupported metadata.version downgrade from %s to %s. %s"
              .formatted(
                  current,
                  update.level(),
                  update.upgradeType() == UNSAFE_DOWNGRADE
                      ? "Unsafe metadata downgrade is not supported in this version."
                      : "Refusing to perform the requested downgrade because it might delete metadata information.");
        }
      }
    }
    return null;
  }

  private @Nullable String reason(
      FinalizedFeatureUpdate update, int current, Map<String, Integer> levels) {
    if (update.upgradeType() < UPGRADE || update.upgradeType() > UNSAFE_DOWNGRADE) {
      return "The controller does not support the given upgrade type.";
    } else if (update.level() < 0) {
      return "A feature version cannot be less than 0.";
    }
    String unsupported = unsupported(update.feature(), update.level());
    if (unsupported != null) {
      return unsupported;
    } else if (update.level() < current && update.upgradeType() == UPGRADE) {
      return "Can't downgrade the version of this feature without setting the upgrade type to either safe or unsafe downgrade.";
    } else if (update.level() > current && update.upgradeType() != UPGRADE) {
      return "Can't downgrade to a newer version.";
    } else if (update.level() < current && update.feature().equals(KRAFT_VERSION)) {
      return "Can't downgrade the version of this feature.";
    }
    Feature feature = Feature.forName(update.feature());
    if (feature == null && !update.feature().equals(MetadataVersion.FEATURE_NAME)) {
      return "Feature " + update.feature() + " not found.";
    }
    for (Map.Entry<String, Short> needed :
        (feature == null ? Map.<String, Short>of() : feature.dependencies(update.level()))
            .entrySet()) {
      if (levels.getOrDefault(needed.getKey(), 0) < needed.getValue()) {
        return "%s could not be set to %d because it depends on %s level %d"
            .formatted(update.feature(), update.level(), needed.getKey(), needed.getValue());
      }
    }
    return null;
  }

  /** Returns which node lacks a level. Every registered broker and every voter must have it. */
  private @Nullable String unsupported(String feature, int level) {
    MetadataImage image = writer.latest();
    Map<String, Map<String, FeatureRange>> nodes = new LinkedHashMap<>();
    nodes.put("Local controller " + config.nodeId(), KraftFeatures.SUPPORTED);
    image.brokers().forEach((id, broker) -> nodes.put("Broker " + id, KraftFeatures.of(broker)));
    image
        .controllers()
        .forEach((id, controller) -> {
          if (id != config.nodeId()) {
            nodes.put("Controller " + id, KraftFeatures.of(controller));
          }
        });
    for (Map.Entry<String, Map<String, FeatureRange>> node : nodes.entrySet()) {
      FeatureRange range = KraftFeatures.rangeOf(node.getValue(), feature);
      if (!range.contains(level)) {
        return node.getKey()
            + (range.max() == 0
                ? " does not support this feature."
                : " only supports versions "
                    + range.min()
                    + (range.min() == range.max() ? "" : "-" + range.max()));
      }
    }
    for (int voter :
        image.version().allows(MetadataRecordType.REGISTER_CONTROLLER)
            ? raft.voters().ids()
            : List.<Integer>of()) {
      if (voter != config.nodeId() && !image.controllers().containsKey(voter)) {
        return "controller " + voter + " has not registered, and may not support this feature";
      }
    }
    return null;
  }
}
