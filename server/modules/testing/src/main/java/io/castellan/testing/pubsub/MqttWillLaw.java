package io.castellan.testing.pubsub;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.io.IOException;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;

/**
 * Of the connections with one client id, one stays open. The will of each is sent once, unless it
 * ends with a DISCONNECT. A fault may lose a DISCONNECT or repeat a will, but loses no will.
 */
final class MqttWillLaw {
  private static final int STEPS = 10;

  private final ClientHistory history;
  private final MqttDevice watcher;

  /** The accepted connections that have not been seen to end, by the topics of their wills. */
  private final Map<String, BlockingMqtt> open = new TreeMap<>();

  private final Set<String> due = new TreeSet<>();
  private final Set<String> withdrawn = new TreeSet<>();
  private int count;

  MqttWillLaw(ClientHistory history) {
    this.history = history;
    watcher = new MqttDevice(history, "watcher");
  }

  void check() {
    watcher.subscribe(history.name + "/#", 1);
    history.steps(STEPS, this::step);
    // The last will comes after any that was sent wrongly.
    connectAtOnce(1);
    open.values().forEach(BlockingMqtt::close);
    history.settle(() -> {
      List<String> sent = sentWills();
      return due.stream().filter(will -> !sent.contains(will)).toList();
    });
    if (!history.isFaulty()) {
      List<String> sent = sentWills();
      assertEquals(
          List.of(),
          sent.stream().filter(withdrawn::contains).toList(),
          "Wills after a DISCONNECT");
      assertEquals(sent.stream().distinct().toList(), sent, "Wills were repeated");
    }
    history.endSession(history.name);
    history.endSession(watcher.id);
  }

  private void step() {
    connectAtOnce(history.random.nextInt(3) == 0 ? 3 : 1);
    history.settle(() -> {
      open.values().removeIf(BlockingMqtt::isClosed);
      return open.size() > 1 ? List.of("one owner among " + open.keySet()) : List.of();
    });
    assertTrue(history.isFaulty() || open.size() == 1, "No connection has won");
    List<String> sent = sentWills();
    open.forEach((will, client) -> {
      assertTrue(
          history.isFaulty() || !sent.contains(will),
          will + " came while its client was connected");
      history.attempt(() -> end(will, client));
    });
  }

  private void connectAtOnce(int rivals) {
    Map<String, BlockingMqtt> connecting = new TreeMap<>();
    for (int i = 0; i < rivals; i++) {
      String will = history.name + "/" + count++;
      boolean clean = history.random.nextBoolean();
      history.note(will + " connects, clean=" + clean);
      history.attempt(() -> {
        BlockingMqtt client = history.mqtt(history.random.nextBoolean());
        client.sendConnect(history.name, clean, clean ? 0 : BlockingMqtt.DAY_SECONDS, will);
        connecting.put(will, client);
      });
    }
    connecting.forEach((will, client) -> {
      try {
        client.awaitConnAck();
        open.put(will, client);
        due.add(will);
      } catch (IOException e) {
        assertTrue(history.isFaulty() || rivals > 1, will + " was refused: " + e);
        history.note(will + " has lost before its CONNACK: " + e);
        client.close();
      }
    });
  }

  private void end(String will, BlockingMqtt client) throws IOException {
    client.ping();
    switch (history.random.nextInt(3)) {
      case 0 -> {
        history.note(will + " disconnects");
        due.remove(will);
        withdrawn.add(will);
        client.disconnect();
      }
      case 1 -> {
        history.note(will + " closes its socket");
        client.close();
      }
      default -> history.note(will + " is left open");
    }
  }

  private List<String> sentWills() {
    watcher.receive(Integer.MAX_VALUE);
    return watcher.received.stream().map(BlockingMqtt.Packet::topic).toList();
  }
}
