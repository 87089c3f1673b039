package io.castellan.server.kafka.replication.core;

import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * Tracks a partition's followers on its leader, and derives the high watermark and the ISR changes
 * to propose. At most one ISR change is pending at a time.
 */
public final class IsrTracker {
  private final int localBrokerId;
  private final long maxLagMs;
  private final IsrEligibilityChecker isrEligibility;
  private final Map<Integer, FollowerReplicaState> followers = new LinkedHashMap<>();
  private @Nullable InitialLeaderPartitionState leaderState;
  private List<Integer> isr = List.of();
  private int partitionEpoch = -1;
  private @Nullable IsrChange pendingChange;

  /**
   * The time until which an unanswered AlterPartition request for the pending ISR change may still
   * reach the controller.
   */
  private long uncertainUntilMs;

  /**
   * Creates a tracker that is not leading yet.
   *
   * @param maxLagMs {@code replica.lag.time.max.ms}
   * @param isrEligibility decides which replicas may join the ISR
   */
  public IsrTracker(int localBrokerId, long maxLagMs, IsrEligibilityChecker isrEligibility) {
    this.localBrokerId = localBrokerId;
    this.maxLagMs = maxLagMs;
    this.isrEligibility = isrEligibility;
  }

  /** Becomes leader, or continues as leader in a newer epoch. */
  public void becomeLeader(InitialLeaderPartitionState newState, long leaderEndOffset, long nowMs) {
    // If an epoch was skipped, another broker may have led in between and the followers may have
    // truncated, so their offsets are stale.
    boolean newLeader =
        leaderState == null || newState.leaderEpoch() != leaderState.leaderEpoch() + 1;
    followers.keySet().retainAll(newState.replicas());
    for (int replica : newState.replicas()) {
      if (replica != localBrokerId) {
        followers
            .computeIfAbsent(replica, FollowerReplicaState::new)
            .resetForLeaderEpoch(
                newLeader, newState.isr().contains(replica), leaderEndOffset, nowMs);
      }
    }
    leaderState = newState;
    isr = newState.isr();
    partitionEpoch = newState.partitionEpoch();
    pendingChange = null;
  }

  /**
   * Takes the replicas of a state within the leader epoch, and its ISR if that is newer. A pending
   * change is based on an older partition epoch then, so it can no longer be committed.
   */
  public void amend(
      List<Integer> replicas,
      List<Integer> newIsr,
      int newPartitionEpoch,
      long leaderEndOffset,
      long nowMs) {
    boolean isNewer = newPartitionEpoch > partitionEpoch;
    followers.keySet().retainAll(replicas);
    for (int replica : replicas) {
      boolean hasLeft = isNewer && isr.contains(replica) && !newIsr.contains(replica);
      if (replica != localBrokerId && (hasLeft || !followers.containsKey(replica))) {
        // A follower that the controller has removed must not hold back the high watermark.
        followers
            .computeIfAbsent(replica, FollowerReplicaState::new)
            .resetForLeaderEpoch(false, newIsr.contains(replica), leaderEndOffset, nowMs);
      }
    }
    if (isNewer) {
      isr = List.copyOf(newIsr);
      partitionEpoch = newPartitionEpoch;
      pendingChange = null;
    }
  }

  /** Gives up leadership and clears all follower state. */
  public void resign() {
    leaderState = null;
    followers.clear();
    isr = List.of();
    pendingChange = null;
  }

  /** Returns the last ISR known to be committed to the partition state znode. */
  public List<Integer> isr() {
    return isr;
  }

  /** Returns the partition epoch at which the ISR returned by {@link #isr} was committed. */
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
      long leaderEndOffset,
      long nowMs) {
    FollowerReplicaState state = followers.get(follower);
    if (state == null) {
      return false;
    }
    state.onFetch(fetchOffset, startOffset, brokerEpoch, leaderEndOffset, nowMs);
    return true;
  }

  /**
   * Records that a follower stayed caught up while this partition was idle. A separate call is
   * needed because the leader skips an idle partition when it serves the follower's Fetch requests.
   *
   * @param fetchTimeMs the time of the follower's last fetch before the leader's log grew
   */
  public void onCaughtUpWhileParked(int follower, long fetchTimeMs) {
    FollowerReplicaState state = followers.get(follower);
    if (state != null) {
      state.onCaughtUpWhileParked(fetchTimeMs);
    }
  }

  /**
   * Returns the new high watermark: the lowest log end offset in the maximal ISR and among the
   * caught-up followers that are about to join the ISR. A follower whose addition to the ISR was
   * rejected does not count, because its broker may be shutting down and never fetch again.
   *
   * @param current the current high watermark, which never decreases
   * @param minInsyncReplicas the topic's minimum ISR, capped at the replica count; below it the
   *     high watermark does not advance
   */
  public long highWatermark(long current, long leaderEndOffset, int minInsyncReplicas, long nowMs) {
    if (isr.size() < Math.min(minInsyncReplicas, followers.size() + 1)) {
      return current;
    }
    long lowest = leaderEndOffset;
    for (FollowerReplicaState follower : followers.values()) {
      if (follower.logEndOffset() < lowest
          && (isInMaximalIsr(follower.brokerId())
              || (!follower.isIsrJoinRejected()
                  && follower.isCaughtUp(leaderEndOffset, nowMs, maxLagMs)
                  && isEligible(follower)))) {
        lowest = follower.logEndOffset();
      }
    }
    return Math.max(current, lowest);
  }

  /**
   * Returns the low watermark: the lowest log start offset among the live replicas. One that is
   * outside the ISR and does not fetch, as on a full disk, does not count.
   */
  public long lowWatermark(long leaderStartOffset, long nowMs) {
    long lowest = leaderStartOffset;
    for (FollowerReplicaState follower : followers.values()) {
      if (isEligible(follower)
          && (isInMaximalIsr(follower.brokerId()) || follower.hasFetchedSince(nowMs - maxLagMs))) {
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
  public long maxIsrLogStartOffset(long leaderStartOffset) {
    long highest = leaderStartOffset;
    for (FollowerReplicaState follower : followers.values()) {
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
  public @Nullable IsrChange maybeExpandIsr(int follower, long highWatermark) {
    InitialLeaderPartitionState current = leaderState;
    FollowerReplicaState state = followers.get(follower);
    if (current == null
        || state == null
        || pendingChange != null
        || isr.contains(follower)
        || state.logEndOffset() < Math.max(highWatermark, current.epochStartOffset())
        || !isEligible(state)) {
      return null;
    }
    List<Integer> proposedIsr = new ArrayList<>(isr);
    proposedIsr.add(follower);
    state.onIsrJoinProposed();
    return propose(current, proposedIsr);
  }

  /**
   * Proposes removing the ISR members that have not caught up within {@code
   * replica.lag.time.max.ms}. Call this at half that interval.
   *
   * @return the change to submit, which is now pending, or null
   */
  public @Nullable IsrChange maybeShrinkIsr(long leaderEndOffset, long nowMs) {
    InitialLeaderPartitionState current = leaderState;
    if (current == null || pendingChange != null) {
      return null;
    }
    List<Integer> proposedIsr = new ArrayList<>();
    for (int member : isr) {
      FollowerReplicaState follower = followers.get(member);
      if (member == localBrokerId
          || (follower != null && follower.isCaughtUp(leaderEndOffset, nowMs, maxLagMs))) {
        proposedIsr.add(member);
      }
    }
    return proposedIsr.size() < isr.size() ? propose(current, proposedIsr) : null;
  }

  /** Returns the pending ISR change, for a retry, or null if there is none. */
  public @Nullable IsrChange pendingChange() {
    return pendingChange;
  }

  /**
   * Records that a request for the pending ISR change got no response.
   *
   * <p>The request may still reach the controller and be committed. For {@code
   * replica.lag.time.max.ms}, the change therefore stays pending even if a retry is rejected. The
   * time limit is needed because a pending change that adds a dead replica would otherwise hold
   * back the high watermark forever.
   */
  public void onOutcomeUnknown(long nowMs) {
    uncertainUntilMs = nowMs + maxLagMs;
  }

  /** Returns true if the given ISR change is the one that is currently pending. */
  public boolean isPending(IsrChange change) {
    return change.equals(pendingChange);
  }

  /**
   * Applies a committed partition state.
   *
   * @return false if the state is from another leader epoch or is not newer than the current one
   */
  public boolean onCommitted(int leaderEpoch, List<Integer> committedIsr, int newPartitionEpoch) {
    InitialLeaderPartitionState current = leaderState;
    if (current == null
        || current.leaderEpoch() != leaderEpoch
        || newPartitionEpoch <= partitionEpoch) {
      // Ignore the stale state. A late response to an earlier change must not be taken for the
      // response to the pending one.
      return false;
    }
    isr = List.copyOf(committedIsr);
    partitionEpoch = newPartitionEpoch;
    pendingChange = null;
    return true;
  }

  /**
   * Handles the rejection of an ISR change because a replica is not eligible.
   *
   * @return false if an earlier request for the change may still be committed, so the change must
   *     be {@linkplain #pendingChange retried} until it is committed or the controller sends new
   *     state
   */
  public boolean onRejected(IsrChange rejected, long nowMs) {
    if (nowMs < uncertainUntilMs || !rejected.equals(pendingChange)) {
      return false;
    }
    pendingChange = null;
    for (FollowerReplicaState follower : followers.values()) {
      if (rejected.isr().contains(follower.brokerId()) && !isr.contains(follower.brokerId())) {
        follower.onIsrJoinRejected();
      }
    }
    return true;
  }

  private IsrChange propose(InitialLeaderPartitionState current, List<Integer> proposedIsr) {
    List<Long> epochs = new ArrayList<>(proposedIsr.size());
    for (int member : proposedIsr) {
      FollowerReplicaState follower = followers.get(member);
      epochs.add(follower == null ? -1 : follower.brokerEpoch());
    }
    IsrChange change = new IsrChange(proposedIsr, epochs, current.leaderEpoch(), partitionEpoch);
    pendingChange = change;
    uncertainUntilMs = Long.MIN_VALUE;
    return change;
  }

  private boolean isInMaximalIsr(int replica) {
    IsrChange pending = pendingChange;
    return isr.contains(replica) || (pending != null && pending.isr().contains(replica));
  }

  private boolean isEligible(FollowerReplicaState follower) {
    return isrEligibility.isEligible(follower.brokerId(), follower.brokerEpoch());
  }
}
