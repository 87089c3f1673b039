package io.castellan.server.kafka.controller;

import io.castellan.server.kafka.znodes.FeatureZnode;
import io.castellan.server.kafka.znodes.ZnodeFormat;
import io.castellan.server.kafka.znodes.ZnodeFormatException;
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
final class FeatureSetup {
  private static final Logger log = LoggerFactory.getLogger(FeatureSetup.class);

  private FeatureSetup() {}

  static void run(Znodes znodes, ZnodeFormat format, Runnable done) {
    boolean enabled = format.featureVersion() > 0;
    znodes.read(
        FeatureZnode.PATH,
        false,
        result -> {
          if (result.error() == KeeperError.NO_NODE) {
            byte[] none = new FeatureZnode(enabled, Map.of()).write(format);
            znodes.create(FeatureZnode.PATH, none, CreateMode.PERSISTENT, created -> done.run());
          } else if (result.isOk()) {
            FeatureZnode found;
            try {
              found = FeatureZnode.read(result.get().data());
            } catch (ZnodeFormatException damaged) {
              log.error(
                  "Cannot parse the feature znode, leaving it unchanged: {}", damaged.getMessage());
              done.run(); // Leader election does not depend on this znode.
              return;
            }
            byte[] wanted =
                new FeatureZnode(enabled, enabled && found.enabled() ? found.maxLevels() : Map.of())
                    .write(format);
            if (Arrays.equals(wanted, result.get().data())) {
              done.run();
            } else {
              log.info(
                  "Rewriting the feature znode in the current format features={}",
                  found.maxLevels());
              znodes.write(
                  FeatureZnode.PATH, wanted, result.get().stat().version(), w -> done.run());
            }
          }
        });
  }
}
