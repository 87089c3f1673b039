package io.castellan.kafka.protocol.message;

import io.castellan.kafka.protocol.ApiKey;
import io.castellan.kafka.protocol.schema.Api;
import io.castellan.kafka.protocol.schema.Default;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Lists the partition reassignments in progress.
 *
 * <p>API key 46, version 0, flexible since version 0. Sent by admin clients.
 */
public final class ListPartitionReassignments {

  private ListPartitionReassignments() {}

  /**
   * The ListPartitionReassignments request.
   *
   * @param timeoutMs the maximum time to wait for the operation to complete
   * @param topics the partitions to list, or null for all
   */
  @Api(ApiKey.LIST_PARTITION_REASSIGNMENTS)
  public record Request(
      @Default("60000") int timeoutMs, @Default("null") @Nullable List<Topics> topics) {

    /**
     * The per-topic data of the ListPartitionReassignments request.
     *
     * @param partitionIndexes the partition indexes
     */
    public record Topics(String name, List<Integer> partitionIndexes) {}
  }

  /**
   * The ListPartitionReassignments response.
   *
   * @param throttleTimeMs the time for which the client is throttled because of a quota violation,
   *     or 0
   * @param errorCode the {@code ErrorCode}, or 0 on success
   * @param errorMessage the error message, or null
   */
  @Api(ApiKey.LIST_PARTITION_REASSIGNMENTS)
  public record Response(
      int throttleTimeMs,
      short errorCode,
      @Nullable String errorMessage,
      List<OngoingTopicReassignment> topics) {

    /** The per-topic data of the ListPartitionReassignments response. */
    public record OngoingTopicReassignment(
        String name, List<OngoingPartitionReassignment> partitions) {}

    /**
     * The per-partition data of the ListPartitionReassignments response.
     *
     * @param replicas the assigned replicas, preferred leader first
     * @param addingReplicas the replicas that a reassignment adds
     * @param removingReplicas the replicas that a reassignment removes
     */
    public record OngoingPartitionReassignment(
        int partitionIndex,
        List<Integer> replicas,
        List<Integer> addingReplicas,
        List<Integer> removingReplicas) {}
  }
}
