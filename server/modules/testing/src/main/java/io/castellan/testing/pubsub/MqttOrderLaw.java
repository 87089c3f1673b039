package io.castellan.testing.pubsub;

import static org.junit.jupiter.api.Assertions.assertEquals;

import io.castellan.testing.pubsub.BlockingMqtt.Packet;
import io.castellan.testing.pubsub.BlockingMqtt.PacketType;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;

/**
 * An older value never follows a newer one of the same client. Each device has one value in flight,
 * and repeats it through the next node if it gets no PUBACK, so a value may come twice in a row.
 */
final class MqttOrderLaw {
  private static final int STEPS = 60;

  private final ClientHistory history;
  private final String reader;

  MqttOrderLaw(ClientHistory history) {
    this.history = history;
    reader = history.name + "-reader";
  }

  void check() {
    history.retry(() -> {
      try (BlockingMqtt client = history.mqtt(true)) {
        client.connect(reader, true);
        client.subscribe(history.name + "/+", 1);
      }
    });
    List<Door> doors = IntStream.range(0, history.nodes()).mapToObj(Door::new).toList();
    history.steps(STEPS, () -> history.pick(doors).step());
    // A node that was away gets its chance to publish what it still has.
    for (int node = 0; node < history.nodes(); node++) {
      int through = node;
      history.retry(() -> mark(through));
    }
    history.retry(() -> read(doors));
    for (Door door : doors) {
      assertEquals(door.seen.stream().sorted().toList(), door.seen, "The values of " + door.topic);
      door.cut();
      history.endSession(door.topic);
    }
    history.endSession(reader);
  }

  private void mark(int node) throws IOException {
    try (BlockingMqtt client = history.mqtt(node, true)) {
      client.connect(history.name + "-marker", false);
      client.publish(history.name + "/marker", "", false);
    }
  }

  /** Notes the first deliveries. A redelivery goes back to the first unacknowledged message. */
  private void read(List<Door> doors) throws IOException {
    String end = Long.toString(history.random.nextLong());
    try (BlockingMqtt client = history.mqtt(true)) {
      client.connect(reader, true);
      client.publish(history.name + "/end", end, false);
      Packet packet;
      do {
        packet = client.await(PacketType.PUBLISH);
        for (Door door : doors) {
          if (door.topic.equals(packet.topic()) && (packet.flags() & BlockingMqtt.DUP) == 0) {
            door.seen.add(Integer.valueOf(packet.payload()));
          }
        }
        client.acknowledge(PacketType.PUBACK, packet.id());
      } while (!packet.payload().equals(end));
    }
  }

  private final class Door {
    /** Also its client id. */
    final String topic;

    final List<Integer> seen = new ArrayList<>();
    private @Nullable BlockingMqtt connection;
    private int node;
    private int value;

    Door(int node) {
      this.node = node;
      topic = history.name + "/door" + node;
    }

    /** The second value is the newer one that a forgotten first must not follow. */
    void step() {
      for (int i = 0; i < 2; i++) {
        value++;
        history.retry(this::publish);
      }
    }

    private void publish() throws IOException {
      try {
        if (connection == null) {
          connection = history.mqtt(node, history.random.nextBoolean());
          connection.connect(topic, true);
        }
        history.note(topic + " publishes " + value);
        connection.publish(topic, Integer.toString(value), false);
      } catch (IOException e) {
        cut();
        node = (node + 1) % history.nodes();
        throw e;
      }
    }

    void cut() {
      if (connection != null) {
        connection.close();
        connection = null;
      }
    }
  }
}
