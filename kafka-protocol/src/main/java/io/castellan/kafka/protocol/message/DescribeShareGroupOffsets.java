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
 * Returns the start offsets of share groups.
 *
 * <p>API key 90, versions 0 to 1, flexible since version 0. Sent by admin clients.
 */
public final class DescribeShareGroupOffsets {

  private DescribeShareGroupOffsets() {}

  /** The DescribeShareGroupOffsets request. */
  @Api(ApiKey.DESCRIBE_SHARE_GROUP_OFFSETS)
  public record Request(List<Group> groups) {

    /** The per-group data of the DescribeShareGroupOffsets request. */
    public record Group(String groupId, @Nullable List<Topic> topics) {}

    /**
     * The per-topic data of the DescribeShareGroupOffsets request.
     *
     * @param partitions the partition indexes
     */
    public record Topic(String topicName, List<Integer> partitions) {}
  }

  /**
   * The DescribeShareGroupOffsets response.
   *
   * @param throttleTimeMs the time for which the client is throttled because of a quota violation,
   *     or 0
   */
  @Api(ApiKey.DESCRIBE_SHARE_GROUP_OFFSETS)
  public record Response(int throttleTimeMs, List<Group> groups) {

    /**
     * The per-group data of the DescribeShareGroupOffsets response.
     *
     * @param errorCode the {@code ErrorCode}, or 0 on success
     * @param errorMessage the error message, or null
     */
    public record Group(
        String groupId,
        List<Topic> topics,
        short errorCode,
        @Default("null") @Nullable String errorMessage) {}

    /**
     * The per-topic data of the DescribeShareGroupOffsets response.
     *
     * @param topicId the topic id, or zero if there is none
     */
    public record Topic(String topicName, Uuid topicId, List<Partition> partitions) {}

    /**
     * The per-partition data of the DescribeShareGroupOffsets response.
     *
     * @param startOffset the share-partition start offset, or -1
     * @param leaderEpoch the leader epoch, or -1 if unknown
     * @param lag the number of records not yet delivered, or -1
     * @param errorCode the {@code ErrorCode}, or 0 on success
     * @param errorMessage the error message, or null
     */
    public record Partition(
        int partitionIndex,
        long startOffset,
        int leaderEpoch,
        @Since(1) @Ignorable @Default("-1") long lag,
        short errorCode,
        @Default("null") @Nullable String errorMessage) {}
  }
}
