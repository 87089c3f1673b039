package io.castellan.server.kafka.group.common;

import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;

/**
 * Tracks one deadline per group member. Owned by its group.
 *
 * <p>Every heartbeat extends a deadline, so that operation is O(1) and does not move the timer. The
 * timer stays at the earliest deadline set so far, and the members are scanned only when it fires.
 */
final class GroupMemberDeadlines {
  private final Map<String, Long> byMember = new HashMap<>();
  private long wakeAtMs = Long.MAX_VALUE;

  /** Sets a member's deadline. */
  void set(String memberId, long deadlineMs) {
    byMember.put(memberId, deadlineMs);
    wakeAtMs = Math.min(wakeAtMs, deadlineMs);
  }

  /** Sets a member's deadline unless it already has one. */
  void setIfAbsent(String memberId, long deadlineMs) {
    if (!byMember.containsKey(memberId)) {
      set(memberId, deadlineMs);
    }
  }

  /** Returns whether the member has a deadline. */
  boolean has(String memberId) {
    return byMember.containsKey(memberId);
  }

  /** Cancels a member's deadline. */
  void clear(String memberId) {
    byMember.remove(memberId);
  }

  /** Returns when to next check for expired members: at or before the earliest member deadline. */
  long wakeAtMs() {
    return wakeAtMs;
  }

  /** Removes and returns the members whose deadline has passed, sorted by id. */
  List<String> pollExpired(long nowMs) {
    if (nowMs < wakeAtMs) {
      return List.of();
    }
    List<String> expired = new ArrayList<>();
    wakeAtMs = Long.MAX_VALUE;
    byMember.forEach((memberId, deadlineMs) -> {
      if (deadlineMs <= nowMs) {
        expired.add(memberId);
      } else {
        wakeAtMs = Math.min(wakeAtMs, deadlineMs);
      }
    });
    expired.forEach(byMember::remove);
    expired.sort(null);
    return expired;
  }
}
