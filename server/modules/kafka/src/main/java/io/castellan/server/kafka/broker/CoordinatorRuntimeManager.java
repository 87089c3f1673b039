package io.castellan.server.kafka.broker;

import io.castellan.kafka.protocol.record.Compression;
import io.castellan.server.config.BrokerThreadCounts;
import io.castellan.server.heap.LoadGuard;
import io.castellan.server.heap.StateBudget.Scope;
import io.castellan.server.kafka.admin.TopicNames;
import io.castellan.server.kafka.coordinator.CoordinatorLog;
import io.castellan.server.kafka.coordinator.CoordinatorRuntime;
import io.castellan.server.kafka.coordinator.CoordinatorShard;
import io.castellan.server.kafka.coordinator.CoordinatorShardLoader;
import io.castellan.server.kafka.log.dir.LogDirectory;
import io.castellan.server.kafka.membership.MetadataCache;
import io.castellan.server.kafka.metadata.TopicImage;
import io.castellan.server.kafka.partition.HostedPartitionRegistry;
import io.castellan.server.kafka.partition.PartitionHandle;
import io.castellan.server.lane.Lane;
import io.castellan.server.lane.LaneGroup;
import java.io.IOException;
import java.nio.file.DirectoryIteratorException;
import java.nio.file.DirectoryStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.Executor;
import java.util.function.IntFunction;
import java.util.function.Supplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Runs the shards of the group, transaction and share coordinators. Each coordinator keeps its
 * state in an internal topic, with one shard per partition, and all of them share the same lanes.
 */
final class CoordinatorRuntimeManager {
  private static final Logger LOG = LoggerFactory.getLogger(CoordinatorRuntimeManager.class);

  /** The caches of coordinator state that earlier releases keep in each log directory. */
  private static final List<String> OLD_CACHES =
      List.of(".castellan_coordinators", ".castellan_transactions");

  private final MetadataCache metadataCache;
  private final HostedPartitionRegistry partitions;
  private final LaneGroup lanes;
  private final Scope state;
  private final LoadGuard loadGuard;

  /** The lane that schedules the trimming of the coordinators' logs. */
  private final Lane maintenanceLane;

  /** The threads that load shards, by the log directory on which they may block. */
  private final Map<Path, Executor> loaders = new HashMap<>();

  CoordinatorRuntimeManager(
      BrokerResourceManager runtime, MetadataCache metadataCache, BrokerStorageLayer storage) {
    BrokerThreadCounts sizing = storage.sizing();
    this.metadataCache = metadataCache;
    this.partitions = storage.partitions();
    this.state = runtime.state();
    this.loadGuard = new LoadGuard(state.budget(), this::storedBytes);
    this.lanes = runtime.startLanes("shard", sizing.coordinatorLanes());
    lanes.all().forEach(Lane::markVital);
    this.maintenanceLane = runtime.startLane("shard-maintenance");
    List<LogDirectory> online = storage.directories().online();
    for (LogDirectory directory : online) {
      String suffix = online.size() == 1 ? "" : "-" + loaders.size();
      loaders.put(
          directory.path(),
          runtime.startBlockingPool("shard-loader" + suffix, sizing.coordinatorLoaders()));
      OLD_CACHES.forEach(name -> deleteOldCache(directory.path(), name));
    }
  }

  /** Deletes a cache and its companion files, so that a rollback does not find them stale. */
  private static void deleteOldCache(Path directory, String name) {
    if (!Files.exists(directory.resolve(name))) {
      return;
    }
    try (DirectoryStream<Path> files =
        Files.newDirectoryStream(directory, name + "{,.whole,.wal.[0-9]}")) {
      for (Path file : files) {
        Files.delete(file);
      }
      LOG.info(
          "Deleted a cache of an earlier release; coordinators load from their topics file={}",
          directory.resolve(name));
    } catch (IOException | DirectoryIteratorException e) {
      LOG.warn(
          "Failed to delete an unused cache; delete it before a rollback file={} reason={}",
          directory.resolve(name),
          e.toString());
    }
  }

  Scope state() {
    return state;
  }

  LoadGuard loadGuard() {
    return loadGuard;
  }

  private long storedBytes() {
    long bytes = 0;
    for (String topic :
        List.of(
            TopicNames.CONSUMER_OFFSETS,
            TopicNames.TRANSACTION_STATE,
            TopicNames.SHARE_GROUP_STATE)) {
      for (PartitionHandle partition : partitions.ofTopic(topic)) {
        bytes += partition.view().sizeInBytes();
      }
    }
    return bytes;
  }

  MetadataCache metadataCache() {
    return metadataCache;
  }

  HostedPartitionRegistry partitions() {
    return partitions;
  }

  /**
   * Returns one of the lanes that run coordinator shards, for work that is not tied to a particular
   * shard.
   */
  Lane anyLane() {
    return lanes.forHash(0);
  }

  List<Lane> lanes() {
    return lanes.all();
  }

  Lane maintenanceLane() {
    return maintenanceLane;
  }

  /** Creates the runtime of one coordinator. */
  <S extends CoordinatorShard> CoordinatorRuntime<S> createRuntime(
      String topic, Supplier<S> shardFactory, CoordinatorLog log, Compression compression) {
    // Loading a partition that is no longer hosted fails without touching a disk.
    IntFunction<Executor> loaderOf =
        partition -> {
          PartitionHandle hosted = partitions.find(topic, partition);
          return hosted == null
              ? maintenanceLane
              : loaders.getOrDefault(hosted.logDirectory(), maintenanceLane);
        };
    return new CoordinatorRuntime<>(
        lanes, new CoordinatorShardLoader<>(topic, shardFactory, log, loaderOf), compression);
  }

  /** Returns the number of partitions of an internal topic, or 0 while it does not exist. */
  int partitionCount(String topic) {
    TopicImage image = metadataCache.image().topic(topic);
    return image == null ? 0 : image.partitions().size();
  }
}
