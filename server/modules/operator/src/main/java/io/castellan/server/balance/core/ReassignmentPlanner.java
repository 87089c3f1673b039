package io.castellan.server.balance.core;

import static io.castellan.server.balance.core.ClusterModel.TRAFFIC;
import static io.castellan.server.text.NumberAndTimeFormatter.bytes;
import static io.castellan.server.text.NumberAndTimeFormatter.count;

import io.castellan.server.balance.core.ClusterModel.Host;
import io.castellan.server.balance.core.ClusterModel.Item;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Collections;
import java.util.Comparator;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Collectors;

/**
 * Proposes partition reassignments. No plan weakens a partition's spread over racks or fills a disk
 * beyond the {@link PlanLimits}. One that would have to throws a {@link PlanException}.
 */
public final class ReassignmentPlanner {
  private final ClusterLoad cluster;
  private final Set<Integer> drained;
  private final PlanLimits limits;
  private final ClusterModel model;

  private ReassignmentPlanner(ClusterLoad cluster, Set<Integer> drained, PlanLimits limits) {
    this.cluster = cluster;
    this.drained = drained;
    this.limits = limits;
    this.model = new ClusterModel(cluster, drained, limits.maxDiskUse());
  }

  /** Evens out all brokers but the drained ones, and spreads partitions over the racks. */
  public static List<Move> balance(ClusterLoad cluster, Set<Integer> drained, PlanLimits limits) {
    ReassignmentPlanner planner = new ReassignmentPlanner(cluster, drained, limits);
    planner.replaceDrained();
    planner.model.items.forEach(planner::spreadOverRacks);
    new ReplicaBalancer(planner.model, false).balance(planner.model.open);
    return planner.balanceLeaders(true);
  }

  /** Moves all replicas off some brokers, and no other replica. */
  public static List<Move> drain(ClusterLoad cluster, Set<Integer> drained, PlanLimits limits) {
    ReassignmentPlanner planner = new ReassignmentPlanner(cluster, drained, limits);
    planner.replaceDrained();
    new ReplicaBalancer(planner.model, true).balance(planner.model.open);
    return planner.balanceLeaders(false);
  }

  /** Brings some brokers to their share, and leaves the differences among the others. */
  public static List<Move> level(
      ClusterLoad cluster, Set<Integer> brokers, Set<Integer> drained, PlanLimits limits) {
    ReassignmentPlanner planner = new ReassignmentPlanner(cluster, drained, limits);
    planner.replaceDrained();
    new ReplicaBalancer(planner.model, false)
        .balance(planner.model.open.stream().filter(host -> brokers.contains(host.id)).toList());
    return planner.balanceLeaders(false);
  }

  /**
   * Gives a topic's partitions a number of replicas, at most that of the live brokers. The moves
   * only add or only remove replicas, so no data is copied that need not be.
   */
  public static List<Move> resize(ClusterLoad cluster, String topic, int factor) {
    ReassignmentPlanner planner =
        new ReassignmentPlanner(cluster, Set.of(), new PlanLimits(1, true));
    List<Move> moves = new ArrayList<>();
    for (Item item : planner.model.items) {
      List<Integer> from = item.original.replicas();
      if (item.id.topic().equals(topic) && !item.original.pinned() && from.size() != factor) {
        List<Integer> to = new ArrayList<>(from);
        while (to.size() < factor) {
          to.add(planner.addReplica(item));
        }
        while (to.size() > factor) {
          to.remove(Integer.valueOf(planner.removeReplica(item, to)));
        }
        moves.add(new Move(item.id, from, List.copyOf(to)));
      }
    }
    return moves;
  }

  /** The topic's own load counts first, so that its traffic does not go to one empty broker. */
  private int addReplica(Item item) {
    Host target =
        model.open.stream()
            .filter(item::fits)
            .min(
                Comparator.comparingInt(item::replicasInRack)
                    .thenComparingInt(host -> item.topicReplicas[host.index])
                    .thenComparing(byLoad(item)))
            .orElseThrow(() -> noRoom(item, "broker"));
    item.add(target);
    return target.id;
  }

  /** Keeps the leader, and removes a replica that is down or out of sync before any other. */
  private int removeReplica(Item item, List<Integer> replicas) {
    for (int id : replicas) {
      if (!model.hosts.containsKey(id)) {
        return id;
      }
    }
    Host source =
        item.hosts.stream()
            .filter(host -> host.id != item.original.leader())
            .max(
                Comparator.<Host, Boolean>comparing(host -> !item.original.isr().contains(host.id))
                    .thenComparingInt(item::replicasInRack)
                    .thenComparing(host -> host.id != item.original.replicas().get(0))
                    .thenComparingInt(host -> item.topicReplicas[host.index])
                    .thenComparing(byLoad(item)))
            .orElseThrow();
    item.remove(source);
    return source.id;
  }

  /** Places the largest replicas first, while there is the most room. */
  private void replaceDrained() {
    for (int id : cluster.downBrokers()) {
      if (!drained.contains(id)) {
        throw new PlanException(
            "Broker %d is down, so a reassignment that keeps its replicas could not complete. Start it, or drain it."
                .formatted(id));
      }
    }
    model.items.stream()
        .filter(
            item -> !item.original.pinned() && item.hosts.size() < item.original.replicas().size())
        .sorted(Comparator.comparingLong(item -> -item.original.bytes()))
        .forEach(this::replenish);
  }

  private void replenish(Item item) {
    int factor = item.original.replicas().size();
    if (factor > model.hosts.size()) {
      throw new PlanException(
          "Topic %s has replication factor %d, but the drain would leave %s. Add a broker first."
              .formatted(item.id.topic(), factor, count(model.hosts.size(), "broker")));
    }
    while (item.hosts.size() < factor) {
      item.add(bestTarget(item).orElseThrow(() -> noRoom(item, "broker")));
    }
    if (limits.keepsRacks()
        && weakensRacks(cluster, new Move(item.id, item.original.replicas(), item.replicas()))) {
      if (model.hosts.values().stream().anyMatch(host -> item.replicasInRack(host) == 0)) {
        throw noRoom(item, "broker in another rack");
      }
      throw new PlanException(
          "The drain would put more replicas of %s in one rack. Add a broker to the drained one's rack, or accept that with --allow-fewer-racks."
              .formatted(item.id));
    }
  }

  /**
   * Returns whether a move leaves a partition in fewer racks, or with more replicas in its fullest
   * one. The rack of a broker that is down is not known, so its replacement weakens nothing.
   */
  public static boolean weakensRacks(ClusterLoad cluster, Move move) {
    if (!cluster.brokers().keySet().containsAll(move.from())) {
      return false;
    }
    Collection<Long> before = replicasPerRack(cluster, move.from());
    Collection<Long> after = replicasPerRack(cluster, move.to());
    return after.size() < before.size() || Collections.max(after) > Collections.max(before);
  }

  private static Collection<Long> replicasPerRack(ClusterLoad cluster, List<Integer> replicas) {
    return replicas.stream()
        .map(id -> Objects.requireNonNull(cluster.brokers().get(id)))
        .collect(Collectors.groupingBy(ClusterModel::rackOf, Collectors.counting()))
        .values();
  }

  private PlanException noRoom(Item item, String candidate) {
    return new PlanException(
        "No %s can take a replica of %s (%s): each has one, is cordoned, or would be more than %d%% full. Add a broker or free some space."
            .formatted(
                candidate,
                item.id,
                bytes(item.original.bytes()),
                Math.round(100 * limits.maxDiskUse())));
  }

  /** Moves replicas that share a rack to racks that have none. */
  private void spreadOverRacks(Item item) {
    while (!item.original.pinned()) {
      Host source =
          item.hosts.stream()
              .filter(host -> item.replicasInRack(host) > 1)
              .max(byLoad(item))
              .orElse(null);
      if (source == null) {
        return;
      }
      Host target =
          model.open.stream()
              .filter(host -> item.replicasInRack(host) == 0 && item.fits(host))
              .min(byLoad(item))
              .orElse(null);
      if (target == null) {
        return;
      }
      item.move(source, target);
    }
  }

  private Optional<Host> bestTarget(Item item) {
    return model.open.stream()
        .filter(item::fits)
        .min(
            Comparator.comparingInt(item::replicasInRack)
                .thenComparing(byLoad(item))
                .thenComparingInt(host -> item.topicReplicas[host.index]));
  }

  /** Orders hosts by their excess in the dimensions in which this partition is heavy. */
  private static Comparator<Host> byLoad(Item item) {
    return Comparator.comparingDouble(host -> ReplicaBalancer.dot(host.excess, item.weight));
  }

  /** Reorders the replicas of all partitions, or of those that move, and returns the plan. */
  private List<Move> balanceLeaders(boolean all) {
    PreferredLeaderBalancer counts = new PreferredLeaderBalancer(model.hosts.keySet());
    LeaderTrafficBalancer traffic = new LeaderTrafficBalancer(model.hosts.keySet());
    List<Move> moves = new ArrayList<>();
    for (Item item : model.items) {
      Move move = new Move(item.id, item.original.replicas(), item.replicas());
      if (model.hosts.containsKey(move.to().get(0))) {
        boolean mayReorder = !item.original.pinned() && (all || !move.to().equals(move.from()));
        counts.add(move.to(), mayReorder);
        traffic.add(move.to(), item.weight[TRAFFIC], mayReorder);
        moves.add(move);
      }
    }
    counts.balance();
    traffic.balance();
    return moves.stream()
        .filter(move -> !move.adding().isEmpty() || !move.to().get(0).equals(move.from().get(0)))
        .map(move -> new Move(move.partition(), move.from(), List.copyOf(move.to())))
        .toList();
  }
}
