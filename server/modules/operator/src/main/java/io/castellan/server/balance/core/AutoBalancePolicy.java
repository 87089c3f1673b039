package io.castellan.server.balance.core;

import static io.castellan.server.balance.core.ClusterModel.DISK;
import static io.castellan.server.balance.core.ClusterModel.REPLICAS;

import io.castellan.server.balance.core.ClusterModel.Host;
import io.castellan.server.kafkaclient.PartitionId;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.concurrent.TimeUnit;

/**
 * Decides when to balance without being asked. It cannot oscillate: a broker must be far from the
 * share that a plan brings it to, in two checks in a row, and a partition rests after it has moved.
 */
public final class AutoBalancePolicy {
  /** How long a partition that has moved stays where it is. */
  public static final long REST_MS = TimeUnit.HOURS.toMillis(1);

  private final Map<PartitionId, Long> movedAtMs = new HashMap<>();
  private Set<Integer> suspects = Set.of();

  /** Returns the brokers that need moves now, each with the reason. */
  public SortedMap<Integer, String> check(
      ClusterLoad cluster, Set<Integer> drained, PlanLimits limits) {
    SortedMap<Integer, String> reasons = new TreeMap<>();
    for (Host host :
        new ClusterModel(cluster.sparingFailedDisks(drained), drained, limits.maxDiskUse()).open) {
      Optional<PlannedDisk> full = host.disks.stream().filter(PlannedDisk::isOverfull).findFirst();
      if (full.isPresent()) {
        reasons.put(
            host.id,
            "%s is more than %d%% full"
                .formatted(name(host, full.get()), Math.round(100 * limits.maxDiskUse())));
      } else if (host.excess[DISK] < -host.share / 2) {
        reasons.put(host.id, "broker " + host.id + " has less than half of its share of the data");
      } else if (host.excess[REPLICAS] < -host.share / 2 && host.excess[DISK] <= 0) {
        reasons.put(
            host.id, "broker " + host.id + " has less than half of its share of the replicas");
      } else {
        new DiskBalancer(host)
            .underused()
            .ifPresent(disk ->
                reasons.put(
                    host.id, name(host, disk) + " has less than half of its share of the data"));
      }
    }
    // Brokers that are added together are filled together.
    boolean confirmed = suspects.containsAll(reasons.keySet());
    suspects = Set.copyOf(reasons.keySet());
    return confirmed ? reasons : new TreeMap<>();
  }

  /** Returns the moves for these brokers, without the partitions that rest. */
  public List<Move> plan(
      ClusterLoad cluster,
      Set<Integer> brokers,
      Set<Integer> drained,
      PlanLimits limits,
      long nowMs) {
    movedAtMs.values().removeIf(movedMs -> nowMs - movedMs >= REST_MS);
    return ReassignmentPlanner.level(cluster.pinning(movedAtMs.keySet()), brokers, drained, limits);
  }

  public void onMoved(Move move, long nowMs) {
    movedAtMs.put(move.partition(), nowMs);
  }

  private static String name(Host host, PlannedDisk disk) {
    return (host.disks.size() > 1 ? disk.disk.name() + " of " : "") + "broker " + host.id;
  }
}
