package io.castellan.kafka.protocol.message;

import io.castellan.kafka.protocol.ApiKey;
import io.castellan.kafka.protocol.schema.Api;
import io.castellan.kafka.protocol.schema.Ignorable;
import java.util.List;

/**
 * Deletes a group's committed offsets for topics that the group is not subscribed to.
 *
 * <p>API key 47, version 0, never flexible. Sent by admin clients.
 */
public final class OffsetDelete {

  private OffsetDelete() {}

  /** The OffsetDelete request. */
  @Api(ApiKey.OFFSET_DELETE)
  public record Request(String groupId, List<Topic> topics) {

    /** The per-topic data of the OffsetDelete request. */
    public record Topic(String name, List<Partition> partitions) {}

    /** The per-partition data of the OffsetDelete request. */
    public record Partition(int partitionIndex) {}
  }

  /**
   * The OffsetDelete response.
   *
   * @param errorCode the {@code ErrorCode}, or 0 on success
   * @param throttleTimeMs the time for which the client is throttled because of a quota violation,
   *     or 0
   */
  @Api(ApiKey.OFFSET_DELETE)
  public record Response(short errorCode, @Ignorable int throttleTimeMs, List<Topic> topics) {

    /** The per-topic data of the OffsetDelete response. */
    public record Topic(String name, List<Partition> partitions) {}

    /**
     * The per-partition data of the OffsetDelete response.
     *
     * @param errorCode the {@code ErrorCode}, or 0 on success
     */
    public record Partition(int partitionIndex, short errorCode) {}
  }
}
