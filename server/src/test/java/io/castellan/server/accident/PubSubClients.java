package io.castellan.server.accident;

import io.castellan.testing.pubsub.BlockingMqtt;
import io.castellan.testing.pubsub.BlockingMqtt.Packet;
import io.castellan.testing.pubsub.BlockingMqtt.PacketType;
import io.castellan.testing.pubsub.BlockingStomp;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.util.Map;
import java.util.UUID;

/**
 * The MQTT and STOMP clients of {@link QueueWorkload} that write through one node: a persistent
 * session, retained messages, and a durable subscription. Values are read without being
 * acknowledged, so they stay. Each protocol is used by one thread at a time.
 */
final class PubSubClients {
  static final String RETAINED = "retained";

  /** More than a trial writes. */
  static final int PREFETCH = 10_000;

  final InetSocketAddress mqtt;
  final InetSocketAddress stomp;
  private final String session;
  private final String subscription;
  private boolean subscribed;

  PubSubClients(Site site, Machine node) {
    mqtt =
        new InetSocketAddress(
            InetAddress.getLoopbackAddress(), site.network.route(null, node, "mqtt"));
    stomp =
        new InetSocketAddress(
            InetAddress.getLoopbackAddress(), site.network.route(null, node, "stomp"));
    session = "mqtt" + node.id;
    subscription = "stomp" + node.id;
  }

  void writeMqtt(Ledger ledger) throws IOException {
    try (BlockingMqtt client = new BlockingMqtt(mqtt, true, Workload.TIMEOUT_MS)) {
      resume(client);
      String queued = ledger.next();
      client.publish(session, queued, false);
      ledger.acknowledge(queued, session);
      String retained = ledger.next();
      client.publish(RETAINED + "/" + retained, retained, true);
      ledger.acknowledge(retained, RETAINED);
    }
  }

  void writeStomp(Ledger ledger) throws IOException {
    try (BlockingStomp client = new BlockingStomp(stomp, Workload.TIMEOUT_MS)) {
      String value = ledger.next();
      subscribeAndSend(client, value);
      ledger.acknowledge(value, subscription);
      client.disconnect();
    }
  }

  /** Adds what this node's clients have queued, as the node of other clients serves it. */
  void readQueued(PubSubClients through, Map<String, String> served) throws IOException {
    String marker = UUID.randomUUID().toString();
    try (BlockingMqtt client = new BlockingMqtt(through.mqtt, true, Workload.TIMEOUT_MS)) {
      resume(client);
      browse(client, session, served);
    }
    try (BlockingStomp client = new BlockingStomp(through.stomp, Workload.TIMEOUT_MS)) {
      subscribeAndSend(client, marker);
      BlockingStomp.Frame message = client.await("MESSAGE");
      for (; !message.body().equals(marker); message = client.await("MESSAGE")) {
        served.merge(message.body(), subscription, String::concat);
      }
      client.send("ACK", "", "id:" + message.header("ack"));
      client.disconnect();
    }
  }

  /** Adds all retained messages, as this node serves them. */
  void readRetained(Map<String, String> served) throws IOException {
    try (BlockingMqtt client = new BlockingMqtt(mqtt, false, Workload.TIMEOUT_MS)) {
      client.connect(session + "-reader", false);
      client.subscribe(RETAINED + "/#", 1);
      browse(client, RETAINED, served);
    }
  }

  /** Like a device, it relies on its subscription if the session is present. */
  private void resume(BlockingMqtt client) throws IOException {
    boolean known = subscribed;
    subscribed = false; // A CONNECT without a response may have started a new session.
    if (!client.connect(session, true) || !known) {
      client.subscribe(session, 1);
    }
    subscribed = true;
  }

  private static void browse(BlockingMqtt client, String topic, Map<String, String> served)
      throws IOException {
    String marker = UUID.randomUUID().toString();
    client.publish(topic, marker, false);
    Packet packet = client.await(PacketType.PUBLISH);
    for (; !packet.payload().equals(marker); packet = client.await(PacketType.PUBLISH)) {
      served.merge(packet.payload(), topic, String::concat);
    }
    client.acknowledge(PacketType.PUBACK, packet.id());
  }

  private void subscribeAndSend(BlockingStomp client, String body) throws IOException {
    client.subscribe(subscription, subscription, "client-individual", PREFETCH);
    client.call("SEND", body, "destination:/topic/" + subscription, "persistent:true");
  }
}
