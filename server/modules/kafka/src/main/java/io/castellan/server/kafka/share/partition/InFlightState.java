package io.castellan.server.kafka.share.partition;

import org.jspecify.annotations.Nullable;

/**
 * The delivery state of a record on the partition leader.
 *
 * @param state the state in effect
 * @param deliveryCount the number of deliveries so far
 * @param memberId the member that acquired the record; empty if it is not acquired
 * @param lockedUntilMs the expiration time of the acquisition lock
 * @param pendingState the state that is being written, or null. While it is set, the record cannot
 *     be acquired or acknowledged
 */
record InFlightState(
    RecordState state,
    short deliveryCount,
    String memberId,
    long lockedUntilMs,
    @Nullable RecordState pendingState) {
  private static final String NO_MEMBER = "";

  /** The state of a record that was never delivered. */
  static final InFlightState UNDELIVERED = of(RecordState.AVAILABLE, (short) 0);

  /** The state of an offset with nothing to deliver, such as a compacted or aborted record. */
  static final InFlightState SKIPPED = of(RecordState.ARCHIVED, (short) 0);

  static InFlightState of(RecordState state, short deliveryCount) {
    return new InFlightState(state, deliveryCount, NO_MEMBER, 0, null);
  }

  /**
   * Returns whether a share group member can acquire the record: it is AVAILABLE, and no state
   * change for it is being written.
   */
  boolean isAvailable() {
    return state == RecordState.AVAILABLE && pendingState == null;
  }

  /** Returns whether the given member has acquired the record and not yet acknowledged it. */
  boolean isAcquiredBy(String member) {
    return isAcquired() && memberId.equals(member);
  }

  /** Returns whether any member has acquired the record and not yet acknowledged it. */
  boolean isAcquired() {
    return state == RecordState.ACQUIRED && pendingState == null;
  }

  /** Returns whether the record still has to be written to the dead-letter topic. */
  boolean isArchiving() {
    return state == RecordState.ARCHIVING && pendingState == null;
  }

  InFlightState acquiredBy(String member, long untilMs) {
    return new InFlightState(
        RecordState.ACQUIRED, (short) (deliveryCount + 1), member, untilMs, null);
  }

  InFlightState lockedUntil(long untilMs) {
    return new InFlightState(state, deliveryCount, memberId, untilMs, null);
  }

  /**
   * Returns a copy of this delivery state with a pending change to the given record state. The
   * change takes effect once the share coordinator has persisted it.
   */
  InFlightState withPendingState(RecordState after) {
    return new InFlightState(state, deliveryCount, memberId, lockedUntilMs, after);
  }

  /** Returns the record's delivery state once its pending state change has been persisted. */
  InFlightState committed() {
    return pendingState == null ? this : of(pendingState, deliveryCount);
  }

  /**
   * Returns the record's delivery state after its pending state change is rolled back. The member
   * keeps its acquisition lock.
   */
  InFlightState rolledBack() {
    return pendingState == null ? this : lockedUntil(lockedUntilMs);
  }
}
