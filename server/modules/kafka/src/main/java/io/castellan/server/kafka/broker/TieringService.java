package io.castellan.server.kafka.broker;

import io.castellan.kafka.protocol.Uuid;
import io.castellan.server.config.ConfigException;
import io.castellan.server.config.Settings;
import io.castellan.server.config.TieredStorageSettings;
import io.castellan.server.kafka.log.RemoteLog;
import io.castellan.server.kafka.logcluster.BrokerLogCluster;
import io.castellan.server.kafka.membership.BrokerLifecycle;
import io.castellan.server.kafka.partition.LogDirectories;
import io.castellan.server.kafka.partition.PartitionHandle;
import io.castellan.server.kafka.partition.RemoteLogService;
import io.castellan.server.kafka.tier.RemoteLogManager;
import io.castellan.server.kafka.tier.layout.RemoteStorage;
import io.castellan.server.kafka.tier.metadata.MetadataConfig;
import io.castellan.server.kafka.tier.metadata.MetadataLogin;
import io.castellan.server.kafka.tier.metadata.RemoteLogMetadata;
import java.io.IOException;
import java.util.Map;
import java.util.Objects;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Assembles tiered storage. The store is checked before any log is opened, but the manager needs
 * the replicas, which in turn need this service.
 */
final class TieringService implements RemoteLogService {
  private static final Logger log = LoggerFactory.getLogger(TieringService.class);

  private final Settings fileSettings;
  private final MetadataConfig metadataConfig;
  private final RemoteStorage storage;
  private volatile @Nullable RemoteLogManager manager;

  private TieringService(
      Settings settings, LogDirectories directories, BrokerResourceManager runtime) {
    this.fileSettings = settings;
    this.metadataConfig = MetadataConfig.of(settings);
    this.storage = runtime.add(RemoteLogManager.openStorage(settings, directories));
  }

  /**
   * Returns the service, or null if the broker has no tiered storage.
   *
   * @throws ConfigException if the store's config is invalid
   */
  static @Nullable TieringService open(
      Settings settings, LogDirectories directories, BrokerResourceManager runtime) {
    if (!settings.getBoolean(TieredStorageSettings.SYSTEM_KEY)) {
      return null;
    }
    RemoteLogManager.check(settings).forEach(warning -> log.warn("{}", warning));
    return TieredStorageSettings.isOn(settings)
        ? new TieringService(settings, directories, runtime)
        : null;
  }

  /** Starts the manager. Call it before the replicas get their roles. */
  RemoteLogManager start(
      DynamicBrokerConfig settings,
      BrokerLifecycle lifecycle,
      BrokerLogCluster cluster,
      BrokerResourceManager runtime) {
    if (!lifecycle.store().topics().assignsTopicIds()) {
      throw new ConfigException(
          "Tiered storage needs topic ids. Set inter.broker.protocol.version to 2.8 or later");
    }
    RemoteLogMetadata metadata =
        new RemoteLogMetadata(
            metadataConfig,
            cluster,
            dialer(cluster, "consumer"),
            dialer(cluster, "producer"),
            runtime.startLane("remote-metadata"));
    RemoteLogManager started =
        runtime.add(
            new RemoteLogManager(
                lifecycle, settings.effective(), storage, metadata, runtime.maintenanceLane()));
    settings.subscribe(started::reconfigure);
    manager = started;
    return started;
  }

  private RemoteLogMetadata.Dialer dialer(BrokerLogCluster cluster, String role) {
    MetadataLogin login = MetadataLogin.of(fileSettings, role);
    Map<String, String> keys = MetadataLogin.clientKeys(fileSettings, role);
    try {
      return login == null
          ? (brokerId, clientId) -> cluster.client(brokerId, clientId, keys)
          : cluster.clientsAs(login.listener(), login.security(), keys)::apply;
    } catch (IOException | ConfigException e) {
      throw new ConfigException(metadataConfig.prefix() + "*: " + e.getMessage());
    }
  }

  @Override
  public RemoteLog open(PartitionHandle partition, Uuid topicId) {
    return Objects.requireNonNull(manager, "Tiered storage has not started")
        .open(partition, topicId);
  }
}
