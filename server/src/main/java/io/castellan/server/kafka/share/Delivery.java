package io.castellan.server.kafka.share;

import org.jspecify.annotations.Nullable;

/**
 * The delivery state of a record on the partition leader.
 *
 * @param state the state in effect
 * @param count the number of deliveries so far
 * @param memberId the member that acquired the record; empty if it is not acquired
 * @param lockedUntilMs the expiration time of the acquisition lock
 * @param next the state that is being written, or null. While it is set, the record cannot be
 *     acquired or acknowledged
 */
record Delivery(
    RecordState state,
    short count,
    String memberId,
    long lockedUntilMs,
    @Nullable RecordState next) {
  private static final String NOBODY = "";

  /** The state of a record that was never delivered. */
  static final Delivery FRESH = of(RecordState.AVAILABLE, (short) 0);

  /**
   * The state of an offset with nothing to deliver, such as a compacted record or a transaction
   * marker.
   */
  static final Delivery SKIPPED = of(RecordState.ARCHIVED, (short) 0);

  static Delivery of(RecordState state, short count) {
    return new Delivery(state, count, NOBODY, 0, null);
  }

  /** Returns whether the record can be acquired. */
  boolean isAvailable() {
    return state == RecordState.AVAILABLE && next == null;
  }

  /** Returns whether the given member has acquired the record and not yet acknowledged it. */
  boolean isHeldBy(String member) {
    return isHeld() && memberId.equals(member);
  }

  /** Returns whether any member has acquired the record and not yet acknowledged it. */
  boolean isHeld() {
    return state == RecordState.ACQUIRED && next == null;
  }

  /** Returns whether the record still has to be written to the dead-letter topic. */
  boolean isDying() {
    return state == RecordState.ARCHIVING && next == null;
  }

  Delivery acquiredBy(String member, long untilMs) {
    return new Delivery(RecordState.ACQUIRED, (short) (count + 1), member, untilMs, null);
  }

  Delivery lockedUntil(long untilMs) {
    return new Delivery(state, count, memberId, untilMs, null);
  }

  /** Returns a copy with a state transition that is being written. */
  Delivery becoming(RecordState after) {
    return new Delivery(state, count, memberId, lockedUntilMs, after);
  }

  /** Returns the state after the pending transition is committed. */
  Delivery settled() {
    return next == null ? this : of(next, count);
  }

  /** Returns the state after the pending transition is rolled back; the member keeps its lock. */
  Delivery reverted() {
    return next == null ? this : lockedUntil(lockedUntilMs);
  }
}
