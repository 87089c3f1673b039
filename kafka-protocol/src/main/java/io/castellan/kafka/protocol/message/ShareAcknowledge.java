package io.castellan.kafka.protocol.message;

import io.castellan.kafka.protocol.ApiKey;
import io.castellan.kafka.protocol.Uuid;
import io.castellan.kafka.protocol.schema.Api;
import io.castellan.kafka.protocol.schema.Default;
import io.castellan.kafka.protocol.schema.Ignorable;
import io.castellan.kafka.protocol.schema.Since;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Acknowledges records that a share consumer has acquired.
 *
 * <p>API key 79, versions 1 to 2, flexible since version 0. Sent by clients.
 */
public final class ShareAcknowledge {

  private ShareAcknowledge() {}

  /**
   * The ShareAcknowledge request.
   *
   * @param memberId the member id, or empty if none has been assigned yet
   * @param shareSessionEpoch the epoch of the share session: 0 opens it, -1 closes it
   * @param isRenewAck whether the acknowledgements renew acquisition locks
   */
  @Api(ApiKey.SHARE_ACKNOWLEDGE)
  public record Request(
      @Default("null") @Nullable String groupId,
      @Nullable String memberId,
      int shareSessionEpoch,
      @Since(2) boolean isRenewAck,
      List<AcknowledgeTopic> topics) {

    /**
     * The per-topic data of the ShareAcknowledge request.
     *
     * @param topicId the topic id, or zero if there is none
     */
    public record AcknowledgeTopic(Uuid topicId, List<AcknowledgePartition> partitions) {}

    /**
     * The per-partition data of the ShareAcknowledge request.
     *
     * @param acknowledgementBatches the acknowledgements, by offset range
     */
    public record AcknowledgePartition(
        int partitionIndex, List<AcknowledgementBatch> acknowledgementBatches) {}

    /**
     * The acknowledgements for a range of offsets.
     *
     * @param firstOffset the first offset of the range, inclusive
     * @param lastOffset the last offset of the range, inclusive
     * @param acknowledgeTypes one per record, or one for all: 0 gap, 1 accept, 2 release, 3 reject,
     *     4 renew
     */
    public record AcknowledgementBatch(
        long firstOffset, long lastOffset, List<Byte> acknowledgeTypes) {}
  }

  /**
   * The ShareAcknowledge response.
   *
   * @param throttleTimeMs the time for which the client is throttled because of a quota violation,
   *     or 0
   * @param errorCode the {@code ErrorCode}, or 0 on success
   * @param errorMessage the error message, or null
   * @param acquisitionLockTimeoutMs how long acquired records stay locked, in milliseconds
   * @param responses one result per requested item
   * @param nodeEndpoints the endpoints of the brokers listed in {@code currentLeader}
   */
  @Api(ApiKey.SHARE_ACKNOWLEDGE)
  public record Response(
      int throttleTimeMs,
      short errorCode,
      @Default("null") @Nullable String errorMessage,
      @Since(2) @Ignorable int acquisitionLockTimeoutMs,
      List<TopicResponse> responses,
      List<NodeEndpoint> nodeEndpoints) {

    /**
     * The per-topic data of the ShareAcknowledge response.
     *
     * @param topicId the topic id, or zero if there is none
     */
    public record TopicResponse(Uuid topicId, List<PartitionData> partitions) {}

    /**
     * A broker's id and endpoint.
     *
     * @param host the host that clients connect to
     * @param port the port that clients connect to
     * @param rack the broker's rack, or null
     */
    public record NodeEndpoint(
        int nodeId, String host, int port, @Default("null") @Nullable String rack) {}

    /**
     * The per-partition data of the ShareAcknowledge response.
     *
     * @param errorCode the {@code ErrorCode}, or 0 on success
     * @param errorMessage the error message, or null
     * @param currentLeader the current leader, if the request was sent to the wrong broker
     */
    public record PartitionData(
        int partitionIndex,
        short errorCode,
        @Default("null") @Nullable String errorMessage,
        LeaderIdAndEpoch currentLeader) {}

    /**
     * The id and epoch of a partition's leader.
     *
     * @param leaderId the leader's broker id, or -1
     * @param leaderEpoch the leader epoch, or -1 if unknown
     */
    public record LeaderIdAndEpoch(int leaderId, int leaderEpoch) {}
  }
}
