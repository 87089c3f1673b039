package io.castellan.server.kafka.zk.controller;

import io.castellan.server.kafka.zk.data.FeatureZnode;
import io.castellan.server.kafka.zk.data.KafkaZnodeSchemaVersions;
import io.castellan.server.kafka.zk.data.MalformedKafkaZnodeException;
import io.castellan.server.kafka.zk.store.RetryingZkClient;
import io.castellan.zk.protocol.CreateMode;
import io.castellan.zk.protocol.KeeperError;
import java.util.Arrays;
import java.util.Map;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Prepares the {@code /feature} znode when a controller starts (KIP-584). The znode is created, or
 * rewritten in the format of the configured inter-broker protocol version; finalized feature levels
 * are kept. If that version is below 2.7, features are marked as disabled, so that joining brokers
 * can recognize an old cluster.
 */
final class FeatureZnodeInitializer {
  private static final Logger log = LoggerFactory.getLogger(FeatureZnodeInitializer.class);

  private FeatureZnodeInitializer() {}

  static void run(RetryingZkClient znodes, KafkaZnodeSchemaVersions format, Runnable done) {
    boolean enabled = format.featureVersion() > 0;
    znodes.read(
        FeatureZnode.PATH,
        false,
        result -> {
          if (result.error() == KeeperError.NO_NODE) {
            byte[] empty = new FeatureZnode(enabled, Map.of()).encode(format);
            znodes.create(FeatureZnode.PATH, empty, CreateMode.PERSISTENT, created -> done.run());
          } else if (result.isOk()) {
            FeatureZnode found;
            try {
              found = FeatureZnode.decode(result.get().data());
            } catch (MalformedKafkaZnodeException e) {
              log.error(
                  "Cannot parse the /feature znode, leaving it unchanged: {}", e.getMessage());
              // Continue the controller's startup, because partition leader elections do not depend
              // on the /feature znode.
              done.run();
              return;
            }
            byte[] desired =
                new FeatureZnode(enabled, enabled && found.enabled() ? found.maxLevels() : Map.of())
                    .encode(format);
            if (Arrays.equals(desired, result.get().data())) {
              done.run();
            } else {
              log.info(
                  "Updating the /feature znode to match inter.broker.protocol.version features={}",
                  found.maxLevels());
              znodes.write(
                  FeatureZnode.PATH, desired, result.get().stat().version(), w -> done.run());
            }
          } else if (result.error() != KeeperError.SESSION_EXPIRED) {
            log.error(
                "Cannot read the feature znode, leaving it unchanged. Check its ACL path={}"
                    + " error={}",
                FeatureZnode.PATH,
                result.error());
            done.run();
          }
        });
  }
}
