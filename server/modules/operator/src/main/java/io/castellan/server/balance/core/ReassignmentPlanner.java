package io.castellan.server.balance.core;

import static io.castellan.server.balance.core.ClusterModel.DISK;
import static io.castellan.server.text.NumberAndTimeFormatter.bytes;
import static io.castellan.server.text.NumberAndTimeFormatter.count;

import io.castellan.server.balance.core.ClusterModel.Host;
import io.castellan.server.balance.core.ClusterModel.Item;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Collections;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.function.Predicate;
import java.util.stream.Collectors;

/**
 * Proposes partition reassignments. No plan weakens a partition's spread over racks or fills a disk
 * beyond the {@link PlanLimits}. One that would have to throws a {@link PlanException}.
 */
public final class ReassignmentPlanner {
  private static final int MAX_ROUNDS = 20;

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
    ReassignmentPlanner planner =
        new ReassignmentPlanner(cluster.sparingFailedDisks(drained), drained, limits);
    PlanTrimmer trimmer = new PlanTrimmer(planner.model);
    planner.replaceDrained();
    planner.model.items.forEach(planner::spreadOverRacks);
    planner.balanceReplicas(planner.model.open, false);
    trimmer.trim(() -> planner.balanceReplicas(planner.model.open, false));
    return planner.balanceLeaders(true);
  }

  /** Moves all replicas off some brokers, and no other replica. */
  public static List<Move> drain(ClusterLoad cluster, Set<Integer> drained, PlanLimits limits) {
    ReassignmentPlanner planner = new ReassignmentPlanner(cluster, drained, limits);
    planner.replaceDrained();
    planner.balanceReplicas(planner.model.open, true);
    return planner.balanceLeaders(false);
  }

  /** Brings some brokers to their share, and leaves the differences among the others. */
  public static List<Move> level(
      ClusterLoad cluster, Set<Integer> brokers, Set<Integer> drained, PlanLimits limits) {
    ReassignmentPlanner planner =
        new ReassignmentPlanner(cluster.sparingFailedDisks(drained), drained, limits);
    planner.replaceDrained();
    planner.balanceReplicas(
        planner.model.open.stream().filter(host -> brokers.contains(host.id)).toList(), false);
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
        moves.add(new Move(item.id, from, List.copyOf(to), item.directories()));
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
                    .thenComparingInt(host -> item.topic.replicas[host.index])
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
                    .thenComparingInt(host -> item.topic.replicas[host.index])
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
      item.add(bestTarget(item, item::fits).orElseThrow(() -> noRoom(item, "broker")));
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
        "No %s can take a replica of %s (%s): each has one, is cordoned, or its disk would be more than %d%% full. Add a broker, free some space, or raise --max-disk-use."
            .formatted(
                candidate,
                item.id,
                bytes(item.original.bytes()),
                Math.round(100 * limits.maxDiskUse())));
  }

  /** Moves replicas that share a rack to racks that have none. */
  private void spreadOverRacks(Item item) {
    while (!item.original.pinned() && item.sharesRack()) {
      Host source =
          item.hosts.stream()
              .filter(host -> item.replicasInRack(host) > 1)
              .max(byLoad(item))
              .orElseThrow();
      Host target =
          bestTarget(item, host -> item.replicasInRack(host) == 0 && item.fits(host)).orElse(null);
      if (target == null) {
        return;
      }
      item.move(source, target);
    }
  }

  /** Goes by racks, then by whether a host still lacks its share of the topic, and then by load. */
  private Optional<Host> bestTarget(Item item, Predicate<Host> allowed) {
    Host best = null;
    int bestRank = Integer.MAX_VALUE;
    double bestLoad = 0;
    for (int i = 0; i < model.open.size(); i++) {
      Host host = model.open.get(i);
      double load = load(item, host);
      if (bestRank == 0 && load >= bestLoad) {
        continue;
      }
      int rank = 2 * item.replicasInRack(host) + (item.topic.excess(host) < 0 ? 0 : 1);
      if ((rank < bestRank || (rank == bestRank && load < bestLoad)) && allowed.test(host)) {
        best = host;
        bestRank = rank;
        bestLoad = load;
      }
    }
    return Optional.ofNullable(best);
  }

  private static Comparator<Host> byLoad(Item item) {
    return Comparator.comparingDouble(host -> load(item, host));
  }

  /** Returns a host's overload in the dimensions in which a partition is heavy, with half of it. */
  private static double load(Item item, Host host) {
    return (ReplicaBalancer.dot(host.excess, item.weight)
            + ReplicaBalancer.dot(item.weight, item.weight) / 2)
        / host.share;
  }

  /** Repeats the goals until none finds a step, so that the next plan finds none either. */
  private void balanceReplicas(List<Host> hosts, boolean keepsOrigins) {
    ReplicaBalancer brokers = new ReplicaBalancer(model, keepsOrigins);
    TopicBalancer topics = new TopicBalancer(model, keepsOrigins);
    boolean moved = true;
    for (int round = 0; moved && round < MAX_ROUNDS; round++) {
      moved = brokers.balance(hosts);
      moved |= topics.balance(hosts);
      for (Host host : hosts) {
        moved |= new DiskBalancer(host).balance(keepsOrigins);
        for (PlannedDisk disk : host.disks) {
          while (!keepsOrigins && disk.isOverfull() && evict(host, disk)) {
            moved = true;
          }
        }
      }
    }
  }

  /** Gives another broker a replica from a full disk that its own broker cannot relieve. */
  private boolean evict(Host host, PlannedDisk disk) {
    long excess = disk.bytes - disk.budgetBytes;
    List<Item> candidates =
        host.items.stream()
            .filter(item -> item.disk(host) == disk && item.weight[DISK] > 0)
            .sorted(Comparator.comparingLong(item -> Math.abs(item.original.bytes() - excess)))
            .toList();
    for (Item item : candidates) {
      Optional<Host> target = bestTarget(item, other -> item.canEvict(host, other));
      if (target.isPresent()) {
        item.move(host, target.get());
        return true;
      }
    }
    return false;
  }

  /** Reorders the replicas of all partitions, or of those that move, and returns the plan. */
  private List<Move> balanceLeaders(boolean all) {
    LeaderModel leaders = new LeaderModel(model, item -> all || item.changesHosts());
    PreferredLeaderBalancer counts = new PreferredLeaderBalancer(leaders);
    do {
      counts.balance();
    } while (new LeaderTrafficBalancer(leaders).balance());
    List<Move> moves = new ArrayList<>();
    for (LeaderModel.Led led : leaders.partitions) {
      List<Integer> from = led.item.original.replicas();
      List<Integer> to = led.item.replicas();
      Collections.swap(to, 0, to.indexOf(led.leader.broker.id));
      Map<Integer, String> directories = led.item.directories();
      if (!to.equals(from) || !directories.isEmpty()) {
        moves.add(new Move(led.item.id, from, List.copyOf(to), directories));
      }
    }
    return moves;
  }
}
