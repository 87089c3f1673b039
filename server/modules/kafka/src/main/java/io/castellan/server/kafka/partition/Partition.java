package io.castellan.server.kafka.partition;

import static java.util.Objects.requireNonNull;

import io.castellan.kafka.protocol.ErrorCode;
import io.castellan.kafka.protocol.Uuid;
import io.castellan.kafka.protocol.record.RecordBatch;
import io.castellan.server.config.TopicConfig;
import io.castellan.server.config.TopicTiering;
import io.castellan.server.kafka.common.TopicPartition;
import io.castellan.server.kafka.log.LogAppendResult;
import io.castellan.server.kafka.log.LogView;
import io.castellan.server.kafka.log.PartitionLog;
import io.castellan.server.kafka.log.RateLimitedPartitionLogger;
import io.castellan.server.kafka.log.RemoteLog;
import io.castellan.server.kafka.log.dir.LogDirectory;
import io.castellan.server.kafka.log.dir.PartitionMetadataFile;
import io.castellan.server.kafka.log.dir.ReplicaFlag;
import io.castellan.server.kafka.log.producer.AppendOrigin;
import io.castellan.server.kafka.log.producer.VerificationGuard;
import io.castellan.server.lane.Lane;
import io.castellan.server.lane.MovableExecutor;
import io.castellan.server.logs.LogCluster;
import io.castellan.server.storage.StorageException;
import io.netty.buffer.ByteBuf;
import java.nio.file.Path;
import java.util.List;
import java.util.concurrent.Executor;
import java.util.concurrent.TimeUnit;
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
public final class Partition {
  private static final String DISK_FULL_MESSAGE = "no space left in the log directory";
  private static final String NO_DESCRIPTORS_MESSAGE = "the broker is out of file descriptors";
  private static final String FILE_MISSING_MESSAGE = "a file of the log was deleted";
  private static final String DIRECTORY_FAILED_MESSAGE = "log directory failed";
  private static final String STALLED_MESSAGE = "the log directory's disk is not responding";
  private static final String LOG_CORRUPT_MESSAGE = "the partition's log is corrupt";
  private static final String OFFLINE_MESSAGE = "the partition is offline after a storage error";

  private static final long RESUME_RETRY_MS = 1_000;

  private static final Logger log = LoggerFactory.getLogger(Partition.class);

  private final TopicPartition topicPartition;
  private final int brokerId;
  private final PartitionLaneAssignment placement;
  private final MovableExecutor executor;
  private final LogManager logManager;
  private final ReplicationContext context;
  private final BrokerTopicStats topicStats;
  private final PendingLogAppends staged = new PendingLogAppends();
  private volatile PartitionLog partitionLog;
  private volatile Path logDirectory;
  private volatile DiskSpaceMonitor diskSpace;
  private final DelayedProduceQueue delayedProduces;
  private final ReplicaDataLossHandler dataLossHandler;
  private final @Nullable DamageChecker damageChecker;
  private final InDoubtGuard inDoubt;
  private final CompactionGuard compactionGuard = new CompactionGuard(this);
  private final HostedPartitionRegistry registry;
  private final DelayedFetchQueue delayedFetches = new DelayedFetchQueue();
  private final DelayedDeleteRecords delayedDeleteRecords = new DelayedDeleteRecords(this);
  private final PartitionHandle handle;

  private volatile PartitionRole role = PartitionRole.UNASSIGNED;
  private volatile long leaderSinceMs;
  private volatile TopicConfig config;
  private final TopicIdWriteTracker topicIdState = new TopicIdWriteTracker();

  private volatile long readableBytes;
  private volatile long appendedBytes;
  private long countedBytes;
  private long lastReadableStep = 1;

  /** The highest log start offset in the ISR. Known only to a leader with followers. */
  private volatile long maxIsrLogStartOffset = Long.MAX_VALUE;

  /** The ISR manager, or null unless this broker is the leader and there are other replicas. */
  private @Nullable IsrManager isrManager;

  /** The replicator that fetches from the leader; null if this broker is not a follower. */
  private volatile @Nullable FollowerPartitionReplicator replicator;

  /** Whether the high watermark must be recomputed once the lane has run its queued tasks. */
  private boolean highWatermarkUpdatePending;

  private volatile @Nullable LogDirMove move;
  private volatile boolean paused;

  /** The replica's work in tiered storage, or null if its topic has never been tiered. */
  private @Nullable RemoteLog remote;

  /**
   * The state in which this replica leads after its {@link #recovery} and {@link
   * RemoteLog#prepareToLead}.
   */
  private @Nullable LeaderAndIsrPartitionState awaitedState;

  private volatile @Nullable UncleanRecovery recovery;

  /**
   * The latest leader epoch beyond the metadata's that a recovery has found in a follower's log.
   */
  private int followerEpoch = -1;

  /** Whether {@link #config} is the topic's config rather than the broker defaults. */
  private boolean configured;

  private boolean assigned;
  private long unassignedChecks;
  private boolean repairQueued;

  /** Whether the partition stays offline until the broker restarts; see {@link #refuse}. */
  private boolean refused;

  /**
   * Creates a partition with no role.
   *
   * @param brokerId this broker's id
   * @param logManager assigns the storage lane and handles full and failed disks
   * @param directory the log directory that holds the log
   * @param partitionLog the log, opened on the storage lane or handed over to it
   * @param context the broker's replication services
   * @param reportToController asks the controller to resend this broker's partition states
   */
  Partition(
      int brokerId,
      LogManager logManager,
      LogDirectory directory,
      PartitionLog partitionLog,
      ReplicationContext context,
      HostedPartitionRegistry registry,
      Runnable reportToController) {
    this.topicPartition = partitionLog.topicPartition();
    this.damageChecker =
        LogCluster.isPrivate(topicPartition.topic()) ? new DamageChecker(this) : null;
    this.brokerId = brokerId;
    this.logManager = logManager;
    this.placement = logManager.placement(topicPartition);
    this.executor = placement.executor();
    this.dataLossHandler = new ReplicaDataLossHandler(this, brokerId, reportToController);
    this.partitionLog = partitionLog;
    this.config = partitionLog.config();
    this.logDirectory = directory.path();
    this.diskSpace = logManager.diskSpace(directory);
    this.context = context;
    this.registry = registry;
    this.topicStats = registry.topicStats();
    this.inDoubt = new InDoubtGuard(this, registry, partitionLog.lostTailOffset());
    this.delayedProduces = new DelayedProduceQueue(executor);
    this.handle = new PartitionHandle(this);
    dataLossHandler.onOpened(directory);
  }

  public TopicPartition topicPartition() {
    return topicPartition;
  }

  /**
   * Returns the lane that owns the partition now. It changes when the log moves to another log
   * directory, so tasks must be submitted to {@link #executor} instead.
   */
  public Lane lane() {
    return executor.lane();
  }

  /** Returns the executor that runs tasks on the partition's lane. Thread-safe. */
  public MovableExecutor executor() {
    return executor;
  }

  Executor diskReadExecutor() {
    return logManager.storageOf(storage().directory()).lanes().reads();
  }

  PartitionLaneAssignment placement() {
    return placement;
  }

  StorageLane storage() {
    return placement.owner();
  }

  PartitionHandle handle() {
    return handle;
  }

  CompactionGuard compactionGuard() {
    return compactionGuard;
  }

  /** Returns what this replica must finish before it leads, or null. Thread-safe. */
  @Nullable UncleanRecovery recovery() {
    return recovery;
  }

  InDoubtGuard inDoubt() {
    return inDoubt;
  }

  /** Returns the log. Except for its thread-safe methods, it may be used only on the lane. */
  public PartitionLog log() {
    return partitionLog;
  }

  PartitionRole role() {
    return role;
  }

  long leaderSinceMs() {
    return leaderSinceMs;
  }

  boolean isInIsr() {
    return role.isr().contains(brokerId);
  }

  public TopicConfig config() {
    return config;
  }

  public Path logDirectory() {
    return logDirectory;
  }

  /**
   * Replaces the log with a caught-up copy in another log directory.
   *
   * @param directory the log directory that holds the new log
   */
  void replaceLog(PartitionLog newLog, LogDirectory directory) {
    lane().assertOwner();
    PartitionLog previous = partitionLog;
    if (role.isLeader()) {
      newLog.becomeLeader(role.leaderEpoch());
    }
    newLog.updateConfig(config);
    newLog.setRemote(previous.view().remote());
    newLog.updateHighWatermark(previous.highWatermark());
    diskSpace = logManager.diskSpace(directory);
    logDirectory = directory.path();
    partitionLog = newLog;
    markIfTiered();
    delayedFetches.parkedFollowers().onIsrChanged(isrManager);
    // Wake the delayed fetches so that they read from the new log.
    delayedFetches.wakeAll();
  }

  /** Rebinds the partition's timers and replication to the lane of its new log directory. */
  void onMoved() {
    delayedProduces.onLaneChanged();
    FollowerPartitionReplicator follower = replicator;
    if (follower != null) {
      context.fetchers().onLogDirectoryChanged(topicPartition, follower.leader());
    }
  }

  /**
   * Records that a move to another log directory has started, which suspends compaction. Otherwise
   * the future log could get a record but miss its tombstone, and a deleted key would reappear.
   */
  public void onMoveStarted(LogDirMove started) {
    lane().assertOwner();
    move = started;
  }

  /** Records that the log's move to another log directory has completed or been abandoned. */
  public void onMoveEnded(LogDirMove ended) {
    lane().assertOwner();
    if (move == ended) {
      move = null;
    }
  }

  /** Returns true if the log is being moved to another log directory. Thread-safe. */
  public boolean isMoving() {
    return move != null;
  }

  /** Returns the topic id, or null if it is unknown. */
  public @Nullable Uuid topicId() {
    return topicIdState.id();
  }

  ReplicaDataLossHandler dataLossHandler() {
    return dataLossHandler;
  }

  private BrokerTopicMetrics topicMetrics() {
    return topicStats.topic(topicPartition.topic());
  }

  /** Records how long an fsync of the log took. Thread-safe. */
  void onFlushed(long elapsedNanos) {
    logManager.flushMicros().add(TimeUnit.NANOSECONDS.toMicros(elapsedNanos));
  }

  /** Returns the number of appends that wait for the followers. Thread-safe. */
  int delayedProduceCount() {
    return delayedProduces.size();
  }

  /**
   * Returns true if this broker should follow a leader but cannot, because of a storage error or
   * because the leader's responses are unusable. Thread-safe.
   */
  boolean hasReplicationFailed() {
    FollowerPartitionReplicator follower = replicator;
    int leader = role.leader();
    return follower != null
        ? follower.hasFailed()
        : isOffline() && leader >= 0 && leader != brokerId;
  }

  RateLimitedPartitionLogger logger() {
    return storage().logger();
  }

  /**
   * Returns true once the topic config is known. Until then, retention must not delete anything.
   */
  boolean isConfigured() {
    return configured;
  }

  /**
   * Counts a retention check that found this partition's log on disk, although no controller has
   * assigned the partition to the broker. Returns the number of such checks so far.
   */
  long countUnassignedCheck() {
    return assigned || !logManager.hasRoles() ? 0 : ++unassignedChecks;
  }

  /** Notes that a controller has assigned this partition's name, even if it cannot be served. */
  void markAssigned() {
    assigned = true;
  }

  TopicIdWriteTracker topicIdState() {
    return topicIdState;
  }

  public LogView view() {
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
    FollowerPartitionReplicator follower = replicator;
    return follower == null
        ? 0
        : Math.max(0, follower.leaderHighWatermark() - view().logEndOffset());
  }

  /**
   * Becomes leader or follower as a LeaderAndIsr request says. Its leader epoch must be newer than
   * the current one.
   */
  void applyLeaderAndIsr(LeaderAndIsrPartitionState partitionState, TopicConfig config) {
    // Write the buffered appends first, so that they complete before the partition's role changes.
    commitAppends();
    onConfig(config);
    awaitedState = null;
    if (!awaitsRecovery(partitionState) && !awaitsRemoteLog(partitionState)) {
      takeRole(partitionState);
    }
  }

  /**
   * Returns true if the partition has no leader until its log has been compared with the
   * followers'.
   */
  private boolean awaitsRecovery(LeaderAndIsrPartitionState state) {
    LogEndLookup logEnds = context.logEnds();
    if (state.isNew() || state.replicas().size() == 1) {
      dataLossHandler.onTailVerified();
    }
    if (logEnds == null || state.leader() != brokerId || !dataLossHandler.needsComparison()) {
      recovery = null;
      return false;
    }
    UncleanRecovery started = new UncleanRecovery(this, logEnds, state, recovery);
    recovery = started;
    postpone(state);
    started.start();
    return true;
  }

  /** Ends the {@link #recovery}, and returns false if the log has failed meanwhile. */
  boolean leadAfterRecovery() {
    LeaderAndIsrPartitionState state = requireNonNull(awaitedState);
    stopFollowing();
    runMaintenance(recovered -> {
      if (dataLossHandler.prepareForRole(state)) {
        if (dataLossHandler.isTailInDoubt()) {
          inDoubt.onRecovered();
        }
        dataLossHandler.onTailVerified();
        applyLeaderAndIsr(state, config);
        registry.put(handle, state.topicId());
      }
    });
    return recovery == null;
  }

  /**
   * Gives the role up, so that the {@link LeaderEpochGuard} declines it when it is sent again.
   * Returns false if that has been tried.
   */
  boolean resignUntilAfter(int epoch) {
    onStop();
    if (epoch <= followerEpoch) {
      return false;
    }
    followerEpoch = epoch;
    dataLossHandler.requestLeaderAndIsr();
    return true;
  }

  /** Returns the latest leader epoch that any replica is known to have in its log. */
  int usedEpoch() {
    return Math.max(followerEpoch, view().latestLeaderEpoch());
  }

  boolean hadDiskFaultSince(long monotonicMs) {
    return diskSpace.hadFaultSince(monotonicMs);
  }

  private void postpone(LeaderAndIsrPartitionState state) {
    onStop();
    role = PartitionRole.of(state, brokerId).withoutLeader();
    awaitedState = state;
  }

  /**
   * Returns true if the partition has no leader until its log has been compared with the remote
   * tier.
   */
  private boolean awaitsRemoteLog(LeaderAndIsrPartitionState state) {
    RemoteLog tier = view().remote();
    if (tier == null || state.leader() != brokerId || role.isLeader() || state.isNew()) {
      return false;
    }
    boolean isLost =
        partitionLog.logEndOffset() == 0 && !ReplicaFlag.TIERED.isSet(partitionLog.directory());
    var prepared = tier.prepareToLead(state.leaderEpoch(), role.isFollower(), isLost);
    if (prepared == null) {
      return false;
    }
    postpone(state);
    prepared.thenAcceptAsync(
        change -> {
          LeaderAndIsrPartitionState awaited = awaitedState;
          if (awaited != null && role.leaderEpoch() == state.leaderEpoch()) {
            runMaintenance(
                change.andThen(changed -> {
                  awaitedState = null;
                  takeRole(awaited);
                }));
            if (awaitedState != null) {
              executor.schedule(RESUME_RETRY_MS, this::retryAwaitedState);
            }
          }
        },
        executor::executeOnLaneThread);
    return true;
  }

  private void retryAwaitedState() {
    LeaderAndIsrPartitionState awaited = awaitedState;
    if (awaited != null
        && !isOffline()
        && !partitionLog.isClosed()
        && role.leaderEpoch() == awaited.leaderEpoch()) {
      applyLeaderAndIsr(awaited, config);
    }
  }

  private void takeRole(LeaderAndIsrPartitionState partitionState) {
    PartitionRole newRole = PartitionRole.of(partitionState, brokerId);
    inDoubt.onRoleChange(role, newRole, brokerId);
    if (newRole.isLeader()) {
      makeLeader(partitionState);
      if (!role.isLeader()) {
        leaderSinceMs = lane().clock().monotonicMs();
      }
      role = newRole;
      advanceHighWatermark();
    } else {
      role = newRole;
      failDelayedOperations(ErrorCode.NOT_LEADER_OR_FOLLOWER);
      makeFollower(partitionState);
    }
    markIfTiered();
    // Wake the fetches that were delayed in the old leader epoch, so that they see the new epoch.
    delayedFetches.wakeAll();
  }

  /**
   * Takes a new ISR or assignment within the current leader epoch. A leader may know a newer ISR
   * already, from the response to its own change, but such a response does not list the replicas.
   */
  void amend(LeaderAndIsrPartitionState partitionState) {
    if (awaitedState != null) {
      awaitedState = partitionState;
      return;
    }
    commitAppends();
    PartitionRole amended = PartitionRole.of(partitionState, brokerId);
    role =
        role.partitionEpoch() > amended.partitionEpoch()
            ? amended.withIsr(role.isr(), role.partitionEpoch())
            : amended;
    if (!role.isLeader()) {
      return;
    }
    if (isrManager != null) {
      isrManager.amend(role, partitionLog.logEndOffset());
    } else if (role.replicas().size() > 1) {
      // The only replica has committed all its records, so a follower needs no more than those.
      isrManager = new IsrManager(topicPartition, brokerId, executor, context, this::onIsrUpdate);
      isrManager.becomeLeader(
          partitionState, partitionLog.highWatermark(), partitionLog.logEndOffset());
    }
    onIsrUpdate();
  }

  private void makeLeader(LeaderAndIsrPartitionState partitionState) {
    long epochStartOffset = partitionLog.becomeLeader(partitionState.leaderEpoch());
    stopFollowing();
    compactionGuard().onLeading();
    maxIsrLogStartOffset = Long.MAX_VALUE;
    if (partitionState.replicas().size() == 1) {
      stopLeading();
      return;
    }
    if (isrManager == null) {
      isrManager = new IsrManager(topicPartition, brokerId, executor, context, this::onIsrUpdate);
    }
    isrManager.becomeLeader(partitionState, epochStartOffset, epochStartOffset);
  }

  private void makeFollower(LeaderAndIsrPartitionState partitionState) {
    stopLeading();
    stopFollowing();
    if (partitionState.leader() >= 0) {
      fetchFrom(partitionState.leader(), partitionState.leaderEpoch());
    }
  }

  /** Replicates from the leader or, during a {@link #recovery}, from a follower. */
  FollowerPartitionReplicator fetchFrom(int broker, int leaderEpoch) {
    stopFollowing();
    FollowerPartitionReplicator started =
        new FollowerPartitionReplicator(this, broker, leaderEpoch, context);
    replicator = started;
    context.fetchers().addPartition(new FollowerHandle(this, started));
    return started;
  }

  private void stopLeading() {
    if (isrManager != null) {
      isrManager.resign();
      isrManager = null;
    }
  }

  private void stopFollowing() {
    FollowerPartitionReplicator ended = replicator;
    if (ended != null) {
      replicator = null;
      ended.stop();
    }
  }

  private void onIsrUpdate() {
    IsrManager manager = isrManager;
    if (manager != null && role.isLeader()) {
      maxIsrLogStartOffset = manager.maxIsrLogStartOffset(view().logStartOffset());
      role = role.withIsr(manager.isr(), manager.partitionEpoch());
      delayedFetches.parkedFollowers().onIsrChanged(manager);
      scheduleHighWatermarkUpdate();
    }
  }

  /** Records a follower's fetch offset, unless the leader epoch has changed since the fetch. */
  void onFollowerFetch(FollowerFetchProgress fetch) {
    lane().assertOwner();
    IsrManager manager = isrManager;
    if (manager != null && role.isLeader() && role.leaderEpoch() == fetch.leaderEpoch()) {
      manager.onFetch(fetch, view().logEndOffset(), partitionLog.highWatermark());
      if (damageChecker != null && fetch.fetchOffset() < partitionLog.highWatermark()) {
        damageChecker.onLaggingFetch(fetch);
      }
      maxIsrLogStartOffset = manager.maxIsrLogStartOffset(view().logStartOffset());
      scheduleHighWatermarkUpdate();
    }
  }

  /**
   * Returns true if a consumer can fetch this offset from every replica in the ISR. Thread-safe.
   */
  boolean isReadableOnAllIsr(long offset) {
    return offset >= maxIsrLogStartOffset && offset <= view().highWatermark();
  }

  /** Schedules one high watermark update, to run once the lane has run its queued tasks. */
  void scheduleHighWatermarkUpdate() {
    if (!highWatermarkUpdatePending && staged.isEmpty()) {
      storage().onStaged(this);
    }
    highWatermarkUpdatePending = true;
  }

  /** Removes lagging followers from the ISR. */
  void maybeShrinkIsr() {
    lane().assertOwner();
    if (isrManager != null && role.isLeader()) {
      isrManager.maybeShrinkIsr(view().logEndOffset());
    }
  }

  /**
   * Runs one step of follower replication and returns the replica fetcher's next action.
   *
   * @param follower the replicator that the step belongs to; if it is from an earlier leader epoch,
   *     the action is to stop fetching
   */
  NextReplicaFetcherStep runFollowerStep(
      FollowerPartitionReplicator follower,
      Function<FollowerPartitionReplicator, NextReplicaFetcherStep> step) {
    lane().assertOwner();
    if (replicator != follower || isOffline()) {
      return new NextReplicaFetcherStep.Stop();
    }
    if (paused) {
      return follower.whilePaused();
    }
    if (diskSpace.isFull(lane().clock())) {
      return follower.onFailure();
    }
    long highWatermark = partitionLog.highWatermark();
    NextReplicaFetcherStep next;
    try {
      next = step.apply(follower);
    } catch (StorageException e) {
      onFailure(e);
      return e.isRetriable() ? follower.onFailure() : new NextReplicaFetcherStep.Stop();
    }
    if (partitionLog.highWatermark() > highWatermark) {
      countReadable();
      delayedFetches.onProgress();
    }
    return next;
  }

  /**
   * Keeps the replica from fetching, and so out of the ISR, or ends that. One thread may call it,
   * which need not be the lane.
   */
  public void setPaused(boolean pause) {
    boolean begins = pause && !paused;
    paused = pause;
    FollowerPartitionReplicator follower = replicator;
    if (begins && follower != null) {
      // An idle partition would stay in its fetch session without taking another step.
      context.fetchers().addPartition(new FollowerHandle(this, follower));
    }
  }

  /** Records that bytes fetched from the leader were written. */
  void onReplicated(int bytes) {
    diskSpace.onWritten();
    topicMetrics().onReplicated(bytes, role().addingReplicas().contains(brokerId));
    long previous = appendedBytes;
    appendedBytes = previous + bytes;
  }

  /**
   * Applies a new topic config. A lower {@code min.insync.replicas} may let the high watermark
   * advance.
   */
  void onConfig(TopicConfig newConfig) {
    lane().assertOwner();
    TopicTiering tiering = newConfig.tiering();
    if ((configured || view().isRemote(partitionLog.logStartOffset()))
        && config.tiering().enabled()
        && !tiering.enabled()
        && !tiering.deleteOnDisable()) {
      logger()
          .log(
              log,
              Level.WARN,
              "The log is tiered, but its topic's config no longer says so. It keeps all records and uploads none. Restore the config, with its retention and remote.storage.enable=true",
              topicPartition,
              "");
      onConfig(newConfig.keepingBothTiers());
      return;
    }
    if (config.tiering().enabled() && !tiering.enabled()) {
      ReplicaFlag.TIERED.set(partitionLog.directory(), false);
    }
    if (tiering.enabled() || config.tiering().enabled()) {
      // The log's view changes, which writes the buffered appends.
      commitAppends();
    }
    if (tiering.enabled() && !config.tiering().enabled() && partitionLog.logStartOffset() > 0) {
      // From now on the first segment no longer implies the log start offset.
      var _ = handle.checkpoint();
    }
    partitionLog.updateConfig(newConfig);
    config = newConfig;
    configured = true;
    RemoteLogService remoteLogs = context.remoteLogs();
    Uuid topicId = topicId();
    if (remote == null
        && remoteLogs != null
        && topicId != null
        && (tiering.enabled() || tiering.deleteOnDisable())) {
      remote = remoteLogs.open(handle, topicId);
    }
    partitionLog.setRemote(tiering.enabled() ? remote : null);
    markIfTiered();
    scheduleHighWatermarkUpdate();
  }

  /**
   * A log that has never had a leader stays unmarked, which shows that it may replace a lost one.
   */
  private void markIfTiered() {
    if (config.tiering().enabled() && role.leader() >= 0) {
      ReplicaFlag.TIERED.set(partitionLog.directory(), true);
    }
  }

  /** Ends the replica's work in tiered storage, because its log is being deleted or set aside. */
  void closeRemote(boolean topicDeleted) {
    RemoteLogService remoteLogs = context.remoteLogs();
    if (remote == null && remoteLogs != null && topicDeleted && config.tiering().enabled()) {
      // The topic was deleted while this broker was down, so the replica has had no role.
      try {
        Uuid topicId = PartitionMetadataFile.read(partitionLog.directory());
        remote = topicId == null ? null : remoteLogs.open(handle, topicId);
      } catch (StorageException e) {
        log.warn(
            "Cannot tell which remote segments to delete partition={} reason={}",
            topicPartition,
            e.getMessage());
      }
    }
    if (remote != null) {
      remote.close(topicDeleted);
    }
  }

  /**
   * Validates an append and buffers it. {@link #commitAppends} later writes and acknowledges all
   * buffered appends together.
   */
  void onAppend(PartitionAppendRequest append) {
    lane().assertOwner();
    if (lane().canHandOver() && appendMayBlock(append.records())) {
      lane().handOver(() -> onAppend(append));
      return;
    }
    PartitionRole current = role;
    PartitionRole.Rejection rejection =
        current.checkAppend(append, brokerId, partitionLog.config().minInsyncReplicas());
    if (rejection == null) {
      rejection = inDoubt.check(append);
    }
    if (rejection != null) {
      reject(append, rejected(rejection.error(), rejection.message()));
      return;
    }
    if (diskSpace.isFull(lane().clock())) {
      reject(append, rejected(ErrorCode.KAFKA_STORAGE_ERROR, DISK_FULL_MESSAGE));
      return;
    }
    boolean wasSentForVerification = isVerificationRequired(append);
    LogAppendResult result;
    try {
      topicIdState.awaitPersisted();
      result =
          partitionLog.stage(
              append.records(),
              current.leaderEpoch(),
              lane().clock().wallClockMs(),
              append.origin(),
              append.guard());
    } catch (StorageException e) {
      List<PendingLogAppends.Entry> unwritten =
          e.isRetriable() ? takeUnwrittenAppends() : staged.takeAll();
      String reason = onFailure(e);
      fail(unwritten, reason);
      reject(append, rejected(ErrorCode.KAFKA_STORAGE_ERROR, reason));
      if (append.origin() == AppendOrigin.COPY) {
        // A roll may have written its first batches, and the copier resumes at the high watermark.
        scheduleHighWatermarkUpdate();
      }
      return;
    }
    if (!result.isAppended()) {
      if (!wasSentForVerification && isVerificationRequired(append)) {
        // Do not count this rejection in the metrics. The append is retried once the coordinator
        // has verified its transaction, and the retry is counted.
        append.onComplete().accept(result);
      } else {
        reject(append, result);
      }
      return;
    }
    if (staged.isEmpty() && !highWatermarkUpdatePending) {
      storage().onStaged(this);
    }
    if (staged.add(append, result)) {
      commitAppends();
    }
  }

  /** Returns whether an event loop must leave this append to the lane's own thread. */
  boolean appendMayBlock(ByteBuf records) {
    return records.isReadable()
        && partitionLog.appendMayBlock(records, lane().clock().wallClockMs());
  }

  private static boolean isVerificationRequired(PartitionAppendRequest append) {
    VerificationGuard guard = append.guard();
    return guard != null && guard.isVerificationRequired();
  }

  /**
   * Handles a retriable storage failure: acknowledges the buffered appends that were written, and
   * returns those that were not. Some may have been written because a segment roll writes them
   * before it creates the next segment file. Failing a written append would make the producer retry
   * and create duplicates.
   */
  private List<PendingLogAppends.Entry> takeUnwrittenAppends() {
    List<PendingLogAppends.Entry> unwritten = staged.takeFrom(partitionLog.logEndOffset());
    commitAppends();
    return unwritten;
  }

  /**
   * Returns true if the caller may run an append on its own thread instead of the lane's, because
   * the append will not block on an fsync or a slow disk. Thread-safe.
   *
   * <p>This is never the case on a broker with several log directories. Any write can be the first
   * one to block, and the caller also serves the partitions of the other disks.
   */
  boolean canAppendWithoutBlocking() {
    TopicConfig current = config;
    return executor.isFixed()
        && current.flushMessages() == Long.MAX_VALUE
        && current.flushMs() == Long.MAX_VALUE
        && topicIdState.isOnDisk()
        && storage().isDiskFast();
  }

  /**
   * Rejects a client's append if the partition's lane is stalled, and returns true if so.
   * Thread-safe.
   */
  boolean rejectIfStalled(PartitionAppendRequest append) {
    boolean stalled = storage().isStalled();
    if (stalled) {
      reject(append, rejected(ErrorCode.KAFKA_STORAGE_ERROR, STALLED_MESSAGE));
    }
    return stalled;
  }

  /**
   * Writes all staged appends with one system call, advances the high watermark and completes them.
   */
  public void commitAppends() {
    lane().assertOwner();
    // Report progress for each partition, so that a lane task that works through thousands of logs
    // is not mistaken for a stalled disk.
    Lane.recordProgress();
    if (staged.isEmpty()) {
      if (highWatermarkUpdatePending) {
        advanceHighWatermark();
      }
      return;
    }
    try {
      partitionLog.commit(lane().clock().wallClockMs());
    } catch (StorageException e) {
      // If the write fails, skip any pending high watermark update. The next follower fetch
      // schedules it again.
      highWatermarkUpdatePending = false;
      fail(staged.takeAll(), onFailure(e));
      return;
    }
    diskSpace.onWritten();
    List<PendingLogAppends.Entry> written = staged.takeAll();
    long bytes = appendedBytes;
    for (PendingLogAppends.Entry entry : written) {
      if (!entry.result().duplicate()) {
        bytes += entry.append().records().readableBytes();
      }
    }
    appendedBytes = bytes;
    recordAppends(written);
    advanceHighWatermark();
    for (PendingLogAppends.Entry entry : written) {
      completeOrDelay(entry.append(), entry.result());
    }
  }

  /** Handles a storage failure and returns the error message for clients. */
  String onFailure(StorageException e) {
    if (e.isFull()) {
      diskSpace.onDiskFull(e, lane().clock().monotonicMs());
      return e.isOutOfDescriptors() ? NO_DESCRIPTORS_MESSAGE : DISK_FULL_MESSAGE;
    }
    if (e.isMissing() && dataLossHandler.allowsRepair()) {
      scheduleRepair();
      return FILE_MISSING_MESSAGE;
    }
    if (e.getCause() == null) {
      // Only this log is corrupt, so the rest of the directory stays online.
      logger()
          .log(
              log,
              Level.ERROR,
              "Partition is offline because its log is damaged. Restart the broker to recover it;"
                  + " if another replica is in sync, move the partition's directory away first",
              topicPartition,
              "reason={}",
              e.getMessage());
      markOffline();
      dataLossHandler.onOffline();
      return LOG_CORRUPT_MESSAGE;
    }
    logManager.onLogFailure(partitionLog, e);
    return DIRECTORY_FAILED_MESSAGE;
  }

  /** Schedules one check for missing and corrupt files, coalescing repeated requests. */
  void scheduleRepair() {
    lane().assertOwner();
    if (!repairQueued) {
      repairQueued = true;
      executor.executeOnLaneThread(() -> {
        // If the repair itself fails, no new repair is scheduled here; the next read or
        // periodic check schedules one.
        runMaintenance(PartitionLog::repair);
        repairQueued = false;
      });
    }
  }

  boolean checkForDamage(long offset) {
    return damageChecker != null && damageChecker.check(offset);
  }

  boolean tryRefetch() {
    return damageChecker != null && damageChecker.tryRefetch();
  }

  /** Handles a failed read by probing the disk and scheduling a repair. Thread-safe. */
  public void onReadFailure() {
    executor.execute(() -> {
      storage().probeDisk(topicPartition);
      scheduleRepair();
    });
  }

  private void fail(List<PendingLogAppends.Entry> unwritten, String reason) {
    LogAppendResult result = rejected(ErrorCode.KAFKA_STORAGE_ERROR, reason);
    unwritten.forEach(entry -> reject(entry.append(), result));
  }

  private void reject(PartitionAppendRequest append, LogAppendResult result) {
    topicMetrics().onAppendRejected(result, append.records().readableBytes());
    append.onComplete().accept(result);
  }

  private void recordAppends(List<PendingLogAppends.Entry> written) {
    long records = 0;
    long bytes = 0;
    long convertedRecords = 0;
    for (int i = 0; i < written.size(); i++) {
      LogAppendResult result = written.get(i).result();
      ByteBuf batches = written.get(i).append().records();
      long count = result.lastOffset() - result.firstOffset() + 1;
      records += count;
      bytes += batches.readableBytes();
      if (batches.getByte(batches.readerIndex() + RecordBatch.MAGIC_OFFSET) < RecordBatch.MAGIC) {
        convertedRecords += count;
      }
    }
    topicMetrics().onAppended(written.size(), records, bytes, convertedRecords);
  }

  private void completeOrDelay(PartitionAppendRequest append, LogAppendResult result) {
    if (append.acks() != PartitionAppendRequest.ACKS_ALL
        || partitionLog.highWatermark() > result.lastOffset()) {
      append.onComplete().accept(result);
      return;
    }
    append.onWritten().run();
    delayedProduces.await(
        result.lastOffset() + 1,
        append.timeoutMs(),
        error ->
            append
                .onComplete()
                .accept(
                    error == ErrorCode.NONE
                        ? result
                        : result.withReplicationError(
                            error,
                            topicPartition
                                + ": the acks=-1 append was not confirmed by the ISR: "
                                + error)));
  }

  private LogAppendResult rejected(ErrorCode error, String message) {
    return LogAppendResult.rejected(
        error, topicPartition + ": " + message, view().logStartOffset());
  }

  void onFlush() {
    try {
      if (role.isLeader()) {
        partitionLog.flush();
      }
    } catch (StorageException e) {
      onFailure(e);
    }
  }

  private void advanceHighWatermark() {
    highWatermarkUpdatePending = false;
    if (!role.isLeader()) {
      return;
    }
    try {
      partitionLog.flushIfPromised();
    } catch (StorageException e) {
      onFailure(e);
      return;
    }
    IsrManager manager = isrManager;
    long end = partitionLog.logEndOffset();
    int effectiveMinIsr = role.effectiveMinIsr(partitionLog.config().minInsyncReplicas());
    long newHighWatermark =
        manager == null
            ? end
            : manager.highWatermark(partitionLog.highWatermark(), end, effectiveMinIsr);
    if (newHighWatermark > partitionLog.highWatermark()) {
      partitionLog.updateHighWatermark(newHighWatermark);
      countReadable();
    }
    ErrorCode outcome =
        role.isr().size() < effectiveMinIsr
            ? ErrorCode.NOT_ENOUGH_REPLICAS_AFTER_APPEND
            : ErrorCode.NONE;
    // First, so that a fetch session knows of every record that has been acknowledged.
    delayedFetches.onProgress();
    delayedProduces.onHighWatermark(partitionLog.highWatermark(), outcome);
    delayedDeleteRecords.onProgress();
    delayedFetches.parkedFollowers().onLogChanged(view(), isrManager);
  }

  /**
   * Counts all appended bytes as readable, although the new high watermark may cover only some. A
   * delayed fetch that is woken too early reads again and keeps waiting. It is woken again when the
   * high watermark covers more of the same bytes, because they then count again.
   */
  @SuppressWarnings("NonAtomicVolatileUpdate") // Only the lane writes the count.
  private void countReadable() {
    if (appendedBytes > countedBytes) {
      lastReadableStep = appendedBytes - countedBytes;
      countedBytes = appendedBytes;
    }
    readableBytes += lastReadableStep;
  }

  DelayedFetchQueue delayedFetches() {
    return delayedFetches;
  }

  DelayedDeleteRecords delayedDeleteRecords() {
    return delayedDeleteRecords;
  }

  /** Returns the lowest log start offset among the live replicas. */
  long lowWatermark() {
    long start = partitionLog.logStartOffset();
    return isrManager == null ? start : isrManager.lowWatermark(start);
  }

  /** Calls back once the high watermark reaches the current log end offset. */
  void onAwaitReplicas(int timeoutMs, Consumer<ErrorCode> callback) {
    commitAppends();
    long end = partitionLog.logEndOffset();
    if (!role.isLeader() || partitionLog.highWatermark() >= end) {
      callback.accept(role.error());
    } else {
      delayedProduces.awaitIgnoringMinIsr(end, timeoutMs, callback);
    }
  }

  /** Registers a delayed fetch. */
  void addDelayedFetch(DelayedFetchTrigger fetch, DelayedFetchTrigger.Watch watch) {
    lane().assertOwner();
    if (role.isLeader() || role.isFollower()) {
      delayedFetches.add(fetch, watch);
    } else {
      // Wake the fetch now. This broker stopped being leader or follower after the fetch read the
      // log, so no later event would wake it.
      fetch.wake();
    }
  }

  /** Fails the delayed produce and DeleteRecords requests. */
  private void failDelayedOperations(ErrorCode reason) {
    delayedProduces.failAll(reason);
    delayedDeleteRecords.failAll(reason);
  }

  /** Runs a maintenance task on the log and handles any storage failure. */
  public void runMaintenance(Consumer<PartitionLog> work) {
    lane().assertOwner();
    if (isOffline() || partitionLog.isClosed()) {
      return;
    }
    // Write the buffered appends first. Otherwise the maintenance task might write them, and a
    // write error would then not reach the waiting producers.
    commitAppends();
    try {
      work.accept(partitionLog);
      // Notify the caught-up followers, because the maintenance task may have changed the log start
      // offset.
      delayedFetches.parkedFollowers().onLogChanged(view(), isrManager);
    } catch (StorageException e) {
      onFailure(e);
    }
  }

  /** Returns true if the log or its directory has failed. Thread-safe. */
  public boolean isOffline() {
    return role.error() == ErrorCode.KAFKA_STORAGE_ERROR;
  }

  /** Takes the partition offline because its log directory has failed. */
  void onOffline() {
    lane().assertOwner();
    if (!isOffline()) {
      role = role.offline();
      cleanUpAfterOffline();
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
  void markOffline() {
    role = role.offline();
    executor.execute(() -> {
      commitAppends();
      if (isOffline()) {
        cleanUpAfterOffline();
      }
    });
  }

  /**
   * Takes the partition offline because it uses a feature that the broker lacks. The log is not
   * changed again, unless the controller deletes it.
   */
  void refuse(String reason) {
    lane().assertOwner();
    if (!refused) {
      commitAppends();
      refused = true;
      logRefusal(logger(), topicPartition, reason);
      markOffline();
      dataLossHandler.onOffline();
    }
  }

  static void logRefusal(
      RateLimitedPartitionLogger logger, TopicPartition topicPartition, String reason) {
    logger.log(
        log,
        Level.ERROR,
        "Refusing to serve a partition; this broker's replica is offline",
        topicPartition,
        "reason={}",
        reason);
  }

  private void cleanUpAfterOffline() {
    stopLeading();
    stopFollowing();
    fail(staged.takeAll(), OFFLINE_MESSAGE);
    failDelayedOperations(ErrorCode.KAFKA_STORAGE_ERROR);
    delayedFetches.wakeAll();
  }

  /** Stops serving the partition. The log stays open. */
  void onStop() {
    lane().assertOwner();
    commitAppends();
    role = refused ? role.stopped().offline() : role.stopped();
    stopLeading();
    stopFollowing();
    failDelayedOperations(ErrorCode.NOT_LEADER_OR_FOLLOWER);
    delayedFetches.wakeAll();
  }
}
