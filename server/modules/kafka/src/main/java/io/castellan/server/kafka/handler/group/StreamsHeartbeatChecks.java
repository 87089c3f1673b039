package io.castellan.server.kafka.handler.group;

import static io.castellan.server.kafka.handler.group.HeartbeatChecks.expect;
import static io.castellan.server.kafka.handler.group.HeartbeatChecks.expectNotBlank;

import io.castellan.kafka.protocol.ErrorCode;
import io.castellan.kafka.protocol.message.StreamsGroupHeartbeat.Request;
import io.castellan.server.kafka.admin.TopicNames;
import io.castellan.server.kafka.group.common.GroupException;
import io.castellan.server.kafka.group.common.MemberAssignment;
import io.castellan.server.kafka.handler.GroupMemberMetadataSizeLimit;
import io.castellan.server.kafka.network.RequestContext;
import java.util.Collection;
import java.util.List;
import java.util.Set;
import java.util.TreeSet;
import org.jspecify.annotations.Nullable;

/**
 * Authorizes and validates a StreamsGroupHeartbeat request independently of the group's state, with
 * the same check order and messages as Apache Kafka.
 */
final class StreamsHeartbeatChecks {

  private StreamsHeartbeatChecks() {}

  static void check(RequestContext context, Request request) throws GroupException {
    HeartbeatChecks.authorizeGroup(context, request.groupId());
    Request.Topology topology = request.topology();
    if (topology != null) {
      checkTopics(context, topicsOf(topology));
      for (Request.Subtopology subtopology : topology.subtopologies()) {
        expect(
            subtopology.sourceTopicRegex().isEmpty(),
            "Regular expressions for source topics are not supported yet.");
      }
    }
    expectNotBlank("MemberId", request.memberId());
    expectNotBlank("GroupId", request.groupId());
    expectNotBlank("InstanceId", request.instanceId());
    expectNotBlank("RackId", request.rackId());
    checkSize(request);
    checkEpoch(request);
  }

  /**
   * Rejects a heartbeat whose client tags or topology are too large. Apache Kafka has no such
   * check. There, the oversized record fails a whole batch write to the coordinator's log, and with
   * it the other requests in that batch.
   */
  static void checkSize(Request request) throws GroupException {
    String tagsError =
        GroupMemberMetadataSizeLimit.checkLimit(
            "ClientTags", GroupMemberMetadataSizeLimit.ofPairs(request.clientTags()));
    if (tagsError != null) {
      throw new GroupException(ErrorCode.INVALID_REQUEST, tagsError);
    }
    Request.Topology topology = request.topology();
    String topologyError =
        topology == null
            ? null
            : GroupMemberMetadataSizeLimit.checkLimit(
                "Topology", GroupMemberMetadataSizeLimit.ofTopology(topology.subtopologies()));
    if (topologyError != null) {
      throw new GroupException(ErrorCode.STREAMS_INVALID_TOPOLOGY, topologyError);
    }
  }

  private static void checkEpoch(Request request) throws GroupException {
    if (request.memberEpoch() == MemberAssignment.JOIN_EPOCH) {
      checkJoin(request);
      return;
    }
    HeartbeatChecks.expectInstanceId(request.memberEpoch(), request.instanceId());
    expect(
        request.memberEpoch() >= MemberAssignment.STATIC_LEAVE_EPOCH,
        "MemberEpoch is " + request.memberEpoch() + ", but must be greater than or equal to -2.");
    boolean anyTaskList =
        request.activeTasks() != null
            || request.standbyTasks() != null
            || request.warmupTasks() != null;
    boolean allTaskLists =
        request.activeTasks() != null
            && request.standbyTasks() != null
            && request.warmupTasks() != null;
    expect(anyTaskList == allTaskLists, "If one task-type is non-null, all must be non-null.");
    expect(request.topology() == null, "Topology can only be provided when (re-)joining.");
  }

  private static void checkJoin(Request request) throws GroupException {
    expect(
        request.rebalanceTimeoutMs() != -1,
        "RebalanceTimeoutMs must be provided in first request.");
    expect(isEmpty(request.activeTasks()), "ActiveTasks must be empty when (re-)joining.");
    expect(isEmpty(request.standbyTasks()), "StandbyTasks must be empty when (re-)joining.");
    expect(isEmpty(request.warmupTasks()), "WarmupTasks must be empty when (re-)joining.");
    Request.Topology topology = request.topology();
    expect(topology != null, "Topology must be non-null when (re-)joining.");
    for (Request.Subtopology subtopology :
        topology == null ? List.<Request.Subtopology>of() : topology.subtopologies()) {
      for (Request.TopicInfo changelog : subtopology.stateChangelogTopics()) {
        if (changelog.partitions() != 0) {
          throw new GroupException(
              ErrorCode.STREAMS_INVALID_TOPOLOGY,
              String.format(
                  "Changelog topic %s must have an undefined partition count, but it is set to %d.",
                  changelog.name(), changelog.partitions()));
        }
      }
    }
  }

  private static Set<String> topicsOf(Request.Topology topology) {
    Set<String> topics = new TreeSet<>();
    for (Request.Subtopology subtopology : topology.subtopologies()) {
      topics.addAll(subtopology.sourceTopics());
      topics.addAll(subtopology.repartitionSinkTopics());
      subtopology.repartitionSourceTopics().forEach(topic -> topics.add(topic.name()));
      subtopology.stateChangelogTopics().forEach(topic -> topics.add(topic.name()));
    }
    return topics;
  }

  private static void checkTopics(RequestContext context, Set<String> topics)
      throws GroupException {
    List<String> internalTopics = topics.stream().filter(TopicNames::isInternal).toList();
    if (!internalTopics.isEmpty()) {
      throw new GroupException(
          ErrorCode.STREAMS_INVALID_TOPOLOGY,
          "Use of Kafka internal topics "
              + String.join(",", internalTopics)
              + " in a Kafka Streams topology is prohibited.");
    }
    List<String> malformed =
        topics.stream().filter(topic -> TopicNames.validationError(topic) != null).toList();
    if (!malformed.isEmpty()) {
      throw new GroupException(
          ErrorCode.STREAMS_INVALID_TOPOLOGY,
          "Topic names " + String.join(",", malformed) + " are not valid topic names.");
    }
    HeartbeatChecks.authorizeTopics(context, topics);
  }

  private static boolean isEmpty(@Nullable Collection<?> tasks) {
    return tasks != null && tasks.isEmpty();
  }
}
