package io.castellan.kafka.protocol.message;

import io.castellan.kafka.protocol.ApiKey;
import io.castellan.kafka.protocol.Uuid;
import io.castellan.kafka.protocol.schema.Api;
import io.castellan.kafka.protocol.schema.Default;
import io.castellan.kafka.protocol.schema.Ignorable;
import io.castellan.kafka.protocol.schema.NullableSince;
import io.castellan.kafka.protocol.schema.Since;
import io.castellan.kafka.protocol.schema.Until;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Returns committed offsets. Version 0 reads them from ZooKeeper; versions 8 and later accept
 * several groups.
 *
 * <p>API key 9, versions 0 to 10, flexible since version 6. Sent by clients.
 */
public final class OffsetFetch {

  private OffsetFetch() {}

  /**
   * The OffsetFetch request.
   *
   * @param topics the partitions to look up, or null for all since version 2
   * @param requireStable whether to return an error for offsets with a pending transactional commit
   *     (KIP-447)
   */
  @Api(ApiKey.OFFSET_FETCH)
  public record Request(
      @Until(8) String groupId,
      @Until(8) @NullableSince(2) @Nullable List<Topic> topics,
      @Since(8) List<Group> groups,
      @Since(7) boolean requireStable) {

    /**
     * The per-topic data of the OffsetFetch request before version 8.
     *
     * @param partitionIndexes the partition indexes
     */
    public record Topic(String name, List<Integer> partitionIndexes) {}

    /**
     * The per-group data of the OffsetFetch request.
     *
     * @param memberId the member id, or empty if none has been assigned yet
     * @param memberEpoch the member's current epoch
     * @param topics the partitions to look up, or null for all
     */
    public record Group(
        String groupId,
        @Since(9) @Ignorable @Default("null") @Nullable String memberId,
        @Since(9) @Ignorable @Default("-1") int memberEpoch,
        @Nullable List<Topics> topics) {}

    /**
     * The per-topic data of one group in the OffsetFetch request, since version 8.
     *
     * @param topicId the topic id, or zero if there is none
     * @param partitionIndexes the partition indexes
     */
    public record Topics(
        @Until(10) @Ignorable String name,
        @Since(10) @Ignorable Uuid topicId,
        List<Integer> partitionIndexes) {}
  }

  /**
   * The OffsetFetch response.
   *
   * @param throttleTimeMs the time for which the client is throttled because of a quota violation,
   *     or 0
   * @param errorCode the {@code ErrorCode}, or 0 on success
   */
  @Api(ApiKey.OFFSET_FETCH)
  public record Response(
      @Since(3) @Ignorable int throttleTimeMs,
      @Until(8) List<Topic> topics,
      @Since(2) @Until(8) @Ignorable short errorCode,
      @Since(8) List<Group> groups) {

    /** The per-topic data of the OffsetFetch response before version 8. */
    public record Topic(String name, List<Partition> partitions) {}

    /**
     * The per-group data of the OffsetFetch response.
     *
     * @param errorCode the {@code ErrorCode}, or 0 on success
     */
    public record Group(String groupId, List<Topics> topics, short errorCode) {}

    /**
     * The per-partition data of the OffsetFetch response.
     *
     * @param committedOffset the next offset that the group will read, or -1 if none is committed
     * @param committedLeaderEpoch the leader epoch of the last record that was read, or -1
     * @param metadata the client's metadata for the offset, or null
     * @param errorCode the {@code ErrorCode}, or 0 on success
     */
    public record Partition(
        int partitionIndex,
        long committedOffset,
        @Since(5) @Ignorable @Default("-1") int committedLeaderEpoch,
        @Nullable String metadata,
        short errorCode) {}

    /**
     * The per-topic data of one group in the OffsetFetch response, since version 8.
     *
     * @param topicId the topic id, or zero if there is none
     */
    public record Topics(
        @Until(10) @Ignorable String name,
        @Since(10) @Ignorable Uuid topicId,
        List<Partitions> partitions) {}

    /**
     * The per-partition data of the OffsetFetch response.
     *
     * @param committedOffset the next offset that the group will read, or -1 if none is committed
     * @param committedLeaderEpoch the leader epoch of the last record that was read, or -1
     * @param metadata the client's metadata for the offset, or null
     * @param errorCode the {@code ErrorCode}, or 0 on success
     */
    public record Partitions(
        int partitionIndex,
        long committedOffset,
        @Ignorable @Default("-1") int committedLeaderEpoch,
        @Nullable String metadata,
        short errorCode) {}
  }
}
