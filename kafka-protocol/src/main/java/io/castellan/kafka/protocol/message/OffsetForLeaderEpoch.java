package io.castellan.kafka.protocol.message;

import io.castellan.kafka.protocol.ApiKey;
import io.castellan.kafka.protocol.schema.Api;
import io.castellan.kafka.protocol.schema.Default;
import io.castellan.kafka.protocol.schema.Ignorable;
import io.castellan.kafka.protocol.schema.Since;
import java.util.List;

/**
 * Returns the end offset of a leader epoch, for follower truncation and consumer offset validation.
 *
 * <p>API key 23, versions 0 to 4, flexible since version 4. Sent by brokers and clients.
 */
public final class OffsetForLeaderEpoch {

  private OffsetForLeaderEpoch() {}

  /**
   * The OffsetForLeaderEpoch request.
   *
   * @param replicaId the follower's broker id, or -2 for a debugging consumer
   */
  @Api(ApiKey.OFFSET_FOR_LEADER_EPOCH)
  public record Request(
      @Since(3) @Ignorable @Default("-2") int replicaId, List<OffsetForLeaderTopic> topics) {

    /** The per-topic data of the OffsetForLeaderEpoch request. */
    public record OffsetForLeaderTopic(String topic, List<OffsetForLeaderPartition> partitions) {}

    /**
     * The per-partition data of the OffsetForLeaderEpoch request.
     *
     * @param currentLeaderEpoch the leader epoch known to the client, or -1; a mismatch is rejected
     *     (KIP-320)
     * @param leaderEpoch the leader epoch to look up
     */
    public record OffsetForLeaderPartition(
        int partition,
        @Since(2) @Ignorable @Default("-1") int currentLeaderEpoch,
        int leaderEpoch) {}
  }

  /**
   * The OffsetForLeaderEpoch response.
   *
   * @param throttleTimeMs the time for which the client is throttled because of a quota violation,
   *     or 0
   */
  @Api(ApiKey.OFFSET_FOR_LEADER_EPOCH)
  public record Response(
      @Since(2) @Ignorable int throttleTimeMs, List<OffsetForLeaderTopicResult> topics) {

    /** The per-topic data of the OffsetForLeaderEpoch response. */
    public record OffsetForLeaderTopicResult(String topic, List<EpochEndOffset> partitions) {}

    /**
     * The per-partition data of the OffsetForLeaderEpoch response.
     *
     * @param errorCode the {@code ErrorCode}, or 0 on success
     * @param leaderEpoch the largest leader epoch that is not above the requested one, or -1
     * @param endOffset the end of the epoch, exclusive, or -1
     */
    public record EpochEndOffset(
        short errorCode,
        int partition,
        @Since(1) @Ignorable @Default("-1") int leaderEpoch,
        @Default("-1") long endOffset) {}
  }
}
