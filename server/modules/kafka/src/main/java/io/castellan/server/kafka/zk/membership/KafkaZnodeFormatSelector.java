package io.castellan.server.kafka.zk.membership;

import io.castellan.server.kafka.zk.controller.BrokerMembershipConfig;
import io.castellan.server.kafka.zk.data.FeatureZnode;
import io.castellan.server.kafka.zk.data.KafkaZnodeSchemaVersions;
import io.castellan.server.kafka.zk.data.MalformedKafkaZnodeException;
import io.castellan.server.kafka.zk.store.RetryingZkClient;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Chooses the znode format that this broker writes. It follows {@code
 * inter.broker.protocol.version} if that is set, and otherwise uses a format that the existing
 * brokers can read, so that joining an old cluster does not crash them.
 */
final class KafkaZnodeFormatSelector {
  private static final Logger log = LoggerFactory.getLogger(KafkaZnodeFormatSelector.class);
  private static final String IBP_KEY = "inter.broker.protocol.version";
  private static final String OLD_CLUSTER_VERSION = "2.7";
  private static final String PRE_FEATURES_VERSION = "2.6";

  /**
   * The first Kafka release that writes version 2 of the {@code /feature} znode, which older
   * brokers cannot read.
   */
  private static final String FEATURE_ZNODE_V2_VERSION = "3.3";

  private KafkaZnodeFormatSelector() {}

  static void detect(
      RetryingZkClient znodes,
      BrokerMembershipConfig membershipConfig,
      Consumer<KafkaZnodeSchemaVersions> callback) {
    znodes.read(
        FeatureZnode.PATH,
        false,
        result -> {
          String oldVersion = result.isOk() ? detectOldVersion(result.get().data()) : null;
          if (membershipConfig.config().settings().isSet(IBP_KEY)) {
            String configured = membershipConfig.config().controller().interBrokerVersion();
            if (oldVersion != null && membershipConfig.format().featureVersion() > 1) {
              log.warn(
                  "The configured {}={} is newer than the Kafka {} metadata format found in"
                      + " ZooKeeper. If this broker becomes controller, brokers older than Kafka {}"
                      + " cannot read what it writes. Upgrade them first or lower the setting",
                  IBP_KEY,
                  configured,
                  oldVersion,
                  FEATURE_ZNODE_V2_VERSION);
            }
            callback.accept(membershipConfig.format());
            return;
          }
          if (oldVersion != null) {
            log.info(
                "Found ZooKeeper metadata from brokers older than Kafka {}; this broker writes"
                    + " znodes in the Kafka {} format to stay compatible with them",
                FEATURE_ZNODE_V2_VERSION,
                oldVersion);
          }
          callback.accept(
              oldVersion == null
                  ? membershipConfig.format()
                  : KafkaZnodeSchemaVersions.of(oldVersion));
        });
  }

  /**
   * Infers an old inter-broker protocol version from the cluster's {@code /feature} znode. Returns
   * null if the znode is not in the old format (version 1). If the znode cannot be parsed, the
   * cluster is assumed to be old.
   */
  private static @Nullable String detectOldVersion(byte @Nullable [] data) {
    try {
      return !FeatureZnode.isVersion1(data)
          ? null
          : FeatureZnode.decode(data).enabled() ? OLD_CLUSTER_VERSION : PRE_FEATURES_VERSION;
    } catch (MalformedKafkaZnodeException e) {
      log.error(
          "Cannot parse the /feature znode ({}); assuming that the cluster has old brokers and"
              + " writing znodes in their format. Set {} to choose the format",
          e.getMessage(),
          IBP_KEY);
      // Fall back to the old znode format, which every broker can read.
      return OLD_CLUSTER_VERSION;
    }
  }
}
