package io.castellan.kafka.protocol.message;

import io.castellan.kafka.protocol.ApiKey;
import io.castellan.kafka.protocol.schema.Api;
import io.castellan.kafka.protocol.schema.Default;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Sends the description of a Kafka Streams topology to the group coordinator.
 *
 * <p>API key 93, version 0, flexible since version 0. Sent by clients.
 */
public final class StreamsGroupTopologyDescriptionUpdate {

  private StreamsGroupTopologyDescriptionUpdate() {}

  /**
   * The StreamsGroupTopologyDescriptionUpdate request.
   *
   * @param memberId the member id, or empty if none has been assigned yet
   * @param topologyDescription the description of the topology
   */
  @Api(ApiKey.STREAMS_GROUP_TOPOLOGY_DESCRIPTION_UPDATE)
  public record Request(
      String groupId, String memberId, int topologyEpoch, TopologyDescription topologyDescription) {

    /** The description of a Kafka Streams topology: its processor nodes and stores. */
    public record TopologyDescription(
        List<TopologyDescriptionSubtopology> subtopologies,
        List<TopologyDescriptionGlobalStore> globalStores) {}

    /** A subtopology of a Kafka Streams topology. */
    public record TopologyDescriptionSubtopology(
        String subtopologyId, List<TopologyDescriptionNode> nodes) {}

    /**
     * A global state store, which every application instance holds in full.
     *
     * @param source the node that reads the store's topic
     * @param processor the processor that fills the store
     */
    public record TopologyDescriptionGlobalStore(
        TopologyDescriptionNode source, TopologyDescriptionNode processor) {}

    /**
     * A source, processor or sink node of a topology.
     *
     * @param nodeType 1 source, 2 processor, 3 sink
     * @param sourceTopics the input topics
     * @param sinkTopic the topic that a sink writes to, or null
     * @param stores the stores that the node uses
     * @param successors the downstream nodes
     */
    public record TopologyDescriptionNode(
        String name,
        byte nodeType,
        List<String> sourceTopics,
        @Default("null") @Nullable String sinkTopic,
        List<String> stores,
        List<String> successors) {}
  }

  /**
   * The StreamsGroupTopologyDescriptionUpdate response.
   *
   * @param throttleTimeMs the time for which the client is throttled because of a quota violation,
   *     or 0
   * @param errorCode the {@code ErrorCode}, or 0 on success
   * @param errorMessage the error message, or null
   */
  @Api(ApiKey.STREAMS_GROUP_TOPOLOGY_DESCRIPTION_UPDATE)
  public record Response(
      int throttleTimeMs, short errorCode, @Default("null") @Nullable String errorMessage) {}
}
