package io.castellan.server.kafka.partition;

import io.castellan.kafka.protocol.ErrorCode;
import io.castellan.kafka.protocol.Uuid;
import io.castellan.server.kafka.TopicPartition;
import io.castellan.server.kafka.log.AppendResult;
import io.castellan.server.kafka.log.LogConfig;
import io.castellan.server.kafka.log.LogView;
import io.castellan.server.kafka.log.PartitionLog;
import io.castellan.server.kafka.log.PartitionLogger;
import io.castellan.server.lane.Lane;
import io.castellan.server.storage.StorageException;
import java.nio.file.Path;
import java.util.List;
import java.util.function.BiConsumer;
import java.util.function.Consumer;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.slf4j.event.Level;

/**
 * A partition hosted on this broker: its log, its role and its delayed operations. Owned by its
 * storage lane. Other threads may read only the published state: the role, the log view and the
 * byte counters.
 *
 * <p>Appends that are queued on the lane together are written with one system call, then
 * acknowledged together, with one wake-up of delayed fetches.
 *
 * <p>The high watermark is derived from the ISR. With a single replica it equals the log end
 * offset, so an acks=all append completes as soon as it is written. Otherwise the append waits for
 * the followers to fetch it.
 */
final class Partition {
  private static final String NO_ROOM = "no space left in the log directory";
  private static final String NO_DESCRIPTORS = "the broker is out of file descriptors";
  private static final String MISSING = "a file of the log was deleted";
  private static final String FAILED = "log directory failed";

  private static final Logger log = LoggerFactory.getLogger(Partition.class);

  private final TopicPartition topicPartition;
  private final int brokerId;
  private final Lane lane;
  private final BiConsumer<PartitionLog, StorageException> onDiskFailure;
  private final ReplicaTerms terms;
  private final StorageLane storage;
  private final StagedAppends staged = new StagedAppends();
  private volatile PartitionLog partitionLog;
  private volatile Path logDirectory;
  private volatile DiskRoom room;
  private final AckQueue acks;
  private final ReplicaLosses losses;
  private final FetchWaiters waiters = new FetchWaiters();
  private final RecordDeletion deletion = new RecordDeletion(this);
  private final PartitionProxy proxy;

  private volatile PartitionRole role = PartitionRole.NONE_YET;
  private volatile LogConfig config;
  private final TopicIdentity identity = new TopicIdentity();
  private volatile long readableBytes;
  private volatile long appendedBytes;

  /** The highest log start offset in the ISR. Known only to a leader with followers. */
  private volatile long commonStart = Long.MAX_VALUE;

  /** Null unless this broker is the leader and there are other replicas. */
  private @Nullable InSyncReplicas others;

  /** Null unless another broker is the leader. */
  private volatile @Nullable Following following;

  /** Whether the high watermark must be recomputed at the end of the lane's current drain. */
  private boolean reported;

  private volatile @Nullable LogMove move;

  /** Whether {@link #config} is the topic's config rather than the broker defaults. */
  private boolean configured;

  private boolean markedUnassigned;
  private boolean repairQueued;

  /**
   * Creates a partition with no role.
   *
   * @param brokerId this broker's id
   * @param storage the owning lane, which is notified when {@link #commitAppends} is due
   * @param partitionLog the log, opened on this lane or handed over to it
   * @param logDirectory the entry of {@code log.dirs} that holds the log
   * @param diskSpace the disk-full state of that directory
   * @param context the broker's replication services
   * @param onDiskFailure called on the lane when the log directory has failed
   * @param reportToController asks the controller to resend this broker's partition states
   */
  Partition(
      int brokerId,
      StorageLane storage,
      PartitionLog partitionLog,
      Path logDirectory,
      DiskRoom room,
      ReplicaTerms terms,
      BiConsumer<PartitionLog, StorageException> onDiskFailure,
      Runnable reportToController) {
    this.losses = new ReplicaLosses(this, storage, brokerId, reportToController);
    this.topicPartition = partitionLog.topicPartition();
    this.brokerId = brokerId;
    this.storage = storage;
    this.lane = storage.lane();
    this.partitionLog = partitionLog;
    this.config = partitionLog.config();
    this.logDirectory = logDirectory;
    this.room = room;
    this.terms = terms;
    this.onDiskFailure = onDiskFailure;
    this.acks = new AckQueue(lane);
    this.proxy = new PartitionProxy(this);
  }

  TopicPartition topicPartition() {
    return topicPartition;
  }

  Lane lane() {
    return lane;
  }

  PartitionProxy proxy() {
    return proxy;
  }

  /** Returns the log. Except for its thread-safe methods, it may be used only on the lane. */
  PartitionLog log() {
    return partitionLog;
  }

  PartitionRole role() {
    return role;
  }

  LogConfig config() {
    return config;
  }

  Path logDirectory() {
    return logDirectory;
  }

  /**
   * Replaces the log with a caught-up copy in another log directory.
   *
   * @param directory the entry of {@code log.dirs} that holds the new log
   * @param targetDiskSpace the disk-full state of that directory
   * @return the previous log
   */
  PartitionLog replaceLog(PartitionLog next, Path directory, DiskRoom directoryRoom) {
    lane.assertOwner();
    commitAppends();
    PartitionLog before = partitionLog;
    if (role.leads()) {
      next.becomeLeader(role.leaderEpoch());
    }
    next.updateConfig(config);
    next.updateHighWatermark(before.highWatermark());
    room = directoryRoom;
    logDirectory = directory;
    partitionLog = next;
    before.replacedBy(next);
    waiters.resting().onIsr(others);
    waiters.wakeAll(); // so that delayed fetches read from the new log
    return before;
  }

  /**
   * Records that a move to another log directory has started, which suspends compaction. Otherwise
   * the future log could get a record but miss its tombstone, and a deleted key would reappear.
   */
  void onMove(LogMove begun) {
    lane.assertOwner();
    move = begun;
  }

  /** Records that a move has completed or been abandoned. */
  void onMoveEnded(LogMove ended) {
    lane.assertOwner();
    if (move == ended) {
      move = null;
    }
  }

  /** Returns true if the log is being moved to another log directory. Thread-safe. */
  boolean isMoving() {
    return move != null;
  }

  /** Returns the topic id, or null if it is unknown. */
  @Nullable Uuid topicId() {
    return identity.id();
  }

  ReplicaLosses losses() {
    return losses;
  }

  PartitionLogger logger() {
    return storage.logger();
  }

  /**
   * Returns true once the topic config is known. Until then, retention must not delete anything.
   */
  boolean isConfigured() {
    return configured;
  }

  /** Records that no controller has assigned this log. Returns true only the first time. */
  boolean markUnassigned() {
    boolean first = !markedUnassigned;
    markedUnassigned = true;
    return first;
  }

  TopicIdentity identity() {
    return identity;
  }

  LogView view() {
    return partitionLog.view();
  }

  long readableBytes() {
    return readableBytes;
  }

  long appendedBytes() {
    return appendedBytes;
  }

  /**
   * Returns how far this follower's log end offset is behind the leader's high watermark, or 0 on a
   * leader. Thread-safe.
   */
  long lag() {
    Following follower = following;
    return follower == null ? 0 : Math.max(0, follower.leaderCommitted() - view().logEndOffset());
  }

  /**
   * Becomes leader or follower as a LeaderAndIsr request says. Its leader epoch must be newer than
   * the current one.
   */
  void onDecision(LeaderAndIsr decision, LogConfig config) {
    commitAppends(); // staged appends complete under the role that accepted them
    onConfig(config);
    PartitionRole next = PartitionRole.of(decision, brokerId);
    if (next.leads()) {
      lead(decision);
      role = next;
      advanceHighWatermark();
    } else {
      role = next;
      failWaiting(ErrorCode.NOT_LEADER_OR_FOLLOWER);
      follow(decision);
    }
    // Delayed fetches from the old leader epoch must see the new one.
    waiters.wakeAll();
  }

  private void lead(LeaderAndIsr decision) {
    long epochStart = partitionLog.becomeLeader(decision.leaderEpoch());
    followNobody();
    commonStart = Long.MAX_VALUE;
    if (decision.replicas().size() == 1) {
      leadNobody();
      return;
    }
    if (others == null) {
      others = new InSyncReplicas(topicPartition, brokerId, lane, terms, this::onIsr);
    }
    others.onLeadership(decision, epochStart, epochStart);
  }

  private void follow(LeaderAndIsr decision) {
    leadNobody();
    followNobody();
    if (decision.leader() >= 0) {
      Following begun = new Following(this, storage, decision, terms);
      following = begun;
      terms.fetchers().follow(new FollowerProxy(this, begun));
    }
  }

  private void leadNobody() {
    if (others != null) {
      others.end();
      others = null;
    }
  }

  private void followNobody() {
    Following ended = following;
    if (ended != null) {
      following = null;
      ended.end();
    }
  }

  private void onIsr() {
    InSyncReplicas known = others;
    if (known != null && role.leads()) {
      commonStart = known.commonStart(view().logStartOffset());
      role = role.withIsr(known.isr(), known.partitionEpoch());
      waiters.resting().onIsr(known);
      onReport();
    }
  }

  /** Records a follower's fetch offset, unless the leader epoch has changed since the fetch. */
  void onFollowerFetch(FollowerFetch fetch) {
    lane.assertOwner();
    InSyncReplicas known = others;
    if (known != null && role.leads() && role.leaderEpoch() == fetch.leaderEpoch()) {
      known.onFetch(fetch, view().logEndOffset(), partitionLog.highWatermark());
      commonStart = known.commonStart(view().logStartOffset());
      onReport();
    }
  }

  /**
   * Returns true if a consumer can fetch this offset from every replica in the ISR. Thread-safe.
   */
  boolean isEverywhere(long offset) {
    return offset >= commonStart && offset <= view().highWatermark();
  }

  /** Schedules one high watermark update for the end of the lane's current drain. */
  void onReport() {
    if (!reported && staged.isEmpty()) {
      storage.onStaged(this);
    }
    reported = true;
  }

  /** Removes lagging followers from the ISR. */
  void expireReplicas() {
    lane.assertOwner();
    if (others != null && role.leads()) {
      others.expire(view().logEndOffset());
    }
  }

  /**
   * Runs one replication step and returns the fetcher's next action.
   *
   * @param follower the replicator that the step belongs to; one from an earlier leader epoch is
   *     told to stop
   */
  FollowerTurn onFollowing(Following follower, Function<Following, FollowerTurn> step) {
    lane.assertOwner();
    if (following != follower || isOffline()) {
      return new FollowerTurn.End();
    }
    if (room.isFull(lane.clock())) {
      return new FollowerTurn.Rest();
    }
    long highWatermark = partitionLog.highWatermark();
    FollowerTurn next;
    try {
      next = step.apply(follower);
    } catch (StorageException failed) {
      onFailure(failed);
      return failed.isRetriable() ? new FollowerTurn.Rest() : new FollowerTurn.End();
    }
    if (partitionLog.highWatermark() > highWatermark) {
      readableBytes = appendedBytes;
      waiters.onProgress();
    }
    return next;
  }

  /** Records that bytes fetched from the leader were written. */
  void onReplicated(int bytes) {
    room.onWritten();
    long before = appendedBytes;
    appendedBytes = before + bytes;
  }

  /**
   * Applies a new topic config. A lower {@code min.insync.replicas} may let the high watermark
   * advance.
   */
  void onConfig(LogConfig newConfig) {
    lane.assertOwner();
    partitionLog.updateConfig(newConfig);
    config = newConfig;
    configured = true;
    onReport();
  }

  /**
   * Validates and stages an append. {@link #commitAppends} writes and acknowledges it with the
   * others.
   */
  void onAppend(Append append) {
    lane.assertOwner();
    PartitionRole now = role;
    PartitionRole.Objection objection =
        now.objection(append, brokerId, partitionLog.config().minInsyncReplicas());
    if (objection != null) {
      append.whenDone().accept(refused(objection.error(), objection.message()));
      return;
    }
    if (room.isFull(lane.clock())) {
      append.whenDone().accept(refused(ErrorCode.KAFKA_STORAGE_ERROR, NO_ROOM));
      return;
    }
    AppendResult result;
    try {
      identity.awaitFile();
      result =
          partitionLog.stage(
              append.records(),
              now.leaderEpoch(),
              lane.clock().wallClockMs(),
              append.origin(),
              append.guard());
    } catch (StorageException diskFailed) {
      List<StagedAppends.Staged> lost =
          diskFailed.isRetriable() ? lostForWantOfRoom() : staged.take();
      String why = onFailure(diskFailed);
      fail(lost, why);
      append.whenDone().accept(refused(ErrorCode.KAFKA_STORAGE_ERROR, why));
      return;
    }
    if (!result.isAppended()) {
      append.whenDone().accept(result);
      return;
    }
    if (staged.isEmpty() && !reported) {
      storage.onStaged(this);
    }
    if (staged.add(append, result)) {
      commitAppends();
    }
  }

  /**
   * Returns the staged appends that a retriable failure rolled back, and acknowledges the rest. A
   * roll writes the staged appends before it can fail to create the next segment, and rejecting
   * those would cause duplicates on retry.
   */
  private List<StagedAppends.Staged> lostForWantOfRoom() {
    List<StagedAppends.Staged> lost = staged.takeFrom(partitionLog.logEndOffset());
    commitAppends();
    return lost;
  }

  /**
   * Returns true if an append will not block on an fsync or a slow disk, so the calling thread may
   * run the lane itself. Thread-safe.
   */
  boolean appendsWithoutWaiting() {
    LogConfig now = config;
    return now.flushMessages() == Long.MAX_VALUE
        && now.flushMs() == Long.MAX_VALUE
        && identity.isOnDisk()
        && storage.writesAtOnce();
  }

  /**
   * Writes all staged appends with one system call, advances the high watermark and completes them.
   */
  void commitAppends() {
    lane.assertOwner();
    if (staged.isEmpty()) {
      if (reported) {
        advanceHighWatermark();
      }
      return;
    }
    try {
      partitionLog.commit(lane.clock().wallClockMs());
    } catch (StorageException diskFailed) {
      reported = false; // the next follower fetch schedules the update again
      fail(staged.take(), onFailure(diskFailed));
      return;
    }
    room.onWritten();
    List<StagedAppends.Staged> written = staged.take();
    long bytes = appendedBytes;
    for (StagedAppends.Staged one : written) {
      if (!one.result().duplicate()) {
        bytes += one.append().records().readableBytes();
      }
    }
    appendedBytes = bytes;
    advanceHighWatermark();
    for (StagedAppends.Staged one : written) {
      answer(one.append(), one.result());
    }
  }

  /** Handles a storage failure and returns the error message for clients. */
  String onFailure(StorageException failed) {
    if (failed.isFull()) {
      room.onFull(failed, lane.clock().monotonicMs());
      return failed.isOutOfDescriptors() ? NO_DESCRIPTORS : NO_ROOM;
    }
    if (failed.isMissing() && losses.allowsRepair()) {
      repairSoon();
      return MISSING;
    }
    if (failed.getCause() == null) {
      // Only this log is corrupt, so the rest of the directory stays online.
      logger()
          .log(
              log,
              Level.ERROR,
              "Partition is offline because its log is damaged. Restart the broker to recover it;"
                  + " if another replica is in sync, move the partition's directory away first",
              topicPartition,
              "reason={}",
              failed.getMessage());
      withdraw();
      losses.onOffline();
      return FAILED;
    }
    onDiskFailure.accept(partitionLog, failed);
    return FAILED;
  }

  /** Schedules one check for missing and corrupt files, coalescing repeated requests. */
  void repairSoon() {
    lane.assertOwner();
    if (!repairQueued) {
      repairQueued = true;
      lane.executeUnlent(
          () -> {
            // A failure here does not schedule another repair; the next read or periodic check
            // does.
            onUpkeep(PartitionLog::repair);
            repairQueued = false;
          });
    }
  }

  /** Handles a failed read by probing the disk and scheduling a repair. Thread-safe. */
  void onUnreadable() {
    lane.execute(
        () -> {
          storage.testDiskOf(topicPartition);
          repairSoon();
        });
  }

  private void fail(List<StagedAppends.Staged> lost, String why) {
    AppendResult failed = refused(ErrorCode.KAFKA_STORAGE_ERROR, why);
    lost.forEach(one -> one.append().whenDone().accept(failed));
  }

  private void answer(Append append, AppendResult result) {
    if (append.acks() != Append.ACKS_ALL || partitionLog.highWatermark() > result.lastOffset()) {
      append.whenDone().accept(result);
      return;
    }
    append.whenWritten().run();
    acks.await(
        result.lastOffset() + 1,
        append.timeoutMs(),
        error ->
            append
                .whenDone()
                .accept(
                    error == ErrorCode.NONE
                        ? result
                        : result.unconfirmed(
                            error,
                            topicPartition
                                + ": the acks=-1 append was not confirmed by the ISR: "
                                + error)));
  }

  private AppendResult refused(ErrorCode error, String message) {
    return AppendResult.refused(error, topicPartition + ": " + message, view().logStartOffset());
  }

  private void advanceHighWatermark() {
    reported = false;
    if (!role.leads()) {
      return;
    }
    InSyncReplicas known = others;
    long end = partitionLog.logEndOffset();
    int leastInSync = role.leastInSync(partitionLog.config().minInsyncReplicas());
    long next =
        known == null ? end : known.highWatermark(partitionLog.highWatermark(), end, leastInSync);
    if (next > partitionLog.highWatermark()) {
      partitionLog.updateHighWatermark(next);
      // Count all appended bytes, although only some may be readable. A fetch that is woken too
      // early reads again and keeps waiting.
      readableBytes = appendedBytes;
    }
    ErrorCode outcome =
        role.isr().size() < leastInSync
            ? ErrorCode.NOT_ENOUGH_REPLICAS_AFTER_APPEND
            : ErrorCode.NONE;
    acks.onHighWatermark(partitionLog.highWatermark(), outcome);
    deletion.onProgress();
    waiters.onProgress();
    waiters.resting().onView(view(), others);
  }

  FetchWaiters waiters() {
    return waiters;
  }

  RecordDeletion deletion() {
    return deletion;
  }

  /** Returns the lowest log start offset among the live replicas. */
  long lowWatermark() {
    long start = partitionLog.logStartOffset();
    return others == null ? start : others.lowWatermark(start);
  }

  /** Calls back once the high watermark reaches the current log end offset. */
  void onAwaitReplicas(int timeoutMs, Consumer<ErrorCode> whenDone) {
    commitAppends();
    long end = partitionLog.logEndOffset();
    if (!role.leads() || partitionLog.highWatermark() >= end) {
      whenDone.accept(role.error());
    } else {
      acks.awaitInSync(end, timeoutMs, whenDone);
    }
  }

  /** Registers a delayed fetch. */
  void onWait(FetchWait wait, FetchWait.Watch watch) {
    lane.assertOwner();
    if (role.leads() || role.follows()) {
      waiters.add(wait, watch);
    } else {
      wait.wake(); // the role was lost after the read, so nothing else would wake the fetch
    }
  }

  /** Fails the delayed produce and DeleteRecords requests. */
  private void failWaiting(ErrorCode why) {
    acks.failAll(why);
    deletion.failAll(why);
  }

  /** Runs a maintenance task on the log and handles any storage failure. */
  void onUpkeep(Consumer<PartitionLog> work) {
    lane.assertOwner();
    if (isOffline() || partitionLog.isClosed()) {
      return;
    }
    // commit here, or a write failure inside the task would not reach the waiting producers
    commitAppends();
    try {
      work.accept(partitionLog);
      waiters.resting().onView(view(), others); // the log start offset may have changed
    } catch (StorageException diskFailed) {
      onFailure(diskFailed);
    }
  }

  /** Returns true if the log or its directory has failed. Thread-safe. */
  boolean isOffline() {
    return role.error() == ErrorCode.KAFKA_STORAGE_ERROR;
  }

  /** Takes the partition offline because its log directory has failed. */
  void onOffline() {
    lane.assertOwner();
    if (!isOffline()) {
      role = role.offline();
      endOfflineRole();
      logger()
          .log(
              log,
              Level.ERROR,
              "Partition is offline because its log directory failed",
              topicPartition,
              "");
    }
  }

  /**
   * Marks the partition offline at once. The cleanup is deferred, because this may be called in the
   * middle of an append.
   */
  void withdraw() {
    role = role.offline();
    lane.execute(
        () -> {
          commitAppends();
          if (isOffline()) {
            endOfflineRole();
          }
        });
  }

  private void endOfflineRole() {
    leadNobody();
    followNobody();
    fail(staged.take(), FAILED);
    failWaiting(ErrorCode.KAFKA_STORAGE_ERROR);
    waiters.wakeAll();
  }

  /** Stops serving the partition. The log stays open. */
  void onStop(int leaderEpoch) {
    lane.assertOwner();
    commitAppends();
    role = role.stopped();
    leadNobody();
    followNobody();
    failWaiting(ErrorCode.NOT_LEADER_OR_FOLLOWER);
    waiters.wakeAll();
  }
}
