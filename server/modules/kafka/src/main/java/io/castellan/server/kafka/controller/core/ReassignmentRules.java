package io.castellan.server.kafka.controller.core;

import io.castellan.kafka.protocol.ErrorCode;
import io.castellan.server.kafka.metadata.ReplicaAssignment;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/** Validates a request to start, replace or cancel a reassignment, for both controllers. */
public final class ReassignmentRules {
  private ReassignmentRules() {}

  /**
   * Returns why a request is invalid, or null if it is valid.
   *
   * @param target the target replicas, preferred leader first; null to cancel
   * @param isrs the partition's ISR, and any that is about to replace it
   * @param brokers the brokers that may get a new replica
   */
  public static @Nullable ReassignmentError validate(
      ReplicaAssignment current,
      @Nullable List<Integer> target,
      List<List<Integer>> isrs,
      Set<Integer> brokers) {
    if (target == null) {
      return current.isBeingReassigned()
          ? checkKeepsIsrMember(isrs, current.originalReplicas())
          : new ReassignmentError(
              ErrorCode.NO_REASSIGNMENT_IN_PROGRESS, "No partition reassignment is in progress.");
    }
    if (target.isEmpty()) {
      return invalid("Empty replica list specified in partition reassignment.");
    }
    if (new HashSet<>(target).size() != target.size()) {
      return invalid("Duplicate replica ids in partition reassignment replica list: " + target);
    }
    if (target.stream().anyMatch(id -> id < 0)) {
      return invalid("Invalid broker id in replica list: " + target);
    }
    ReplicaAssignment next = current.reassignedTo(target);
    if (!brokers.containsAll(next.adding())) {
      return invalid(
          "Replica assignment has brokers that are not alive. Replica list: "
              + next.adding()
              + ", live broker list: "
              + brokers);
    }
    return checkKeepsIsrMember(isrs, next.replicas());
  }

  /**
   * Rejects a request that would delete every ISR member. This can happen when it replaces or
   * cancels a reassignment, because the replicas that the reassignment added are deleted.
   */
  private static @Nullable ReassignmentError checkKeepsIsrMember(
      List<List<Integer>> isrs, List<Integer> kept) {
    for (List<Integer> isr : isrs) {
      if (!isr.isEmpty() && isr.stream().noneMatch(kept::contains)) {
        return invalid(
            "Unable to revert partition assignment because it would delete all replicas in sync: "
                + isr);
      }
    }
    return null;
  }

  private static ReassignmentError invalid(String message) {
    return new ReassignmentError(ErrorCode.INVALID_REPLICA_ASSIGNMENT, message);
  }
}
