package io.castellan.server.kafka.admin;

import io.castellan.kafka.protocol.ErrorCode;
import io.castellan.server.kafka.metadata.BrokerImage;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Comparator;
import java.util.Deque;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.SortedMap;
import java.util.TreeMap;

/**
 * Assigns replicas to brokers. Each partition's first replica is assigned round-robin. Its other
 * replicas are placed further along the broker list, at a distance that grows with each pass over
 * the list. The followers of one broker's partitions are thus spread over all other brokers.
 *
 * <p>If every broker has a rack, the list alternates between racks, and a partition's replicas go
 * to different racks as long as unused racks remain (KIP-36).
 */
public final class ReplicaPlacement {
  /**
   * The maximum number of partitions that one call assigns replicas to, so that a tiny request
   * cannot exhaust the heap. A topic with more partitions could not be created anyway, because its
   * znode would exceed ZooKeeper's 1 MiB limit (jute.maxbuffer).
   */
  static final int MAX_PARTITIONS = 100_000;

  private final List<BrokerImage> ring;
  private final int startIndex;
  private int replicaShift;

  private ReplicaPlacement(List<BrokerImage> ring, int startIndex, int replicaShift) {
    this.ring = ring;
    this.startIndex = startIndex;
    this.replicaShift = replicaShift;
  }

  /**
   * Assigns replicas to new partitions.
   *
   * @param brokers the live brokers
   * @param firstPartition the index of the first new partition
   * @param count the number of new partitions
   * @param startIndex the position in the broker list of partition 0's first replica; any number,
   *     random for a new topic
   * @param replicaShift determines the distance in the broker list between the first and second
   *     replica of partition 0; any number, random for a new topic
   * @return the replicas by partition
   */
  public static SortedMap<Integer, List<Integer>> place(
      Collection<BrokerImage> brokers,
      int firstPartition,
      int count,
      int replicationFactor,
      int startIndex,
      int replicaShift)
      throws InvalidAdminRequestException {
    if (count <= 0) {
      throw new InvalidAdminRequestException(
          ErrorCode.INVALID_PARTITIONS, "Number of partitions must be larger than 0.");
    }
    checkPartitionCount(count);
    if (replicationFactor <= 0) {
      throw new InvalidAdminRequestException(
          ErrorCode.INVALID_REPLICATION_FACTOR, "Replication factor must be larger than 0.");
    }
    if (replicationFactor > brokers.size()) {
      throw new InvalidAdminRequestException(
          ErrorCode.INVALID_REPLICATION_FACTOR,
          "Replication factor: "
              + replicationFactor
              + " larger than available brokers: "
              + brokers.size()
              + ".");
    }
    return new ReplicaPlacement(orderBrokers(brokers), startIndex, replicaShift)
        .place(firstPartition, count, replicationFactor);
  }

  /**
   * Rejects a partition count above the limit for one request.
   *
   * @param count the number of partitions requested so far
   */
  public static void checkPartitionCount(int count) throws InvalidAdminRequestException {
    if (count > MAX_PARTITIONS) {
      throw new InvalidAdminRequestException(
          ErrorCode.INVALID_PARTITIONS,
          "Number of partitions: " + count + " (the maximum is " + MAX_PARTITIONS + ").");
    }
  }

  private SortedMap<Integer, List<Integer>> place(
      int firstPartition, int count, int replicationFactor) {
    SortedMap<Integer, List<Integer>> assignment = new TreeMap<>();
    for (int partition = firstPartition; partition < firstPartition + count; partition++) {
      if (partition > 0 && partition % ring.size() == 0) {
        replicaShift++;
      }
      assignment.put(
          partition,
          replicas(Math.floorMod(partition + (long) startIndex, ring.size()), replicationFactor));
    }
    return assignment;
  }

  private List<Integer> replicas(int first, int replicationFactor) {
    List<Integer> replicas = new ArrayList<>(replicationFactor);
    Set<String> racks = new HashSet<>();
    List<BrokerImage> skipped = new ArrayList<>();
    addReplica(ring.get(first), replicas, racks);
    for (int i = 0; i < ring.size() - 1 && replicas.size() < replicationFactor; i++) {
      int step = 1 + Math.floorMod((long) replicaShift + i, ring.size() - 1);
      BrokerImage next = ring.get((first + step) % ring.size());
      if (next.rack() != null && racks.contains(next.rack())) {
        skipped.add(next);
      } else {
        addReplica(next, replicas, racks);
      }
    }
    for (int i = 0; replicas.size() < replicationFactor; i++) {
      replicas.add(skipped.get(i).id());
    }
    return replicas;
  }

  private static void addReplica(BrokerImage broker, List<Integer> replicas, Set<String> racks) {
    replicas.add(broker.id());
    if (broker.rack() != null) {
      racks.add(broker.rack());
    }
  }

  /**
   * Orders the brokers so that their racks alternate. If any broker has no rack, ignores racks and
   * orders the brokers by ID.
   */
  private static List<BrokerImage> orderBrokers(Collection<BrokerImage> brokers) {
    List<BrokerImage> byId =
        brokers.stream().sorted(Comparator.comparingInt(BrokerImage::id)).toList();
    Map<String, Deque<BrokerImage>> racks = new TreeMap<>();
    for (BrokerImage broker : byId) {
      String rack = broker.rack();
      if (rack == null) {
        return byId.stream()
            .map(b -> new BrokerImage(b.id(), b.epoch(), b.endpoints(), null))
            .toList();
      }
      racks.computeIfAbsent(rack, r -> new ArrayDeque<>()).add(broker);
    }
    List<BrokerImage> ring = new ArrayList<>(byId.size());
    while (ring.size() < byId.size()) {
      for (Deque<BrokerImage> rack : racks.values()) {
        BrokerImage next = rack.poll();
        if (next != null) {
          ring.add(next);
        }
      }
    }
    return ring;
  }
}
