package io.castellan.server.amqp;

import static io.castellan.server.amqp.StreamClients.FIRST;
import static io.castellan.server.amqp.StreamClients.STREAM;
import static io.castellan.server.amqp.StreamClients.bootstrap;
import static io.castellan.server.amqp.StreamClients.consume;
import static io.castellan.server.amqp.StreamClients.next;
import static io.castellan.server.amqp.StreamClients.numbers;
import static io.castellan.server.amqp.StreamClients.producer;
import static io.castellan.server.amqp.StreamClients.publish;
import static io.castellan.server.amqp.StreamClients.take;
import static io.castellan.server.amqp.StreamClients.with;
import static java.nio.charset.StandardCharsets.UTF_8;
import static java.util.Objects.requireNonNull;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertNotNull;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.rabbitmq.client.AMQP;
import com.rabbitmq.client.Channel;
import com.rabbitmq.client.Connection;
import com.rabbitmq.client.ConnectionFactory;
import com.rabbitmq.client.Delivery;
import io.castellan.amqp.protocol.FieldTable;
import io.castellan.amqp.protocol.FieldValue;
import io.castellan.server.amqp.broker.AmqpBroker;
import io.castellan.server.amqp.definition.Change;
import io.castellan.server.amqp.definition.Definition;
import io.castellan.server.amqp.message.MemoryPool.Lease;
import io.castellan.server.amqp.message.MessageMemory;
import io.castellan.server.logs.LogCluster;
import io.castellan.server.metrics.prometheus.PrometheusExposition;
import io.castellan.testing.Await;
import java.io.IOException;
import java.net.InetAddress;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Date;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.TimeUnit;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.NewPartitions;
import org.apache.kafka.clients.admin.NewTopic;
import org.apache.kafka.clients.admin.RecordsToDelete;
import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.acl.AccessControlEntry;
import org.apache.kafka.common.acl.AclBinding;
import org.apache.kafka.common.acl.AclOperation;
import org.apache.kafka.common.acl.AclPermissionType;
import org.apache.kafka.common.resource.PatternType;
import org.apache.kafka.common.resource.ResourcePattern;
import org.apache.kafka.common.resource.ResourceType;
import org.apache.kafka.common.serialization.StringDeserializer;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInstance;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.function.Executable;
import org.junit.jupiter.api.io.TempDir;

/** Streams and feeds on one node, with RabbitMQ's client on one side and Kafka's on the other. */
@TestInstance(TestInstance.Lifecycle.PER_CLASS)
@Timeout(120)
@Tag("slow")
class StreamBridgeTest {
  private AmqpTestCluster cluster;
  private Admin admin;
  private KafkaProducer<String, String> producer;
  private Connection connection;
  private Channel channel;

  @BeforeAll
  void start(@TempDir Path root) throws Exception {
    Map<String, String> brokerKeys =
        Map.of(
            "authorizer.class.name", "kafka.security.authorizer.AclAuthorizer",
            "allow.everyone.if.no.acl.found", "true",
            "super.users", "User:ANONYMOUS",
            "auto.create.topics.enable", "false",
            "transaction.state.log.num.partitions", "1",
            "transaction.state.log.min.isr", "1",
            "transaction.state.log.replication.factor", "1");
    cluster = new AmqpTestCluster(root, 1, Map.of(), brokerKeys);
    admin = Admin.create(bootstrap(cluster, 0));
    producer = producer(with(bootstrap(cluster, 0), "compression.type", "gzip"));
  }

  @BeforeEach
  void connect() throws Exception {
    connection = cluster.connect(0);
    channel = connection.createChannel();
    channel.confirmSelect();
  }

  @AfterEach
  void disconnect() {
    connection.abort();
  }

  @AfterAll
  void stop() {
    producer.close();
    admin.close();
    cluster.close();
  }

  @Test
  void largeRecordIsWrittenAndFetchedOnlyWhenTheNodeHasRoom() throws Exception {
    declare("large", STREAM);
    MessageMemory memory = cluster.server(0).broker().memory();
    var sizes = new LinkedBlockingQueue<Integer>();
    channel.basicQos(10);
    channel.basicConsume(
        "large", false, FIRST, (tag, got) -> sizes.add(got.getBody().length), tag -> {});
    try (Lease deliveries = memory.deliveries.lease(memory.deliveries.limit())) {
      deliveries.granted().get();
      try (Lease writes = memory.writes.lease(memory.writes.limit())) {
        writes.granted().get();
        channel.basicPublish("", "large", null, new byte[600_000]);
        Await.strictly("the write to wait", memory.writes::isContended);
      }
      Await.strictly("the fetch to wait", memory.deliveries::isContended);
      assertNull(sizes.poll());
    }
    channel.basicPublish("", "large", null, new byte[1]);
    assertEquals(List.of(600_000, 1), List.of(sizes.take(), sizes.take()));
  }

  @Test
  void eachSideReadsWhatTheOtherWrote() throws Exception {
    declare("both", STREAM);
    channel.queueBind("both", "amq.topic", "order.#");
    var properties =
        new AMQP.BasicProperties.Builder()
            .contentType("text/plain")
            .headers(Map.of("n", 7))
            .build();
    channel.basicPublish("amq.topic", "order.new", properties, "from AMQP".getBytes(UTF_8));
    channel.waitForConfirmsOrDie();
    var record = new ProducerRecord<>("both", 0, 1_700_000_000_000L, "key", "from Kafka");
    record.headers().add("trace", "abc".getBytes(UTF_8));
    producer.send(record).get();

    try (var consumer =
        new KafkaConsumer<>(
            with(bootstrap(cluster, 0), "fetch.max.wait.ms", "10"),
            new StringDeserializer(),
            new StringDeserializer())) {
      consumer.assign(List.of(new TopicPartition("both", 0)));
      consumer.seek(new TopicPartition("both", 0), 0);
      ConsumerRecord<String, String> first = consumer.poll(Duration.ofMinutes(1)).iterator().next();
      assertEquals(List.of("order.new", "from AMQP"), List.of(first.key(), first.value()));
      Map<String, String> headers = new HashMap<>();
      first
          .headers()
          .forEach(header -> headers.put(header.key(), new String(header.value(), UTF_8)));
      assertEquals(
          Map.of(
              "n",
              "7",
              "amqp.type.n",
              "I",
              "amqp.exchange",
              "amq.topic",
              "amqp.content-type",
              "text/plain"),
          headers);
    }

    BlockingQueue<Delivery> inbox = consume(channel, "both", FIRST);
    Delivery own = next(inbox);
    assertEquals("amq.topic", own.getEnvelope().getExchange());
    assertEquals(Map.of("n", 7, "x-stream-offset", 0L), own.getProperties().getHeaders());
    Delivery other = next(inbox);
    assertEquals("from Kafka", new String(other.getBody(), UTF_8));
    assertEquals("key", other.getEnvelope().getRoutingKey());
    assertEquals(
        1_700_000_000_000L, other.getProperties().getTimestamp().toInstant().toEpochMilli());
    assertEquals("abc", String.valueOf(other.getProperties().getHeaders().get("trace")));
    assertEquals(1L, other.getProperties().getHeaders().get("x-stream-offset"));
    assertEquals(2, channel.messageCount("both"));
  }

  @Test
  void aConsumerStartsWhereItAsksAndGetsWhatItFiltersFor() throws Exception {
    declare("offsets", STREAM);
    long nowMs = System.currentTimeMillis();
    for (int i = 0; i < 4; i++) {
      var record = new ProducerRecord<>("offsets", 0, nowMs - (4 - i) * 3_600_000L, "", "" + i);
      if (i % 2 == 1) {
        record.headers().add("x-stream-filter-value", ("f" + i).getBytes(UTF_8));
      }
      producer.send(record).get();
    }
    admin
        .deleteRecords(Map.of(new TopicPartition("offsets", 0), RecordsToDelete.beforeOffset(1)))
        .all()
        .get();
    Map<Map<String, Object>, String> firstBodies = new HashMap<>();
    Map.<Object, String>of(
            "first",
            "1",
            "last",
            "3",
            "next",
            "4",
            2,
            "2",
            5L,
            "5",
            "150m",
            "2",
            "1s",
            "4",
            Date.from(Instant.ofEpochMilli(nowMs - 3_700_000)),
            "3")
        .forEach((offset, body) -> firstBodies.put(Map.of("x-stream-offset", offset), body));
    firstBodies.put(Map.of(), "4");
    firstBodies.put(with(FIRST, "x-stream-filter", List.of("f3", "f9")), "3");
    firstBodies.put(
        with(with(FIRST, "x-stream-filter", "f3"), "x-stream-match-unfiltered", true), "2");
    Map<Map<String, Object>, BlockingQueue<Delivery>> inboxes = new HashMap<>();
    for (Map<String, Object> arguments : firstBodies.keySet()) {
      inboxes.put(arguments, consume(channel, "offsets", arguments));
    }
    publish(channel, "offsets", numbers(4, 6));
    for (var expected : firstBodies.entrySet()) {
      assertEquals(
          List.of(expected.getValue()),
          take(requireNonNull(inboxes.get(expected.getKey())), 1),
          expected.getKey().toString());
    }
  }

  @Test
  void prefetchHoldsAConsumerBackAndDeletionCancelsItAndRemovesTheTopic() throws Exception {
    declare("held", STREAM);
    publish(channel, "held", numbers(0, 5));
    channel.waitForConfirmsOrDie();
    BlockingQueue<Delivery> inbox = new LinkedBlockingQueue<>();
    CompletableFuture<String> cancelled = new CompletableFuture<>();
    channel.basicQos(2);
    channel.basicConsume("held", false, FIRST, (tag, got) -> inbox.add(got), cancelled::complete);
    assertEquals(numbers(0, 2), take(inbox, 2));
    channel.basicNack(1, false, true);
    assertEquals(List.of("2"), take(inbox, 1));

    channel.queueDelete("held");
    cancelled.get();
    assertNull(inbox.poll());
    declare("held", STREAM);
    assertEquals(0, channel.messageCount("held"));
    channel.queueDelete("held");
    Await.strictly("the topic to go", () -> !admin.listTopics().names().get().contains("held"));
  }

  @Test
  void argumentsAndPoliciesConfigureTheTopic() throws Exception {
    declare("kept.a", with(with(STREAM, "x-max-age", "2h"), "x-max-length-bytes", 5000));
    assertEquals("7200000", config("kept.a").get("retention.ms"));
    FieldTable keys =
        FieldTable.of(
            Map.of("max-age", FieldValue.of("1h"), "max-length-bytes", FieldValue.of(9000)));
    put(new Definition.Policy("/", "short", false, "^kept", "streams", 0, keys));
    Await.strictly("the policy", () -> "3600000".equals(config("kept.a").get("retention.ms")));
    assertEquals("5000", config("kept.a").get("retention.bytes"));

    // Kafka cannot have both kept.a and kept_a.
    declare("kept_a", STREAM);
    assertEquals("9000", config("amq.-2f.kept-5fa").get("retention.bytes"));
    channel.basicPublish("", "kept_a", null, new byte[3 << 20]);
    channel.waitForConfirmsOrDie();
    assertEquals(3 << 20, next(consume(channel, "kept_a", FIRST)).getBody().length);
  }

  @Test
  void aStreamOverAnExistingTopicReadsAllItsPartitionsAndLeavesItAlone() throws Exception {
    Map<String, String> config = Map.of("max.message.bytes", "2000");
    admin.createTopics(List.of(new NewTopic("theirs", 3, (short) 1).configs(config))).all().get();
    for (int i = 0; i < 3; i++) {
      producer.send(new ProducerRecord<>("theirs", i, null, "" + i));
    }
    declare("view", with(with(STREAM, "x-kafka-topic", "theirs"), "x-max-age", "1s"));
    BlockingQueue<Delivery> inbox = consume(channel, "view", FIRST);
    for (int i = 0; i < 3; i++) {
      Delivery delivery = next(inbox);
      assertEquals(
          new String(delivery.getBody(), UTF_8),
          String.valueOf(delivery.getProperties().getHeaders().get("x-kafka-partition")));
    }
    Map<String, Object> skipTwo = with(FIRST, "x-kafka-offsets", Map.of("0", 1, "2", 99));
    assertEquals(List.of("1"), take(consume(channel, "view", skipTwo), 1));
    Delivery start = next(consume(channel, "view", Map.of("x-kafka-announce-offsets", true)));
    assertEquals(
        Map.of("x-kafka-offsets", Map.of("0", 1L, "1", 1L, "2", 1L)),
        start.getProperties().getHeaders());
    // Together these exceed the topic's limit, and the last does alone.
    publish(channel, "view", numbers(0, 200));
    channel.waitForConfirmsOrDie();
    assertEquals(numbers(0, 200), take(inbox, 200));
    channel.basicPublish("", "view", null, new byte[3000]);
    assertFalse(channel.waitForConfirms());

    Map<String, Object> negative = Map.of("x-kafka-offsets", Map.of("0", -1));
    String reason = refusal(() -> consume(channel, "view", negative));
    assertTrue(reason.contains("PRECONDITION_FAILED - invalid arg 'x-kafka-offsets'"), reason);

    long id = requireNonNull(broker().definitions().queue("/", "view")).id();
    channel.queueDelete("view");
    Await.strictly("the link to go", () -> broker().definitions().topicLink(id) == null);
    assertEquals(3, broker().cluster().partitions("theirs").size());
    assertEquals(config, config("theirs"));
  }

  @Test
  void idleReadersSendNoRequestsAndStillFindANewPartition() throws Exception {
    declare("idle", STREAM);
    declare("idle.fed", Map.of("x-kafka-topic", "idle"));
    var inboxes =
        List.of(
            consume(channel, "idle", FIRST),
            consume(channel, "idle", FIRST),
            consume(channel, "idle.fed", Map.of()));
    publish(channel, "idle", List.of("first"));
    for (BlockingQueue<Delivery> inbox : inboxes) {
      assertEquals(List.of("first"), take(inbox, 1));
    }
    settledFetchCount("idle");

    admin.createPartitions(Map.of("idle", NewPartitions.increaseTo(2))).all().get();
    producer.send(new ProducerRecord<>("idle", 1, null, "second")).get();
    for (BlockingQueue<Delivery> inbox : inboxes) {
      assertNotNull(inbox.poll(20, TimeUnit.SECONDS), "It waited for the end of its fetch");
    }
  }

  @Test
  void idleConsumersShareAFetchAndOutliveTheOneThatMadeIt() throws Exception {
    declare("shared", STREAM);
    Channel first = connection.createChannel();
    consume(first, "shared", FIRST);
    List<BlockingQueue<Delivery>> inboxes = new ArrayList<>();
    for (int i = 0; i < 30; i++) {
      inboxes.add(consume(channel, "shared", FIRST));
    }
    double fetches = settledFetchCount("shared");
    assertTrue(fetches < 10, fetches + " fetches");
    first.close();
    publish(channel, "shared", numbers(0, 3));
    for (BlockingQueue<Delivery> inbox : inboxes) {
      assertEquals(numbers(0, 3), take(inbox, 3));
    }
  }

  @Test
  void idleConsumersSleepThroughTheRequestTimeout(@TempDir Path root) throws Exception {
    try (var brief = new AmqpTestCluster(root, 1, Map.of(), Map.of("request.timeout.ms", "4000"));
        Connection client = brief.connect(0)) {
      Channel idle = client.createChannel();
      idle.queueDeclare("asleep", true, false, false, STREAM);
      for (int i = 0; i < 30; i++) {
        consume(idle, "asleep", FIRST);
      }
      Await.until("three rounds", Duration.ofSeconds(60), () -> fetchCount(brief, "asleep") > 3);
      double fetches = fetchCount(brief, "asleep");
      assertTrue(fetches < 15, fetches + " fetches");
    }
  }

  private double settledFetchCount(String topic) throws Exception {
    Await.until(
        "a second without a fetch",
        Duration.ofSeconds(20),
        () -> {
          double before = fetchCount(cluster, topic);
          // Sleep to let the readers fetch, if they do.
          TimeUnit.SECONDS.sleep(1);
          return before > 0 && before == fetchCount(cluster, topic);
        });
    return fetchCount(cluster, topic);
  }

  private static double fetchCount(AmqpTestCluster cluster, String topic) {
    return PrometheusExposition.scrape(List.of(cluster.broker(0).metrics()))
        .text()
        .lines()
        .filter(line -> line.matches(".*totalfetchrequests.*topic=\"" + topic + "\".*"))
        .mapToDouble(line -> Double.parseDouble(line.substring(line.lastIndexOf(' '))))
        .findFirst()
        .orElse(0);
  }

  @Test
  void onlyCommittedTransactionsAreDelivered() throws Exception {
    declare("txn", STREAM);
    BlockingQueue<Delivery> inbox = consume(channel, "txn", FIRST);
    Map<String, Object> config = with(bootstrap(cluster, 0), "transactional.id", "t");
    try (var transactional = producer(with(config, "compression.type", "lz4"))) {
      transactional.initTransactions();
      for (int i = 0; i < 4; i++) {
        transactional.beginTransaction();
        transactional.send(new ProducerRecord<>("txn", "" + i)).get();
        if (i % 2 == 0) {
          transactional.abortTransaction();
        } else {
          transactional.commitTransaction();
        }
      }
    }
    assertEquals(List.of("1", "3"), take(inbox, 2));
    assertEquals(List.of("1", "3"), take(consume(channel, "txn", FIRST), 2));
  }

  @Test
  void aFeedStaysWithinTheQueuesLimitAndPausesDuringAnAlarm() throws Exception {
    Map<String, Object> arguments = Map.of("x-kafka-topic", "jobs", "x-max-length", 20);
    assertEquals(
        "NOT_FOUND - no topic 'jobs' for queue 'work' in vhost '/'",
        refusal(() -> declare("work", arguments)));
    admin.createTopics(List.of(new NewTopic("jobs", 1, (short) 1))).all().get();
    numbers(0, 50).forEach(body -> producer.send(new ProducerRecord<>("jobs", body)));
    declare("work", arguments);
    Await.strictly("a full queue", () -> channel.messageCount("work") == 20);

    long limit = broker().alarms().diskLimit();
    broker().alarms().setDiskLimit(Long.MAX_VALUE);
    broker().checkAlarms().get();
    Await.strictly("the alarm", () -> broker().blockedReason() != null);
    BlockingQueue<Delivery> inbox = consume(channel, "work", Map.of());
    try {
      assertEquals(numbers(0, 20), take(inbox, 20));
      assertNull(inbox.poll(300, TimeUnit.MILLISECONDS));
    } finally {
      broker().alarms().setDiskLimit(limit);
      broker().checkAlarms().get();
    }
    assertEquals(numbers(20, 50), take(inbox, 30));
  }

  @Test
  void aFeedThatIsHeldBackSavesOnlyWhatTheQueueHas() throws Exception {
    declare("source", STREAM);
    publish(channel, "source", numbers(10, 20));
    declare("small", Map.of("x-kafka-topic", "source", "x-max-length-bytes", 7));
    long id = requireNonNull(broker().definitions().queue("/", "small")).id();
    Await.strictly(
        "the offsets",
        () -> requireNonNull(broker().definitions().topicLink(id)).offsets().equals(List.of(3L)));
    assertEquals(3, channel.messageCount("small"));
    assertEquals(numbers(10, 20), take(consume(channel, "small", Map.of()), 10));
  }

  @Test
  void aUserNeedsPermissionOnBothSides() throws Exception {
    declare("acl.read", STREAM);
    allowOnly("acl.read", AclOperation.READ);
    allowOnly("acl.none", AclOperation.DESCRIBE);
    assertEquals(
        "ACCESS_REFUSED - write access to topic 'acl.read' refused for user 'guest'",
        refusal(() -> {
          publish(channel, "acl.read", List.of("x"));
          channel.basicQos(1);
        }));
    assertEquals(
        "ACCESS_REFUSED - delete access to topic 'acl.read' refused for user 'guest'",
        refusal(() -> channel.queueDelete("acl.read")));
    producer.send(new ProducerRecord<>("acl.read", "allowed")).get();
    assertEquals(List.of("allowed"), take(consume(channel, "acl.read", FIRST), 1));

    admin.createTopics(List.of(new NewTopic("acl.none", 1, (short) 1))).all().get();
    String noRead = "ACCESS_REFUSED - read access to topic 'acl.none' refused for user 'guest'";
    assertEquals(noRead, refusal(() -> declare("acl.none", STREAM)));
    assertEquals(noRead, refusal(() -> declare("fed", Map.of("x-kafka-topic", "acl.none"))));
    assertTrue(
        refusal(() -> declare("fed", Map.of("x-kafka-topic", "__amqp_classic")))
            .endsWith("'__amqp_classic' is not a valid topic name"));
  }

  @Test
  void namingTheTopicOfAnotherVhostsStreamNeedsPermissionThere() throws Exception {
    put(Definition.Vhost.named("other"));
    put(new Definition.Permission("other", "guest", ".*", ".*", ""));
    ConnectionFactory factory = cluster.factory(0);
    factory.setVirtualHost("other");
    try (Connection other = factory.newConnection()) {
      other.createChannel().queueDeclare("secret", true, false, false, STREAM);
    }
    assertEquals(
        "ACCESS_REFUSED - read access to queue 'secret' in vhost 'other' refused for user 'guest'",
        refusal(() -> declare("copy", with(STREAM, "x-kafka-topic", "amq.other.secret"))));
  }

  private void allowOnly(String topic, AclOperation operation) throws Exception {
    var resource = new ResourcePattern(ResourceType.TOPIC, topic, PatternType.LITERAL);
    var entry = new AccessControlEntry("User:guest", "*", operation, AclPermissionType.ALLOW);
    admin.createAcls(List.of(new AclBinding(resource, entry))).all().get();
    var local = InetAddress.getLoopbackAddress();
    Await.strictly(
        "the ACL",
        () -> !broker().cluster().isAuthorized("guest", local, LogCluster.Access.WRITE, topic));
  }

  /** Returns why an action closed the channel, and opens another. */
  private String refusal(Executable action) throws IOException {
    assertThrows(Exception.class, action);
    String text = ((AMQP.Channel.Close) channel.getCloseReason().getReason()).getReplyText();
    channel = connection.createChannel();
    return text;
  }

  private void declare(String queue, Map<String, Object> arguments) throws IOException {
    channel.queueDeclare(queue, true, false, false, arguments);
  }

  private AmqpBroker broker() {
    return cluster.server(0).broker();
  }

  private void put(Definition definition) throws Exception {
    broker().catalog().submit(new Change.Put(definition)).get();
  }

  private Map<String, String> config(String topic) {
    return cluster.broker(0).lifecycle().metadataCache().image().topicConfig(topic);
  }
}
