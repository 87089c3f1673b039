package io.castellan.server.kafka.handler.fetch;

import io.castellan.kafka.protocol.ErrorCode;
import io.castellan.kafka.protocol.message.Fetch;
import io.castellan.server.kafka.common.TopicPartition;
import io.castellan.server.kafka.log.LogView;
import io.castellan.server.kafka.partition.CaughtUpFollower;
import io.castellan.server.kafka.partition.FollowerFetchProgress;
import io.castellan.server.kafka.partition.PartitionHandle;
import io.castellan.server.kafka.partition.PartitionRole;
import io.castellan.server.kafka.partition.PartitionTasks;
import io.castellan.server.kafka.replication.fetcher.ReplicationThrottle;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Reports a follower's fetch offsets, which acknowledge all earlier records, to the partitions in
 * its Fetch request. The offsets are reported once per request, even if the request reads the logs
 * several times.
 */
final class FollowerProgressReporter {
  private record Progress(PartitionHandle partition, FollowerFetchProgress fetch) {}

  private final int brokerId;
  private final long brokerEpoch;
  private final ReplicationThrottle throttle;
  private final List<Progress> progress = new ArrayList<>(2);
  private boolean reported;

  private FollowerProgressReporter(int brokerId, long brokerEpoch, ReplicationThrottle throttle) {
    this.brokerId = brokerId;
    this.brokerEpoch = brokerEpoch;
    this.throttle = throttle;
  }

  /**
   * Returns the follower that sent the request, or null for any kind of consumer.
   *
   * @param throttle the leader-side replication throttle
   */
  static @Nullable FollowerProgressReporter of(
      Fetch.Request request, ReplicationThrottle throttle) {
    Fetch.Request.ReplicaState state = request.replicaState();
    if (state.replicaId() >= 0) {
      return new FollowerProgressReporter(
          // Since Fetch v15, a follower sends its broker id and epoch in the ReplicaState field.
          state.replicaId(), state.replicaEpoch(), throttle);
    }
    return request.replicaId() >= 0
        ? new FollowerProgressReporter(request.replicaId(), -1, throttle)
        : null;
  }

  int brokerId() {
    return brokerId;
  }

  /**
   * Returns the error for a follower fetch from a broker that is not a replica of the partition. If
   * the request includes a leader epoch, the error is UNKNOWN_LEADER_EPOCH: a reassignment that
   * this leader has not seen yet may have added that broker.
   */
  ErrorCode notReplicaError(Fetch.Request.Partition requested) {
    return requested.currentLeaderEpoch() >= 0
        ? ErrorCode.UNKNOWN_LEADER_EPOCH
        : ErrorCode.NOT_LEADER_OR_FOLLOWER;
  }

  /** Returns whether the follower is outside the ISR and over the replication quota. */
  boolean isThrottled(PartitionHandle partition, PartitionRole role) {
    return !role.isr().contains(brokerId) && throttle.shouldThrottle(partition.topicPartition());
  }

  /** Charges bytes sent to the follower against the replication quota. */
  void onSent(String topic, int partition, int bytes) {
    throttle.record(new TopicPartition(topic, partition), bytes);
  }

  private record ParkedSessionPartition(FetchRequestPartition target, int brokerId)
      implements CaughtUpFollower {
    @Override
    public long lastFetchMs() {
      return target.lastFetchMs();
    }

    @Override
    public void wake(boolean hasRecords) {
      target.wake(hasRecords);
    }
  }

  /**
   * Returns whether the follower is in the ISR and caught up, so that its fetches can skip the
   * partition until it changes.
   */
  boolean isCaughtUp(PartitionRole role, LogView view, Fetch.Request.Partition requested) {
    return requested.fetchOffset() == view.logEndOffset()
        && view.highWatermark() == view.logEndOffset()
        && role.isr().contains(brokerId);
  }

  /**
   * Asks each caught-up partition to notify the follower's fetch session when the partition
   * changes. Partitions on the same lane are registered in one task.
   */
  void park(List<CaughtUpPartition> caughtUp) {
    PartitionTasks.run(
        caughtUp,
        CaughtUpPartition::partition,
        entries -> {
          for (CaughtUpPartition entry : entries) {
            var follower = new ParkedSessionPartition(entry.target(), brokerId);
            entry.partition().parkFollower(follower, entry.leaderEpoch(), entry.view());
          }
        });
  }

  /** Records the follower's fetch offset for a partition whose log has not diverged. */
  void recordProgress(
      PartitionHandle partition, int leaderEpoch, Fetch.Request.Partition requested) {
    if (!reported) {
      progress.add(
          new Progress(
              partition,
              new FollowerFetchProgress(
                  brokerId,
                  brokerEpoch,
                  leaderEpoch,
                  requested.fetchOffset(),
                  requested.logStartOffset())));
    }
  }

  /**
   * Reports the follower's recorded fetch offsets to the partitions. Partitions on the same lane
   * are updated in one task.
   */
  void report() {
    if (!reported) {
      reported = true;
      PartitionTasks.run(
          progress,
          Progress::partition,
          entries -> entries.forEach(entry -> entry.partition().onFollowerFetch(entry.fetch())));
    }
  }
}
