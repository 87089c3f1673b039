package io.castellan.kafka.protocol.message;

import io.castellan.kafka.protocol.ApiKey;
import io.castellan.kafka.protocol.Uuid;
import io.castellan.kafka.protocol.schema.Api;
import io.castellan.kafka.protocol.schema.Default;
import io.castellan.kafka.protocol.schema.Ignorable;
import io.castellan.kafka.protocol.schema.Since;
import io.castellan.kafka.protocol.schema.Tag;
import io.castellan.kafka.protocol.schema.Uint16;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Announces the new leader of the metadata quorum (KIP-595).
 *
 * <p>API key 53, versions 0 to 1, flexible since version 1. Sent by the leader to voters.
 */
public final class BeginQuorumEpoch {

  private BeginQuorumEpoch() {}

  /** The BeginQuorumEpoch request. */
  @Api(ApiKey.BEGIN_QUORUM_EPOCH)
  public record Request(
      @Default("null") @Nullable String clusterId,
      @Since(1) @Ignorable @Default("-1") int voterId,
      List<TopicData> topics,
      @Since(1) @Ignorable List<LeaderEndpoint> leaderEndpoints) {

    /** The per-topic data of the BeginQuorumEpoch request. */
    public record TopicData(String topicName, List<PartitionData> partitions) {}

    /** The address of one of the leader's listeners. */
    public record LeaderEndpoint(String name, String host, @Uint16 int port) {}

    /** The per-partition data of the BeginQuorumEpoch request. */
    public record PartitionData(
        int partitionIndex,
        @Since(1) @Ignorable Uuid voterDirectoryId,
        int leaderId,
        int leaderEpoch) {}
  }

  /**
   * The BeginQuorumEpoch response.
   *
   * @param errorCode the {@code ErrorCode}, or 0 on success
   */
  @Api(ApiKey.BEGIN_QUORUM_EPOCH)
  public record Response(
      short errorCode, List<TopicData> topics, @Since(1) @Tag(0) List<NodeEndpoint> nodeEndpoints) {

    /** The per-topic data of the BeginQuorumEpoch response. */
    public record TopicData(String topicName, List<PartitionData> partitions) {}

    /** The address of the leader. */
    public record NodeEndpoint(int nodeId, String host, @Uint16 int port) {}

    /**
     * The per-partition data of the BeginQuorumEpoch response.
     *
     * @param errorCode the {@code ErrorCode}, or 0 on success
     */
    public record PartitionData(
        int partitionIndex, short errorCode, int leaderId, int leaderEpoch) {}
  }
}
