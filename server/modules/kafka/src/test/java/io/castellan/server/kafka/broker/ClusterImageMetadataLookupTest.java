package io.castellan.server.kafka.broker;

import static org.junit.jupiter.api.Assertions.assertEquals;

import io.castellan.server.kafka.metadata.BrokerImage;
import io.castellan.server.kafka.metadata.ClusterImage;
import io.castellan.server.kafka.metadata.ClusterMetadataDelta;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;

/** Tests the selection of a preferred read replica (KIP-392). */
final class ClusterImageMetadataLookupTest {
  private static final List<Integer> ALL = List.of(1, 2, 3);

  @Test
  void spreadsConsumersOverReplicasInTheirRack() {
    ClusterMetadataDelta brokers = new ClusterMetadataDelta();
    brokers.setBrokers(Map.of(1, broker(1, "a"), 2, broker(2, "b"), 3, broker(3, "b")));
    ClusterImage image = ClusterImage.empty("c").apply(brokers);
    ClusterImageMetadataLookup lookup =
        new ClusterImageMetadataLookup(() -> image, () -> true, "a", true);
    assertEquals(
        Set.of(2, 3),
        IntStream.range(-2, 2)
            .mapToObj(choice -> lookup.preferredReadReplica(ALL, "b", choice))
            .collect(Collectors.toSet()));
    assertEquals(
        -1,
        lookup.preferredReadReplica(ALL, "a", 5),
        "the leader is already in the consumer's rack");
    assertEquals(-1, lookup.preferredReadReplica(ALL, "c", 5));
  }

  private static BrokerImage broker(int id, String rack) {
    return new BrokerImage(id, 100 + id, List.of(), rack);
  }
}
