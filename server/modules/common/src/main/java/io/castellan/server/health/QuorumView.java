package io.castellan.server.health;

import io.castellan.kafka.protocol.ErrorCode;
import io.castellan.kafka.protocol.message.DescribeQuorum;
import io.castellan.kafka.protocol.message.DescribeQuorum.Response.ReplicaState;
import java.util.List;
import java.util.stream.Stream;

/** The KRaft quorum as its leader describes it. All times are on the leader's clock. */
public record QuorumView(DescribeQuorum.Response.Partition quorum) {

  /** A voter that runs fetches twice a second, so it reaches the log's end within this time. */
  public static final long MAX_VOTER_LAG_MS = 2_000;

  /** Applies the {@link StopRule}. An error lists no voters, which is no permission to stop. */
  public static StopVerdict canStop(
      int node, DescribeQuorum.Response response, PeerReports reports) {
    ErrorCode error = ErrorCode.forCode(response.errorCode());
    return response.topics().stream()
        .flatMap(topic -> topic.partitions().stream())
        .filter(quorum -> !quorum.currentVoters().isEmpty())
        .map(QuorumView::new)
        .map(view ->
            StopRule.majority(
                node, view.quorum.leaderId(), view.voters(), view.caughtUpVoters(), reports))
        .findFirst()
        .orElse(
            StopVerdict.unknown(
                "the controller quorum "
                    + (error == ErrorCode.NONE
                        ? "has no leader"
                        : "cannot be described: " + error)));
  }

  public List<Integer> voters() {
    return quorum.currentVoters().stream().map(ReplicaState::replicaId).toList();
  }

  /** Returns the voters and the observers. A leader is an observer while it is being removed. */
  public Stream<ReplicaState> replicas() {
    return Stream.concat(quorum.currentVoters().stream(), quorum.observers().stream());
  }

  /** Returns the time of the response, which the leader reports as that of its own last fetch. */
  public long nowMs() {
    return replicas()
        .filter(replica -> replica.replicaId() == quorum.leaderId())
        .mapToLong(ReplicaState::lastFetchTimestamp)
        .max()
        .orElse(-1);
  }

  /** A voter that has lost its disk fetches as an observer with the same id, and has no vote. */
  private List<Integer> caughtUpVoters() {
    return caughtUp(quorum.currentVoters().stream(), MAX_VOTER_LAG_MS);
  }

  /** Returns the voters and observers that have reached the log's end within a time. */
  public List<Integer> caughtUp(long withinMs) {
    return caughtUp(replicas(), withinMs);
  }

  private List<Integer> caughtUp(Stream<ReplicaState> replicas, long withinMs) {
    long nowMs = nowMs();
    // A time in the future dates from before the leader's clock was set back.
    return replicas
        .filter(replica -> replica.lastCaughtUpTimestamp() >= 0)
        .filter(replica -> Math.abs(nowMs - replica.lastCaughtUpTimestamp()) < withinMs)
        .map(ReplicaState::replicaId)
        .toList();
  }
}
