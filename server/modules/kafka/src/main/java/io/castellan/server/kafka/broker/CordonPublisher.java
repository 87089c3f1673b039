package io.castellan.server.kafka.broker;

import io.castellan.kafka.protocol.ErrorCode;
import io.castellan.kafka.protocol.metadata.MetadataVersion;
import io.castellan.server.config.BalanceKeys;
import io.castellan.server.config.ConfigException;
import io.castellan.server.config.CordonSettings;
import io.castellan.server.config.Settings;
import io.castellan.server.config.dynamic.ConfigEntity;
import io.castellan.server.kafka.handler.config.EntityConfigUpdater;
import io.castellan.server.kafka.membership.BrokerLifecycle;
import io.castellan.server.kafka.membership.MetadataCache;
import io.castellan.server.kafka.metadata.ClusterImage;
import io.castellan.server.kafka.partition.LogDirectories;
import java.nio.file.Path;
import java.util.Set;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Applies {@code cordoned.log.dirs} to the log directories, and makes it known to those who place
 * replicas (KIP-1066). A KRaft controller learns it from the heartbeats. In ZooKeeper mode any
 * broker may place replicas, so this one keeps {@link BalanceKeys#CORDONED} in its dynamic config.
 * Owned by the controller lane.
 */
final class CordonPublisher {
  private static final Logger log = LoggerFactory.getLogger(CordonPublisher.class);
  private static final int RECHECK_MS = 50;
  private static final int RETRY_MS = 10_000;

  private final BrokerLifecycle lifecycle;
  private final LogDirectories directories;
  private final ConfigEntity self;
  private @Nullable Settings settings;
  private boolean isSupported;
  private boolean isWriting;

  CordonPublisher(BrokerLifecycle lifecycle, LogDirectories directories) {
    this.lifecycle = lifecycle;
    this.directories = directories;
    this.self = ConfigEntity.broker(Integer.toString(lifecycle.metadataCache().brokerId()));
  }

  /** Takes the broker's effective config, which is the same instance until it changes. */
  void onImage(ClusterImage image, Settings effective) {
    if (effective != settings || image.supportsCordons() != isSupported) {
      settings = effective;
      isSupported = image.supportsCordons();
      apply(effective, image.config(self).containsKey(CordonSettings.KEY));
    }
    updateMark();
  }

  private void apply(Settings effective, boolean isDynamic) {
    try {
      CordonSettings.check(effective);
    } catch (ConfigException e) {
      log.warn("{}. That entry is ignored", e.getMessage());
    }
    Set<Path> dirs = CordonSettings.dirs(effective);
    if (!isSupported && CordonSettings.coversAllDirs(effective)) {
      log.warn(
          "All log directories are cordoned, but below metadata.version {} this broker still gets new replicas. Upgrade that with kafka-features.sh",
          MetadataVersion.V4_3_IV0);
      // Apache Kafka reports no cordon then. A dynamic value is from a release up to 0.4, and still
      // keeps the balancer away.
      dirs = isDynamic ? dirs : Set.of();
    }
    if (!dirs.equals(directories.cordoned())) {
      directories.setCordoned(dirs);
      lifecycle.onCordonChanged();
      log.info("Changed the cordoned log directories cordoned={}", dirs);
    }
  }

  private void updateMark() {
    MetadataCache cache = lifecycle.metadataCache();
    Set<Path> cordoned = directories.cordoned();
    boolean wanted =
        !cordoned.isEmpty()
            && !cache.image().isKraft()
            && directories.online().stream()
                .allMatch(directory -> cordoned.contains(directory.path()));
    if (isWriting || wanted == cache.image().config(self).containsKey(BalanceKeys.CORDONED)) {
      return;
    }
    isWriting = true;
    new EntityConfigUpdater(cache, lifecycle.store().configs(), self)
        .apply(
            stored -> {
              stored.compute(BalanceKeys.CORDONED, (key, old) -> wanted ? BalanceKeys.VALUE : null);
              return stored;
            },
            false,
            error -> onWritten(error.code()));
  }

  private void onWritten(ErrorCode error) {
    if (error != ErrorCode.NONE) {
      log.warn(
          "Cannot tell the other brokers whether this one is cordoned; retrying error={}", error);
    }
    lifecycle
        .metadataCache()
        .lane()
        .schedule(
            error == ErrorCode.NONE ? RECHECK_MS : RETRY_MS,
            () -> {
              isWriting = false;
              updateMark();
            });
  }
}
