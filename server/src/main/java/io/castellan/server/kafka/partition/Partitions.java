package io.castellan.server.kafka.partition;

import io.castellan.kafka.protocol.ErrorCode;
import io.castellan.server.kafka.TopicPartition;
import io.castellan.server.kafka.log.LogConfig;
import io.castellan.server.kafka.log.LogDirectory;
import io.castellan.server.kafka.log.LogRecovery;
import io.castellan.server.kafka.log.PartitionLog;
import io.castellan.server.lane.Clock;
import io.castellan.server.lane.Lane;
import io.castellan.server.storage.StorageException;
import java.nio.file.Path;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.BiFunction;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.slf4j.event.Level;

/**
 * Manages the replicas of this broker: recovers them at startup and applies the controller's
 * LeaderAndIsr and StopReplica requests. The logs and their directories belong to the {@link
 * LogManager}.
 *
 * <p>All work on a partition runs on its storage lane, which is chosen by the partition's name.
 * This class holds only tables that any thread may read.
 */
public final class Partitions implements PartitionHost {
  private static final Logger log = LoggerFactory.getLogger(Partitions.class);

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
   */
  public record Settings(
      int brokerId,
      int recoveryThreadsPerDirectory,
      LogConfig defaults,
      BiFunction<String, Map<String, String>, LogConfig> topicConfig) {}

  /** Observes the replicas of this broker. Called on the storage lane of the partition. */
  public interface Listener {
    /** Called after a partition has become a leader or a follower. */
    default void onRoleChanged(Partition partition) {}

    /** Called before the log of a partition is deleted or set aside. */
    default void onDeleted(TopicPartition topicPartition) {}
  }

  private final Settings settings;
  private final LogDirectories directories;
  private final Clock clock;
  private final NewDisks newDisks;
  private final LogManager logManager;
  private final PartitionTable table;
  private final Listener listener;
  private final Runnable requestRoles;
  private final ReplicaTerms replicaTerms;
  private final Map<TopicPartition, String> refused = new ConcurrentHashMap<>();
  private final DeletedLogs deletedLogs;
  private final AtomicBoolean reportDue = new AtomicBoolean();
  private final AtomicInteger stopsUnderWay = new AtomicInteger();

  private Partitions(
      Settings settings,
      LogManager logManager,
      PartitionTable table,
      ReplicaTerms replicaTerms,
      Listener listener,
      Runnable requestRoles) {
    this.settings = settings;
    this.logManager = logManager;
    this.table = table;
    this.replicaTerms = replicaTerms;
    this.listener = listener;
    this.requestRoles = requestRoles;
    this.directories = logManager.directories();
    this.deletedLogs = logManager.deletedLogs();
    this.clock = logManager.clock();
    this.newDisks = new NewDisks(directories);
  }

  /**
   * Opens and recovers every log on disk, then starts the storage lanes. No partition is served
   * until the controller assigns it a role. If this throws, nothing has started and {@code
   * logManager} must not be closed, since that would mark the directories as cleanly shut down.
   *
   * @param table an empty table, which receives the partitions that are served
   * @param requestRoles makes the controller send this broker's roles again, as is needed once logs
   *     that failed on a full disk have been created; called on any lane
   */
  public static Partitions open(
      Settings settings,
      LogManager logManager,
      PartitionTable table,
      ReplicaTerms replicaTerms,
      Listener listener,
      Runnable requestRoles) {
    Partitions replicaManager =
        new Partitions(settings, logManager, table, replicaTerms, listener, requestRoles);
    replicaManager.recoverLogs();
    logManager.start(settings.defaults().fileDeleteDelayMs());
    return replicaManager;
  }

  private void recoverLogs() {
    Recovery recovery = new Recovery(directories, logManager::owner, settings.defaults(), clock);
    recovery.run(settings.recoveryThreadsPerDirectory());
    recovery
        .refused()
        .forEach((partition, why) -> refused.put(partition, String.valueOf(why.getMessage())));
    for (Recovery.Recovered one : recovery.recovered()) {
      Partition partition = newPartition(one.owner(), one.directory(), one.partitionLog());
      one.owner().put(one.directory(), partition);
      partition.losses().restore();
      checkEnd(partition, one.directory());
    }
  }

  /**
   * Reports a log that ends below its checkpointed high watermark. After a power loss, the whole
   * directory is reported instead.
   */
  private static void checkEnd(Partition partition, LogDirectory directory) {
    PartitionLog opened = partition.log();
    if (opened.logEndOffset() < opened.checkpointedHighWatermark()) {
      partition
          .logger()
          .log(
              log,
              Level.WARN,
              "Log ends before its last high watermark: committed records were deleted or never"
                  + " reached the disk. They are fetched again if another replica is in sync",
              partition.topicPartition(),
              "logEndOffset={} highWatermark={}",
              opened.logEndOffset(),
              opened.checkpointedHighWatermark());
      if (!directory.mayLackRecords()) {
        partition.losses().onRecordsLost(opened.logEndOffset());
      }
    }
  }

  /**
   * Asks the controller to resend this broker's partition states, coalescing requests within a
   * short delay. Thread-safe.
   */
  private void reportToController() {
    if (reportDue.compareAndSet(false, true)) {
      Lane lane = logManager.anyLane();
      lane.execute(
          () ->
              lane.schedule(
                  REPORT_DELAY_MS,
                  () -> {
                    reportDue.set(false);
                    requestRoles.run();
                  }));
    }
  }

  public LogManager logManager() {
    return logManager;
  }

  /** Returns the table of served partitions. */
  public PartitionTable table() {
    return table;
  }

  private Partition newPartition(
      StorageLane owner, LogDirectory directory, PartitionLog partitionLog) {
    return new Partition(
        settings.brokerId(),
        owner,
        partitionLog,
        directory.path(),
        logManager.room(directory),
        replicaTerms,
        logManager::onLogFailure,
        this::reportToController);
  }

  @Override
  public CompletionStage<ErrorCode> becomeLeaderOrFollower(LeaderAndIsr decision) {
    if (stands(decision)) {
      return CompletableFuture.completedFuture(ErrorCode.STALE_CONTROLLER_EPOCH);
    }
    CompletableFuture<ErrorCode> outcome = new CompletableFuture<>();
    StorageLane owner = logManager.owner(decision.topicPartition());
    owner.lane().executeUnlent(() -> applyAndRespond(owner, decision, outcome));
    return outcome;
  }

  /**
   * Applies a partition state and completes the result. If an earlier topic's log was renamed to
   * stray, the result waits until the checkpoints have dropped its offsets; otherwise, after a
   * crash, its log start offset would truncate the new log.
   */
  private void applyAndRespond(
      StorageLane owner, LeaderAndIsr decision, CompletableFuture<ErrorCode> outcome) {
    StorageLane.Hosted before = owner.get(decision.topicPartition());
    ErrorCode error = onDecision(owner, decision);
    if (before == null || before.equals(owner.get(decision.topicPartition()))) {
      outcome.complete(error);
    } else {
      Runnable respond = () -> outcome.complete(error);
      logManager.renewCheckpoints(before.directory(), respond, respond);
    }
  }

  /**
   * Returns true if the partition already has this state. A new controller resends the state of
   * every partition, and the unchanged ones need not go to a lane.
   */
  private boolean stands(LeaderAndIsr decision) {
    if (stopsUnderWay.get() > 0) {
      return false; // a queued StopReplica may remove the role before this state is applied
    }
    PartitionProxy served = table.find(decision.topicPartition());
    LogDirectory place = directories.placeOf(decision.topicPartition());
    return served != null
        && place != null
        && !directories.isOffline(place)
        && served.role().error() != ErrorCode.KAFKA_STORAGE_ERROR
        && served.role().leaderEpoch() >= decision.leaderEpoch()
        && (decision.topicId().isZero() || decision.topicId().equals(served.topicId()))
        && decision.replicas().contains(settings.brokerId());
  }

  private ErrorCode onDecision(StorageLane owner, LeaderAndIsr decision) {
    TopicPartition topicPartition = decision.topicPartition();
    owner.postponed().remove(topicPartition);
    if (!decision.replicas().contains(settings.brokerId())) {
      return ErrorCode.UNKNOWN_TOPIC_OR_PARTITION;
    }
    LogConfig config = settings.topicConfig().apply(topicPartition.topic(), decision.topicConfig());
    LogDirectory place = directories.placeOf(topicPartition);
    if (place != null && directories.isOffline(place)) {
      return ErrorCode.KAFKA_STORAGE_ERROR;
    }
    try {
      StorageLane.Hosted hosted = owner.get(topicPartition);
      if (hosted != null && !logManager.agreeOnTopicId(hosted, decision.topicId())) {
        if (!setAside(owner, hosted, decision)) {
          return ErrorCode.INCONSISTENT_TOPIC_ID;
        }
        hosted = null;
      }
      if (hosted == null) {
        hosted = create(owner, decision, config);
      }
      if (hosted == null) {
        return ErrorCode.KAFKA_STORAGE_ERROR;
      }
      Partition partition = hosted.partition();
      if (!logManager.agreeOnTopicId(hosted, decision.topicId())) {
        return ErrorCode.INCONSISTENT_TOPIC_ID;
      }
      if (!partition.losses().admits(decision) || partition.isOffline()) {
        return ErrorCode.KAFKA_STORAGE_ERROR;
      }
      if (decision.leaderEpoch() <= partition.role().leaderEpoch()) {
        table.put(partition.proxy(), decision.topicId());
        return ErrorCode.STALE_CONTROLLER_EPOCH;
      }
      partition.onDecision(decision, config);
      table.put(partition.proxy(), decision.topicId());
      listener.onRoleChanged(partition);
      owner.roleNews().onRole(partition);
      return ErrorCode.NONE;
    } catch (StorageException failed) {
      LogDirectory failing = directories.placeOf(topicPartition);
      if (failing != null && failed.isFull()) {
        logManager.room(failing).onFull(failed, clock.monotonicMs());
        if (owner
            .postponed()
            .add(
                decision,
                again -> onDecision(owner, again) != ErrorCode.KAFKA_STORAGE_ERROR,
                requestRoles)) {
          owner
              .logger()
              .log(
                  log,
                  Level.ERROR,
                  "Partition is offline until disk space or file descriptors are available",
                  topicPartition,
                  "reason={}",
                  failed.getMessage());
        }
      } else if (failing == null || failed.getCause() == null) {
        log.error(
            "Failed to become leader or follower; the partition is offline partition={}",
            topicPartition,
            failed);
      } else {
        logManager.onDiskFailure(failing, failed);
      }
      return ErrorCode.KAFKA_STORAGE_ERROR;
    }
  }

  private StorageLane.@Nullable Hosted create(
      StorageLane owner, LeaderAndIsr decision, LogConfig config) {
    TopicPartition topicPartition = decision.topicPartition();
    // set if the log exists but a full disk prevented opening it
    LogDirectory place = directories.placeOf(topicPartition);
    String why = refused.getOrDefault(topicPartition, "");
    if (why.isEmpty() && place == null) {
      why = newDisks.objection(decision, settings.brokerId(), replicaTerms.counts());
    }
    if (!why.isEmpty()) {
      owner
          .logger()
          .log(
              log,
              decision.waitsForOtherThan(settings.brokerId()) ? Level.WARN : Level.ERROR,
              "Cannot serve the partition",
              topicPartition,
              "reason={}",
              why);
      return null;
    }
    LogDirectory directory = place == null ? directories.choose(topicPartition) : place;
    if (directory == null) {
      return null;
    }
    deletedLogs.check(topicPartition, directory);
    if (place == null && !decision.isNew() && decision.replicas().size() == 1) {
      owner
          .logger()
          .log(
              log,
              Level.WARN,
              "The directory of a partition with a single replica is missing, so any records it had"
                  + " are lost and offsets start at 0 again. To get them back, stop the broker and"
                  + " restore the directory, or correct log.dirs",
              topicPartition,
              "directory={}",
              directory.directoryOf(topicPartition));
    }
    boolean remembered = place == null && directory.remembers(topicPartition);
    PartitionLog created =
        directory.openLog(
            topicPartition,
            config,
            owner.deletions(),
            owner.lane()::assertOwner,
            LogRecovery.Progress.SILENT,
            clock.wallClockMs());
    owner.put(directory, newPartition(owner, directory, created));
    if (remembered) {
      logManager.renewCheckpoints(
          directory); // the disk was too full at startup to remove the previous log's entries
    }
    return owner.get(topicPartition);
  }

  /**
   * Renames the log of an earlier topic with the same name to stray, as is needed after ZooKeeper
   * loses its data. Refuses if this broker would then lead an existing partition with an empty log,
   * because the id in ZooKeeper may be the wrong one (KAFKA-14190).
   *
   * @return false if the log is kept and the partition cannot be served
   */
  private boolean setAside(StorageLane owner, StorageLane.Hosted hosted, LeaderAndIsr decision) {
    Partition partition = hosted.partition();
    TopicPartition topicPartition = partition.topicPartition();
    boolean follows = decision.leader() >= 0 && decision.leader() != settings.brokerId();
    if (table.find(topicPartition) != null || !(decision.isNew() || follows)) {
      owner
          .logger()
          .log(
              log,
              Level.ERROR,
              "Partition is not served because its log has another topic id than ZooKeeper has."
                  + " Stop the broker; then delete partition.metadata in the directory to keep the"
                  + " records, or move the directory away to start empty",
              topicPartition,
              "directory={} logTopicId={} topicId={}",
              partition.log().directory(),
              partition.topicId(),
              decision.topicId());
      return false;
    }
    partition.identity().endFile();
    Path kept = hosted.directory().setAside(partition.log());
    listener.onDeleted(topicPartition);
    owner.remove(topicPartition);
    logManager.deleteFuture(owner, topicPartition);
    logManager.renewCheckpoints(hosted.directory());
    owner
        .logger()
        .log(
            log,
            Level.WARN,
            "Set aside the log of an earlier topic with the same name, as is left when ZooKeeper"
                + " loses its data. The new topic starts empty; delete the directory when its"
                + " records are not needed",
            topicPartition,
            "directory={} logTopicId={} topicId={}",
            kept,
            partition.topicId(),
            decision.topicId());
    return true;
  }

  @Override
  public CompletionStage<ErrorCode> stopReplica(
      TopicPartition topicPartition, int leaderEpoch, boolean delete) {
    CompletableFuture<ErrorCode> outcome = new CompletableFuture<>();
    StorageLane owner = logManager.owner(topicPartition);
    stopsUnderWay.incrementAndGet();
    owner
        .lane()
        .execute(
            () -> {
              LogDirectory place = directories.placeOf(topicPartition);
              ErrorCode error = onStop(owner, topicPartition, leaderEpoch, delete);
              stopsUnderWay.decrementAndGet();
              if (delete && place != null && error == ErrorCode.NONE) {
                logManager.renewCheckpoints(
                    place, deletedLogs.add(topicPartition, place, outcome), null);
              } else {
                outcome.complete(error);
              }
            });
    return outcome;
  }

  private ErrorCode onStop(
      StorageLane owner, TopicPartition topicPartition, int leaderEpoch, boolean delete) {
    LogDirectory place = directories.placeOf(topicPartition);
    if (place != null && directories.isOffline(place)) {
      return ErrorCode.KAFKA_STORAGE_ERROR;
    }
    owner.postponed().remove(topicPartition);
    StorageLane.Hosted hosted = owner.get(topicPartition);
    try {
      if (hosted != null) {
        Partition partition = hosted.partition();
        if (leaderEpoch >= 0 && leaderEpoch < partition.role().leaderEpoch()) {
          return ErrorCode.FENCED_LEADER_EPOCH;
        }
        table.remove(topicPartition);
        partition.onStop(leaderEpoch);
        if (delete) {
          listener.onDeleted(topicPartition);
          partition.identity().endFile(); // before a recreated topic can reuse the directory name
          hosted.directory().deleteLog(partition.log(), owner.deletions(), clock.wallClockMs());
          owner.remove(topicPartition);
        }
      } else if (delete && place != null) {
        directories.deleteUnopened(
            topicPartition,
            owner.deletions(),
            clock.wallClockMs() + settings.defaults().fileDeleteDelayMs());
        refused.remove(topicPartition);
      }
      if (delete) {
        logManager.deleteFuture(owner, topicPartition);
        directories.forget(topicPartition);
        owner
            .logger()
            .log(
                log,
                Level.INFO,
                "Deleted partition",
                topicPartition,
                "reason=[{}] bytes={}",
                leaderEpoch == TOPIC_DELETED_EPOCH
                    ? "topic deleted"
                    : "replica reassigned to another broker",
                hosted == null ? 0 : hosted.partition().view().sizeInBytes());
      }
      return ErrorCode.NONE;
    } catch (StorageException failed) {
      if (place != null) {
        logManager.onCheckpointFailure(place, failed);
      }
      if (failed.isRetriable()) {
        // the controller then resends StopReplica
        owner.lane().schedule(DELETION_RETRY_MS, this::reportToController);
      }
      return ErrorCode.KAFKA_STORAGE_ERROR;
    }
  }

  @Override
  public void updateTopicConfig(String topic, Map<String, String> topicConfig) {
    LogConfig config = settings.topicConfig().apply(topic, topicConfig);
    for (PartitionProxy partition : table.ofTopic(topic)) {
      partition.updateConfig(config);
    }
  }
}
