package io.castellan.server.kafka.replication.core;

import java.util.Comparator;
import java.util.Map;
import java.util.Optional;

/**
 * Compares the logs of replicas by the epoch of the last record and the log end offset. As in
 * §5.4.1 of the Raft paper, the later epoch wins, and then the longer log.
 */
public final class LogEnds {
  private static final Comparator<LeaderEpochEndOffset> UP_TO_DATE =
      Comparator.comparingInt(LeaderEpochEndOffset::epoch)
          .thenComparingLong(LeaderEpochEndOffset::endOffset);

  private LogEnds() {}

  /** A log whose records have all been deleted shows no epoch, so only its offset counts. */
  public static boolean isAhead(LeaderEpochEndOffset other, LeaderEpochEndOffset own) {
    return (other.epoch() < 0 || own.epoch() < 0)
        ? other.endOffset() > own.endOffset()
        : UP_TO_DATE.compare(other, own) > 0;
  }

  /** Returns the broker with the most complete log, unless none is ahead of {@code own}. */
  public static Optional<Integer> mostComplete(
      Map<Integer, LeaderEpochEndOffset> others, LeaderEpochEndOffset own) {
    return others.entrySet().stream()
        .filter(other -> isAhead(other.getValue(), own))
        .max(Map.Entry.comparingByValue(UP_TO_DATE))
        .map(Map.Entry::getKey);
  }
}
