package io.castellan.server.kafka.zk.membership;

import io.castellan.kafka.protocol.ErrorCode;
import io.castellan.server.kafka.common.TopicPartition;
import io.castellan.server.kafka.partition.LeaderAndIsrPartitionState;
import io.castellan.server.kafka.partition.ReplicaStateChangeApplier;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ConcurrentHashMap;

/**
 * Takes replicas out of their ISRs by responding to LeaderAndIsr with a storage error (KIP-112). A
 * replica is online again once it has left, because a topic's deletion waits for offline ones.
 * Thread-safe.
 */
final class Withdrawals {
  private final Set<TopicPartition> reported = ConcurrentHashMap.newKeySet();
  private volatile Set<TopicPartition> wanted = Set.of();

  void set(Set<TopicPartition> replicas) {
    wanted = replicas;
  }

  ReplicaStateChangeApplier wrap(ReplicaStateChangeApplier replicas, int brokerId) {
    return new ReplicaStateChangeApplier() {
      @Override
      public CompletionStage<ErrorCode> becomeLeaderOrFollower(LeaderAndIsrPartitionState state) {
        return replicas
            .becomeLeaderOrFollower(state)
            .thenApply(error -> response(state, brokerId, error));
      }

      @Override
      public CompletionStage<ErrorCode> stopReplica(
          TopicPartition id, int leaderEpoch, boolean delete) {
        if (delete) {
          reported.remove(id);
        }
        return replicas.stopReplica(id, leaderEpoch, delete);
      }

      @Override
      public void updateTopicConfig(String topic, Map<String, String> config) {
        replicas.updateTopicConfig(topic, config);
      }
    };
  }

  private ErrorCode response(LeaderAndIsrPartitionState state, int brokerId, ErrorCode error) {
    TopicPartition id = state.topicPartition();
    if (error == ErrorCode.KAFKA_STORAGE_ERROR
        || (wanted.contains(id) && state.isr().contains(brokerId) && state.isr().size() > 1)) {
      reported.add(id);
      return ErrorCode.KAFKA_STORAGE_ERROR;
    }
    // For Apache Kafka's controller, only NONE brings a replica back online.
    return reported.remove(id) && error == ErrorCode.STALE_CONTROLLER_EPOCH
        ? ErrorCode.NONE
        : error;
  }
}
