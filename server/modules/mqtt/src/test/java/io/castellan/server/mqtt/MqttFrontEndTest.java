package io.castellan.server.mqtt;

import static io.castellan.server.mqtt.MqttPeer.message;
import static io.castellan.server.mqtt.MqttPeer.property;
import static io.castellan.server.mqtt.MqttPeer.session;
import static io.netty.handler.codec.mqtt.MqttMessageType.DISCONNECT;
import static io.netty.handler.codec.mqtt.MqttMessageType.PUBACK;
import static io.netty.handler.codec.mqtt.MqttMessageType.PUBCOMP;
import static io.netty.handler.codec.mqtt.MqttMessageType.PUBREC;
import static io.netty.handler.codec.mqtt.MqttMessageType.PUBREL;
import static java.nio.charset.StandardCharsets.UTF_8;
import static java.util.Objects.requireNonNull;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertNotEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.castellan.amqp.protocol.FieldTable;
import io.castellan.amqp.protocol.FieldValue;
import io.castellan.server.amqp.MemoryCluster;
import io.castellan.server.amqp.MemoryLog;
import io.castellan.server.amqp.definition.Change;
import io.castellan.server.amqp.definition.Definition;
import io.castellan.server.amqp.definition.Definitions;
import io.castellan.server.amqp.definition.Passwords;
import io.castellan.server.amqp.definition.ShardId;
import io.castellan.server.amqp.frontend.ClientKind;
import io.castellan.server.amqp.frontend.ConnectionCounts;
import io.castellan.server.amqp.frontend.Connections;
import io.castellan.server.logging.LoggerCapture;
import io.castellan.testing.Await;
import io.netty.buffer.ByteBufUtil;
import io.netty.handler.codec.mqtt.MqttConnAckMessage;
import io.netty.handler.codec.mqtt.MqttConnAckVariableHeader;
import io.netty.handler.codec.mqtt.MqttConnectReturnCode;
import io.netty.handler.codec.mqtt.MqttMessage;
import io.netty.handler.codec.mqtt.MqttMessageBuilders;
import io.netty.handler.codec.mqtt.MqttMessageType;
import io.netty.handler.codec.mqtt.MqttProperties;
import io.netty.handler.codec.mqtt.MqttPublishMessage;
import io.netty.handler.codec.mqtt.MqttQoS;
import io.netty.handler.codec.mqtt.MqttVersion;
import java.io.ByteArrayOutputStream;
import java.io.EOFException;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HexFormat;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.function.Supplier;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/**
 * What needs two nodes, their clock, or single packets. Parity with the originals is tested apart.
 */
class MqttFrontEndTest {
  @TempDir Path directory;
  private MemoryCluster cluster;
  private final LoggerCapture bugs = new LoggerCapture("io.castellan.server");
  private final List<MqttPeer> peers = new ArrayList<>();

  @BeforeEach
  void start() throws Exception {
    cluster =
        new MemoryCluster(directory).withFrontEnds((plugin, broker) -> new MqttFrontEnd(broker));
    startNode(0);
  }

  private void startNode(int node) throws Exception {
    cluster.start(
        node,
        Map.of(
            "RABBITMQ_ENABLED_PLUGINS",
            "rabbitmq_mqtt",
            "mqtt.listeners.tcp.default",
            "127.0.0.1:0",
            "mqtt.login_timeout",
            "60000"));
  }

  @AfterEach
  void stop() throws IOException {
    for (MqttPeer peer : peers) {
      peer.close();
    }
    cluster.close();
    bugs.close();
    assertEquals(
        List.of(),
        bugs.lines().stream()
            .filter(line -> line.contains("unexpectedly") || line.contains("unexpected error"))
            .toList());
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

  private MqttPeer guest() throws IOException {
    return connect(0, session("", 0));
  }

  private Definitions definitions() {
    return cluster.server(0).broker().definitions();
  }

  private void change(Change change) {
    cluster.server(0).broker().catalog().submit(change).join();
  }

  private static MqttMessageBuilders.ConnectBuilder withWill(String clientId, int delaySeconds) {
    return session(clientId, 1000)
        .willFlag(true)
        .willTopic("will/" + clientId)
        .willMessage("gone".getBytes(UTF_8))
        .willProperties(property(MqttProperties.WILL_DELAY_INTERVAL, delaySeconds));
  }

  @Test
  void theStatisticsSampleWhatAConnectionShows() throws Exception {
    open(0);
    guest().subscribe("a", 0).subscribe("b", 1);
    Connections connections = cluster.server(0).connections();
    ConnectionCounts shown = ConnectionCounts.of(connections.describe().join().get(0));
    assertEquals(2, shown.consumers());
    assertEquals(List.of(shown), connections.sample().join());
  }

  @Test
  void eachStepOfQos2SurvivesATakeoverOnAnotherNode() throws Exception {
    startNode(1);
    MqttPeer reader = connect(0, session("reader", 100)).subscribe("t", 2);
    for (int node = 0; node < 2; node++) {
      MqttPeer writer = connect(node, session("writer", 100));
      writer.send(message("t", "once", 2).build());
      assertEquals(0, writer.reason(PUBREC));
    }
    int id = reader.delivery().variableHeader().packetId();
    MqttPeer second = connect(1, session("reader", 100));
    assertEquals(0x8e, reader.reason(DISCONNECT));
    MqttPublishMessage again = second.delivery();
    assertEquals(id, again.variableHeader().packetId());
    assertTrue(again.fixedHeader().isDup());
    second.ack(PUBREC, id);
    second.expect(PUBREL);
    MqttPeer third = connect(0, session("reader", 100));
    third.expect(PUBREL);
    third.ack(PUBCOMP, id);
    MqttPeer writer = connect(0, session("writer", 100));
    writer.ack(PUBREL, 1);
    writer.expect(PUBCOMP);
    writer.publish("t", "next", false);
    assertEquals("t=next", third.receive());
    third.disconnect();
    assertEquals(Map.of(), definitions().table("/", "mqtt-qos2"));
  }

  @Test
  void aRetainedMessageOrAWillMayLookLikeAFragmentOfTheLog() throws Exception {
    List<String> pieces = List.of("04f7a6c3e9", "04f7a6c3", "04f7a6", "04", "c3", "e9", "00");
    for (int seed = 0; seed < 10; seed++) {
      StringBuilder hex = new StringBuilder(pieces.get(0));
      new Random(seed).ints(50, 0, pieces.size()).forEach(i -> hex.append(pieces.get(i)));
      MqttPeer watcher = guest().subscribe("will/" + seed, 0);
      connect(0, withWill("" + seed, 0).willMessage(HexFormat.of().parseHex(hex)).willRetain(true))
          .close();
      assertEquals(hex.toString(), ByteBufUtil.hexDump(watcher.delivery().content()));
      MqttPeer late = guest().subscribe("will/" + seed, 0);
      assertEquals(hex.toString(), ByteBufUtil.hexDump(late.delivery().content()));
    }
  }

  @Test
  void aDelayedWillIsCancelledByAReconnectAndSentByACleanStartOrInTime() throws Exception {
    MqttPeer watcher = guest().subscribe("will/+", 0);
    connect(0, withWill("back", 100)).close();
    connect(0, session("back", 1000));
    connect(0, withWill("late", 100)).close();
    connect(0, withWill("polite", 0)).disconnect();
    connect(0, withWill("clean", 100)).close();
    connect(0, session("clean", 0).cleanSession(true));
    assertEquals("will/clean=gone", watcher.receive());
    cluster.skip(101_000);
    assertEquals("will/late=gone", watcher.receive());
    guest().publish("will/end", "", false);
    assertEquals("will/end=", watcher.receive());
  }

  @Test
  void aSessionLastsForItsLatestIntervalAndLeavesNothing() throws Exception {
    connect(0, session("d", 100)).subscribe("t", 1).disconnect();
    connect(0, session("d", 1000)).disconnect();
    assertEquals(
        FieldValue.of(1_000_000),
        requireNonNull(definitions().queue("/", "mqtt-subscription-dqos1"))
            .arguments()
            .get("x-expires"));
    cluster.skip(500_000);
    MqttPeer device = open(0);
    assertTrue(device.connect(session("d", 100)));
    device.send(
        message("r", "old", 1)
            .retained(true)
            .properties(property(MqttProperties.PUBLICATION_EXPIRY_INTERVAL, 100))
            .build());
    device.expect(PUBACK);
    device.disconnect();
    assertEquals(2, definitions().all(Definition.ClientState.class).count());
    cluster.skip(101_000);
    Await.until(
        "the session and the retained message have expired",
        () ->
            definitions().all(Definition.ClientState.class).count() + definitions().queueCount("/")
                == 0);
  }

  @Test
  void aQueueWhoseTimerIsAheadOfItsSessionStays() throws Exception {
    connect(0, session("near", 1000)).subscribe("t", 1).disconnect();
    guest().publish("t", "kept", false);
    var queue = requireNonNull(definitions().queue("/", "mqtt-subscription-nearqos1"));
    change(
        new Change.SetArguments(queue.id(), queue.arguments().with("x-expires", FieldValue.of(1))));
    try (var amqp = cluster.connect(0)) {
      amqp.createChannel().queueDeclare("later", true, false, false, Map.of("x-expires", 500));
    }
    Await.until("a later expiry", () -> definitions().queue("/", "later") == null);
    MqttPeer device = open(0);
    assertTrue(device.connect(session("near", 1000)));
    assertEquals("t=kept", device.receive());
  }

  @Test
  void aSessionWhoseQueueWasDeletedIsNotPresent() throws Exception {
    connect(0, session("d", 100)).subscribe("a", 0).subscribe("b", 1).disconnect();
    change(new Change.Delete(Definition.Queue.key("/", "mqtt-subscription-dqos1")));
    assertFalse(open(0).connect(session("d", 100)));
    assertEquals(0, definitions().queueCount("/"));
  }

  @Test
  void aQueueWithoutSubscriptionsIsNoSession() throws Exception {
    try (var amqp = cluster.connect(0)) {
      amqp.createChannel().queueDeclare("mqtt-subscription-dqos1", true, false, false, null);
    }
    assertFalse(open(0).connect(session("d", 100)));
  }

  @Test
  void aLoginThatOutlastsItsClientLeavesNoSessionAndSendsNoWill() throws Exception {
    MqttPeer watcher = guest().subscribe("will/+", 0);
    MemoryLog log = cluster.log("__amqp_definitions", 0);
    log.hold();
    MqttPeer gone = open(0);
    gone.send(withWill("d", 0).build());
    gone.endOutput();
    gone.awaitClose();
    log.release();
    assertFalse(open(0).connect(session("d", 100)));
    guest().publish("will/end", "", false);
    assertEquals("will/end=", watcher.receive());
  }

  @Test
  @Tag("slow")
  void aPacketIdInUseDoesNotHoldUpAMessage() throws Exception {
    MqttPeer reader = guest().subscribe("t", 1);
    MqttPeer writer = guest();
    writer.publish("t", "held", false);
    int held = reader.delivery().variableHeader().packetId();
    byte[] filler = writer.encode(message("t", "", 0).build());
    writer.send(new String(filler, UTF_8).repeat(65_534).getBytes(UTF_8));
    writer.publish("t", "next", false);
    for (int i = 0; i < 65_534; i++) {
      reader.delivery().release();
    }
    assertNotEquals(held, reader.delivery().variableHeader().packetId());
  }

  @Test
  void topicPermissionsHoldForRetainedMessagesAndWills() throws Exception {
    guest().publish("a/secret", "1", true);
    guest().publish("b", "2", true);
    connect(0, withWill("d", 0).willRetain(true));
    change(
        new Change.Put(new Definition.TopicPermission("/", "guest", "amq.topic", "^z", "^(?!a)")));
    connect(0, session("d", 0)).publish("z", "3", true);
    MqttPeer reader = guest().subscribe("#", 1);
    assertEquals(List.of("b=2", "z=3"), List.of(reader.receive(), reader.receive()));
  }

  @Test
  void aUserCannotReadThroughTheSessionOfAnother() throws Exception {
    MqttPeer owner = connect(0, session("d", 100)).subscribe("secret", 1);
    String hashing = "rabbit_password_hashing_sha256";
    change(
        new Change.Put(new Definition.User("u", Passwords.hash(hashing, "p"), hashing, List.of())));
    change(new Change.Put(new Definition.Permission("/", "u", ".*", ".*", ".*")));
    change(new Change.Put(new Definition.TopicPermission("/", "u", "amq.topic", "^u", "^u")));
    MqttPeer other = open(0);
    other.send(session("d", 100).username("u").password("p".getBytes(UTF_8)).build());
    assertEquals(
        MqttConnectReturnCode.CONNECTION_REFUSED_NOT_AUTHORIZED_5,
        ((MqttConnAckMessage) other.next()).variableHeader().connectReturnCode());
    guest().publish("secret", "x", false);
    assertEquals("secret=x", owner.receive());
  }

  @Test
  void eachCopyHasTheQosOfItsOwnSubscription() throws Exception {
    MqttPeer reader = guest().subscribe("t", 1).subscribe("$share/g/t", 2);
    connect(0, session("w", 100)).send(message("t", "x", 2).build());
    assertEquals(MqttQoS.AT_LEAST_ONCE, reader.delivery().fixedHeader().qosLevel());
    assertEquals(MqttQoS.EXACTLY_ONCE, reader.delivery().fixedHeader().qosLevel());
  }

  @Test
  @Tag("slow")
  void theWillIsSentAlthoughTheSessionsQueueIsUnavailable() throws Exception {
    MqttPeer watcher = guest().subscribe("will/+", 0);
    connect(0, session("d", 100)).subscribe("t", 1).disconnect();
    try (var amqp = cluster.connect(0)) {
      amqp.createChannel()
          .basicConsume("mqtt-subscription-dqos1", (tag, delivery) -> {}, tag -> {});
      connect(0, withWill("d", 0)).close();
      assertEquals("will/d=gone", watcher.receive());
    }
  }

  @Test
  @Tag("slow")
  void emptySessionsAreBounded() throws Exception {
    for (int i = 0; i < 1010; i++) {
      try (MqttPeer peer = connect(0, session("d" + i, 100))) {
        peer.disconnect();
      }
    }
    connect(0, session("reader", 100)).subscribe("t", 1).disconnect();
    assertEquals(1001, definitions().table("/", SessionId.TABLE).size());
  }

  private void restartWithLittleMemory() throws Exception {
    cluster.stop(0);
    cluster.start(
        0,
        Map.of(
            "RABBITMQ_ENABLED_PLUGINS",
            "rabbitmq_mqtt",
            "mqtt.listeners.tcp.default",
            "127.0.0.1:0",
            "vm_memory_high_watermark.absolute",
            "16MiB"));
    cluster.server(0).broker().alarms().setMemoryWatermark(1);
  }

  @Test
  void aFullStoreKeepsNoValueThatAWillHasTakenBack() throws Exception {
    restartWithLittleMemory();
    String large = "x".repeat(5000);
    MqttPeer watcher = guest().subscribe("will/+", 0);
    MqttPeer brief = connect(0, withWill("brief", 0).willRetain(true));
    MqttPeer wordy =
        connect(0, withWill("wordy", 0).willRetain(true).willMessage(large.getBytes(UTF_8)));
    for (String topic : List.of("will/brief", "will/wordy")) {
      brief.publish(topic, "1", true);
      assertEquals(topic + "=1", watcher.receive());
    }
    MqttPeer job = guest();
    int topics = 0;
    for (int size : List.of(500_000, 30_000, 1)) {
      do {
        job.send(message("job/" + topics++, "x".repeat(size), 1).retained(true).build());
      } while (job.reason(PUBACK) != 0x97);
    }

    brief.close();
    assertEquals("will/brief=gone", watcher.receive());
    wordy.close();
    assertEquals("will/wordy=" + large, watcher.receive());
    MqttPeer late = guest().subscribe("will/+", 0);
    assertEquals("will/brief=gone", late.receive());
    late.subscribe("nothing more", 0);
  }

  @Test
  void aLoginWithoutRoomIsNotCalledUnauthorized() throws Exception {
    restartWithLittleMemory();
    MqttConnectReturnCode code;
    do {
      MqttPeer device = open(0);
      device.send(
          MqttMessageBuilders.connect()
              .protocolVersion(MqttVersion.MQTT_3_1_1)
              .clientId("device" + peers.size())
              .willFlag(true)
              .willTopic("will")
              .willMessage(new byte[65_000])
              .build());
      var header =
          (MqttConnAckVariableHeader) device.expect(MqttMessageType.CONNACK).variableHeader();
      code = header.connectReturnCode();
    } while (code == MqttConnectReturnCode.CONNECTION_ACCEPTED);
    assertEquals(MqttConnectReturnCode.CONNECTION_REFUSED_SERVER_UNAVAILABLE, code);
  }

  @Test
  void aRetainedMessageWithoutRoomFailsAlone() throws Exception {
    restartWithLittleMemory();
    MqttPeer writer = guest();
    MemoryLog log = cluster.log("__amqp_definitions", 0);
    log.hold();
    for (int size : List.of(1, 2, 800_000, 3)) {
      writer.send(message("t" + size, "x".repeat(size), 1).retained(true).build());
    }
    writer.send(MqttMessage.PINGREQ);
    writer.expect(MqttMessageType.PINGRESP);
    log.release();
    for (int reason : List.of(0x10, 0x10, 0x97, 0x10)) {
      assertEquals(reason, writer.reason(PUBACK));
    }
  }

  @Test
  void aRetainedMessageThatChangesDuringItsReplayIsRepeated() throws Exception {
    MqttPeer writer = guest();
    writer.publish("t", "old", true);
    MqttPeer reader = connect(0, session("d", 100)).subscribe("other", 1);
    ShardId shard = requireNonNull(definitions().queue("/", "mqtt-subscription-dqos1")).shard();
    MemoryLog log = cluster.log(shard.topic(), shard.partition());
    log.hold();
    reader.subscribe("t", 1);
    // The replay begins after the SUBACK.
    Await.until(
        "the copy is in the queue's log",
        () ->
            log.records().stream()
                .flatMap(entry -> Stream.ofNullable(entry.value()))
                .anyMatch(value -> new String(value, UTF_8).contains("old")));
    writer.send(message("t", "new", 0).retained(true).build());
    writer.subscribe("after the publish", 0);
    log.release();
    assertEquals(
        List.of("t=old", "t=new", "t=new"),
        List.of(reader.receive(), reader.receive(), reader.receive()));
  }

  @Test
  void aLargeRetainedMessageIsCopiedOnlyWhenThereIsMemory() throws Exception {
    String large = "x".repeat(100_000);
    guest().publish("large", large, true);
    guest().publish("small", "x", true);
    var memory = cluster.server(0).broker().memory();
    for (int qos = 0; qos <= 1; qos++) {
      var pool = qos == 0 ? memory.deliveries : memory.arrivals;
      MqttPeer reader = guest();
      try (var all = pool.lease(pool.limit())) {
        all.granted().join();
        reader.subscribe("large", qos);
        Await.until("the copy waits", pool::isContended);
        reader.send(MqttMessage.PINGREQ);
        reader.expect(MqttMessageType.PINGRESP);
        guest().subscribe("large", qos).close();
        assertEquals("small=x", guest().subscribe("small", qos).receive());
      }
      assertEquals("large=" + large, reader.receive());
      Await.until("the memory is returned", () -> pool.used() == 0);
    }
  }

  @Test
  void theLogNamesADeviceThatIsRefusedRejectedOrLost() throws Exception {
    open(0).send(session("stranger", 0).username("u").password("p".getBytes(UTF_8)).build());
    connect(0, session("polite", 0)).disconnect();
    try (var amqp = cluster.connect(0);
        MqttPeer device = connect(0, session("d", 0))) {
      var channel = amqp.createChannel();
      channel.queueDeclare(
          "full", true, false, false, Map.of("x-max-length", 1, "x-overflow", "reject-publish"));
      channel.queueBind("full", "amq.topic", "t");
      for (int reason : List.of(0, 0x83, 0x83)) {
        device.send(message("t", "x", 1).build());
        assertEquals(reason, device.reason(PUBACK));
      }
    }
    for (String expected :
        List.of(
            "Closing.*clientId=stranger .*",
            ".*clientId=d key=t queues=.full.",
            ".*DISCONNECT.*clientId=d",
            ".*without a DISCONNECT.*")) {
      Await.until(
          expected,
          () -> bugs.lines().stream().filter(line -> line.matches(expected)).count() == 1);
    }
  }

  @Test
  void theLogGivesTheKeyForABindingInMqttsNotation() throws Exception {
    guest().subscribe("v1.0/#", 0);
    try (var amqp = cluster.connect(0)) {
      var channel = amqp.createChannel();
      channel.queueDeclare("q", true, false, false, null);
      channel.queueBind("q", "amq.direct", "plant/#");
      for (String key :
          List.of("plant.#", "plant/#", "plant/+/a", "plant/a", "plant.+.b", "c++.#")) {
        channel.queueBind("q", "amq.topic", key);
      }
    }
    assertEquals(
        List.of("plant.#", "plant.*.a", "plant.a", "plant.*.b"),
        bugs.lines().stream()
            .filter(line -> line.contains("bind with"))
            .map(line -> line.replaceAll(".*bind with '(.*)'.*", "$1"))
            .toList());
  }

  @Test
  void aRetainedValueWithQos0IsCurrentWithoutWaitingForTheDisk() throws Exception {
    MqttPeer sensor = guest();
    sensor.publish("t", "0", true);
    MqttPeer live = guest().subscribe("t", 0);
    assertEquals("t=0", live.receive());
    MqttPeer late = guest().subscribe("other", 0);
    MemoryLog log = cluster.log("__amqp_definitions", 0);
    int before = log.records().size();
    for (int i = 1; i <= 200; i++) {
      sensor.send(message("t", "" + i, 0).retained(true).build());
      assertEquals("t=" + i, live.receive());
    }
    assertTrue(log.records().size() - before < 50);
    assertEquals("t=200", late.subscribe("t", 0).receive());
  }

  @Test
  void duringAnAlarmRetainedMessagesAreNotQueued() throws Exception {
    guest().publish("t", "x", true);
    cluster.server(0).broker().alarms().forceDisk(true);
    Await.until("the alarm", () -> cluster.server(0).broker().blockedReason() != null);
    assertEquals(
        MqttQoS.AT_MOST_ONCE, guest().subscribe("t", 1).delivery().fixedHeader().qosLevel());
  }

  @Test
  void retainedMessagesArriveThroughSeveralPages() throws Exception {
    MqttPeer writer = guest();
    String payload = "x".repeat(30_000);
    for (int i = 100; i < 200; i++) {
      writer.send(message("r/" + i, payload, 0).retained(true).build());
    }
    writer.disconnect();
    for (int qos = 0; qos <= 1; qos++) {
      MqttPeer reader = guest().subscribe("r/+", qos);
      for (int i = 100; i < 200; i++) {
        assertEquals("r/" + i + "=" + payload, reader.receive());
      }
    }
  }

  @ParameterizedTest
  @CsvSource({
    "max-length, 20, drop-head",
    "max-length, 1, reject-publish",
    "max-length-bytes, 50, drop-head"
  })
  void aLengthLimitDoesNotCutTheRetainedMessages(String key, int limit, String overflow)
      throws Exception {
    FieldTable limits =
        FieldTable.EMPTY.with(key, FieldValue.of(limit)).with("overflow", FieldValue.of(overflow));
    change(
        new Change.Put(new Definition.Policy("/", "short", false, "^mqtt-", "queues", 0, limits)));
    MqttPeer writer = guest();
    for (int i = 100; i < 200; i++) {
      writer.publish("r/" + i, "x", true);
    }

    MqttPeer reader = guest().subscribe("r/+", 1);
    List<Integer> held = new ArrayList<>();
    for (int i = 100; i < 110; i++) {
      held.add(reader.delivery().variableHeader().packetId());
    }
    reader.publish("is answered before any acknowledgement", "", false);
    for (int packetId : held) {
      reader.ack(PUBACK, packetId);
    }
    for (int i = 110; i < 200; i++) {
      assertEquals("r/" + i + "=x", reader.receive());
    }
  }

  @Test
  void filtersGetExactlyTheirTopicsWhateverTheirCharacters() throws Exception {
    Random random = new Random(70);
    List<String> words = List.of("a", "b", "a.b", "", "*", "$s", ".", "a.*", "+", "+", "#");
    Supplier<String> names =
        () ->
            random
                .ints(1 + random.nextInt(3), 0, words.size())
                .mapToObj(words::get)
                .collect(Collectors.joining("/"));
    List<String> topics =
        Stream.generate(names).filter(MqttTopics::isTopic).distinct().limit(200).sorted().toList();
    Map<String, MqttPeer> live = new LinkedHashMap<>();
    for (String filter :
        Stream.generate(names).filter(MqttTopics::isFilter).distinct().limit(80).toList()) {
      live.put(filter, guest().subscribe(filter, 0).subscribe("$end", 0));
    }
    MqttPeer writer = guest();
    for (String topic : topics) {
      writer.publish(topic, "x", true);
    }
    writer.publish("$end", "", false);
    for (var entry : live.entrySet()) {
      String regex =
          entry
              .getKey()
              .replaceAll("[.*$]", "[$0]")
              .replaceAll("^(?=[+#])", "(?![\\$])")
              .replace("+", "[^/]*")
              .replace("/#", "(/.*)?")
              .replace("#", ".*");
      MqttPeer late = guest().subscribe(entry.getKey(), 0);
      for (String topic : topics.stream().filter(each -> each.matches(regex)).toList()) {
        assertEquals(topic + "=x", entry.getValue().receive(), entry.getKey());
        assertEquals(topic + "=x", late.receive(), entry.getKey());
      }
      assertEquals("$end=", entry.getValue().receive(), entry.getKey());
      late.subscribe("nothing", 0);
    }
  }

  @Test
  @Tag("slow")
  void aSubscriberThatReadsNothingHoldsUpNobodyAndLosesItsBacklog() throws Exception {
    connect(0, session("stalled", 0)).subscribe("t", 0);
    MqttPeer reader = guest().subscribe("t", 0);
    MqttPeer writer = guest();
    String payload = "x".repeat(16_000);
    for (int i = 0; i < 1000; i++) {
      writer.publish("t", payload, false);
      assertEquals("t=" + payload, reader.receive());
    }
    Await.until(
        "the backlog is dropped",
        () ->
            cluster.server(0).broker().shards().stats().join().values().stream()
                .allMatch(stats -> stats.ready() <= 200));
  }

  @Test
  void packetsMayBeSplitOrLargeAndTakeEffectAfterTheSocketHasClosed() throws Exception {
    MqttPeer reader = guest().subscribe("t", 1);
    MqttPeer writer = open(0);
    for (byte one : writer.encode(session("w".repeat(200), 0).build())) {
      writer.send(new byte[] {one});
    }
    String large = "x".repeat(3_000_000);
    writer.send(message("t", large, 0).build());
    writer.send(message("t", "last", 0).build());
    writer.endOutput();
    assertEquals("t=" + large, reader.receive());
    assertEquals("t=last", reader.receive());
  }

  @Test
  void anOversizedPacketOrAMissingLoginClosesTheConnection() throws Exception {
    MqttPeer silent = open(0);
    MqttPeer early = open(0);
    early.send(HexFormat.of().parseHex("10808010"));
    assertThrows(EOFException.class, early::next);
    MqttPeer large = guest();
    large.send(HexFormat.of().parseHex("30ffffff7f"));
    assertEquals(0x95, large.reason(DISCONNECT));
    cluster.skip(61_000);
    assertThrows(EOFException.class, silent::next);
  }

  @Test
  void damagedPacketsCloseOnlyTheirConnection() throws Exception {
    MqttPeer bystander = guest().subscribe("$calm", 1);
    for (int seed = 0; seed < 400; seed++) {
      Random random = new Random(seed);
      try (MqttPeer peer = open(0)) {
        ByteArrayOutputStream out = new ByteArrayOutputStream();
        Stream.of(
                withWill("f", 0)
                    .cleanSession(true)
                    .protocolVersion(List.of(MqttVersion.values()).get(seed % 3))
                    .build(),
                MqttMessageBuilders.subscribe()
                    .messageId(2)
                    .addSubscription(MqttQoS.EXACTLY_ONCE, "a/#")
                    .build(),
                message("a/b", "x", 2)
                    .retained(true)
                    .properties(property(MqttProperties.TOPIC_ALIAS, 1))
                    .build(),
                MqttPackets.ack(PUBREL, 1, ReasonCode.SUCCESS),
                MqttMessageBuilders.unsubscribe().messageId(3).addTopicFilter("a/#").build())
            .forEach(packet -> out.writeBytes(peer.encode(packet)));
        byte[] bytes = out.toByteArray();
        bytes[random.nextInt(bytes.length)] ^= (byte) (1 << random.nextInt(8));
        peer.send(bytes);
        peer.endOutput();
        peer.awaitClose();
      }
    }
    guest().publish("$calm", "x", false);
    assertEquals("$calm=x", bystander.receive());
    Await.until(
        "only two sessions are held",
        () ->
            definitions().table("/", SessionId.TABLE).values().stream()
                    .filter(state -> SessionRecord.of(state).incarnation() != 0)
                    .count()
                == 2);
  }
}
