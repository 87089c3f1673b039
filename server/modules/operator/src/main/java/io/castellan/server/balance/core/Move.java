package io.castellan.server.balance.core;

import static java.util.Objects.requireNonNull;

import io.castellan.server.kafkaclient.PartitionId;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;

/**
 * A change of a partition's replicas. The first replica of a list is the preferred leader.
 *
 * @param directories by broker, the log directory for a new replica or for one that changes disks.
 *     A broker with one disk needs none.
 */
public record Move(
    PartitionId partition, List<Integer> from, List<Integer> to, Map<Integer, String> directories) {
  public Move(PartitionId partition, List<Integer> from, List<Integer> to) {
    this(partition, from, to, Map.of());
  }

  /** Returns the brokers that move their replica to another of their disks. */
  public List<Integer> relocating() {
    return from.stream().filter(directories::containsKey).toList();
  }

  /** Returns the brokers that write a copy, from the leader or from their own disk. */
  public List<Integer> copying() {
    return to.stream().filter(id -> !from.contains(id) || directories.containsKey(id)).toList();
  }

  /** Returns whether the controller has a part in it. */
  public boolean reassigns() {
    return !from.equals(to);
  }

  /** Splits it into what is run in turn: each move between disks, and then the reassignment. */
  public List<Move> steps() {
    List<Move> steps = new ArrayList<>();
    Map<Integer, String> rest = new TreeMap<>(directories);
    for (int id : relocating()) {
      steps.add(new Move(partition, from, from, Map.of(id, requireNonNull(rest.remove(id)))));
    }
    if (reassigns()) {
      steps.add(new Move(partition, from, to, rest));
    }
    return steps;
  }

  /** Returns the brokers that get a new replica. */
  public List<Integer> adding() {
    return to.stream().filter(broker -> !from.contains(broker)).toList();
  }

  /** A cancellation deletes the new replicas, which may by now stand in for old ones. */
  public boolean isSafeToCancel(List<Integer> isr) {
    return isr.containsAll(from) || Collections.disjoint(isr, adding());
  }

  /** Returns the brokers that delete their copy. */
  public List<Integer> removing() {
    return from.stream().filter(broker -> !to.contains(broker)).toList();
  }
}
