package io.castellan.kafka.protocol.message;

import io.castellan.kafka.protocol.ApiKey;
import io.castellan.kafka.protocol.schema.Api;
import io.castellan.kafka.protocol.schema.Default;
import io.castellan.kafka.protocol.schema.Ignorable;
import io.castellan.kafka.protocol.schema.Since;
import io.castellan.kafka.protocol.schema.Until;
import java.util.List;

/**
 * Looks up offsets by timestamp, or by a special value such as earliest or latest.
 *
 * <p>API key 2, versions 0 to 11, flexible since version 6. Sent by clients and brokers.
 */
public final class ListOffsets {

  private ListOffsets() {}

  /**
   * The ListOffsets request.
   *
   * @param replicaId the follower's broker id, or -1 for a consumer
   * @param isolationLevel 0 for read_uncommitted, 1 for read_committed
   * @param timeoutMs the timeout for a lookup in remote storage
   */
  @Api(ApiKey.LIST_OFFSETS)
  public record Request(
      int replicaId,
      @Since(2) byte isolationLevel,
      List<Topic> topics,
      @Since(10) @Ignorable int timeoutMs) {

    /** The per-topic data of the ListOffsets request. */
    public record Topic(String name, List<Partition> partitions) {}

    /**
     * The per-partition data of the ListOffsets request.
     *
     * @param currentLeaderEpoch the leader epoch known to the client, or -1; a mismatch is rejected
     *     (KIP-320)
     * @param timestamp the timestamp to look up in epoch milliseconds, or a special value: -1
     *     latest, -2 earliest, -3 max timestamp, -4 earliest local, -5 latest tiered, -6 earliest
     *     pending upload
     * @param maxNumOffsets the maximum number of offsets to return
     */
    public record Partition(
        int partitionIndex,
        @Since(4) @Ignorable @Default("-1") int currentLeaderEpoch,
        long timestamp,
        @Until(1) @Default("1") int maxNumOffsets) {}
  }

  /**
   * The ListOffsets response.
   *
   * @param throttleTimeMs the time for which the client is throttled because of a quota violation,
   *     or 0
   */
  @Api(ApiKey.LIST_OFFSETS)
  public record Response(@Since(2) @Ignorable int throttleTimeMs, List<TopicResponse> topics) {

    /** The per-topic data of the ListOffsets response. */
    public record TopicResponse(String name, List<PartitionResponse> partitions) {}

    /**
     * The per-partition data of the ListOffsets response.
     *
     * @param errorCode the {@code ErrorCode}, or 0 on success
     * @param oldStyleOffsets up to {@code maxNumOffsets} offsets, newest first
     * @param timestamp the timestamp of the record at the offset, in epoch milliseconds, or -1
     * @param offset the offset that was found, or -1
     * @param leaderEpoch the leader epoch, or -1 if unknown
     */
    public record PartitionResponse(
        int partitionIndex,
        short errorCode,
        @Until(1) List<Long> oldStyleOffsets,
        @Since(1) @Default("-1") long timestamp,
        @Since(1) @Default("-1") long offset,
        @Since(4) @Default("-1") int leaderEpoch) {}
  }
}
