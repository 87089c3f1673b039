package io.castellan.kafka.protocol.message;

import io.castellan.kafka.protocol.ApiKey;
import io.castellan.kafka.protocol.schema.Api;
import io.castellan.kafka.protocol.schema.Default;
import io.castellan.kafka.protocol.schema.Since;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Triggers a preferred or unclean leader election.
 *
 * <p>API key 43, versions 0 to 2, flexible since version 2. Sent by admin clients.
 */
public final class ElectLeaders {

  private ElectLeaders() {}

  /**
   * The ElectLeaders request.
   *
   * @param electionType 0 for a preferred leader election, 1 for an unclean election
   * @param topicPartitions the partitions, or null for all
   * @param timeoutMs the maximum time to wait for the operation to complete
   */
  @Api(ApiKey.ELECT_LEADERS)
  public record Request(
      @Since(1) byte electionType,
      @Nullable List<TopicPartitions> topicPartitions,
      @Default("60000") int timeoutMs) {

    /**
     * A topic and a list of its partitions.
     *
     * @param partitions the partition indexes
     */
    public record TopicPartitions(String topic, List<Integer> partitions) {}
  }

  /**
   * The ElectLeaders response.
   *
   * @param throttleTimeMs the time for which the client is throttled because of a quota violation,
   *     or 0
   * @param errorCode the {@code ErrorCode}, or 0 on success
   * @param replicaElectionResults one result per topic
   */
  @Api(ApiKey.ELECT_LEADERS)
  public record Response(
      int throttleTimeMs,
      @Since(1) short errorCode,
      List<ReplicaElectionResult> replicaElectionResults) {

    /**
     * The per-topic data of the ElectLeaders response.
     *
     * @param partitionResult one result per partition
     */
    public record ReplicaElectionResult(String topic, List<PartitionResult> partitionResult) {}

    /**
     * The per-partition data of the ElectLeaders response.
     *
     * @param errorCode the {@code ErrorCode}, or 0 on success
     * @param errorMessage the error message, or null
     */
    public record PartitionResult(
        int partitionId, short errorCode, @Nullable String errorMessage) {}
  }
}
