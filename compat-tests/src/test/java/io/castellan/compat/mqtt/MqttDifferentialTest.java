package io.castellan.compat.mqtt;

import static java.util.Objects.requireNonNull;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.castellan.compat.amqp.Product;
import io.castellan.compat.amqp.Vhost;
import io.castellan.testing.CompatibilityMatrix;
import io.castellan.testing.Seeds;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.stream.IntStream;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

/**
 * Gives Mosquitto and Castellan the same {@link RandomSessions}. After each step, every client must
 * have had the same replies and messages, in the same order for each topic and QoS.
 */
class MqttDifferentialTest {
  private static final int STEPS = 120;

  private record Pair(PacketClient reference, PacketClient subject) {}

  private final Map<String, Pair> online = new TreeMap<>();
  private final List<String> transcript = new ArrayList<>();
  private int deliveries;

  static IntStream seeds() {
    return IntStream.range(0, Seeds.count(CompatibilityMatrix.isFull() ? 20 : 1));
  }

  @ParameterizedTest(name = "seed {0}")
  @MethodSource("seeds")
  void bothBrokersDeliverTheSame(int seed, @TempDir Path directory) throws IOException {
    try (MqttTarget reference = MqttTarget.mosquitto(directory);
        Vhost vhost = Vhost.create(Product.CASTELLAN.shared());
        MqttTarget subject = MqttTarget.of(vhost)) {
      // It is first in order and gets every message, so that a will is routed before the others
      // look.
      step(reference, subject, "_ connect level=5");
      step(reference, subject, "_ subscribe #,qos=2,retain-as-published $d/#,qos=2");
      RandomSessions sessions = new RandomSessions(seed);
      for (int i = 0; i < STEPS; i++) {
        step(reference, subject, sessions.next());
      }
      assertTrue(deliveries > STEPS / 4, "Only " + deliveries + " deliveries");
    } catch (IOException | AssertionError e) {
      throw new AssertionError(
          e.getMessage() + "\nwith Mosquitto's results:\n" + String.join("\n", transcript), e);
    }
  }

  private void step(MqttTarget reference, MqttTarget subject, String step) throws IOException {
    transcript.add(step);
    String[] parts = step.split(" ", 2);
    String name = parts[0];
    String line = parts[1];
    if (line.startsWith("connect")) {
      int level = PacketText.of(line).number("level");
      online.put(name, new Pair(reference.open(level), subject.open(level)));
      line = subject.withLogin(line + " client=" + name);
    }
    Pair pair = requireNonNull(online.get(name));
    assertEquals(perform(pair.reference, line), perform(pair.subject, line));
    online.values().removeIf(client -> !client.reference.isOpen());
    for (Map.Entry<String, Pair> client : online.entrySet()) {
      compareMessages(client.getKey(), client.getValue());
    }
  }

  private static String perform(PacketClient client, String line) throws IOException {
    if (line.equals("drops")) {
      client.drop();
      return "closed";
    }
    PacketText reply = client.call(line);
    return reply.type() + reply.codes() + (reply.has("present") ? " present" : "");
  }

  private void compareMessages(String name, Pair pair) throws IOException {
    List<String> expected = byTopicAndQos(pair.reference.drain());
    expected.forEach(message -> transcript.add("  " + name + " gets " + message));
    List<PacketText> actual = new ArrayList<>();
    while (actual.size() < expected.size()) {
      actual.add(pair.subject.take());
    }
    actual.addAll(pair.subject.drain());
    assertEquals(expected, byTopicAndQos(actual), name);
    deliveries += expected.size();
  }

  private static List<String> byTopicAndQos(List<PacketText> messages) {
    return messages.stream()
        .sorted(
            Comparator.comparing(message -> message.words().get(1) + " " + message.number("qos")))
        .map(message -> message.without("id").toString())
        .toList();
  }
}
