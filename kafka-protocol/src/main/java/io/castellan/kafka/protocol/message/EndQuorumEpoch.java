package io.castellan.kafka.protocol.message;

import io.castellan.kafka.protocol.ApiKey;
import io.castellan.kafka.protocol.Uuid;
import io.castellan.kafka.protocol.schema.Api;
import io.castellan.kafka.protocol.schema.Default;
import io.castellan.kafka.protocol.schema.Ignorable;
import io.castellan.kafka.protocol.schema.Since;
import io.castellan.kafka.protocol.schema.Tag;
import io.castellan.kafka.protocol.schema.Uint16;
import io.castellan.kafka.protocol.schema.Until;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Announces that the leader of the metadata quorum resigns, so that an election starts at once
 * (KIP-595).
 *
 * <p>API key 54, versions 0 to 1, flexible since version 1. Sent by the leader to voters.
 */
public final class EndQuorumEpoch {

  private EndQuorumEpoch() {}

  /** The EndQuorumEpoch request. */
  @Api(ApiKey.END_QUORUM_EPOCH)
  public record Request(
      @Default("null") @Nullable String clusterId,
      List<TopicData> topics,
      @Since(1) @Ignorable List<LeaderEndpoint> leaderEndpoints) {

    /** The per-topic data of the EndQuorumEpoch request. */
    public record TopicData(String topicName, List<PartitionData> partitions) {}

    /** The address of one of the leader's listeners. */
    public record LeaderEndpoint(String name, String host, @Uint16 int port) {}

    /**
     * The per-partition data of the EndQuorumEpoch request.
     *
     * @param preferredSuccessors the voters that should stand for election, best first
     * @param preferredCandidates the voters that should stand for election, best first
     */
    public record PartitionData(
        int partitionIndex,
        int leaderId,
        int leaderEpoch,
        @Until(1) @Ignorable List<Integer> preferredSuccessors,
        @Since(1) @Ignorable List<ReplicaInfo> preferredCandidates) {}

    /** A voter that may succeed the leader. */
    public record ReplicaInfo(int candidateId, Uuid candidateDirectoryId) {}
  }

  /**
   * The EndQuorumEpoch response.
   *
   * @param errorCode the {@code ErrorCode}, or 0 on success
   */
  @Api(ApiKey.END_QUORUM_EPOCH)
  public record Response(
      short errorCode, List<TopicData> topics, @Since(1) @Tag(0) List<NodeEndpoint> nodeEndpoints) {

    /** The per-topic data of the EndQuorumEpoch response. */
    public record TopicData(String topicName, List<PartitionData> partitions) {}

    /** The address of the leader. */
    public record NodeEndpoint(int nodeId, String host, @Uint16 int port) {}

    /**
     * The per-partition data of the EndQuorumEpoch response.
     *
     * @param errorCode the {@code ErrorCode}, or 0 on success
     */
    public record PartitionData(
        int partitionIndex, short errorCode, int leaderId, int leaderEpoch) {}
  }
}
