package io.castellan.server.kafka.handler.group;

import io.castellan.kafka.protocol.ErrorCode;
import io.castellan.kafka.protocol.message.StreamsGroupDescribe.Response;
import io.castellan.kafka.protocol.message.StreamsGroupDescribe.Response.DescribedGroup;
import io.castellan.kafka.protocol.message.StreamsGroupRecord;
import io.castellan.server.kafka.group.common.GroupDescription;
import io.castellan.server.kafka.group.streams.AssignedTask;
import io.castellan.server.kafka.group.streams.StreamsGroup;
import io.castellan.server.kafka.group.streams.StreamsTaskRole;
import io.castellan.server.kafka.group.streams.TaskId;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import org.jspecify.annotations.Nullable;

/** Converts a streams group description to a StreamsGroupDescribe response entry. */
final class StreamsDescribeEncoder {
  /**
   * The StreamsGroupDescribe status that means no topology description is stored. Castellan never
   * stores topology descriptions.
   */
  private static final byte NOT_STORED = 1;

  private StreamsDescribeEncoder() {}

  static DescribedGroup encode(
      StreamsGroup group, int operations, boolean includeTopologyDescription) {
    GroupDescription<StreamsGroupRecord.MemberMetadata, AssignedTask> description =
        group.describe();
    return new DescribedGroup(
        ErrorCode.NONE.code(),
        null,
        group.id(),
        description.state(),
        description.epoch(),
        description.targetEpoch(),
        topology(group),
        description.members().stream().map(member -> member(group, member)).toList(),
        operations,
        null,
        includeTopologyDescription ? NOT_STORED : 0,
        description.assignor());
  }

  /**
   * Returns the names of all topics that a StreamsGroupDescribe response for this group would
   * reveal.
   */
  static Set<String> topics(StreamsGroup group) {
    Set<String> names = new TreeSet<>();
    StreamsGroupRecord.Topology topology = group.topology();
    if (topology != null) {
      for (StreamsGroupRecord.Subtopology subtopology : topology.subtopologies()) {
        names.addAll(subtopology.sourceTopics());
        names.addAll(subtopology.repartitionSinkTopics());
        subtopology.stateChangelogTopics().forEach(topic -> names.add(topic.name()));
        subtopology.repartitionSourceTopics().forEach(topic -> names.add(topic.name()));
      }
    }
    return names;
  }

  private static Response.@Nullable Topology topology(StreamsGroup group) {
    StreamsGroupRecord.Topology topology = group.topology();
    Map<String, Integer> counts = group.internalPartitionCounts();
    return topology == null
        ? null
        : new Response.Topology(
            topology.epoch(),
            topology.subtopologies().stream()
                .sorted(Comparator.comparing(StreamsGroupRecord.Subtopology::subtopologyId))
                .map(subtopology -> subtopology(subtopology, counts))
                .toList());
  }

  private static Response.Subtopology subtopology(
      StreamsGroupRecord.Subtopology subtopology, Map<String, Integer> counts) {
    return new Response.Subtopology(
        subtopology.subtopologyId(),
        subtopology.sourceTopics().stream().sorted().toList(),
        subtopology.repartitionSinkTopics().stream().sorted().toList(),
        topics(subtopology.stateChangelogTopics(), counts),
        topics(subtopology.repartitionSourceTopics(), counts));
  }

  private static List<Response.TopicInfo> topics(
      List<StreamsGroupRecord.TopicInfo> topics, Map<String, Integer> counts) {
    return topics.stream()
        .sorted(Comparator.comparing(StreamsGroupRecord.TopicInfo::name))
        .map(topic ->
            new Response.TopicInfo(
                topic.name(),
                counts.getOrDefault(topic.name(), topic.partitions()),
                topic.replicationFactor(),
                keyValues(topic.topicConfigs())))
        .toList();
  }

  private static List<Response.KeyValue> keyValues(List<StreamsGroupRecord.KeyValue> pairs) {
    return pairs.stream().map(pair -> new Response.KeyValue(pair.key(), pair.value())).toList();
  }

  private static Response.Member member(
      StreamsGroup group,
      GroupDescription.Member<StreamsGroupRecord.MemberMetadata, AssignedTask> member) {
    StreamsGroupRecord.MemberMetadata metadata = member.metadata();
    StreamsGroupRecord.Endpoint endpoint = metadata.userEndpoint();
    return new Response.Member(
        member.id(),
        member.epoch(),
        metadata.instanceId(),
        metadata.rackId(),
        metadata.clientId(),
        metadata.clientHost(),
        metadata.topologyEpoch(),
        metadata.processId(),
        endpoint == null ? null : new Response.Endpoint(endpoint.host(), endpoint.port()),
        keyValues(metadata.clientTags()),
        offsets(group.transientState.offsetsOf(member.id())),
        offsets(group.transientState.endOffsetsOf(member.id())),
        assignment(member.assignment()),
        assignment(member.target()),
        false);
  }

  private static List<Response.TaskOffset> offsets(Map<TaskId, Long> offsets) {
    List<Response.TaskOffset> all = new ArrayList<>();
    new TreeMap<>(offsets)
        .forEach((task, offset) ->
            all.add(new Response.TaskOffset(task.subtopology(), task.partition(), offset)));
    return all;
  }

  private static Response.Assignment assignment(Set<AssignedTask> tasks) {
    return new Response.Assignment(
        AssignedTask.bySubtopology(tasks, StreamsTaskRole.ACTIVE, Response.TaskIds::new),
        AssignedTask.bySubtopology(tasks, StreamsTaskRole.STANDBY, Response.TaskIds::new),
        AssignedTask.bySubtopology(tasks, StreamsTaskRole.WARMUP, Response.TaskIds::new));
  }
}
