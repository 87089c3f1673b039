package io.castellan.server.kafka.coordinator;

import io.castellan.kafka.protocol.ErrorCode;
import io.castellan.server.kafka.common.TopicPartition;
import io.castellan.server.kafka.partition.LeaderAndIsrPartitionState;
import io.castellan.server.kafka.partition.ReplicaStateChangeApplier;
import java.util.Map;
import java.util.concurrent.CompletionStage;

/**
 * Wraps the broker's {@link ReplicaStateChangeApplier} and notifies the coordinator runtimes when
 * this broker becomes, or stops being, the leader of a partition of their internal topic.
 * Thread-safe.
 */
public final class CoordinatorLeadershipListener implements ReplicaStateChangeApplier {
  private final ReplicaStateChangeApplier partitions;
  private final int brokerId;
  private final Map<String, CoordinatorRuntime<?>> runtimesByTopic;

  /**
   * Creates a listener that wraps {@code partitions}.
   *
   * @param partitions applies the leader and ISR changes to this broker's partitions
   * @param runtimesByTopic the coordinator runtimes by internal topic
   */
  public CoordinatorLeadershipListener(
      ReplicaStateChangeApplier partitions,
      int brokerId,
      Map<String, CoordinatorRuntime<?>> runtimesByTopic) {
    this.partitions = partitions;
    this.brokerId = brokerId;
    this.runtimesByTopic = Map.copyOf(runtimesByTopic);
  }

  @Override
  public CompletionStage<ErrorCode> becomeLeaderOrFollower(LeaderAndIsrPartitionState state) {
    CompletionStage<ErrorCode> done = partitions.becomeLeaderOrFollower(state);
    CoordinatorRuntime<?> runtime = runtimesByTopic.get(state.topicPartition().topic());
    if (runtime == null) {
      return done;
    }
    int partition = state.topicPartition().partition();
    if (state.leader() != brokerId) {
      // The groups must not wait for a log whose disk has stalled.
      runtime.onResignation(partition, state.leaderEpoch());
    }
    return done.thenApply(error -> {
      if (error == ErrorCode.NONE && state.leader() == brokerId) {
        runtime.onElection(partition, state.leaderEpoch());
      } else {
        resign(runtime, partition, state.leaderEpoch(), error);
      }
      return error;
    });
  }

  /**
   * Unloads the coordinator shard of a partition.
   *
   * <p>After a storage error, the shard is unloaded without checking the leader epoch, because the
   * controller will elect another leader. The stored leader epoch is also cleared. This lets the
   * shard be reloaded in the same leader epoch if the log recovers.
   */
  private static void resign(
      CoordinatorRuntime<?> runtime, int partition, int leaderEpoch, ErrorCode error) {
    if (error == ErrorCode.NONE) {
      runtime.onResignation(partition, leaderEpoch);
    } else if (error == ErrorCode.KAFKA_STORAGE_ERROR) {
      runtime.onResignation(partition, CoordinatorRuntime.ANY_EPOCH);
    }
  }

  @Override
  public CompletionStage<ErrorCode> stopReplica(
      TopicPartition topicPartition, int leaderEpoch, boolean delete) {
    CompletionStage<ErrorCode> done = partitions.stopReplica(topicPartition, leaderEpoch, delete);
    CoordinatorRuntime<?> runtime = runtimesByTopic.get(topicPartition.topic());
    if (runtime == null) {
      return done;
    }
    return done.thenApply(error -> {
      resign(runtime, topicPartition.partition(), leaderEpoch, error);
      return error;
    });
  }

  @Override
  public void updateTopicConfig(String topic, Map<String, String> topicConfig) {
    partitions.updateTopicConfig(topic, topicConfig);
  }
}
