package io.castellan.server.kafka.partition;

import io.castellan.kafka.protocol.ErrorCode;
import io.castellan.kafka.protocol.Uuid;
import io.castellan.kafka.protocol.record.Compression;
import io.castellan.kafka.protocol.record.DecompressionCost;
import io.castellan.kafka.protocol.record.Records;
import io.castellan.server.config.TopicConfig;
import io.castellan.server.kafka.common.TopicPartition;
import io.castellan.server.kafka.log.CompressionPolicy;
import io.castellan.server.kafka.log.LogView;
import io.castellan.server.kafka.log.PartitionLog;
import io.castellan.server.kafka.log.ReadErrors;
import io.castellan.server.kafka.log.SegmentFlushTask;
import io.castellan.server.kafka.log.dir.ReplicaFlag;
import io.castellan.server.kafka.log.producer.ActiveProducer;
import io.castellan.server.kafka.log.producer.AppendOrigin;
import io.castellan.server.kafka.network.LaneTaskBatcher;
import io.castellan.server.kafka.replication.core.LeaderEpochEndOffset;
import io.castellan.server.lane.Lane;
import io.castellan.server.logs.ElectableLog;
import io.castellan.server.logs.RecordLog;
import io.castellan.server.storage.StorageException;
import io.netty.buffer.ByteBuf;
import java.nio.file.Path;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.function.BiConsumer;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * The thread-safe interface to a partition: its published state, and methods that queue work on its
 * lane.
 *
 * <p>Work that one thread submits for a partition runs in order.
 */
public final class PartitionHandle implements FetchablePartition {
  private final Partition partition;

  PartitionHandle(Partition partition) {
    this.partition = partition;
  }

  public Partition partition() {
    return partition;
  }

  public TopicPartition topicPartition() {
    return partition.topicPartition();
  }

  /**
   * Returns the partition's current role, such as leader or follower. Call this before taking a
   * snapshot of the log, so that the snapshot is at least as new as the role.
   */
  public PartitionRole role() {
    return partition.role();
  }

  /** Returns the monotonic time at which this replica last became the leader. */
  public long leaderSinceMs() {
    return partition.leaderSinceMs();
  }

  /** Returns the latest snapshot of the log. */
  public LogView view() {
    return partition.view();
  }

  /**
   * Returns true if a consumer can fetch this offset from every replica in the ISR. Only a leader
   * knows this.
   */
  public boolean isReadableOnAllIsr(long offset) {
    return partition.isReadableOnAllIsr(offset);
  }

  /**
   * Returns true if a crash may have cut off the log where it ends now, and no other replica is in
   * sync.
   */
  public boolean mayHaveLostTail() {
    return role().isr().size() == 1
        && view().logEndOffset() == partition.inDoubt().lostTailOffset();
  }

  /** Returns the epoch of the last record, or -1, and the log end offset. */
  public LeaderEpochEndOffset logEnd() {
    LogView view = view();
    long end = view.logEndOffset();
    return new LeaderEpochEndOffset(
        view.leaderEpochForOffset(Math.max(view.logStartOffset(), end - 1)), end);
  }

  /** Runs a task now or, if this elected leader is still completing its log, once it serves. */
  public void whenRecovered(Runnable task) {
    UncleanRecovery recovery = partition.recovery();
    if (recovery == null) {
      task.run();
    } else {
      var _ = recovery.completed().thenRun(task);
    }
  }

  /** Returns the topic id, or null if the topic has none. */
  public @Nullable Uuid topicId() {
    return partition.topicId();
  }

  /** Returns the entry of {@code log.dirs} that holds the log. */
  public Path logDirectory() {
    return partition.logDirectory();
  }

  /** Returns the threads of the log's directory for reads that may block on its disk. */
  public Executor diskReadExecutor() {
    return partition.diskReadExecutor();
  }

  /** Returns the topic config. */
  public TopicConfig config() {
    return partition.config();
  }

  /**
   * Returns how far this follower's log end offset is behind the leader's high watermark, or 0 on a
   * leader.
   */
  public long lag() {
    return partition.lag();
  }

  /**
   * Returns true if this replica is a follower that currently fails to replicate from its leader.
   */
  public boolean hasReplicationFailed() {
    return partition.hasReplicationFailed();
  }

  /** Returns the number of appends that wait for the followers. */
  public int delayedProduceCount() {
    return partition.delayedProduceCount();
  }

  @Override
  public Lane lane() {
    return partition.lane();
  }

  @Override
  public boolean canRunInline() {
    return partition.canAppendWithoutBlocking();
  }

  @Override
  public long readableBytes() {
    return partition.readableBytes();
  }

  @Override
  public long appendedBytes() {
    return partition.appendedBytes();
  }

  @Override
  public long lastStableOffset() {
    return partition.view().lastStableOffset();
  }

  @Override
  public void addDelayedFetch(DelayedFetchTrigger fetch, DelayedFetchTrigger.Watch watch) {
    if (partition.executor().isOwner()) {
      partition.addDelayedFetch(fetch, watch);
    } else {
      // The partition has moved to another log directory and lane. Wake the delayed fetch, so that
      // it reads from the new log.
      fetch.wake();
    }
  }

  /**
   * Reports that a log file could not be read. As in Apache Kafka, one bad block fails only that
   * request. The log directory goes offline only if a test write to it fails too.
   */
  public void onReadFailure() {
    partition.onReadFailure();
  }

  /** Also logs the failure, and returns the error for the client. */
  public ErrorCode onReadFailure(LogView view, StorageException failure) {
    ErrorCode error = ReadErrors.report(topicPartition(), view, failure);
    onReadFailure();
    return error;
  }

  /**
   * Returns whether the segment of an offset in an AMQP log is damaged, and starts its repair.
   * Blocks.
   */
  public boolean checkForDamage(long offset) {
    return partition.checkForDamage(offset);
  }

  /** See {@link RecordLog#reportLoss}. */
  public CompletableFuture<Boolean> reportLoss(int leaderEpoch) {
    return CompletableFuture.supplyAsync(
        () -> role().isLeader() && role().leaderEpoch() == leaderEpoch && !partition.tryRefetch(),
        partition.executor()::executeOnLaneThread);
  }

  /** Returns whether this replica has lost records that it may yet fetch again. */
  public boolean isIncomplete() {
    return partition.dataLossHandler().isIncomplete();
  }

  /** Queues the start of a new segment. */
  public void roll() {
    partition
        .executor()
        .executeOnLaneThread(() ->
            partition.runMaintenance(log -> log.roll(partition.lane().clock().wallClockMs())));
  }

  /** Makes the next checkpoint of the log's directory write its file, changed or not. */
  public void probeDisk() {
    partition.executor().execute(() -> partition.storage().probeDisk(topicPartition()));
  }

  /** Queues an append on the partition's lane. */
  public void append(PartitionAppendRequest append) {
    if (canAppendInline(append)) {
      partition.executor().execute(() -> partition.onAppend(append));
    } else {
      appendOnLaneThread(append);
    }
  }

  /** Queues an append that only the lane's own thread may run. */
  public void appendOnLaneThread(PartitionAppendRequest append) {
    partition.executor().executeOnLaneThread(() -> partition.onAppend(append));
  }

  /**
   * Queues an append. If the append cannot block, the calling thread may run the lane's tasks
   * itself, which avoids a thread handoff.
   */
  public void appendInline(PartitionAppendRequest append) {
    if (canAppendInline(append)) {
      partition.lane().executeInline(() -> partition.onAppend(append));
    } else {
      append(append);
    }
  }

  /**
   * Queues a client's append. Runs on the connection's event loop.
   *
   * @param batcher collects the appends from one socket read and passes them to the lane together
   */
  public void append(PartitionAppendRequest append, LaneTaskBatcher batcher) {
    if (!partition.rejectIfStalled(append)) {
      Runnable task = partition.executor().register(() -> partition.onAppend(append));
      ByteBuf records = append.records();
      boolean withinLimit =
          !Records.beginsCompressed(records)
              || batcher.reserveDecompression(records.readableBytes());
      batcher.execute(partition.lane(), task, withinLimit && canAppendInline(append));
    }
  }

  /**
   * Returns true if the append needs no blocking I/O, no change of codec and at most a quick
   * decompression. Decompression can be slow because a small compressed batch can expand to
   * gigabytes. Only the first batch is checked, because later batches of a client's append are
   * never decompressed.
   */
  private boolean canAppendInline(PartitionAppendRequest append) {
    if (!partition.canAppendWithoutBlocking() || append.origin() == AppendOrigin.COPY) {
      return false;
    }
    ByteBuf records = append.records();
    if (!Records.beginsCompressed(records)) {
      return CompressionPolicy.targetCodec(config(), Compression.NONE) == Compression.NONE;
    }
    // The level matters because a batch with gaps in its offsets is recompressed.
    return CompressionPolicy.keepsProducerCodec(config())
        && !CompressionPolicy.hasSlowLevel(config())
        && DecompressionCost.isLow(records);
  }

  /**
   * Waits until every ISR member has all records that are now in the log.
   *
   * @param callback called on the lane with {@code NONE}, {@code REQUEST_TIMED_OUT} or an error
   *     such as {@code NOT_LEADER_OR_FOLLOWER}
   */
  public void awaitReplicas(int timeoutMs, Consumer<ErrorCode> callback) {
    partition.executor().execute(() -> partition.onAwaitReplicas(timeoutMs, callback));
  }

  /** Records a follower's fetch offset. Runs on a lane that {@link #lane} has returned. */
  public void onFollowerFetch(FollowerFetchProgress fetch) {
    if (partition.executor().isOwner()) {
      partition.onFollowerFetch(fetch);
    } else {
      partition.executor().execute(() -> partition.onFollowerFetch(fetch));
    }
  }

  /**
   * Parks a caught-up follower: its fetches skip this partition until the partition changes. Runs
   * on the partition's lane.
   */
  public void parkFollower(CaughtUpFollower follower, int leaderEpoch, LogView seenView) {
    PartitionRole role = partition.role();
    if (partition.executor().isOwner()
        && role.isLeader()
        && role.leaderEpoch() == leaderEpoch
        && role.isr().contains(follower.brokerId())
        && partition.view() == seenView) {
      partition.delayedFetches().parkedFollowers().add(follower, seenView);
    } else {
      // The partition changed after the follower's fetch read it, so wake the fetch to read it
      // again.
      follower.wake(true);
    }
  }

  /**
   * Deletes the records before an offset (KIP-107).
   *
   * @param beforeOffset the new log start offset, or -1 for the high watermark
   * @param timeoutMs how long to wait for the other replicas
   * @param callback called on the lane with the error code and the low watermark, which is -1 on an
   *     error
   */
  public void deleteRecords(
      long beforeOffset, int timeoutMs, BiConsumer<ErrorCode, Long> callback) {
    partition
        .executor()
        .executeOnLaneThread(() ->
            partition.delayedDeleteRecords().deleteRecords(beforeOffset, timeoutMs, callback));
  }

  /**
   * Lists the partition's active producers.
   *
   * @param callback called on the lane with the error code and the producers, which are empty on an
   *     error
   */
  public void describeProducers(BiConsumer<ErrorCode, List<ActiveProducer>> callback) {
    partition.executor().execute(() -> describeProducersNow(callback));
  }

  private void describeProducersNow(BiConsumer<ErrorCode, List<ActiveProducer>> callback) {
    ErrorCode error = role().isFollower() ? ErrorCode.NONE : role().error();
    callback.accept(error, error == ErrorCode.NONE ? partition.log().activeProducers() : List.of());
  }

  /** Queues an fsync of the log, if this replica leads. */
  public void flush() {
    partition.executor().executeOnLaneThread(partition::onFlush);
  }

  /**
   * Runs a task on the log, on its lane, if this replica still leads in the given epoch.
   *
   * @return a future for whether the task ran to its end
   */
  public CompletableFuture<Boolean> runAsLeader(int leaderEpoch, Consumer<PartitionLog> task) {
    CompletableFuture<Boolean> ran = new CompletableFuture<>();
    partition
        .executor()
        .executeOnLaneThread(() -> {
          if (role().isLeader() && role().leaderEpoch() == leaderEpoch) {
            partition.runMaintenance(log -> {
              task.accept(log);
              ran.complete(true);
            });
          }
          ran.complete(false);
        });
    return ran;
  }

  /**
   * Writes the checkpoints of the log's directory. The future also completes if the disk is full.
   */
  public CompletableFuture<Void> checkpoint() {
    CompletableFuture<Void> done = new CompletableFuture<>();
    Runnable complete = () -> done.complete(null);
    partition
        .executor()
        .execute(
            () -> partition.storage().refreshCheckpoints(topicPartition(), complete, complete));
    return done;
  }

  /**
   * Fsyncs the closed segments of an AMQP shard on a thread that may block, and then checkpoints
   * its recovery point, without waiting for the intervals of either.
   */
  public void advanceRecoveryPoint(Executor flusher) {
    Consumer<PartitionLog> advance =
        log -> {
          SegmentFlushTask task = log.pendingFlush();
          if (task == null) {
            partition.storage().checkpointRecoveryPoints();
          } else {
            flusher.execute(() -> LogMaintenanceScheduler.flush(partition, log, task));
          }
        };
    partition.executor().executeOnLaneThread(() -> partition.runMaintenance(advance));
  }

  /** Applies a new topic config. */
  void updateConfig(TopicConfig config) {
    partition.executor().executeOnLaneThread(() -> partition.onConfig(config));
  }

  /** See {@link ElectableLog#markIfInSync}. */
  public void markIntact() {
    partition.dataLossHandler().markIntact();
  }

  /** See {@link ElectableLog#tail}. */
  public CompletableFuture<ElectableLog.Tail> leaderlessTail() {
    return CompletableFuture.supplyAsync(
        () -> {
          PartitionRole role = role();
          if (role.leader() >= 0 || partition.isOffline()) {
            throw new IllegalStateException("the replica has a leader, or is offline");
          }
          LeaderEpochEndOffset end = logEnd();
          return new ElectableLog.Tail(
              role.leaderEpoch(),
              end.epoch(),
              end.endOffset(),
              view().highWatermark(),
              ReplicaFlag.INTACT.isSet(partition.log().directory()));
        },
        partition.executor()::executeOnLaneThread);
  }
}
