package io.castellan.server.kafka.metadata;

import java.util.List;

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
}
