package io.castellan.server.balance.core;

import static java.util.Objects.requireNonNull;

import java.util.ArrayList;
import java.util.Collection;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.ToLongBiFunction;
import java.util.stream.Stream;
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
  public record Flow(int broker, Direction direction) {}

  /** Where a broker's copies go. */
  public enum Direction {
    OUT,
    IN,
    BETWEEN_DISKS
  }

  /** What a broker sends or receives for the moves in progress. */
  private static final class Work {
    int copies;
    long bytes;
    long bytesPerSecond;
  }

  private final ClusterLoad cluster;
  private final long throttle;
  private final double maxDiskUse;
  private final Map<Flow, Work> flows = new HashMap<>();

  /** The logs that exist, at their full size. A moving one counts at both ends. */
  private final DiskUsage used;

  /** The copies that have no log yet. */
  private final DiskUsage reserved = new DiskUsage();

  /** All copies, whether they have a log or not. */
  private final DiskUsage incoming = new DiskUsage();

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
    used = new DiskUsage(cluster);
    for (ClusterLoad.Partition partition : cluster.partitions().values()) {
      partition
          .locations()
          .forEach((id, location) -> {
            if (location.isMoving()) {
              used.add(
                  id,
                  requireNonNull(cluster.brokers().get(id)).disk(location.current()),
                  partition.bytes());
            }
          });
    }
    for (Move move : active) {
      ClusterLoad.Partition partition = cluster.partition(move.partition());
      move.removing().forEach(id -> used.add(id, cluster.diskOf(partition, id), partition.bytes()));
      add(move);
    }
  }

  /** Returns the pending moves that may start. */
  public List<Move> next(Collection<Move> pending) {
    List<Move> batch = new ArrayList<>();
    for (Move move : pending) {
      if (moves < MAX_MOVES && hasBandwidth(move) && obstacle(move) == null) {
        add(move);
        batch.add(move);
      }
    }
    return batch;
  }

  /**
   * Returns why a move must not start, or null. The replicas that stay must be in sync, so that the
   * partition ends with a full ISR, and so that the throttle does not slow their recovery. A move
   * between disks needs neither, so it can relieve a broker that has fallen behind.
   */
  public @Nullable String obstacle(Move move) {
    ClusterLoad.Partition partition = cluster.partition(move.partition());
    List<Integer> copying = move.copying();
    for (int id : move.reassigns() ? move.to() : copying) {
      ClusterLoad.Broker broker = cluster.brokers().get(id);
      if (broker == null) {
        return "broker " + id + " is down";
      } else if (!copying.contains(id)) {
        if (!partition.isr().contains(id)) {
          return "the replica of " + move.partition() + " on broker " + id + " is not in sync";
        }
      } else if (!broker.open() || targets(move, id).isEmpty()) {
        return "the log directory of broker "
            + id
            + " for "
            + move.partition()
            + " is offline or cordoned";
      } else if (!targets(move, id).stream()
          .allMatch(disk -> hasRoom(broker, disk, partition.bytes()))) {
        return "broker " + id + " has no room for " + move.partition();
      }
    }
    return move.reassigns() && partition.leader() < 0 ? move.partition() + " has no leader" : null;
  }

  /** Returns a broker on which a move in progress is going to fill a disk beyond a limit. */
  public Optional<Integer> fullTarget(Move move, double limit) {
    return move.copying().stream()
        .filter(id -> {
          Disk disk = receiver(move, id);
          return disk != null && used.bytes(id, disk) > disk.budgetBytes(limit);
        })
        .findFirst();
  }

  /** Returns the disk on which a copy has begun, or null. */
  private @Nullable Disk receiver(Move move, int id) {
    ClusterLoad.Partition partition = cluster.partition(move.partition());
    ClusterLoad.Location location = partition.locations().get(id);
    boolean begun =
        move.from().contains(id)
            ? location != null && location.isMoving()
            : partition.replicas().contains(id);
    return begun ? cluster.diskOf(partition, id) : null;
  }

  /** Returns the disks on which a copy may land: the planned one, or any if there is none. */
  private List<Disk> targets(Move move, int id) {
    ClusterLoad.Broker broker = cluster.brokers().get(id);
    String path = move.directories().get(id);
    return broker == null
        ? List.of()
        : broker.disks().stream()
            .filter(disk -> path == null ? disk.isOpen() : disk.openPaths().contains(path))
            .toList();
  }

  private boolean hasRoom(ClusterLoad.Broker broker, Disk disk, long bytes) {
    long needed = used.bytes(broker.id(), disk) + reserved.bytes(broker.id(), disk) + bytes;
    for (Disk other : broker.disks()) {
      if (disk.mayBeShared() && other.mayBeShared() && !other.equals(disk)) {
        needed += incoming.bytes(broker.id(), other);
      }
    }
    return needed <= disk.budgetBytes(maxDiskUse);
  }

  /** New writes count against the throttle too, so they may take only half of it. */
  private boolean hasBandwidth(Move move) {
    ClusterLoad.Partition partition = cluster.partition(move.partition());
    return work(move).stream()
        .allMatch(work ->
            work.copies == 0
                || (work.copies < MAX_COPIES_PER_BROKER
                    && (work.bytes + partition.bytes()) / BATCH_SECONDS <= throttle
                    && work.bytesPerSecond + partition.bytesPerSecond() <= throttle / 2));
  }

  private void add(Move move) {
    ClusterLoad.Partition partition = cluster.partition(move.partition());
    moves++;
    for (int id : move.copying()) {
      Disk receiver = receiver(move, id);
      for (Disk disk : receiver == null ? targets(move, id) : List.of(receiver)) {
        incoming.add(id, disk, partition.bytes());
        reserved.add(id, disk, receiver == null ? partition.bytes() : 0);
      }
    }
    for (Work work : work(move)) {
      work.copies++;
      work.bytes += partition.bytes();
      work.bytesPerSecond += partition.bytesPerSecond();
    }
  }

  private List<Work> work(Move move) {
    return move.copying().stream()
        .flatMap(id -> flows(cluster, move, id))
        .map(flow -> flows.computeIfAbsent(flow, key -> new Work()))
        .toList();
  }

  /** Returns the throttles that one broker's copy passes. */
  private static Stream<Flow> flows(ClusterLoad cluster, Move move, int id) {
    return move.from().contains(id)
        ? Stream.of(new Flow(id, Direction.BETWEEN_DISKS))
        : Stream.of(
            new Flow(cluster.partition(move.partition()).leader(), Direction.OUT),
            new Flow(id, Direction.IN));
  }

  /** Returns how long the busiest broker needs for these moves at a throttle. */
  public static long durationMs(ClusterLoad cluster, Collection<Move> moves, long throttle) {
    long bytes =
        backlogs(cluster, moves, (broker, move) -> 0).values().stream().reduce(0L, Math::max);
    return (long) (1000.0 * bytes / throttle);
  }

  /**
   * Returns the bytes that each broker has yet to send, and to receive, given the new replicas'
   * sizes.
   */
  public static Map<Flow, Long> backlogs(
      ClusterLoad cluster, Collection<Move> moves, ToLongBiFunction<Integer, Move> copied) {
    Map<Flow, Long> backlogs = new HashMap<>();
    for (Move move : moves) {
      ClusterLoad.Partition partition = cluster.partition(move.partition());
      for (int id : move.copying()) {
        long bytes = partition.bytes() - copied.applyAsLong(id, move);
        flows(cluster, move, id).forEach(flow -> backlogs.merge(flow, bytes, Long::sum));
      }
    }
    return backlogs;
  }
}
