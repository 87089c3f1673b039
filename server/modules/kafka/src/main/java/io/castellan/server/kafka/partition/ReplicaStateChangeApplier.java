package io.castellan.server.kafka.partition;

import io.castellan.kafka.protocol.ErrorCode;
import io.castellan.server.kafka.common.TopicPartition;
import java.util.Map;
import java.util.concurrent.CompletionStage;

/**
 * Applies the controller's LeaderAndIsr and StopReplica requests and topic config changes to this
 * broker's partitions. Thread-safe; calls for one partition take effect in call order. A returned
 * stage completes on a broker lane or the caller's thread, with an error code and never
 * exceptionally.
 */
public interface ReplicaStateChangeApplier {

  /**
   * Makes this broker the leader or a follower of a partition, creating the log if necessary.
   *
   * @return {@code NONE} once the role is applied; {@code STALE_CONTROLLER_EPOCH} if the leader
   *     epoch is not newer than the current one; {@code INCONSISTENT_TOPIC_ID} if the log on disk
   *     has another topic id; {@code UNKNOWN_TOPIC_OR_PARTITION} if this broker is not a replica;
   *     {@code KAFKA_STORAGE_ERROR} if the log cannot be opened or created
   */
  CompletionStage<ErrorCode> becomeLeaderOrFollower(LeaderAndIsrPartitionState partitionState);

  /**
   * Stops serving a partition. If the log is deleted, the stage completes once no checkpoint lists
   * it, so that the topic can be recreated safely.
   *
   * @param leaderEpoch the request's leader epoch; -1 if unknown, -2 if the topic is being deleted
   * @param delete whether to delete the log, even if the partition is not being served
   * @return {@code NONE}; {@code FENCED_LEADER_EPOCH} if the leader epoch is older than the current
   *     one; or {@code KAFKA_STORAGE_ERROR}
   */
  CompletionStage<ErrorCode> stopReplica(
      TopicPartition topicPartition, int leaderEpoch, boolean delete);

  /**
   * Applies a topic config change.
   *
   * @param topicConfig all overrides in the topic's config znode
   */
  void updateTopicConfig(String topic, Map<String, String> topicConfig);
}
