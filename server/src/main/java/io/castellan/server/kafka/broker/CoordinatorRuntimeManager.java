package io.castellan.server.kafka.broker;

import io.castellan.kafka.protocol.record.Compression;
import io.castellan.server.config.BrokerThreadCounts;
import io.castellan.server.kafka.coordinator.CoordinatorDiskAccess;
import io.castellan.server.kafka.coordinator.CoordinatorLog;
import io.castellan.server.kafka.coordinator.CoordinatorRuntime;
import io.castellan.server.kafka.coordinator.CoordinatorShard;
import io.castellan.server.kafka.coordinator.CoordinatorShardLoader;
import io.castellan.server.kafka.coordinator.CoordinatorStateCheckpointStore;
import io.castellan.server.kafka.log.dir.LogDirectory;
import io.castellan.server.kafka.membership.MetadataCache;
import io.castellan.server.kafka.metadata.TopicImage;
import io.castellan.server.kafka.partition.HostedPartitionRegistry;
import io.castellan.server.kafka.partition.ThreadSafePartitionFacade;
import io.castellan.server.lane.Lane;
import io.castellan.server.lane.LaneGroup;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.Executor;
import java.util.function.IntFunction;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * Runs the shards of the group, transaction and share coordinators. Each coordinator keeps its
 * state in an internal topic, with one shard per partition, and all of them share the same lanes.
 */
final class CoordinatorRuntimeManager implements AutoCloseable {

  private final MetadataCache metadataCache;
  private final HostedPartitionRegistry partitions;
  private final LaneGroup lanes;

  /** The lane that schedules the trimming of the coordinators' logs. */
  private final Lane maintenanceLane;

  private final List<LogDirThreads> diskThreads = new ArrayList<>();

  /**
   * The threads that may block on one log directory's disk, and the checkpoint files there.
   *
   * @param checkpointWriter separate from the loader, so that writing a checkpoint never delays a
   *     load that clients are waiting for
   */
  private record LogDirThreads(
      Path directory,
      Executor loader,
      Lane checkpointWriter,
      List<CoordinatorStateCheckpointStore> openCheckpoints) {}

  CoordinatorRuntimeManager(
      BrokerResourceManager runtime, MetadataCache metadataCache, BrokerStorageLayer storage) {
    BrokerThreadCounts sizing = storage.sizing();
    this.metadataCache = metadataCache;
    this.partitions = storage.partitions();
    this.lanes = runtime.startLanes("shard", sizing.coordinatorLanes());
    this.maintenanceLane = runtime.startLane("shard-maintenance");
    List<LogDirectory> online = storage.directories().online();
    for (LogDirectory directory : online) {
      String suffix = online.size() == 1 ? "" : "-" + diskThreads.size();
      diskThreads.add(
          new LogDirThreads(
              directory.path(),
              runtime.startBlockingPool("shard-loader" + suffix, sizing.coordinatorLoaders()),
              online.size() == 1 ? maintenanceLane : runtime.startLane("shard-checkpoint" + suffix),
              new ArrayList<>()));
    }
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

  Lane maintenanceLane() {
    return maintenanceLane;
  }

  /**
   * Creates the runtime of one coordinator.
   *
   * @param checkpointFile the name of the file in each log directory that speeds up loading, or
   *     null to keep none; it holds derived state and may be deleted
   */
  <S extends CoordinatorShard> CoordinatorRuntime<S> createRuntime(
      String topic,
      Supplier<S> shardFactory,
      CoordinatorLog log,
      @Nullable String checkpointFile,
      Compression compression) {
    CoordinatorStateCheckpointStore none = CoordinatorStateCheckpointStore.none(topic, log);
    Map<Path, CoordinatorDiskAccess> disks = new HashMap<>();
    for (LogDirThreads threads : diskThreads) {
      CoordinatorStateCheckpointStore checkpoints = none;
      if (checkpointFile != null) {
        checkpoints =
            new CoordinatorStateCheckpointStore(
                topic, threads.directory.resolve(checkpointFile), log, threads.checkpointWriter);
        threads.openCheckpoints.add(checkpoints);
      }
      disks.put(threads.directory, new CoordinatorDiskAccess(threads.loader, checkpoints));
    }
    // Loading a partition that is no longer hosted fails without touching a disk.
    CoordinatorDiskAccess noDisk = new CoordinatorDiskAccess(maintenanceLane, none);
    IntFunction<CoordinatorDiskAccess> diskOf =
        partition -> {
          ThreadSafePartitionFacade hosted = partitions.find(topic, partition);
          return hosted == null ? noDisk : disks.getOrDefault(hosted.logDirectory(), noDisk);
        };
    return new CoordinatorRuntime<>(
        lanes, new CoordinatorShardLoader<>(topic, shardFactory, log, diskOf), compression);
  }

  /** Returns the number of partitions of an internal topic, or 0 while it does not exist. */
  int partitionCount(String topic) {
    TopicImage image = metadataCache.image().topic(topic);
    return image == null ? 0 : image.partitions().size();
  }

  /**
   * Aborts any running reads of coordinator checkpoint files, and queues the closing of these files
   * on the lanes that write them.
   */
  @Override
  public void close() {
    for (LogDirThreads threads : diskThreads) {
      threads.openCheckpoints.forEach(CoordinatorStateCheckpointStore::stop);
      threads.openCheckpoints.forEach(store -> threads.checkpointWriter.execute(store::close));
    }
  }
}
