package io.castellan.kafka.protocol.message;

import io.castellan.kafka.protocol.ApiKey;
import io.castellan.kafka.protocol.Uuid;
import io.castellan.kafka.protocol.schema.Api;
import io.castellan.kafka.protocol.schema.Default;
import java.util.List;

/**
 * Reports the log directories that hold a broker's replicas (KIP-858).
 *
 * <p>API key 73, version 0, flexible since version 0. Sent by brokers to the active controller.
 */
public final class AssignReplicasToDirs {

  private AssignReplicasToDirs() {}

  /** The AssignReplicasToDirs request. */
  @Api(ApiKey.ASSIGN_REPLICAS_TO_DIRS)
  public record Request(
      int brokerId, @Default("-1") long brokerEpoch, List<DirectoryData> directories) {

    /** The replicas in one log directory. */
    public record DirectoryData(Uuid id, List<TopicData> topics) {}

    /** The per-topic data of the AssignReplicasToDirs request. */
    public record TopicData(Uuid topicId, List<PartitionData> partitions) {}

    /** The per-partition data of the AssignReplicasToDirs request. */
    public record PartitionData(int partitionIndex) {}
  }

  /**
   * The AssignReplicasToDirs response.
   *
   * @param errorCode the {@code ErrorCode}, or 0 on success
   */
  @Api(ApiKey.ASSIGN_REPLICAS_TO_DIRS)
  public record Response(int throttleTimeMs, short errorCode, List<DirectoryData> directories) {

    /** The replicas in one log directory. */
    public record DirectoryData(Uuid id, List<TopicData> topics) {}

    /** The per-topic data of the AssignReplicasToDirs response. */
    public record TopicData(Uuid topicId, List<PartitionData> partitions) {}

    /**
     * The per-partition data of the AssignReplicasToDirs response.
     *
     * @param errorCode the {@code ErrorCode}, or 0 on success
     */
    public record PartitionData(int partitionIndex, short errorCode) {}
  }
}
