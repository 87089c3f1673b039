package io.castellan.testing.pubsub;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.castellan.testing.pubsub.BlockingMqtt.Packet;
import io.castellan.testing.pubsub.BlockingMqtt.PacketType;
import java.io.IOException;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/** The client's half of a persistent session (MQTT 5, sections 4.3 and 4.4), on any node. */
final class MqttDevice {
  /** Few ids, so that each is used again soon, as some clients do. */
  private static final int PACKET_IDS = 6;

  final String id;

  /** What the application was given, with any duplicates. */
  final List<Packet> received = new ArrayList<>();

  private final ClientHistory history;
  private final boolean v5;
  private final Map<Integer, Packet> unacknowledged = new LinkedHashMap<>();
  private final Set<Integer> awaitingPubComp = new LinkedHashSet<>();
  private final Map<Integer, String> awaitingPubRel = new HashMap<>();
  private final List<BlockingMqtt> replaced = new ArrayList<>();
  private @Nullable BlockingMqtt connection;
  private boolean hasSession;

  MqttDevice(ClientHistory history, String role) {
    this.history = history;
    id = history.name + "-" + role;
    v5 = history.random.nextBoolean();
  }

  MqttDevice subscribe(String filter, int qos) {
    history.retry(() -> {
      cut();
      connected().subscribe(filter, qos);
    });
    return this;
  }

  /**
   * Returns false if no packet id is free. Otherwise the message is sent until it is acknowledged.
   */
  boolean publish(String topic, int qos, String payload) {
    for (int packetId = 1; packetId <= PACKET_IDS; packetId++) {
      if (!unacknowledged.containsKey(packetId) && !awaitingPubComp.contains(packetId)) {
        Packet packet = new Packet(PacketType.PUBLISH, qos << 1, packetId, topic, payload);
        history.note(id + " sends " + packet);
        attempt(() -> connected().sendPublish(packet.id(), packet.flags(), topic, payload));
        unacknowledged.put(packetId, packet);
        return true;
      }
    }
    return false;
  }

  /** Handles up to this many of the packets that have arrived. */
  void receive(int limit) {
    attempt(() -> {
      BlockingMqtt client = connected();
      Packet packet;
      for (int i = 0; i < limit && (packet = client.poll()) != null; i++) {
        PacketType response = handle(packet);
        if (response != null) {
          client.acknowledge(response, packet.id());
        }
      }
    });
  }

  /** Handles a packet, but the connection breaks before the response has left. */
  void loseResponse() {
    attempt(() -> {
      Packet packet = connected().poll();
      if (packet != null) {
        history.note(id + " loses its " + handle(packet));
      }
    });
    cut();
  }

  void cut() {
    if (connection != null) {
      history.note(id + " closes its socket");
      connection.close();
      connection = null;
    }
  }

  /** Connects again, and leaves it to the server to close the old connection. */
  void takeOver() {
    if (connection != null) {
      replaced.add(connection);
      connection = null;
    }
    attempt(this::connected);
  }

  /** Handles what has arrived, and returns what the server still owes. */
  List<String> catchUp() {
    receive(Integer.MAX_VALUE);
    replaced.removeIf(BlockingMqtt::isClosed);
    List<String> due = new ArrayList<>();
    unacknowledged.values().forEach(packet -> due.add(id + ": the response to " + packet));
    awaitingPubComp.forEach(packetId -> due.add(id + ": PUBCOMP " + packetId));
    awaitingPubRel.keySet().forEach(packetId -> due.add(id + ": PUBREL " + packetId));
    replaced.forEach(old -> due.add(id + ": the end of a connection that was taken over"));
    return due;
  }

  private @Nullable PacketType handle(Packet packet) {
    history.note(id + " gets " + packet);
    switch (packet.type()) {
      case PUBLISH -> {
        String message = packet.topic() + " " + packet.payload();
        String earlier = packet.qos() == 2 ? awaitingPubRel.put(packet.id(), message) : null;
        if (earlier == null) {
          received.add(packet);
        } else {
          assertEquals(earlier, message, id + " got two messages with one packet id");
        }
        return packet.qos() == 2 ? PacketType.PUBREC : PacketType.PUBACK;
      }
      case PUBREL -> {
        awaitingPubRel.remove(packet.id());
        return PacketType.PUBCOMP;
      }
      case PUBACK, PUBREC -> {
        assertTrue(unacknowledged.remove(packet.id()) != null, "Unexpected " + packet);
        if (packet.type() == PacketType.PUBREC) {
          awaitingPubComp.add(packet.id());
          return PacketType.PUBREL;
        }
      }
      case PUBCOMP -> assertTrue(awaitingPubComp.remove(packet.id()), "Unexpected " + packet);
      default -> throw new AssertionError("Unexpected " + packet);
    }
    return null;
  }

  private BlockingMqtt connected() throws IOException {
    if (connection != null) {
      return connection;
    }
    history.note(id + " connects");
    BlockingMqtt client = history.mqtt(v5);
    connection = client;
    assertTrue(client.connect(id, true) || !hasSession, id + " has lost its session");
    hasSession = true;
    for (int packetId : awaitingPubComp) {
      client.acknowledge(PacketType.PUBREL, packetId);
    }
    for (Packet packet : unacknowledged.values()) {
      client.sendPublish(
          packet.id(), packet.flags() | BlockingMqtt.DUP, packet.topic(), packet.payload());
    }
    return client;
  }

  private void attempt(ClientHistory.Action action) {
    if (!history.attempt(action)) {
      cut();
    }
  }
}
