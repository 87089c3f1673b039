package io.castellan.server.kafka.broker;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTimeout;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.castellan.server.kafka.common.TopicPartition;
import io.castellan.server.kafka.metadata.ClusterImage;
import io.castellan.server.kafka.metadata.ClusterMetadataDelta;
import java.time.Duration;
import java.util.Map;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;

class ReplicationThrottleConfigTest {
  private static final int BROKER = 2;
  private ClusterImage image = ClusterImage.empty("c");
  private final ReplicationThrottleConfig config =
      new ReplicationThrottleConfig(() -> image, BROKER, "follower");

  @Test
  void throttlesOnlyListedReplicas() {
    assertFalse(isThrottled(0));
    setThrottledReplicas("0:1,1:2, 12:2,2:12");
    assertEquals(
        "1,12",
        IntStream.range(0, 20)
            .filter(this::isThrottled)
            .boxed()
            .map(String::valueOf)
            .collect(Collectors.joining(",")));
    setThrottledReplicas("*");
    assertTrue(isThrottled(0));
    setThrottledReplicas("");
    assertFalse(isThrottled(1));
  }

  /**
   * The throttle lookup must be fast: every fetch looks up each lagging partition, and the
   * reassignment tool lists all throttled replicas in a single config value.
   */
  @Test
  void lookupInThrottledReplicasListIsFastWithTwentyThousandPartitions() {
    int partitions = 20_000;
    setThrottledReplicas(
        IntStream.range(0, partitions)
            .mapToObj(partition -> partition + ":1," + partition + ":2")
            .collect(Collectors.joining(",")));
    assertTimeout(
        Duration.ofSeconds(10),
        () ->
            assertEquals(
                partitions, IntStream.range(0, partitions).filter(this::isThrottled).count()));
  }

  private boolean isThrottled(int partition) {
    return config.appliesTo(new TopicPartition("t", partition));
  }

  private void setThrottledReplicas(String replicas) {
    ClusterMetadataDelta delta = new ClusterMetadataDelta();
    delta.putTopicConfig("t", Map.of("follower.replication.throttled.replicas", replicas));
    image = image.apply(delta);
  }
}
