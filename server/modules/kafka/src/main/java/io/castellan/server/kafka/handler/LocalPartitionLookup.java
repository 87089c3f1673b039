package io.castellan.server.kafka.handler;

import io.castellan.kafka.protocol.ErrorCode;
import io.castellan.kafka.protocol.Uuid;
import io.castellan.server.kafka.partition.BrokerTopicMetrics;
import io.castellan.server.kafka.partition.BrokerTopicStats;
import io.castellan.server.kafka.partition.HostedPartitionRegistry;
import io.castellan.server.kafka.partition.PartitionHandle;
import io.castellan.server.kafka.partition.PartitionRole;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Finds the local partition that a request refers to by topic name or ID. Returns an error code if
 * this broker cannot serve the partition.
 */
public final class LocalPartitionLookup {

  /**
   * The result of looking up a partition that a request names.
   *
   * @param error the error for the client, or {@code NONE}
   * @param partition the partition, or null on error
   */
  public record Result(ErrorCode error, @Nullable PartitionHandle partition) {
    private static Result ofError(ErrorCode error) {
      return new Result(error, null);
    }
  }

  private final HostedPartitionRegistry registry;
  private final ClusterMetadataLookup cluster;

  public LocalPartitionLookup(HostedPartitionRegistry registry, ClusterMetadataLookup cluster) {
    this.registry = registry;
    this.cluster = cluster;
  }

  /**
   * Returns the name of the topic that a request refers to, or null if its topic ID is unknown.
   *
   * @param byId whether the request version identifies topics by ID
   */
  public @Nullable String topicName(boolean byId, String name, Uuid topicId) {
    if (!byId) {
      return name;
    }
    String hosted = registry.topicName(topicId);
    return hosted != null ? hosted : cluster.topicName(topicId);
  }

  /** Looks up a partition that this broker must lead. */
  public Result findLeader(String topic, int partition) {
    PartitionHandle found = registry.find(topic, partition);
    if (found != null) {
      ErrorCode error = found.role().error();
      return error == ErrorCode.NONE ? new Result(error, found) : Result.ofError(error);
    }
    return Result.ofError(
        cluster.exists(topic, partition)
            ? ErrorCode.NOT_LEADER_OR_FOLLOWER
            : ErrorCode.UNKNOWN_TOPIC_OR_PARTITION);
  }

  /**
   * Returns the error of a failed lookup for a client that has named its leader epoch. A follower
   * checks that first, so that the client learns which of them is out of date (KIP-320).
   */
  public ErrorCode errorInEpoch(Result failed, String topic, int partition, int leaderEpoch) {
    PartitionHandle found = registry.find(topic, partition);
    ErrorCode error =
        found != null && found.role().isFollower()
            ? found.role().checkLeaderEpoch(leaderEpoch)
            : ErrorCode.NONE;
    return error == ErrorCode.NONE ? failed.error() : error;
  }

  /** Returns whether another broker may have become the leader without this one's knowledge. */
  public boolean mayBeReplaced(PartitionRole role) {
    return role.replicas().size() > 1 && cluster.isCutOff();
  }

  /** Returns the traffic counters that a request for this topic updates. */
  public BrokerTopicMetrics metrics(@Nullable String topic) {
    return registry.topicStats().topic(topic);
  }

  public BrokerTopicStats stats() {
    return registry.topicStats();
  }

  /** Returns whether a reassignment is adding a broker to a partition that this one hosts. */
  public boolean isAdding(String topic, int partition, int brokerId) {
    PartitionHandle found = registry.find(topic, partition);
    return found != null && found.role().addingReplicas().contains(brokerId);
  }

  /** Reports that one of a partition's files could not be read. */
  public void onUnreadable(String topic, int partition) {
    PartitionHandle found = registry.find(topic, partition);
    if (found != null) {
      if (!found.partition().isOffline()) {
        metrics(topic).onFetchFailed();
      }
      found.onReadFailure();
    }
  }

  /**
   * Looks up a partition for reading. This broker must lead it, or follow it if the client may read
   * from followers.
   */
  public Result findReadable(String topic, int partition, boolean allowsFollower) {
    PartitionHandle found = registry.find(topic, partition);
    return found != null && allowsFollower && found.role().isFollower() && !found.isIncomplete()
        ? new Result(ErrorCode.NONE, found)
        : findLeader(topic, partition);
  }

  /**
   * Looks up a partition for another replica, of which this broker must be the leader or a
   * follower.
   */
  public Result findForReplica(String topic, int partition, int replicaId, int leaderEpoch) {
    PartitionHandle found = registry.find(topic, partition);
    return found != null
            && (found.role().isLeader() || found.role().follows(replicaId, leaderEpoch))
        ? new Result(ErrorCode.NONE, found)
        : findLeader(topic, partition);
  }

  /**
   * Selects a preferred read replica in the consumer's rack; see {@link
   * ClusterMetadataLookup#preferredReadReplica}.
   */
  public int preferredReadReplica(List<Integer> brokers, String rack, int choice) {
    return cluster.preferredReadReplica(brokers, rack, choice);
  }

  /**
   * Returns a partition's leader for the hint in a response (KIP-951), or null if it is unknown.
   */
  ClusterMetadataLookup.@Nullable Leader leader(String topic, int partition, String listenerName) {
    return cluster.leader(topic, partition, listenerName);
  }
}
