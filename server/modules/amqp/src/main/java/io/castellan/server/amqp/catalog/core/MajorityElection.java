package io.castellan.server.amqp.catalog.core;

import io.castellan.server.logs.ElectableLog.Tail;
import java.util.Comparator;
import java.util.HashMap;
import java.util.Map;
import java.util.TreeMap;
import java.util.function.LongToIntFunction;

/**
 * Chooses the leader of a partition whose ISR is down. Logs are compared as in §5.4.1 of the Raft
 * paper: the later last epoch wins, and then the longer log.
 */
public final class MajorityElection {
  private MajorityElection() {}

  /**
   * Returns a replica that has every committed record, or -1 if none is known to. Such a record is
   * on at least {@code minInSync} replicas, so any {@code replicas - minInSync + 1} include one of
   * those, unless it has lost its log since. Less than a majority is never enough, in case the
   * minimum has just been lowered.
   */
  public static int safeWinner(Map<Integer, Tail> tails, int replicas, int minInSync) {
    // A damaged log may be the longest, and still lack records.
    Map<Integer, Tail> voters = new HashMap<>(tails);
    voters.values().removeIf(tail -> !tail.intact());
    return voters.size() > Math.max(replicas / 2, replicas - minInSync) ? winner(voters) : -1;
  }

  /**
   * Returns the replica whose log is the most up to date, or -1 if there is none. A log that ends
   * in a later epoch has all that was confirmed in earlier ones, if a new leader commits a record
   * of its own first. Otherwise see {@link #covers}.
   *
   * @param tails by broker id, all of one leader epoch
   */
  public static int winner(Map<Integer, Tail> tails) {
    // A log whose records have all been deleted shows no epoch, but must win against an older one.
    long committed = tails.values().stream().mapToLong(Tail::committedOffset).max().orElse(0);
    Comparator<Tail> upToDate =
        Comparator.comparingInt(Tail::lastEpoch)
            .thenComparingLong(Tail::endOffset)
            .thenComparing(Tail::intact);
    return new TreeMap<>(tails)
        .entrySet().stream()
            .filter(replica -> replica.getValue().endOffset() >= committed)
            .max(Map.Entry.comparingByValue(upToDate))
            .map(Map.Entry::getKey)
            .orElse(-1);
  }

  /**
   * Returns whether the winner is known to have all that a voter may have committed. A stream's new
   * leader commits the records that it inherits without adding one, so a later last epoch proves
   * nothing until a record of it is committed (figure 8 of the Raft paper).
   *
   * @param epochAt the epoch of the winner's record at an offset
   */
  public static boolean covers(Tail winner, LongToIntFunction epochAt, Tail voter) {
    return !voter.intact()
        || voter.lastEpoch() < 0
        || voter.endOffset() <= winner.committedOffset()
        || epochAt.applyAsInt(voter.endOffset() - 1) == voter.lastEpoch()
        || epochAt.applyAsInt(winner.committedOffset() - 1) > voter.lastEpoch();
  }
}
