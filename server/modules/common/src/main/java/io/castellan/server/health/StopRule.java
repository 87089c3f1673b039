package io.castellan.server.health;

import io.castellan.server.health.StopVerdict.Answer;
import io.castellan.server.text.NumberAndTimeFormatter;
import java.util.Collection;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.function.Predicate;
import java.util.stream.Stream;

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
            + NumberAndTimeFormatter.count(replicas.size(), "replica")
            + " in sync, and needs "
            + needed,
        false,
        StopVerdict.Basis.KNOWN);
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
            + NumberAndTimeFormatter.count(voters.size(), "voter")
            + " in sync",
        true,
        StopVerdict.Basis.KNOWN);
  }

  /**
   * Also checks that the voters that remain can follow one leader. If the present one goes, any of
   * them may be elected, and needs links in both directions.
   */
  public static <I extends Number> StopVerdict quorum(
      I node,
      I leader,
      Collection<I> voters,
      Collection<I> inSync,
      Predicate<Set<I>> isQuorum,
      PeerReports reports) {
    StopVerdict counted = quorum(node, voters, inSync, isQuorum);
    if (!counted.isSafe() || !voters.contains(node)) {
      return counted;
    }
    Set<I> left = left(node, voters, inSync);
    boolean elects = !left.contains(leader);
    for (I next : elects ? left : Set.of(leader)) {
      Set<I> followers = new HashSet<>(left);
      String cause = "";
      for (I voter : left) {
        String obstacle = obstacle(voter.longValue(), next.longValue(), elects, reports);
        if (!obstacle.isEmpty()) {
          followers.remove(voter);
          cause = obstacle;
        }
      }
      if (!isQuorum.test(followers)) {
        return StopVerdict.needed("the quorum would be lost, because " + cause, true);
      }
    }
    List<I> silent =
        left.stream().filter(id -> !reports.get(id.longValue()).isConnected()).toList();
    if (elects && !silent.isEmpty()) {
      return StopVerdict.unreached("the quorum could elect a new leader", "voter", silent, false);
    }
    return !elects || left.stream().allMatch(voter -> reports.has(voter.longValue()))
        ? StopVerdict.SAFE
        : StopVerdict.LINKS_UNCHECKED;
  }

  /** Checks a majority in the same way. */
  public static <I extends Number> StopVerdict majority(
      I node, I leader, Collection<I> voters, Collection<I> inSync, PeerReports reports) {
    return quorum(node, leader, voters, inSync, left -> 2 * left.size() > voters.size(), reports);
  }

  /**
   * Checks a quorum whose voters the node has asked itself. One that is silent is taken to be down
   * only if another voter cannot reach it either.
   */
  public static StopVerdict polled(
      long node,
      long leader,
      Collection<Long> voters,
      Set<Long> inSync,
      Set<Long> silent,
      Predicate<Set<Long>> isQuorum,
      PeerReports reports) {
    StopVerdict verdict = quorum(node, leader, voters, inSync, isQuorum, reports);
    List<Long> doubtful =
        silent.stream()
            .filter(id -> inSync.stream().allMatch(witness -> reports.reachesVoter(witness, id)))
            .sorted()
            .toList();
    if (verdict.isSafe() || doubtful.isEmpty()) {
      return verdict;
    }
    List<Long> atBest = Stream.concat(inSync.stream(), doubtful.stream()).toList();
    StopVerdict best = quorum(node, leader, voters, atBest, isQuorum, reports);
    return best.answer() == Answer.NOT_NOW
        ? best
        : StopVerdict.unreached("a quorum would remain", "voter", doubtful, true);
  }

  private static String obstacle(long voter, long leader, boolean elects, PeerReports reports) {
    String fault = reports.get(voter).fault();
    if (!fault.isEmpty()) {
      return "voter " + voter + " reports that " + fault;
    } else if (!reports.reachesVoter(voter, leader)) {
      return "voter " + voter + " cannot connect to voter " + leader;
    }
    return elects && !reports.reachesVoter(leader, voter)
        ? "voter " + leader + " cannot connect to voter " + voter
        : "";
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
