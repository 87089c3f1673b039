package io.castellan.server.kafka.group.classic;

/**
 * The timeout of the join phase or sync phase of a classic rebalance. Owned by its group.
 *
 * <p>The first rebalance of an empty group waits for the initial rebalance delay. The delay repeats
 * as long as new members joined during it, up to the rebalance timeout (KIP-134).
 */
final class RebalanceTimer {
  private final int initialDelayMs;
  private long deadlineMs = Long.MAX_VALUE;
  private boolean inInitialDelay;
  private long remainingMs;
  private boolean newMemberAdded;

  RebalanceTimer(int initialDelayMs) {
    this.initialDelayMs = initialDelayMs;
  }

  /** Starts the timeout of a join or sync phase. */
  void start(long nowMs, int timeoutMs) {
    inInitialDelay = false;
    deadlineMs = nowMs + timeoutMs;
  }

  /** Starts the initial rebalance delay of an empty group. */
  void startInitialDelay(long nowMs, int timeoutMs) {
    if (initialDelayMs <= 0) {
      start(nowMs, timeoutMs);
      return;
    }
    inInitialDelay = true;
    remainingMs = Math.max(timeoutMs - initialDelayMs, 0);
    newMemberAdded = false;
    deadlineMs = nowMs + initialDelayMs;
  }

  /**
   * Records that a new member joined, so that the initial rebalance delay is extended when it
   * expires.
   */
  void onNewMember() {
    newMemberAdded = true;
  }

  /**
   * Returns whether the initial delay is running, during which joins wait even if all known members
   * have joined.
   */
  boolean isInInitialDelay() {
    return inInitialDelay;
  }

  long deadlineMs() {
    return deadlineMs;
  }

  boolean isExpired(long nowMs) {
    return deadlineMs <= nowMs;
  }

  /**
   * Extends the initial rebalance delay when it expires, if a new member joined during the delay.
   * Returns whether the delay was extended.
   */
  boolean tryExtend(long nowMs) {
    if (!inInitialDelay || !newMemberAdded || remainingMs == 0) {
      inInitialDelay = false;
      return false;
    }
    long extraMs = Math.min(initialDelayMs, remainingMs);
    remainingMs -= extraMs;
    newMemberAdded = false;
    deadlineMs = nowMs + extraMs;
    return true;
  }

  /** Cancels the rebalance timeout. */
  void cancel() {
    deadlineMs = Long.MAX_VALUE;
  }
}
