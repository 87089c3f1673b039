package io.castellan.testing.pubsub;

import static org.junit.jupiter.api.Assertions.assertEquals;

import io.castellan.testing.pubsub.BlockingMqtt.Packet;
import io.castellan.testing.pubsub.BlockingMqtt.PacketType;
import java.io.IOException;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.stream.IntStream;
import java.util.stream.Stream;

/**
 * A new subscriber on any node gets the last acknowledged value of each retained topic. What the
 * publisher sent on an earlier connection does not overwrite it.
 */
final class MqttRetainedLaw {
  private static final int STEPS = 8;

  private final ClientHistory history;
  private final List<String> topics;
  private final Map<String, String> values = new TreeMap<>();
  private int count;

  MqttRetainedLaw(ClientHistory history) {
    this.history = history;
    topics = Stream.of("/a", "/a/b", "/a.b").map(history.name::concat).toList();
  }

  void check() {
    history.steps(
        STEPS,
        () -> {
          String topic = history.pick(topics);
          if (history.random.nextBoolean()) {
            history.attempt(() -> abandon(topic));
          }
          set(topic, history.random.nextInt(4) == 0 ? "" : "value" + count++);
          history.retry(() -> compare(history.random.nextInt(history.nodes())));
        });
    IntStream.range(0, history.nodes()).forEach(node -> history.retry(() -> compare(node)));
    topics.forEach(topic -> set(topic, ""));
  }

  private void abandon(String topic) throws IOException {
    try (BlockingMqtt client = history.mqtt(false)) {
      client.connect(history.name, false);
      for (int id = 1; id <= 3; id++) {
        client.sendPublish(
            id, BlockingMqtt.QOS_1 | BlockingMqtt.RETAIN, topic, "abandoned" + count++);
      }
    }
  }

  private void set(String topic, String value) {
    history.note("retain " + topic + "=" + value);
    history.retry(() -> {
      try (BlockingMqtt client = history.mqtt(history.random.nextBoolean())) {
        client.connect(history.name, false);
        client.publish(topic, value, true);
      }
    });
    values.compute(topic, (key, old) -> value.isEmpty() ? null : value);
  }

  private void compare(int node) throws IOException {
    String marker = history.name + "/marker" + count++;
    Map<String, String> served = new TreeMap<>();
    try (BlockingMqtt client = history.mqtt(node, history.random.nextBoolean())) {
      client.connect(history.name + "-reader", false);
      client.subscribe(history.name + "/#", history.random.nextInt(2));
      client.publish(marker, "", false);
      Packet packet = client.await(PacketType.PUBLISH);
      for (; !packet.topic().equals(marker); packet = client.await(PacketType.PUBLISH)) {
        if ((packet.flags() & BlockingMqtt.RETAIN) != 0) {
          served.put(packet.topic(), packet.payload());
        }
      }
    }
    assertEquals(values, served, "Retained messages on node " + (node + 1));
  }
}
