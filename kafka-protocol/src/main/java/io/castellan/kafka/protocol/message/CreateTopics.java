package io.castellan.kafka.protocol.message;

import io.castellan.kafka.protocol.ApiKey;
import io.castellan.kafka.protocol.Uuid;
import io.castellan.kafka.protocol.schema.Api;
import io.castellan.kafka.protocol.schema.Default;
import io.castellan.kafka.protocol.schema.Ignorable;
import io.castellan.kafka.protocol.schema.Since;
import io.castellan.kafka.protocol.schema.Tag;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Creates topics. The controller handles it; other brokers forward it or return NOT_CONTROLLER.
 *
 * <p>API key 19, versions 0 to 7, flexible since version 5. Sent by admin clients.
 */
public final class CreateTopics {

  private CreateTopics() {}

  /**
   * The CreateTopics request.
   *
   * @param timeoutMs the maximum time to wait for the operation to complete
   * @param validateOnly whether to validate the request without applying it
   */
  @Api(ApiKey.CREATE_TOPICS)
  public record Request(
      List<CreatableTopic> topics,
      @Default("60000") int timeoutMs,
      @Since(1) boolean validateOnly) {

    /**
     * The per-topic data of the CreateTopics request.
     *
     * @param numPartitions the number of partitions, or -1 for the default
     * @param replicationFactor the number of replicas of each partition, or -1 for the default
     * @param assignments the manual replica assignment, or empty to let the broker choose
     * @param configs the topic config overrides
     */
    public record CreatableTopic(
        String name,
        int numPartitions,
        short replicationFactor,
        List<CreatableReplicaAssignment> assignments,
        List<CreatableTopicConfig> configs) {}

    /**
     * The manual replica assignment of one partition.
     *
     * @param brokerIds the replicas, the preferred leader first
     */
    public record CreatableReplicaAssignment(int partitionIndex, List<Integer> brokerIds) {}

    /**
     * A config entry in the CreateTopics request.
     *
     * @param value the value, or null
     */
    public record CreatableTopicConfig(String name, @Nullable String value) {}
  }

  /**
   * The CreateTopics response.
   *
   * @param throttleTimeMs the time for which the client is throttled because of a quota violation,
   *     or 0
   */
  @Api(ApiKey.CREATE_TOPICS)
  public record Response(
      @Since(2) @Ignorable int throttleTimeMs, List<CreatableTopicResult> topics) {

    /**
     * The per-topic data of the CreateTopics response.
     *
     * @param topicId the topic id, or zero if there is none
     * @param errorCode the {@code ErrorCode}, or 0 on success
     * @param errorMessage the error message, or null
     * @param topicConfigErrorCode the error code if the topic configs cannot be returned, otherwise
     *     0
     * @param numPartitions the number of partitions, or -1 if not returned
     * @param replicationFactor the replication factor, or -1 if not returned
     * @param configs the topic's configs, or null if they are not returned
     */
    public record CreatableTopicResult(
        String name,
        @Since(7) @Ignorable Uuid topicId,
        short errorCode,
        @Since(1) @Ignorable @Nullable String errorMessage,
        @Since(5) @Tag(0) @Ignorable short topicConfigErrorCode,
        @Since(5) @Ignorable @Default("-1") int numPartitions,
        @Since(5) @Ignorable @Default("-1") short replicationFactor,
        @Since(5) @Ignorable @Nullable List<CreatableTopicConfigs> configs) {}

    /**
     * A config entry in the CreateTopics response.
     *
     * @param value the value, or null
     * @param readOnly whether the config cannot be updated dynamically
     * @param configSource the config source code
     * @param isSensitive whether the value is sensitive and therefore omitted
     */
    public record CreatableTopicConfigs(
        String name,
        @Nullable String value,
        boolean readOnly,
        @Ignorable @Default("-1") byte configSource,
        boolean isSensitive) {}
  }
}
