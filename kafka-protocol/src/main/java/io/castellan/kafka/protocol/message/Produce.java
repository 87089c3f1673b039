package io.castellan.kafka.protocol.message;

import io.castellan.kafka.protocol.ApiKey;
import io.castellan.kafka.protocol.Uuid;
import io.castellan.kafka.protocol.schema.Api;
import io.castellan.kafka.protocol.schema.Default;
import io.castellan.kafka.protocol.schema.Ignorable;
import io.castellan.kafka.protocol.schema.RecordsPayload;
import io.castellan.kafka.protocol.schema.Since;
import io.castellan.kafka.protocol.schema.Tag;
import io.castellan.kafka.protocol.schema.Until;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Appends record batches to partitions that the broker leads. A request with {@code acks=0} gets no
 * response.
 *
 * <p>API key 0, versions 0 to 13, flexible since version 9. Sent by clients.
 */
public final class Produce {

  private Produce() {}

  /**
   * The Produce request.
   *
   * @param acks the required acknowledgements: 0 for none (no response), 1 for the leader, -1 for
   *     the full ISR
   * @param timeoutMs how long to wait for the replicas, in milliseconds
   */
  @Api(ApiKey.PRODUCE)
  public record Request(
      @Since(3) @Default("null") @Nullable String transactionalId,
      short acks,
      int timeoutMs,
      List<TopicProduceData> topicData) {

    /**
     * The per-topic data of the Produce request.
     *
     * @param topicId the topic id, or zero if there is none
     */
    public record TopicProduceData(
        @Until(13) @Ignorable String name,
        @Since(13) @Ignorable Uuid topicId,
        List<PartitionProduceData> partitionData) {}

    /**
     * The per-partition data of the Produce request.
     *
     * @param records the record batches, which are referenced and not copied
     */
    public record PartitionProduceData(int index, @Nullable RecordsPayload records) {}
  }

  /**
   * The Produce response.
   *
   * @param responses the produce results, by topic
   * @param throttleTimeMs the time for which the client is throttled because of a quota violation,
   *     or 0
   * @param nodeEndpoints the endpoints of the brokers listed in {@code currentLeader}
   */
  @Api(ApiKey.PRODUCE)
  public record Response(
      List<TopicProduceResponse> responses,
      @Since(1) @Ignorable int throttleTimeMs,
      @Since(10) @Tag(0) List<NodeEndpoint> nodeEndpoints) {

    /**
     * The per-topic data of the Produce response.
     *
     * @param topicId the topic id, or zero if there is none
     * @param partitionResponses one result per partition
     */
    public record TopicProduceResponse(
        @Until(13) @Ignorable String name,
        @Since(13) @Ignorable Uuid topicId,
        List<PartitionProduceResponse> partitionResponses) {}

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
     * The per-partition data of the Produce response.
     *
     * @param errorCode the {@code ErrorCode}, or 0 on success
     * @param baseOffset the offset assigned to the first record, or -1
     * @param logAppendTimeMs the log append time in epoch milliseconds, or -1
     * @param logStartOffset the log start offset, or -1 if unknown
     * @param recordErrors the records that caused the batch to be rejected
     * @param errorMessage the reason that the batch was rejected, or null
     * @param currentLeader the current leader, if the request was sent to the wrong broker
     */
    public record PartitionProduceResponse(
        int index,
        short errorCode,
        long baseOffset,
        @Since(2) @Ignorable @Default("-1") long logAppendTimeMs,
        @Since(5) @Ignorable @Default("-1") long logStartOffset,
        @Since(8) @Ignorable List<BatchIndexAndErrorMessage> recordErrors,
        @Since(8) @Ignorable @Default("null") @Nullable String errorMessage,
        @Since(10) @Tag(0) LeaderIdAndEpoch currentLeader) {}

    /**
     * A record that caused its batch to be rejected.
     *
     * @param batchIndex the record's zero-based index in the batch
     * @param batchIndexErrorMessage the reason that the record is invalid, or null
     */
    public record BatchIndexAndErrorMessage(
        int batchIndex, @Default("null") @Nullable String batchIndexErrorMessage) {}

    /**
     * The id and epoch of a partition's leader.
     *
     * @param leaderId the leader's broker id, or -1
     * @param leaderEpoch the leader epoch, or -1 if unknown
     */
    public record LeaderIdAndEpoch(@Default("-1") int leaderId, @Default("-1") int leaderEpoch) {}
  }
}
