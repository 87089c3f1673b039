package io.castellan.server.kafka.group.streams;

import io.castellan.kafka.protocol.ErrorCode;
import io.castellan.kafka.protocol.message.StreamsGroupHeartbeat.Response;
import io.castellan.kafka.protocol.message.StreamsGroupRecord.KeyValue;
import io.castellan.kafka.protocol.message.StreamsGroupRecord.MemberMetadata;
import io.castellan.kafka.protocol.message.StreamsGroupRecord.Topology;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/**
 * Builds a StreamsGroupHeartbeat response with the member's tasks, the group's statuses and the
 * endpoint information.
 */
final class StreamsHeartbeatResponseBuilder {
  /**
   * The first request version that supports {@link StreamsGroupStatus.Code#MISSING_CLIENT_TAGS}.
   */
  private static final int MIN_VERSION_FOR_MISSING_TAGS = 1;

  private final StreamsGroupAssignmentManager group;
  private final StreamsHeartbeatRequest request;
  private final MemberMetadata member;
  private final StreamsMemberAssignment assignment;

  StreamsHeartbeatResponseBuilder(
      StreamsGroupAssignmentManager group,
      StreamsHeartbeatRequest request,
      MemberMetadata member,
      StreamsMemberAssignment assignment) {
    this.group = group;
    this.request = request;
    this.member = member;
    this.assignment = assignment;
  }

  /**
   * Builds the response.
   *
   * @param sendTasks whether to include the assignment; otherwise the member keeps its previous one
   */
  StreamsHeartbeatResult build(boolean sendTasks, long nowMs) throws StreamsGroupException {
    Topology topology = group.tables.topology();
    if (topology == null) {
      throw new IllegalStateException(
          "Streams group has a member but no topology: " + request.memberId());
    }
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
                : new StreamsEndpointToPartitionsBuilder(
                        group.tables, group.topologyCache, configuredTopology)
                    .build(request.memberId()));
    return new StreamsHeartbeatResult(response, configuredTopology.topicsToCreate());
  }

  private List<Response.TaskIds> tasks(StreamsTaskRole role) {
    Map<TaskId, StreamsTaskRole> roles = new TreeMap<>();
    assignment.assigned().forEach((task, assigned) -> roles.put(task, assigned.role()));
    List<Response.TaskIds> ids = new ArrayList<>();
    StreamsGroupRecordSerde.partitions(roles, role)
        .forEach(
            (subtopology, partitions) -> ids.add(new Response.TaskIds(subtopology, partitions)));
    return ids;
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
              group.isInInitialDelay(nowMs)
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
