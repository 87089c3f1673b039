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
final class Endpoints {
  private final StreamsTables rows;
  private final Planning planning;
  private final TopologyPlan plan;

  Endpoints(StreamsTables rows, Planning planning, TopologyPlan plan) {
    this.rows = rows;
    this.planning = planning;
    this.plan = plan;
  }

  /**
   * Returns the entries of all members that have an endpoint, sorted by member id, with the
   * requesting member last.
   */
  List<EndpointToPartitions> all(String askedBy) {
    List<EndpointToPartitions> all = new ArrayList<>();
    SortedMap<String, MemberMetadata> others = new TreeMap<>(rows.members.rows());
    MemberMetadata asker = others.remove(askedBy);
    others.forEach((memberId, member) -> add(memberId, member, all));
    if (asker != null) {
      add(askedBy, asker, all);
    }
    return all;
  }

  private void add(String memberId, MemberMetadata member, List<EndpointToPartitions> all) {
    Endpoint endpoint = member.userEndpoint();
    if (endpoint != null) {
      SortedMap<TaskId, Hold> held = rows.progressOf(memberId).held();
      all.add(
          new EndpointToPartitions(
              new Response.Endpoint(endpoint.host(), endpoint.port()),
              partitions(held, true),
              partitions(held, false)));
    }
  }

  private List<TopicPartition> partitions(SortedMap<TaskId, Hold> held, boolean active) {
    SortedMap<String, List<Integer>> byTopic = new TreeMap<>();
    held.forEach(
        (task, hold) -> {
          TopologyPlan.Part part = plan.part(task.subtopology());
          if (part != null && (hold.role() == Role.ACTIVE) == active) {
            for (String topic : part.inputs()) {
              // An input topic with fewer partitions may have none for this task.
              if (task.partition() < planning.partitionCount(topic)) {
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
