package io.castellan.server.kafka.controller.core;

import io.castellan.kafka.protocol.Uuid;
import io.castellan.server.kafka.common.TopicPartition;
import io.castellan.server.kafka.metadata.PartitionState;
import java.util.List;

/**
 * The partition state that the controller sends to a replica once it is stored in ZooKeeper.
 *
 * @param topicId {@link Uuid#ZERO} if the topic has no ID
 * @param state the leader, leader epoch and ISR
 * @param partitionEpoch the version of the state znode
 * @param replicas the assigned replicas, preferred leader first
 * @param adding the replicas that a reassignment is adding
 * @param removing the replicas that a reassignment is removing
 * @param isNew whether this update creates the replica
 */
public record LeaderAndIsrUpdate(
    TopicPartition topicPartition,
    Uuid topicId,
    PartitionState state,
    int partitionEpoch,
    List<Integer> replicas,
    List<Integer> adding,
    List<Integer> removing,
    boolean isNew) {

  LeaderAndIsrUpdate withNew(boolean value) {
    return value == isNew
        ? this
        : new LeaderAndIsrUpdate(
            topicPartition, topicId, state, partitionEpoch, replicas, adding, removing, value);
  }
}
