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
 * Asks a voter for its vote in an election of the metadata quorum (KIP-595).
 *
 * <p>API key 52, versions 0 to 2, flexible since version 0. Sent by candidates to voters.
 */
public final class Vote {

  private Vote() {}

  /** The Vote request. */
  @Api(ApiKey.VOTE)
  public record Request(
      @Default("null") @Nullable String clusterId,
      @Since(1) @Ignorable @Default("-1") int voterId,
      List<TopicData> topics) {

    /** The per-topic data of the Vote request. */
    public record TopicData(String topicName, List<PartitionData> partitions) {}

    /**
     * The per-partition data of the Vote request.
     *
     * @param replicaId the sender's node id
     * @param lastOffset the end offset of the candidate's log
     * @param preVote whether this only asks if the vote would be granted (KIP-996)
     */
    public record PartitionData(
        int partitionIndex,
        int replicaEpoch,
        int replicaId,
        @Since(1) @Ignorable Uuid replicaDirectoryId,
        @Since(1) @Ignorable Uuid voterDirectoryId,
        int lastOffsetEpoch,
        long lastOffset,
        @Since(2) boolean preVote) {}
  }

  /**
   * The Vote response.
   *
   * @param errorCode the {@code ErrorCode}, or 0 on success
   */
  @Api(ApiKey.VOTE)
  public record Response(
      short errorCode, List<TopicData> topics, @Since(1) @Tag(0) List<NodeEndpoint> nodeEndpoints) {

    /** The per-topic data of the Vote response. */
    public record TopicData(String topicName, List<PartitionData> partitions) {}

    /** The address of the leader. */
    public record NodeEndpoint(int nodeId, String host, @Uint16 int port) {}

    /**
     * The per-partition data of the Vote response.
     *
     * @param errorCode the {@code ErrorCode}, or 0 on success
     */
    public record PartitionData(
        int partitionIndex, short errorCode, int leaderId, int leaderEpoch, boolean voteGranted) {}
  }
}
