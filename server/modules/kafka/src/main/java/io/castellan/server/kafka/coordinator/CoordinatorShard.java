package io.castellan.server.kafka.coordinator;

import java.nio.ByteBuffer;
import org.jspecify.annotations.Nullable;

/** The coordinator state of one partition of an internal topic. Owned by one lane. */
public interface CoordinatorShard {

  /**
   * Applies a log record, during loading or when a transaction commits. Records arrive in order. An
   * unreadable record, such as one with an unknown version, must change nothing and throw; the
   * runtime logs it and continues.
   *
   * @param key the key, including its leading version
   * @param value null for a tombstone
   * @throws RuntimeException of any type if the record is unreadable
   */
  void replay(ByteBuffer key, @Nullable ByteBuffer value, long timestampMs);

  /**
   * Returns whether a newly loaded shard must wait for the whole ISR to replicate the log before it
   * serves requests. Waiting ensures that the shard never acts on records that the next leader may
   * lack.
   */
  boolean waitsForReplicas();

  /**
   * Returns whether the coordinator shard must be reloaded after the wall clock jumps. A shard that
   * compares the current time with stored timestamps must return true.
   *
   * <p>This reload does not change the leader epoch, so operations that started before it are not
   * fenced. The reloaded shard must recognize and ignore them.
   */
  boolean reloadsOnClockJump();

  /**
   * Called once the whole log is replayed, before the first request.
   *
   * @param leaderEpoch this broker's leader epoch for the partition
   * @param pending a live view of the keys written by open transactions
   */
  void onLoaded(int leaderEpoch, OpenTxnKeys pending, long nowMs, CoordinatorResult out);

  /** Called after {@link #onLoaded} if a crash may have removed the log's latest records. */
  default void onTailLost(long nowMs, CoordinatorResult out) {}

  /** Called after the records of a committed transaction have been {@link #replay replayed}. */
  void onTransactionCommitted(long nowMs);

  /** Called after every commit or abort marker. */
  default void onTransactionEnded() {}

  /**
   * Called when the shard is unloaded, usually after a leader change, or when its load is
   * abandoned. Must fail all waiting requests.
   */
  void onUnloaded(long nowMs, CoordinatorResult out);

  /**
   * Returns the time at which {@link #onTime} must next be called; {@link Long#MAX_VALUE} for
   * never.
   */
  long wakeAtMs();

  /** Called when the coordinator shard's timer fires, to handle the timeouts that have expired. */
  void onTime(long nowMs, CoordinatorResult out);
}
