package io.castellan.server.ops.health;

import io.castellan.kafka.protocol.message.DescribeQuorum;
import io.castellan.kafka.protocol.message.DescribeQuorum.Response.ReplicaState;
import io.castellan.server.config.HostPort;
import io.castellan.server.health.QuorumView;
import io.castellan.server.ops.OpenApiDescription;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/** The metadata quorum of a KRaft cluster, as its leader sees it. */
public record QuorumHealth(
    int leaderId,
    int leaderEpoch,
    long highWatermark,
    List<Replica> voters,
    @OpenApiDescription("The brokers, and controllers that do not vote") List<Replica> observers) {
  /** A healthy replica fetches, and reaches the end of the log, every second. */
  private static final long PATIENCE_MS = 15_000;

  /** The lag that counts as behind if the leader has never seen the replica catch up. */
  private static final long MAX_LAG = 1_000;

  /** How a replica follows the metadata log. */
  public enum State {
    LEADER,
    CAUGHT_UP,
    BEHIND,
    NO_CONTACT
  }

  /** A voter or an observer. What the leader does not know is null. */
  public record Replica(
      int id,
      @Nullable String address,
      State state,
      @Nullable Long logEndOffset,
      @OpenApiDescription("In records, behind the leader") @Nullable Long lag,
      @Nullable Long sinceFetchMs,
      @Nullable Long sinceCaughtUpMs) {}

  static QuorumHealth of(
      DescribeQuorum.Response.Partition quorum, List<DescribeQuorum.Response.Node> nodes) {
    Map<Integer, String> addresses = new HashMap<>();
    for (DescribeQuorum.Response.Node node : nodes) {
      for (DescribeQuorum.Response.Listener listener : node.listeners()) {
        addresses.putIfAbsent(
            node.nodeId(), new HostPort(listener.host(), listener.port()).toString());
      }
    }
    QuorumView view = new QuorumView(quorum);
    long nowMs = view.nowMs();
    long end = view.replicas().mapToLong(ReplicaState::logEndOffset).max().orElse(0);
    Function<List<ReplicaState>, List<Replica>> describe =
        replicas ->
            replicas.stream()
                .map(replica ->
                    describe(
                        replica, addresses.get(replica.replicaId()), quorum.leaderId(), nowMs, end))
                .sorted(Comparator.comparingInt(Replica::id))
                .toList();
    return new QuorumHealth(
        quorum.leaderId(),
        quorum.leaderEpoch(),
        quorum.highWatermark(),
        describe.apply(quorum.currentVoters()),
        describe.apply(quorum.observers()));
  }

  private static Replica describe(
      ReplicaState replica, @Nullable String address, int leaderId, long nowMs, long end) {
    Long offset = replica.logEndOffset() < 0 ? null : replica.logEndOffset();
    Long lag = offset == null ? null : end - offset;
    Long sinceFetchMs =
        replica.lastFetchTimestamp() < 0 ? null : nowMs - replica.lastFetchTimestamp();
    Long sinceCaughtUpMs =
        replica.lastCaughtUpTimestamp() < 0
            ? null
            : Math.max(0, nowMs - replica.lastCaughtUpTimestamp());
    State state = State.CAUGHT_UP;
    if (replica.replicaId() == leaderId) {
      state = State.LEADER;
    } else if (lag == null || nowMs - replica.lastFetchTimestamp() > PATIENCE_MS) {
      state = State.NO_CONTACT;
    } else if (sinceCaughtUpMs == null ? lag > MAX_LAG : lag > 0 && sinceCaughtUpMs > PATIENCE_MS) {
      state = State.BEHIND;
    }
    return new Replica(
        replica.replicaId(), address, state, offset, lag, sinceFetchMs, sinceCaughtUpMs);
  }
}
