package io.castellan.server.console.brokers;

import io.castellan.kafka.protocol.message.Metadata;
import io.castellan.server.console.client.PartitionId;
import io.castellan.server.console.common.ConsoleException;
import io.castellan.server.console.common.NumberAndTimeFormatter;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.TreeMap;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/**
 * Proposes partition reassignments. The result depends only on the arguments, so a plan that was
 * shown to a user can be computed again when the user executes it.
 *
 * <p>The planner balances the numbers of replicas and of preferred leaders, and ignores sizes. It
 * spreads each partition's replicas over as many racks as possible. A broker without a rack counts
 * as a rack of its own.
 */
final class ReassignmentPlanner {
  /**
   * The maximum number of candidate replicas examined when choosing the next replica to move.
   * Without a limit, planning takes quadratic time.
   */
  private static final int MAX_CANDIDATES = 256;

  /** A broker that may receive replicas. */
  record Broker(int id, @Nullable String rack) {}

  /** A change of a partition's replicas. The first replica of a list is the preferred leader. */
  record Move(PartitionId partition, List<Integer> from, List<Integer> to) {
    /** Returns the brokers that this reassignment adds to the partition's replica list. */
    List<Integer> adding() {
      return to.stream().filter(broker -> !from.contains(broker)).toList();
    }
  }

  /** A broker and the replicas that the reassignment plan currently places on it. */
  private static final class BrokerState {
    final int id;
    final int index;
    final String rack;
    final List<PartitionState> replicas = new ArrayList<>();

    /**
     * The brokers that could not take any of this broker's replicas in the current balancing pass.
     */
    final Set<BrokerState> blockedTargets = new HashSet<>();

    /** The index in {@code replicas} at which the next search for a movable replica starts. */
    int cursor;

    BrokerState(Broker broker, int index) {
      this.id = broker.id();
      this.index = index;
      this.rack = broker.rack() == null ? "broker " + id : "rack " + broker.rack();
    }

    int load() {
      return replicas.size();
    }
  }

  /**
   * A partition with its original replicas and the replicas that the reassignment plan currently
   * gives it.
   */
  private static final class PartitionState {
    final PartitionId id;
    final List<Integer> original;
    final List<Integer> replicas;

    /**
     * The number of this topic's replicas on each broker, indexed by broker. All partitions of the
     * topic share the array.
     */
    final int[] topicLoad;

    PartitionState(PartitionId id, List<Integer> original, int[] topicLoad) {
      this.id = id;
      this.original = original;
      this.replicas = new ArrayList<>(original);
      this.topicLoad = topicLoad;
    }

    boolean isChanged() {
      return !replicas.equals(original);
    }
  }

  private final Map<Integer, BrokerState> brokers = new TreeMap<>();
  private final List<PartitionState> partitions = new ArrayList<>();

  private ReassignmentPlanner(List<Broker> targets, Map<PartitionId, List<Integer>> assignment) {
    targets.forEach(broker -> brokers.put(broker.id(), new BrokerState(broker, brokers.size())));
    Map<String, int[]> topicLoads = new HashMap<>();
    new TreeMap<>(assignment)
        .forEach(
            (id, replicas) -> {
              int[] topicLoad =
                  topicLoads.computeIfAbsent(id.topic(), topic -> new int[brokers.size()]);
              PartitionState partition = new PartitionState(id, replicas, topicLoad);
              partitions.add(partition);
              for (BrokerState broker : brokersOf(partition)) {
                broker.replicas.add(partition);
                topicLoad[broker.index]++;
              }
            });
  }

  /** Returns the moves that spread replicas and preferred leaders evenly over the brokers. */
  static List<Move> balance(List<Broker> brokers, Map<PartitionId, List<Integer>> assignment) {
    ReassignmentPlanner planner = new ReassignmentPlanner(brokers, assignment);
    planner.partitions.forEach(planner::replaceDrainedReplicas);
    planner.partitions.forEach(planner::spreadOverRacks);
    planner.balanceReplicas();
    return planner.balanceLeaders(partition -> true);
  }

  /**
   * Returns the reassignments that move all replicas off the brokers that are not in {@code
   * remaining}. No other replica moves.
   *
   * @throws ConsoleException if a partition has more replicas than there are remaining brokers
   */
  static List<Move> drain(List<Broker> remaining, Map<PartitionId, List<Integer>> assignment) {
    ReassignmentPlanner planner = new ReassignmentPlanner(remaining, assignment);
    planner.partitions.forEach(planner::replaceDrainedReplicas);
    return planner.balanceLeaders(PartitionState::isChanged);
  }

  /**
   * Returns the reassignments that give some partitions a number of replicas. They only add or only
   * remove replicas, so no data is copied that need not be.
   *
   * @param live the brokers that run; at least {@code factor}
   * @param selected the partitions to change, with their current leaders and ISRs
   */
  static List<Move> resize(
      List<Broker> live,
      Map<PartitionId, List<Integer>> assignment,
      Map<PartitionId, Metadata.Response.Partition> selected,
      int factor) {
    ReassignmentPlanner planner = new ReassignmentPlanner(live, assignment);
    for (PartitionState partition : planner.partitions) {
      Metadata.Response.Partition state = selected.get(partition.id);
      while (state != null && partition.replicas.size() < factor) {
        planner.addReplica(partition);
      }
      while (state != null && partition.replicas.size() > factor) {
        planner.removeReplica(partition, state);
      }
    }
    return planner.moves();
  }

  /** The topic's own load counts first, so that its traffic does not go to one empty broker. */
  private void addReplica(PartitionState partition) {
    BrokerState target =
        brokers.values().stream()
            .filter(broker -> !partition.replicas.contains(broker.id))
            .min(
                Comparator.<BrokerState>comparingInt(
                        broker -> replicasInRack(partition, broker.rack))
                    .thenComparingInt(broker -> partition.topicLoad[broker.index])
                    .thenComparingInt(BrokerState::load))
            .orElseThrow();
    partition.replicas.add(target.id);
    target.replicas.add(partition);
    partition.topicLoad[target.index]++;
  }

  /** Keeps the leader, and removes a replica that is down or out of sync before any other. */
  private void removeReplica(PartitionState partition, Metadata.Response.Partition state) {
    for (Integer id : partition.replicas) {
      if (!brokers.containsKey(id)) {
        partition.replicas.remove(id);
        return;
      }
    }
    BrokerState source =
        brokersOf(partition).stream()
            .filter(broker -> broker.id != state.leaderId())
            .max(
                Comparator.<BrokerState, Boolean>comparing(
                        broker -> !state.isrNodes().contains(broker.id))
                    .thenComparingInt(broker -> replicasInRack(partition, broker.rack))
                    .thenComparing(broker -> broker.id != partition.original.get(0))
                    .thenComparingInt(broker -> partition.topicLoad[broker.index])
                    .thenComparingInt(BrokerState::load))
            .orElseThrow();
    partition.replicas.remove(Integer.valueOf(source.id));
    source.replicas.remove(partition);
    partition.topicLoad[source.index]--;
  }

  private void replaceDrainedReplicas(PartitionState partition) {
    for (int replica : partition.original) {
      if (!brokers.containsKey(replica)) {
        BrokerState target = bestNewBroker(partition);
        if (target == null) {
          throw ConsoleException.conflict(
              "Topic %s has replication factor %d, but the drain would leave %s. Add a broker first."
                  .formatted(
                      partition.id.topic(),
                      partition.original.size(),
                      NumberAndTimeFormatter.count(brokers.size(), "broker")));
        }
        move(partition, replica, target);
      }
    }
  }

  /**
   * Moves replicas of a partition that share a rack to racks that have no replica of that
   * partition.
   */
  private void spreadOverRacks(PartitionState partition) {
    while (true) {
      BrokerState source =
          brokersOf(partition).stream()
              .filter(broker -> replicasInRack(partition, broker.rack) > 1)
              .max(Comparator.comparingInt(BrokerState::load))
              .orElse(null);
      BrokerState target = source == null ? null : bestNewBroker(partition);
      if (source == null || target == null || replicasInRack(partition, target.rack) > 0) {
        return;
      }
      move(partition, source.id, target);
    }
  }

  /**
   * Chooses a broker for a new replica of the partition. It prefers the rack with the fewest
   * replicas of the partition, and then the least loaded broker.
   */
  private @Nullable BrokerState bestNewBroker(PartitionState partition) {
    return brokers.values().stream()
        .filter(broker -> !partition.replicas.contains(broker.id))
        .min(
            Comparator.<BrokerState>comparingInt(broker -> replicasInRack(partition, broker.rack))
                .thenComparingInt(BrokerState::load)
                .thenComparingInt(broker -> partition.topicLoad[broker.index]))
        .orElse(null);
  }

  /**
   * Moves replicas to less loaded brokers until no move helps. The loop terminates because each
   * move lowers the sum of the squared broker loads.
   */
  private void balanceReplicas() {
    boolean moved;
    do {
      brokers.values().forEach(broker -> broker.blockedTargets.clear());
      moved = false;
      while (moveOneReplica()) {
        moved = true;
      }
    } while (moved);
  }

  private boolean moveOneReplica() {
    List<BrokerState> byLoad = new ArrayList<>(brokers.values());
    byLoad.sort(Comparator.comparingInt(BrokerState::load));
    for (int i = byLoad.size() - 1; i > 0; i--) {
      BrokerState source = byLoad.get(i);
      for (BrokerState target : byLoad) {
        if (source.load() - target.load() < 2) {
          break;
        }
        PartitionState partition =
            source.blockedTargets.contains(target) ? null : bestToMove(source, target);
        if (partition != null) {
          move(partition, source.id, target);
          return true;
        }
        source.blockedTargets.add(target);
      }
    }
    return false;
  }

  /**
   * Chooses a partition whose replica can move from the source broker to the target broker, or
   * returns null if there is none. Prefers topics that have more replicas on the source than on the
   * target.
   */
  private @Nullable PartitionState bestToMove(BrokerState source, BrokerState target) {
    PartitionState best = null;
    int bestSkew = Integer.MIN_VALUE;
    for (int i = 0; i < source.load() && (best == null || i < MAX_CANDIDATES); i++) {
      source.cursor = (source.cursor + 1) % source.load();
      PartitionState partition = source.replicas.get(source.cursor);
      int skew = partition.topicLoad[source.index] - partition.topicLoad[target.index];
      if (skew > bestSkew && canMove(partition, source, target)) {
        best = partition;
        bestSkew = skew;
      }
    }
    return best;
  }

  private boolean canMove(PartitionState partition, BrokerState source, BrokerState target) {
    return !partition.replicas.contains(target.id)
        && (source.rack.equals(target.rack)
            || replicasInRack(partition, target.rack) < replicasInRack(partition, source.rack));
  }

  private void move(PartitionState partition, int sourceId, BrokerState target) {
    partition.replicas.set(partition.replicas.indexOf(sourceId), target.id);
    target.replicas.add(partition);
    partition.topicLoad[target.index]++;
    BrokerState source = brokers.get(sourceId);
    if (source != null) {
      source.replicas.remove(partition);
      partition.topicLoad[source.index]--;
    }
  }

  private int replicasInRack(PartitionState partition, String rack) {
    int count = 0;
    for (Integer replica : partition.replicas) {
      BrokerState broker = brokers.get(replica);
      if (broker != null && broker.rack.equals(rack)) {
        count++;
      }
    }
    return count;
  }

  /** Returns the brokers of a partition, without those that are being drained. */
  private List<BrokerState> brokersOf(PartitionState partition) {
    return partition.replicas.stream().map(brokers::get).filter(Objects::nonNull).toList();
  }

  /**
   * Balances the preferred leaders by reordering the replica lists of the selected partitions, and
   * returns all planned reassignments.
   */
  private List<Move> balanceLeaders(Predicate<PartitionState> mayReorder) {
    PreferredLeaderBalancer leaders = new PreferredLeaderBalancer(brokers.keySet());
    partitions.forEach(partition -> leaders.add(partition.replicas, mayReorder.test(partition)));
    leaders.balance();
    return moves();
  }

  private List<Move> moves() {
    return partitions.stream()
        .filter(PartitionState::isChanged)
        .map(changed -> new Move(changed.id, changed.original, List.copyOf(changed.replicas)))
        .toList();
  }
}
