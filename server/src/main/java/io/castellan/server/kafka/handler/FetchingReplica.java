package io.castellan.server.kafka.handler;

import io.castellan.kafka.protocol.ErrorCode;
import io.castellan.kafka.protocol.message.Fetch;
import io.castellan.server.kafka.TopicPartition;
import io.castellan.server.kafka.fetch.FetchTarget;
import io.castellan.server.kafka.fetcher.ReplicationThrottle;
import io.castellan.server.kafka.log.LogView;
import io.castellan.server.kafka.partition.FetchWait;
import io.castellan.server.kafka.partition.FollowerFetch;
import io.castellan.server.kafka.partition.PartitionProxy;
import io.castellan.server.kafka.partition.PartitionRole;
import io.castellan.server.kafka.partition.RestingFollower;
import io.castellan.server.lane.Lane;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * The follower that sent a Fetch request. Its fetch offset acknowledges all earlier records. That
 * progress is reported to the partitions once per request, however many passes the fetch takes.
 */
final class FetchingReplica {
  private record Progress(PartitionProxy partition, FollowerFetch fetch) {}

  private final int brokerId;
  private final long brokerEpoch;
  private final ReplicationThrottle throttle;
  private final Map<Lane, List<Progress>> unreported = new LinkedHashMap<>();
  private boolean reported;

  private FetchingReplica(int brokerId, long brokerEpoch, ReplicationThrottle throttle) {
    this.brokerId = brokerId;
    this.brokerEpoch = brokerEpoch;
    this.throttle = throttle;
  }

  /**
   * Returns the follower that sent the request, or null for any kind of consumer.
   *
   * @param throttle the leader-side replication throttle
   */
  static @Nullable FetchingReplica of(Fetch.Request request, ReplicationThrottle throttle) {
    Fetch.Request.ReplicaState state = request.replicaState();
    if (state.replicaId() >= 0) {
      return new FetchingReplica(
          state.replicaId(), state.replicaEpoch(), throttle); // since version 15
    }
    return request.replicaId() >= 0 ? new FetchingReplica(request.replicaId(), -1, throttle) : null;
  }

  int brokerId() {
    return brokerId;
  }

  /**
   * Returns the error for a broker that is not a replica of the partition. If it sent a matching
   * leader epoch, it may know of a reassignment that has not reached this broker yet.
   */
  ErrorCode unknownTo(Fetch.Request.Partition wanted) {
    return wanted.currentLeaderEpoch() >= 0
        ? ErrorCode.UNKNOWN_LEADER_EPOCH
        : ErrorCode.NOT_LEADER_OR_FOLLOWER;
  }

  /** Returns whether the follower is outside the ISR and over the replication quota. */
  boolean isHeldBack(PartitionProxy partition, PartitionRole role) {
    return !role.isr().contains(brokerId) && throttle.holdsBack(partition.topicPartition());
  }

  /** Charges bytes sent to the follower against the replication quota. */
  void onSent(String topic, int partition, int bytes) {
    throttle.onBytes(new TopicPartition(topic, partition), bytes);
  }

  /**
   * A partition that the follower has fully replicated and that is fully committed, so no producer
   * waits for its next fetch.
   *
   * @param watch used to wait if the partition cannot be parked
   */
  record Settled(
      FetchTarget target,
      PartitionProxy partition,
      int leaderEpoch,
      LogView view,
      FetchWait.Watch watch) {

    /**
     * Returns whether the follower already knows the current high watermark and log start offset.
     */
    boolean isTold() {
      return target.isTold(view.highWatermark(), view.logStartOffset());
    }
  }

  private record Rest(FetchTarget target, int brokerId) implements RestingFollower {
    @Override
    public long fetchedMs() {
      return target.fetchedMs();
    }

    @Override
    public void wake(boolean records) {
      target.wake(records);
    }
  }

  /**
   * Returns whether the follower is in the ISR and caught up, so that its fetches can skip the
   * partition until it changes.
   */
  boolean isSettled(PartitionRole role, LogView view, Fetch.Request.Partition wanted) {
    return wanted.fetchOffset() == view.logEndOffset()
        && view.highWatermark() == view.logEndOffset()
        && role.isr().contains(brokerId);
  }

  /** Registers the follower to be woken when the partitions change, with one task per lane. */
  void rest(List<Settled> settled) {
    Map<Lane, List<Settled>> byLane = new LinkedHashMap<>();
    for (Settled one : settled) {
      byLane.computeIfAbsent(one.partition.lane(), lane -> new ArrayList<>()).add(one);
    }
    byLane.forEach(
        (lane, all) ->
            run(
                all.get(0).partition,
                () ->
                    all.forEach(
                        one ->
                            one.partition.onRest(
                                new Rest(one.target, brokerId), one.leaderEpoch, one.view))));
  }

  private static void run(PartitionProxy one, Runnable onItsLane) {
    if (one.isQuick()) {
      one.lane().executeHere(onItsLane); // producers with acks=all are waiting for this
    } else {
      one.lane().execute(onItsLane);
    }
  }

  /** Records the follower's fetch offset for a partition whose log has not diverged. */
  void has(PartitionProxy partition, int leaderEpoch, Fetch.Request.Partition wanted) {
    if (!reported) {
      unreported
          .computeIfAbsent(partition.lane(), lane -> new ArrayList<>())
          .add(
              new Progress(
                  partition,
                  new FollowerFetch(
                      brokerId,
                      brokerEpoch,
                      leaderEpoch,
                      wanted.fetchOffset(),
                      wanted.logStartOffset())));
    }
  }

  /** Reports the recorded progress to the partitions, with one task per lane. */
  void report() {
    reported = true;
    unreported.forEach(
        (lane, all) ->
            run(
                all.get(0).partition(),
                () -> all.forEach(one -> one.partition().onFollowerFetch(one.fetch()))));
    unreported.clear();
  }
}
