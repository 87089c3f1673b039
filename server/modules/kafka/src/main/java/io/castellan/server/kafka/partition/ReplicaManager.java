package io.castellan.server.kafka.partition;

import io.castellan.kafka.protocol.ErrorCode;
import io.castellan.kafka.protocol.Uuid;
import io.castellan.server.config.TopicConfig;
import io.castellan.server.kafka.common.TopicPartition;
import io.castellan.server.kafka.log.PartitionLog;
import io.castellan.server.kafka.log.PartitionLogRecovery;
import io.castellan.server.kafka.log.dir.LogDirectory;
import io.castellan.server.lane.Clock;
import io.castellan.server.lane.Lane;
import io.castellan.server.storage.StorageException;
import java.nio.file.Path;
import java.util.HashSet;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.BiFunction;
import java.util.function.Consumer;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.slf4j.event.Level;

/**
 * Manages the replicas of this broker: recovers them at startup and applies the controller's
 * LeaderAndIsr and StopReplica requests. The logs and their directories belong to the {@link
 * LogManager}.
 *
 * <p>All work on a partition runs on its storage lane, which the {@link StorageLaneAssigner}
 * chooses. This class holds only tables that any thread may read.
 */
public final class ReplicaManager implements ReplicaStateChangeApplier {
  private static final Logger log = LoggerFactory.getLogger(ReplicaManager.class);

  /** The leader epoch of a StopReplica request for a topic that is being deleted. */
  private static final int TOPIC_DELETED_EPOCH = -2;

  private static final long REPORT_DELAY_MS = 200;
  private static final long DELETION_RETRY_MS = 5_000;

  /**
   * The replica manager config.
   *
   * @param brokerId this broker's id
   * @param recoveryThreadsPerDirectory {@code num.recovery.threads.per.data.dir}
   * @param defaults the log config to use until a topic's config is known
   * @param topicConfig builds a log config from a topic's name and overrides; must not throw
   * @param overridesAtStartup returns the overrides with which a topic's logs are opened
   * @param refusalAtStartup returns why a topic's logs must not be opened, or null
   * @param refusal returns why a topic with the given overrides must not be served, or null
   */
  public record Config(
      int brokerId,
      int recoveryThreadsPerDirectory,
      TopicConfig defaults,
      BiFunction<String, Map<String, String>, TopicConfig> topicConfig,
      Function<String, Map<String, String>> overridesAtStartup,
      Function<String, @Nullable String> refusalAtStartup,
      BiFunction<String, Map<String, String>, @Nullable String> refusal) {
    /** Creates a config that refuses no topic. */
    public Config(
        int brokerId,
        int recoveryThreadsPerDirectory,
        TopicConfig defaults,
        BiFunction<String, Map<String, String>, TopicConfig> topicConfig) {
      this(
          brokerId,
          recoveryThreadsPerDirectory,
          defaults,
          topicConfig,
          topic -> Map.of(),
          topic -> null,
          (topic, overrides) -> null);
    }

    TopicConfig configAtStartup(String topic) {
      Map<String, String> overrides = overridesAtStartup.apply(topic);
      return overrides.isEmpty() ? defaults : topicConfig.apply(topic, overrides);
    }
  }

  /** Observes the replicas of this broker. Called on the storage lane of the partition. */
  public interface Listener {
    /** Called after a partition has become a leader or a follower. */
    default void onRoleChanged(Partition partition) {}

    /**
     * Called before the log of a partition is deleted, or after its directory has been renamed with
     * the {@code -stray} suffix.
     */
    default void onDeleted(TopicPartition topicPartition) {}
  }

  private final Config managerConfig;
  private final LogDirectories directories;
  private final Clock clock;
  private final StateChangeLogger stateChanges;
  private final MissingLogRecreationGuard lostLogGuard;
  private final LogManager logManager;
  private final HostedPartitionRegistry registry;
  private final Listener listener;
  private final Runnable requestLeaderAndIsr;
  private final ReplicationContext replicationContext;
  private final Map<TopicPartition, String> corruptLogs = new ConcurrentHashMap<>();
  private final Set<TopicPartition> incompleteAtStartup = new HashSet<>();
  private final DeletedLogCheckpointTracker deletedLogs;
  private final AtomicBoolean reportScheduled = new AtomicBoolean();
  private final AtomicInteger stopsInFlight = new AtomicInteger();

  private ReplicaManager(
      Config managerConfig,
      LogManager logManager,
      HostedPartitionRegistry registry,
      ReplicationContext replicationContext,
      Listener listener,
      Runnable requestLeaderAndIsr) {
    this.managerConfig = managerConfig;
    this.logManager = logManager;
    this.registry = registry;
    this.replicationContext = replicationContext;
    this.listener = listener;
    this.requestLeaderAndIsr = requestLeaderAndIsr;
    this.directories = logManager.directories();
    this.deletedLogs = logManager.deletedLogs();
    this.clock = logManager.clock();
    this.stateChanges = new StateChangeLogger(clock);
    this.lostLogGuard = new MissingLogRecreationGuard(directories);
  }

  /**
   * Opens and recovers every log on disk, then starts the storage lanes. No partition is served
   * until the controller assigns it a role. If this throws, nothing has started and {@code
   * logManager} must not be closed, since that would mark the directories as cleanly shut down.
   *
   * @param registry an empty registry, which receives the partitions that are served
   * @param requestLeaderAndIsr asks the controller to resend this broker's partition states, as is
   *     needed after a replica goes offline, a deletion fails, or a log that failed on a full disk
   *     is created; called on any lane
   */
  public static ReplicaManager open(
      Config managerConfig,
      LogManager logManager,
      HostedPartitionRegistry registry,
      ReplicationContext replicationContext,
      Listener listener,
      Runnable requestLeaderAndIsr) {
    ReplicaManager replicaManager =
        new ReplicaManager(
            managerConfig, logManager, registry, replicationContext, listener, requestLeaderAndIsr);
    replicaManager.recoverLogs();
    logManager.start(managerConfig.defaults().fileDeleteDelayMs());
    return replicaManager;
  }

  private void recoverLogs() {
    PartitionLogStartupLoader loader =
        new PartitionLogStartupLoader(
            directories,
            partition -> logManager.placement(partition).owner(),
            managerConfig::configAtStartup,
            clock);
    loader.run(managerConfig.recoveryThreadsPerDirectory(), managerConfig.refusalAtStartup());
    loader
        .corruptLogs()
        .forEach(
            (partition, cause) -> corruptLogs.put(partition, String.valueOf(cause.getMessage())));
    for (PartitionLogStartupLoader.LoadedLog entry : loader.loadedLogs()) {
      Partition partition = newPartition(entry.directory(), entry.partitionLog());
      entry.owner().put(partition);
      partition.dataLossHandler().restore();
      checkForLostRecords(partition, entry.directory());
      if (partition.dataLossHandler().isPending()) {
        incompleteAtStartup.add(partition.topicPartition());
      }
    }
  }

  /** Returns true if the partition has a log in which recovery found no damage and no loss. */
  public boolean wasIntactAtStartup(TopicPartition topicPartition) {
    return directories.directoryOf(topicPartition) != null
        && !corruptLogs.containsKey(topicPartition)
        && !incompleteAtStartup.contains(topicPartition);
  }

  /**
   * Reports a log that ends below its checkpointed high watermark and has therefore lost committed
   * records. After a power loss, possible data loss is reported for the whole log directory
   * instead.
   */
  private static void checkForLostRecords(Partition partition, LogDirectory directory) {
    PartitionLog opened = partition.log();
    if (opened.logEndOffset() < opened.checkpointedHighWatermark()) {
      partition
          .logger()
          .log(
              log,
              Level.WARN,
              "Replica has lost committed records: its log ends below the checkpointed high"
                  + " watermark. They are fetched again if another replica is in sync",
              partition.topicPartition(),
              "logEndOffset={} highWatermark={}",
              opened.logEndOffset(),
              opened.checkpointedHighWatermark());
      if (!directory.mayHaveLostRecords()) {
        partition.dataLossHandler().onRecordsLost(opened.logEndOffset());
      }
    }
  }

  /**
   * Asks the controller to resend this broker's partition states, coalescing requests within a
   * short delay. Thread-safe.
   */
  void reportToController() {
    if (reportScheduled.compareAndSet(false, true)) {
      Lane lane = logManager.timerLane();
      lane.execute(
          () ->
              lane.schedule(
                  REPORT_DELAY_MS,
                  () -> {
                    reportScheduled.set(false);
                    requestLeaderAndIsr.run();
                  }));
    }
  }

  public LogManager logManager() {
    return logManager;
  }

  /** Returns the registry of the partitions that this broker serves. */
  public HostedPartitionRegistry registry() {
    return registry;
  }

  private Partition newPartition(LogDirectory directory, PartitionLog partitionLog) {
    return new Partition(
        managerConfig.brokerId(),
        logManager,
        directory,
        partitionLog,
        replicationContext,
        registry,
        this::reportToController);
  }

  @Override
  public CompletionStage<ErrorCode> becomeLeaderOrFollower(
      LeaderAndIsrPartitionState partitionState) {
    if (isAlreadyApplied(partitionState)) {
      return CompletableFuture.completedFuture(ErrorCode.STALE_CONTROLLER_EPOCH);
    }
    CompletableFuture<ErrorCode> result = new CompletableFuture<>();
    submit(
        partitionState.topicPartition(), owner -> applyAndRespond(owner, partitionState, result));
    return result;
  }

  /**
   * Runs a state change on the lane that owns the partition, or that will own it once it exists.
   */
  private void submit(TopicPartition topicPartition, Consumer<StorageLane> change) {
    PartitionLaneAssignment placement = logManager.assigner().acquire(topicPartition);
    stateChanges.onSubmitted();
    placement
        .executor()
        .executeOnLaneThread(
            () -> {
              change.accept(placement.owner());
              stateChanges.onApplied();
              logManager.assigner().release(topicPartition, placement);
            });
  }

  /**
   * Applies one partition's state from a LeaderAndIsr request and completes {@code result}.
   *
   * <p>Applying the state may set aside the log of an earlier topic with the same name, as a {@code
   * -stray} directory. In that case {@code result} completes only after the checkpoint files stop
   * listing the old log. Otherwise crash recovery would apply the old log start offset to the new
   * log and delete its records.
   */
  private void applyAndRespond(
      StorageLane owner,
      LeaderAndIsrPartitionState partitionState,
      CompletableFuture<ErrorCode> result) {
    StorageLane.HostedPartition previous = owner.get(partitionState.topicPartition());
    ErrorCode error = applyLeaderAndIsr(owner, partitionState);
    if (previous == null || previous.equals(owner.get(partitionState.topicPartition()))) {
      result.complete(error);
    } else {
      Runnable respond = () -> result.complete(error);
      logManager.refreshCheckpoints(previous.directory(), respond, respond);
    }
  }

  /**
   * Returns true if the partition already has this LeaderAndIsr state. A new controller resends the
   * state of every partition, and unchanged states need not be queued on a storage lane.
   */
  private boolean isAlreadyApplied(LeaderAndIsrPartitionState partitionState) {
    if (stopsInFlight.get() > 0) {
      // A queued StopReplica request may still stop the partition, so the LeaderAndIsr state must
      // be applied even if it looks unchanged.
      return false;
    }
    PartitionHandle served = registry.find(partitionState.topicPartition());
    LogDirectory currentDirectory = directories.directoryOf(partitionState.topicPartition());
    return served != null
        && currentDirectory != null
        && !directories.isOffline(currentDirectory)
        && served.role().error() != ErrorCode.KAFKA_STORAGE_ERROR
        && served.role().leaderEpoch() >= partitionState.leaderEpoch()
        && !partitionState.amends(served.role())
        && (partitionState.topicId().isZero() || partitionState.topicId().equals(served.topicId()))
        && partitionState.replicas().contains(managerConfig.brokerId());
  }

  private ErrorCode applyLeaderAndIsr(
      StorageLane owner, LeaderAndIsrPartitionState partitionState) {
    TopicPartition topicPartition = partitionState.topicPartition();
    owner.retryQueue().remove(topicPartition);
    if (!partitionState.replicas().contains(managerConfig.brokerId())) {
      return ErrorCode.UNKNOWN_TOPIC_OR_PARTITION;
    }
    String refusal =
        managerConfig.refusal().apply(topicPartition.topic(), partitionState.topicConfig());
    if (refusal != null) {
      refuse(owner, topicPartition, refusal);
      return ErrorCode.KAFKA_STORAGE_ERROR;
    }
    TopicConfig config =
        managerConfig.topicConfig().apply(topicPartition.topic(), partitionState.topicConfig());
    LogDirectory currentDirectory = directories.directoryOf(topicPartition);
    if (currentDirectory != null && directories.isOffline(currentDirectory)) {
      return ErrorCode.KAFKA_STORAGE_ERROR;
    }
    try {
      StorageLane.HostedPartition hosted = owner.get(topicPartition);
      if (hosted != null && !logManager.checkOrAssignTopicId(hosted, partitionState.topicId())) {
        if (!renameToStray(owner, hosted, partitionState)) {
          return ErrorCode.INCONSISTENT_TOPIC_ID;
        }
        hosted = null;
      }
      if (hosted == null) {
        hosted = createPartition(owner, partitionState, config);
      }
      if (hosted == null) {
        return ErrorCode.KAFKA_STORAGE_ERROR;
      }
      Partition partition = hosted.partition();
      if (!logManager.checkOrAssignTopicId(hosted, partitionState.topicId())) {
        return ErrorCode.INCONSISTENT_TOPIC_ID;
      }
      if (!partition.dataLossHandler().prepareForRole(partitionState) || partition.isOffline()) {
        return ErrorCode.KAFKA_STORAGE_ERROR;
      }
      if (partitionState.leaderEpoch() <= partition.role().leaderEpoch()) {
        if (partitionState.amends(partition.role())) {
          partition.amend(partitionState);
        }
        registry.put(partition.handle(), partitionState.topicId());
        return ErrorCode.STALE_CONTROLLER_EPOCH;
      }
      partition.applyLeaderAndIsr(partitionState, config);
      registry.put(partition.handle(), partitionState.topicId());
      listener.onRoleChanged(partition);
      stateChanges.logRoleChange(partition);
      return ErrorCode.NONE;
    } catch (StorageException e) {
      LogDirectory failedDirectory = directories.directoryOf(topicPartition);
      if (failedDirectory != null && e.isFull()) {
        logManager.diskSpace(failedDirectory).onDiskFull(e, clock.monotonicMs());
        if (owner
            .retryQueue()
            .add(
                partitionState,
                again -> applyLeaderAndIsr(owner, again) != ErrorCode.KAFKA_STORAGE_ERROR,
                requestLeaderAndIsr)) {
          owner
              .logger()
              .log(
                  log,
                  Level.ERROR,
                  "Partition is offline until disk space or file descriptors are available",
                  topicPartition,
                  "reason={}",
                  e.getMessage());
        }
      } else if (failedDirectory == null || e.getCause() == null) {
        log.error(
            "Failed to become leader or follower; the partition is offline partition={}",
            topicPartition,
            e);
      } else {
        logManager.onDiskFailure(failedDirectory, e);
      }
      return ErrorCode.KAFKA_STORAGE_ERROR;
    }
  }

  private static void refuse(StorageLane owner, TopicPartition topicPartition, String reason) {
    StorageLane.HostedPartition hosted = owner.get(topicPartition);
    if (hosted == null) {
      Partition.logRefusal(owner.logger(), topicPartition, reason);
    } else {
      hosted.partition().refuse(reason);
    }
  }

  private StorageLane.@Nullable HostedPartition createPartition(
      StorageLane owner, LeaderAndIsrPartitionState partitionState, TopicConfig config) {
    TopicPartition topicPartition = partitionState.topicPartition();
    // The partition may already be assigned to a log directory: its log may exist but be corrupt,
    // or a full disk may have prevented opening it.
    LogDirectory currentDirectory = directories.directoryOf(topicPartition);
    String reason = corruptLogs.getOrDefault(topicPartition, "");
    if (reason.isEmpty() && currentDirectory == null) {
      reason =
          lostLogGuard.reasonNotToCreate(
              partitionState, managerConfig.brokerId(), replicationContext.stats());
    }
    if (!reason.isEmpty()) {
      owner
          .logger()
          .log(
              log,
              partitionState.isWaitingForOtherIsrMember(managerConfig.brokerId())
                  ? Level.WARN
                  : Level.ERROR,
              "Cannot serve the partition; this broker's replica stays offline",
              topicPartition,
              "reason={}",
              reason);
      return null;
    }
    LogDirectory directory = owner.directory();
    if (directories.isOffline(directory)) {
      return null;
    }
    directories.assign(topicPartition, directory);
    deletedLogs.checkCanCreate(topicPartition, directory);
    if (currentDirectory == null
        && !partitionState.isNew()
        && partitionState.replicas().size() == 1) {
      owner
          .logger()
          .log(
              log,
              Level.WARN,
              "The directory of a partition with a single replica is missing, so the partition"
                  + " restarts empty at offset 0. To get its records back, stop the broker and"
                  + " restore the directory, or correct log.dirs",
              topicPartition,
              "directory={}",
              directory.directoryOf(topicPartition));
    }
    boolean hasStaleCheckpoint =
        currentDirectory == null && directory.checkpoints().hasEntry(topicPartition);
    PartitionLog created =
        directory.openLog(
            topicPartition,
            config,
            owner.deletions(),
            owner.lane()::assertOwner,
            PartitionLogRecovery.ProgressListener.NONE,
            clock.wallClockMs());
    owner.put(newPartition(directory, created));
    if (hasStaleCheckpoint) {
      // The checkpoint files still list a deleted log with this name, because the disk was too full
      // at startup to remove it. Rewrite them now.
      logManager.refreshCheckpoints(directory);
    }
    return owner.get(topicPartition);
  }

  /**
   * Renames the log of an earlier topic with the same name to a {@code -stray} directory. Such logs
   * are left behind when ZooKeeper loses its data.
   *
   * <p>The log is not renamed if this broker would then lead an existing partition with an empty
   * log. The topic id in ZooKeeper may be wrong (KAFKA-14190), so the log may still hold the
   * topic's real records.
   *
   * @return false if the log is not renamed and the partition cannot be served
   */
  private boolean renameToStray(
      StorageLane owner,
      StorageLane.HostedPartition hosted,
      LeaderAndIsrPartitionState partitionState) {
    Partition partition = hosted.partition();
    TopicPartition topicPartition = partition.topicPartition();
    boolean followsAnother =
        partitionState.leader() >= 0 && partitionState.leader() != managerConfig.brokerId();
    if (registry.find(topicPartition) != null || !(partitionState.isNew() || followsAnother)) {
      owner
          .logger()
          .log(
              log,
              Level.ERROR,
              "Partition is offline because the topic ID in its log differs from the one in"
                  + " ZooKeeper. Stop the broker, then either delete partition.metadata in the"
                  + " directory to keep the records, or move the directory away to start empty",
              topicPartition,
              "directory={} logTopicId={} topicId={}",
              partition.log().directory(),
              partition.topicId(),
              partitionState.topicId());
      return false;
    }
    Path strayDirectory = setAside(owner, hosted);
    owner
        .logger()
        .log(
            log,
            Level.WARN,
            "Renamed the log of an earlier topic with the same name to a stray directory; ZooKeeper"
                + " may have lost its data. The new topic starts empty. Delete the directory if the"
                + " old records are not needed",
            topicPartition,
            "directory={} logTopicId={} topicId={}",
            strayDirectory,
            partition.topicId(),
            partitionState.topicId());
    return true;
  }

  /**
   * Renames the logs that are no longer this broker's to {@code -stray} directories. A KRaft broker
   * is not told of the replicas that were deleted while it was down. Later state changes run
   * afterwards.
   *
   * @param assignedId returns the topic id of a partition that this broker hosts, and otherwise
   *     null
   */
  public void setAsideStrays(Function<TopicPartition, @Nullable Uuid> assignedId) {
    for (TopicPartition topicPartition : directories.locations().keySet()) {
      submit(
          topicPartition,
          owner -> {
            StorageLane.HostedPartition hosted = owner.get(topicPartition);
            LogDirectory directory = directories.directoryOf(topicPartition);
            if (directory == null || directories.isOffline(directory)) {
              return;
            }
            Uuid topicId = assignedId.apply(topicPartition);
            try {
              if (topicId != null
                  && (hosted == null || logManager.checkOrAssignTopicId(hosted, topicId))) {
                return;
              }
              Path stray =
                  hosted == null
                      ? directory.renameUnopenedToStray(topicPartition)
                      : setAside(owner, hosted);
              corruptLogs.remove(topicPartition);
              directories.unassign(topicPartition);
              owner
                  .logger()
                  .log(
                      log,
                      Level.WARN,
                      "Renamed the log of a replica that was deleted or moved while this broker was down. Delete the directory if its records are not needed",
                      topicPartition,
                      "directory={}",
                      stray);
            } catch (StorageException e) {
              logManager.onWriteFailure(directory, e);
            }
          });
    }
  }

  private Path setAside(StorageLane owner, StorageLane.HostedPartition hosted) {
    Partition partition = hosted.partition();
    partition.closeRemote(false);
    partition.topicIdState().cancelPendingWrite();
    Path strayDirectory = hosted.directory().renameToStray(partition.log());
    listener.onDeleted(partition.topicPartition());
    owner.remove(partition.topicPartition());
    logManager.deleteFutureLog(owner, partition.topicPartition());
    logManager.refreshCheckpoints(hosted.directory());
    return strayDirectory;
  }

  @Override
  public CompletionStage<ErrorCode> stopReplica(
      TopicPartition topicPartition, int leaderEpoch, boolean delete) {
    CompletableFuture<ErrorCode> result = new CompletableFuture<>();
    stopsInFlight.incrementAndGet();
    submit(
        topicPartition,
        owner -> {
          LogDirectory currentDirectory = directories.directoryOf(topicPartition);
          ErrorCode error = onStop(owner, topicPartition, leaderEpoch, delete);
          stopsInFlight.decrementAndGet();
          if (delete && currentDirectory != null && error == ErrorCode.NONE) {
            logManager.refreshCheckpoints(
                currentDirectory, deletedLogs.add(topicPartition, currentDirectory, result), null);
          } else {
            result.complete(error);
          }
        });
    return result;
  }

  private ErrorCode onStop(
      StorageLane owner, TopicPartition topicPartition, int leaderEpoch, boolean delete) {
    LogDirectory currentDirectory = directories.directoryOf(topicPartition);
    if (currentDirectory != null && directories.isOffline(currentDirectory)) {
      return ErrorCode.KAFKA_STORAGE_ERROR;
    }
    owner.retryQueue().remove(topicPartition);
    StorageLane.HostedPartition hosted = owner.get(topicPartition);
    try {
      if (hosted != null) {
        Partition partition = hosted.partition();
        if (leaderEpoch >= 0 && leaderEpoch < partition.role().leaderEpoch()) {
          return ErrorCode.FENCED_LEADER_EPOCH;
        }
        registry.remove(topicPartition);
        partition.onStop();
        if (delete) {
          partition.closeRemote(leaderEpoch == TOPIC_DELETED_EPOCH);
          listener.onDeleted(topicPartition);
          // Cancel the partition.metadata write before a recreated topic can reuse the directory
          // name.
          partition.topicIdState().cancelPendingWrite();
          hosted.directory().deleteLog(partition.log(), owner.deletions(), clock.wallClockMs());
          owner.remove(topicPartition);
        }
      } else if (delete && currentDirectory != null) {
        directories.deleteUnopened(
            topicPartition,
            owner.deletions(),
            clock.wallClockMs() + managerConfig.defaults().fileDeleteDelayMs());
        corruptLogs.remove(topicPartition);
      }
      if (delete) {
        logManager.deleteFutureLog(owner, topicPartition);
        directories.unassign(topicPartition);
        stateChanges.logDeletion(
            topicPartition,
            leaderEpoch == TOPIC_DELETED_EPOCH
                ? "topic deleted"
                : "replica reassigned to another broker",
            hosted == null ? 0 : hosted.partition().view().sizeInBytes());
      }
      return ErrorCode.NONE;
    } catch (StorageException e) {
      if (currentDirectory != null) {
        logManager.onWriteFailure(currentDirectory, e);
      }
      if (e.isRetriable()) {
        // Notifying the controller makes it resend StopReplica, which retries the deletion.
        owner.lane().schedule(DELETION_RETRY_MS, this::reportToController);
      }
      return ErrorCode.KAFKA_STORAGE_ERROR;
    }
  }

  @Override
  public void updateTopicConfig(String topic, Map<String, String> topicConfig) {
    TopicConfig config = managerConfig.topicConfig().apply(topic, topicConfig);
    String refusal = managerConfig.refusal().apply(topic, topicConfig);
    for (PartitionHandle partition : registry.ofTopic(topic)) {
      if (refusal == null) {
        partition.updateConfig(config);
      } else {
        partition.partition().executor().execute(() -> partition.partition().refuse(refusal));
      }
    }
  }
}
