package io.castellan.server.kafka.partition;

import io.castellan.kafka.protocol.Uuid;
import io.castellan.server.kafka.common.TopicPartition;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;

/**
 * The state of one partition in a LeaderAndIsr request from the controller.
 *
 * @param topicId the topic id, or {@link Uuid#ZERO} if the topic has none
 * @param leader the leader's broker id, or -1 if there is none
 * @param leaderEpoch incremented whenever the controller changes the leader or the ISR
 * @param isr the broker ids of the ISR
 * @param replicas the broker ids of all replicas, in order of preference
 * @param partitionEpoch the version of the partition state znode, on which the leader's next ISR
 *     change is conditional
 * @param isNew whether the partition was just created, so that its log may be created even while a
 *     log directory is offline
 * @param topicConfig the overrides from the topic's config znode
 * @param addingReplicas the replicas that a reassignment is adding
 * @param removingReplicas the replicas that a reassignment is removing
 * @param eligible the eligible leader replicas (KIP-966), which brokers know only in KRaft mode
 * @param withinEpoch whether a newer partition epoch counts without a newer leader epoch, as in
 *     KRaft mode
 */
public record LeaderAndIsrPartitionState(
    TopicPartition topicPartition,
    Uuid topicId,
    int leader,
    int leaderEpoch,
    List<Integer> isr,
    List<Integer> replicas,
    int partitionEpoch,
    boolean isNew,
    Map<String, String> topicConfig,
    List<Integer> addingReplicas,
    List<Integer> removingReplicas,
    List<Integer> eligible,
    boolean withinEpoch) {

  /** Makes immutable copies of the collection arguments. */
  public LeaderAndIsrPartitionState {
    isr = List.copyOf(isr);
    replicas = List.copyOf(replicas);
    topicConfig = Map.copyOf(topicConfig);
    addingReplicas = List.copyOf(addingReplicas);
    removingReplicas = List.copyOf(removingReplicas);
    eligible = List.copyOf(eligible);
  }

  /** Creates the state that a LeaderAndIsr request carries. */
  public LeaderAndIsrPartitionState(
      TopicPartition topicPartition,
      Uuid topicId,
      int leader,
      int leaderEpoch,
      List<Integer> isr,
      List<Integer> replicas,
      int partitionEpoch,
      boolean isNew,
      Map<String, String> topicConfig,
      List<Integer> addingReplicas,
      List<Integer> removingReplicas) {
    this(
        topicPartition,
        topicId,
        leader,
        leaderEpoch,
        isr,
        replicas,
        partitionEpoch,
        isNew,
        topicConfig,
        addingReplicas,
        removingReplicas,
        List.of(),
        false);
  }

  /** Creates the state of a partition that is not being reassigned. */
  public LeaderAndIsrPartitionState(
      TopicPartition topicPartition,
      Uuid topicId,
      int leader,
      int leaderEpoch,
      List<Integer> isr,
      List<Integer> replicas,
      int partitionEpoch,
      boolean isNew,
      Map<String, String> topicConfig) {
    this(
        topicPartition,
        topicId,
        leader,
        leaderEpoch,
        isr,
        replicas,
        partitionEpoch,
        isNew,
        topicConfig,
        List.of(),
        List.of());
  }

  /**
   * Returns true if the partition has no leader, and another broker in its ISR or ELR can become
   * leader when it comes back online.
   */
  boolean isWaitingForOtherIsrMember(int brokerId) {
    return leader < 0
        && Stream.concat(isr.stream(), eligible.stream()).anyMatch(id -> id != brokerId);
  }

  boolean followsAnother(int brokerId) {
    return leader >= 0 && leader != brokerId;
  }

  /** Returns true if this state changes the ISR or the replicas within the role's leader epoch. */
  boolean amends(PartitionRole role) {

    return withinEpoch
        && leaderEpoch == role.leaderEpoch()
        && (partitionEpoch > role.partitionEpoch()
            || !replicas.equals(role.replicas())
            || !addingReplicas.equals(role.addingReplicas())
            || !removingReplicas.equals(role.removingReplicas()));
  }
}
