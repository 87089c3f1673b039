package io.castellan.server.kafka.controller;

import io.castellan.server.kafka.znodes.FeatureZnode;
import io.castellan.server.kafka.znodes.ZnodeFormat;
import io.castellan.server.kafka.znodes.ZnodeFormatException;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Chooses the znode format that this broker writes. It follows {@code
 * inter.broker.protocol.version} if that is set, and otherwise uses a format that the existing
 * brokers can read, so that joining an old cluster does not crash them.
 */
final class ClusterFormat {
  private static final Logger log = LoggerFactory.getLogger(ClusterFormat.class);
  private static final String KEY = "inter.broker.protocol.version";
  private static final String OLD = "2.7";
  private static final String BEFORE_FEATURES = "2.6";

  /** Brokers before this version cannot read the feature znode that later ones write. */
  private static final String SINCE_NEW_FEATURES = "3.3";

  private ClusterFormat() {}

  static void find(Znodes znodes, MemberSettings settings, Consumer<ZnodeFormat> found) {
    znodes.read(
        FeatureZnode.PATH,
        false,
        result -> {
          String old = result.isOk() ? oldVersion(result.get().data()) : null;
          if (settings.config().settings().isSet(KEY)) {
            String set = settings.config().controller().interBrokerVersion();
            if (old != null && settings.format().featureVersion() > 1) {
              log.warn(
                  "{} is {}, but the cluster's znodes have the format of {}. Brokers older than {}"
                      + " cannot read what this broker writes as controller; upgrade them first or"
                      + " lower the setting",
                  KEY,
                  set,
                  old,
                  SINCE_NEW_FEATURES);
            }
            found.accept(settings.format());
            return;
          }
          if (old != null) {
            log.info(
                "The cluster was written by brokers older than {}, using the znode format of {}",
                SINCE_NEW_FEATURES,
                old);
          }
          found.accept(old == null ? settings.format() : ZnodeFormat.of(old));
        });
  }

  /**
   * Returns the old protocol version that the feature znode indicates, or null for a current
   * cluster.
   */
  private static @Nullable String oldVersion(byte @Nullable [] data) {
    try {
      return !FeatureZnode.isOfOldBrokers(data)
          ? null
          : FeatureZnode.read(data).enabled() ? OLD : BEFORE_FEATURES;
    } catch (ZnodeFormatException damaged) {
      log.error(
          "Cannot parse the feature znode ({}), assuming a cluster of old brokers. Set {} to"
              + " override",
          damaged.getMessage(),
          KEY);
      return OLD; // Every broker can read this format.
    }
  }
}
