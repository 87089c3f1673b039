package io.castellan.server.balance.core;

import io.castellan.server.kafkaclient.PartitionId;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Deque;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeSet;
import java.util.function.Consumer;
import java.util.stream.Stream;

/**
 * Follows a plan's moves from one snapshot to the next. It goes by what the cluster shows, because
 * a request that has failed may still have started a move. Each partition takes its {@link
 * Move#steps} one at a time.
 */
public final class MoveTracker {
  /** How long a broker's metadata may lag behind the controller's list of reassignments. */
  private static final long LAG_MS = 10_000;

  private final Map<PartitionId, Move> open = new LinkedHashMap<>();
  private final Map<PartitionId, Deque<Move>> laterSteps = new HashMap<>();
  private final Set<PartitionId> started = new HashSet<>();
  private final Map<PartitionId, Long> missingSinceMs = new HashMap<>();
  private final Set<PartitionId> skipped = new TreeSet<>();
  private int done;
  private long doneBytes;

  public void add(List<Move> moves) {
    for (Move move : moves) {
      for (Move step : move.steps()) {
        if (open.putIfAbsent(step.partition(), step) != null) {
          laterSteps.computeIfAbsent(step.partition(), id -> new ArrayDeque<>()).add(step);
        }
      }
    }
  }

  public void onStarted(Move move) {
    open.put(move.partition(), move);
    started.add(move.partition());
  }

  /**
   * Returns the moves that have completed since the last snapshot.
   *
   * @throws PlanException if another tool has cancelled or replaced one
   */
  public List<Move> update(
      ClusterLoad cluster, Map<PartitionId, Move> ongoing, long nowMs, Consumer<String> notices) {
    List<Move> completed = new ArrayList<>();
    for (Move move : List.copyOf(open.values())) {
      PartitionId id = move.partition();
      ClusterLoad.Partition partition = cluster.partitions().get(id);
      if (partition == null) {
        laterSteps.remove(id);
        close(id); // Its topic was deleted.
      } else if (!move.reassigns()) {
        if (!partition.replicas().containsAll(move.relocating())) {
          skip(id, notices); // Another tool has taken the replica off this broker.
        } else if (hasRelocated(move, partition, nowMs)) {
          completed.add(move);
          close(id);
        }
      } else if (partition.replicas().equals(move.to()) && ongoing.containsKey(id)) {
        started.add(id);
        missingSinceMs.remove(id);
      } else if (partition.replicas().equals(move.to())) {
        completed.add(move);
        close(id);
      } else if (started.contains(id)) {
        if (nowMs - missingSinceMs.computeIfAbsent(id, key -> nowMs) > LAG_MS) {
          // The AMQP server may choose another preferred leader for a stream at once.
          if (!Set.copyOf(partition.replicas()).equals(Set.copyOf(move.to()))
              || ongoing.containsKey(id)) {
            throw new PlanException(
                "Another tool has cancelled or changed the reassignment of " + id + ".");
          }
          completed.add(move);
          close(id);
        }
      } else if (!partition.replicas().equals(move.from())) {
        skip(id, notices);
      }
    }
    done += (int) completed.stream().filter(move -> !open.containsKey(move.partition())).count();
    doneBytes += cluster.bytesToCopy(completed);
    return completed;
  }

  private boolean hasRelocated(Move move, ClusterLoad.Partition partition, long nowMs) {
    PartitionId id = move.partition();
    int broker = move.relocating().get(0);
    ClusterLoad.Location location = partition.locations().get(broker);
    if (location == null) {
      missingSinceMs.remove(id); // The broker is down, and resumes the copy when it returns.
    } else if (location.target().equals(move.directories().get(broker))) {
      started.add(id);
      missingSinceMs.remove(id);
      return !location.isMoving();
    } else if (started.contains(id)
        && nowMs - missingSinceMs.computeIfAbsent(id, key -> nowMs) > LAG_MS) {
      throw new PlanException(
          "Broker %d has stopped moving %s to %s. The directory has failed, or another tool has cancelled the move."
              .formatted(broker, id, move.directories().get(broker)));
    }
    return false;
  }

  private void skip(PartitionId id, Consumer<String> notices) {
    if (skipped.add(id)) {
      notices.accept("Skipping " + id + ", whose replicas have changed since the plan was made.");
    }
    close(id);
  }

  private void close(PartitionId id) {
    Deque<Move> later = laterSteps.get(id);
    if (later == null || later.isEmpty()) {
      open.remove(id);
    } else {
      open.put(id, later.remove());
    }
    started.remove(id);
    missingSinceMs.remove(id);
  }

  /** Returns whether a move has left the controller's list, and its outcome is not known yet. */
  public boolean isUnsettled() {
    return !missingSinceMs.isEmpty();
  }

  public boolean isActive(Move ongoing) {
    Move own = open.get(ongoing.partition());
    return own != null
        && started.contains(own.partition())
        && own.reassigns() == ongoing.reassigns();
  }

  public List<Move> active() {
    return open.values().stream().filter(this::isActive).toList();
  }

  public List<Move> pending() {
    return open.values().stream().filter(move -> !isActive(move)).toList();
  }

  /** Returns all steps that are not complete. */
  public List<Move> remaining() {
    return Stream.concat(
            open.values().stream(), laterSteps.values().stream().flatMap(Deque::stream))
        .toList();
  }

  /** Returns the current step of each partition. */
  public Collection<Move> open() {
    return open.values();
  }

  /** Returns the partitions with a step that was left out, because another tool has moved them. */
  public Set<PartitionId> skipped() {
    return skipped;
  }

  public int done() {
    return done;
  }

  public long doneBytes() {
    return doneBytes;
  }
}
