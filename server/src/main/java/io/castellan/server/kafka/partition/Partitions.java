package io.castellan.server.kafka.partition;

import io.castellan.kafka.protocol.ErrorCode;
import io.castellan.kafka.protocol.Uuid;
import io.castellan.server.kafka.TopicPartition;
import io.castellan.server.kafka.log.LogConfig;
import io.castellan.server.kafka.log.LogDirectory;
import io.castellan.server.kafka.log.LogRecovery;
import io.castellan.server.kafka.log.OpenFiles;
import io.castellan.server.kafka.log.PartitionLog;
import io.castellan.server.kafka.log.PartitionMetadata;
import io.castellan.server.lane.Clock;
import io.castellan.server.lane.Lane;
import io.castellan.server.lane.LaneGroup;
import io.castellan.server.storage.StorageException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.Executor;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.BiFunction;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.slf4j.event.Level;

/**
 * Manages all partitions on this broker: loads their logs at startup, applies the controller's
 * requests, and closes the logs at shutdown.
 *
 * <p>All work for a partition runs on its storage lane, chosen by the hash of the topic partition,
 * so this class holds only thread-safe tables. {@link #start} must be called first, on one thread,
 * and {@link #close} last.
 */
public final class Partitions implements PartitionHost, AutoCloseable {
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

  private final Settings settings;
  private final LogDirectories directories;
  private final LaneGroup lanes;
  private final Clock clock;
  private final NewDisks newDisks;
  private final PartitionTable table = new PartitionTable();
  private final Map<Lane, StorageLane> storage = new HashMap<>();
  private Executor diskWork = Runnable::run;
  private ReplicaTerms replicaTerms = ReplicaTerms.ALONE;
  private final Map<TopicPartition, String> refused = new ConcurrentHashMap<>();
  private final Map<LogDirectory, DiskRoom> rooms = new ConcurrentHashMap<>();
  private final DeletedLogs deletedLogs = new DeletedLogs();
  private final Set<LogDirectory> notClean = ConcurrentHashMap.newKeySet();
  private final AtomicBoolean reportDue = new AtomicBoolean();
  private final AtomicInteger stopsUnderWay = new AtomicInteger();
  private Consumer<Partition> onServed = partition -> {};
  private volatile Runnable onRoom = () -> {};
  private Consumer<TopicPartition> onDeleted = topicPartition -> {};
  private CheckpointRenewal checkpoints = (directory, done, noRoom) -> done.run();

  /**
   * Creates a replica manager.
   *
   * @param directories the open log directories, with their broker and cluster id verified
   * @param lanes the unstarted storage lanes
   */
  public Partitions(Settings settings, LogDirectories directories, LaneGroup lanes, Clock clock) {
    this.settings = settings;
    this.directories = directories;
    this.lanes = lanes;
    this.clock = clock;
    this.newDisks = new NewDisks(directories);
    int mostOpenSegments = OpenFiles.mostSegments() / lanes.all().size();
    for (Lane lane : lanes.all()) {
      storage.put(lane, new StorageLane(lane, mostOpenSegments, () -> checkpoints));
    }
  }

  /**
   * Loads all logs and starts the lanes. No partition is served until its LeaderAndIsr request
   * arrives.
   */
  public void start() {
    Recovery recovery = new Recovery(directories, this::owner, settings.defaults(), clock);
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
    int next = 0;
    for (LogDirectory directory : directories.online()) {
      StorageLane any = storage.get(lanes.of(next++));
      if (any != null) {
        directory.resumeDeletions(
            any.deletions(), clock.wallClockMs() + settings.defaults().fileDeleteDelayMs());
      }
    }
    lanes.start();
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
      Lane lane = lanes.of(0);
      lane.execute(
          () ->
              lane.schedule(
                  REPORT_DELAY_MS,
                  () -> {
                    reportDue.set(false);
                    onRoom.run();
                  }));
    }
  }

  /** Sets the executor for deferrable work that blocks on disk. Call before {@link #start}. */
  public void diskWork(Executor executor) {
    diskWork = executor;
  }

  /** Enables replication with other brokers. Call before {@link #start}. */
  public void replicate(ReplicaTerms terms) {
    replicaTerms = terms;
  }

  /** Returns the table of served partitions. */
  public PartitionTable table() {
    return table;
  }

  public LogDirectories directories() {
    return directories;
  }

  /** Returns the directory that holds a partition's log, or null if the partition was deleted. */
  @Nullable LogDirectory directoryOf(Partition partition) {
    return directories.placeOf(partition.topicPartition());
  }

  Iterable<StorageLane> storageLanes() {
    return storage.values();
  }

  private StorageLane owner(TopicPartition partition) {
    StorageLane owner = storage.get(lanes.of(partition.hashCode()));
    if (owner == null) {
      throw new IllegalStateException("No storage lane found for partition " + partition);
    }
    return owner;
  }

  private Partition newPartition(
      StorageLane owner, LogDirectory directory, PartitionLog partitionLog) {
    return new Partition(
        settings.brokerId(),
        owner,
        partitionLog,
        directory.path(),
        room(directory),
        replicaTerms,
        this::onLogFailure,
        this::reportToController);
  }

  @Override
  public CompletionStage<ErrorCode> becomeLeaderOrFollower(LeaderAndIsr decision) {
    if (stands(decision)) {
      return CompletableFuture.completedFuture(ErrorCode.STALE_CONTROLLER_EPOCH);
    }
    CompletableFuture<ErrorCode> outcome = new CompletableFuture<>();
    StorageLane owner = owner(decision.topicPartition());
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
      checkpoints.renew(before.directory(), respond, respond);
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
      if (hosted != null && !agreeOnTopicId(hosted, decision.topicId())) {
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
      if (!agreeOnTopicId(hosted, decision.topicId())) {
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
      onServed.accept(partition);
      owner.roleNews().onRole(partition);
      return ErrorCode.NONE;
    } catch (StorageException failed) {
      LogDirectory failing = directories.placeOf(topicPartition);
      if (failing != null && failed.isFull()) {
        room(failing).onFull(failed, clock.monotonicMs());
        if (owner
            .postponed()
            .add(
                decision,
                again -> onDecision(owner, again) != ErrorCode.KAFKA_STORAGE_ERROR,
                onRoom)) {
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
        onDiskFailure(failing, failed);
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
      // the disk was too full at startup to remove the previous log's entries
      renewCheckpoints(directory);
    }
    return owner.get(topicPartition);
  }

  /**
   * Returns true if the log belongs to this topic id, assigning the id if the log has none. A log
   * of an earlier topic with the same name must not be reused (KIP-516).
   */
  private boolean agreeOnTopicId(StorageLane.Hosted hosted, Uuid topicId) {
    if (topicId.isZero()) {
      return true;
    }
    Partition partition = hosted.partition();
    Uuid known = partition.topicId();
    if (known == null) {
      Path directory = partition.log().directory();
      known = readTopicId(partition);
      if (known == null) {
        known = topicId;
        partition.identity().write(new TopicIdFile(directory, topicId));
        diskWork.execute(() -> writeTopicId(partition, hosted.directory()));
      }
      partition.identity().is(known);
    }
    return known.equals(topicId);
  }

  /**
   * Reads the topic id from {@code partition.metadata}. Returns null for a missing or corrupt file,
   * which is then rebuilt from the controller's id.
   */
  private static @Nullable Uuid readTopicId(Partition partition) {
    String problem = "the file is missing";
    try {
      Uuid known = PartitionMetadata.read(partition.log().directory());
      if (known != null || partition.log().logEndOffset() == 0) {
        return known;
      }
    } catch (StorageException damaged) {
      if (damaged.getCause() != null) {
        throw damaged;
      }
      problem = String.valueOf(damaged.getMessage());
    }
    partition
        .logger()
        .log(
            log,
            Level.WARN,
            "Rebuilding partition.metadata with the topic id from the controller",
            partition.topicPartition(),
            "reason={}",
            problem);
    return null;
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
    onDeleted.accept(topicPartition);
    owner.remove(topicPartition);
    deleteFuture(owner, topicPartition);
    renewCheckpoints(hosted.directory());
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

  private void writeTopicId(Partition partition, LogDirectory directory) {
    try {
      partition.identity().awaitFile();
    } catch (StorageException failed) {
      onCheckpointFailure(directory, failed);
    }
  }

  /**
   * Deletes a future log from a previous process whose move was never resumed, so that it does not
   * outlive its topic.
   */
  private void deleteFuture(StorageLane owner, TopicPartition topicPartition) {
    LogDirectories.Future left = directories.takeFuture(topicPartition);
    if (left != null && !directories.isOffline(left.directory())) {
      left.directory()
          .deleteFuture(topicPartition, left.path(), owner.deletions(), clock.wallClockMs());
    }
  }

  @Override
  public CompletionStage<ErrorCode> stopReplica(
      TopicPartition topicPartition, int leaderEpoch, boolean delete) {
    CompletableFuture<ErrorCode> outcome = new CompletableFuture<>();
    StorageLane owner = owner(topicPartition);
    stopsUnderWay.incrementAndGet();
    owner
        .lane()
        .execute(
            () -> {
              LogDirectory place = directories.placeOf(topicPartition);
              ErrorCode error = onStop(owner, topicPartition, leaderEpoch, delete);
              stopsUnderWay.decrementAndGet();
              if (delete && place != null && error == ErrorCode.NONE) {
                checkpoints.renew(place, deletedLogs.add(topicPartition, place, outcome), null);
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
          onDeleted.accept(topicPartition);
          // before a recreated topic can reuse the directory name
          partition.identity().endFile();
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
        deleteFuture(owner, topicPartition);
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
        onCheckpointFailure(place, failed);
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

  /**
   * Sets the listener that is called, on a partition's lane, when it becomes leader or follower.
   * Call before any partition is served.
   */
  void onServed(Consumer<Partition> listener) {
    onServed = listener;
  }

  /**
   * Sets the listener that asks the controller to resend this broker's partition states, for
   * example once a full disk has space again. It may be called on any lane.
   */
  public void onRoom(Runnable listener) {
    onRoom = listener;
  }

  /**
   * Sets the listener that is called, on a partition's lane, when its log is deleted. Call before
   * any partition is served.
   */
  void onDeleted(Consumer<TopicPartition> listener) {
    onDeleted = listener;
  }

  /**
   * Sets the service that rewrites checkpoints after a log is truncated, moved or deleted. Call
   * before any partition is served.
   */
  void checkpointBy(CheckpointRenewal renewal) {
    checkpoints = renewal;
  }

  /** Rewrites a directory's checkpoints; see {@link CheckpointRenewal#renew}. Thread-safe. */
  void renewCheckpoints(LogDirectory directory, Runnable done, @Nullable Runnable noRoom) {
    checkpoints.renew(directory, done, noRoom);
  }

  private void renewCheckpoints(LogDirectory directory) {
    checkpoints.renew(directory, () -> {}, null);
  }

  /**
   * Replaces a partition's log with its future log in another directory. Runs on the partition's
   * lane.
   *
   * @param future the future log, which must have caught up
   */
  void replaceLog(Partition partition, PartitionLog future, LogDirectory target) {
    TopicPartition topicPartition = partition.topicPartition();
    StorageLane owner = owner(topicPartition);
    LogDirectory source = directories.placeOf(topicPartition);
    partition.identity().endFile(); // the pending file belongs to the old directory
    long nowMs = clock.wallClockMs();
    PartitionLog adopted =
        target.adopt(
            future,
            partition.log().logStartOffset(),
            partition.log().highWatermark(),
            partition.config(),
            owner.deletions(),
            owner.lane()::assertOwner,
            nowMs);
    PartitionLog before = partition.replaceLog(adopted, target.path(), room(target));
    owner.put(target, partition);
    directories.place(topicPartition, target);
    if (source != null) {
      try {
        source.deleteLog(before, owner.deletions(), nowMs);
      } catch (StorageException failed) {
        // the next startup finds both logs and keeps the new one
        onCheckpointFailure(source, failed);
      }
      renewCheckpoints(source);
    }
    // otherwise a crash now would make recovery scan the whole new log
    renewCheckpoints(target);
  }

  /** Returns the disk-full state of a directory. */
  DiskRoom room(LogDirectory directory) {
    return rooms.computeIfAbsent(directory, any -> new DiskRoom(directory.path()));
  }

  /**
   * Handles a failed checkpoint write. If the disk is only full, the old checkpoint remains valid
   * and the directory stays online.
   */
  void onCheckpointFailure(LogDirectory directory, StorageException why) {
    if (why.isFull()) {
      room(directory).onFull(why, clock.monotonicMs());
      deletedLogs.onFull(directory, why);
    } else {
      onDiskFailure(directory, why);
    }
  }

  /**
   * Takes a failed directory and its partitions offline. A missing file in a directory that still
   * exists is not a disk failure; its log is repaired instead.
   */
  void onDiskFailure(LogDirectory directory, StorageException why) {
    if (why.isMissing() && directory.isInPlace()) {
      log.warn("File was deleted while the server was running reason={}", why.getMessage());
      Path file = Objects.requireNonNull(why.path());
      storage.values().forEach(owner -> owner.lane().execute(() -> owner.repair(file)));
      return;
    }
    directories.takeOffline(directory.path(), why);
    for (StorageLane owner : storage.values()) {
      owner
          .lane()
          .execute(
              () -> {
                for (StorageLane.Hosted one : owner.all()) {
                  if (one.directory() == directory) {
                    one.partition().onOffline();
                  }
                }
              });
    }
  }

  /**
   * Closes all logs, stops the lanes, writes the checkpoints and marks each healthy directory as
   * cleanly shut down.
   */
  @Override
  public void close() {
    Map<LogDirectory, List<LogDirectory.Positions>> closed = new ConcurrentHashMap<>();
    directories.online().forEach(directory -> closed.put(directory, new ArrayList<>()));
    CountDownLatch left = new CountDownLatch(storage.size());
    for (StorageLane owner : storage.values()) {
      owner
          .lane()
          .execute(
              () -> {
                try {
                  owner.closeLogs(
                      (directory, positions) ->
                          closed.computeIfPresent(
                              directory,
                              (key, list) -> {
                                list.add(positions);
                                return list;
                              }),
                      this::onCloseFailure,
                      notClean::add);
                } finally {
                  left.countDown();
                }
              });
    }
    try {
      if (!left.await(60, TimeUnit.SECONDS)) {
        log.error("Logs did not close within 60 s; the next startup will run log recovery");
        return;
      }
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      return;
    } finally {
      lanes.close();
    }
    closed.forEach(this::markClean);
  }

  /**
   * Returns true once all storage lanes have terminated after {@link #close}, so nothing writes to
   * the logs.
   */
  public boolean hasEnded() {
    return lanes.all().stream().allMatch(Lane::hasEnded);
  }

  private void onLogFailure(PartitionLog failedLog, StorageException why) {
    Path path = failedLog.directory().getParent();
    LogDirectory directory = path == null ? null : directories.online(path);
    if (directory != null) {
      onDiskFailure(directory, why);
    }
  }

  private void onCloseFailure(PartitionLog failedLog, StorageException why) {
    Path path = failedLog.directory().getParent();
    LogDirectory directory = path == null ? null : directories.online(path);
    if (directory == null) {
      return;
    }
    if (why.isFull() || why.getCause() == null || (why.isMissing() && directory.isInPlace())) {
      notClean.add(directory);
      log.error(
          "Failed to close the log; the next startup will recover it partition={} reason={}",
          failedLog.topicPartition(),
          why.getMessage());
    } else {
      directories.takeOffline(directory.path(), why);
    }
  }

  private void markClean(LogDirectory directory, List<LogDirectory.Positions> positions) {
    if (directories.isOffline(directory)) {
      return;
    }
    try {
      directory.restoreMeta(clock.wallClockMs());
      directory.writeCheckpoints(positions);
      directory.writeHighWatermarks(positions);
      directory.writeCleaned(positions);
      if (!notClean.contains(directory)) {
        directory.markCleanShutdown();
      }
    } catch (StorageException failed) {
      if (failed.isFull()) {
        log.error(
            "Cannot write checkpoints because the disk is full; the next startup will run log"
                + " recovery directory={} reason={}",
            directory.path(),
            failed.getMessage());
      } else {
        directories.takeOffline(directory.path(), failed);
      }
    }
  }
}
