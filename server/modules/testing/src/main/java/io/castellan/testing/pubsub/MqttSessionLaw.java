package io.castellan.testing.pubsub;

import static org.junit.jupiter.api.Assertions.assertEquals;

import io.castellan.testing.pubsub.BlockingMqtt.Packet;
import io.castellan.testing.pubsub.BlockingMqtt.PacketType;
import java.io.IOException;
import java.util.List;
import java.util.Set;
import java.util.TreeSet;
import java.util.stream.IntStream;

/**
 * A session is present until a clean start or its expiry, and it has its subscriptions if and only
 * if it is present. Each connection adds a subscription, and tries those of the earlier ones.
 */
final class MqttSessionLaw {
  private static final int STEPS = 10;
  private static final List<Integer> EXPIRIES =
      List.of(0, 1, BlockingMqtt.DAY_SECONDS, BlockingMqtt.DAY_SECONDS);

  private final ClientHistory history;
  private final Set<String> subscribed = new TreeSet<>();
  private final Set<String> ended = new TreeSet<>();
  private int expirySeconds;
  private int count;

  /** A CONNECT without a response may take effect at any later time, so its id is given up. */
  private int generation;

  MqttSessionLaw(ClientHistory history) {
    this.history = history;
  }

  void check() {
    history.steps(STEPS, () -> history.attempt(this::step));
    IntStream.rangeClosed(0, generation).forEach(i -> history.endSession(history.name + "-" + i));
  }

  private void step() throws IOException {
    if (expirySeconds == 1 && history.random.nextBoolean()) {
      history.pause(history.random.nextInt(900, 1300)); // The next CONNECT races with the expiry.
    }
    BlockingMqtt client = history.mqtt(true);
    connect(client);
    String newest = history.name + "/" + count++;
    client.subscribe(newest, 1);
    assertEquals(subscribed, probe(client, newest), "The session's subscriptions");
    subscribed.add(newest);
    switch (history.random.nextInt(3)) {
      case 0 -> client.disconnect();
      case 1 -> client.close();
      default -> history.note("left open");
    }
  }

  private void connect(BlockingMqtt client) throws IOException {
    boolean clean = history.random.nextInt(5) == 0;
    int earlierExpiry = expirySeconds;
    expirySeconds = history.pick(EXPIRIES);
    boolean present;
    try {
      client.sendConnect(history.name + "-" + generation, clean, expirySeconds, "");
      present = client.awaitConnAck();
    } catch (IOException e) {
      client.close();
      generation++;
      expirySeconds = 0;
      throw e;
    }
    history.note("clean=" + clean + " expiry=" + expirySeconds + " present=" + present);
    if (clean || earlierExpiry != 1) {
      assertEquals(!clean && earlierExpiry > 0, present, "Session present");
    }
    if (!present) {
      ended.addAll(subscribed);
      subscribed.clear();
    }
  }

  /** Publishes to all earlier topics, and returns those that arrive before the newest. */
  private Set<String> probe(BlockingMqtt client, String newest) throws IOException {
    for (Set<String> topics : List.of(ended, subscribed, Set.of(newest))) {
      for (String topic : topics) {
        client.publish(topic, newest, false);
      }
    }
    Set<String> arrived = new TreeSet<>();
    while (true) {
      Packet packet = client.await(PacketType.PUBLISH);
      client.acknowledge(PacketType.PUBACK, packet.id());
      if (packet.topic().equals(newest)) {
        return arrived;
      } else if (packet.payload().equals(newest)) {
        arrived.add(packet.topic());
      }
    }
  }
}
