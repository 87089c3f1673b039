package io.castellan.kafka.protocol.message;

import io.castellan.kafka.protocol.ApiKey;
import io.castellan.kafka.protocol.schema.Api;
import io.castellan.kafka.protocol.schema.Default;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Adds partitions to existing topics.
 *
 * <p>API key 37, versions 0 to 3, flexible since version 2. Sent by admin clients.
 */
public final class CreatePartitions {

  private CreatePartitions() {}

  /**
   * The CreatePartitions request.
   *
   * @param timeoutMs the maximum time to wait for the operation to complete
   * @param validateOnly whether to validate the request without applying it
   */
  @Api(ApiKey.CREATE_PARTITIONS)
  public record Request(List<Topic> topics, int timeoutMs, boolean validateOnly) {

    /**
     * The per-topic data of the CreatePartitions request.
     *
     * @param count the number of partitions after the change
     * @param assignments the replicas of each new partition; null to let the broker choose
     */
    public record Topic(String name, int count, @Nullable List<Assignment> assignments) {}

    /**
     * The replica assignment of one new partition.
     *
     * @param brokerIds the replicas, the preferred leader first
     */
    public record Assignment(List<Integer> brokerIds) {}
  }

  /**
   * The CreatePartitions response.
   *
   * @param throttleTimeMs the time for which the client is throttled because of a quota violation,
   *     or 0
   * @param results one result per requested item
   */
  @Api(ApiKey.CREATE_PARTITIONS)
  public record Response(int throttleTimeMs, List<TopicResult> results) {

    /**
     * The result for one topic.
     *
     * @param errorCode the {@code ErrorCode}, or 0 on success
     * @param errorMessage the error message, or null
     */
    public record TopicResult(
        String name, short errorCode, @Default("null") @Nullable String errorMessage) {}
  }
}
