package io.castellan.server.kafka.replication.core;

import java.util.ArrayDeque;
import org.jspecify.annotations.Nullable;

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
public final class FollowerFetchStateMachine {
  /**
   * What the follower must do next to replicate from its leader: fetch, look up the end offset of a
   * leader epoch, or truncate.
   */
  public sealed interface Step
      permits Fetch,
          FetchEpochEndOffset,
          FetchLocalStart,
          FetchLogStart,
          RestartAfter,
          Truncate,
          TruncateFullyAndStartAt {}

  /**
   * The follower must fetch from the leader.
   *
   * @param offset the follower's log end offset
   * @param lastEpoch the follower's latest leader epoch, or {@link
   *     LeaderEpochEndOffset#UNDEFINED_EPOCH} if the Fetch version is too old for the leader to
   *     report a diverging epoch
   */
  public record Fetch(long offset, int lastEpoch) implements Step {}

  /**
   * The follower must send OffsetForLeaderEpoch to the leader.
   *
   * @param epoch the follower's latest epoch that the leader may also have
   */
  public record FetchEpochEndOffset(int epoch) implements Step {}

  /**
   * The follower must truncate its log and its leader epoch cache to an offset. This step is needed
   * even if it removes no records: the cache may contain an epoch that has no records and that the
   * new leader does not know.
   *
   * @param offset the new log end offset
   * @param committedRecords the number of truncated offsets below the high watermark, which were
   *     lost in an unclean leader election
   */
  public record Truncate(long offset, long committedRecords) implements Step {}

  /**
   * The follower must delete its whole log, because it ends below the leader's log start offset.
   *
   * @param offset the new log start and end offset
   */
  public record TruncateFullyAndStartAt(long offset) implements Step {}

  /**
   * The follower must ask the leader where to continue, because its next records are only in tiered
   * storage (KIP-405).
   *
   * @param skipsUploaded whether to ask for the last uploaded offset instead of the first local one
   */
  public record FetchLocalStart(boolean skipsUploaded) implements Step {}

  /** A follower that may not fetch must ask for the leader's log start offset instead. */
  public record FetchLogStart() implements Step {}

  /**
   * The follower must delete its whole log and continue after a remote segment.
   *
   * @param offset an offset in that segment
   * @param epoch the leader epoch of that offset in the leader's log
   */
  public record RestartAfter(long offset, int epoch) implements Step {}

  private final boolean truncatesOnFetch;
  private final FollowerLogOffsetsProvider log;
  private final ArrayDeque<Step> pendingSteps = new ArrayDeque<>(2);

  /** The leader's local start while the epoch of the offset before it is being looked up. */
  private @Nullable RestartAfter restart;

  /**
   * Starts following a leader.
   *
   * @param truncatesOnFetch whether Fetch v12 or later is used
   * @param log the follower's log
   */
  public FollowerFetchStateMachine(boolean truncatesOnFetch, FollowerLogOffsetsProvider log) {
    this.truncatesOnFetch = truncatesOnFetch;
    this.log = log;
    int latest = log.latestEpoch();
    if (latest == LeaderEpochEndOffset.UNDEFINED_EPOCH) {
      // The follower's log has no leader epochs, so truncate it to the high watermark. Only the
      // records below that offset are known to match the leader's.
      truncateTo(log.highWatermark());
    } else if (!truncatesOnFetch) {
      pendingSteps.add(new FetchEpochEndOffset(latest));
    }
  }

  /**
   * Returns what the follower must do next: truncate its log or send a request to the leader. The
   * result stays the same until the truncation is done or the leader has responded.
   */
  public Step next() {
    Step first = pendingSteps.peek();
    if (first != null) {
      return first;
    }
    int lastEpoch = truncatesOnFetch ? log.latestEpoch() : LeaderEpochEndOffset.UNDEFINED_EPOCH;
    return new Fetch(log.logEndOffset(), lastEpoch);
  }

  /** Finds the common prefix without a Fetch, whose offset the leader would count as replicated. */
  public void truncateBeforeFetching() {
    if (pendingSteps.isEmpty()) {
      pendingSteps.add(new FetchEpochEndOffset(log.latestEpoch()));
    }
  }

  /** Records that a step that truncates or restarts the log has been performed. */
  public void onTruncated() {
    pendingSteps.remove();
  }

  /**
   * Handles the leader's response to {@link FetchEpochEndOffset}.
   *
   * @param leaderEpochEnd the epoch and end offset that the leader returned, or {@link
   *     LeaderEpochEndOffset#UNDEFINED} if the leader does not know the epoch. Leaders on old Kafka
   *     versions return only the offset
   */
  public void onEpochEnd(LeaderEpochEndOffset leaderEpochEnd) {
    pendingSteps.clear();
    RestartAfter after = restart;
    restart = null;
    if (after == null) {
      truncateToCommonPrefix(leaderEpochEnd, true);
    } else {
      pendingSteps.add(
          leaderEpochEnd.endOffset() > after.offset
              ? new RestartAfter(after.offset, leaderEpochEnd.epoch())
              : after);
    }
  }

  /** Handles OFFSET_MOVED_TO_TIERED_STORAGE in the leader's response to {@link Fetch}. */
  public void onMovedToTieredStorage(boolean skipsUploaded) {
    pendingSteps.clear();
    pendingSteps.add(new FetchLocalStart(skipsUploaded));
  }

  /**
   * Handles the leader's response to {@link FetchLocalStart}. The offset before the local start is
   * in the same epoch, unless the previous epoch ends right there.
   *
   * @param offset the first local or the last uploaded offset, of which there may be none (-1)
   * @return false if the follower should back off and then fetch again
   */
  public boolean onLocalStart(long offset, int epoch) {
    boolean skippedUploaded =
        pendingSteps.poll() instanceof FetchLocalStart lookup && lookup.skipsUploaded;
    if (skippedUploaded) {
      pendingSteps.add(
          offset < log.logEndOffset() || epoch < 0
              ? new FetchLocalStart(false)
              : new RestartAfter(offset, epoch));
      return true;
    }
    if (offset <= log.logEndOffset()) {
      return false;
    }
    RestartAfter after = new RestartAfter(offset - 1, epoch);
    if (epoch > 0) {
      restart = after;
      pendingSteps.add(new FetchEpochEndOffset(epoch - 1));
    } else {
      pendingSteps.add(after);
    }
    return true;
  }

  /**
   * Handles a diverging epoch in the leader's response to {@link Fetch}.
   *
   * @return false if there is nothing to truncate, in which case fetching again would only get the
   *     same response
   */
  public boolean onDiverging(LeaderEpochEndOffset leaderEpochEnd) {
    if (leaderEpochEnd.epoch() >= log.latestEpoch()
        && leaderEpochEnd.endOffset() >= log.logEndOffset()) {
      return false;
    }
    truncateToCommonPrefix(leaderEpochEnd, false);
    return true;
  }

  /**
   * Handles OFFSET_OUT_OF_RANGE in the leader's response to {@link Fetch}.
   *
   * @return false if the fetch offset is within the leader's range after all, so the follower
   *     should back off and retry
   */
  public boolean onOutOfRange(long leaderStartOffset, long leaderEndOffset) {
    if (leaderEndOffset < log.logEndOffset()) {
      truncateTo(leaderEndOffset);
    } else if (leaderStartOffset > log.logEndOffset()) {
      pendingSteps.add(new TruncateFullyAndStartAt(leaderStartOffset));
    } else {
      return false;
    }
    return true;
  }

  private void truncateToCommonPrefix(LeaderEpochEndOffset leaderEpochEnd, boolean continueLookup) {
    if (leaderEpochEnd.endOffset() == LeaderEpochEndOffset.UNDEFINED_OFFSET) {
      truncateTo(log.highWatermark());
      return;
    }
    LeaderEpochEndOffset localEpochEnd =
        leaderEpochEnd.epoch() == LeaderEpochEndOffset.UNDEFINED_EPOCH
            ? LeaderEpochEndOffset.UNDEFINED
            : log.endOffsetForEpoch(leaderEpochEnd.epoch());
    if (localEpochEnd.endOffset() == LeaderEpochEndOffset.UNDEFINED_OFFSET) {
      truncateTo(leaderEpochEnd.endOffset());
    } else if (localEpochEnd.epoch() == leaderEpochEnd.epoch()) {
      truncateTo(Math.min(localEpochEnd.endOffset(), leaderEpochEnd.endOffset()));
    } else {
      // The follower's log does not contain the epoch that the leader returned. Truncate to the end
      // of the follower's closest earlier epoch; the logs may still diverge within that epoch.
      truncateTo(localEpochEnd.endOffset());
      if (continueLookup) {
        pendingSteps.add(new FetchEpochEndOffset(localEpochEnd.epoch()));
      }
    }
  }

  private void truncateTo(long offset) {
    long end = Math.min(offset, log.logEndOffset());
    pendingSteps.add(new Truncate(end, Math.max(0, log.highWatermark() - end)));
  }
}
