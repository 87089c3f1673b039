package io.castellan.server.kafka.group.common;

import java.util.LinkedHashSet;
import java.util.List;
import java.util.Set;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * The session timeouts and rebalance timeouts of the members of a consumer, share or streams group.
 * Owned by its group.
 *
 * <p>A member expires in two steps, because its removal may have to wait for a log write. First,
 * {@link #pollExpired} ends the member's session. Later, a queued operation removes the member if
 * {@link #isExpired} is still true. A heartbeat between the two steps renews the session, so the
 * member stays.
 */
public final class MemberTimeouts {
  /** The delay before retrying the removal of a member after the write failed. */
  private static final int RETRY_MS = 1000;

  private final GroupTable<?> members;
  private final GroupMemberDeadlines sessions = new GroupMemberDeadlines();
  private final GroupMemberDeadlines rebalances = new GroupMemberDeadlines();

  /**
   * Whether a failed log write has just been rolled back. The rollback may have put removed members
   * back in the group, and they still need a session timeout.
   */
  private boolean rolledBack;

  /**
   * Creates the timeout tracker, with no timeout running.
   *
   * @param members the group's members by member id
   */
  public MemberTimeouts(GroupTable<?> members) {
    this.members = members;
  }

  /** Starts or extends a member's session. */
  public void renewSession(String memberId, long deadlineMs) {
    sessions.set(memberId, deadlineMs);
  }

  /** Cancels the session timeout and the rebalance timeout of a removed member. */
  public void cancelAll(String memberId) {
    sessions.clear(memberId);
    rebalances.clear(memberId);
  }

  // ---- rebalance timeout ----

  /**
   * Starts or restarts a member's rebalance timeout: the deadline for revoking its assignment, or
   * for sending JoinGroup or SyncGroup.
   */
  public void scheduleRebalanceTimeout(String memberId, long deadlineMs) {
    rebalances.set(memberId, deadlineMs);
  }

  /** Starts the rebalance timeout unless it is already running. */
  public void scheduleRebalanceTimeoutIfAbsent(String memberId, long deadlineMs) {
    rebalances.setIfAbsent(memberId, deadlineMs);
  }

  /** Cancels the rebalance timeout and leaves the session running. */
  public void cancelRebalanceTimeout(String memberId) {
    rebalances.clear(memberId);
  }

  /**
   * Updates a member's rebalance timeout after a reconciliation step. The timeout runs only while
   * the member has partitions or tasks to revoke.
   *
   * @param before null if the member has just been loaded
   */
  public void onReconciled(
      String memberId,
      @Nullable MemberAssignment<?> before,
      MemberAssignment<?> after,
      long deadlineMs) {
    if (after.state() != MemberState.UNREVOKED) {
      cancelRebalanceTimeout(memberId);
    } else if (!after.equals(before)) {
      scheduleRebalanceTimeout(memberId, deadlineMs);
    } else {
      // Restart the rebalance timeout if it is not running. This happens if the timeout expired,
      // but this heartbeat arrived before the member was removed.
      scheduleRebalanceTimeoutIfAbsent(memberId, deadlineMs);
    }
  }

  // ---- expiry ----

  /**
   * Returns when to next check for expired members: at or before the earliest session or rebalance
   * deadline.
   */
  public long wakeAtMs() {
    return Math.min(sessions.wakeAtMs(), rebalances.wakeAtMs());
  }

  /**
   * Returns the members whose session timeout or rebalance timeout has expired, and stops tracking
   * their sessions.
   */
  public List<String> pollExpired(long nowMs) {
    Set<String> expired = new LinkedHashSet<>(sessions.pollExpired(nowMs));
    expired.addAll(rebalances.pollExpired(nowMs));
    expired.forEach(sessions::clear);
    return List.copyOf(expired);
  }

  /**
   * Returns whether the member's session has expired and the member has not yet been removed from
   * the group.
   */
  public boolean isExpired(String memberId) {
    return !sessions.has(memberId) && members.get(memberId) != null;
  }

  /** Removes the members that {@link #pollExpired} returned, once their operation has its turn. */
  void removeExpired(List<String> memberIds, Consumer<String> removeMember) {
    for (String memberId : memberIds) {
      // Skip a member that renewed its session with a heartbeat while the operation was queued.
      if (isExpired(memberId)) {
        removeMember.accept(memberId);
      }
    }
  }

  // ---- failed writes ----

  /**
   * Schedules another attempt to remove a member whose removal was rolled back. The member gets a
   * short session timeout, unless it has sent a heartbeat in the meantime. Otherwise a dead member
   * would stay in the group forever.
   */
  private void scheduleRemovalRetry(String memberId, long nowMs) {
    sessions.setIfAbsent(memberId, nowMs + RETRY_MS);
  }

  /**
   * Records that a failed log write was rolled back. The rollback may have put removed members back
   * in the group.
   */
  public void onRollback() {
    rolledBack = true;
  }

  /**
   * Called after each log write. If a failed write was rolled back, members that it removed are
   * back in the group, so their removal is scheduled again.
   */
  public void onWritten(long nowMs) {
    if (rolledBack) {
      rolledBack = false;
      members.rows().keySet().forEach(memberId -> scheduleRemovalRetry(memberId, nowMs));
    }
  }
}
