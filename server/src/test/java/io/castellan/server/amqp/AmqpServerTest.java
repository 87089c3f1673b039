package io.castellan.server.amqp;

import static java.util.Objects.requireNonNull;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.rabbitmq.client.AMQP;
import com.rabbitmq.client.Channel;
import com.rabbitmq.client.Connection;
import com.rabbitmq.client.Delivery;
import com.rabbitmq.client.GetResponse;
import com.rabbitmq.client.MessageProperties;
import io.castellan.server.amqp.broker.AmqpBroker;
import io.castellan.server.heap.StateBudget;
import io.castellan.server.heap.StateKind;
import io.castellan.testing.Await;
import java.io.File;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** What a single node does with its logs and its resources. compat-tests has the protocol. */
class AmqpServerTest {
  private static final AMQP.BasicProperties PERSISTENT = MessageProperties.MINIMAL_PERSISTENT_BASIC;

  @TempDir static Path directory;
  private static AmqpTestCluster cluster;
  private Connection connection;
  private Channel channel;

  @BeforeAll
  static void start() throws Exception {
    cluster = new AmqpTestCluster(directory, 1, Map.of());
  }

  @AfterAll
  static void stop() {
    cluster.close();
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

  static BlockingQueue<Delivery> consume(Channel channel, String queue, boolean autoAck)
      throws IOException {
    BlockingQueue<Delivery> deliveries = new LinkedBlockingQueue<>();
    channel.basicConsume(queue, autoAck, (tag, delivery) -> deliveries.add(delivery), tag -> {});
    return deliveries;
  }

  static Delivery take(BlockingQueue<Delivery> deliveries) throws InterruptedException {
    return requireNonNull(deliveries.poll(60, TimeUnit.SECONDS), "no delivery");
  }

  static byte[] numbered(int number, int size) {
    return ByteBuffer.allocate(size).putInt(number).array();
  }

  static int number(byte[] body) {
    return ByteBuffer.wrap(body).getInt();
  }

  private List<String> drain(String queue) throws IOException {
    List<String> messages = new ArrayList<>();
    for (GetResponse got; (got = channel.basicGet(queue, true)) != null; ) {
      messages.add(number(got.getBody()) + (got.getEnvelope().isRedeliver() ? " again" : ""));
    }
    return messages;
  }

  @Test
  void restartKeepsPersistentMessagesAndMarksOnlyThoseThatWereDelivered() throws Exception {
    channel.queueDeclare("kept", true, false, false, null);
    channel.queueDeclare("kept-quorum", true, false, false, Map.of("x-queue-type", "quorum"));
    channel.queueDeclare("lost", false, false, false, null);
    for (String queue : List.of("kept", "kept-quorum")) {
      for (int i = 1; i <= 4; i++) {
        channel.basicPublish("", queue, i == 3 ? null : PERSISTENT, numbered(i, 4));
      }
      channel.basicAck(channel.basicGet(queue, false).getEnvelope().getDeliveryTag(), false);
      assertEquals(2, number(channel.basicGet(queue, false).getBody()));
    }
    channel.waitForConfirmsOrDie();

    cluster.stop(0);
    cluster.start(0);
    connect();

    assertEquals(List.of("2 again", "4"), drain("kept"));
    assertEquals(List.of("2 again", "3", "4"), drain("kept-quorum"));
    assertThrows(IOException.class, () -> channel.queueDeclarePassive("lost"));
  }

  @Test
  void longTransientQueueSpillsAndComesBackInOrder() throws Exception {
    String queue = channel.queueDeclare().getQueue();
    int count = 400;
    for (int i = 0; i < count; i++) {
      channel.basicPublish("", queue, null, numbered(i, 100_000));
    }
    channel.waitForConfirmsOrDie();
    Await.strictly(
        "the bodies to leave the heap",
        () -> StateBudget.PROCESS.used(StateKind.MESSAGES) < 10 << 20);

    BlockingQueue<Delivery> deliveries = consume(channel, queue, true);
    for (int i = 0; i < count; i++) {
      assertEquals(i, number(take(deliveries).getBody()));
    }
  }

  @Test
  @Tag("slow")
  void stuckMessageDoesNotPinTheLog() throws Exception {
    channel.queueDeclare("stuck", true, false, false, Map.of("x-max-priority", 1));
    channel.basicPublish("", "stuck", PERSISTENT, numbered(-1, 4));
    AMQP.BasicProperties urgent = PERSISTENT.builder().priority(1).build();
    for (int i = 0; i < 100; i++) {
      channel.basicPublish("", "stuck", urgent, numbered(i, 1 << 20));
      assertEquals(i, number(channel.basicGet("stuck", true).getBody()));
    }
    Path log =
        cluster
            .logDir(0)
            .resolve(
                requireNonNull(cluster.server(0).broker().definitions().queue("/", "stuck"))
                    .shard()
                    .toString());
    Await.strictly(
        "old segments to be deleted",
        () -> Stream.of(log.toFile().listFiles()).mapToLong(File::length).sum() < 70 << 20);

    cluster.stop(0);
    cluster.start(0);
    connect();
    assertEquals(List.of("-1"), drain("stuck"));
  }

  @Test
  void alarmBlocksPublishersAndLetsConsumersDrain() throws Exception {
    channel.queueDeclare("alarm", true, false, false, null);
    channel.basicPublish("", "alarm", PERSISTENT, numbered(1, 4));
    channel.waitForConfirmsOrDie();
    BlockingQueue<String> notices = new LinkedBlockingQueue<>();
    connection.addBlockedListener(notices::add, () -> notices.add("unblocked"));
    AmqpBroker broker = cluster.server(0).broker();
    try (Connection consumer = cluster.connect(0)) {
      broker.alarms().setDiskLimit(Long.MAX_VALUE);
      broker.checkAlarms().get();
      Await.strictly("the alarm", () -> broker.blockedReason() != null);
      channel.basicPublish("", "alarm", PERSISTENT, numbered(2, 4));
      assertEquals("low on disk", notices.poll(60, TimeUnit.SECONDS));
      assertThrows(TimeoutException.class, () -> channel.waitForConfirms(500));

      Channel draining = consumer.createChannel();
      assertEquals(1, number(draining.basicGet("alarm", true).getBody()));
      assertNull(draining.basicGet("alarm", true));
    } finally {
      broker.alarms().setDiskLimit(0);
    }
    assertEquals("unblocked", notices.poll(60, TimeUnit.SECONDS));
    channel.waitForConfirmsOrDie();
    assertEquals(List.of("2"), drain("alarm"));
  }

  @Test
  void getsOfManyChannelsShareTheirSessionsWindow() throws Exception {
    String queue = channel.queueDeclare().getQueue();
    List<CompletableFuture<com.rabbitmq.client.Command>> gets = new ArrayList<>();
    for (int i = 0; i < 12; i++) {
      channel.basicPublish("", queue, null, numbered(i, 400_000));
    }
    channel.waitForConfirmsOrDie();
    for (int i = 0; i < 12; i++) {
      gets.add(
          connection
              .createChannel()
              .asyncCompletableRpc(new AMQP.Basic.Get.Builder().queue(queue).build()));
    }
    for (int i = 0; i < 12; i++) {
      assertEquals(i, number(gets.get(i).get(60, TimeUnit.SECONDS).getContentBody()));
    }
  }

  @Test
  void dueMessageIsNotDelayedAgainByTheNextExchange() throws Exception {
    String queue = channel.queueDeclare().getQueue();
    for (String exchange : List.of("ping", "pong")) {
      channel.exchangeDeclare(
          exchange, "x-delayed-message", false, false, Map.of("x-delayed-type", "fanout"));
    }
    channel.exchangeBind("ping", "pong", "");
    channel.exchangeBind("pong", "ping", "");
    channel.queueBind(queue, "pong", "");
    channel.basicPublish(
        "ping", "", PERSISTENT.builder().headers(Map.of("x-delay", 1)).build(), numbered(1, 4));
    assertEquals(
        -1L, take(consume(channel, queue, true)).getProperties().getHeaders().get("x-delay"));
  }

  @Test
  void deadLetterKeyMustFitADelivery() {
    Map<String, Object> arguments =
        Map.of("x-dead-letter-exchange", "", "x-dead-letter-routing-key", "k".repeat(256));
    IOException refusal =
        assertThrows(
            IOException.class, () -> channel.queueDeclare("", false, true, false, arguments));
    assertTrue(String.valueOf(refusal.getCause()).contains("routing_key_too_long"));
  }

  @Test
  void globalPrefetchIsSharedByQueuesOnDifferentShards() throws Exception {
    String first = channel.queueDeclare().getQueue();
    String second = channel.queueDeclare("limited", true, false, false, null).getQueue();
    channel.basicQos(2, true);
    BlockingQueue<Delivery> deliveries = new LinkedBlockingQueue<>();
    for (String queue : List.of(first, second)) {
      channel.basicConsume(queue, false, (tag, delivery) -> deliveries.add(delivery), tag -> {});
      for (int i = 0; i < 3; i++) {
        channel.basicPublish("", queue, null, numbered(i, 4));
      }
    }
    channel.waitForConfirmsOrDie();
    take(deliveries);
    for (int left = 4; left >= 0; left--) {
      long tag = take(deliveries).getEnvelope().getDeliveryTag();
      assertEquals(left, channel.messageCount(first) + channel.messageCount(second));
      channel.basicAck(tag, false);
    }
  }

  @Test
  void delayedMessagesSurviveARestartAndLeaveInTheOrderOfTheirTimes() throws Exception {
    channel.exchangeDeclare(
        "later", "x-delayed-message", true, false, Map.of("x-delayed-type", "fanout"));
    channel.queueDeclare(
        "due",
        true,
        false,
        false,
        Map.of(
            "x-message-ttl",
            0,
            "x-dead-letter-exchange",
            "",
            "x-dead-letter-routing-key",
            "expired"));
    channel.queueDeclare("expired", true, false, false, null);
    channel.queueBind("due", "later", "");
    for (int delayMs : List.of(3_600_000, 600, 300)) {
      channel.basicPublish(
          "later",
          "",
          PERSISTENT.builder().headers(Map.of("x-delay", delayMs)).build(),
          numbered(delayMs, 4));
    }
    channel.waitForConfirmsOrDie();
    cluster.stopApp(0);
    cluster.start(0);
    connect();

    BlockingQueue<Delivery> deliveries = consume(channel, "expired", true);
    Delivery delivery = take(deliveries);
    assertEquals(300, number(delivery.getBody()));
    assertEquals(
        "due", String.valueOf(delivery.getProperties().getHeaders().get("x-first-death-queue")));
    assertEquals(600, number(take(deliveries).getBody()));
    assertEquals(0, channel.messageCount("expired"));
  }
}
