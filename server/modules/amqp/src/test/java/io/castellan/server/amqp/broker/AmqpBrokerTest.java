package io.castellan.server.amqp.broker;

import static java.util.concurrent.TimeUnit.SECONDS;
import static org.junit.jupiter.api.Assertions.assertArrayEquals;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNotNull;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertThrows;

import com.rabbitmq.client.AMQP;
import com.rabbitmq.client.Channel;
import com.rabbitmq.client.Connection;
import com.rabbitmq.client.ConnectionFactory;
import com.rabbitmq.client.Delivery;
import com.rabbitmq.client.ShutdownSignalException;
import io.castellan.server.amqp.MemoryCluster;
import io.castellan.server.amqp.definition.Change;
import io.castellan.server.amqp.definition.Definition.Permission;
import io.castellan.server.amqp.definition.Definition.User;
import io.castellan.server.amqp.definition.Passwords;
import io.castellan.server.amqp.message.MemoryPool;
import io.castellan.server.amqp.message.MemoryPool.Lease;
import io.castellan.testing.Await;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Random;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.TimeoutException;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.function.Executable;
import org.junit.jupiter.api.io.TempDir;

/** Declarations, permissions, alarms and replies, with a client on each of two nodes. */
class AmqpBrokerTest {
  private static final byte[] BODY = {1, 2, 3};
  private static MemoryCluster cluster;
  private Connection first;
  private Connection second;

  @BeforeAll
  static void start(@TempDir Path root) throws Exception {
    cluster = new MemoryCluster(root);
    cluster.start(0, Map.of());
    cluster.start(1, Map.of());
  }

  @AfterAll
  static void stop() {
    cluster.close();
  }

  @BeforeEach
  void connect() throws Exception {
    first = cluster.connect(0);
    second = cluster.connect(1);
  }

  @AfterEach
  void disconnect() {
    first.abort();
    second.abort();
  }

  private static int refusal(Executable action) {
    var signal = (ShutdownSignalException) assertThrows(IOException.class, action).getCause();
    return ((AMQP.Channel.Close) Objects.requireNonNull(signal).getReason()).getReplyCode();
  }

  @Test
  void messageReachesEachBoundQueueOnceFromAnotherNode() throws Exception {
    Channel owner = first.createChannel();
    owner.queueDeclare("classic", true, false, false, null);
    owner.queueDeclare("quorum", true, false, false, Map.of("x-queue-type", "quorum"));
    owner.queueDeclare("transient", false, false, false, null);
    List<String> queues = List.of("classic", "quorum", "transient");
    for (String queue : queues) {
      owner.queueBind(queue, "amq.topic", "a.*");
      owner.queueBind(queue, "amq.topic", "*.b");
    }
    Await.strictly(
        "the bindings",
        () ->
            cluster.server(1).broker().definitions().version()
                == cluster.server(0).broker().definitions().version());
    Channel publisher = second.createChannel();
    publisher.confirmSelect();
    publisher.basicPublish("amq.topic", "a.b", null, BODY);
    publisher.waitForConfirmsOrDie(60_000);
    for (String queue : queues) {
      assertArrayEquals(BODY, owner.basicGet(queue, true).getBody());
      assertNull(owner.basicGet(queue, true));
    }
  }

  @Test
  void declarationMustMatchWhatExistsAndAvoidReservedNames() throws Exception {
    Channel channel = first.createChannel();
    channel.queueDeclare("same", true, false, false, Map.of("x-max-length", 5));
    channel.exchangeDeclare("same", "direct");
    channel.queueBind("same", "same", "");
    assertEquals(
        "same",
        second
            .createChannel()
            .queueDeclare("same", true, false, false, Map.of("x-max-length", 5))
            .getQueue());
    assertEquals(
        406, refusal(() -> second.createChannel().queueDeclare("same", true, false, false, null)));
    assertEquals(406, refusal(() -> second.createChannel().exchangeDeclare("same", "fanout")));
    assertEquals(406, refusal(() -> first.createChannel().exchangeDelete("same", true)));
    assertEquals(403, refusal(() -> first.createChannel().exchangeDeclare("amq.own", "fanout")));
    assertEquals(403, refusal(() -> first.createChannel().queueBind("same", "", "key")));
    assertEquals(404, refusal(() -> first.createChannel().queueBind("same", "absent", "")));
  }

  @Test
  void exclusiveQueueIsLockedUntilItEndsWithItsConnection() throws Exception {
    first.createChannel().queueDeclare("own", false, true, false, null);
    assertEquals(
        405, refusal(() -> second.createChannel().queueDeclare("own", false, true, false, null)));
    assertEquals(405, refusal(() -> second.createChannel().basicGet("own", true)));
    first.close();
    assertNull(cluster.server(0).broker().definitions().queue("/", "own"));
  }

  @Test
  void changedPermissionAppliesToAnOpenConnection() throws Exception {
    AmqpBroker broker = cluster.server(0).broker();
    String hashing = broker.config().passwordHashing();
    broker
        .catalog()
        .submit(
            new Change.Put(new User("app", Passwords.hash(hashing, "secret"), hashing, List.of())))
        .get();
    broker.catalog().submit(new Change.Put(new Permission("/", "app", "^app", "", "^app"))).get();
    ConnectionFactory factory = cluster.factory(0);
    factory.setUsername("app");
    factory.setPassword("secret");
    try (Connection app = factory.newConnection()) {
      Channel channel = app.createChannel();
      channel.queueDeclare("app-jobs", false, false, false, null);
      assertNull(channel.basicGet("app-jobs", true));
      assertEquals(
          403, refusal(() -> app.createChannel().queueDeclare("jobs", false, false, false, null)));
      assertEquals(403, refusal(() -> app.createChannel().queueBind("app-jobs", "amq.direct", "")));
      broker.catalog().submit(new Change.Put(new Permission("/", "app", "^app", "", ""))).get();
      assertEquals(403, refusal(() -> channel.basicGet("app-jobs", true)));
    }
  }

  @Test
  void alarmOfOneNodeBlocksThePublishersOfAnother() throws Exception {
    BlockingQueue<String> notices = new LinkedBlockingQueue<>();
    second.addBlockedListener(notices::add, () -> notices.add("unblocked"));
    Channel reader = first.createChannel();
    Channel publisher = second.createChannel();
    reader.queueDeclare("blocked", false, false, false, null);
    publisher.queueDeclare("blocked", false, false, false, null);
    publisher.confirmSelect();
    Alarms alarms = cluster.server(0).broker().alarms();
    alarms.forceMemory(true);
    try {
      Await.strictly("the alarm", () -> cluster.server(1).broker().blockedReason() != null);
      publisher.basicPublish("", "blocked", null, BODY);
      assertEquals("low on memory", notices.poll(60, SECONDS));
      assertThrows(TimeoutException.class, () -> publisher.waitForConfirms(500));
      assertNull(reader.basicGet("blocked", true));
    } finally {
      alarms.forceMemory(false);
    }
    assertEquals("unblocked", notices.poll(60, SECONDS));
    publisher.waitForConfirmsOrDie(60_000);
    assertNotNull(reader.basicGet("blocked", true));
  }

  @Test
  void directReplyFindsItsRequesterOnAnotherNode() throws Exception {
    Channel server = second.createChannel();
    Channel client = first.createChannel();
    server.queueDeclare("rpc", false, false, false, null);
    client.queueDeclare("rpc", false, false, false, null);
    server.basicConsume(
        "rpc",
        true,
        (tag, request) -> server.basicPublish("", request.getProperties().getReplyTo(), null, BODY),
        tag -> {});
    CompletableFuture<Delivery> reply = new CompletableFuture<>();
    client.basicConsume(DirectReplies.QUEUE, true, (tag, got) -> reply.complete(got), tag -> {});
    client.basicPublish(
        "",
        "rpc",
        new AMQP.BasicProperties.Builder().replyTo(DirectReplies.QUEUE).build(),
        new byte[0]);
    assertArrayEquals(BODY, reply.get(60, SECONDS).getBody());
  }

  @Test
  void largeMessageWaitsAtItsLeaderUntilTheConsumersNodeHasRoom() throws Exception {
    byte[] body = new byte[3 << 20];
    new Random(1).nextBytes(body);
    first.createChannel().queueDeclare("far", false, false, false, null);
    Channel channel = second.createChannel();
    channel.queueDeclare("far", false, false, false, null);
    BlockingQueue<byte[]> got = new LinkedBlockingQueue<>();
    MemoryPool pool = cluster.server(1).broker().memory().deliveries;
    try (Lease all = pool.lease(pool.limit())) {
      all.granted().get(60, SECONDS);
      channel.basicConsume("far", true, (tag, delivery) -> got.add(delivery.getBody()), tag -> {});
      channel.basicPublish("", "far", null, body);
      channel.basicPublish("", "far", null, BODY);
      Await.strictly("the delivery to wait", pool::isContended);
      assertNull(got.poll());
    }
    assertArrayEquals(body, got.poll(60, SECONDS));
    assertArrayEquals(BODY, got.poll(60, SECONDS));
    Await.strictly(
        "the leader's lease", () -> cluster.server(0).broker().memory().reads.used() == 0);
  }
}
