package io.castellan.server.kafka.group.consumer;

import io.castellan.server.kafka.group.common.MemberDeadlines;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Set;

/**
 * The session timeouts and rebalance timeouts of a consumer group's members. Owned by its group.
 */
final class MemberTimeouts {
  /** The delay before retrying the removal of a member after the write failed. */
  private static final int RETRY_MS = 1000;

  private final MemberDeadlines sessions = new MemberDeadlines();
  private final MemberDeadlines rebalances = new MemberDeadlines();

  void renewSession(String memberId, long deadlineMs) {
    sessions.set(memberId, deadlineMs);
  }

  /** Starts or restarts the time in which a member must revoke partitions, rejoin or sync. */
  void scheduleRebalanceTimeout(String memberId, long deadlineMs) {
    rebalances.set(memberId, deadlineMs);
  }

  /** Starts the rebalance timeout unless it is already running. */
  void scheduleRebalanceTimeoutIfAbsent(String memberId, long deadlineMs) {
    rebalances.setIfAbsent(memberId, deadlineMs);
  }

  void cancelRebalanceTimeout(String memberId) {
    rebalances.clear(memberId);
  }

  /**
   * Updates the rebalance timeout after a reconciliation step. It runs only while the member has
   * unrevoked partitions.
   */
  void onReconciled(
      String memberId,
      ConsumerMemberAssignment before,
      ConsumerMemberAssignment after,
      long deadlineMs) {
    if (after.state() != ConsumerMemberState.UNREVOKED_PARTITIONS) {
      cancelRebalanceTimeout(memberId);
    } else if (!after.equals(before)) {
      scheduleRebalanceTimeout(memberId, deadlineMs);
    } else {
      // The timeout may have fired, with a heartbeat arriving before the member was removed.
      scheduleRebalanceTimeoutIfAbsent(memberId, deadlineMs);
    }
  }

  /** Cancels both timeouts of a removed member. */
  void cancelAll(String memberId) {
    sessions.clear(memberId);
    rebalances.clear(memberId);
  }

  /** Gives a member a short session if its removal was rolled back and it has none. */
  void scheduleRemovalRetry(String memberId, long nowMs) {
    sessions.setIfAbsent(memberId, nowMs + RETRY_MS);
  }

  /** Returns whether the member has no running session. */
  boolean isExpired(String memberId) {
    return !sessions.has(memberId);
  }

  long wakeAtMs() {
    return Math.min(sessions.wakeAtMs(), rebalances.wakeAtMs());
  }

  /**
   * Returns the members with an expired timeout. A heartbeat that arrives before their removal
   * still renews the session.
   */
  List<String> pollExpired(long nowMs) {
    Set<String> expired = new LinkedHashSet<>(sessions.pollExpired(nowMs));
    expired.addAll(rebalances.pollExpired(nowMs));
    expired.forEach(this::cancelAll);
    return List.copyOf(expired);
  }
}
