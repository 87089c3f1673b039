package io.castellan.server.balance.core;

import io.castellan.server.kafkaclient.PartitionId;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.function.ToLongFunction;
import org.jspecify.annotations.Nullable;

/**
 * The assignment while it is being planned, with the rules that every move obeys.
 *
 * <p>Loads are vectors of {@link #DISK}, {@link #TRAFFIC} and {@link #REPLICAS}, each in units of
 * the mean broker's load.
 */
final class ClusterModel {
  static final int DISK = 0;
  static final int TRAFFIC = 1;
  static final int REPLICAS = 2;
  static final int DIMENSIONS = 3;
  static final double ROUNDING = 1e-9;

  /** How far a broker may be from its share and still count as balanced. */
  private static final double[] TOLERANCE = {0.05, 0.1, 0.1};

  /** Differences that are too small to matter, in bytes, bytes per second and replicas. */
  private static final double[] NOISE = {256 << 10, 100 << 10, 0};

  /**
   * A replica below this fraction of the mean replica weighs nothing. Otherwise a broker with one
   * huge partition would shed all its tiny ones, for no gain.
   */
  private static final double NEGLIGIBLE = 0.02;

  /** The fraction of an earlier goal's tolerance that a later one may use up. */
  private static final double SLACK = 0.8;

  /** A live broker that keeps its replicas. */
  static final class Host {
    final ClusterLoad.Broker broker;
    final int id;
    final int index;
    final int rack;
    final List<Item> items = new ArrayList<>();

    /** The load minus the share that it should have. */
    final double[] excess = new double[DIMENSIONS];

    /** Its share, in units of the mean. */
    double share = 1;

    final List<PlannedDisk> disks = new ArrayList<>();

    /** The index in {@link #items} at which the next search starts. */
    int cursor;

    Host(ClusterLoad.Broker broker, int index, int rack, double maxDiskUse) {
      this.broker = broker;
      this.id = broker.id();
      this.index = index;
      this.rack = rack;
      broker.disks().forEach(disk -> disks.add(new PlannedDisk(disk, maxDiskUse)));
    }

    /** Returns the excess as a fraction of the share, by which unequal hosts are compared. */
    double overload(int dimension) {
      return excess[dimension] / share;
    }

    boolean hasSizes() {
      return broker.disks().stream().allMatch(Disk::hasSize);
    }

    /** Returns whether one of its disks can take this much. */
    boolean hasRoom(long bytes) {
      for (int i = 0; i < disks.size(); i++) {
        if (disks.get(i).hasRoom(bytes)) {
          return broker.open();
        }
      }
      return false;
    }
  }

  /** A partition, and where the plan has its replicas so far. */
  static final class Item {
    final PartitionId id;
    final ClusterLoad.Partition original;
    final List<Host> origins;
    final List<Host> hosts = new ArrayList<>(3);
    final double[] weight = new double[DIMENSIONS];

    final TopicSpread topic;

    /** The disk on each of the {@link #hosts}, or null for a replica that has no online log. */
    private final List<@Nullable PlannedDisk> disks = new ArrayList<>(3);

    Item(PartitionId id, ClusterLoad.Partition original, List<Host> origins, TopicSpread topic) {
      this.id = id;
      this.original = original;
      this.origins = origins;
      this.topic = topic;
    }

    /** Returns how many of its replicas take part in balancing. */
    int openReplicas() {
      int count = original.replicas().size();
      for (int i = 0; i < origins.size(); i++) {
        count -= origins.get(i).broker.open() ? 0 : 1;
      }
      return count;
    }

    @Nullable PlannedDisk disk(Host host) {
      return disks.get(hosts.indexOf(host));
    }

    /** Returns the disk on which a host has the partition before the plan, if it has. */
    @Nullable PlannedDisk home(Host host) {
      Disk disk = origins.contains(host) ? host.broker.diskOf(original) : null;
      return disk == null
          ? null
          : host.disks.get(host.disks.size() == 1 ? 0 : host.broker.disks().indexOf(disk));
    }

    boolean sharesRack() {
      for (Host host : hosts) {
        if (replicasInRack(host) > 1) {
          return true;
        }
      }
      return false;
    }

    int replicasInRack(Host host) {
      int count = 0;
      for (int i = 0; i < hosts.size(); i++) {
        count += hosts.get(i).rack == host.rack ? 1 : 0;
      }
      return count;
    }

    boolean fits(Host target) {
      if (hosts.contains(target)) {
        return false;
      }
      PlannedDisk home = home(target);
      return home == null ? target.hasRoom(original.bytes()) : fits(target, home);
    }

    boolean fits(Host host, PlannedDisk disk) {
      return disk == home(host)
          ? disk.bytes + original.bytes() <= disk.budgetBytes
          : disk.hasRoom(original.bytes());
    }

    /** Returns whether a host that could take it alone can take it together with others. */
    boolean fitsWith(List<Item> others, Host target) {
      long bytes = original.bytes();
      for (Item other : others) {
        bytes += other.original.bytes();
      }
      return others.isEmpty() || target.hasRoom(bytes);
    }

    /** Counts the partitions of its own topic. */
    int siblingsIn(List<Item> others) {
      int count = 0;
      for (Item other : others) {
        count += other.topic == topic ? 1 : 0;
      }
      return count;
    }

    boolean canMove(Host source, Host target) {
      return canEvict(source, target) && mayLeave(source);
    }

    /** Returns whether it could move, however empty that leaves its disk. */
    boolean canEvict(Host source, Host target) {
      return !original.pinned()
          && (source.rack == target.rack || replicasInRack(target) < replicasInRack(source))
          && fits(target);
    }

    /** A plan cannot refill a disk that was full, so it must not take too much from it. */
    boolean mayLeave(Host source) {
      PlannedDisk disk = source.disks.size() > 1 ? disk(source) : null;
      return disk == null || disk != home(source) || disk.canSpare(original.bytes());
    }

    void move(Host source, Host target) {
      remove(source);
      add(target);
    }

    void add(Host host) {
      add(host, origins.contains(host) ? home(host) : emptiestDisk(host));
    }

    private void add(Host host, @Nullable PlannedDisk disk) {
      hosts.add(host);
      disks.add(disk);
      host.items.add(this);
      account(host, 1);
    }

    void remove(Host host) {
      account(host, -1);
      disks.remove(hosts.indexOf(host));
      hosts.remove(host);
      host.items.remove(this);
    }

    /** Returns an action that puts the replicas back where they are now. */
    Runnable checkpoint() {
      List<Host> oldHosts = List.copyOf(hosts);
      List<@Nullable PlannedDisk> oldDisks = new ArrayList<>(disks);
      return () -> {
        if (!hosts.equals(oldHosts) || !disks.equals(oldDisks)) {
          List.copyOf(hosts).forEach(this::remove);
          for (int i = 0; i < oldHosts.size(); i++) {
            add(oldHosts.get(i), oldDisks.get(i));
          }
        }
      };
    }

    void relocate(Host host, PlannedDisk target) {
      occupy(host, -1);
      disks.set(hosts.indexOf(host), target);
      occupy(host, 1);
    }

    /** Tiny replicas go by count, or all would grow on the same disk. */
    private PlannedDisk emptiestDisk(Host host) {
      return host.disks.size() == 1
          ? host.disks.get(0)
          : host.disks.stream()
              .filter(disk -> disk.hasRoom(original.bytes()))
              .min(
                  Comparator.comparingDouble(disk ->
                      (weight[DISK] == 0 ? disk.replicas + 1 : disk.bytes + original.bytes())
                          / disk.capacity()))
              .orElseThrow();
    }

    private void account(Host host, int sign) {
      topic.replicas[host.index] += sign;
      for (int d = 0; d < DIMENSIONS; d++) {
        host.excess[d] += sign * weight[d];
      }
      occupy(host, sign);
    }

    private void occupy(Host host, int sign) {
      PlannedDisk disk = disk(host);
      if (disk != null) {
        disk.bytes += sign * original.bytes();
        disk.replicas += sign;
        disk.roomBytes -= disk == home(host) ? 0 : sign * original.bytes();
      }
    }

    boolean changesHosts() {
      return !original.pinned()
          && (hosts.size() != original.replicas().size() || !origins.containsAll(hosts));
    }

    /** Returns the {@link Move#directories}. */
    Map<Integer, String> directories() {
      Map<Integer, String> directories = new TreeMap<>();
      for (Host host : hosts) {
        PlannedDisk disk = host.disks.size() > 1 ? disk(host) : null;
        if (disk != null && disk != home(host)) {
          List<String> paths = disk.disk.openPaths();
          directories.put(host.id, paths.get(id.partition() % paths.size()));
        }
      }
      return directories.isEmpty() ? Map.of() : directories;
    }

    /** Returns the planned replicas. A new one takes the position of one that leaves. */
    List<Integer> replicas() {
      if (!changesHosts()) {
        return new ArrayList<>(original.replicas());
      }
      List<Integer> added = new ArrayList<>();
      List<Integer> kept = new ArrayList<>();
      hosts.forEach(host -> (origins.contains(host) ? kept : added).add(host.id));
      List<Integer> replicas = new ArrayList<>(hosts.size());
      for (Integer id : original.replicas()) {
        if (kept.contains(id)) {
          replicas.add(id);
        } else if (!added.isEmpty()) {
          replicas.add(added.removeFirst());
        }
      }
      replicas.addAll(added);
      return replicas;
    }
  }

  final Map<Integer, Host> hosts = new LinkedHashMap<>();

  /** The hosts that take part in balancing. */
  final List<Host> open;

  final List<Item> items = new ArrayList<>();
  final Map<String, TopicSpread> topics = new LinkedHashMap<>();
  private final double[] tolerance = new double[DIMENSIONS];

  /** Creates the model. Replicas on brokers that are down or drained are on no host. */
  ClusterModel(ClusterLoad cluster, Set<Integer> drained, double maxDiskUse) {
    Map<String, Integer> racks = new HashMap<>();

    for (ClusterLoad.Broker broker : cluster.brokers().values()) {
      if (!drained.contains(broker.id())) {
        Host host =
            new Host(
                broker,
                hosts.size(),
                racks.computeIfAbsent(rackOf(broker), name -> hosts.size()),
                maxDiskUse);
        hosts.put(host.id, host);
      }
    }
    open = hosts.values().stream().filter(host -> host.broker.open()).toList();
    // The AMQP server spreads a drained broker's other logs itself.
    long following =
        cluster.brokers().values().stream()
            .filter(broker -> drained.contains(broker.id()))
            .mapToLong(ClusterLoad.Broker::otherBytes)
            .sum();
    cluster.partitions().forEach(this::addItem);

    double meanBytes = weigh(DISK, ClusterLoad.Partition::bytes, ClusterLoad.Broker::otherBytes);
    weigh(TRAFFIC, ClusterLoad.Partition::bytesPerSecond, broker -> 0);
    weigh(REPLICAS, partition -> 1, broker -> 0);
    items.forEach(item -> item.origins.forEach(item::add));
    for (Host host : hosts.values()) {
      long openDisks = host.broker.disks().stream().filter(Disk::isOpen).count();
      long reserved = following / Math.max(1, open.size() * openDisks);
      host.disks.forEach(disk -> disk.roomBytes = disk.budgetBytes - disk.bytes - reserved);
    }
    if (meanBytes == 0) {
      tolerance[REPLICAS] = 0; // Moves cost nothing.
    } else if (!open.isEmpty()) {
      FairShares.divide(open, items, meanBytes);
    }
    for (Host host : open) {
      for (int d = 0; d < DIMENSIONS; d++) {
        host.excess[d] -= Double.isFinite(tolerance[d]) ? host.share : 0;
      }
    }
    double shares = open.stream().mapToDouble(host -> host.share).sum();
    items.forEach(item -> item.topic.perShare += item.openReplicas());
    topics.values().forEach(topic -> topic.perShare /= shares);
  }

  private void addItem(PartitionId id, ClusterLoad.Partition partition) {
    List<Host> origins = new ArrayList<>(partition.replicas().size());
    for (Integer broker : partition.replicas()) {
      Host host = hosts.get(broker);
      if (host != null) {
        origins.add(host);
      }
    }
    TopicSpread topic = topics.computeIfAbsent(id.topic(), name -> new TopicSpread(hosts.size()));
    Item item = new Item(id, partition, origins, topic);
    items.add(item);
    topic.items.add(item);
  }

  /** A broker without a rack counts as a rack of its own. */
  static String rackOf(ClusterLoad.Broker broker) {
    return broker.rack() == null ? "broker " + broker.id() : "rack " + broker.rack();
  }

  /** Returns the excess, or the deficit, up to which a host counts as balanced. */
  double tolerance(Host host, int dimension) {
    return tolerance[dimension] * host.share;
  }

  /** Sets one dimension's weights, and returns its unit, or 0 if the load is too small to count. */
  private double weigh(
      int d, ToLongFunction<ClusterLoad.Partition> load, ToLongFunction<ClusterLoad.Broker> fixed) {
    double floor =
        NEGLIGIBLE
            * items.stream().mapToLong(item -> load.applyAsLong(item.original)).average().orElse(0);
    double total = open.stream().mapToDouble(host -> (double) fixed.applyAsLong(host.broker)).sum();
    for (Item item : items) {
      double value = (double) load.applyAsLong(item.original);
      item.weight[d] = value < floor ? 0 : value;
      total += item.weight[d] * item.openReplicas();
    }
    double mean = total / Math.max(1, open.size());
    boolean counts = mean > NOISE[d];
    double scale = counts ? 1 / mean : 0;
    items.forEach(item -> item.weight[d] *= scale);
    open.forEach(host -> host.excess[d] = fixed.applyAsLong(host.broker) * scale);
    tolerance[d] = counts ? Math.max(TOLERANCE[d], NOISE[d] / mean) : Double.POSITIVE_INFINITY;
    return counts ? mean : 0;
  }

  /** Returns how far a change would take a host beyond what a later goal may, or 0. */
  double harm(Host host, int d, double change) {
    double allowed = Math.max(Math.abs(host.excess[d]), SLACK * tolerance(host, d));
    double beyond = Math.abs(host.excess[d] + change) - allowed;
    return beyond > ROUNDING ? beyond : 0;
  }

  /** Returns twice the load whose move leaves two hosts equally loaded for their shares. */
  static double gap(Host source, Host target, int d) {
    return 2
        * (source.excess[d] * target.share - target.excess[d] * source.share)
        / (source.share + target.share);
  }
}
