package io.castellan.server.health;

import io.castellan.server.health.StopVerdict.Answer;
import java.util.Collection;
import java.util.HashSet;
import java.util.Set;
import java.util.function.Predicate;

/**
 * Decides whether a partition or a quorum takes writes without a node.
 *
 * <p>It does not matter whether the node itself is in sync. If the others are too few, the node is
 * needed either now or for the recovery. Callers pass as in sync only the nodes that are known to
 * run, and are not about to stop.
 */
public final class StopRule {
  private StopRule() {}

  /** Checks that a partition keeps its {@code min.insync.replicas}. */
  public static StopVerdict partition(
      int node, String name, Collection<Integer> replicas, Collection<Integer> inSync, int minIsr) {
    Set<Integer> left = left(node, replicas, inSync);
    int needed = Math.max(1, Math.min(minIsr, replicas.size()));
    if (!replicas.contains(node) || left.size() >= needed) {
      return StopVerdict.SAFE;
    }
    return new StopVerdict(
        refusal(replicas, left),
        name
            + " would have "
            + left.size()
            + " of "
            + replicas.size()
            + " replicas in sync, and needs "
            + needed,
        false,
        true);
  }

  /** Checks that a quorum keeps more than half of its voters. */
  public static <I> StopVerdict majority(I node, Collection<I> voters, Collection<I> inSync) {
    return quorum(node, voters, inSync, left -> 2 * left.size() > voters.size());
  }

  /** Checks a quorum that need not be a majority, such as ZooKeeper's hierarchical one. */
  public static <I> StopVerdict quorum(
      I node, Collection<I> voters, Collection<I> inSync, Predicate<Set<I>> isQuorum) {
    Set<I> left = left(node, voters, inSync);
    if (!voters.contains(node) || isQuorum.test(left)) {
      return StopVerdict.SAFE;
    }
    return new StopVerdict(
        refusal(voters, left),
        "the quorum would be lost, with "
            + left.size()
            + " of "
            + voters.size()
            + " voters in sync",
        true,
        true);
  }

  private static <I> Set<I> left(I node, Collection<I> members, Collection<I> inSync) {
    Set<I> left = new HashSet<>(inSync);
    left.retainAll(members);
    left.remove(node);
    return left;
  }

  private static Answer refusal(Collection<?> members, Set<?> left) {
    return left.size() == members.size() - 1 ? Answer.NO_REDUNDANCY : Answer.NOT_NOW;
  }
}
