package io.castellan.server.zk.metrics;

import static io.castellan.server.metrics.SummaryMetric.Detail.ADVANCED;
import static io.castellan.server.metrics.SummaryMetric.Detail.BASIC;

import io.castellan.server.metrics.MetricRegistry;
import io.castellan.server.metrics.SingleWriterCounter;
import io.castellan.server.metrics.SummaryMetric;

/** The election, sync and broadcast metrics of an ensemble member. Owned by the ensemble lane. */
public final class QuorumMetrics {
  private final ProposalSizeStats proposalSizes = new ProposalSizeStats();
  private final SingleWriterCounter lookingCount;
  private final SummaryMetric electionMs;
  private final SummaryMetric unavailableMs;
  private final SummaryMetric leaderUnavailableMs;
  private final SingleWriterCounter diffs;
  private final SingleWriterCounter snapshots;
  private final SingleWriterCounter proposals;
  private final SingleWriterCounter commits;
  private final SingleWriterCounter proposalsReceived;
  private final SingleWriterCounter commitsReceived;
  private final SingleWriterCounter revalidations;
  private final SummaryMetric diffsInFlight;
  private final SummaryMetric snapshotsInFlight;
  private final SummaryMetric followerSyncMs;
  private final SummaryMetric observerSyncMs;
  private final SummaryMetric proposalMs;
  private final SummaryMetric quorumAckMs;
  private final SummaryMetric commitPropagationMs;
  private long lastElectionMs;

  /**
   * Registers the quorum metrics. As in Apache ZooKeeper, a standalone server reports them as 0,
   * because monitoring templates read them from every server.
   */
  QuorumMetrics(MetricRegistry registry) {
    lookingCount = registry.counter("looking_count");
    electionMs = registry.summary("election_time", BASIC);
    unavailableMs = registry.summary("unavailable_time", BASIC);
    leaderUnavailableMs = registry.summary("leader_unavailable_time", BASIC);
    diffs = registry.counter("diff_count");
    snapshots = registry.counter("snap_count");
    diffsInFlight = registry.summary("inflight_diff_count", BASIC);
    snapshotsInFlight = registry.summary("inflight_snap_count", BASIC);
    followerSyncMs = registry.summary("follower_sync_time", BASIC);
    observerSyncMs = registry.summary("observer_sync_time", BASIC);
    proposals = registry.counter("proposal_count");
    commits = registry.counter("commit_count");
    proposalsReceived = registry.counter("learner_proposal_received_count");
    commitsReceived = registry.counter("learner_commit_received_count");
    revalidations = registry.counter("revalidate_count");
    proposalMs = registry.summary("proposal_latency", ADVANCED);
    quorumAckMs = registry.summary("quorum_ack_latency", ADVANCED);
    commitPropagationMs = registry.summary("commit_propagation_latency", ADVANCED);
  }

  /** Counts a transition to the LOOKING state. */
  public void onLooking() {
    lookingCount.increment();
  }

  /** Records the duration of a completed leader election. */
  public void onElected(long elapsedMs) {
    electionMs.add(elapsedMs);
    lastElectionMs = elapsedMs;
  }

  /** Returns the duration of the last leader election. */
  public long lastElectionMs() {
    return lastElectionMs;
  }

  public ProposalSizeStats proposalSizes() {
    return proposalSizes;
  }

  /**
   * Records how long the server was unavailable, from entering LOOKING to serving clients again.
   */
  public void onServing(long elapsedMs, boolean isLeader) {
    unavailableMs.add(elapsedMs);
    if (isLeader) {
      leaderUnavailableMs.add(elapsedMs);
    }
  }

  /**
   * Counts a DIFF or TRUNC sync to a learner.
   *
   * @param inFlight the number of such syncs in progress, including this one
   */
  public void onDiff(int inFlight) {
    diffs.increment();
    diffsInFlight.add(inFlight);
  }

  /**
   * Counts a SNAP sync to a learner.
   *
   * @param inFlight the number of such syncs in progress, including this one
   */
  public void onSnapshot(int inFlight) {
    snapshots.increment();
    snapshotsInFlight.add(inFlight);
  }

  /** Records how long this learner took to sync after connecting to the leader. */
  public void onSynced(long elapsedMs, boolean isObserver) {
    (isObserver ? observerSyncMs : followerSyncMs).add(elapsedMs);
  }

  /** Counts a proposal sent to the followers and records its size. */
  public void onProposed(int bytes) {
    proposals.increment();
    proposalSizes.add(bytes);
  }

  /** Counts a commit sent to the followers. */
  public void onCommitted() {
    commits.increment();
  }

  /** Counts a proposal received from the leader. */
  public void onProposalReceived() {
    proposalsReceived.increment();
  }

  /** Counts a commit received from the leader. */
  public void onCommitReceived() {
    commitsReceived.increment();
  }

  /** Records the age at which a proposal reached this follower, by the two servers' clocks. */
  public void onProposalLatency(long ageMs) {
    proposalMs.add(Math.max(0, ageMs));
  }

  /** Records a transaction's age when the leader has its quorum, or a learner has its commit. */
  public void onCommitLatency(long ageMs, boolean isLeader) {
    (isLeader ? quorumAckMs : commitPropagationMs).add(Math.max(0, ageMs));
  }

  /** Counts a session revalidation, on the leader or on a learner. */
  public void onRevalidated() {
    revalidations.increment();
  }
}
