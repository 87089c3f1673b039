package io.castellan.server.kafka.replica;

import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * Tracks a partition's followers on its leader, and derives the high watermark and the ISR changes
 * to propose. At most one ISR change is pending at a time.
 */
public final class Replicas {
  private final int self;
  private final long lagLimitMs;
  private final Membership members;
  private final Map<Integer, Follower> followers = new LinkedHashMap<>();
  private @Nullable Leadership leadership;
  private List<Integer> isr = List.of();
  private int partitionEpoch = -1;
  private @Nullable IsrChange underWay;

  /**
   * The time until which an earlier request for the pending change may still reach the controller.
   */
  private long uncertainUntilMs;

  /**
   * Creates a tracker that is not leading yet.
   *
   * @param maxLagMs {@code replica.lag.time.max.ms}
   * @param isrEligibility decides which replicas may join the ISR
   */
  public Replicas(int self, long lagLimitMs, Membership members) {
    this.self = self;
    this.lagLimitMs = lagLimitMs;
    this.members = members;
  }

  /** Becomes leader, or continues as leader in a newer epoch. */
  public void onLeadership(Leadership decided, long leaderEnd, long nowMs) {
    // If an epoch was skipped, another broker may have led in between and the followers may have
    // truncated, so their offsets are stale.
    boolean newLeader = leadership == null || decided.leaderEpoch() != leadership.leaderEpoch() + 1;
    followers.keySet().retainAll(decided.replicas());
    for (int replica : decided.replicas()) {
      if (replica != self) {
        followers
            .computeIfAbsent(replica, Follower::new)
            .onDecision(newLeader, decided.isr().contains(replica), leaderEnd, nowMs);
      }
    }
    leadership = decided;
    isr = decided.isr();
    partitionEpoch = decided.partitionEpoch();
    underWay = null;
  }

  /** Gives up leadership and clears all follower state. */
  public void onFollow() {
    leadership = null;
    followers.clear();
    isr = List.of();
    underWay = null;
  }

  /** Returns the last ISR known to be committed to the partition state znode. */
  public List<Integer> isr() {
    return isr;
  }

  /** Returns the partition epoch of {@link #isr}. */
  public int partitionEpoch() {
    return partitionEpoch;
  }

  /**
   * Records a follower's fetch.
   *
   * @param fetchOffset the follower's log end offset
   * @param startOffset the follower's log start offset, or -1 if it sent none
   * @param brokerEpoch the follower's broker epoch, or -1 if it sent none
   * @return false if the broker is not a replica of this partition
   */
  public boolean onFetch(
      int follower,
      long fetchOffset,
      long startOffset,
      long brokerEpoch,
      long leaderEnd,
      long nowMs) {
    Follower known = followers.get(follower);
    if (known == null) {
      return false;
    }
    known.onFetch(fetchOffset, startOffset, brokerEpoch, leaderEnd, nowMs);
    return true;
  }

  /**
   * Records that a parked follower was caught up, although its fetches skipped this partition.
   *
   * @param fetchTimeMs the time of its last fetch before the leader's log grew
   */
  public void onRested(int follower, long fetchedMs) {
    Follower known = followers.get(follower);
    if (known != null) {
      known.onRested(fetchedMs);
    }
  }

  /**
   * Returns the new high watermark: the lowest log end offset in the maximal ISR and among
   * caught-up followers that are about to join. A follower whose join was rejected does not count,
   * because a broker that is shutting down may catch up and then never fetch again.
   *
   * @param current the current high watermark, which never decreases
   * @param minInsyncReplicas the topic's minimum ISR, capped at the replica count; below it the
   *     high watermark does not advance
   */
  public long highWatermark(long current, long leaderEnd, int minInsyncReplicas, long nowMs) {
    if (isr.size() < Math.min(minInsyncReplicas, followers.size() + 1)) {
      return current;
    }
    long lowest = leaderEnd;
    for (Follower follower : followers.values()) {
      if (follower.logEndOffset() < lowest
          && (mayBeInSync(follower.brokerId())
              || (!follower.isRefused()
                  && follower.isCaughtUp(leaderEnd, nowMs, lagLimitMs)
                  && mayJoin(follower)))) {
        lowest = follower.logEndOffset();
      }
    }
    return Math.max(current, lowest);
  }

  /** Returns the low watermark: the lowest log start offset among the live replicas. */
  public long lowWatermark(long leaderStart) {
    long lowest = leaderStart;
    for (Follower follower : followers.values()) {
      if (members.mayJoin(follower.brokerId(), follower.brokerEpoch())) {
        lowest = Math.min(lowest, follower.logStartOffset());
      }
    }
    return lowest;
  }

  /**
   * Returns the highest log start offset in the ISR. Replicas apply retention independently, so
   * theirs can differ.
   *
   * @return the offset, or {@code Long.MAX_VALUE} while any member has not reported one
   */
  public long commonStart(long leaderStart) {
    long highest = leaderStart;
    for (Follower follower : followers.values()) {
      if (isr.contains(follower.brokerId())) {
        highest =
            follower.logStartOffset() < 0
                ? Long.MAX_VALUE
                : Math.max(highest, follower.logStartOffset());
      }
    }
    return highest;
  }

  /**
   * Proposes adding a follower to the ISR if it has reached both the high watermark and the start
   * of the current leader epoch.
   *
   * @return the change to submit, which is now pending, or null
   */
  public @Nullable IsrChange expansion(int follower, long highWatermark) {
    Leadership led = leadership;
    Follower known = followers.get(follower);
    if (led == null
        || known == null
        || underWay != null
        || isr.contains(follower)
        || known.logEndOffset() < Math.max(highWatermark, led.startOffset())
        || !mayJoin(known)) {
      return null;
    }
    List<Integer> wanted = new ArrayList<>(isr);
    wanted.add(follower);
    known.onAsked();
    return ask(led, wanted);
  }

  /**
   * Proposes removing the ISR members that have not caught up within {@code
   * replica.lag.time.max.ms}. Call this at half that interval.
   *
   * @return the change to submit, which is now pending, or null
   */
  public @Nullable IsrChange shrinkage(long leaderEnd, long nowMs) {
    Leadership led = leadership;
    if (led == null || underWay != null) {
      return null;
    }
    List<Integer> wanted = new ArrayList<>();
    for (int member : isr) {
      Follower follower = followers.get(member);
      if (member == self
          || (follower != null && follower.isCaughtUp(leaderEnd, nowMs, lagLimitMs))) {
        wanted.add(member);
      }
    }
    return wanted.size() < isr.size() ? ask(led, wanted) : null;
  }

  /** Returns the pending ISR change, for a retry, or null if there is none. */
  public @Nullable IsrChange again() {
    return underWay;
  }

  /**
   * Records that a request for the pending change got no response.
   *
   * <p>That request may still arrive and be committed, so rejections are ignored for {@code
   * replica.lag.time.max.ms}. The limit is needed because a dead replica is rejected every time,
   * and it holds back the high watermark until a rejection is accepted.
   */
  public void onLost(long nowMs) {
    uncertainUntilMs = nowMs + lagLimitMs;
  }

  /** Returns true if this is the pending ISR change. */
  public boolean isUnderWay(IsrChange change) {
    return change.equals(underWay);
  }

  /**
   * Applies a committed partition state.
   *
   * @return false if the state is from another leader epoch or is not newer than the current one
   */
  public boolean onWritten(int leaderEpoch, List<Integer> writtenIsr, int epoch) {
    Leadership led = leadership;
    if (led == null || led.leaderEpoch() != leaderEpoch || epoch <= partitionEpoch) {
      // a late response must not be taken for the response to the pending change
      return false;
    }
    isr = List.copyOf(writtenIsr);
    partitionEpoch = epoch;
    underWay = null;
    return true;
  }

  /**
   * Handles the rejection of a change because a replica is not eligible.
   *
   * @return false if an earlier request may still be committed, so the change must be {@linkplain
   *     #again retried} until it is committed or the controller sends new state
   */
  public boolean onRefused(IsrChange refused, long nowMs) {
    if (nowMs < uncertainUntilMs || !refused.equals(underWay)) {
      return false;
    }
    underWay = null;
    for (Follower follower : followers.values()) {
      if (refused.isr().contains(follower.brokerId()) && !isr.contains(follower.brokerId())) {
        follower.onRefused();
      }
    }
    return true;
  }

  private IsrChange ask(Leadership led, List<Integer> wanted) {
    List<Long> epochs = new ArrayList<>(wanted.size());
    for (int member : wanted) {
      Follower follower = followers.get(member);
      epochs.add(follower == null ? -1 : follower.brokerEpoch());
    }
    IsrChange change = new IsrChange(wanted, epochs, led.leaderEpoch(), partitionEpoch);
    underWay = change;
    uncertainUntilMs = Long.MIN_VALUE;
    return change;
  }

  private boolean mayBeInSync(int replica) {
    IsrChange asked = underWay;
    return isr.contains(replica) || (asked != null && asked.isr().contains(replica));
  }

  private boolean mayJoin(Follower follower) {
    return members.mayJoin(follower.brokerId(), follower.brokerEpoch());
  }
}
