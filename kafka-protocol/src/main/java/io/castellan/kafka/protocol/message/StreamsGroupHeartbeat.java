package io.castellan.kafka.protocol.message;

import io.castellan.kafka.protocol.ApiKey;
import io.castellan.kafka.protocol.schema.Api;
import io.castellan.kafka.protocol.schema.Default;
import io.castellan.kafka.protocol.schema.Ignorable;
import io.castellan.kafka.protocol.schema.Since;
import io.castellan.kafka.protocol.schema.Uint16;
import io.castellan.kafka.protocol.schema.Until;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Joins or leaves a streams group, keeps the membership alive and reconciles the member's tasks.
 *
 * <p>API key 88, versions 0 to 1, flexible since version 0. Sent by clients.
 */
public final class StreamsGroupHeartbeat {

  private StreamsGroupHeartbeat() {}

  /**
   * The StreamsGroupHeartbeat request.
   *
   * @param memberId the member id, or empty if none has been assigned yet
   * @param memberEpoch the member's current epoch
   * @param endpointInformationEpoch the epoch of the endpoint information that the member has seen
   * @param instanceId the {@code group.instance.id} of a static member, or null
   * @param rackId the client's rack
   * @param rebalanceTimeoutMs the maximum time that the member may take to rejoin or revoke
   *     partitions
   * @param topology the application's topology, or null if unchanged
   * @param activeTasks the active tasks, or null if unchanged
   * @param standbyTasks the standby tasks, or null if unchanged
   * @param warmupTasks the warm-up tasks, or null if unchanged
   * @param processId the id shared by all stream threads of one process
   * @param userEndpoint the member's endpoint for interactive queries, or null
   * @param clientTags the tags used for rack-aware assignment of standby tasks
   * @param taskOffsets the changelog offset of each task, or null if unchanged
   * @param taskEndOffsets the changelog end offset of each task, or null if unchanged
   * @param shutdownApplication whether to request that all members of the application shut down
   */
  @Api(ApiKey.STREAMS_GROUP_HEARTBEAT)
  public record Request(
      String groupId,
      String memberId,
      int memberEpoch,
      int endpointInformationEpoch,
      @Default("null") @Nullable String instanceId,
      @Default("null") @Nullable String rackId,
      @Default("-1") int rebalanceTimeoutMs,
      @Default("null") @Nullable Topology topology,
      @Default("null") @Nullable List<TaskIds> activeTasks,
      @Default("null") @Nullable List<TaskIds> standbyTasks,
      @Default("null") @Nullable List<TaskIds> warmupTasks,
      @Default("null") @Nullable String processId,
      @Default("null") @Nullable Endpoint userEndpoint,
      @Default("null") @Nullable List<KeyValue> clientTags,
      @Default("null") @Nullable List<TaskOffset> taskOffsets,
      @Default("null") @Nullable List<TaskOffset> taskEndOffsets,
      boolean shutdownApplication) {

    /** The topology of a Kafka Streams application. */
    public record Topology(int epoch, List<Subtopology> subtopologies) {}

    /**
     * The tasks of one subtopology, identified by partition.
     *
     * @param partitions the partition index of each task
     */
    public record TaskIds(String subtopologyId, List<Integer> partitions) {}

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
     * A subtopology of a Kafka Streams topology.
     *
     * @param sourceTopics the input topics
     * @param sourceTopicRegex regular expressions that match input topics
     * @param stateChangelogTopics the changelog topics of the state stores
     * @param repartitionSinkTopics the repartition topics that it writes to
     * @param repartitionSourceTopics the repartition topics that it reads from
     * @param copartitionGroups the topics that must have equal partition counts
     */
    public record Subtopology(
        String subtopologyId,
        List<String> sourceTopics,
        List<String> sourceTopicRegex,
        List<TopicInfo> stateChangelogTopics,
        List<String> repartitionSinkTopics,
        List<TopicInfo> repartitionSourceTopics,
        List<CopartitionGroup> copartitionGroups) {}

    /**
     * An internal topic (changelog or repartition) of a Kafka Streams application.
     *
     * @param partitions the partition count, or 0 to derive it from the source topics
     * @param replicationFactor the number of replicas of each partition, or -1 for the default
     */
    public record TopicInfo(
        String name, int partitions, short replicationFactor, List<KeyValue> topicConfigs) {}

    /**
     * A set of topics that must be co-partitioned (have equal partition counts). Topics are given
     * by index: for example, each element of {@code sourceTopics} is an index into the
     * subtopology's {@code sourceTopics} list.
     */
    public record CopartitionGroup(
        List<Short> sourceTopics,
        List<Short> sourceTopicRegex,
        List<Short> repartitionSourceTopics) {}
  }

  /**
   * The StreamsGroupHeartbeat response.
   *
   * @param throttleTimeMs the time for which the client is throttled because of a quota violation,
   *     or 0
   * @param errorCode the {@code ErrorCode}, or 0 on success
   * @param errorMessage the error message, or null
   * @param memberId the member id, or empty if none has been assigned yet
   * @param memberEpoch the member's current epoch
   * @param heartbeatIntervalMs the interval between heartbeats
   * @param acceptableRecoveryLagLegacy the maximum lag, in offsets, at which a warm-up task counts
   *     as caught up
   * @param taskOffsetIntervalMs the interval between task offset reports
   * @param acceptableRecoveryLag the maximum lag, in offsets, at which a warm-up task counts as
   *     caught up
   * @param status the group statuses to report to the member, or null
   * @param activeTasks the active tasks, or null if unchanged
   * @param standbyTasks the standby tasks, or null if unchanged
   * @param warmupTasks the warm-up tasks, or null if unchanged
   * @param topologyDescriptionRequired whether the member is asked to describe its topology
   * @param endpointInformationEpoch the epoch of the endpoint information that the member has seen
   * @param partitionsByUserEndpoint the partitions hosted by each endpoint, for interactive
   *     queries, or null if unchanged
   */
  @Api(ApiKey.STREAMS_GROUP_HEARTBEAT)
  public record Response(
      int throttleTimeMs,
      short errorCode,
      @Default("null") @Nullable String errorMessage,
      String memberId,
      int memberEpoch,
      int heartbeatIntervalMs,
      @Until(1) int acceptableRecoveryLagLegacy,
      int taskOffsetIntervalMs,
      @Since(1) @Ignorable @Default("-1") long acceptableRecoveryLag,
      @Nullable List<Status> status,
      @Default("null") @Nullable List<TaskIds> activeTasks,
      @Default("null") @Nullable List<TaskIds> standbyTasks,
      @Default("null") @Nullable List<TaskIds> warmupTasks,
      @Since(1) boolean topologyDescriptionRequired,
      int endpointInformationEpoch,
      @Default("null") @Nullable List<EndpointToPartitions> partitionsByUserEndpoint) {

    /**
     * A group status reported to the member.
     *
     * @param statusCode the numeric status code
     * @param statusDetail a human-readable description of the status
     */
    public record Status(byte statusCode, String statusDetail) {}

    /**
     * The tasks of one subtopology, identified by partition.
     *
     * @param partitions the partition index of each task
     */
    public record TaskIds(String subtopologyId, List<Integer> partitions) {}

    /**
     * A member's interactive query endpoint and the partitions that it hosts.
     *
     * @param userEndpoint the member's endpoint for interactive queries
     * @param activePartitions the partitions of active tasks
     * @param standbyPartitions the partitions of standby tasks
     */
    public record EndpointToPartitions(
        Endpoint userEndpoint,
        List<TopicPartition> activePartitions,
        List<TopicPartition> standbyPartitions) {}

    /** The host and port at which a streams group member serves interactive queries. */
    public record Endpoint(String host, @Uint16 int port) {}

    /**
     * A topic and a list of its partitions.
     *
     * @param partitions the partition indexes
     */
    public record TopicPartition(String topic, List<Integer> partitions) {}
  }
}
