package io.castellan.server.balance.core;

import io.castellan.server.kafkaclient.PartitionId;
import java.util.ArrayList;
import java.util.Collection;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.function.ToLongBiFunction;
import org.jspecify.annotations.Nullable;

/**
 * Chooses the moves that start next. Small batches finish early, so a cancellation discards little,
 * and sources get their space back as the plan goes on. An instance serves one decision.
 */
public final class MoveScheduler {
  /** Bounds a request, and a topic's lists of throttled replicas. */
  private static final int MAX_MOVES = 200;

  private static final int MAX_COPIES_PER_BROKER = 50;

  /** A broker gets about this much work at a time, but at least one copy. */
  private static final int BATCH_SECONDS = 60;

  /** What one throttle limits. */
  public record Flow(int broker, boolean sends) {}

  /** What a broker sends or receives for the moves in progress. */
  private static final class Work {
    int copies;
    long bytes;
    long bytesPerSecond;
  }

  private final ClusterLoad cluster;
  private final long throttle;
  private final double maxDiskUse;
  private final Map<Integer, Work> sending = new HashMap<>();
  private final Map<Integer, Work> receiving = new HashMap<>();
  private final Map<Integer, Long> usedBytes = new HashMap<>();
  private int moves;

  /**
   * Takes the moves in progress, whose partitions the cluster shows at their targets.
   *
   * @param throttle in bytes per second for each broker
   */
  public MoveScheduler(
      ClusterLoad cluster, Collection<Move> active, long throttle, double maxDiskUse) {
    this.cluster = cluster;
    this.throttle = throttle;
    this.maxDiskUse = maxDiskUse;
    cluster.shares().forEach((id, share) -> usedBytes.put(id, share.bytes()));
    active.forEach(move -> add(move, move.removing()));
  }

  /** Returns the pending moves that may start. */
  public List<Move> next(Collection<Move> pending) {
    List<Move> batch = new ArrayList<>();
    for (Move move : pending) {
      if (moves < MAX_MOVES && hasBandwidth(move) && obstacle(move) == null) {
        add(move, move.adding());
        batch.add(move);
      }
    }
    return batch;
  }

  /**
   * Returns why a move must not start, or null. The replicas that stay must be in sync, so that the
   * partition ends with a full ISR, and so that the throttle does not slow their recovery.
   */
  public @Nullable String obstacle(Move move) {
    ClusterLoad.Partition partition = cluster.partition(move.partition());
    for (int id : move.to()) {
      ClusterLoad.Broker broker = cluster.brokers().get(id);
      if (broker == null) {
        return "broker " + id + " is down";
      } else if (move.from().contains(id)) {
        if (!partition.isr().contains(id)) {
          return "the replica of " + move.partition() + " on broker " + id + " is not in sync";
        }
      } else if (!broker.open()) {
        return "the log directories of broker " + id + " are offline or cordoned";
      } else if (usedBytes.getOrDefault(id, 0L) + partition.bytes()
          > maxDiskUse * broker.capacityBytes()) {
        return "broker " + id + " has no room for " + move.partition();
      }
    }
    return partition.leader() < 0 ? move.partition() + " has no leader" : null;
  }

  /** New writes count against the throttle too, so they may take only half of it. */
  private boolean hasBandwidth(Move move) {
    ClusterLoad.Partition partition = cluster.partition(move.partition());
    return work(move).stream()
        .allMatch(
            work ->
                work.copies == 0
                    || (work.copies < MAX_COPIES_PER_BROKER
                        && (work.bytes + partition.bytes()) / BATCH_SECONDS <= throttle
                        && work.bytesPerSecond + partition.bytesPerSecond() <= throttle / 2));
  }

  private void add(Move move, List<Integer> uncountedReplicas) {
    ClusterLoad.Partition partition = cluster.partition(move.partition());
    moves++;
    uncountedReplicas.forEach(id -> usedBytes.merge(id, partition.bytes(), Long::sum));
    for (Work work : work(move)) {
      work.copies++;
      work.bytes += partition.bytes();
      work.bytesPerSecond += partition.bytesPerSecond();
    }
  }

  /** Returns both ends of each copy. */
  private List<Work> work(Move move) {
    List<Work> ends = new ArrayList<>();
    for (int id : move.adding()) {
      ends.add(
          sending.computeIfAbsent(cluster.partition(move.partition()).leader(), key -> new Work()));
      ends.add(receiving.computeIfAbsent(id, key -> new Work()));
    }
    return ends;
  }

  /** Returns how long the busiest broker needs for these moves at a throttle. */
  public static long durationMs(ClusterLoad cluster, Collection<Move> moves, long throttle) {
    long bytes =
        backlogs(cluster, moves, (broker, id) -> 0).values().stream().reduce(0L, Math::max);
    return (long) (1000.0 * bytes / throttle);
  }

  /**
   * Returns the bytes that each broker has yet to send, and to receive, given the new replicas'
   * sizes.
   */
  public static Map<Flow, Long> backlogs(
      ClusterLoad cluster, Collection<Move> moves, ToLongBiFunction<Integer, PartitionId> copied) {
    Map<Flow, Long> backlogs = new HashMap<>();
    for (Move move : moves) {
      ClusterLoad.Partition partition = cluster.partition(move.partition());
      for (int id : move.adding()) {
        long bytes = partition.bytes() - copied.applyAsLong(id, move.partition());
        backlogs.merge(new Flow(partition.leader(), true), bytes, Long::sum);
        backlogs.merge(new Flow(id, false), bytes, Long::sum);
      }
    }
    return backlogs;
  }
}
