package io.castellan.server.kafka.group.streams;

import static io.castellan.server.kafka.group.streams.StreamsTopologyFixtures.copartitionGroup;
import static io.castellan.server.kafka.group.streams.StreamsTopologyFixtures.subtopology;
import static io.castellan.server.kafka.group.streams.StreamsTopologyFixtures.topic;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;

import io.castellan.kafka.protocol.ErrorCode;
import io.castellan.kafka.protocol.message.StreamsGroupHeartbeat.Request;
import io.castellan.kafka.protocol.message.StreamsGroupHeartbeat.Request.CopartitionGroup;
import io.castellan.kafka.protocol.message.StreamsGroupHeartbeat.Request.Subtopology;
import io.castellan.server.kafka.group.common.GroupException;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.stream.Collectors;
import org.junit.jupiter.api.Test;

/**
 * Tests how a streams topology is resolved against the cluster's topics. The expected messages are
 * those of Apache Kafka 4.4.
 */
class StreamsInternalTopicPlannerTest {
  private static ConfiguredTopology configure(
      Map<String, Integer> topics, Subtopology... subtopologies) throws GroupException {
    Request request =
        new Request(
            "g",
            "m",
            0,
            0,
            null,
            null,
            -1,
            new Request.Topology(1, List.of(subtopologies)),
            null,
            null,
            null,
            null,
            null,
            null,
            null,
            null,
            false);
    return StreamsInternalTopicPlanner.configure(
        Objects.requireNonNull(new StreamsHeartbeatRequest(request, "", "", 1).topology()),
        name -> topics.getOrDefault(name, 0));
  }

  private static Map<String, Integer> toCreate(ConfiguredTopology configured) {
    return configured.topicsToCreate().stream()
        .collect(
            Collectors.toMap(
                ConfiguredTopology.InternalTopic::name,
                ConfiguredTopology.InternalTopic::partitionCount));
  }

  private static Subtopology writer(String source, String... sinks) {
    return subtopology("0", List.of(source), List.of(), List.of(sinks), List.of());
  }

  @Test
  void internalTopicsInheritUpstreamPartitionCount() throws GroupException {
    Subtopology counter =
        subtopology("1", List.of(), List.of(topic("by-word", 0)), List.of(), List.of("counts"));

    ConfiguredTopology first = configure(Map.of("text", 3), writer("text", "by-word"), counter);
    ConfiguredTopology second =
        configure(Map.of("text", 3, "by-word", 3, "counts", 3), writer("text", "by-word"), counter);

    assertEquals(Map.of("by-word", 3, "counts", 3), toCreate(first));
    assertEquals(
        new StreamsGroupStatus(
            StreamsGroupStatus.Code.MISSING_INTERNAL_TOPICS,
            "Internal topics are missing: counts, by-word"),
        first.notReadyStatus());
    assertEquals(List.of(), second.topicsToCreate());
    assertEquals(true, second.isReady());
    assertEquals(
        List.of(
            new ConfiguredTopology.ConfiguredSubtopology("0", 3, false, List.of("text"), Map.of()),
            new ConfiguredTopology.ConfiguredSubtopology(
                "1", 3, true, List.of("by-word"), Map.of("by-word", 3, "counts", 3))),
        second.subtopologies());
  }

  @Test
  void listsAtMostThreeMissingSourceTopics() throws GroupException {
    ConfiguredTopology configured =
        configure(
            Map.of("c", 1),
            subtopology(
                "0", List.of("b", "a", "c", "d", "e"), List.of(), List.of(), List.of("store")));

    assertEquals(
        new StreamsGroupStatus(
            StreamsGroupStatus.Code.MISSING_SOURCE_TOPICS,
            "Source topics a, b, d and 1 additional topics are missing."),
        configured.notReadyStatus());
    assertEquals(List.of(), configured.topicsToCreate());
  }

  @Test
  void copartitionedSourcesNeedEqualPartitionCounts() throws GroupException {
    Subtopology join =
        subtopology(
            "0",
            List.of("a", "b"),
            List.of(),
            List.of(),
            List.of(),
            copartitionGroup(List.of((short) 0, (short) 1), List.of()));

    assertEquals(
        new StreamsGroupStatus(
            StreamsGroupStatus.Code.INCORRECTLY_PARTITIONED_TOPICS,
            "Following topics do not have the same number of partitions: [{a=2, b=3}]"),
        configure(Map.of("a", 2, "b", 3), join).notReadyStatus());
    assertEquals(true, configure(Map.of("a", 2, "b", 2), join).isReady());
  }

  @Test
  void repartitionTopicGetsPartitionCountOfCopartitionedSourceTopic() throws GroupException {
    Subtopology join =
        subtopology(
            "1",
            List.of("customers"),
            List.of(topic("rp", 0)),
            List.of(),
            List.of(),
            copartitionGroup(List.of((short) 0), List.of((short) 0)));
    Subtopology fixed =
        subtopology(
            "1",
            List.of("customers"),
            List.of(topic("rp", 4)),
            List.of(),
            List.of(),
            copartitionGroup(List.of((short) 0), List.of((short) 0)));
    Map<String, Integer> topics = Map.of("orders", 6, "customers", 3);

    assertEquals(Map.of("rp", 3), toCreate(configure(topics, writer("orders", "rp"), join)));
    assertEquals(
        "Number of partitions [4] of repartition topic [rp] doesn't match number of partitions [3]"
            + " of the source topic.",
        Objects.requireNonNull(configure(topics, writer("orders", "rp"), fixed).notReadyStatus())
            .detail());
  }

  @Test
  void copartitionedRepartitionTopicsAdoptExplicitlyConfiguredPartitionCount()
      throws GroupException {
    CopartitionGroup all = copartitionGroup(List.of(), List.of((short) 0, (short) 1, (short) 2));
    Map<String, Integer> topics = Map.of("in", 6);
    Subtopology writer = writer("in", "x", "y", "z");

    assertEquals(
        Map.of("x", 4, "y", 4, "z", 4), toCreate(configure(topics, writer, joined(all, 4, 0, 4))));
    assertEquals(
        Map.of("x", 6, "y", 6, "z", 6), toCreate(configure(topics, writer, joined(all, 0, 0, 0))));
    assertEquals(
        "Following topics do not have the same number of partitions: [{x=4, y=6, z=5}]",
        Objects.requireNonNull(configure(topics, writer, joined(all, 4, 0, 5)).notReadyStatus())
            .detail());
  }

  private static Subtopology joined(CopartitionGroup group, int x, int y, int z) {
    return subtopology(
        "1",
        List.of(),
        List.of(topic("x", x), topic("y", y), topic("z", z)),
        List.of(),
        List.of(),
        group);
  }

  @Test
  void repartitionTopicGetsPartitionCountOfLargestUpstreamTopic() throws GroupException {
    Subtopology last = subtopology("0", List.of(), List.of(topic("c", 0)), List.of(), List.of());
    Subtopology middle =
        subtopology("1", List.of("small"), List.of(topic("b", 0)), List.of("c"), List.of());
    Subtopology first = subtopology("2", List.of("large"), List.of(), List.of("b"), List.of());
    Subtopology loop =
        subtopology("2", List.of("large"), List.of(topic("c2", 0)), List.of("b", "c2"), List.of());
    Map<String, Integer> topics = Map.of("small", 2, "large", 7);

    assertEquals(Map.of("b", 7, "c", 7), toCreate(configure(topics, last, middle, first)));
    assertEquals(Map.of("b", 7, "c", 7, "c2", 7), toCreate(configure(topics, last, middle, loop)));
  }

  @Test
  void reportsExistingInternalTopicWithWrongPartitionCount() throws GroupException {
    ConfiguredTopology configured =
        configure(
            Map.of("in", 2, "store", 5),
            subtopology("0", List.of("in"), List.of(), List.of(), List.of("store")));

    assertEquals(
        new StreamsGroupStatus(
            StreamsGroupStatus.Code.INCORRECTLY_PARTITIONED_TOPICS,
            "Existing topic store has different number of partitions: expected 2, found 5"),
        configured.notReadyStatus());
    assertEquals(List.of(), configured.topicsToCreate());
  }

  @Test
  void rejectsUnresolvableTopologies() {
    Subtopology a =
        subtopology("0", List.of(), List.of(topic("rp-b", 0)), List.of("rp-a"), List.of());
    Subtopology b =
        subtopology("1", List.of(), List.of(topic("rp-a", 0)), List.of("rp-b"), List.of());
    Subtopology unfed =
        subtopology("0", List.of("in"), List.of(topic("rp", 0)), List.of(), List.of());
    Subtopology idle = subtopology("0", List.of(), List.of(), List.of(), List.of());

    assertEquals(
        List.of(
            "Failed to compute number of partitions for all repartition topics. There may be loops"
                + " in the topology that cannot be resolved.",
            "Failed to compute number of partitions for all repartition topics, because a"
                + " repartition source topic is never used as a sink topic.",
            "No source topics found for subtopology 0"),
        List.of(errorMessage(a, b), errorMessage(unfed), errorMessage(idle)));
  }

  private static String errorMessage(Subtopology... subtopologies) {
    GroupException rejection =
        assertThrows(GroupException.class, () -> configure(Map.of("in", 1), subtopologies));
    assertEquals(ErrorCode.STREAMS_INVALID_TOPOLOGY, rejection.code());
    return Objects.requireNonNull(rejection.getMessage());
  }
}
