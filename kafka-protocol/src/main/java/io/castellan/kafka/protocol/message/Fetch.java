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
 * Reads records from an offset, waiting until {@code minBytes} are available or {@code maxWaitMs}
 * has passed. Followers replicate with the same API, using a replica id &gt;= 0.
 *
 * <p>API key 1, versions 0 to 18, flexible since version 12. Sent by clients and brokers.
 */
public final class Fetch {

  private Fetch() {}

  /**
   * The Fetch request.
   *
   * @param clusterId the cluster id that the client expects, or null for any
   * @param replicaId the follower's broker id, or -1 for a consumer; moved to {@code replicaState}
   *     in version 15
   * @param replicaState the follower's broker id and epoch (KIP-903)
   * @param maxWaitMs the maximum time to wait for {@code minBytes} of records
   * @param minBytes the minimum number of record bytes to return
   * @param maxBytes the maximum number of record bytes to return; the first batch may exceed it
   * @param isolationLevel 0 for read_uncommitted, 1 for read_committed
   * @param sessionId the fetch session id, or 0 if there is no session (KIP-227)
   * @param sessionEpoch the fetch session epoch: 0 creates a session, -1 closes it or fetches
   *     without one
   * @param forgottenTopicsData the partitions to remove from the session
   * @param rackId the consumer's rack, for fetching from the closest replica
   */
  @Api(ApiKey.FETCH)
  public record Request(
      @Since(12) @Tag(0) @Ignorable @Default("null") @Nullable String clusterId,
      @Until(15) @Default("-1") int replicaId,
      @Since(15) @Tag(1) ReplicaState replicaState,
      int maxWaitMs,
      int minBytes,
      @Since(3) @Ignorable @Default("0x7fffffff") int maxBytes,
      @Since(4) @Ignorable byte isolationLevel,
      @Since(7) @Ignorable int sessionId,
      @Since(7) @Ignorable @Default("-1") int sessionEpoch,
      List<Topic> topics,
      @Since(7) List<ForgottenTopic> forgottenTopicsData,
      @Since(11) @Ignorable String rackId) {

    /**
     * The id and broker epoch of the fetching follower.
     *
     * @param replicaId the follower's broker id, or -1 for a consumer
     * @param replicaEpoch the follower's broker epoch, or -1
     */
    public record ReplicaState(@Default("-1") int replicaId, @Default("-1") long replicaEpoch) {}

    /**
     * The per-topic data of the Fetch request.
     *
     * @param topicId the topic id, or zero if there is none
     */
    public record Topic(
        @Until(13) @Ignorable String topic,
        @Since(13) @Ignorable Uuid topicId,
        List<Partition> partitions) {}

    /**
     * The partitions of one topic to remove from the session.
     *
     * @param topicId the topic id, or zero if there is none
     * @param partitions the partition indexes
     */
    public record ForgottenTopic(
        @Until(13) @Ignorable String topic,
        @Since(13) @Ignorable Uuid topicId,
        List<Integer> partitions) {}

    /**
     * The per-partition data of the Fetch request.
     *
     * @param currentLeaderEpoch the leader epoch known to the client, or -1; a mismatch is rejected
     *     (KIP-320)
     * @param fetchOffset the offset to read from
     * @param lastFetchedEpoch the leader epoch of the follower's last record, or -1
     * @param logStartOffset the follower's log start offset, or -1 for a consumer
     * @param partitionMaxBytes the maximum number of bytes to return for this partition; the first
     *     batch may exceed it
     * @param replicaDirectoryId the id of the follower's log directory
     * @param highWatermark the high watermark that the follower knows (KIP-1166)
     */
    public record Partition(
        int partition,
        @Since(9) @Ignorable @Default("-1") int currentLeaderEpoch,
        long fetchOffset,
        @Since(12) @Default("-1") int lastFetchedEpoch,
        @Since(5) @Ignorable @Default("-1") long logStartOffset,
        int partitionMaxBytes,
        @Since(17) @Tag(0) @Ignorable Uuid replicaDirectoryId,
        @Since(18) @Tag(1) @Ignorable @Default("9223372036854775807") long highWatermark) {}
  }

  /**
   * The Fetch response.
   *
   * @param throttleTimeMs the time for which the client is throttled because of a quota violation,
   *     or 0
   * @param errorCode the top-level or fetch session {@code ErrorCode}, or 0 on success
   * @param sessionId the fetch session id, or 0 if there is no session (KIP-227)
   * @param responses the fetched data, by topic
   * @param nodeEndpoints the endpoints of the brokers listed in {@code currentLeader}
   */
  @Api(ApiKey.FETCH)
  public record Response(
      @Since(1) @Ignorable int throttleTimeMs,
      @Since(7) @Ignorable short errorCode,
      @Since(7) int sessionId,
      List<FetchableTopicResponse> responses,
      @Since(16) @Tag(0) List<NodeEndpoint> nodeEndpoints) {

    /**
     * The per-topic data of the Fetch response.
     *
     * @param topicId the topic id, or zero if there is none
     */
    public record FetchableTopicResponse(
        @Until(13) @Ignorable String topic,
        @Since(13) @Ignorable Uuid topicId,
        List<PartitionData> partitions) {}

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
     * The per-partition data of the Fetch response.
     *
     * @param errorCode the {@code ErrorCode}, or 0 on success
     * @param highWatermark the high watermark: all records below it are replicated
     * @param lastStableOffset the last stable offset, below which no transaction is open, or -1 if
     *     unknown
     * @param logStartOffset the log start offset, or -1 if unknown
     * @param divergingEpoch the point at which the follower's log diverges from the leader's
     *     (KIP-595)
     * @param currentLeader the current leader, if the request was sent to the wrong broker
     * @param snapshotId the snapshot to fetch instead (KRaft)
     * @param abortedTransactions the aborted transactions in the fetched range, or null if not
     *     requested
     * @param preferredReadReplica the replica that the consumer should read from, or -1 (KIP-392)
     * @param records the record batches, which are referenced and not copied
     */
    public record PartitionData(
        int partitionIndex,
        short errorCode,
        long highWatermark,
        @Since(4) @Ignorable @Default("-1") long lastStableOffset,
        @Since(5) @Ignorable @Default("-1") long logStartOffset,
        @Since(12) @Tag(0) EpochEndOffset divergingEpoch,
        @Since(12) @Tag(1) LeaderIdAndEpoch currentLeader,
        @Since(12) @Tag(2) SnapshotId snapshotId,
        @Since(4) @Ignorable @Nullable List<AbortedTransaction> abortedTransactions,
        @Since(11) @Default("-1") int preferredReadReplica,
        @Nullable RecordsPayload records) {}

    /**
     * The epoch and end offset up to which the follower's log matches the leader's.
     *
     * @param epoch the largest epoch that both logs have, or -1
     * @param endOffset the end of that epoch, exclusive, or -1
     */
    public record EpochEndOffset(@Default("-1") int epoch, @Default("-1") long endOffset) {}

    /**
     * The id and epoch of a partition's leader.
     *
     * @param leaderId the leader's broker id, or -1
     * @param leaderEpoch the leader epoch, or -1 if unknown
     */
    public record LeaderIdAndEpoch(@Default("-1") int leaderId, @Default("-1") int leaderEpoch) {}

    /**
     * Identifies a snapshot of the KRaft metadata log.
     *
     * @param endOffset the end of the snapshot, exclusive, or -1
     * @param epoch the epoch of the snapshot, or -1
     */
    public record SnapshotId(@Default("-1") long endOffset, @Default("-1") int epoch) {}

    /**
     * An aborted transaction, whose records a read_committed consumer must skip.
     *
     * @param producerId the producer whose transaction was aborted
     * @param firstOffset the first offset of the transaction in the partition
     */
    public record AbortedTransaction(long producerId, long firstOffset) {}
  }
}
