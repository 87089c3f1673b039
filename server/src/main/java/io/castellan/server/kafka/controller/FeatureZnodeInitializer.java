package io.castellan.server.kafka.controller;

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
 * Prepares {@code /feature} when a controller starts (KIP-584). It creates the znode or rewrites it
 * in the format of the current protocol version, keeping the finalized levels. Below protocol
 * version 2.7 it marks features as disabled, which lets joining brokers recognize an old cluster.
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
