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
 * All partitions of this broker: opens their logs at the start, gives them the roles that the
 * controller decides, closes them at the end.
 *
 * <p>Everything about one partition happens on its storage lane, which its name decides, so this
 * class has no state of its own but tables that any thread may read. {@link #start} comes first, on
 * one thread; {@link #close} last.
 */
public final class Partitions implements PartitionHost, AutoCloseable {
  private static final Logger log = LoggerFactory.getLogger(Partitions.class);

  /** The leader epoch of a StopReplica request for a topic that is being deleted. */
  private static final int TOPIC_DELETED_EPOCH = -2;

  private static final long REPORT_DELAY_MS = 200;
  private static final long DELETION_RETRY_MS = 5_000;

  /**
   * What the partitions need to know.
   *
   * @param brokerId this broker
   * @param recoveryThreadsPerDirectory how many logs of a directory are opened side by side
   * @param defaults what a log goes by until its topic's settings are known
   * @param topicConfig makes a log's settings of a topic's name and its own ones; never fails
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
   * @param directories open, their identity checked
   * @param lanes the storage lanes, not started yet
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
   * Open every log that is there, and start the lanes. No partition is served before the controller
   * says so.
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

  /** Reports lost records of one log. A power loss is reported for the whole directory. */
  private static void checkEnd(Partition partition, LogDirectory directory) {
    PartitionLog opened = partition.log();
    if (opened.logEndOffset() < opened.checkpointedHighWatermark()) {
      partition
          .logger()
          .log(
              log,
              Level.WARN,
              "Log ends before its last high watermark: committed records were deleted or never reached the disk. They are fetched again if another replica is in sync",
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
   * Has the controller send this broker's roles again, once for all who ask within a moment. Any
   * thread.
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

  /**
   * Give what has to wait for a disk, and may be done a little later, to a thread that can wait.
   * Before {@link #start}.
   */
  public void diskWork(Executor executor) {
    diskWork = executor;
  }

  /** Replicate with other brokers. Before {@link #start}. */
  public void replicate(ReplicaTerms terms) {
    replicaTerms = terms;
  }

  /** What is served, for those who read and write. */
  public PartitionTable table() {
    return table;
  }

  /** The log directories. */
  public LogDirectories directories() {
    return directories;
  }

  /** The directory that a partition's log lies in; null when the partition is gone. */
  @Nullable LogDirectory directoryOf(Partition partition) {
    return directories.placeOf(partition.topicPartition());
  }

  Iterable<StorageLane> storageLanes() {
    return storage.values();
  }

  private StorageLane owner(TopicPartition partition) {
    StorageLane owner = storage.get(lanes.of(partition.hashCode()));
    if (owner == null) {
      throw new IllegalStateException("lane without storage: " + partition);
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
   * If an earlier topic's log was set aside, the response waits until the checkpoints no longer
   * have its offsets. After a kill, its log start offset would truncate the new topic.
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
   * Whether a partition has its role already. A new controller tells a broker of all the thousands
   * that it has, of which hardly any changes; no lane need look at the others.
   */
  private boolean stands(LeaderAndIsr decision) {
    if (stopsUnderWay.get() > 0) {
      return false; // and that role may be gone when this decision's turn comes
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
                  "partition not served until there is room",
                  topicPartition,
                  "reason={}",
                  failed.getMessage());
        }
      } else if (failing == null || failed.getCause() == null) {
        log.error("partition not served partition={}", topicPartition, failed);
      } else {
        onDiskFailure(failing, failed);
      }
      return ErrorCode.KAFKA_STORAGE_ERROR;
    }
  }

  private StorageLane.@Nullable Hosted create(
      StorageLane owner, LeaderAndIsr decision, LogConfig config) {
    TopicPartition topicPartition = decision.topicPartition();
    LogDirectory place = directories.placeOf(topicPartition); // if there was no room to open it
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
              "partition not served",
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
              "The directory of a partition with a single replica is missing, so any records it had are lost and offsets start at 0 again. To get them back, stop the broker and restore the directory, or correct log.dirs",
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
      renewCheckpoints(directory); // there was no room to forget the one before at the start
    }
    return owner.get(topicPartition);
  }

  /**
   * KIP-516: a log that was made for another topic of the same name must not be taken for this
   * one's.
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

  /** A damaged file counts as a missing one: the controller knows the id. */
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
   * Makes way for a topic that has the name of an earlier one whose log is still here, as after
   * ZooKeeper lost its data. Not if this broker would then lead an existing partition with an empty
   * log: the id in ZooKeeper may be the wrong one (KAFKA-14190).
   *
   * @return false if the log stays, and the partition is not served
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
              "Partition is not served because its log has another topic id than ZooKeeper has. Stop the broker; then delete partition.metadata in the directory to keep the records, or move the directory away to start empty",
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
            "Set aside the log of an earlier topic with the same name, as is left when ZooKeeper loses its data. The new topic starts empty; delete the directory when its records are not needed",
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

  /** A copy that nobody has gone on with since the start must not outlive its topic. */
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
          partition.identity().endFile(); // before the directory's name is another topic's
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
                "partition deleted",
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
        owner.lane().schedule(DELETION_RETRY_MS, this::reportToController); // it then asks again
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

  /** Be told, on its lane, of a partition that takes up a role. Before there is any. */
  void onServed(Consumer<Partition> listener) {
    onServed = listener;
  }

  /** Be told, on any lane, that logs are there now for which there had been no room. */
  public void onRoom(Runnable listener) {
    onRoom = listener;
  }

  /** Be told, on its lane, of a partition whose log is deleted. Before there is any. */
  void onDeleted(Consumer<TopicPartition> listener) {
    onDeleted = listener;
  }

  /** Have the checkpoints renewed when a log was cut or has left its directory. Before any is. */
  void checkpointBy(CheckpointRenewal renewal) {
    checkpoints = renewal;
  }

  /** See {@link CheckpointRenewal#renew}. Any thread. */
  void renewCheckpoints(LogDirectory directory, Runnable done, @Nullable Runnable noRoom) {
    checkpoints.renew(directory, done, noRoom);
  }

  private void renewCheckpoints(LogDirectory directory) {
    checkpoints.renew(directory, () -> {}, null);
  }

  /**
   * Let the copy of a partition's log, in another directory, take the log's place. On its lane.
   *
   * @param future which has all that the log has
   */
  void replaceLog(Partition partition, PartitionLog future, LogDirectory target) {
    TopicPartition topicPartition = partition.topicPartition();
    StorageLane owner = owner(topicPartition);
    LogDirectory source = directories.placeOf(topicPartition);
    partition.identity().endFile(); // it goes into the directory that is left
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
        onCheckpointFailure(source, failed); // the next start finds two logs, and keeps this one
      }
      renewCheckpoints(source);
    }
    renewCheckpoints(target); // or a kill now would have all of the copy read
  }

  /** Whether a directory's disk has room. */
  DiskRoom room(LogDirectory directory) {
    return rooms.computeIfAbsent(directory, any -> new DiskRoom(directory.path()));
  }

  /** A checkpoint could not be replaced: if there is no room for it, the old one still holds. */
  void onCheckpointFailure(LogDirectory directory, StorageException why) {
    if (why.isFull()) {
      room(directory).onFull(why, clock.monotonicMs());
      deletedLogs.onFull(directory, why);
    } else {
      onDiskFailure(directory, why);
    }
  }

  /**
   * A disk has failed: its partitions stop answering, on each lane by itself. A file that is
   * missing from a directory which is still there is no such failure; the log that it belongs to is
   * repaired.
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
   * Close all logs, write the checkpoints, and mark each directory that nothing went wrong in as
   * cleanly shut down. The lanes end with it.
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
        log.error("logs not closed within 60 s, the next start recovers them");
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

  /** Whether nothing writes to the logs any more; after {@link #close}. */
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
          "log not closed, the next start recovers it partition={} reason={}",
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
            "no room for checkpoints, the next start recovers the logs directory={} reason={}",
            directory.path(),
            failed.getMessage());
      } else {
        directories.takeOffline(directory.path(), failed);
      }
    }
  }
}
