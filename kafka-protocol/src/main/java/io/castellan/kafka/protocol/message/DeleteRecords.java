package io.castellan.kafka.protocol.message;

import io.castellan.kafka.protocol.ApiKey;
import io.castellan.kafka.protocol.schema.Api;
import java.util.List;

/**
 * Deletes records by advancing the log start offset.
 *
 * <p>API key 21, versions 0 to 2, flexible since version 2. Sent by admin clients.
 */
public final class DeleteRecords {

  private DeleteRecords() {}

  /**
   * The DeleteRecords request.
   *
   * @param timeoutMs the maximum time to wait for the operation to complete
   */
  @Api(ApiKey.DELETE_RECORDS)
  public record Request(List<Topic> topics, int timeoutMs) {

    /** The per-topic data of the DeleteRecords request. */
    public record Topic(String name, List<Partition> partitions) {}

    /**
     * The per-partition data of the DeleteRecords request.
     *
     * @param offset the new log start offset, or -1 for the high watermark
     */
    public record Partition(int partitionIndex, long offset) {}
  }

  /**
   * The DeleteRecords response.
   *
   * @param throttleTimeMs the time for which the client is throttled because of a quota violation,
   *     or 0
   */
  @Api(ApiKey.DELETE_RECORDS)
  public record Response(int throttleTimeMs, List<TopicResult> topics) {

    /** The per-topic data of the DeleteRecords response. */
    public record TopicResult(String name, List<PartitionResult> partitions) {}

    /**
     * The per-partition data of the DeleteRecords response.
     *
     * @param lowWatermark the lowest log start offset of all replicas, or -1
     * @param errorCode the {@code ErrorCode}, or 0 on success
     */
    public record PartitionResult(int partitionIndex, long lowWatermark, short errorCode) {}
  }
}
