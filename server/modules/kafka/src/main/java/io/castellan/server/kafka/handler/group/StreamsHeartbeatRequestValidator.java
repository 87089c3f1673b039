package io.castellan.server.kafka.handler.group;

import io.castellan.kafka.protocol.ErrorCode;
import io.castellan.kafka.protocol.message.StreamsGroupHeartbeat.Request;
import io.castellan.server.kafka.admin.TopicNames;
import io.castellan.server.kafka.group.streams.StreamsGroupException;
import io.castellan.server.kafka.handler.GroupMemberMetadataSizeLimit;
import io.castellan.server.kafka.network.RequestContext;
import io.castellan.server.kafka.security.KafkaAclOperation;
import java.util.Collection;
import java.util.List;
import java.util.Set;
import java.util.TreeSet;
import org.jspecify.annotations.Nullable;

/**
 * Authorizes and validates a StreamsGroupHeartbeat request independently of the group's state, with
 * the same check order and messages as Apache Kafka.
 */
final class StreamsHeartbeatRequestValidator {
  private static final int JOIN_EPOCH = 0;
  private static final int STATIC_LEAVE_EPOCH = -2;

  private StreamsHeartbeatRequestValidator() {}

  static void check(RequestContext context, Request request) throws StreamsGroupException {
    if (!context.authorizeGroup(KafkaAclOperation.READ, request.groupId())) {
      throw new StreamsGroupException(ErrorCode.GROUP_AUTHORIZATION_FAILED, "");
    }
    Request.Topology topology = request.topology();
    if (topology != null) {
      checkTopics(context, topicsOf(topology));
      for (Request.Subtopology subtopology : topology.subtopologies()) {
        expect(
            subtopology.sourceTopicRegex().isEmpty(),
            "Regular expressions for source topics are not supported yet.");
      }
    }
    expect(!request.memberId().isBlank(), "MemberId can't be empty.");
    expect(!request.groupId().isBlank(), "GroupId can't be empty.");
    expect(!isBlank(request.instanceId()), "InstanceId can't be empty.");
    expect(!isBlank(request.rackId()), "RackId can't be empty.");
    checkSize(request);
    checkEpoch(request);
  }

  /**
   * Rejects a heartbeat whose client tags or topology are too large. Apache Kafka has no such
   * check. There, the oversized record fails a whole batch write to the coordinator's log, and with
   * it the other requests in that batch.
   */
  static void checkSize(Request request) throws StreamsGroupException {
    String tagsError =
        GroupMemberMetadataSizeLimit.checkLimit(
            "ClientTags", GroupMemberMetadataSizeLimit.ofPairs(request.clientTags()));
    if (tagsError != null) {
      throw new StreamsGroupException(ErrorCode.INVALID_REQUEST, tagsError);
    }
    Request.Topology topology = request.topology();
    String topologyError =
        topology == null
            ? null
            : GroupMemberMetadataSizeLimit.checkLimit(
                "Topology", GroupMemberMetadataSizeLimit.ofTopology(topology.subtopologies()));
    if (topologyError != null) {
      throw new StreamsGroupException(ErrorCode.STREAMS_INVALID_TOPOLOGY, topologyError);
    }
  }

  private static void checkEpoch(Request request) throws StreamsGroupException {
    if (request.memberEpoch() == JOIN_EPOCH) {
      checkJoin(request);
      return;
    }
    expect(
        request.memberEpoch() != STATIC_LEAVE_EPOCH || request.instanceId() != null,
        "InstanceId can't be null.");
    expect(
        request.memberEpoch() >= STATIC_LEAVE_EPOCH,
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

  private static void checkJoin(Request request) throws StreamsGroupException {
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
          throw new StreamsGroupException(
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
      throws StreamsGroupException {
    List<String> internalTopics = topics.stream().filter(TopicNames::isInternal).toList();
    if (!internalTopics.isEmpty()) {
      throw new StreamsGroupException(
          ErrorCode.STREAMS_INVALID_TOPOLOGY,
          "Use of Kafka internal topics "
              + String.join(",", internalTopics)
              + " in a Kafka Streams topology is prohibited.");
    }
    List<String> malformed =
        topics.stream().filter(topic -> TopicNames.validationError(topic) != null).toList();
    if (!malformed.isEmpty()) {
      throw new StreamsGroupException(
          ErrorCode.STREAMS_INVALID_TOPOLOGY,
          "Topic names " + String.join(",", malformed) + " are not valid topic names.");
    }
    for (String topic : topics) {
      if (!context.authorizeTopic(KafkaAclOperation.DESCRIBE, topic)) {
        throw new StreamsGroupException(ErrorCode.TOPIC_AUTHORIZATION_FAILED, "");
      }
    }
  }

  private static boolean isBlank(@Nullable String text) {
    return text != null && text.isBlank();
  }

  private static boolean isEmpty(@Nullable Collection<?> tasks) {
    return tasks != null && tasks.isEmpty();
  }

  private static void expect(boolean condition, String message) throws StreamsGroupException {
    if (!condition) {
      throw new StreamsGroupException(ErrorCode.INVALID_REQUEST, message);
    }
  }
}
