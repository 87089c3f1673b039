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
final class HeartbeatAnswer {
  /** The first request version that supports {@link Status.Code#MISSING_CLIENT_TAGS}. */
  private static final int KNOWS_TAGS = 1;

  private final GroupCore group;
  private final HeartbeatRequest request;
  private final MemberMetadata member;
  private final Progress progress;

  HeartbeatAnswer(
      GroupCore group, HeartbeatRequest request, MemberMetadata member, Progress progress) {
    this.group = group;
    this.request = request;
    this.member = member;
    this.progress = progress;
  }

  /**
   * Builds the response.
   *
   * @param tellsTasks whether to include the assignment; otherwise the member keeps its previous
   *     one
   */
  HeartbeatOutcome build(boolean tellsTasks, long nowMs) throws Refusal {
    Topology topology = group.rows.topology();
    if (topology == null) {
      throw new IllegalStateException(
          "Streams group has a member but no topology: " + request.memberId());
    }
    TopologyPlan plan = group.planning.of(topology);
    StreamsSettings settings = group.settings();
    int endpointEpoch = group.live.endpointEpoch;
    Response response =
        new Response(
            0,
            ErrorCode.NONE.code(),
            null,
            request.memberId(),
            progress.epoch(),
            settings.heartbeatIntervalMs(),
            0, // Apache Kafka does not set this field either
            settings.taskOffsetIntervalMs(),
            settings.acceptableRecoveryLag(),
            statuses(topology, plan, settings, nowMs).stream()
                .map(status -> new Response.Status(status.code().code(), status.detail()))
                .toList(),
            tellsTasks ? tasks(Role.ACTIVE) : null,
            tellsTasks ? tasks(Role.STANDBY) : null,
            tellsTasks ? tasks(Role.WARMUP) : null,
            false, // topology descriptions are not stored
            endpointEpoch,
            endpointEpoch == request.body().endpointInformationEpoch()
                ? null
                : new Endpoints(group.rows, group.planning, plan).all(request.memberId()));
    return new HeartbeatOutcome(response, plan.toCreate());
  }

  private List<Response.TaskIds> tasks(Role role) {
    Map<TaskId, Role> held = new TreeMap<>();
    progress.held().forEach((task, hold) -> held.put(task, hold.role()));
    List<Response.TaskIds> ids = new ArrayList<>();
    StreamsRecords.partitions(held, role)
        .forEach(
            (subtopology, partitions) -> ids.add(new Response.TaskIds(subtopology, partitions)));
    return ids;
  }

  private List<Status> statuses(
      Topology topology, TopologyPlan plan, StreamsSettings settings, long nowMs) {
    List<Status> statuses = new ArrayList<>();
    if (member.topologyEpoch() < topology.epoch()) {
      statuses.add(
          new Status(
              Status.Code.STALE_TOPOLOGY,
              String.format(
                  "The member's topology epoch %d is behind the group's topology epoch %d.",
                  member.topologyEpoch(), topology.epoch())));
    }
    if (group.isBehind()) {
      statuses.add(
          new Status(
              Status.Code.ASSIGNMENT_DELAYED,
              group.isGathering(nowMs)
                  ? "Assignment delayed due to the configured initial rebalance delay."
                  : "Assignment delayed due to the configured assignment interval."));
    }
    add(plan.problem(), statuses);
    String requester = group.live.shutdownRequester;
    if (requester != null) {
      statuses.add(
          new Status(
              Status.Code.SHUTDOWN_APPLICATION,
              "Streams group member "
                  + requester
                  + " encountered a fatal error and requested a shutdown for the entire"
                  + " application."));
    }
    add(missingTags(settings), statuses);
    return statuses;
  }

  private static void add(@Nullable Status status, List<Status> statuses) {
    if (status != null) {
      statuses.add(status);
    }
  }

  private @Nullable Status missingTags(StreamsSettings settings) {
    List<String> missing = new ArrayList<>(settings.rackTags());
    missing.removeAll(member.clientTags().stream().map(KeyValue::key).toList());
    return missing.isEmpty() || request.version() < KNOWS_TAGS
        ? null
        : new Status(
            Status.Code.MISSING_CLIENT_TAGS,
            "Missing required client tags for rack-aware standby assignment: "
                + missing
                + ". Configure them via 'client.tag.<tagKey>' in your Streams config.");
  }
}
