package io.castellan.server.kafka.tier;

import io.castellan.kafka.protocol.Uuid;
import io.castellan.server.config.Settings;
import io.castellan.server.config.TieredStorageSettings;
import io.castellan.server.kafka.log.RemoteLog;
import io.castellan.server.kafka.membership.BrokerLifecycle;
import io.castellan.server.kafka.partition.LogDirectories;
import io.castellan.server.kafka.partition.PartitionHandle;
import io.castellan.server.kafka.partition.RemoteLogService;
import io.castellan.server.kafka.tier.backend.StorageBackend;
import io.castellan.server.kafka.tier.layout.RemoteStorage;
import io.castellan.server.kafka.tier.metadata.MetadataLogin;
import io.castellan.server.kafka.tier.metadata.RemoteLogMetadata;
import io.castellan.server.kafka.tier.metadata.RemotePartition;
import io.castellan.server.kafka.tier.metadata.RemoteSegment;
import io.castellan.server.kafka.tier.metadata.RemoteSegments;
import io.castellan.server.lane.BoundedWorkerPool;
import io.castellan.server.lane.Lane;
import io.castellan.server.metrics.MetricLabels;
import io.castellan.server.metrics.MetricRegistry;
import io.castellan.server.metrics.PerEntityMetrics;
import io.castellan.server.objectstore.ObjectStore;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** A broker's tiered storage: the entry point of this package. Thread-safe. */
public final class RemoteLogManager implements RemoteLogService, AutoCloseable {
  private static final Logger log = LoggerFactory.getLogger(RemoteLogManager.class);

  static final String INDEX_CACHE_KEY = "remote.log.index.file.cache.total.size.bytes";

  /** The only directory besides the partitions' that Apache Kafka tolerates in a log directory. */
  public static final String CACHE_DIRECTORY = "remote-log-index-cache";

  private final TierContext context;
  private final Lane timer;
  private final DeletedTopicCleaner deletedTopics;
  private final Set<TieredPartition> partitions = ConcurrentHashMap.newKeySet();

  /**
   * Checks the config of a broker that asks for tiered storage, and returns warnings about it.
   * Touches neither the store nor a log directory.
   *
   * @throws ConfigException if a key is missing or invalid
   */
  public static List<String> check(Settings settings) {
    String reasonOff = TieredStorageSettings.reasonOff(settings);
    if (reasonOff != null) {
      return List.of(
          "Tiered storage is off, and this broker will not serve tiered topics: " + reasonOff);
    }
    for (String role : List.of("consumer", "producer")) {
      var _ = MetadataLogin.of(settings, role);
    }
    Map<String, String> keys = TieredStorageSettings.storageKeys(settings);
    String ignored =
        Stream.concat(
                StorageBackend.parse(keys).ignoredKeys().stream(),
                RemoteStorage.check(keys).stream())
            .map(key -> TieredStorageSettings.storagePrefix(settings) + key)
            .collect(Collectors.joining(", "));
    return ignored.isEmpty()
        ? List.of()
        : List.of("no effect: " + ignored + " (the built-in store does not use it)");
  }

  /**
   * Opens the store of a config that {@link #check} has accepted, without contacting it.
   *
   * @param directories the first that is online holds the cached files by default
   */
  public static RemoteStorage openStorage(Settings settings, LogDirectories directories) {
    Map<String, String> keys = TieredStorageSettings.storageKeys(settings);
    ObjectStore store = StorageBackend.parse(keys).open();
    log.info("Tiered storage is on store={}", store);
    return new RemoteStorage(
        store,
        keys,
        () ->
            directories.online().stream()
                .map(directory -> directory.path().resolve(CACHE_DIRECTORY))
                .toList(),
        settings.getLong(INDEX_CACHE_KEY));
  }

  /**
   * Starts the periodic work.
   *
   * @param storage closed by {@link #close}, as is {@code metadata}
   */
  public RemoteLogManager(
      BrokerLifecycle cluster,
      Settings settings,
      RemoteStorage storage,
      RemoteLogMetadata metadata,
      Lane timer) {
    this.context =
        new TierContext(cluster.metadataCache().brokerId(), settings, storage, metadata, timer);
    this.timer = timer;
    this.deletedTopics = new DeletedTopicCleaner(context, cluster);
    context.reconfigure(settings);
    timer.execute(this::poll);
  }

  /** Applies the dynamic broker config. */
  public void reconfigure(Settings settings) {
    context.reconfigure(settings);
  }

  private void poll() {
    if (!context.closed) {
      partitions.forEach(TieredPartition::poll);
      deletedTopics.poll();
      timer.schedule(context.intervalMs, this::poll);
    }
  }

  @Override
  public RemoteLog open(PartitionHandle handle, Uuid topicId) {
    TieredPartition partition =
        new TieredPartition(
            context, handle, new RemotePartition(handle.topicPartition(), topicId), this::onClosed);
    context.metadata.watch(partition.id());
    context.metrics.onOpened(partition);
    partitions.add(partition);
    return partition;
  }

  private void onClosed(TieredPartition partition, boolean topicDeleted) {
    partitions.remove(partition);
    context.metrics.onClosed(partition);
    context.problems.forget(partition.id());
    context.orphans.forget(partition.id());
    if (topicDeleted) {
      deletedTopics.onDeleted(partition.id(), partition.wasLeader());
    } else {
      context.metadata.unwatch(partition.id());
    }
  }

  /** Returns why segments cannot be uploaded, deleted or read at present, or null. */
  public @Nullable String problem() {
    String metadata = context.metadata.problem();
    return metadata != null ? metadata : context.problems.latest();
  }

  /** Returns the size of a hosted partition's uploaded segments, or null if it is not known. */
  public @Nullable Long remoteBytes(PartitionHandle partition) {
    Uuid topicId = partition.topicId();
    RemoteSegments segments =
        topicId == null
            ? null
            : context.metadata.segments(new RemotePartition(partition.topicPartition(), topicId));
    return segments == null
        ? null
        : segments.all().stream()
            .filter(segment -> segment.state() == RemoteSegment.State.COPY_FINISHED)
            .mapToLong(RemoteSegment::sizeBytes)
            .sum();
  }

  public void declareMetrics(MetricRegistry registry) {
    context.metrics.declare(registry, context);
    PerEntityMetrics<?> quotas = registry.forOne(this, MetricLabels.NONE);
    context.copyQuota.declareMetrics(quotas);
    context.fetchQuota.declareMetrics(quotas);
  }

  /** Abandons the uploads in progress. The next leader deletes what they leave. */
  @Override
  public void close() {
    context.closed = true;
    context.copyQuota.close();
    List<BoundedWorkerPool> pools =
        List.of(context.copiers, context.cleaners, context.sweepers, context.readers);
    // An interrupt would close the files that a task shares with the log.
    pools.forEach(BoundedWorkerPool::shutdown);
    context.metadata.close();
    context.storage.close();
    pools.forEach(BoundedWorkerPool::awaitTermination);
  }
}
