package io.castellan.kafka.protocol.message;

import io.castellan.kafka.protocol.schema.Default;
import io.castellan.kafka.protocol.schema.Ignorable;
import io.castellan.kafka.protocol.schema.Tag;
import io.castellan.kafka.protocol.schema.Uint16;
import io.castellan.kafka.protocol.schema.Versions;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * The {@code __consumer_offsets} records that store a streams group (KIP-1071): one each for the
 * group metadata, the topology and the target assignment epoch, and three per member. The int16
 * that precedes the key is the record type and the one that precedes the value is its version;
 * neither is part of these schemas.
 */
public final class StreamsGroupRecord {
  private StreamsGroupRecord() {}

  /**
   * The key of the records that store a streams group's metadata (record type 17), target
   * assignment epoch (20) and topology (23).
   */
  @Versions(first = 17, last = 23)
  public record GroupKey(String groupId) {}

  /**
   * The key of the records that store a streams group member's metadata (record type 19), target
   * assignment (21) and current assignment (22).
   */
  @Versions(first = 19, last = 22)
  public record MemberKey(String groupId, String memberId) {}

  /**
   * The streams group's metadata: record type 17.
   *
   * @param epoch the group epoch, bumped whenever tasks may need to be reassigned
   * @param metadataHash a hash of the metadata of the topology's source and internal topics
   * @param validatedTopologyEpoch the epoch of the last topology whose topics passed validation, or
   *     -1
   * @param lastAssignmentConfigs the assignment configs in effect at this group epoch
   * @param storedDescriptionTopologyEpoch the topology epoch of the description stored by Apache
   *     Kafka's topology description plugin
   * @param failedDescriptionTopologyEpoch the topology epoch of the description that the plugin
   *     rejected
   */
  @Versions(last = 0, flexibleSince = 0)
  public record Metadata(
      int epoch,
      long metadataHash,
      @Tag(0) @Default("-1") int validatedTopologyEpoch,
      @Tag(1) @Nullable List<KeyValue> lastAssignmentConfigs,
      @Tag(2) @Default("-1") int storedDescriptionTopologyEpoch,
      @Tag(3) @Default("-1") int failedDescriptionTopologyEpoch) {}

  /**
   * A streams group member's metadata: record type 19.
   *
   * @param rebalanceTimeoutMs the maximum time that the member may take to revoke tasks
   * @param topologyEpoch the epoch of the topology that the member runs
   * @param processId the id shared by all stream threads of one process
   * @param userEndpoint the member's endpoint for interactive queries
   * @param clientTags the tags used for rack-aware assignment of standby tasks
   */
  @Versions(last = 0, flexibleSince = 0)
  public record MemberMetadata(
      @Nullable String instanceId,
      @Nullable String rackId,
      String clientId,
      String clientHost,
      @Default("-1") int rebalanceTimeoutMs,
      int topologyEpoch,
      String processId,
      @Default("null") @Nullable Endpoint userEndpoint,
      List<KeyValue> clientTags) {}

  /**
   * The value of the {@code __consumer_offsets} record (type 20) that stores the group epoch for
   * which a streams group's target assignment was computed.
   *
   * @param assignmentTimestamp the time at which the assignment was computed, in milliseconds
   */
  @Versions(last = 0, flexibleSince = 0)
  public record TargetMetadata(int assignmentEpoch, @Tag(0) @Ignorable long assignmentTimestamp) {}

  /**
   * The value of the {@code __consumer_offsets} record (type 21) that stores a streams group
   * member's target assignment.
   */
  @Versions(last = 0, flexibleSince = 0)
  public record TargetMember(
      List<TaskIds> activeTasks, List<TaskIds> standbyTasks, List<TaskIds> warmupTasks) {}

  /**
   * The value of the {@code __consumer_offsets} record (type 22) that stores a streams group
   * member's current assignment.
   *
   * @param memberEpoch the epoch expected in the member's next heartbeat
   * @param previousMemberEpoch the previous epoch, also accepted in case the last heartbeat
   *     response was lost
   * @param state 0 if the member is stable, 1 if it has tasks to revoke, 2 if it is waiting for
   *     other members to release tasks
   */
  @Versions(last = 0, flexibleSince = 0)
  public record CurrentMember(
      int memberEpoch,
      int previousMemberEpoch,
      byte state,
      List<HeldTaskIds> activeTasks,
      List<HeldTaskIds> standbyTasks,
      List<HeldTaskIds> warmupTasks,
      List<HeldTaskIds> activeTasksPendingRevocation,
      List<HeldTaskIds> standbyTasksPendingRevocation,
      List<HeldTaskIds> warmupTasksPendingRevocation) {}

  /**
   * The value of the {@code __consumer_offsets} record (type 23) that stores the topology of a
   * Kafka Streams application.
   */
  @Versions(last = 0, flexibleSince = 0)
  public record Topology(int epoch, List<Subtopology> subtopologies) {}

  /** The host and port at which a streams group member serves interactive queries. */
  public record Endpoint(String host, @Uint16 int port) {}

  /** A key-value pair, such as a client tag or a config entry. */
  public record KeyValue(String key, String value) {}

  /** The tasks of one subtopology, identified by partition. */
  public record TaskIds(String subtopologyId, List<Integer> partitions) {}

  /**
   * The tasks of one subtopology that are currently assigned to a member.
   *
   * @param assignmentEpochs the epoch at which each task was assigned; empty except for active
   *     tasks
   */
  public record HeldTaskIds(
      String subtopologyId,
      List<Integer> partitions,
      @Tag(0) @Nullable List<Integer> assignmentEpochs) {}

  /**
   * A subtopology of a Kafka Streams topology.
   *
   * @param sourceTopics the topics that the subtopology reads
   * @param stateChangelogTopics the changelog topics of its state stores
   * @param repartitionSinkTopics the repartition topics that it writes
   * @param repartitionSourceTopics the repartition topics that it reads
   * @param copartitionGroups the sets of topics that must have equal partition counts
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
   * @param replicationFactor the replication factor, or 0 for the default
   */
  public record TopicInfo(
      String name, int partitions, short replicationFactor, List<KeyValue> topicConfigs) {}

  /**
   * A set of topics that must be co-partitioned (have equal partition counts). Topics are given by
   * index: for example, each element of {@code sourceTopics} is an index into the subtopology's
   * {@code sourceTopics} list.
   */
  public record CopartitionGroup(
      List<Short> sourceTopics,
      List<Short> sourceTopicRegex,
      List<Short> repartitionSourceTopics) {}
}
