package io.castellan.server.kafka.group.streams;

import io.castellan.kafka.protocol.ErrorCode;
import io.castellan.kafka.protocol.message.StreamsGroupHeartbeat.Response;
import io.castellan.kafka.protocol.message.StreamsGroupRecord.Endpoint;
import io.castellan.kafka.protocol.message.StreamsGroupRecord.KeyValue;
import io.castellan.kafka.protocol.message.StreamsGroupRecord.MemberMetadata;
import io.castellan.kafka.protocol.message.StreamsGroupRecord.Topology;
import io.castellan.server.kafka.group.common.GroupException;
import io.castellan.server.kafka.group.common.MemberAssignment;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.TreeSet;
import org.jspecify.annotations.Nullable;

/**
 * Builds a StreamsGroupHeartbeat response with the member's tasks, the group's statuses and the
 * endpoint information.
 */
record StreamsResponseBuilder(
    StreamsGroup group,
    StreamsHeartbeatRequest request,
    MemberMetadata member,
    MemberAssignment<AssignedTask> assignment) {
  /**
   * The first request version that supports {@link StreamsGroupStatus.Code#MISSING_CLIENT_TAGS}.
   */
  private static final int MIN_VERSION_FOR_MISSING_TAGS = 1;

  /**
   * Builds the response.
   *
   * @param sendTasks whether to include the assignment; otherwise the member keeps its previous one
   */
  StreamsHeartbeatResult build(boolean sendTasks, long nowMs) throws GroupException {
    Topology topology = group.topology.get();
    ConfiguredTopology configuredTopology = group.topologyCache.get(topology);
    EffectiveStreamsGroupConfig options = group.options();
    int endpointEpoch = group.transientState.endpointEpoch;
    Response response =
        new Response(
            0,
            ErrorCode.NONE.code(),
            null,
            request.memberId(),
            assignment.epoch(),
            options.heartbeatIntervalMs(),
            // Leave the legacy acceptable recovery lag field unset, as Apache Kafka does.
            0,
            options.taskOffsetIntervalMs(),
            options.acceptableRecoveryLag(),
            statuses(topology, configuredTopology, options, nowMs).stream()
                .map(status -> new Response.Status(status.code().code(), status.detail()))
                .toList(),
            sendTasks ? tasks(StreamsTaskRole.ACTIVE) : null,
            sendTasks ? tasks(StreamsTaskRole.STANDBY) : null,
            sendTasks ? tasks(StreamsTaskRole.WARMUP) : null,
            // Never ask the client for a topology description, because Castellan does not store
            // them.
            false,
            endpointEpoch,
            endpointEpoch == request.body().endpointInformationEpoch()
                ? null
                : endpoints(configuredTopology));
    return new StreamsHeartbeatResult(response, configuredTopology.topicsToCreate());
  }

  private List<Response.TaskIds> tasks(StreamsTaskRole role) {
    return AssignedTask.bySubtopology(assignment.assigned().keySet(), role, Response.TaskIds::new);
  }

  /**
   * Returns the interactive query endpoint and the partitions of each member that has an endpoint.
   * The list is sorted by member id, except that the requesting member comes last.
   */
  private List<Response.EndpointToPartitions> endpoints(ConfiguredTopology topology) {
    Map<String, MemberMetadata> members = new LinkedHashMap<>(new TreeMap<>(group.members.rows()));
    members.remove(request.memberId());
    members.put(request.memberId(), member);
    List<Response.EndpointToPartitions> all = new ArrayList<>();
    members.forEach((memberId, metadata) -> {
      Endpoint endpoint = metadata.userEndpoint();
      if (endpoint != null) {
        Set<AssignedTask> tasks = new TreeSet<>(group.current(memberId).assigned().keySet());
        all.add(
            new Response.EndpointToPartitions(
                new Response.Endpoint(endpoint.host(), endpoint.port()),
                partitions(topology, tasks, true),
                partitions(topology, tasks, false)));
      }
    });
    return all;
  }

  private List<Response.TopicPartition> partitions(
      ConfiguredTopology topology, Set<AssignedTask> tasks, boolean active) {
    SortedMap<String, List<Integer>> byTopic = new TreeMap<>();
    for (AssignedTask task : tasks) {
      ConfiguredTopology.ConfiguredSubtopology subtopology =
          topology.subtopology(task.subtopology());
      if (subtopology != null && task.isActive() == active) {
        for (String topic : subtopology.inputTopics()) {
          // Task N reads partition N of each input topic, but a topic with few partitions may not
          // have a partition N.
          if (task.partition() < group.topologyCache.partitionCount(topic)) {
            byTopic.computeIfAbsent(topic, name -> new ArrayList<>()).add(task.partition());
          }
        }
      }
    }
    return byTopic.entrySet().stream()
        .map(topic -> new Response.TopicPartition(topic.getKey(), topic.getValue()))
        .toList();
  }

  private List<StreamsGroupStatus> statuses(
      Topology topology,
      ConfiguredTopology configuredTopology,
      EffectiveStreamsGroupConfig options,
      long nowMs) {
    List<StreamsGroupStatus> statuses = new ArrayList<>();
    if (member.topologyEpoch() < topology.epoch()) {
      statuses.add(
          new StreamsGroupStatus(
              StreamsGroupStatus.Code.STALE_TOPOLOGY,
              String.format(
                  "The member's topology epoch %d is behind the group's topology epoch %d.",
                  member.topologyEpoch(), topology.epoch())));
    }
    if (group.isAssignmentStale()) {
      statuses.add(
          new StreamsGroupStatus(
              StreamsGroupStatus.Code.ASSIGNMENT_DELAYED,
              group.assigner.isInInitialDelay(nowMs)
                  ? "Assignment delayed due to the configured initial rebalance delay."
                  : "Assignment delayed due to the configured assignment interval."));
    }
    add(configuredTopology.notReadyStatus(), statuses);
    String requester = group.transientState.shutdownRequester;
    if (requester != null) {
      statuses.add(
          new StreamsGroupStatus(
              StreamsGroupStatus.Code.SHUTDOWN_APPLICATION,
              "Streams group member "
                  + requester
                  + " encountered a fatal error and requested a shutdown for the entire"
                  + " application."));
    }
    add(missingTags(options), statuses);
    return statuses;
  }

  private static void add(@Nullable StreamsGroupStatus status, List<StreamsGroupStatus> statuses) {
    if (status != null) {
      statuses.add(status);
    }
  }

  private @Nullable StreamsGroupStatus missingTags(EffectiveStreamsGroupConfig options) {
    List<String> missing = new ArrayList<>(options.rackTags());
    missing.removeAll(member.clientTags().stream().map(KeyValue::key).toList());
    return missing.isEmpty() || request.version() < MIN_VERSION_FOR_MISSING_TAGS
        ? null
        : new StreamsGroupStatus(
            StreamsGroupStatus.Code.MISSING_CLIENT_TAGS,
            "Missing required client tags for rack-aware standby assignment: "
                + missing
                + ". Configure them via 'client.tag.<tagKey>' in your Streams config.");
  }
}
