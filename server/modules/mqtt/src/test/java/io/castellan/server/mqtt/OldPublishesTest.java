package io.castellan.server.mqtt;

import static io.castellan.server.mqtt.MqttPeer.message;
import static io.castellan.server.mqtt.MqttPeer.session;
import static java.nio.charset.StandardCharsets.UTF_8;
import static java.util.Objects.requireNonNull;
import static org.junit.jupiter.api.Assertions.assertEquals;

import com.rabbitmq.client.Channel;
import com.rabbitmq.client.ConnectionFactory;
import com.rabbitmq.client.GetResponse;
import io.castellan.server.amqp.MemoryCluster;
import io.castellan.server.amqp.MemoryLog;
import io.castellan.server.amqp.broker.AmqpBroker;
import io.castellan.server.amqp.definition.ShardId;
import io.castellan.server.amqp.frontend.ClientKind;
import io.castellan.server.amqp.frontend.ConnectionInfo;
import io.castellan.server.heap.StateKind;
import io.castellan.testing.Await;
import io.netty.handler.codec.mqtt.MqttMessageBuilders;
import io.netty.handler.codec.mqtt.MqttMessageType;
import io.netty.handler.codec.mqtt.MqttProperties;
import java.io.IOException;
import java.net.Socket;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** What a client has left behind on one node does not follow what it publishes through another. */
@Tag("slow")
class OldPublishesTest {
  private final List<MqttPeer> peers = new ArrayList<>();
  private MemoryCluster cluster;
  private Channel reader;

  @BeforeEach
  void start(@TempDir Path root) throws Exception {
    cluster = new MemoryCluster(root).withFrontEnds((plugin, broker) -> new MqttFrontEnd(broker));
    for (int node = 0; node < 3; node++) {
      cluster.start(
          node,
          Map.of(
              "RABBITMQ_ENABLED_PLUGINS",
              "rabbitmq_mqtt",
              "mqtt.listeners.tcp.default",
              "127.0.0.1:0",
              "mqtt.login_timeout",
              "600000",
              "heartbeat",
              "0"));
    }
    reader = cluster.connect(0).createChannel();
  }

  @AfterEach
  void stop() throws IOException {
    reader.getConnection().abort();
    for (MqttPeer peer : peers) {
      peer.close();
    }
    cluster.close();
  }

  @Test
  void aNodeThatWakesPublishesOnlyForTheClientsThatItStillHas() throws Exception {
    reader.queueDeclare("doors", false, false, false, null);
    reader.queueBind("doors", "amq.topic", "#");
    MqttPeer moved = connect(2, session("moved", 100));
    MqttPeer cut =
        connect(
            2,
            session("cut", 100)
                .willFlag(true)
                .willTopic("will")
                .willMessage("will".getBytes(UTF_8)));
    MqttPeer patient = connect(2, session("patient", 100));
    List<Socket> sockets = new ArrayList<>();
    ConnectionFactory factory = cluster.factory(2);
    factory.setRequestedHeartbeat(0);
    factory.setSocketConfigurator(sockets::add);
    Channel application = factory.newConnection().createChannel();

    cluster.pause(2);
    cluster.skip(11_000);
    MqttPeer stale = open(2);
    stale.send(session("moved", 100).build());
    stale.send(message("door", "stale login", 1).build());
    stale.close();
    MqttPeer current = connect(0, session("moved", 100));
    connect(0, session("cut", 100));
    assertEquals(List.of("will"), drain());
    current.publish("door", "closed", false);

    long before = receivedBytes("moved");
    moved.send(message("door", "open", 0).build());
    Await.strictly("the old packet is read", () -> receivedBytes("moved") > before);
    patient.send(message("door", "patient", 1).build());
    cut.close();
    application.basicPublish("amq.topic", "door", null, "amqp".getBytes(UTF_8));
    sockets.get(0).close();
    Await.strictly("two clients are left", () -> connections(2).size() == 2);
    cluster.resume(2);

    assertEquals(0, patient.reason(MqttMessageType.PUBACK));
    patient.disconnect();
    assertEquals(0x8e, moved.reason(MqttMessageType.DISCONNECT));
    awaitIdle(2);
    current.publish("door", "still closed", false);
    assertEquals(List.of("closed", "patient", "still closed"), drain());
  }

  @Test
  void aNewLeaderGetsNoPublishWhoseClientHasLeftWithoutItsAcknowledgement() throws Exception {
    try (var declarer = cluster.connect(2)) {
      declarer.createChannel().queueDeclare("doors", true, false, false, null);
    }
    reader.queueBind("doors", "amq.topic", "#");
    ShardId shard = requireNonNull(broker(0).definitions().queue("/", "doors")).shard();
    MemoryLog log = cluster.log(shard.topic(), shard.partition());
    int leader = log.placement().leader();
    int node = leader == 1 ? 2 : 1;
    MqttPeer door = connect(node, session("door", 100));
    MqttPeer sensor = connect(node, session("sensor", 0));
    door.publish("door", "closed", false);
    log.hold();
    door.send(message("door", "open", 1).build());
    awaitRecord(log, "open");
    sensor.send(message("sensor", "sent and forgotten", 0).build());
    sensor.close();
    door.close();
    Await.strictly("the clients have left", () -> connections(node).isEmpty());

    reader.getConnection().abort();
    cluster.stop(leader);
    log.release();
    awaitIdle(node);
    reader = cluster.connect(node).createChannel();
    assertEquals(List.of("closed", "sent and forgotten"), drain());
  }

  @Test
  void aSubscriberThatReturnsWhileItsQueueStallsKeepsTheOrder() throws Exception {
    MqttProperties properties = MqttPeer.property(MqttProperties.SESSION_EXPIRY_INTERVAL, 100);
    properties.add(new MqttProperties.IntegerProperty(MqttProperties.RECEIVE_MAXIMUM, 2));
    var login = session("display", 100).properties(properties);
    MqttPeer first = connect(1, login).subscribe("door", 1);
    MqttPeer door = connect(1, session("door", 0));
    List<String> sent = new ArrayList<>();
    for (int i = 0; i < 8; i++) {
      door.publish("door", Integer.toString(i), false);
      sent.add("door=" + i);
    }
    var held = List.of(first.delivery(), first.delivery());
    ShardId shard =
        requireNonNull(broker(1).definitions().queue("/", "mqtt-subscription-displayqos1")).shard();

    MemoryLog log = cluster.log(shard.topic(), shard.partition());
    log.hold();
    for (var delivery : held) {
      first.ack(MqttMessageType.PUBACK, delivery.variableHeader().packetId());
    }
    door.send(message("door", "after the acks", 1).build());
    awaitRecord(log, "after the acks");
    first.disconnect();
    MqttPeer second = connect(1, login);
    door.send(message("door", "after the return", 1).build());
    awaitRecord(log, "after the return");
    log.release();

    for (String next : sent.subList(2, 8)) {
      assertEquals(next, second.receive());
    }
  }

  private static void awaitRecord(MemoryLog log, String text) {
    Await.strictly(
        "the log has the publish",
        () ->
            log.records().stream()
                .flatMap(entry -> Stream.ofNullable(entry.value()))
                .anyMatch(value -> new String(value, UTF_8).contains(text)));
  }

  private AmqpBroker broker(int node) {
    return cluster.server(node).broker();
  }

  private MqttPeer open(int node) throws IOException {
    MqttPeer peer = new MqttPeer(cluster.server(node).addresses(ClientKind.MQTT).get(0));
    peers.add(peer);
    return peer;
  }

  private MqttPeer connect(int node, MqttMessageBuilders.ConnectBuilder connect)
      throws IOException {
    MqttPeer peer = open(node);
    peer.connect(connect);
    return peer;
  }

  private List<ConnectionInfo> connections(int node) {
    return cluster.server(node).connections().describe().join();
  }

  private long receivedBytes(String clientId) {
    return connections(2).stream()
        .filter(each -> each.clientProperties().toString().contains(clientId))
        .mapToLong(ConnectionInfo::receivedBytes)
        .sum();
  }

  /** A connection's heap is counted until its publishes and its will are settled. */
  private void awaitIdle(int node) {
    Await.strictly(
        "all connections have ended", () -> broker(node).budget().used(StateKind.SESSIONS) == 0);
  }

  private List<String> drain() throws IOException {
    List<String> bodies = new ArrayList<>();
    for (GetResponse next; (next = reader.basicGet("doors", true)) != null; ) {
      bodies.add(new String(next.getBody(), UTF_8));
    }
    return bodies;
  }
}
