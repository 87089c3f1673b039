package io.castellan.server.lag;

import io.castellan.kafka.protocol.Bytes;
import io.castellan.kafka.protocol.DecodeException;
import io.castellan.kafka.protocol.message.ConsumerGroupDescribe;
import io.castellan.kafka.protocol.message.ConsumerProtocol;
import io.castellan.kafka.protocol.message.StreamsGroupDescribe;
import io.castellan.kafka.protocol.schema.Codecs;
import io.castellan.kafka.protocol.schema.WireReader;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/** Reads the partitions that are assigned to a group member. Results are by topic, and sorted. */
public final class Assignments {
  private static final Codecs CODECS = Codecs.interpreted();

  private Assignments() {}

  /**
   * Parses the assignment of a classic consumer. Clients write these bytes and no broker validates
   * them, so a malformed assignment counts as empty, and the partitions may not exist.
   */
  public static Map<String, List<Integer>> ofClassic(Bytes assignment) {
    try {
      WireReader in = new WireReader(assignment.asByteBuf());
      // Skip the version. Every version starts with the fields of version 0.
      in.readShort();
      return sorted(
          CODECS.of(ConsumerProtocol.Assignment.class, 0).read(in).assignedPartitions().stream()
              .map(topic -> Map.entry(topic.topic(), topic.partitions())));
    } catch (DecodeException malformed) {
      return Map.of();
    }
  }

  public static Map<String, List<Integer>> ofConsumer(
      ConsumerGroupDescribe.Response.Member member) {
    return sorted(
        member.assignment().topicPartitions().stream()
            .map(topic -> Map.entry(topic.topicName(), topic.partitions())));
  }

  /** An active task with the number N consumes partition N of every input of its subtopology. */
  public static Map<String, List<Integer>> ofStreams(
      StreamsGroupDescribe.Response.@Nullable Topology topology,
      StreamsGroupDescribe.Response.Member member) {
    if (topology == null || topology.subtopologies() == null) {
      return Map.of();
    }
    List<Map.Entry<String, List<Integer>>> inputs = new ArrayList<>();
    for (StreamsGroupDescribe.Response.Subtopology subtopology : topology.subtopologies()) {
      for (StreamsGroupDescribe.Response.TaskIds tasks : member.assignment().activeTasks()) {
        if (tasks.subtopologyId().equals(subtopology.subtopologyId())) {
          subtopology
              .sourceTopics()
              .forEach(name -> inputs.add(Map.entry(name, tasks.partitions())));
          subtopology
              .repartitionSourceTopics()
              .forEach(topic -> inputs.add(Map.entry(topic.name(), tasks.partitions())));
        }
      }
    }
    return sorted(inputs.stream());
  }

  private static Map<String, List<Integer>> sorted(
      Stream<Map.Entry<String, List<Integer>>> topics) {
    Map<String, List<Integer>> byTopic =
        topics
            .filter(topic -> !topic.getValue().isEmpty())
            .collect(
                Collectors.groupingBy(
                    Map.Entry::getKey,
                    TreeMap::new,
                    Collectors.flatMapping(
                        topic -> topic.getValue().stream(), Collectors.toList())));
    byTopic.replaceAll((topic, partitions) -> partitions.stream().distinct().sorted().toList());
    return byTopic;
  }
}
