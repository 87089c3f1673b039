package io.castellan.server.balance.core;

import io.castellan.server.kafkaclient.PartitionId;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.Iterator;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.TreeMap;
import java.util.function.ToLongFunction;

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

  /** How far a broker may be from its share and still count as balanced. */
  private static final double[] TOLERANCE = {0.05, 0.1, 0.1};

  /** Differences that are too small to matter, in bytes, bytes per second and replicas. */
  private static final double[] NOISE = {256 << 10, 100 << 10, 0};

  /**
   * A replica below this fraction of the mean replica weighs nothing. Otherwise a broker with one
   * huge partition would shed all its tiny ones, for no gain.
   */
  private static final double NEGLIGIBLE = 0.02;

  /** A small disk's share is this fraction of its limit, so that the limit is out of tolerance. */
  private static final double BELOW_LIMIT = 0.93;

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

    /** What it may still receive. Leaving replicas free nothing, so moves can run in any order. */
    long roomBytes;

    /** The index in {@link #items} at which the next search starts. */
    int cursor;

    Host(ClusterLoad.Broker broker, int index, int rack) {
      this.broker = broker;
      this.id = broker.id();
      this.index = index;
      this.rack = rack;
    }
  }

  /** A partition, and where the plan has its replicas so far. */
  static final class Item {
    final PartitionId id;
    final ClusterLoad.Partition original;
    final List<Host> origins;
    final List<Host> hosts = new ArrayList<>(3);
    final double[] weight = new double[DIMENSIONS];

    /** The topic's replicas on each host, by its index. The topic's partitions share the array. */
    final int[] topicReplicas;

    Item(PartitionId id, ClusterLoad.Partition original, List<Host> origins, int[] topicReplicas) {
      this.id = id;
      this.original = original;
      this.origins = origins;
      this.topicReplicas = topicReplicas;
    }

    int replicasInRack(Host host) {
      int count = 0;
      for (int i = 0; i < hosts.size(); i++) {
        count += hosts.get(i).rack == host.rack ? 1 : 0;
      }
      return count;
    }

    boolean fits(Host target) {
      return !hosts.contains(target)
          && ((target.broker.open() && original.bytes() <= target.roomBytes)
              || origins.contains(target));
    }

    boolean canMove(Host source, Host target) {
      return !original.pinned()
          && fits(target)
          && (source.rack == target.rack || replicasInRack(target) < replicasInRack(source));
    }

    void move(Host source, Host target) {
      remove(source);
      add(target);
    }

    void add(Host host) {
      hosts.add(host);
      host.items.add(this);
      account(host, 1);
    }

    void remove(Host host) {
      hosts.remove(host);
      host.items.remove(this);
      account(host, -1);
    }

    private void account(Host host, int sign) {
      topicReplicas[host.index] += sign;
      for (int d = 0; d < DIMENSIONS; d++) {
        host.excess[d] += sign * weight[d];
      }
      if (!origins.contains(host)) {
        host.roomBytes -= sign * original.bytes();
      }
    }

    /** Returns the planned replicas. A new one takes the position of one that leaves. */
    List<Integer> replicas() {
      Iterator<Host> added = hosts.stream().filter(host -> !origins.contains(host)).iterator();
      List<Integer> replicas = new ArrayList<>(hosts.size());
      for (int id : original.replicas()) {
        if (original.pinned() || hosts.stream().anyMatch(host -> host.id == id)) {
          replicas.add(id);
        } else if (added.hasNext()) {
          replicas.add(added.next().id);
        }
      }
      added.forEachRemaining(host -> replicas.add(host.id));
      return replicas;
    }
  }

  final Map<Integer, Host> hosts = new TreeMap<>();

  /** The hosts that take part in balancing. */
  final List<Host> open;

  final List<Item> items = new ArrayList<>();
  private final double[] tolerance = new double[DIMENSIONS];

  /** Creates the model. Replicas on brokers that are down or drained are on no host. */
  ClusterModel(ClusterLoad cluster, Set<Integer> drained, double maxDiskUse) {
    Map<String, Integer> racks = new HashMap<>();
    Map<Integer, ClusterLoad.Share> shares = cluster.shares();
    for (ClusterLoad.Broker broker : cluster.brokers().values()) {
      if (!drained.contains(broker.id())) {
        Host host =
            new Host(
                broker, hosts.size(), racks.computeIfAbsent(rackOf(broker), name -> hosts.size()));
        host.roomBytes =
            (long) (maxDiskUse * broker.capacityBytes())
                - Objects.requireNonNull(shares.get(host.id)).bytes();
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
    for (Host host : open) {
      host.roomBytes -= following / open.size();
    }
    Map<String, int[]> topics = new HashMap<>();
    cluster
        .partitions()
        .forEach(
            (id, partition) ->
                items.add(
                    new Item(
                        id,
                        partition,
                        partition.replicas().stream()
                            .map(hosts::get)
                            .filter(Objects::nonNull)
                            .toList(),
                        topics.computeIfAbsent(id.topic(), topic -> new int[hosts.size()]))));

    double meanBytes = weigh(DISK, ClusterLoad.Partition::bytes, ClusterLoad.Broker::otherBytes);
    weigh(TRAFFIC, ClusterLoad.Partition::bytesPerSecond, broker -> 0);
    weigh(REPLICAS, partition -> 1, broker -> 0);
    if (meanBytes == 0) {
      tolerance[REPLICAS] = 0; // Moves cost nothing.
    } else {
      divideShares(BELOW_LIMIT * maxDiskUse / meanBytes);
    }
    for (Host host : open) {
      for (int d = 0; d < DIMENSIONS; d++) {
        host.excess[d] -= Double.isFinite(tolerance[d]) ? host.share : 0;
      }
    }
    items.forEach(item -> item.origins.forEach(item::add));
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
      long closed = item.origins.stream().filter(host -> !host.broker.open()).count();
      total += item.weight[d] * (item.original.replicas().size() - closed);
    }
    double mean = total / Math.max(1, open.size());
    boolean counts = mean > NOISE[d];
    double scale = counts ? 1 / mean : 0;
    items.forEach(item -> item.weight[d] *= scale);
    open.forEach(host -> host.excess[d] = fixed.applyAsLong(host.broker) * scale);
    tolerance[d] = counts ? Math.max(TOLERANCE[d], NOISE[d] / mean) : Double.POSITIVE_INFINITY;
    return counts ? mean : 0;
  }

  /** Gives equal shares, except that what a small disk cannot hold goes to the others. */
  private void divideShares(double sharePerByte) {
    List<Host> bySize = new ArrayList<>(open);
    bySize.sort(Comparator.comparingLong(host -> host.broker.capacityBytes()));
    double left = open.size();
    for (int i = 0; i < bySize.size(); i++) {
      Host host = bySize.get(i);
      host.share =
          Math.min(
              left / (bySize.size() - i), sharePerByte * Math.max(1, host.broker.capacityBytes()));
      left -= host.share;
    }
  }
}
