package io.castellan.server.kafka.partition;

import io.castellan.server.kafka.common.TopicPartition;

/** Fetches records from leaders for this broker's follower partitions. Thread-safe. */
public interface ReplicaFetcherService {
  /**
   * Returns true if leaders report diverging epochs in Fetch responses (Fetch v12 and later).
   * Otherwise followers send OffsetForLeaderEpoch before fetching.
   */
  boolean truncateOnFetch();

  /**
   * Starts fetching for a partition, until {@link FollowerHandle#isCurrent} turns false because its
   * leader or leader epoch changed or it was stopped.
   */
  void addPartition(FollowerHandle follower);

  /**
   * Notifies the replica fetchers that a partition has stopped following the given leader or has a
   * new leader epoch. {@link FollowerHandle#isCurrent} now returns false for the partition's old
   * handle.
   */
  void onPartitionRemoved(TopicPartition partition, int leader);

  /** Notifies the replica fetchers that a follower's log has moved to another log directory. */
  default void onLogDirectoryChanged(TopicPartition partition, int leader) {}
}
