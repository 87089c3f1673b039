package io.castellan.server.kafka.group.common;

import java.util.HashMap;
import java.util.Map;
import java.util.Set;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * The current assignment of a member. The maps are never changed.
 *
 * @param <E> a partition or a task
 * @param epoch the member epoch
 * @param previousEpoch the previous member epoch, accepted if the last response was lost
 * @param assigned each element with the epoch at which it was assigned, which fences older offset
 *     commits; 0 for elements that commit no offsets
 * @param pendingRevocation likewise, the elements that the member must revoke but may still use
 */
public record MemberAssignment<E>(
    int epoch,
    int previousEpoch,
    MemberState state,
    Map<E, Integer> assigned,
    Map<E, Integer> pendingRevocation) {
  /** The member epoch of a join request. */
  public static final int JOIN_EPOCH = 0;

  /** The member epoch of a static member that leaves temporarily and keeps its assignment. */
  public static final int STATIC_LEAVE_EPOCH = -2;

  /** Returns an assignment with nothing to revoke or wait for. */
  public static <E> MemberAssignment<E> stable(
      int epoch, int previousEpoch, Map<E, Integer> assigned) {
    return new MemberAssignment<>(epoch, previousEpoch, MemberState.STABLE, assigned, Map.of());
  }

  /** Returns the elements, all with the same assignment epoch. */
  public static <E> Map<E, Integer> withEpoch(Set<E> elements, int assignmentEpoch) {
    Map<E, Integer> assigned = new HashMap<>();
    elements.forEach(element -> assigned.put(element, assignmentEpoch));
    return assigned;
  }

  /** Returns the step in which the member must revoke elements before it gets new ones. */
  public MemberAssignment<E> revoking(int newEpoch, Map<E, Integer> kept, Map<E, Integer> revoked) {
    return next(newEpoch, MemberState.UNREVOKED, kept, revoked);
  }

  /**
   * Returns the step in which the member has nothing left to revoke and reaches the target epoch.
   *
   * @param waiting whether other members still hold part of its target assignment
   */
  public MemberAssignment<E> advancing(int targetEpoch, Map<E, Integer> granted, boolean waiting) {
    return next(
        targetEpoch, waiting ? MemberState.UNRELEASED : MemberState.STABLE, granted, Map.of());
  }

  private MemberAssignment<E> next(
      int newEpoch, MemberState newState, Map<E, Integer> kept, Map<E, Integer> revoked) {
    // If the member epoch does not change, keep the stored previous epoch. The member may have lost
    // several responses and may still send that older epoch.
    int previous = newEpoch == epoch ? previousEpoch : epoch;
    return new MemberAssignment<>(newEpoch, previous, newState, kept, revoked);
  }

  /**
   * Returns whether a member may still own any of the elements.
   *
   * @param owned what its heartbeat reports; null if omitted, which acknowledges nothing
   */
  public static <E> boolean ownsAny(@Nullable Set<E> owned, Map<E, Integer> elements) {
    return elements.keySet().stream().anyMatch(element -> owned == null || owned.contains(element));
  }

  /**
   * Returns whether a heartbeat's epoch is valid. The previous epoch is also accepted, in case a
   * response was lost, if the member owns only what is still assigned to it.
   */
  public boolean acceptsEpoch(int received, @Nullable Set<E> owned) {
    return received == epoch
        || (received == previousEpoch
            && received < epoch
            && owned != null
            && assigned.keySet().containsAll(owned));
  }

  /** Returns whether the state is unknown and the member has yet to abandon what it owns. */
  public boolean mustRejoin(@Nullable Set<E> owned) {
    return state == MemberState.UNKNOWN && (owned == null || !owned.isEmpty());
  }

  public boolean hasLeftTemporarily() {
    return epoch == STATIC_LEAVE_EPOCH;
  }

  /** Returns whether the member holds the element, and has since the given epoch or earlier. */
  boolean holdsSince(E element, int memberEpoch) {
    Integer since = assigned.getOrDefault(element, pendingRevocation.get(element));
    return since != null && since >= 0 && since <= memberEpoch;
  }

  /** Visits what is assigned or pending revocation, and so unavailable to other members. */
  public void forEachHeld(Consumer<E> action) {
    assigned.keySet().forEach(action);
    pendingRevocation.keySet().forEach(action);
  }
}
