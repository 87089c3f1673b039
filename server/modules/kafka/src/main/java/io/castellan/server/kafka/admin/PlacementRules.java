package io.castellan.server.kafka.admin;

import static java.util.Objects.requireNonNull;
import static java.util.Objects.requireNonNullElse;

import io.castellan.kafka.protocol.ErrorCode;
import io.castellan.server.kafka.metadata.BrokerImage;
import io.castellan.server.kafka.metadata.ClusterImage;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.SortedMap;
import java.util.TreeSet;
import org.jspecify.annotations.Nullable;

/**
 * Which brokers get new replicas. In KRaft mode, a broker that is down stays registered, so a topic
 * can be created with its full replication factor during a restart.
 */
public final class PlacementRules {
  /** Why a KRaft controller refuses a placement whose brokers have gone since it was made. */
  public static final String NO_ACTIVE_BROKER =
      "All brokers of a new partition are fenced or in controlled shutdown.";

  private PlacementRules() {}

  /** Places replicas. A placement outlasts an outage, so a rack that is down gets its share. */
  static SortedMap<Integer, List<Integer>> place(
      ClusterImage image,
      int firstPartition,
      int count,
      int replicationFactor,
      int startIndex,
      int replicaShift)
      throws InvalidAdminRequestException {
    Set<Integer> avoided = avoided(image, replicationFactor);
    if (!image.isKraft()) {
      List<BrokerImage> usable =
          image.brokers().values().stream()
              .filter(broker -> !avoided.contains(broker.id()))
              .toList();
      if (usable.size() < replicationFactor && replicationFactor <= image.brokers().size()) {
        throw new InvalidAdminRequestException(
            ErrorCode.INVALID_REPLICATION_FACTOR,
            "Replication factor: %d larger than available brokers: %d. Some brokers have all their log directories cordoned."
                .formatted(replicationFactor, usable.size()));
      }
      return ReplicaPlacement.place(
          usable, firstPartition, count, replicationFactor, startIndex, replicaShift);
    }
    List<BrokerImage> active = new ArrayList<>();
    List<BrokerImage> spare = new ArrayList<>();
    for (int id : registered(image)) {
      if (avoided.contains(id)) {
        continue;
      }
      BrokerImage broker =
          requireNonNull(image.inactiveBrokers().fenced().getOrDefault(id, image.broker(id)));
      // Unlike in ZooKeeper mode, the brokers without a rack count as one more rack.
      String rack = requireNonNullElse(broker.rack(), "");
      (isActive(image, id) ? active : spare)
          .add(new BrokerImage(id, broker.epoch(), List.of(), rack));
    }
    if (count <= 0) {
      throw new InvalidAdminRequestException(
          ErrorCode.INVALID_PARTITIONS,
          "Number of partitions was set to an invalid non-positive value.");
    }
    if (replicationFactor <= 0) {
      throw new InvalidAdminRequestException(
          ErrorCode.INVALID_REPLICATION_FACTOR,
          "Replication factor must be larger than 0, or -1 to use the default value.");
    }
    int usable = active.size() + spare.size();
    if (active.isEmpty() || replicationFactor > usable) {
      throw new InvalidAdminRequestException(
          ErrorCode.INVALID_REPLICATION_FACTOR,
          "Unable to replicate the partition "
              + replicationFactor
              + " time(s): "
              + (active.isEmpty()
                  ? "All brokers are currently fenced, or have all their log directories cordoned."
                  : "The target replication factor of "
                      + replicationFactor
                      + " cannot be reached because only "
                      + usable
                      + " broker(s) are registered or some brokers have all their log directories cordoned."));
    }
    ReplicaPlacement.checkPartitionCount(count);
    return new ReplicaPlacement(active, spare, startIndex, replicaShift)
        .place(firstPartition, count, replicationFactor);
  }

  /** Checks the brokers that a client chose for new partitions. */
  static void check(
      ClusterImage image, Map<Integer, List<Integer>> assignments, int replicationFactor)
      throws InvalidAdminRequestException {
    for (Map.Entry<Integer, List<Integer>> partition : assignments.entrySet()) {
      String problem =
          image.isKraft()
              ? newPartitionProblem(
                  image, partition.getKey(), partition.getValue(), replicationFactor)
              : cordonProblem(image, partition.getValue(), List.of());
      if (problem != null) {
        throw new InvalidAdminRequestException(ErrorCode.INVALID_REPLICA_ASSIGNMENT, problem);
      }
    }
  }

  private static @Nullable String newPartitionProblem(
      ClusterImage image, int partition, List<Integer> replicas, int replicationFactor) {
    String problem = problem(image, replicas, List.of());
    if (problem != null) {
      return problem;
    } else if (replicas.size() != replicationFactor) {
      return "The manual partition assignment includes a partition with %d replica(s), but this is not consistent with previous partitions, which have %d replica(s)."
          .formatted(replicas.size(), replicationFactor);
    } else if (replicas.stream().noneMatch(id -> isActive(image, id))) {
      return "All brokers specified in the manual partition assignment for partition "
          + partition
          + " are fenced or in controlled shutdown.";
    }
    return null;
  }

  /**
   * Returns why a partition cannot have these replicas, in Apache Kafka's words, or null if it can.
   *
   * @param current the replicas that it has already
   */
  public static @Nullable String problem(
      ClusterImage image, List<Integer> replicas, List<Integer> current) {
    if (replicas.isEmpty()) {
      return "The manual partition assignment includes an empty replica list.";
    }
    Set<Integer> seen = new HashSet<>();
    for (int id : replicas) {
      if (image.broker(id) == null && !image.inactiveBrokers().fenced().containsKey(id)) {
        return "The manual partition assignment includes broker "
            + id
            + ", but no such broker is registered.";
      } else if (!seen.add(id)) {
        return "The manual partition assignment includes the broker " + id + " more than once.";
      }
    }
    return cordonProblem(image, replicas, current);
  }

  /** The part of {@link #problem} that applies in ZooKeeper mode too. */
  public static @Nullable String cordonProblem(
      ClusterImage image, List<Integer> replicas, List<Integer> current) {
    for (int id : replicas) {
      if (image.isCordoned(id) && !current.contains(id)) {
        return "The manual partition assignment includes broker "
            + id
            + ", but all its log directories are cordoned.";
      }
    }
    return null;
  }

  /** Returns the cordoned brokers, and the drained ones unless the others are too few. */
  private static Set<Integer> avoided(ClusterImage image, int replicationFactor) {
    Set<Integer> avoided = registered(image);
    avoided.removeIf(id -> !image.isCordoned(id));
    Set<Integer> drained = image.drainedBrokers();
    Set<Integer> others = registered(image);
    others.removeAll(avoided);
    others.removeAll(drained);
    if (others.size() >= replicationFactor && others.stream().anyMatch(id -> isActive(image, id))) {
      avoided.addAll(drained);
    }
    return avoided;
  }

  private static Set<Integer> registered(ClusterImage image) {
    Set<Integer> ids = new TreeSet<>(image.brokers().keySet());
    ids.addAll(image.inactiveBrokers().fenced().keySet());
    return ids;
  }

  private static boolean isActive(ClusterImage image, int id) {
    return image.broker(id) != null && !image.inactiveBrokers().shuttingDown().contains(id);
  }
}
