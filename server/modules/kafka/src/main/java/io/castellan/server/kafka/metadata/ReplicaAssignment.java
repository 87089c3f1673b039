package io.castellan.server.kafka.metadata;

import java.util.LinkedHashSet;
import java.util.List;
import java.util.Set;

/**
 * The replica assignment of one partition.
 *
 * @param replicas the assigned replicas, preferred leader first; during a reassignment, the target
 *     replicas followed by those being removed
 * @param adding the replicas that a reassignment is adding
 * @param removing the replicas that a reassignment is removing
 */
public record ReplicaAssignment(
    List<Integer> replicas, List<Integer> adding, List<Integer> removing) {
  public ReplicaAssignment {
    replicas = List.copyOf(replicas);
    adding = List.copyOf(adding);
    removing = List.copyOf(removing);
  }

  /** Returns an assignment without an ongoing reassignment. */
  public static ReplicaAssignment of(List<Integer> replicas) {
    return new ReplicaAssignment(replicas, List.of(), List.of());
  }

  public boolean isBeingReassigned() {
    return !adding.isEmpty() || !removing.isEmpty();
  }

  /** Returns the replicas without those that a reassignment is adding. */
  public List<Integer> originalReplicas() {
    return replicas.stream().filter(id -> !adding.contains(id)).toList();
  }

  /** Returns the replicas without those that a reassignment is removing. */
  public List<Integer> targetReplicas() {
    return replicas.stream().filter(id -> !removing.contains(id)).toList();
  }

  /** Returns the assignment while the original replicas are moved to the target. */
  public ReplicaAssignment reassignedTo(List<Integer> target) {
    List<Integer> original = originalReplicas();
    Set<Integer> all = new LinkedHashSet<>(target);
    all.addAll(original);
    return new ReplicaAssignment(
        List.copyOf(all),
        all.stream().filter(id -> !original.contains(id)).toList(),
        all.stream().filter(id -> !target.contains(id)).toList());
  }
}
