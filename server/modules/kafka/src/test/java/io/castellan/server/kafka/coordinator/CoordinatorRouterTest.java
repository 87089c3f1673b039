package io.castellan.server.kafka.coordinator;

import static org.junit.jupiter.api.Assertions.assertEquals;

import java.util.List;
import org.apache.kafka.common.utils.Utils;
import org.junit.jupiter.api.Test;

class CoordinatorRouterTest {

  @Test
  void partitionForKeyMatchesApacheKafka() {
    // "console-consumer-12345" has a negative hash code, and "polygenelubricants" hashes to
    // Integer.MIN_VALUE.
    for (String key : List.of("", "group", "console-consumer-12345", "polygenelubricants")) {
      for (int count : new int[] {1, 3, 50}) {
        assertEquals(
            Utils.abs(key.hashCode()) % count, CoordinatorRouter.partitionOf(key, count), key);
      }
    }
  }
}
