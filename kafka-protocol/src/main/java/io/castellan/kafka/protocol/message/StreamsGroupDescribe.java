package io.castellan.kafka.protocol.message;

import io.castellan.kafka.protocol.ApiKey;
import io.castellan.kafka.protocol.schema.Api;
import io.castellan.kafka.protocol.schema.Default;
import io.castellan.kafka.protocol.schema.Ignorable;
import io.castellan.kafka.protocol.schema.Since;
import io.castellan.kafka.protocol.schema.Uint16;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Describes streams groups.
 *
 * <p>API key 89, versions 0 to 1, flexible since version 0. Sent by admin clients.
 */
public final class StreamsGroupDescribe {

  private StreamsGroupDescribe() {}

  /**
   * The StreamsGroupDescribe request.
   *
   * @param groupIds the ids of the groups
   * @param includeAuthorizedOperations whether to include the client's authorized operations in the
   *     response
   * @param includeTopologyDescription whether to describe the topologies
   */
  @Api(ApiKey.STREAMS_GROUP_DESCRIBE)
  public record Request(
      List<String> groupIds,
      boolean includeAuthorizedOperations,
      @Since(1) boolean includeTopologyDescription) {}

  /**
   * The StreamsGroupDescribe response.
   *
   * @param throttleTimeMs the time for which the client is throttled because of a quota violation,
   *     or 0
   */
  @Api(ApiKey.STREAMS_GROUP_DESCRIBE)
  public record Response(int throttleTimeMs, List<DescribedGroup> groups) {

    /**
     * The per-group data of the StreamsGroupDescribe response.
     *
     * @param errorCode the {@code ErrorCode}, or 0 on success
     * @param errorMessage the error message, or null
     * @param groupState the name of the group's state
     * @param groupEpoch the group epoch, bumped whenever members, subscriptions or topics change
     * @param assignmentEpoch the group epoch that the target assignment was computed for
     * @param topology the application's topology, or null
     * @param authorizedOperations a bit field of the client's authorized operations, or {@code
     *     Integer.MIN_VALUE} if not requested
     * @param topologyDescription the description of the topology, or null
     * @param topologyDescriptionStatus a status code that says whether a topology description is
     *     available
     * @param assignorName the assignor that computed the target assignment
     */
    public record DescribedGroup(
        short errorCode,
        @Default("null") @Nullable String errorMessage,
        String groupId,
        String groupState,
        int groupEpoch,
        int assignmentEpoch,
        @Default("null") @Nullable Topology topology,
        List<Member> members,
        @Default("-2147483648") int authorizedOperations,
        @Since(1) @Default("null") @Nullable TopologyDescription topologyDescription,
        @Since(1) byte topologyDescriptionStatus,
        @Since(1) @Ignorable @Default("null") @Nullable String assignorName) {}

    /** The topology of a Kafka Streams application. */
    public record Topology(int epoch, @Default("null") @Nullable List<Subtopology> subtopologies) {}

    /**
     * A group member in the StreamsGroupDescribe response.
     *
     * @param memberId the member id, or empty if none has been assigned yet
     * @param memberEpoch the member's current epoch
     * @param instanceId the {@code group.instance.id} of a static member, or null
     * @param rackId the member's rack, or null
     * @param clientHost the address that the member connects from
     * @param processId the id shared by all stream threads of one process
     * @param userEndpoint the member's endpoint for interactive queries, or null
     * @param clientTags the tags used for rack-aware assignment of standby tasks
     * @param taskOffsets the changelog offset of each task
     * @param taskEndOffsets the changelog end offset of each task
     * @param assignment the member's current assignment
     * @param targetAssignment the member's target assignment
     * @param isClassic whether the member uses the classic group protocol
     */
    public record Member(
        String memberId,
        int memberEpoch,
        @Default("null") @Nullable String instanceId,
        @Default("null") @Nullable String rackId,
        String clientId,
        String clientHost,
        int topologyEpoch,
        String processId,
        @Default("null") @Nullable Endpoint userEndpoint,
        List<KeyValue> clientTags,
        List<TaskOffset> taskOffsets,
        List<TaskOffset> taskEndOffsets,
        Assignment assignment,
        Assignment targetAssignment,
        boolean isClassic) {}

    /** The description of a Kafka Streams topology: its processor nodes and stores. */
    public record TopologyDescription(
        List<TopologyDescriptionSubtopology> subtopologies,
        List<TopologyDescriptionGlobalStore> globalStores) {}

    /**
     * A subtopology of a Kafka Streams topology.
     *
     * @param sourceTopics the input topics
     * @param repartitionSinkTopics the repartition topics that it writes to
     * @param stateChangelogTopics the changelog topics of the state stores
     * @param repartitionSourceTopics the repartition topics that it reads from
     */
    public record Subtopology(
        String subtopologyId,
        List<String> sourceTopics,
        List<String> repartitionSinkTopics,
        List<TopicInfo> stateChangelogTopics,
        List<TopicInfo> repartitionSourceTopics) {}

    /** The host and port at which a streams group member serves interactive queries. */
    public record Endpoint(String host, @Uint16 int port) {}

    /** A key-value pair, such as a client tag or a topic config entry. */
    public record KeyValue(String key, String value) {}

    /**
     * The changelog offset of a stream task.
     *
     * @param partition the partition of the task
     */
    public record TaskOffset(String subtopologyId, int partition, long offset) {}

    /**
     * The tasks assigned to a streams group member.
     *
     * @param activeTasks the active tasks
     * @param standbyTasks the standby tasks
     * @param warmupTasks the warm-up tasks
     */
    public record Assignment(
        List<TaskIds> activeTasks, List<TaskIds> standbyTasks, List<TaskIds> warmupTasks) {}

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
     * An internal topic (changelog or repartition) of a Kafka Streams application.
     *
     * @param partitions the partition count, or 0 to derive it from the source topics
     * @param replicationFactor the number of replicas of each partition, or -1 for the default
     */
    public record TopicInfo(
        String name, int partitions, short replicationFactor, List<KeyValue> topicConfigs) {}

    /**
     * The tasks of one subtopology, identified by partition.
     *
     * @param partitions the partition index of each task
     */
    public record TaskIds(String subtopologyId, List<Integer> partitions) {}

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
}
