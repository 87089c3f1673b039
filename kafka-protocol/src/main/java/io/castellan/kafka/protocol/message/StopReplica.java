package io.castellan.kafka.protocol.message;

import io.castellan.kafka.protocol.ApiKey;
import io.castellan.kafka.protocol.schema.Api;
import io.castellan.kafka.protocol.schema.Default;
import io.castellan.kafka.protocol.schema.Ignorable;
import io.castellan.kafka.protocol.schema.Since;
import io.castellan.kafka.protocol.schema.Until;
import java.util.List;

/**
 * Stops replicas and optionally deletes them.
 *
 * <p>API key 5, versions 0 to 4, flexible since version 2. Sent by the controller to brokers.
 */
public final class StopReplica {

  private StopReplica() {}

  /**
   * The StopReplica request.
   *
   * @param controllerId the id of the controller, or -1
   * @param isKRaftController whether the sender is a KRaft controller
   * @param controllerEpoch the controller epoch, which fences earlier controllers
   * @param brokerEpoch the broker epoch (the zxid of its ZooKeeper registration), or -1
   * @param deletePartitions whether the replicas are to be deleted
   * @param ungroupedPartitions the partitions as a flat list, used by older versions
   */
  @Api(ApiKey.STOP_REPLICA)
  public record Request(
      int controllerId,
      @Since(4) boolean isKRaftController,
      int controllerEpoch,
      @Since(1) @Ignorable @Default("-1") long brokerEpoch,
      @Until(3) boolean deletePartitions,
      @Until(1) List<PartitionV0> ungroupedPartitions,
      @Since(1) @Until(3) List<TopicV1> topics,
      @Since(3) List<TopicState> topicStates) {

    /** The per-partition data of the StopReplica request in version 0. */
    public record PartitionV0(String topicName, int partitionIndex) {}

    /**
     * The per-topic data of the StopReplica request in versions 1 and 2.
     *
     * @param partitionIndexes the partition indexes
     */
    public record TopicV1(String name, List<Integer> partitionIndexes) {}

    /** The per-topic data of the StopReplica request since version 3. */
    public record TopicState(String topicName, List<PartitionState> partitionStates) {}

    /**
     * The per-partition data of the StopReplica request.
     *
     * @param leaderEpoch the leader epoch, or -2 if the topic is being deleted
     * @param deletePartition whether the replica is to be deleted
     */
    public record PartitionState(
        int partitionIndex, @Default("-1") int leaderEpoch, boolean deletePartition) {}
  }

  /**
   * The StopReplica response.
   *
   * @param errorCode the {@code ErrorCode}, or 0 on success
   * @param partitionErrors one result per partition
   */
  @Api(ApiKey.STOP_REPLICA)
  public record Response(short errorCode, List<PartitionError> partitionErrors) {

    /**
     * The error code for one partition.
     *
     * @param errorCode the {@code ErrorCode}, or 0 on success
     */
    public record PartitionError(String topicName, int partitionIndex, short errorCode) {}
  }
}
