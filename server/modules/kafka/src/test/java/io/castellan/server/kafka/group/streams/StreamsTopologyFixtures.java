package io.castellan.server.kafka.group.streams;

import io.castellan.kafka.protocol.message.StreamsGroupHeartbeat.Request;
import io.castellan.kafka.protocol.message.StreamsGroupHeartbeat.Request.CopartitionGroup;
import io.castellan.kafka.protocol.message.StreamsGroupHeartbeat.Request.Subtopology;
import io.castellan.kafka.protocol.message.StreamsGroupHeartbeat.Request.TopicInfo;
import java.util.List;

/** Builds streams topologies for tests. */
final class StreamsTopologyFixtures {
  private StreamsTopologyFixtures() {}

  /**
   * Returns a word-count topology that reads the topic "text", repartitions the records by word and
   * counts them.
   */
  static Request.Topology wordCount(int epoch) {
    return new Request.Topology(
        epoch,
        List.of(
            subtopology("0", List.of("text"), List.of(), List.of("by-word"), List.of()),
            subtopology(
                "1", List.of(), List.of(topic("by-word", 0)), List.of(), List.of("counts"))));
  }

  static TopicInfo topic(String name, int partitions) {
    return new TopicInfo(name, partitions, (short) 0, List.of());
  }

  static Subtopology subtopology(
      String id,
      List<String> sources,
      List<TopicInfo> repartitionSources,
      List<String> repartitionSinks,
      List<String> changelogs,
      CopartitionGroup... copartitioned) {
    return new Subtopology(
        id,
        sources,
        List.of(),
        changelogs.stream().map(name -> topic(name, 0)).toList(),
        repartitionSinks,
        repartitionSources,
        List.of(copartitioned));
  }

  static CopartitionGroup copartitionGroup(List<Short> sources, List<Short> repartitionSources) {
    return new CopartitionGroup(sources, List.of(), repartitionSources);
  }
}
