package io.castellan.server.kafka.group.streams;

import io.castellan.kafka.protocol.message.StreamsGroupHeartbeat.Response;
import io.castellan.kafka.protocol.message.StreamsGroupHeartbeat.Response.EndpointToPartitions;
import io.castellan.kafka.protocol.message.StreamsGroupHeartbeat.Response.TopicPartition;
import io.castellan.kafka.protocol.message.StreamsGroupRecord.Endpoint;
import io.castellan.kafka.protocol.message.StreamsGroupRecord.MemberMetadata;
import java.util.ArrayList;
import java.util.List;
import java.util.SortedMap;
import java.util.TreeMap;

/**
 * Builds the mapping from each member's interactive query endpoint to the input partitions that it
 * serves.
 */
final class StreamsEndpointToPartitionsBuilder {
  private final StreamsGroupPersistentState tables;
  private final ConfiguredStreamsTopologyCache topologyCache;
  private final ConfiguredTopology configuredTopology;

  StreamsEndpointToPartitionsBuilder(
      StreamsGroupPersistentState tables,
      ConfiguredStreamsTopologyCache topologyCache,
      ConfiguredTopology configuredTopology) {
    this.tables = tables;
    this.topologyCache = topologyCache;
    this.configuredTopology = configuredTopology;
  }

  /**
   * Returns the interactive query endpoint and the partitions of each member that has an endpoint.
   * The list is sorted by member id, except that the requesting member comes last.
   */
  List<EndpointToPartitions> build(String requesterId) {
    List<EndpointToPartitions> all = new ArrayList<>();
    SortedMap<String, MemberMetadata> others = new TreeMap<>(tables.members.rows());
    MemberMetadata requester = others.remove(requesterId);
    others.forEach((memberId, member) -> add(memberId, member, all));
    if (requester != null) {
      add(requesterId, requester, all);
    }
    return all;
  }

  private void add(String memberId, MemberMetadata member, List<EndpointToPartitions> all) {
    Endpoint endpoint = member.userEndpoint();
    if (endpoint != null) {
      SortedMap<TaskId, StreamsTaskRoleAndEpoch> assigned =
          tables.currentAssignmentOf(memberId).assigned();
      all.add(
          new EndpointToPartitions(
              new Response.Endpoint(endpoint.host(), endpoint.port()),
              partitions(assigned, true),
              partitions(assigned, false)));
    }
  }

  private List<TopicPartition> partitions(
      SortedMap<TaskId, StreamsTaskRoleAndEpoch> assigned, boolean active) {
    SortedMap<String, List<Integer>> byTopic = new TreeMap<>();
    assigned.forEach(
        (task, assignment) -> {
          ConfiguredTopology.ConfiguredSubtopology subtopology =
              configuredTopology.subtopology(task.subtopology());
          if (subtopology != null && (assignment.role() == StreamsTaskRole.ACTIVE) == active) {
            for (String topic : subtopology.inputTopics()) {
              // Task N reads partition N of each input topic, but a topic with few partitions may
              // not have a partition N.
              if (task.partition() < topologyCache.partitionCount(topic)) {
                byTopic.computeIfAbsent(topic, name -> new ArrayList<>()).add(task.partition());
              }
            }
          }
        });
    List<TopicPartition> partitions = new ArrayList<>();
    byTopic.forEach((topic, numbers) -> partitions.add(new TopicPartition(topic, numbers)));
    return partitions;
  }
}
