package io.castellan.kafka.protocol.message;

import io.castellan.kafka.protocol.ApiKey;
import io.castellan.kafka.protocol.Uuid;
import io.castellan.kafka.protocol.schema.Api;
import io.castellan.kafka.protocol.schema.Default;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Initializes share-partition state in the share coordinator.
 *
 * <p>API key 83, version 0, flexible since version 0. Sent by brokers.
 */
public final class InitializeShareGroupState {

  private InitializeShareGroupState() {}

  /** The InitializeShareGroupState request. */
  @Api(ApiKey.INITIALIZE_SHARE_GROUP_STATE)
  public record Request(String groupId, List<InitializeStateData> topics) {

    /**
     * The per-topic data of the InitializeShareGroupState request.
     *
     * @param topicId the topic id, or zero if there is none
     */
    public record InitializeStateData(Uuid topicId, List<PartitionData> partitions) {}

    /**
     * The per-partition data of the InitializeShareGroupState request.
     *
     * @param stateEpoch the epoch of the share-partition's state
     * @param startOffset the share-partition start offset, or -1
     */
    public record PartitionData(int partition, int stateEpoch, long startOffset) {}
  }

  /**
   * The InitializeShareGroupState response.
   *
   * @param results one result per requested item
   */
  @Api(ApiKey.INITIALIZE_SHARE_GROUP_STATE)
  public record Response(List<InitializeStateResult> results) {

    /**
     * The per-topic data of the InitializeShareGroupState response.
     *
     * @param topicId the topic id, or zero if there is none
     */
    public record InitializeStateResult(Uuid topicId, List<PartitionResult> partitions) {}

    /**
     * The per-partition data of the InitializeShareGroupState response.
     *
     * @param errorCode the {@code ErrorCode}, or 0 on success
     * @param errorMessage the error message, or null
     */
    public record PartitionResult(
        int partition, short errorCode, @Default("null") @Nullable String errorMessage) {}
  }
}
