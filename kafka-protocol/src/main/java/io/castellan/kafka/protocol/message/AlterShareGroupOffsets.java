package io.castellan.kafka.protocol.message;

import io.castellan.kafka.protocol.ApiKey;
import io.castellan.kafka.protocol.Uuid;
import io.castellan.kafka.protocol.schema.Api;
import io.castellan.kafka.protocol.schema.Default;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Resets the start offsets of a share group.
 *
 * <p>API key 91, version 0, flexible since version 0. Sent by admin clients.
 */
public final class AlterShareGroupOffsets {

  private AlterShareGroupOffsets() {}

  /** The AlterShareGroupOffsets request. */
  @Api(ApiKey.ALTER_SHARE_GROUP_OFFSETS)
  public record Request(String groupId, List<Topic> topics) {

    /** The per-topic data of the AlterShareGroupOffsets request. */
    public record Topic(String topicName, List<Partition> partitions) {}

    /**
     * The per-partition data of the AlterShareGroupOffsets request.
     *
     * @param startOffset the share-partition start offset, or -1
     */
    public record Partition(int partitionIndex, long startOffset) {}
  }

  /**
   * The AlterShareGroupOffsets response.
   *
   * @param throttleTimeMs the time for which the client is throttled because of a quota violation,
   *     or 0
   * @param errorCode the {@code ErrorCode}, or 0 on success
   * @param errorMessage the error message, or null
   * @param responses one result per requested item
   */
  @Api(ApiKey.ALTER_SHARE_GROUP_OFFSETS)
  public record Response(
      int throttleTimeMs,
      short errorCode,
      @Default("null") @Nullable String errorMessage,
      List<Topic> responses) {

    /**
     * The per-topic data of the AlterShareGroupOffsets response.
     *
     * @param topicId the topic id, or zero if there is none
     */
    public record Topic(String topicName, Uuid topicId, List<Partition> partitions) {}

    /**
     * The per-partition data of the AlterShareGroupOffsets response.
     *
     * @param errorCode the {@code ErrorCode}, or 0 on success
     * @param errorMessage the error message, or null
     */
    public record Partition(
        int partitionIndex, short errorCode, @Default("null") @Nullable String errorMessage) {}
  }
}
