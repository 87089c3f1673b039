package io.castellan.server.kafka.metadata;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNull;

import io.castellan.kafka.protocol.Uuid;
import java.util.List;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

/** Tests partition lookup in a topic image. */
final class TopicImageTest {
  @Test
  void findsPartitionByNumberWhenPartitionNumbersAreNotConsecutive() {
    List<PartitionImage> partitions =
        Stream.of(0, 1, 4, 5, 9)
            .map(number -> new PartitionImage(number, 1, 0, List.of(1), List.of(1), 0, List.of()))
            .toList();
    TopicImage topic = new TopicImage("t", Uuid.ZERO, partitions);
    for (PartitionImage partition : partitions) {
      assertEquals(partition, topic.partition(partition.partition()));
    }
    for (int unknown : new int[] {-1, 2, 3, 6, 8, 10}) {
      assertNull(topic.partition(unknown));
    }
  }
}
