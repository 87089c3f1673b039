package io.castellan.kafka.protocol.message;

import io.castellan.kafka.protocol.ApiKey;
import io.castellan.kafka.protocol.Uuid;
import io.castellan.kafka.protocol.schema.Api;
import io.castellan.kafka.protocol.schema.Default;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Deletes share-partition state from the share coordinator.
 *
 * <p>API key 86, version 0, flexible since version 0. Sent by brokers.
 */
public final class DeleteShareGroupState {

  private DeleteShareGroupState() {}

  /** The DeleteShareGroupState request. */
  @Api(ApiKey.DELETE_SHARE_GROUP_STATE)
  public record Request(String groupId, List<DeleteStateData> topics) {

    /**
     * The per-topic data of the DeleteShareGroupState request.
     *
     * @param topicId the topic id, or zero if there is none
     */
    public record DeleteStateData(Uuid topicId, List<PartitionData> partitions) {}

    /** The per-partition data of the DeleteShareGroupState request. */
    public record PartitionData(int partition) {}
  }

  /**
   * The DeleteShareGroupState response.
   *
   * @param results one result per requested item
   */
  @Api(ApiKey.DELETE_SHARE_GROUP_STATE)
  public record Response(List<DeleteStateResult> results) {

    /**
     * The per-topic data of the DeleteShareGroupState response.
     *
     * @param topicId the topic id, or zero if there is none
     */
    public record DeleteStateResult(Uuid topicId, List<PartitionResult> partitions) {}

    /**
     * The per-partition data of the DeleteShareGroupState response.
     *
     * @param errorCode the {@code ErrorCode}, or 0 on success
     * @param errorMessage the error message, or null
     */
    public record PartitionResult(
        int partition, short errorCode, @Default("null") @Nullable String errorMessage) {}
  }
}
