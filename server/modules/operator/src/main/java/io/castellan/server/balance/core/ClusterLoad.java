package io.castellan.server.balance.core;

import io.castellan.server.kafkaclient.PartitionId;
import java.util.Collection;
import java.util.List;
import java.util.Objects;
import java.util.Set;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.function.ToLongFunction;
import org.jspecify.annotations.Nullable;

/** A cluster at one moment: the live brokers, and the partitions that Kafka's clients can move. */
public record ClusterLoad(
    SortedMap<Integer, Broker> brokers, SortedMap<PartitionId, Partition> partitions) {
  /** The capacity of a broker that does not report its free space. */
  public static final long UNLIMITED = Long.MAX_VALUE;

  /**
   * A live broker.
   *
   * @param open whether it has a log directory that is neither offline nor cordoned
   * @param otherBytes the size of its logs that are not among the partitions, such as AMQP's
   * @param capacityBytes the size of all its logs plus its free space. Other files on the same
   *     volume therefore make the capacity smaller.
   */
  public record Broker(
      int id, @Nullable String rack, boolean open, long otherBytes, long capacityBytes) {}

  /**
   * A partition.
   *
   * @param replicas during a reassignment, its target
   * @param leader a broker id, or -1
   * @param bytes the size of its largest replica, without remote segments
   * @param bytesPerSecond the rate at which it is written
   * @param pinned whether a plan must leave it where it is
   */
  public record Partition(
      List<Integer> replicas,
      int leader,
      List<Integer> isr,
      long bytes,
      long bytesPerSecond,
      boolean pinned) {
    /** Returns whether its preferred leader could lead, but does not. */
    public boolean isElectable() {
      return !pinned && leader != replicas.get(0) && isr.contains(replicas.get(0));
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

  /** Returns the load of each broker that is live or has replicas. */
  public SortedMap<Integer, Share> shares() {
    SortedMap<Integer, Share> shares = new TreeMap<>();
    brokers.forEach((id, broker) -> shares.put(id, new Share(broker.otherBytes, 0, 0, 0)));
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
    return shares().keySet().stream().filter(id -> !brokers.containsKey(id)).toList();
  }

  public long bytesToCopy(Collection<Move> moves) {
    return moves.stream()
        .mapToLong(move -> partition(move.partition()).bytes * move.adding().size())
        .sum();
  }

  /** Returns the cluster as it is once the moves are complete. */
  public ClusterLoad after(Collection<Move> moves) {
    SortedMap<PartitionId, Partition> moved = new TreeMap<>(partitions);
    for (Move move : moves) {
      Partition old = partition(move.partition());
      moved.put(
          move.partition(),
          new Partition(
              move.to(), move.to().get(0), move.to(), old.bytes, old.bytesPerSecond, old.pinned));
    }
    return new ClusterLoad(brokers, moved);
  }

  public ClusterLoad withTraffic(ToLongFunction<PartitionId> bytesPerSecond) {
    SortedMap<PartitionId, Partition> all = new TreeMap<>(partitions);
    all.replaceAll(
        (id, old) ->
            new Partition(
                old.replicas,
                old.leader,
                old.isr,
                old.bytes,
                bytesPerSecond.applyAsLong(id),
                old.pinned));
    return new ClusterLoad(brokers, all);
  }

  /** Returns this cluster with further brokers that take no replicas. */
  public ClusterLoad closing(Set<Integer> ids) {
    SortedMap<Integer, Broker> all = new TreeMap<>(brokers);
    all.replaceAll(
        (id, old) ->
            new Broker(
                id, old.rack, old.open && !ids.contains(id), old.otherBytes, old.capacityBytes));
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
                  old.replicas, old.leader, old.isr, old.bytes, old.bytesPerSecond, true));
    }
    return new ClusterLoad(brokers, all);
  }
}
