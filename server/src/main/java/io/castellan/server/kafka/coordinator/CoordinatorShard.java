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
   * Returns whether loading must wait until the whole ISR has the log, so that the shard never acts
   * on records that the next leader may not have.
   */
  boolean waitsForReplicas();

  /**
   * Returns whether the shard must be reloaded after the wall clock jumps. This is necessary if the
   * shard compares the current time with stored timestamps. Such a reload does not change the
   * leader epoch, so the shard must itself keep operations started before the reload from affecting
   * the new instance.
   */
  boolean reloadsOnClockJump();

  /**
   * Called once the whole log is replayed, before the first request.
   *
   * @param leaderEpoch this broker's leader epoch for the partition
   * @param pending a live view of the keys written by open transactions
   */
  void onLoaded(
      int leaderEpoch,
      OpenTransactionRecordKeys pending,
      long nowMs,
      CoordinatorRecordsAndResponses out);

  /** Called after the records of a committed transaction have been {@link #replay replayed}. */
  void onTransactionCommitted(long nowMs);

  /**
   * Called when the shard is unloaded, usually after a leader change. Must fail all waiting
   * requests.
   */
  void onUnloaded(long nowMs, CoordinatorRecordsAndResponses out);

  /**
   * Returns the time at which {@link #onTime} must next be called; {@link Long#MAX_VALUE} for
   * never.
   */
  long wakeAtMs();

  /** Processes the deadlines that have passed. */
  void onTime(long nowMs, CoordinatorRecordsAndResponses out);
}
