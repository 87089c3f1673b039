package io.castellan.server.kafka.metadata;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.sun.management.ThreadMXBean;
import io.castellan.kafka.protocol.Uuid;
import java.lang.management.ManagementFactory;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;

final class ClusterImageTest {
  @Test
  void findsTopicNamesThatDifferOnlyInDotsAndUnderscores() {
    ClusterImage image = with(ClusterImage.empty("c"), topic("a_b.c", 1), topic("a.b.c", 2));
    assertEquals(List.of("a.b.c", "a_b.c"), image.collidingTopicNames("a_b_c"));
    assertEquals(List.of("a_b.c"), image.collidingTopicNames("a.b.c"));
    assertEquals(List.of(), image.collidingTopicNames("a-b-c"));

    ClusterImage updated = with(image, topic("a.b.c", 2));
    assertEquals(List.of("a_b.c"), without(updated, "a.b.c").collidingTopicNames("a_b_c"));
  }

  @Test
  void recreatedTopicIsFoundOnlyByItsNewId() {
    TopicImage recreated = topic("t", 2);
    ClusterImage image = with(with(ClusterImage.empty("c"), topic("t", 1)), recreated);
    assertNull(image.topic(new Uuid(0, 1)));
    assertEquals(recreated, image.topic(recreated.id()));
    assertNull(with(without(image, "t"), topic("t", 3)).topic(recreated.id()));
  }

  @Test
  void reportsRemovedAndChangedTopicsButNotNewOrUnchangedOnes() {
    ClusterImage before =
        with(ClusterImage.empty("c"), topic("removed", 1), topic("changed", 2), topic("same", 3));
    ClusterImage after = with(without(before, "removed"), topic("changed", 4), topic("new", 5));
    List<String> reported = new ArrayList<>();
    before.forEachTopicChangedIn(after, topic -> reported.add(topic.name()));
    assertEquals(List.of("changed", "removed"), reported.stream().sorted().toList());
  }

  @Test
  void addingTopicDoesNotCopyExistingTopics() {
    ClusterMetadataDelta many = new ClusterMetadataDelta();
    for (int i = 1; i <= 20_000; i++) {
      many.putTopic(topic("orders.events_" + i, i));
      many.putTopicConfig("orders.events_" + i, Map.of("retention.ms", "1"));
    }
    ClusterImage image = ClusterImage.empty("c").apply(many);
    ClusterMetadataDelta one = new ClusterMetadataDelta();
    one.putTopic(topic("one.more", -1));
    one.putTopicConfig("one.more", Map.of("retention.ms", "1"));

    ThreadMXBean threads = (ThreadMXBean) ManagementFactory.getThreadMXBean();
    long before = threads.getCurrentThreadAllocatedBytes();
    ClusterImage updated = image.apply(one);
    long allocated = threads.getCurrentThreadAllocatedBytes() - before;

    assertEquals(20_001, updated.topics().size());
    assertTrue(allocated < 100_000, allocated + " bytes were allocated");
  }

  private static TopicImage topic(String name, int id) {
    return new TopicImage(name, new Uuid(0, id), List.of());
  }

  private static ClusterImage with(ClusterImage image, TopicImage... topics) {
    ClusterMetadataDelta delta = new ClusterMetadataDelta();
    List.of(topics).forEach(delta::putTopic);
    return image.apply(delta);
  }

  private static ClusterImage without(ClusterImage image, String topic) {
    ClusterMetadataDelta delta = new ClusterMetadataDelta();
    delta.removeTopic(topic);
    return image.apply(delta);
  }
}
