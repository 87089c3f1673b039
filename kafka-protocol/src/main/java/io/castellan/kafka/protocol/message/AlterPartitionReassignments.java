package io.castellan.kafka.protocol.message;

import io.castellan.kafka.protocol.ApiKey;
import io.castellan.kafka.protocol.schema.Api;
import io.castellan.kafka.protocol.schema.Default;
import io.castellan.kafka.protocol.schema.Ignorable;
import io.castellan.kafka.protocol.schema.Since;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Starts, changes or cancels partition reassignments.
 *
 * <p>API key 45, versions 0 to 1, flexible since version 0. Sent by admin clients.
 */
public final class AlterPartitionReassignments {

  private AlterPartitionReassignments() {}

  /**
   * The AlterPartitionReassignments request.
   *
   * @param timeoutMs the maximum time to wait for the operation to complete
   * @param allowReplicationFactorChange whether the reassignment may change the replication factor
   */
  @Api(ApiKey.ALTER_PARTITION_REASSIGNMENTS)
  public record Request(
      @Default("60000") int timeoutMs,
      @Since(1) @Default("true") boolean allowReplicationFactorChange,
      List<ReassignableTopic> topics) {

    /** The per-topic data of the AlterPartitionReassignments request. */
    public record ReassignableTopic(String name, List<ReassignablePartition> partitions) {}

    /**
     * The per-partition data of the AlterPartitionReassignments request.
     *
     * @param replicas the target replicas, or null to cancel the reassignment
     */
    public record ReassignablePartition(
        int partitionIndex, @Default("null") @Nullable List<Integer> replicas) {}
  }

  /**
   * The AlterPartitionReassignments response.
   *
   * @param throttleTimeMs the time for which the client is throttled because of a quota violation,
   *     or 0
   * @param allowReplicationFactorChange whether the reassignment may change the replication factor
   * @param errorCode the {@code ErrorCode}, or 0 on success
   * @param errorMessage the error message, or null
   * @param responses one result per requested item
   */
  @Api(ApiKey.ALTER_PARTITION_REASSIGNMENTS)
  public record Response(
      int throttleTimeMs,
      @Since(1) @Ignorable @Default("true") boolean allowReplicationFactorChange,
      short errorCode,
      @Nullable String errorMessage,
      List<ReassignableTopicResponse> responses) {

    /** The per-topic data of the AlterPartitionReassignments response. */
    public record ReassignableTopicResponse(
        String name, List<ReassignablePartitionResponse> partitions) {}

    /**
     * The per-partition data of the AlterPartitionReassignments response.
     *
     * @param errorCode the {@code ErrorCode}, or 0 on success
     * @param errorMessage the error message, or null
     */
    public record ReassignablePartitionResponse(
        int partitionIndex, short errorCode, @Nullable String errorMessage) {}
  }
}
