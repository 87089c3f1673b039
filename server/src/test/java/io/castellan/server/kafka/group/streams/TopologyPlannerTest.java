package io.castellan.server.kafka.group.streams;

import static io.castellan.server.kafka.group.streams.Topologies.part;
import static io.castellan.server.kafka.group.streams.Topologies.together;
import static io.castellan.server.kafka.group.streams.Topologies.topic;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;

import io.castellan.kafka.protocol.ErrorCode;
import io.castellan.kafka.protocol.message.StreamsGroupHeartbeat.Request;
import io.castellan.kafka.protocol.message.StreamsGroupHeartbeat.Request.CopartitionGroup;
import io.castellan.kafka.protocol.message.StreamsGroupHeartbeat.Request.Subtopology;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.stream.Collectors;
import org.junit.jupiter.api.Test;

/** Tests topology configuration. The expected messages are those of Apache Kafka 4.4. */
class TopologyPlannerTest {
  private static TopologyPlan plan(Map<String, Integer> topics, Subtopology... parts)
      throws Refusal {
    Request request =
        new Request(
            "g",
            "m",
            0,
            0,
            null,
            null,
            -1,
            new Request.Topology(1, List.of(parts)),
            null,
            null,
            null,
            null,
            null,
            null,
            null,
            null,
            false);
    return TopologyPlanner.plan(
        Objects.requireNonNull(new HeartbeatRequest(request, "", "", 1).topology()),
        name -> topics.getOrDefault(name, 0));
  }

  private static Map<String, Integer> toCreate(TopologyPlan plan) {
    return plan.toCreate().stream()
        .collect(
            Collectors.toMap(
                TopologyPlan.InternalTopic::name, TopologyPlan.InternalTopic::partitionCount));
  }

  private static Subtopology writer(String source, String... sinks) {
    return part("0", List.of(source), List.of(), List.of(sinks), List.of());
  }

  @Test
  void internalTopicsInheritUpstreamPartitionCount() throws Refusal {
    Subtopology counter =
        part("1", List.of(), List.of(topic("by-word", 0)), List.of(), List.of("counts"));

    TopologyPlan first = plan(Map.of("text", 3), writer("text", "by-word"), counter);
    TopologyPlan then =
        plan(Map.of("text", 3, "by-word", 3, "counts", 3), writer("text", "by-word"), counter);

    assertEquals(Map.of("by-word", 3, "counts", 3), toCreate(first));
    assertEquals(
        new Status(
            Status.Code.MISSING_INTERNAL_TOPICS, "Internal topics are missing: counts, by-word"),
        first.problem());
    assertEquals(List.of(), then.toCreate());
    assertEquals(true, then.isReady());
    assertEquals(
        List.of(
            new TopologyPlan.Part("0", 3, false, List.of("text"), Map.of()),
            new TopologyPlan.Part(
                "1", 3, true, List.of("by-word"), Map.of("by-word", 3, "counts", 3))),
        then.parts());
  }

  @Test
  void listsAtMostThreeMissingSourceTopics() throws Refusal {
    TopologyPlan plan =
        plan(
            Map.of("c", 1),
            part("0", List.of("b", "a", "c", "d", "e"), List.of(), List.of(), List.of("store")));

    assertEquals(
        new Status(
            Status.Code.MISSING_SOURCE_TOPICS,
            "Source topics a, b, d and 1 additional topics are missing."),
        plan.problem());
    assertEquals(List.of(), plan.toCreate());
  }

  @Test
  void copartitionedSourcesNeedEqualPartitionCounts() throws Refusal {
    Subtopology join =
        part(
            "0",
            List.of("a", "b"),
            List.of(),
            List.of(),
            List.of(),
            together(List.of((short) 0, (short) 1), List.of()));

    assertEquals(
        new Status(
            Status.Code.INCORRECTLY_PARTITIONED_TOPICS,
            "Following topics do not have the same number of partitions: [{a=2, b=3}]"),
        plan(Map.of("a", 2, "b", 3), join).problem());
    assertEquals(true, plan(Map.of("a", 2, "b", 2), join).isReady());
  }

  @Test
  void repartitionTopicAdoptsCountOfCopartitionedSource() throws Refusal {
    Subtopology join =
        part(
            "1",
            List.of("customers"),
            List.of(topic("rp", 0)),
            List.of(),
            List.of(),
            together(List.of((short) 0), List.of((short) 0)));
    Subtopology fixed =
        part(
            "1",
            List.of("customers"),
            List.of(topic("rp", 4)),
            List.of(),
            List.of(),
            together(List.of((short) 0), List.of((short) 0)));
    Map<String, Integer> topics = Map.of("orders", 6, "customers", 3);

    assertEquals(Map.of("rp", 3), toCreate(plan(topics, writer("orders", "rp"), join)));
    assertEquals(
        "Number of partitions [4] of repartition topic [rp] doesn't match number of partitions [3]"
            + " of the source topic.",
        Objects.requireNonNull(plan(topics, writer("orders", "rp"), fixed).problem()).detail());
  }

  @Test
  void fixedRepartitionTopicsDetermineCountWithoutSourceTopic() throws Refusal {
    CopartitionGroup all = together(List.of(), List.of((short) 0, (short) 1, (short) 2));
    Map<String, Integer> topics = Map.of("in", 6);
    Subtopology writer = writer("in", "x", "y", "z");

    assertEquals(
        Map.of("x", 4, "y", 4, "z", 4), toCreate(plan(topics, writer, joined(all, 4, 0, 4))));
    assertEquals(
        Map.of("x", 6, "y", 6, "z", 6), toCreate(plan(topics, writer, joined(all, 0, 0, 0))));
    assertEquals(
        "Following topics do not have the same number of partitions: [{x=4, y=6, z=5}]",
        Objects.requireNonNull(plan(topics, writer, joined(all, 4, 0, 5)).problem()).detail());
  }

  private static Subtopology joined(CopartitionGroup group, int x, int y, int z) {
    return part(
        "1",
        List.of(),
        List.of(topic("x", x), topic("y", y), topic("z", z)),
        List.of(),
        List.of(),
        group);
  }

  @Test
  void largestUpstreamInputDeterminesPartitionCount() throws Refusal {
    Subtopology last = part("0", List.of(), List.of(topic("c", 0)), List.of(), List.of());
    Subtopology middle =
        part("1", List.of("small"), List.of(topic("b", 0)), List.of("c"), List.of());
    Subtopology first = part("2", List.of("large"), List.of(), List.of("b"), List.of());
    Subtopology loop =
        part("2", List.of("large"), List.of(topic("c2", 0)), List.of("b", "c2"), List.of());
    Map<String, Integer> topics = Map.of("small", 2, "large", 7);

    assertEquals(Map.of("b", 7, "c", 7), toCreate(plan(topics, last, middle, first)));
    assertEquals(Map.of("b", 7, "c", 7, "c2", 7), toCreate(plan(topics, last, middle, loop)));
  }

  @Test
  void reportsExistingInternalTopicWithWrongPartitionCount() throws Refusal {
    TopologyPlan plan =
        plan(
            Map.of("in", 2, "store", 5),
            part("0", List.of("in"), List.of(), List.of(), List.of("store")));

    assertEquals(
        new Status(
            Status.Code.INCORRECTLY_PARTITIONED_TOPICS,
            "Existing topic store has different number of partitions: expected 2, found 5"),
        plan.problem());
    assertEquals(List.of(), plan.toCreate());
  }

  @Test
  void rejectsUnresolvableTopologies() {
    Subtopology a = part("0", List.of(), List.of(topic("rp-b", 0)), List.of("rp-a"), List.of());
    Subtopology b = part("1", List.of(), List.of(topic("rp-a", 0)), List.of("rp-b"), List.of());
    Subtopology unfed = part("0", List.of("in"), List.of(topic("rp", 0)), List.of(), List.of());
    Subtopology idle = part("0", List.of(), List.of(), List.of(), List.of());

    assertEquals(
        List.of(
            "Failed to compute number of partitions for all repartition topics. There may be loops"
                + " in the topology that cannot be resolved.",
            "Failed to compute number of partitions for all repartition topics, because a"
                + " repartition source topic is never used as a sink topic.",
            "No source topics found for subtopology 0"),
        List.of(refusal(a, b), refusal(unfed), refusal(idle)));
  }

  private static String refusal(Subtopology... parts) {
    Refusal refusal = assertThrows(Refusal.class, () -> plan(Map.of("in", 1), parts));
    assertEquals(ErrorCode.STREAMS_INVALID_TOPOLOGY, refusal.code());
    return refusal.text();
  }
}
