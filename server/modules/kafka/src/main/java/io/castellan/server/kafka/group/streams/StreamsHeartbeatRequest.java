package io.castellan.server.kafka.group.streams;

import io.castellan.kafka.protocol.message.StreamsGroupHeartbeat;
import io.castellan.kafka.protocol.message.StreamsGroupHeartbeat.Request;
import io.castellan.kafka.protocol.message.StreamsGroupRecord.CopartitionGroup;
import io.castellan.kafka.protocol.message.StreamsGroupRecord.Endpoint;
import io.castellan.kafka.protocol.message.StreamsGroupRecord.KeyValue;
import io.castellan.kafka.protocol.message.StreamsGroupRecord.MemberMetadata;
import io.castellan.kafka.protocol.message.StreamsGroupRecord.Subtopology;
import io.castellan.kafka.protocol.message.StreamsGroupRecord.TopicInfo;
import io.castellan.kafka.protocol.message.StreamsGroupRecord.Topology;
import io.castellan.server.kafka.group.common.MemberAssignment;
import java.util.List;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * A StreamsGroupHeartbeat request and its sender.
 *
 * @param clientHost the client address, such as "/10.0.0.7"
 * @param version the request version; version 0 supports fewer status codes
 */
public record StreamsHeartbeatRequest(
    StreamsGroupHeartbeat.Request body, String clientId, String clientHost, int version) {

  String memberId() {
    return body.memberId();
  }

  boolean isJoin() {
    return body.memberEpoch() == MemberAssignment.JOIN_EPOCH;
  }

  /** Returns the tasks that the member reports owning; null if they are not reported. */
  @Nullable Set<AssignedTask> ownedTasks() {
    if (body.activeTasks() == null || body.standbyTasks() == null || body.warmupTasks() == null) {
      return null;
    }
    return AssignedTask.parse(
        body.activeTasks(),
        body.standbyTasks(),
        body.warmupTasks(),
        Request.TaskIds::subtopologyId,
        Request.TaskIds::partitions);
  }

  /** Merges the request into the member's metadata. Omitted fields keep their values. */
  MemberMetadata member(@Nullable MemberMetadata before) {
    Request.Topology topology = body.topology();
    Request.Endpoint endpoint = body.userEndpoint();
    String rack = body.rackId();
    String process = body.processId();
    return new MemberMetadata(
        body.instanceId(),
        rack == null && before != null ? before.rackId() : rack,
        clientId,
        clientHost,
        body.rebalanceTimeoutMs() < 0 && before != null
            ? before.rebalanceTimeoutMs()
            : body.rebalanceTimeoutMs(),
        topology != null ? topology.epoch() : before == null ? 0 : before.topologyEpoch(),
        process != null ? process : before == null ? "" : before.processId(),
        endpoint != null
            ? new Endpoint(endpoint.host(), endpoint.port())
            : before == null ? null : before.userEndpoint(),
        body.clientTags() != null
            ? keyValues(body.clientTags())
            : before == null ? List.of() : before.clientTags());
  }

  /** Returns the application's topology; null if the request has none. */
  @Nullable Topology topology() {
    Request.Topology topology = body.topology();
    return topology == null
        ? null
        : new Topology(
            topology.epoch(),
            topology.subtopologies().stream().map(StreamsHeartbeatRequest::subtopology).toList());
  }

  private static Subtopology subtopology(Request.Subtopology subtopology) {
    return new Subtopology(
        subtopology.subtopologyId(),
        subtopology.sourceTopics(),
        subtopology.sourceTopicRegex(),
        topics(subtopology.stateChangelogTopics()),
        subtopology.repartitionSinkTopics(),
        topics(subtopology.repartitionSourceTopics()),
        subtopology.copartitionGroups().stream()
            .map(group ->
                new CopartitionGroup(
                    group.sourceTopics(),
                    group.sourceTopicRegex(),
                    group.repartitionSourceTopics()))
            .toList());
  }

  private static List<TopicInfo> topics(List<Request.TopicInfo> topics) {
    return topics.stream()
        .map(topic ->
            new TopicInfo(
                topic.name(),
                topic.partitions(),
                topic.replicationFactor(),
                keyValues(topic.topicConfigs())))
        .toList();
  }

  private static List<KeyValue> keyValues(List<Request.KeyValue> pairs) {
    return pairs.stream().map(pair -> new KeyValue(pair.key(), pair.value())).toList();
  }
}
