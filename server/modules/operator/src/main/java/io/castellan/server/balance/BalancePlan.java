package io.castellan.server.balance;

import static io.castellan.server.text.NumberAndTimeFormatter.count;
import static io.castellan.server.text.NumberAndTimeFormatter.list;

import io.castellan.server.balance.core.ClusterLoad;
import io.castellan.server.balance.core.Disk;
import io.castellan.server.balance.core.DiskChange;
import io.castellan.server.balance.core.Move;
import io.castellan.server.balance.core.PlanException;
import io.castellan.server.balance.core.PlanLimits;
import io.castellan.server.balance.core.ReassignmentPlanner;
import io.castellan.server.kafkaclient.ClusterClient;
import java.util.ArrayList;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Set;
import java.util.TreeSet;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * The moves that reach a goal.
 *
 * @param cluster as it is once the resumed moves are complete
 * @param resumed the moves that an earlier run has started
 * @param obstacle why a run would not reach the goal, although these moves are possible
 */
public record BalancePlan(
    BalanceGoal goal,
    PlanLimits limits,
    ClusterLoad cluster,
    List<Move> moves,
    List<Move> resumed,
    List<String> warnings,
    @Nullable String obstacle) {

  /**
   * Plans a rebalance or a drain.
   *
   * @throws PlanException if there is no such plan
   */
  public static BalancePlan propose(
      ClusterClient client, BalanceState state, BalanceGoal goal, PlanLimits limits) {
    state.requireFreeFor(goal);
    List<String> silent = new ArrayList<>();
    LoadSnapshot snapshot = new LoadSnapshot(client, failure -> silent.add(failure.getMessage()));
    List<Move> resumed = ownMoves(client, state, snapshot);
    ClusterLoad cluster = TrafficProbe.measure(client, snapshot.load());
    Set<Integer> leaving = new TreeSet<>(state.drained());
    Set<Integer> known = cluster.shares().keySet();
    for (int id : goal.brokers()) {
      // AMQP's replicas on a broker that is down cannot be seen.
      if (leaving.add(id)
          && !known.contains(id)
          && !goal.equals(state.unfinished())
          && !snapshot.hasAmqp()) {
        throw new PlanException("Broker " + id + " is not running and has no replicas.");
      }
    }
    boolean drains = goal.kind() == BalanceGoal.Kind.DRAIN;
    List<Move> moves =
        drains
            ? ReassignmentPlanner.drain(cluster, leaving, limits)
            : ReassignmentPlanner.balance(cluster, leaving, limits);
    if (!silent.isEmpty()) {
      return new BalancePlan(
          goal,
          limits,
          cluster,
          moves,
          resumed,
          rackWarning(cluster, moves),
          String.join(" ", silent));
    }
    List<String> warnings = warnings(cluster, moves, goal, leaving, limits);
    DrainCheck check = new DrainCheck(client, snapshot, goal.brokers());
    if (goal.brokers().stream().anyMatch(check::hasAmqp)) {
      warnings.add(
          "After these moves, the AMQP server moves its own replicas, without the throttle.");
    }
    if (!drains && new DrainCheck(client, snapshot, known).hidesTopics()) {
      warnings.add(
          "The cluster's ACLs hide some topics from this user, so the plan leaves them out.");
    }
    if (snapshot.amqpMoves()) {
      warnings.add(
          "The AMQP server is moving its own replicas, so the disk use will still change.");
    }
    return new BalancePlan(
        goal, limits, cluster, moves, resumed, warnings, drains ? check.obstacle(leaving) : null);
  }

  /** Returns a run's moves in progress, and fails if another tool is reassigning partitions. */
  static List<Move> ownMoves(ClusterClient client, BalanceState state, LoadSnapshot snapshot) {
    Set<Move> others = new LinkedHashSet<>(snapshot.ongoing().values());
    List<Move> own =
        state.unfinished() == null
            ? List.of()
            : new MoveThrottle(client)
                .owned(
                    Stream.concat(others.stream(), snapshot.load().diskMoves().stream()).toList());
    own.forEach(others::remove);
    if (!others.isEmpty()) {
      // A run that is still alive takes a move off the lists as soon as it is complete.
      others.retainAll(Set.copyOf(ReassignmentCalls.ongoing(client)));
    }
    if (!others.isEmpty()) {
      throw new PlanException(
          "Another tool is reassigning %s, such as %s. Wait until that completes, or cancel it there."
              .formatted(count(others.size(), "partition"), others.iterator().next().partition()));
    }
    return own;
  }

  private static List<String> warnings(
      ClusterLoad cluster,
      List<Move> moves,
      BalanceGoal goal,
      Set<Integer> leaving,
      PlanLimits limits) {
    List<String> warnings = new ArrayList<>();
    List<Integer> unknown = new ArrayList<>();

    cluster
        .brokers()
        .forEach((id, broker) -> {
          if (goal.brokers().contains(id)) {
            return;
          }
          if (leaving.contains(id)) {
            warnings.add(
                "Broker %d was drained, and gets no replicas until you run castellan drain %1$d --cancel."
                    .formatted(id));
          } else if (!broker.open()) {
            warnings.add(
                "Broker "
                    + id
                    + " is left out, because its log directories are offline or cordoned.");
          } else if (!broker.offlinePaths().isEmpty() && goal.kind() != BalanceGoal.Kind.DRAIN) {
            warnings.add(
                "Broker %d is left out, because %s is offline. Repair it, or drain the broker."
                    .formatted(id, list(broker.offlinePaths())));
          } else if (!broker.disks().stream().allMatch(Disk::hasSize)) {
            unknown.add(id);
          } else if (broker.disks().stream().anyMatch(Disk::mayBeShared) && !moves.isEmpty()) {
            warnings.add(
                "The plan takes the nearly empty directories of broker %d for separate disks. If they share one, the run stops at the limit."
                    .formatted(id));
          }
        });
    for (DiskChange change : DiskChange.of(cluster, moves)) {
      if (!leaving.contains(change.broker())
          && change.disk().use(change.bytesAfter()) > limits.maxDiskUse()) {
        warnings.add(
            "Broker %d stays more than %d%% full in %s."
                .formatted(
                    change.broker(), Math.round(100 * limits.maxDiskUse()), change.disk().name()));
      }
    }
    if (!unknown.isEmpty() && !moves.isEmpty()) {
      warnings.add(
          "Broker "
              + list(unknown)
              + " reports no free space, as before Kafka 3.3. Check that the planned data fits.");
    }
    warnings.addAll(rackWarning(cluster, moves));
    return warnings;
  }

  private static List<String> rackWarning(ClusterLoad cluster, List<Move> moves) {
    long weakened =
        moves.stream().filter(move -> ReassignmentPlanner.weakensRacks(cluster, move)).count();
    return weakened == 0
        ? List.of()
        : List.of(count(weakened, "partition") + " will have more replicas in one rack.");
  }

  public BalancePlan withMoves(List<Move> others) {
    return new BalancePlan(goal, limits, cluster, others, resumed, warnings, obstacle);
  }

  /** Fails if the plan would not reach its goal. */
  public void requireComplete() {
    if (obstacle != null) {
      throw new PlanException(obstacle);
    }
  }
}
