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
 * One hosted partition: its log, its role, and who waits for it. Owned by its storage lane; every
 * {@code on…} method runs there. What other threads may read is volatile and immutable: the role,
 * the log's view, and how many bytes became readable.
 *
 * <p>Appends that wait in the lane's queue together are written together and answered together once
 * they are written: one system call for all of them, and one wake-up of those who wait.
 *
 * <p>The high watermark follows from the replicas in sync. Where there is no other replica it is
 * the log's end, so an append with acks=all is answered as soon as it is in the log; otherwise it
 * waits for the fetches of the others.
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

  /** From where on every replica in sync has the log; known to a leader with followers. */
  private volatile long commonStart = Long.MAX_VALUE;

  /** Null unless this broker leads and there are other replicas. */
  private @Nullable InSyncReplicas others;

  /** Null unless another broker leads. */
  private volatile @Nullable Following following;

  /** Whether followers have reported since the high watermark was worked out. */
  private boolean reported;

  private volatile @Nullable LogMove move;

  /** Whether {@link #config} is the topic's, and no longer the broker's defaults. */
  private boolean configured;

  private boolean markedUnassigned;
  private boolean repairQueued;

  /**
   * @param brokerId this broker
   * @param storage the owner, told when {@link #commitAppends} must be called soon
   * @param partitionLog the log, opened on this lane or handed over to it
   * @param logDirectory the one of {@code log.dirs} that it lies in
   * @param room whether that has any
   * @param terms towards other replicas
   * @param onDiskFailure told, on the lane, that the log's directory can no longer be trusted
   * @param reportToController has the controller send this broker's roles again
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

  /** The log; to be used on the lane, but for what its Javadoc gives to any thread. */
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
   * Another log, which has all that the present one has, takes its place.
   *
   * @param directory the one of {@code log.dirs} that it lies in
   * @param directoryRoom whether that has any
   * @return the log that was there before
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
    waiters.wakeAll(); // they read from the new one
    return before;
  }

  /**
   * The log is being copied to another directory. Until that ends, nothing is compacted: a copy
   * that has a record from before a compaction, and lacks the tombstone that went with it, would
   * bring a deleted key back.
   */
  void onMove(LogMove begun) {
    lane.assertOwner();
    move = begun;
  }

  /** That copy has taken the log's place, or never will. */
  void onMoveEnded(LogMove ended) {
    lane.assertOwner();
    if (move == ended) {
      move = null;
    }
  }

  /** Whether the log is being copied to another directory. Any thread. */
  boolean isMoving() {
    return move != null;
  }

  /** The topic's id as far as it is known. */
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
   * Returns whether the topic's configuration is known. Until then retention must delete nothing.
   */
  boolean isConfigured() {
    return configured;
  }

  /** Notes that no controller has assigned the log; returns false if that was noted before. */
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

  /** How many committed records the leader has that are not here; 0 for a leader. Any thread. */
  long lag() {
    Following follower = following;
    return follower == null ? 0 : Math.max(0, follower.leaderCommitted() - view().logEndOffset());
  }

  /** Take the role that a decision gives. Its epoch is newer than the one known. */
  void onDecision(LeaderAndIsr decision, LogConfig config) {
    commitAppends(); // under the role in which they were taken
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
    // Who waits at an older epoch must hear of the new one.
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

  /** A follower has fetched. */
  void onFollowerFetch(FollowerFetch fetch) {
    lane.assertOwner();
    InSyncReplicas known = others;
    if (known != null && role.leads() && role.leaderEpoch() == fetch.leaderEpoch()) {
      known.onFetch(fetch, view().logEndOffset(), partitionLog.highWatermark());
      commonStart = known.commonStart(view().logStartOffset());
      onReport();
    }
  }

  /** Whether a consumer finds this offset at every replica in sync. Any thread. */
  boolean isEverywhere(long offset) {
    return offset >= commonStart && offset <= view().highWatermark();
  }

  /** The high watermark is worked out once for all that this drain of the lane brings. */
  void onReport() {
    if (!reported && staged.isEmpty()) {
      storage.onStaged(this);
    }
    reported = true;
  }

  /** Let those leave the ISR that do not keep up. */
  void expireReplicas() {
    lane.assertOwner();
    if (others != null && role.leads()) {
      others.expire(view().logEndOffset());
    }
  }

  /**
   * Go a step along the leader's log.
   *
   * @param follower whose step it is: one of an earlier role has none left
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

  /** Replicated bytes have been written. */
  void onReplicated(int bytes) {
    room.onWritten();
    long before = appendedBytes;
    appendedBytes = before + bytes;
  }

  /** Keep the topic's changed settings; fewer replicas may have to be in sync from now on. */
  void onConfig(LogConfig newConfig) {
    lane.assertOwner();
    partitionLog.updateConfig(newConfig);
    config = newConfig;
    configured = true;
    onReport();
  }

  /** Take an append, which {@link #commitAppends} writes and answers with all others. */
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
   * A roll writes what is staged before it may find no room for the next segment. All that is in
   * the log by now is answered as written: refused, it would be sent again, and be there twice.
   */
  private List<StagedAppends.Staged> lostForWantOfRoom() {
    List<StagedAppends.Staged> lost = staged.takeFrom(partitionLog.logEndOffset());
    commitAppends();
    return lost;
  }

  /**
   * Whether an append waits for nothing: no forcing, no slow disk. Then whoever brings one may hold
   * the lane for it. Any thread.
   */
  boolean appendsWithoutWaiting() {
    LogConfig now = config;
    return now.flushMessages() == Long.MAX_VALUE
        && now.flushMs() == Long.MAX_VALUE
        && identity.isOnDisk()
        && storage.writesAtOnce();
  }

  /** Write what has been appended, all at once, and answer it. */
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
      reported = false; // followers report again soon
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

  /** Something could not be written; returns what is said of it to clients. */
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
      // One log's content is wrong, which says nothing about the disk.
      logger()
          .log(
              log,
              Level.ERROR,
              "Partition is offline because its log is damaged. Restart the broker to recover it; if another replica is in sync, move the partition's directory away first",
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

  /** Has the log look for missing and damaged files, once for all who ask meanwhile. */
  void repairSoon() {
    lane.assertOwner();
    if (!repairQueued) {
      repairQueued = true;
      lane.executeUnlent(
          () -> {
            // A failure here queues no other repair; the next reader or check does.
            onUpkeep(PartitionLog::repair);
            repairQueued = false;
          });
    }
  }

  /** A file could not be read. Any thread. */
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
                        : result.unconfirmed(error, topicPartition + ": acks=-1: " + error)));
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
      // All that is pending counts, though only a part may have become readable: who is woken too
      // early reads again and waits on.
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

  /** The offset below which no live replica has records. */
  long lowWatermark() {
    long start = partitionLog.logStartOffset();
    return others == null ? start : others.lowWatermark(start);
  }

  /** Tell somebody when all that is in the log now is on every replica in sync. */
  void onAwaitReplicas(int timeoutMs, Consumer<ErrorCode> whenDone) {
    commitAppends();
    long end = partitionLog.logEndOffset();
    if (!role.leads() || partitionLog.highWatermark() >= end) {
      whenDone.accept(role.error());
    } else {
      acks.awaitInSync(end, timeoutMs, whenDone);
    }
  }

  /** Take a fetch that waits. */
  void onWait(FetchWait wait, FetchWait.Watch watch) {
    lane.assertOwner();
    if (role.leads() || role.follows()) {
      waiters.add(wait, watch);
    } else {
      wait.wake(); // the role went between the read and this, and with it whoever would wake it
    }
  }

  /** Whoever waits for the other replicas waits in vain. */
  private void failWaiting(ErrorCode why) {
    acks.failAll(why);
    deletion.failAll(why);
  }

  /** Run a piece of upkeep on the log; a failing disk takes the directory offline. */
  void onUpkeep(Consumer<PartitionLog> work) {
    lane.assertOwner();
    if (isOffline() || partitionLog.isClosed()) {
      return;
    }
    commitAppends(); // or the log would, and a failure of that would not reach who waits for them
    try {
      work.accept(partitionLog);
      waiters.resting().onView(view(), others); // it may begin elsewhere
    } catch (StorageException diskFailed) {
      onFailure(diskFailed);
    }
  }

  /** Whether the log or its directory has failed. Any thread. */
  boolean isOffline() {
    return role.error() == ErrorCode.KAFKA_STORAGE_ERROR;
  }

  /** The log's directory has failed: nothing more is read from or written to it. */
  void onOffline() {
    lane.assertOwner();
    if (!isOffline()) {
      role = role.offline();
      endOfflineRole();
      logger().log(log, Level.ERROR, "partition offline", topicPartition, "");
    }
  }

  /**
   * Stops serving at once. May be called in the middle of an append, so the rest is done after it.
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

  /** This broker stops serving the partition; the log stays open for its next user. */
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
