package io.castellan.server.kafka.broker;

import io.castellan.server.config.BrokerConfig;
import io.castellan.server.config.BrokerThreadCounts;
import io.castellan.server.config.CleanerSettings;
import io.castellan.server.config.LogDirLimits;
import io.castellan.server.config.LogSettings;
import io.castellan.server.config.ProducerStateSettings;
import io.castellan.server.kafka.log.cleaner.LogCleanerBuffers;
import io.castellan.server.kafka.log.dir.LogDirectory;
import io.castellan.server.kafka.log.segment.OpenSegmentCache;
import io.castellan.server.kafka.membership.BrokerLifecycle;
import io.castellan.server.kafka.partition.HostedPartitionMetrics;
import io.castellan.server.kafka.partition.HostedPartitionRegistry;
import io.castellan.server.kafka.partition.LogDirLanes;
import io.castellan.server.kafka.partition.LogDirStallDetector;
import io.castellan.server.kafka.partition.LogDirectories;
import io.castellan.server.kafka.partition.LogDirectoryMetrics;
import io.castellan.server.kafka.partition.LogMaintenanceScheduler;
import io.castellan.server.kafka.partition.LogManager;
import io.castellan.server.kafka.partition.ReplicaManager;
import io.castellan.server.kafka.partition.ReplicaStateChangeApplier;
import io.castellan.server.kafka.partition.StalledDiskGuard;
import io.castellan.server.kafka.partition.cleaner.LogCleaner;
import io.castellan.server.kafka.partition.move.ReplicaAlterLogDirsManager;
import io.castellan.server.kafka.store.UnsupportedTopics;
import io.castellan.server.lane.BackgroundIoExecutor;
import io.castellan.server.lane.Lane;
import io.castellan.server.lane.LaneGroup;
import io.castellan.server.metrics.MetricRegistry;
import java.util.List;
import java.util.function.IntConsumer;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The broker's storage layer: the logs and replicas, and the background work on them (retention,
 * flushing, compaction and moves between log directories).
 *
 * @param cleaner null if compaction is disabled
 */
record BrokerStorageLayer(
    LogManager logManager,
    ReplicaManager replicaManager,
    ReplicaAlterLogDirsManager mover,
    @Nullable LogCleaner cleaner,
    LogDirStallDetector stallDetector,
    BrokerThreadCounts sizing) {
  private static final Logger log = LoggerFactory.getLogger(BrokerStorageLayer.class);

  /**
   * How long non-urgent background disk writes are postponed, so that they do not slow down topic
   * creation. The delay is long enough to create a topic with a thousand partitions.
   */
  private static final int DISK_WORK_DELAY_MS = 2_000;

  HostedPartitionRegistry partitions() {
    return replicaManager.registry();
  }

  LogDirectories directories() {
    return logManager.directories();
  }

  /** Declares the metrics of the partitions, the log directories and the log cleaner. */
  void declareMetrics(MetricRegistry registry) {
    HostedPartitionMetrics.declare(registry, partitions());
    LogDirectoryMetrics.declare(registry, logManager);
    if (cleaner != null) {
      cleaner.declareMetrics(registry);
    }
  }

  /** Recovers the logs and starts the background work. */
  static BrokerStorageLayer start(
      BrokerConfig config,
      DynamicBrokerConfig settings,
      LogDirectories directories,
      BrokerLifecycle lifecycle,
      UnsupportedTopics unsupported,
      ReplicationService replication,
      BrokerResourceManager runtime) {
    BrokerThreadCounts sizing = BrokerThreadCounts.of(settings.effective());
    List<LogDirectory> online = directories.online();
    LogDirLimits limits = LogDirLimits.of(config.settings());
    int maxOpenSegments =
        limits.maxOpenSegments().orElseGet(OpenSegmentCache::defaultMaxOpenSegments);
    logSizes(config, settings, sizing, maxOpenSegments);
    LogManager logManager =
        new LogManager(
            directories,
            directory -> createLanes(online, directory, sizing, runtime),
            runtime.maintenanceLane(),
            maxOpenSegments);
    HostedPartitionRegistry partitions = new HostedPartitionRegistry();
    LaneGroup moverLanes = runtime.createLanes("log-mover", online.size());
    ReplicaAlterLogDirsManager mover =
        new ReplicaAlterLogDirsManager(
            logManager,
            partitions,
            target -> moverLanes.all().get(online.indexOf(target)),
            replication::moveBytesPerSecond);
    ReplicaManager replicaManager =
        ReplicaManager.open(
            replicaSettings(config, settings, lifecycle, unsupported),
            logManager,
            partitions,
            replication.replicationContext(),
            mover,
            lifecycle::reportLogDirEvent);
    // Resources are closed in reverse order of registration. Register the log manager first, so
    // that it is closed after every component that writes to the logs.
    runtime.addLogManager(logManager);
    runtime.add(replication);
    runtime.add(moverLanes).start();
    settings.subscribe(replication::reconfigure);
    LogMaintenanceScheduler maintenance =
        new LogMaintenanceScheduler(
            maintenanceSettings(config),
            () -> ProducerStateSettings.of(settings.effective()).expirationMs(),
            logManager,
            runtime.maintenanceLane(),
            runtime.startLanes("log-flush", config.logs().dirs().size()));
    maintenance.start();
    LogCleaner cleaner = null;
    if (config.cleaner().enabled() && config.cleaner().threads() != 0) {
      cleaner = startCleaner(logManager, partitions, maintenance, settings, runtime);
    } else {
      log.warn(
          "The log cleaner is disabled, so compacted topics will grow without limit. Check"
              + " log.cleaner.enable and log.cleaner.threads");
    }
    runtime.add(mover);
    // With a single directory, the maintenance lane writes to it.
    Lane watcher = online.size() > 1 ? runtime.maintenanceLane() : lifecycle.metadataCache().lane();
    LogDirStallDetector stallDetector =
        new LogDirStallDetector(logManager, watcher, limits.stallTimeoutMs());
    if (online.size() == 1) {
      stallDetector.ignoreCheckpointLane();
    } else if (cleaner != null) {
      stallDetector.onChange(cleaner::onStalledLanesChanged);
      cleaner.probeDisksEvery(limits.stallTimeoutMs());
    }
    stallDetector.start();
    return new BrokerStorageLayer(
        logManager, replicaManager, mover, cleaner, stallDetector, sizing);
  }

  /** Registers a listener for the number of lanes that are blocked by a stalled disk. */
  void onStalledLanesChanged(IntConsumer listener) {
    stallDetector.onChange(listener);
  }

  /**
   * Wraps the code that applies LeaderAndIsr and StopReplica requests, so that their responses do
   * not wait for one of several disks.
   */
  ReplicaStateChangeApplier withStallProtection(ReplicaStateChangeApplier applier) {
    return directories().online().size() == 1
        ? applier
        : StalledDiskGuard.wrap(applier, replicaManager, stallDetector);
  }

  private static LogDirLanes createLanes(
      List<LogDirectory> online,
      LogDirectory directory,
      BrokerThreadCounts sizing,
      BrokerResourceManager runtime) {
    String suffix = online.size() == 1 ? "" : "-" + online.indexOf(directory);
    LaneGroup storage = runtime.createLanes("storage" + suffix, sizing.storageLanesPerDir());
    Lane checkpoints = runtime.maintenanceLane();
    if (online.size() > 1) {
      checkpoints = runtime.addMaintenanceTask(runtime.createLane("log-checkpoint" + suffix));
      checkpoints.startOnDemand();
    } else {
      storage.all().forEach(Lane::markVital);
    }
    return new LogDirLanes(
        storage,
        checkpoints,
        new BackgroundIoExecutor(checkpoints, DISK_WORK_DELAY_MS),
        runtime.startBlockingPool("disk-reader" + suffix, sizing.readThreadsPerDir()));
  }

  private static void logSizes(
      BrokerConfig config,
      DynamicBrokerConfig settings,
      BrokerThreadCounts sizing,
      int maxOpenSegments) {
    log.info(
        "Chose the broker's thread counts and its limit on open segments cores={} maxHeapMb={} logDirs={} eventLoops={}"
            + " storageThreadsPerDir={} readThreadsPerDir={} recoveryThreadsPerDir={}"
            + " coordinatorThreads={} maxOpenSegments={}",
        Runtime.getRuntime().availableProcessors(),
        Runtime.getRuntime().maxMemory() >> 20,
        config.logs().dirs().size(),
        config.sockets().eventLoops(),
        sizing.storageLanesPerDir(),
        sizing.readThreadsPerDir(),
        LogSettings.of(settings.effective()).recoveryThreadsPerDir(),
        sizing.coordinatorLanes(),
        maxOpenSegments);
  }

  private static ReplicaManager.Config replicaSettings(
      BrokerConfig config,
      DynamicBrokerConfig settings,
      BrokerLifecycle lifecycle,
      UnsupportedTopics unsupported) {
    LogConfigResolver logConfigs = new LogConfigResolver();
    return new ReplicaManager.Config(
        lifecycle.metadataCache().brokerId(),
        LogSettings.of(settings.effective()).recoveryThreadsPerDir(),
        config.topicDefaults(),
        (topic, stored) -> logConfigs.resolve(topic, stored, settings.effective()),
        unsupported::configAtStartup,
        unsupported::refusalAtStartup,
        unsupported::refusal);
  }

  private static LogCleaner startCleaner(
      LogManager logManager,
      HostedPartitionRegistry partitions,
      LogMaintenanceScheduler maintenance,
      DynamicBrokerConfig settings,
      BrokerResourceManager runtime) {
    LogCleaner cleaner =
        runtime.add(
            new LogCleaner(
                logManager,
                partitions,
                runtime.maintenanceLane(),
                threads -> runtime.createLanes("log-cleaner", threads),
                maintenance::onCleaned));
    settings.subscribe(effective -> cleaner.update(cleanerSettings(CleanerSettings.of(effective))));
    return cleaner;
  }

  private static LogCleaner.Config cleanerSettings(CleanerSettings settings) {
    int threads = Math.max(1, settings.threads());
    // The sizes are dynamic, and a cluster-wide value may have been chosen for larger brokers. The
    // map is on the heap, beside state that may fill half of it; a full map only costs passes.
    long heap = Runtime.getRuntime().maxMemory();
    long mapBytes = Math.min(settings.dedupeBufferBytes(), heap / 8);
    int ioBytes = (int) Math.min(settings.ioBufferBytes(), heap / 16);
    return new LogCleaner.Config(
        threads,
        settings.backoffMs(),
        new LogCleanerBuffers.Limits(
            mapBytes / threads, settings.loadFactor(), ioBytes / threads / 2),
        settings.bytesPerSecond());
  }

  private static LogMaintenanceScheduler.Config maintenanceSettings(BrokerConfig config) {
    return new LogMaintenanceScheduler.Config(
        config.logs().initialTaskDelayMs(),
        config.logs().retentionCheckMs(),
        config.logs().flushSchedulerIntervalMs(),
        config.logs().highWatermarkCheckpointMs(),
        Math.min(config.logs().recoveryPointCheckpointMs(), config.logs().logStartCheckpointMs()),
        config.producers().expirationCheckMs(),
        Math.max(1, config.replication().lagTimeMs() / 2));
  }
}
