package io.castellan.server.kafka.group.classic;

/**
 * The timeout of the join phase or sync phase of a classic rebalance. Owned by its group.
 *
 * <p>The first rebalance of an empty group waits for the initial rebalance delay. The delay repeats
 * as long as new members joined during it, up to the rebalance timeout (KIP-134).
 */
final class Phase {
  private final int delayMs;
  private long endsMs = Long.MAX_VALUE;
  private boolean gathering;
  private long gatheringLeftMs;
  private boolean newcomer;

  Phase(int delayMs) {
    this.delayMs = delayMs;
  }

  /** Starts the timeout of a join or sync phase. */
  void start(long nowMs, int timeoutMs) {
    gathering = false;
    endsMs = nowMs + timeoutMs;
  }

  /** Starts the initial rebalance delay of an empty group. */
  void startGathering(long nowMs, int timeoutMs) {
    if (delayMs <= 0) {
      start(nowMs, timeoutMs);
      return;
    }
    gathering = true;
    gatheringLeftMs = Math.max(timeoutMs - delayMs, 0);
    newcomer = false;
    endsMs = nowMs + delayMs;
  }

  /** Records that a new member joined. */
  void onNewcomer() {
    newcomer = true;
  }

  /**
   * Returns whether the initial delay is running, during which joins wait even if all known members
   * have joined.
   */
  boolean isGathering() {
    return gathering;
  }

  long endsMs() {
    return endsMs;
  }

  boolean isOver(long nowMs) {
    return endsMs <= nowMs;
  }

  /**
   * Repeats the expired initial delay if a new member joined during it, and returns whether it did.
   */
  boolean extend(long nowMs) {
    if (!gathering || !newcomer || gatheringLeftMs == 0) {
      gathering = false;
      return false;
    }
    long extraMs = Math.min(delayMs, gatheringLeftMs);
    gatheringLeftMs -= extraMs;
    newcomer = false;
    endsMs = nowMs + extraMs;
    return true;
  }

  /** Cancels the timeout. */
  void stop() {
    endsMs = Long.MAX_VALUE;
  }
}
