package io.castellan.server.amqp;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.rabbitmq.client.Channel;
import com.rabbitmq.client.Connection;
import io.castellan.server.simulation.files.FaultyDisk;
import io.castellan.server.simulation.files.SimulatedFileOperation;
import io.castellan.testing.Await;
import io.castellan.testing.pubsub.BlockingMqtt;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.Set;
import java.util.stream.Stream;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.NewTopic;
import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.serialization.StringDeserializer;
import org.apache.kafka.common.utils.Utils;
import org.eclipse.paho.client.mqttv3.MqttAsyncClient;
import org.eclipse.paho.client.mqttv3.MqttClient;
import org.eclipse.paho.client.mqttv3.MqttConnectOptions;
import org.eclipse.paho.client.mqttv3.MqttException;
import org.eclipse.paho.client.mqttv3.persist.MemoryPersistence;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInstance;
import org.junit.jupiter.api.io.TempDir;

/** Paho publishes, and Apache's consumer reads the topic of a stream. */
@Tag("slow")
@TestInstance(TestInstance.Lifecycle.PER_CLASS)
class MqttIntoKafkaTest {
  private static final int TIMEOUT_MS = 60_000;

  private AmqpTestCluster cluster;
  private FaultyDisk followerDisk;
  private Connection connection;
  private MqttAsyncClient device;
  private InetSocketAddress address;

  @BeforeAll
  void start(@TempDir Path root) throws Exception {
    cluster =
        new AmqpTestCluster(
            root,
            1,
            Map.of(
                "RABBITMQ_ENABLED_PLUGINS",
                "rabbitmq_mqtt",
                "mqtt.listeners.tcp.1",
                "127.0.0.1:0"));
    followerDisk = cluster.startOnFaultyDisk(1);
    connection = cluster.connect(0);
    int port =
        cluster.server(0).management().ports().stream()
            .filter(each -> each.protocol().equals("mqtt"))
            .findFirst()
            .orElseThrow()
            .address()
            .getPort();
    address = new InetSocketAddress(InetAddress.getLoopbackAddress(), port);
    device = new MqttAsyncClient("tcp://127.0.0.1:" + port, "device", new MemoryPersistence());
    MqttConnectOptions options = new MqttConnectOptions();
    options.setCleanSession(false);
    options.setMaxInflight(1000);
    device.connect(options).waitForCompletion(TIMEOUT_MS);
  }

  @AfterAll
  void stop() throws Exception {
    try {
      connection.abort();
      device.disconnect().waitForCompletion(TIMEOUT_MS);
      device.close();
    } finally {
      cluster.close();
    }
  }

  /**
   * Each topic's messages are in the partition of that key, once and in order, whatever the QoS.
   */
  @Test
  void recordsAreKeyedAndPartitionedByTheExactTopic() throws Exception {
    Channel channel = bind(new NewTopic("keyed", 5, (short) 1));
    String wide = "é".repeat(9000);
    List<String> topics = List.of("keyed", "keyed/a/b", "keyed/a.b", "keyed//", "keyed/" + wide);
    List<String> keys =
        List.of("keyed", "keyed.a.b", "keyed.a.b", "keyed..", "keyed." + wide.substring(0, 124));
    int[] chosen = new Random(1).ints(90, 0, topics.size()).toArray();
    Map<String, List<String>> sent = new HashMap<>();
    for (int i = 0; i < chosen.length; i++) {
      String topic = topics.get(chosen[i]);
      sent.computeIfAbsent(topic, key -> new ArrayList<>()).add("" + i);
      device.publish(topic, ("" + i).getBytes(UTF_8), i % 3, false);
    }

    Map<String, List<String>> read = new HashMap<>();
    Set<String> ids = new HashSet<>();
    try (var consumer = consumer("keyed")) {
      for (var record : take(consumer, chosen.length)) {
        read.computeIfAbsent(record.key(), key -> new ArrayList<>()).add(record.value());
        assertEquals(
            Utils.toPositive(Utils.murmur2(record.key().getBytes(UTF_8))) % 5, record.partition());
        record
            .headers()
            .headers("x-publish-id")
            .forEach(id -> ids.add(new String(id.value(), UTF_8)));
      }
    }
    assertEquals(sent, read);
    assertEquals(chosen.length / 3, ids.size(), "each message with QoS 2 has an id of its own");

    var inbox = StreamClients.consume(channel, "keyed", StreamClients.FIRST);
    for (int i = 0; i < chosen.length; i++) {
      var delivery = StreamClients.next(inbox);
      assertEquals(
          keys.get(chosen[Integer.parseInt(new String(delivery.getBody(), UTF_8))]),
          delivery.getEnvelope().getRoutingKey());
    }
  }

  @Test
  void pubackWaitsUntilTheFollowerHasTheRecord() throws Exception {
    bind(
        new NewTopic("held", Map.of(0, List.of(0, 1))).configs(Map.of("min.insync.replicas", "2")));
    device.publish("held/first", new byte[1], 1, false).waitForCompletion(TIMEOUT_MS);
    var append =
        SimulatedFileOperation.of(SimulatedFileOperation.Kind.WRITE, ".log")
            .and(SimulatedFileOperation.below(cluster.logDir(1).resolve("held-0")));
    try (var consumer = consumer("held")) {
      take(consumer, 1);
      followerDisk.clearOperations();
      followerDisk.hangWhen(append);

      var puback = device.publish("held/second", new byte[1], 1, false);
      Await.until("the follower has fetched the record", () -> followerDisk.count(append) > 0);
      assertTrue(consumer.poll(Duration.ofMillis(200)).isEmpty());
      assertFalse(puback.isComplete());

      followerDisk.heal();
      puback.waitForCompletion(TIMEOUT_MS);
      assertEquals(List.of(2L), List.copyOf(consumer.endOffsets(consumer.assignment()).values()));
      assertEquals("held/second", take(consumer, 1).get(0).key());
    } finally {
      followerDisk.heal();
    }
  }

  @Test
  void aConnectionThatWasTakenOverAddsNoRecord() throws Exception {
    bind(new NewTopic("late", Map.of(0, List.of(0, 1))));
    var append =
        SimulatedFileOperation.of(SimulatedFileOperation.Kind.WRITE, ".log")
            .and(SimulatedFileOperation.below(cluster.logDir(1).resolve("late-0")));
    try (BlockingMqtt old = new BlockingMqtt(address, true, TIMEOUT_MS);
        BlockingMqtt door = new BlockingMqtt(address, true, TIMEOUT_MS);
        var consumer = consumer("late")) {
      old.connect("door", true);
      followerDisk.clearOperations();
      followerDisk.hangWhen(append);
      old.sendPublish(1, BlockingMqtt.QOS_1, "late/door", "in flight");
      Await.until("the follower has fetched the record", () -> followerDisk.count(append) > 0);
      old.sendPublish(2, BlockingMqtt.QOS_1, "late/door", "open");
      old.ping();
      door.connect("door", true);
      followerDisk.heal();
      door.publish("late/door", "closed", false);
      assertEquals(
          List.of("in flight", "closed"),
          take(consumer, 2).stream().map(ConsumerRecord::value).toList());
    } finally {
      followerDisk.heal();
    }
  }

  @Test
  void aMessageThatItsTopicCannotTakeIsAnswered() throws Exception {
    bind(new NewTopic("small", 1, (short) 1).configs(Map.of("max.message.bytes", "1000")));
    assertRejected("small/a", "x".repeat(2000));

    try (Admin admin = Admin.create(StreamClients.bootstrap(cluster, 0))) {
      admin.deleteTopics(List.of("small")).all().get();
    }
    Await.until(
        "the topic is gone", () -> cluster.broker(0).logCluster().partitions("small").isEmpty());
    assertRejected("small/a", "x");
  }

  private void assertRejected(String topic, String payload) throws Exception {
    MqttClient old = new MqttClient(device.getServerURI(), "old", new MemoryPersistence());
    old.setTimeToWait(TIMEOUT_MS);
    old.connect();
    MqttException ended =
        assertThrows(
            MqttException.class, () -> old.publish(topic, payload.getBytes(UTF_8), 1, false));
    assertEquals(MqttException.REASON_CODE_CONNECTION_LOST, ended.getReasonCode());
    old.close(true);
  }

  private Channel bind(NewTopic topic) throws Exception {
    try (Admin admin = Admin.create(StreamClients.bootstrap(cluster, 0))) {
      admin.createTopics(List.of(topic)).all().get();
    }
    Await.until(
        "both brokers know the topic",
        () ->
            Stream.of(0, 1)
                .noneMatch(
                    node -> cluster.broker(node).logCluster().partitions(topic.name()).isEmpty()));
    Channel channel = connection.createChannel();
    channel.queueDeclare(topic.name(), true, false, false, StreamClients.STREAM);
    channel.queueBind(topic.name(), "amq.topic", topic.name() + ".#");
    return channel;
  }

  private KafkaConsumer<String, String> consumer(String topic) {
    var consumer =
        new KafkaConsumer<>(
            StreamClients.with(
                StreamClients.bootstrap(cluster, 0), "auto.offset.reset", "earliest"),
            new StringDeserializer(),
            new StringDeserializer());
    consumer.assign(
        consumer.partitionsFor(topic).stream()
            .map(each -> new TopicPartition(topic, each.partition()))
            .toList());
    return consumer;
  }

  private static List<ConsumerRecord<String, String>> take(
      KafkaConsumer<String, String> consumer, int count) {
    List<ConsumerRecord<String, String>> records = new ArrayList<>();
    Await.until(
        count + " records",
        () -> {
          consumer.poll(Duration.ofMillis(100)).forEach(records::add);
          return records.size() >= count;
        });
    return records;
  }
}
