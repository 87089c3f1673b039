package io.castellan.server.kafka.handler;

import io.castellan.kafka.protocol.ErrorCode;
import io.castellan.kafka.protocol.message.StreamsGroupHeartbeat.Request;
import io.castellan.server.kafka.RequestContext;
import io.castellan.server.kafka.acl.Operation;
import io.castellan.server.kafka.admin.TopicNames;
import io.castellan.server.kafka.group.streams.Refusal;
import java.util.Collection;
import java.util.List;
import java.util.Set;
import java.util.TreeSet;
import org.jspecify.annotations.Nullable;

/**
 * Authorizes and validates a StreamsGroupHeartbeat request independently of the group's state, with
 * the same check order and messages as Apache Kafka.
 */
final class StreamsHeartbeatRules {
  private static final int JOINS = 0;
  private static final int AWAY = -2;

  private StreamsHeartbeatRules() {}

  static void check(RequestContext context, Request request) throws Refusal {
    if (!context.mayWithGroup(Operation.READ, request.groupId())) {
      throw new Refusal(ErrorCode.GROUP_AUTHORIZATION_FAILED, "");
    }
    Request.Topology topology = request.topology();
    if (topology != null) {
      checkTopics(context, topicsOf(topology));
      for (Request.Subtopology part : topology.subtopologies()) {
        expect(
            part.sourceTopicRegex().isEmpty(),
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
   * Limits the size of the client tags and the topology. Apache Kafka has no such check, and
   * instead fails every request batched with the oversized one.
   */
  static void checkSize(Request request) throws Refusal {
    String tags = MemberText.complain("ClientTags", MemberText.ofPairs(request.clientTags()));
    if (tags != null) {
      throw new Refusal(ErrorCode.INVALID_REQUEST, tags);
    }
    Request.Topology topology = request.topology();
    String parts =
        topology == null
            ? null
            : MemberText.complain("Topology", MemberText.ofTopology(topology.subtopologies()));
    if (parts != null) {
      throw new Refusal(ErrorCode.STREAMS_INVALID_TOPOLOGY, parts);
    }
  }

  private static void checkEpoch(Request request) throws Refusal {
    if (request.memberEpoch() == JOINS) {
      checkJoin(request);
      return;
    }
    expect(
        request.memberEpoch() != AWAY || request.instanceId() != null, "InstanceId can't be null.");
    expect(
        request.memberEpoch() >= AWAY,
        "MemberEpoch is " + request.memberEpoch() + ", but must be greater than or equal to -2.");
    boolean some =
        request.activeTasks() != null
            || request.standbyTasks() != null
            || request.warmupTasks() != null;
    boolean all =
        request.activeTasks() != null
            && request.standbyTasks() != null
            && request.warmupTasks() != null;
    expect(some == all, "If one task-type is non-null, all must be non-null.");
    expect(request.topology() == null, "Topology can only be provided when (re-)joining.");
  }

  private static void checkJoin(Request request) throws Refusal {
    expect(
        request.rebalanceTimeoutMs() != -1,
        "RebalanceTimeoutMs must be provided in first request.");
    expect(isEmpty(request.activeTasks()), "ActiveTasks must be empty when (re-)joining.");
    expect(isEmpty(request.standbyTasks()), "StandbyTasks must be empty when (re-)joining.");
    expect(isEmpty(request.warmupTasks()), "WarmupTasks must be empty when (re-)joining.");
    Request.Topology topology = request.topology();
    expect(topology != null, "Topology must be non-null when (re-)joining.");
    for (Request.Subtopology part :
        topology == null ? List.<Request.Subtopology>of() : topology.subtopologies()) {
      for (Request.TopicInfo changelog : part.stateChangelogTopics()) {
        if (changelog.partitions() != 0) {
          throw new Refusal(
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
    for (Request.Subtopology part : topology.subtopologies()) {
      topics.addAll(part.sourceTopics());
      topics.addAll(part.repartitionSinkTopics());
      part.repartitionSourceTopics().forEach(topic -> topics.add(topic.name()));
      part.stateChangelogTopics().forEach(topic -> topics.add(topic.name()));
    }
    return topics;
  }

  private static void checkTopics(RequestContext context, Set<String> topics) throws Refusal {
    List<String> brokers = topics.stream().filter(TopicNames::isInternal).toList();
    if (!brokers.isEmpty()) {
      throw new Refusal(
          ErrorCode.STREAMS_INVALID_TOPOLOGY,
          "Use of Kafka internal topics "
              + String.join(",", brokers)
              + " in a Kafka Streams topology is prohibited.");
    }
    List<String> malformed =
        topics.stream().filter(topic -> TopicNames.objection(topic) != null).toList();
    if (!malformed.isEmpty()) {
      throw new Refusal(
          ErrorCode.STREAMS_INVALID_TOPOLOGY,
          "Topic names " + String.join(",", malformed) + " are not valid topic names.");
    }
    for (String topic : topics) {
      if (!context.mayWithTopic(Operation.DESCRIBE, topic)) {
        throw new Refusal(ErrorCode.TOPIC_AUTHORIZATION_FAILED, "");
      }
    }
  }

  private static boolean isBlank(@Nullable String text) {
    return text != null && text.isBlank();
  }

  private static boolean isEmpty(@Nullable Collection<?> tasks) {
    return tasks != null && tasks.isEmpty();
  }

  private static void expect(boolean holds, String otherwise) throws Refusal {
    if (!holds) {
      throw new Refusal(ErrorCode.INVALID_REQUEST, otherwise);
    }
  }
}
