package io.castellan.server.ops.health;

import static org.junit.jupiter.api.Assertions.assertEquals;

import io.castellan.kafka.protocol.Uuid;
import io.castellan.kafka.protocol.message.Metadata;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

class MetadataComparisonTest {
  private static final List<Integer> ALL = List.of(1, 2, 3);

  @Test
  void brokerThatMissesAnIsrChangeIsStaleEvenIfItIsInTheMajority() {
    MetadataView old = view(1, topic("t", 1, 0, ALL));
    var views = Map.of(1, view(1, topic("t", 1, 0, List.of(1))), 2, old, 3, old);

    var comparison = new MetadataComparison(views, Map.of());
    comparison.update(views);

    assertEquals(1, comparison.reference());
    assertEquals(Map.of(2, "topic t", 3, "topic t"), comparison.differences());
  }

  @Test
  void formerControllerIsNotTheReference() {
    MetadataView current = view(1, topic("t", 1, 1, List.of(1, 2)));

    var comparison =
        new MetadataComparison(Map.of(2, current, 3, view(3, topic("t", 3, 0, ALL))), Map.of());

    assertEquals(2, comparison.reference());
    assertEquals(Set.of(3), comparison.suspects());
  }

  @Test
  void inKraftModeTheOffsetDecides() {
    int none = MetadataView.IN_QUORUM;
    var views =
        Map.of(1, view(none, topic("t", 1, 0, List.of(1))), 2, view(none, topic("t", 1, 0, ALL)));

    assertEquals(1, new MetadataComparison(views, Map.of(1, 9L, 2, 8L)).reference());
    assertEquals(2, new MetadataComparison(views, Map.of(1, 8L, 2, 9L)).reference());
  }

  @Test
  void brokerThatIsAlwaysOneChangeLateIsNotStale() {
    var comparison =
        new MetadataComparison(
            Map.of(
                1, view(1, topic("t", 2, 1, ALL), topic("a", 1, 0, ALL), topic("brief", 1, 0, ALL)),
                2, view(1, topic("t", 1, 0, ALL), topic("deleted", 1, 0, ALL)),
                3, view(1, topic("t", 1, 0, ALL))),
            Map.of());
    assertEquals(Set.of("t", "a", "brief"), comparison.topics());

    comparison.update(
        Map.of(
            1, view(1, topic("t", 3, 2, ALL), topic("a", 1, 0, ALL), topic("b", 1, 0, ALL)),
            2, view(1, topic("t", 2, 1, ALL), topic("a", 1, 0, ALL)),
            3, view(1, topic("t", 1, 0, ALL))));

    assertEquals(Map.of(3, "topic a"), comparison.differences());
  }

  @Test
  void orderOfAnIsrIsNoDifference() {
    var views =
        Map.of(1, view(1, topic("t", 1, 0, ALL)), 2, view(1, topic("t", 1, 0, List.of(3, 1, 2))));

    assertEquals(Set.of(), new MetadataComparison(views, Map.of()).suspects());
  }

  private static Metadata.Response.Topic topic(
      String name, int leader, int epoch, List<Integer> isr) {
    var partition =
        new Metadata.Response.Partition((short) 0, 0, leader, epoch, ALL, isr, List.of());
    return new Metadata.Response.Topic((short) 0, name, Uuid.ZERO, false, List.of(partition), 0);
  }

  private static MetadataView view(int controller, Metadata.Response.Topic... topics) {
    var brokers = Stream.of(1, 2, 3).map(id -> new Metadata.Response.Broker(id, "h", 1, null));
    return MetadataView.of(
        new Metadata.Response(0, brokers.toList(), "c", controller, List.of(topics), 0, (short) 0),
        controller != MetadataView.IN_QUORUM);
  }
}
