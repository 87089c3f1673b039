package io.castellan.server.kafka.replica;

import java.util.ArrayDeque;

/**
 * The state machine that truncates a follower's log to a prefix of the leader's and then fetches,
 * within one leader epoch.
 *
 * <p>Unreplicated records from a former leader must be removed before anything is appended. Since
 * Kafka 2.7, the follower sends its last fetched epoch, and a leader whose log diverges responds
 * with that epoch's end offset instead of records (KIP-595). Older leaders are first sent
 * OffsetForLeaderEpoch (KIP-101, KIP-279). In both cases the logs match up to the end of their last
 * common epoch, and the rest is truncated.
 */
public final class FollowerSync {
  /** The follower's next step. */
  public sealed interface Step permits Fetch, AskEpochEnd, Truncate, RestartAt {}

  /**
   * Fetch from the leader.
   *
   * @param offset the follower's log end offset
   * @param lastEpoch the follower's latest leader epoch if the leader reports diverging epochs,
   *     otherwise {@link EpochEnd#UNDEFINED_EPOCH}
   */
  public record Fetch(long offset, int lastEpoch) implements Step {}

  /**
   * Send OffsetForLeaderEpoch to the leader.
   *
   * @param epoch the follower's latest epoch that the leader may also have
   */
  public record AskEpochEnd(int epoch) implements Step {}

  /**
   * Truncate the records and leader epochs at and above an offset. This is needed even if no record
   * is removed, because a former leader may have an empty epoch that the new leader does not know.
   *
   * @param offset the new log end offset
   * @param committedRecords the number of truncated offsets below the high watermark, which were
   *     lost in an unclean leader election
   */
  public record Truncate(long offset, long committed) implements Step {}

  /**
   * Delete the whole log, because it ends below the leader's log start offset.
   *
   * @param offset the new log start and end offset
   */
  public record RestartAt(long offset) implements Step {}

  private final boolean truncatesOnFetch;
  private final FollowedLog log;
  private final ArrayDeque<Step> before = new ArrayDeque<>(2);

  /**
   * Starts following a leader.
   *
   * @param truncatesOnFetch whether Fetch v12 or later is used
   * @param log the follower's log
   */
  public FollowerSync(boolean truncatesOnFetch, FollowedLog log) {
    this.truncatesOnFetch = truncatesOnFetch;
    this.log = log;
    int latest = log.latestEpoch();
    if (latest == EpochEnd.UNDEFINED_EPOCH) {
      // Without leader epochs, only records below the high watermark are known to match the
      // leader's.
      endAt(log.highWatermark());
    } else if (!truncatesOnFetch) {
      before.add(new AskEpochEnd(latest));
    }
  }

  /** Returns the next step, which stays the same until it is completed or gets a response. */
  public Step next() {
    Step first = before.peek();
    if (first != null) {
      return first;
    }
    int lastEpoch = truncatesOnFetch ? log.latestEpoch() : EpochEnd.UNDEFINED_EPOCH;
    return new Fetch(log.logEndOffset(), lastEpoch);
  }

  /** Records that a {@link Truncate} or {@link RestartAt} step has been performed. */
  public void onDone() {
    before.remove();
  }

  /**
   * Handles the leader's response to {@link AskEpochEnd}.
   *
   * @param leaderEpochEnd {@link EpochEnd#UNDEFINED} if the leader does not know the epoch; it has
   *     only an offset if the leader is too old to return an epoch
   */
  public void onEpochEnd(EpochEnd answer) {
    before.clear();
    meet(answer, true);
  }

  /**
   * Handles a diverging epoch in the leader's response to {@link Fetch}.
   *
   * @return false if it requires no truncation, so that fetching again would get the same response
   */
  public boolean onDiverging(EpochEnd answer) {
    if (answer.epoch() >= log.latestEpoch() && answer.endOffset() >= log.logEndOffset()) {
      return false;
    }
    meet(answer, false);
    return true;
  }

  /**
   * Handles OFFSET_OUT_OF_RANGE in the leader's response to {@link Fetch}.
   *
   * @return false if the fetch offset is within the leader's range after all, so the follower
   *     should back off and retry
   */
  public boolean onOutOfRange(long leaderStart, long leaderEnd) {
    if (leaderEnd < log.logEndOffset()) {
      endAt(leaderEnd);
    } else if (leaderStart > log.logEndOffset()) {
      before.add(new RestartAt(leaderStart));
    } else {
      return false;
    }
    return true;
  }

  private void meet(EpochEnd answer, boolean askOn) {
    if (answer.endOffset() == EpochEnd.UNDEFINED_OFFSET) {
      endAt(log.highWatermark());
      return;
    }
    EpochEnd own =
        answer.epoch() == EpochEnd.UNDEFINED_EPOCH ? EpochEnd.UNDEFINED : log.endOf(answer.epoch());
    if (own.endOffset() == EpochEnd.UNDEFINED_OFFSET) {
      endAt(answer.endOffset());
    } else if (own.epoch() == answer.epoch()) {
      endAt(Math.min(own.endOffset(), answer.endOffset()));
    } else {
      // The follower does not have the leader's epoch. Truncate to the end of its own previous
      // epoch, which may still diverge.
      endAt(own.endOffset());
      if (askOn) {
        before.add(new AskEpochEnd(own.epoch()));
      }
    }
  }

  private void endAt(long offset) {
    long end = Math.min(offset, log.logEndOffset());
    before.add(new Truncate(end, Math.max(0, log.highWatermark() - end)));
  }
}
