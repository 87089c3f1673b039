package io.castellan.server.balance.core;

import io.castellan.server.kafkaclient.PartitionId;
import java.util.ArrayList;
import java.util.Collection;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.function.ToLongFunction;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/** A cluster at one moment: the live brokers, and the partitions that Kafka's clients can move. */
public record ClusterLoad(
    SortedMap<Integer, Broker> brokers, SortedMap<PartitionId, Partition> partitions) {
  /** The size of a disk whose broker does not report it. */
  public static final long UNLIMITED = Long.MAX_VALUE;

  /**
   * A live broker.
   *
   * @param open whether it has a log directory that is neither offline nor cordoned
   * @param offlinePaths its log directories that have failed
   */
  public record Broker(
      int id, @Nullable String rack, boolean open, List<Disk> disks, List<String> offlinePaths) {
    /** Creates a broker with one disk, which has only logs and whose path is not known. */
    public Broker(int id, @Nullable String rack, boolean open, long otherBytes, long totalBytes) {
      this(
          id,
          rack,
          open,
          List.of(new Disk(List.of(""), List.of(""), totalBytes, 0, otherBytes, Disk.Sharing.NONE)),
          List.of());
    }

    long otherBytes() {
      return disks.stream().mapToLong(Disk::otherBytes).sum();
    }

    @Nullable Disk disk(String path) {
      for (Disk disk : disks) {
        if (disk.paths().contains(path)) {
          return disk;
        }
      }
      return null;
    }

    /** Returns the disk that has or is getting its replica, or null if it has no online log. */
    @Nullable Disk diskOf(Partition partition) {
      if (disks.size() == 1 && offlinePaths.isEmpty()) {
        return disks.get(0);
      }
      Location location = partition.locations.get(id);
      return location == null ? null : disk(location.target);
    }
  }

  /**
   * The log directory of a replica.
   *
   * @param target that of its future log (KIP-113), or else the current one
   */
  public record Location(String current, String target) {
    public boolean isMoving() {
      return !current.equals(target);
    }
  }

  /**
   * A partition.
   *
   * @param replicas during a reassignment, its target
   * @param leader a broker id, or -1
   * @param bytes the size of its largest replica, without remote segments
   * @param bytesPerSecond the rate at which it is written
   * @param pinned whether a plan must leave it where it is
   * @param locations by broker, for those that have several log directories
   */
  public record Partition(
      List<Integer> replicas,
      int leader,
      List<Integer> isr,
      long bytes,
      long bytesPerSecond,
      boolean pinned,
      Map<Integer, Location> locations) {
    public Partition(
        List<Integer> replicas,
        int leader,
        List<Integer> isr,
        long bytes,
        long bytesPerSecond,
        boolean pinned) {
      this(replicas, leader, isr, bytes, bytesPerSecond, pinned, Map.of());
    }

    /** Returns whether its preferred leader could lead, but does not. */
    public boolean isElectable() {
      return lacksPreferredLeader() && isr.contains(replicas.get(0));
    }

    public boolean lacksPreferredLeader() {
      return !pinned && leader != replicas.get(0);
    }
  }

  /** The load of one broker. Its leaders are the preferred ones. */
  public record Share(long bytes, long bytesPerSecond, int replicas, int leaders) {
    public static final Share NONE = new Share(0, 0, 0, 0);

    Share plus(Share other) {
      return new Share(
          bytes + other.bytes,
          bytesPerSecond + other.bytesPerSecond,
          replicas + other.replicas,
          leaders + other.leaders);
    }
  }

  public Partition partition(PartitionId id) {
    return Objects.requireNonNull(partitions.get(id));
  }

  @Nullable Disk diskOf(Partition partition, int brokerId) {
    Broker broker = brokers.get(brokerId);
    return broker == null ? null : broker.diskOf(partition);
  }

  /** Returns the moves between log directories that are in progress, one for each replica. */
  public List<Move> diskMoves() {
    List<Move> moves = new ArrayList<>();
    partitions.forEach((id, partition) ->
        partition.locations.forEach((broker, location) -> {
          if (location.isMoving() && partition.replicas.contains(broker)) {
            moves.add(
                new Move(
                    id, partition.replicas, partition.replicas, Map.of(broker, location.target)));
          }
        }));
    return moves;
  }

  /** Returns the load of each broker that is live or has replicas. */
  public SortedMap<Integer, Share> shares() {
    SortedMap<Integer, Share> shares = new TreeMap<>();
    brokers.forEach((id, broker) -> shares.put(id, new Share(broker.otherBytes(), 0, 0, 0)));
    for (Partition partition : partitions.values()) {
      for (int id : partition.replicas) {
        int leaders = id == partition.replicas.get(0) ? 1 : 0;
        shares.merge(
            id, new Share(partition.bytes, partition.bytesPerSecond, 1, leaders), Share::plus);
      }
    }
    return shares;
  }

  /** Returns the brokers that have replicas but are not live. */
  public List<Integer> downBrokers() {
    Set<Integer> ids = new HashSet<>();
    partitions.values().forEach(partition -> ids.addAll(partition.replicas));
    return ids.stream().filter(id -> !brokers.containsKey(id)).sorted().toList();
  }

  public long bytesToCopy(Collection<Move> moves) {
    return moves.stream()
        .mapToLong(move -> partition(move.partition()).bytes * move.copying().size())
        .sum();
  }

  /** Returns the cluster as it is once the moves are complete. */
  public ClusterLoad after(Collection<Move> moves) {
    SortedMap<PartitionId, Partition> moved = new TreeMap<>(partitions);
    for (Move move : moves) {
      Partition old = partition(move.partition());
      Map<Integer, Location> locations = new HashMap<>(old.locations);
      locations.keySet().retainAll(move.to());
      move.directories().forEach((id, path) -> locations.put(id, new Location(path, path)));
      moved.put(
          move.partition(),
          new Partition(
              move.to(),
              move.to().get(0),
              move.to(),
              old.bytes,
              old.bytesPerSecond,
              old.pinned,
              Map.copyOf(locations)));
    }
    return new ClusterLoad(brokers, moved);
  }

  public ClusterLoad withTraffic(ToLongFunction<PartitionId> bytesPerSecond) {
    SortedMap<PartitionId, Partition> all = new TreeMap<>(partitions);
    all.replaceAll((id, old) ->
        new Partition(
            old.replicas,
            old.leader,
            old.isr,
            old.bytes,
            bytesPerSecond.applyAsLong(id),
            old.pinned,
            old.locations));
    return new ClusterLoad(brokers, all);
  }

  /** Returns this cluster with further brokers that take no replicas. */
  public ClusterLoad closing(Set<Integer> ids) {
    SortedMap<Integer, Broker> all = new TreeMap<>(brokers);
    all.replaceAll((id, old) ->
        new Broker(id, old.rack, old.open && !ids.contains(id), old.disks, old.offlinePaths));
    return new ClusterLoad(all, partitions);
  }

  /** Returns this cluster with further partitions pinned. */
  public ClusterLoad pinning(Set<PartitionId> ids) {
    SortedMap<PartitionId, Partition> all = new TreeMap<>(partitions);
    for (PartitionId id : ids) {
      all.computeIfPresent(
          id,
          (key, old) ->
              new Partition(
                  old.replicas,
                  old.leader,
                  old.isr,
                  old.bytes,
                  old.bytesPerSecond,
                  true,
                  old.locations));
    }
    return new ClusterLoad(brokers, all);
  }

  /**
   * Leaves out the brokers that have an offline directory, whose load will change with the repair,
   * and the partitions in those directories, whose reassignments could not complete.
   */
  ClusterLoad sparingFailedDisks(Set<Integer> drained) {
    Set<Integer> damaged =
        brokers.values().stream()
            .filter(broker -> !broker.offlinePaths.isEmpty() && !drained.contains(broker.id))
            .map(Broker::id)
            .collect(Collectors.toSet());
    if (damaged.isEmpty()) {
      return this;
    }
    Set<PartitionId> offline = new HashSet<>();
    partitions.forEach((id, partition) -> {
      if (partition.replicas.stream()
          .anyMatch(broker -> damaged.contains(broker) && diskOf(partition, broker) == null)) {
        offline.add(id);
      }
    });
    return closing(damaged).pinning(offline);
  }
}
