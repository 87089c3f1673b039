package io.castellan.server.kafka.partition;

import io.castellan.kafka.protocol.Uuid;
import io.castellan.server.kafka.TopicPartition;
import io.castellan.server.kafka.replica.EpochEnd;
import io.netty.buffer.ByteBuf;
import java.util.function.Consumer;
import java.util.function.Function;

/**
 * The replica fetcher's handle on a partition that follows one leader in one leader epoch.
 * Thread-safe.
 *
 * <p>Each method with a callback passes a leader's response to the partition's lane and reports the
 * next action from there. Only one such call may be in flight.
 */
public final class FollowerProxy {
  private final Partition partition;
  private final Following following;

  FollowerProxy(Partition partition, Following following) {
    this.partition = partition;
    this.following = following;
  }

  public TopicPartition topicPartition() {
    return partition.topicPartition();
  }

  /** Returns the topic id, or {@link Uuid#ZERO} if the topic has none. */
  public Uuid topicId() {
    Uuid known = partition.topicId();
    return known == null ? Uuid.ZERO : known;
  }

  /** Returns the leader's broker id. */
  public int leader() {
    return following.leader();
  }

  public int leaderEpoch() {
    return following.leaderEpoch();
  }

  /** Returns true if the partition still follows this leader in this leader epoch. */
  public boolean isCurrent() {
    return following.isCurrent();
  }

  /** Returns true if the broker is in the ISR of the latest LeaderAndIsr request. */
  public boolean hasInSync(int brokerId) {
    return partition.role().isr().contains(brokerId);
  }

  /**
   * Returns true if the leader's last reported high watermark is above this replica's log end
   * offset.
   */
  public boolean lags() {
    return following.leaderCommitted() > partition.view().logEndOffset();
  }

  /** Starts following, or resumes after a backoff. */
  public void resume(Consumer<FollowerTurn> then) {
    run(Following::next, then);
  }

  /**
   * Appends the records of a Fetch response, which may be empty.
   *
   * @param records the fetched batches; the caller keeps the buffer until the callback runs
   * @param highWatermark the leader's high watermark
   */
  public void onFetched(
      ByteBuf records, long highWatermark, long leaderStart, Consumer<FollowerTurn> then) {
    run(follower -> follower.onFetched(records, highWatermark, leaderStart), then);
  }

  /** Handles a Fetch response that has a diverging epoch instead of records. */
  public void onDiverging(EpochEnd end, Consumer<FollowerTurn> then) {
    cut(follower -> follower.onDiverging(end), then);
  }

  /** Handles an OffsetForLeaderEpoch response. */
  public void onEpochEnd(EpochEnd end, Consumer<FollowerTurn> then) {
    cut(follower -> follower.onEpochEnd(end), then);
  }

  /** Handles OFFSET_OUT_OF_RANGE, given the leader's log start and end offsets. */
  public void onOutOfRange(long leaderStart, long leaderEnd, Consumer<FollowerTurn> then) {
    cut(follower -> follower.onOutOfRange(leaderStart, leaderEnd), then);
  }

  private void run(Function<Following, FollowerTurn> work, Consumer<FollowerTurn> then) {
    Runnable task = task(work, then);
    if (partition.appendsWithoutWaiting()) {
      partition.lane().executeHere(task);
    } else {
      partition.lane().execute(task);
    }
  }

  /**
   * Runs a step on the lane's own thread. Truncation reads and fsyncs files, which must not block
   * an event loop.
   */
  private void cut(Function<Following, FollowerTurn> work, Consumer<FollowerTurn> then) {
    partition.lane().executeUnlent(task(work, then));
  }

  private Runnable task(Function<Following, FollowerTurn> work, Consumer<FollowerTurn> then) {
    return () -> following.answer(partition.onFollowing(following, work), then);
  }
}
