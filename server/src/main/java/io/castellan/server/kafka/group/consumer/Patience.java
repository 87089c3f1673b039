package io.castellan.server.kafka.group.consumer;

import io.castellan.server.kafka.group.base.Deadlines;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Set;

/**
 * The session timeouts and rebalance timeouts of a consumer group's members. Owned by its group.
 */
final class Patience {
  /** The delay before retrying the removal of a member after the write failed. */
  private static final int RETRY_MS = 1000;

  private final Deadlines sessions = new Deadlines();
  private final Deadlines tasks = new Deadlines();

  void heardOf(String memberId, long untilMs) {
    sessions.set(memberId, untilMs);
  }

  /** Starts or restarts the time in which a member must revoke partitions, rejoin or sync. */
  void expect(String memberId, long untilMs) {
    tasks.set(memberId, untilMs);
  }

  /** Starts the rebalance timeout unless it is already running. */
  void remind(String memberId, long untilMs) {
    tasks.setIfNone(memberId, untilMs);
  }

  void done(String memberId) {
    tasks.clear(memberId);
  }

  /**
   * Updates the rebalance timeout after a reconciliation step. It runs only while the member has
   * unrevoked partitions.
   */
  void stepped(String memberId, CurrentAssignment before, CurrentAssignment after, long untilMs) {
    if (after.state() != MemberState.REVOKING) {
      done(memberId);
    } else if (!after.equals(before)) {
      expect(memberId, untilMs);
    } else {
      // The timeout may have fired, with a heartbeat arriving before the member was removed.
      remind(memberId, untilMs);
    }
  }

  /** Cancels both timeouts of a removed member. */
  void forget(String memberId) {
    sessions.clear(memberId);
    tasks.clear(memberId);
  }

  /** Gives a member a short session if its removal was rolled back and it has none. */
  void retry(String memberId, long nowMs) {
    sessions.setIfNone(memberId, nowMs + RETRY_MS);
  }

  /** Returns whether the member has no running session. */
  boolean isOver(String memberId) {
    return !sessions.has(memberId);
  }

  long wakeAtMs() {
    return Math.min(sessions.wakeAtMs(), tasks.wakeAtMs());
  }

  /**
   * Returns the members with an expired timeout. A heartbeat that arrives before their removal
   * still renews the session.
   */
  List<String> takeDue(long nowMs) {
    Set<String> due = new LinkedHashSet<>(sessions.takeDue(nowMs));
    due.addAll(tasks.takeDue(nowMs));
    due.forEach(this::forget);
    return List.copyOf(due);
  }
}
