package io.castellan.kafka.protocol.message;

import io.castellan.kafka.protocol.ApiKey;
import io.castellan.kafka.protocol.Uuid;
import io.castellan.kafka.protocol.schema.Api;
import io.castellan.kafka.protocol.schema.Default;
import io.castellan.kafka.protocol.schema.Ignorable;
import io.castellan.kafka.protocol.schema.Since;
import io.castellan.kafka.protocol.schema.Until;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Commits a group's offsets. Version 0 stores them in ZooKeeper.
 *
 * <p>API key 8, versions 0 to 10, flexible since version 8. Sent by clients.
 */
public final class OffsetCommit {

  private OffsetCommit() {}

  /**
   * The OffsetCommit request.
   *
   * @param generationIdOrMemberEpoch the generation of a classic group or the epoch of the member;
   *     -1 outside a group
   * @param memberId the member's id; empty outside a group
   * @param groupInstanceId the {@code group.instance.id} of a static member, or null
   * @param retentionTimeMs how long to keep the offsets, in milliseconds; -1 for the broker's
   *     default
   */
  @Api(ApiKey.OFFSET_COMMIT)
  public record Request(
      String groupId,
      @Since(1) @Ignorable @Default("-1") int generationIdOrMemberEpoch,
      @Since(1) @Ignorable String memberId,
      @Since(7) @Default("null") @Nullable String groupInstanceId,
      @Since(2) @Until(5) @Ignorable @Default("-1") long retentionTimeMs,
      List<Topic> topics) {

    /**
     * The per-topic data of the OffsetCommit request.
     *
     * @param topicId the topic id, or zero if there is none
     */
    public record Topic(
        @Until(10) @Ignorable String name,
        @Since(10) @Ignorable Uuid topicId,
        List<Partition> partitions) {}

    /**
     * The per-partition data of the OffsetCommit request.
     *
     * @param committedOffset the next offset that the group will read
     * @param committedLeaderEpoch the leader epoch of the last record that was read, or -1
     * @param commitTimestamp the commit time in epoch milliseconds, or -1 for the current time
     * @param committedMetadata the client's metadata for the offset, or null
     */
    public record Partition(
        int partitionIndex,
        long committedOffset,
        @Since(6) @Ignorable @Default("-1") int committedLeaderEpoch,
        @Since(1) @Until(2) @Default("-1") long commitTimestamp,
        @Nullable String committedMetadata) {}
  }

  /**
   * The OffsetCommit response.
   *
   * @param throttleTimeMs the time for which the client is throttled because of a quota violation,
   *     or 0
   */
  @Api(ApiKey.OFFSET_COMMIT)
  public record Response(@Since(3) @Ignorable int throttleTimeMs, List<Topic> topics) {

    /**
     * The per-topic data of the OffsetCommit response.
     *
     * @param topicId the topic id, or zero if there is none
     */
    public record Topic(
        @Until(10) @Ignorable String name,
        @Since(10) @Ignorable Uuid topicId,
        List<Partition> partitions) {}

    /**
     * The per-partition data of the OffsetCommit response.
     *
     * @param errorCode the {@code ErrorCode}, or 0 on success
     */
    public record Partition(int partitionIndex, short errorCode) {}
  }
}
