package io.castellan.server.kafka.zk.membership;

import io.castellan.server.kafka.metadata.ClusterFeatures;
import io.castellan.server.kafka.metadata.ClusterMetadataDelta;
import io.castellan.server.kafka.metadata.FinalizedFeatures;
import io.castellan.server.kafka.zk.data.FeatureZnode;
import io.castellan.server.kafka.zk.data.MalformedKafkaZnodeException;
import io.castellan.server.kafka.zk.store.RetryingZkClient;
import java.util.Map;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Tracks the finalized features in {@code /feature}. Runs on every broker and is owned by the
 * controller lane.
 */
final class FinalizedFeatureWatcher {
  private static final Logger log = LoggerFactory.getLogger(FinalizedFeatureWatcher.class);

  private final RetryingZkClient znodes;
  private final Consumer<ClusterMetadataDelta> publish;
  private final Consumer<String> onUnsupported;

  /**
   * Creates the watcher.
   *
   * @param onUnsupported receives an error message if this broker does not support a finalized
   *     feature level; the broker must then stop, because it could not read the data that other
   *     brokers write
   */
  FinalizedFeatureWatcher(
      RetryingZkClient znodes,
      Consumer<ClusterMetadataDelta> publish,
      Consumer<String> onUnsupported) {
    this.znodes = znodes;
    this.publish = publish;
    this.onUnsupported = onUnsupported;
  }

  /**
   * Reads the {@code /feature} znode and sets a watch on it. Called again in each new ZooKeeper
   * session.
   */
  void refresh() {
    znodes.exists( // exists() sets a watch even if the znode is missing.
        FeatureZnode.PATH,
        true,
        exists -> {
          if (exists.isOk()) {
            read();
          }
        });
  }

  private void read() {
    znodes.read(
        FeatureZnode.PATH,
        false,
        result -> {
          if (!result.isOk()) {
            return;
          }
          FeatureZnode found;
          try {
            String refusal = refusal(result.get().data());
            if (refusal != null) {
              onUnsupported.accept(refusal);
              return;
            }
            found = FeatureZnode.decode(result.get().data());
          } catch (MalformedKafkaZnodeException e) {
            log.error(
                "Cannot parse the /feature znode, keeping the previous finalized features: {}",
                e.getMessage());
            return;
          }
          ClusterMetadataDelta delta = new ClusterMetadataDelta();
          delta.setFeatures(
              found.enabled()
                  ? new FinalizedFeatures(result.get().stat().version(), found.maxLevels())
                  : FinalizedFeatures.UNKNOWN);
          publish.accept(delta);
        });
  }

  /** Returns why this release cannot run with the given {@code /feature} data, or null. */
  static @Nullable String refusal(byte @Nullable [] data) {
    if (FeatureZnode.isNewerFormat(data)) {
      return FeatureZnode.PATH
          + ": the format version is newer than 2, so the finalized features are unknown. Upgrade"
          + " this broker";
    }
    FeatureZnode features = FeatureZnode.decode(data);
    for (Map.Entry<String, Integer> feature : features.maxLevels().entrySet()) {
      int maxSupported = ClusterFeatures.MAX_LEVELS.getOrDefault(feature.getKey(), 0);
      if (features.enabled() && feature.getValue() > maxSupported) {
        return String.format(
            "%s: the cluster has finalized %s at level %d, but this release supports at most %d."
                + " Upgrade this broker",
            FeatureZnode.PATH, feature.getKey(), feature.getValue(), maxSupported);
      }
    }
    return null;
  }
}
