package io.castellan.kafka.protocol.message;

import io.castellan.kafka.protocol.ApiKey;
import io.castellan.kafka.protocol.Uuid;
import io.castellan.kafka.protocol.schema.Api;
import io.castellan.kafka.protocol.schema.Default;
import io.castellan.kafka.protocol.schema.Ignorable;
import io.castellan.kafka.protocol.schema.RecordsPayload;
import io.castellan.kafka.protocol.schema.Since;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Acquires and fetches records for a share consumer, optionally with piggybacked acknowledgements.
 *
 * <p>API key 78, versions 1 to 2, flexible since version 0. Sent by clients.
 */
public final class ShareFetch {

  private ShareFetch() {}

  /**
   * The ShareFetch request.
   *
   * @param memberId the member id, or empty if none has been assigned yet
   * @param shareSessionEpoch the epoch of the share session: 0 opens it, -1 closes it
   * @param maxWaitMs the maximum time to wait for {@code minBytes} of records
   * @param minBytes the minimum number of record bytes to return
   * @param maxBytes the maximum number of record bytes to return; the first batch may exceed it
   * @param maxRecords the maximum number of records to acquire
   * @param batchSize the number of records per batch of acquired records
   * @param shareAcquireMode 0 may exceed {@code maxRecords} to keep batches whole, 1 enforces the
   *     limit strictly
   * @param isRenewAck whether the acknowledgements renew acquisition locks
   * @param forgottenTopicsData the partitions to remove from the session
   */
  @Api(ApiKey.SHARE_FETCH)
  public record Request(
      @Default("null") @Nullable String groupId,
      @Nullable String memberId,
      int shareSessionEpoch,
      int maxWaitMs,
      int minBytes,
      @Default("0x7fffffff") int maxBytes,
      int maxRecords,
      int batchSize,
      @Since(2) @Ignorable byte shareAcquireMode,
      @Since(2) boolean isRenewAck,
      List<FetchTopic> topics,
      List<ForgottenTopic> forgottenTopicsData) {

    /**
     * The per-topic data of the ShareFetch request.
     *
     * @param topicId the topic id, or zero if there is none
     */
    public record FetchTopic(Uuid topicId, List<FetchPartition> partitions) {}

    /**
     * The partitions of one topic to remove from the session.
     *
     * @param topicId the topic id, or zero if there is none
     * @param partitions the partition indexes
     */
    public record ForgottenTopic(Uuid topicId, List<Integer> partitions) {}

    /**
     * The per-partition data of the ShareFetch request.
     *
     * @param acknowledgementBatches the acknowledgements, by offset range
     */
    public record FetchPartition(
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
   * The ShareFetch response.
   *
   * @param throttleTimeMs the time for which the client is throttled because of a quota violation,
   *     or 0
   * @param errorCode the {@code ErrorCode}, or 0 on success
   * @param errorMessage the error message, or null
   * @param acquisitionLockTimeoutMs how long acquired records stay locked, in milliseconds
   * @param responses one result per requested item
   * @param nodeEndpoints the endpoints of the brokers listed in {@code currentLeader}
   */
  @Api(ApiKey.SHARE_FETCH)
  public record Response(
      int throttleTimeMs,
      short errorCode,
      @Default("null") @Nullable String errorMessage,
      int acquisitionLockTimeoutMs,
      List<ShareFetchableTopicResponse> responses,
      List<NodeEndpoint> nodeEndpoints) {

    /**
     * The per-topic data of the ShareFetch response.
     *
     * @param topicId the topic id, or zero if there is none
     */
    public record ShareFetchableTopicResponse(Uuid topicId, List<PartitionData> partitions) {}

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
     * The per-partition data of the ShareFetch response.
     *
     * @param errorCode the {@code ErrorCode}, or 0 on success
     * @param errorMessage the error message, or null
     * @param acknowledgeErrorCode the error code of the acknowledgements, or 0 on success
     * @param acknowledgeErrorMessage the error message of the acknowledgements, or null
     * @param currentLeader the current leader, if the request was sent to the wrong broker
     * @param records the record batches, which are referenced and not copied
     * @param acquiredRecords the offset ranges that the member has acquired
     */
    public record PartitionData(
        int partitionIndex,
        short errorCode,
        @Default("null") @Nullable String errorMessage,
        short acknowledgeErrorCode,
        @Default("null") @Nullable String acknowledgeErrorMessage,
        LeaderIdAndEpoch currentLeader,
        RecordsPayload records,
        List<AcquiredRecords> acquiredRecords) {}

    /**
     * The id and epoch of a partition's leader.
     *
     * @param leaderId the leader's broker id, or -1
     * @param leaderEpoch the leader epoch, or -1 if unknown
     */
    public record LeaderIdAndEpoch(int leaderId, int leaderEpoch) {}

    /**
     * A range of offsets that the member has acquired.
     *
     * @param firstOffset the first offset of the range, inclusive
     * @param lastOffset the last offset of the range, inclusive
     * @param deliveryCount the number of times the records have been delivered
     */
    public record AcquiredRecords(long firstOffset, long lastOffset, short deliveryCount) {}
  }
}
