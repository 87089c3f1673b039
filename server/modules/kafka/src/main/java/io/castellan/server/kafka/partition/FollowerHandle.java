package io.castellan.server.kafka.partition;

import io.castellan.kafka.protocol.Uuid;
import io.castellan.server.kafka.common.TopicPartition;
import io.castellan.server.kafka.replication.core.LeaderEpochEndOffset;
import io.netty.buffer.ByteBuf;
import java.nio.file.Path;
import java.util.function.Consumer;
import java.util.function.Function;

/**
 * The replica fetcher's handle on a partition that follows one leader in one leader epoch.
 * Thread-safe.
 *
 * <p>Each method with a callback passes a leader's response to the partition's lane and reports the
 * next action from there. Only one such call may be in flight.
 */
public final class FollowerHandle {
  private final Partition partition;
  private final FollowerPartitionReplicator replicator;

  FollowerHandle(Partition partition, FollowerPartitionReplicator replicator) {
    this.partition = partition;
    this.replicator = replicator;
  }

  public TopicPartition topicPartition() {
    return partition.topicPartition();
  }

  /** Returns the topic id, or {@link Uuid#ZERO} if the topic has none. */
  public Uuid topicId() {
    Uuid topicId = partition.topicId();
    return topicId == null ? Uuid.ZERO : topicId;
  }

  /** Returns the leader's broker id. */
  public int leader() {
    return replicator.leader();
  }

  /** Returns the entry of {@code log.dirs} that holds the log. */
  public Path logDirectory() {
    return partition.logDirectory();
  }

  public int leaderEpoch() {
    return replicator.leaderEpoch();
  }

  /** Returns true if the partition still follows this leader in this leader epoch. */
  public boolean isCurrent() {
    return replicator.isCurrent();
  }

  /** Returns true if the broker is in the ISR of the latest LeaderAndIsr request. */
  public boolean isInIsr(int brokerId) {
    return partition.role().isr().contains(brokerId);
  }

  /**
   * Returns true if the leader's last reported high watermark is above this replica's log end
   * offset.
   */
  public boolean isLagging() {
    return replicator.leaderHighWatermark() > partition.view().logEndOffset();
  }

  /** Starts replicating the partition from its leader, or resumes after a backoff. */
  public void resume(Consumer<NextReplicaFetcherStep> callback) {
    if (partition.config().tiering().enabled()
        || replicator.hasFailed()
        || partition.recovery() != null) {
      // The next step may restart or fsync the log.
      runTruncation(FollowerPartitionReplicator::nextAction, callback);
    } else {
      run(task(FollowerPartitionReplicator::nextAction, callback));
    }
  }

  /**
   * Appends the records of a Fetch response, which may be empty.
   *
   * @param records the fetched batches; the caller keeps the buffer until the callback runs
   * @param highWatermark the leader's high watermark
   */
  public void onFetched(
      ByteBuf records,
      long highWatermark,
      long leaderLogStartOffset,
      Consumer<NextReplicaFetcherStep> callback) {
    Runnable append =
        task(
            follower -> follower.onFetched(records, highWatermark, leaderLogStartOffset), callback);
    run(() -> {
      // A new log start offset deletes segments and fsyncs the leader epochs.
      if (partition.lane().canHandOver()
          && (leaderLogStartOffset > partition.view().logStartOffset()
              || partition.recovery() != null
              || partition.compactionGuard().mayFlush(highWatermark)
              || partition.appendMayBlock(records))) {
        partition.lane().handOver(append);
      } else {
        append.run();
      }
    });
  }

  /** Handles a Fetch response that has a diverging epoch instead of records. */
  public void onDiverging(LeaderEpochEndOffset end, Consumer<NextReplicaFetcherStep> callback) {
    runTruncation(follower -> follower.onDiverging(end), callback);
  }

  /** Handles an OffsetForLeaderEpoch response. */
  public void onEpochEnd(LeaderEpochEndOffset end, Consumer<NextReplicaFetcherStep> callback) {
    runTruncation(follower -> follower.onEpochEnd(end), callback);
  }

  /** Handles OFFSET_OUT_OF_RANGE, given the leader's log start and end offsets. */
  public void onOutOfRange(
      long leaderLogStartOffset,
      long leaderLogEndOffset,
      Consumer<NextReplicaFetcherStep> callback) {
    runTruncation(
        follower -> follower.onOutOfRange(leaderLogStartOffset, leaderLogEndOffset), callback);
  }

  /**
   * Handles the response to {@link FollowerFetchStateMachine.FetchLogStart}, even on a full disk.
   */
  public void onLogStart(long offset, Consumer<NextReplicaFetcherStep> callback) {
    partition
        .executor()
        .executeOnLaneThread(() -> {
          if (replicator.isCurrent()) {
            partition.runMaintenance(log -> replicator.onLogStart(offset));
          }
          callback.accept(new NextReplicaFetcherStep.BackOff());
        });
  }

  /** Handles OFFSET_MOVED_TO_TIERED_STORAGE. */
  public void onMovedToTieredStorage(
      long leaderLogStartOffset, Consumer<NextReplicaFetcherStep> callback) {
    runTruncation(follower -> follower.onMovedToTieredStorage(leaderLogStartOffset), callback);
  }

  /** Handles the response to {@link FollowerFetchStateMachine.FetchLocalStart}. */
  public void onLocalStart(long offset, int epoch, Consumer<NextReplicaFetcherStep> callback) {
    runTruncation(follower -> follower.onLocalStart(offset, epoch), callback);
  }

  private void run(Runnable task) {
    if (partition.canAppendWithoutBlocking()) {
      partition.lane().executeInline(task);
    } else {
      partition.executor().execute(task);
    }
  }

  /**
   * Runs follower work that may truncate the log, always on the lane's own thread. Truncation reads
   * and fsyncs files, so it must not run on an event loop.
   */
  private void runTruncation(
      Function<FollowerPartitionReplicator, NextReplicaFetcherStep> work,
      Consumer<NextReplicaFetcherStep> callback) {
    partition.executor().executeOnLaneThread(task(work, callback));
  }

  private Runnable task(
      Function<FollowerPartitionReplicator, NextReplicaFetcherStep> work,
      Consumer<NextReplicaFetcherStep> callback) {
    return () -> replicator.reportNextAction(partition.runFollowerStep(replicator, work), callback);
  }
}
