package io.castellan.server.kafka.partition;

import io.castellan.kafka.protocol.ErrorCode;
import io.castellan.kafka.protocol.Uuid;
import io.castellan.server.config.TopicConfig;
import io.castellan.server.kafka.common.TopicPartition;
import io.castellan.server.kafka.log.PartitionLog;
import io.castellan.server.kafka.log.PartitionLogRecovery;
import io.castellan.server.kafka.log.dir.LogDirectory;
import io.castellan.server.kafka.log.dir.ReplicaFlag;
import io.castellan.server.kafka.metadata.AssignedReplica;
import io.castellan.server.lane.Clock;
import io.castellan.server.lane.Lane;
import io.castellan.server.storage.StorageException;
import java.util.HashMap;
import java.util.HashSet;
import java.util.Map;
import java.util.NavigableSet;
import java.util.Set;
import java.util.TreeSet;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.BiFunction;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.function.Predicate;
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
  private final LostLogGuard lostLogGuard;
  private final StrayLogs strays;
  private final LeaderEpochGuard epochGuard = new LeaderEpochGuard();
  private final LogManager logManager;
  private final HostedPartitionRegistry registry;
  private final Listener listener;
  private final Runnable requestLeaderAndIsr;
  private final ReplicationContext replicationContext;
  private final Map<TopicPartition, String> corruptLogs = new ConcurrentHashMap<>();
  private final Set<TopicPartition> incompleteAtStartup = new HashSet<>();
  private final NavigableSet<Long> highestProducerIds = new TreeSet<>();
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
    this.lostLogGuard =
        new LostLogGuard(directories, managerConfig.brokerId(), replicationContext.stats());
    this.strays =
        new StrayLogs(managerConfig.brokerId(), logManager, registry, listener::onDeleted);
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
    for (LogDirectory directory : logManager.directories().online()) {
      replicaManager.lostLogGuard.watch(
          directory, logManager.checkpointLane(directory), replicaManager::reportToController);
    }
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
    lostLogGuard.onLoaded(loader.loadedLogs());
    Map<Partition, LogDirectory> opened = new HashMap<>();
    for (PartitionLogStartupLoader.LoadedLog entry : loader.loadedLogs()) {
      Partition partition = newPartition(entry.directory(), entry.partitionLog());
      entry.owner().put(partition);
      opened.put(partition, entry.directory());
      entry.partitionLog().highestProducerId().ifPresent(highestProducerIds::add);
      partition.dataLossHandler().restore();
      checkForLostRecords(partition, entry.directory());
      if (partition.dataLossHandler().isIncomplete()) {
        incompleteAtStartup.add(partition.topicPartition());
      }
    }
    // The last in-sync replica carries on from its shorter log, which takes a new leader epoch.
    loader.loadedLogs().stream()
        .filter(entry ->
            entry.partitionLog().logEndOffset() < entry.partitionLog().checkpointedHighWatermark())
        .map(PartitionLogStartupLoader.LoadedLog::directory)
        .distinct()
        .forEach(directories::suspect);
    // The other logs on such a disk may have lost records above their checkpoints.
    opened.forEach((partition, directory) -> partition.dataLossHandler().onOpened(directory));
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
      if (!directory.hadHostCrash()) {
        ReplicaFlag.INTACT.set(opened.directory(), false);
      }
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
      lane.execute(() ->
          lane.schedule(
              REPORT_DELAY_MS,
              () -> {
                reportScheduled.set(false);
                requestLeaderAndIsr.run();
              }));
    }
  }

  /** Returns the highest producer id that each log had at startup. */
  public NavigableSet<Long> highestProducerIds() {
    return highestProducerIds;
  }

  public LeaderEpochGuard epochGuard() {
    return epochGuard;
  }

  /** Takes this broker's replicas before it registers, if it has lost any logs. */
  public void onAssigned(Map<TopicPartition, AssignedReplica> assigned) {
    lostLogGuard.onAssigned(assigned);
  }

  public StrayLogs strays() {
    return strays;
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
    lostLogGuard.chooseDirectory(partitionState);
    submit(
        partitionState.topicPartition(), owner -> applyAndRespond(owner, partitionState, result));
    return result;
  }

  /**
   * Runs a state change on the lane that owns the partition, or that will own it once it exists.
   * Once the logs are closed, the change is dropped, as it is by a lane that has stopped.
   */
  private void submit(TopicPartition topicPartition, Consumer<StorageLane> change) {
    PartitionLaneAssignment placement = logManager.assigner().acquire(topicPartition);
    stateChanges.onSubmitted();
    placement
        .executor()
        .executeOnLaneThread(() -> {
          if (!placement.owner().isClosed()) {
            change.accept(placement.owner());
          }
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
    StorageLane.HostedPartition hosted = owner.get(topicPartition);
    if (hosted != null) {
      hosted.partition().markAssigned();
    }
    String refusal =
        managerConfig.refusal().apply(topicPartition.topic(), partitionState.topicConfig());
    if (refusal != null) {
      if (hosted == null) {
        Partition.logRefusal(owner.logger(), topicPartition, refusal);
      } else {
        hosted.partition().refuse(refusal);
      }
      return ErrorCode.KAFKA_STORAGE_ERROR;
    }
    TopicConfig config =
        managerConfig.topicConfig().apply(topicPartition.topic(), partitionState.topicConfig());
    LogDirectory currentDirectory = directories.directoryOf(topicPartition);
    if (currentDirectory != null && directories.isOffline(currentDirectory)) {
      return ErrorCode.KAFKA_STORAGE_ERROR;
    }
    try {
      if (hosted != null && !strays.claim(hosted, partitionState)) {
        if (!strays.makeWay(owner, hosted, partitionState)) {
          return ErrorCode.INCONSISTENT_TOPIC_ID;
        }
        hosted = null;
      }
      boolean isEmpty = hosted == null || LostLogGuard.isEmpty(hosted.partition().log());
      if (isEmpty && !mayStartEmpty(owner, partitionState)) {
        return ErrorCode.KAFKA_STORAGE_ERROR;
      }
      if (hosted == null) {
        hosted = createPartition(owner, partitionState, config);
      }
      if (hosted == null) {
        return ErrorCode.KAFKA_STORAGE_ERROR;
      }
      Partition partition = hosted.partition();
      if (!strays.claim(hosted, partitionState)) {
        return ErrorCode.INCONSISTENT_TOPIC_ID;
      }
      if (isEmpty) {
        lostLogGuard.onAdmitted(partition, partitionState, config);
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
      if (partitionState.leader() == managerConfig.brokerId()
          && !epochGuard.mayLead(partition, partitionState.leaderEpoch())) {
        return ErrorCode.KAFKA_STORAGE_ERROR;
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

  private boolean mayStartEmpty(StorageLane owner, LeaderAndIsrPartitionState partitionState) {
    TopicPartition topicPartition = partitionState.topicPartition();
    String reason = corruptLogs.getOrDefault(topicPartition, "");
    if (reason.isEmpty()) {
      reason = lostLogGuard.refusal(partitionState, owner.directory());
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
    }
    return reason.isEmpty();
  }

  private StorageLane.@Nullable HostedPartition createPartition(
      StorageLane owner, LeaderAndIsrPartitionState partitionState, TopicConfig config) {
    TopicPartition topicPartition = partitionState.topicPartition();
    // The partition has a log directory already if a full disk has prevented opening its log.
    LogDirectory currentDirectory = directories.directoryOf(topicPartition);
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
              "The directory of a partition with a single replica is missing, so the partition continues without its records. If you have a copy, stop the broker and put it back; that replaces the records written since",
              topicPartition,
              "directory={} lastHighWatermark={}",
              directory.directoryOf(topicPartition),
              lostLogGuard.resumeOffset(partitionState));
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
    Partition partition = newPartition(directory, created);
    partition.markAssigned();
    owner.put(partition);
    if (hasStaleCheckpoint) {
      // The checkpoint files still list a deleted log with this name, because the disk was too full
      // at startup to remove it. Rewrite them now.
      logManager.refreshCheckpoints(directory);
    }
    return owner.get(topicPartition);
  }

  /**
   * Renames the logs that are no longer this broker's to {@code -stray} directories. A KRaft broker
   * is not told of the replicas that were deleted while it was down. Later state changes run
   * afterwards.
   *
   * @param assignedId returns the topic id of a partition that this broker hosts, and otherwise
   *     null
   * @param hadLog tests whether an earlier run of this broker was in sync for that topic
   */
  public void setAsideStrays(
      Function<TopicPartition, @Nullable Uuid> assignedId, Predicate<TopicPartition> hadLog) {
    for (TopicPartition topicPartition : directories.locations().keySet()) {
      submit(
          topicPartition,
          owner -> {
            if (strays.renameUnlessAssigned(
                owner,
                topicPartition,
                assignedId.apply(topicPartition),
                hadLog.test(topicPartition))) {
              corruptLogs.remove(topicPartition);
            }
          });
    }
    directories.online().stream()
        .flatMap(directory -> directory.state().lostLogs().stream())
        .filter(lost -> assignedId.apply(lost) == null)
        .forEach(lostLogGuard::release);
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
        lostLogGuard.release(topicPartition);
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
