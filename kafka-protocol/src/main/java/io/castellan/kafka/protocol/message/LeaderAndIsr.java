package io.castellan.kafka.protocol.message;

import io.castellan.kafka.protocol.ApiKey;
import io.castellan.kafka.protocol.Uuid;
import io.castellan.kafka.protocol.schema.Api;
import io.castellan.kafka.protocol.schema.Default;
import io.castellan.kafka.protocol.schema.Ignorable;
import io.castellan.kafka.protocol.schema.Since;
import io.castellan.kafka.protocol.schema.Until;
import java.util.List;

/**
 * Makes a broker the leader or a follower of partitions.
 *
 * <p>API key 4, versions 0 to 7, flexible since version 4. Sent by the controller to brokers.
 */
public final class LeaderAndIsr {

  private LeaderAndIsr() {}

  /**
   * The LeaderAndIsr request.
   *
   * @param controllerId the id of the controller, or -1
   * @param isKRaftController whether the sender is a KRaft controller
   * @param controllerEpoch the controller epoch, which fences earlier controllers
   * @param brokerEpoch the broker epoch (the zxid of its ZooKeeper registration), or -1
   * @param type 0 unknown, 1 incremental, 2 full
   * @param ungroupedPartitionStates the partitions to lead or follow
   * @param topicStates the partitions to lead or follow, by topic
   * @param liveLeaders the endpoints of the live leaders
   */
  @Api(ApiKey.LEADER_AND_ISR)
  public record Request(
      int controllerId,
      @Since(7) boolean isKRaftController,
      int controllerEpoch,
      @Since(2) @Ignorable @Default("-1") long brokerEpoch,
      @Since(5) byte type,
      @Until(2) List<PartitionState> ungroupedPartitionStates,
      @Since(2) List<TopicState> topicStates,
      List<LiveLeader> liveLeaders) {

    /**
     * The per-partition data of the LeaderAndIsr request.
     *
     * @param controllerEpoch the controller epoch, which fences earlier controllers
     * @param leader the leader's broker id, or -1
     * @param leaderEpoch the leader epoch, or -1 if unknown
     * @param isr the in-sync replicas
     * @param partitionEpoch the partition epoch, which in ZooKeeper mode is the version of the
     *     partition state znode
     * @param replicas the assigned replicas, preferred leader first
     * @param addingReplicas the replicas that a reassignment adds
     * @param removingReplicas the replicas that a reassignment removes
     * @param isNew whether the replica is to be created
     * @param leaderRecoveryState 1 while the leader is recovering from an unclean election,
     *     otherwise 0
     */
    public record PartitionState(
        @Until(2) @Ignorable String topicName,
        int partitionIndex,
        int controllerEpoch,
        int leader,
        int leaderEpoch,
        List<Integer> isr,
        int partitionEpoch,
        List<Integer> replicas,
        @Since(3) @Ignorable List<Integer> addingReplicas,
        @Since(3) @Ignorable List<Integer> removingReplicas,
        @Since(1) @Ignorable boolean isNew,
        @Since(6) byte leaderRecoveryState) {}

    /**
     * The per-topic data of the LeaderAndIsr request.
     *
     * @param topicId the topic id, or zero if there is none
     */
    public record TopicState(
        String topicName,
        @Since(5) @Ignorable Uuid topicId,
        List<PartitionState> partitionStates) {}

    /** A live partition leader and its endpoint. */
    public record LiveLeader(int brokerId, String hostName, int port) {}
  }

  /**
   * The LeaderAndIsr response.
   *
   * @param errorCode the {@code ErrorCode}, or 0 on success
   * @param partitionErrors one result per partition
   */
  @Api(ApiKey.LEADER_AND_ISR)
  public record Response(
      short errorCode,
      @Until(5) List<PartitionError> partitionErrors,
      @Since(5) List<TopicError> topics) {

    /**
     * The error code for one partition.
     *
     * @param errorCode the {@code ErrorCode}, or 0 on success
     */
    public record PartitionError(
        @Until(5) @Ignorable String topicName, int partitionIndex, short errorCode) {}

    /**
     * The per-topic data of the LeaderAndIsr response.
     *
     * @param topicId the topic id, or zero if there is none
     * @param partitionErrors one result per partition
     */
    public record TopicError(Uuid topicId, List<PartitionError> partitionErrors) {}
  }
}
