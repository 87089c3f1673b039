package io.castellan.server.amqp.connection;

import static java.util.Objects.requireNonNull;
import static java.util.concurrent.TimeUnit.SECONDS;
import static org.junit.jupiter.api.Assertions.assertArrayEquals;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.rabbitmq.client.Channel;
import com.rabbitmq.client.Connection;
import com.rabbitmq.client.ConnectionFactory;
import com.rabbitmq.client.Delivery;
import io.castellan.amqp.protocol.BasicMethod;
import io.castellan.amqp.protocol.BasicProperties;
import io.castellan.amqp.protocol.ChannelMethod;
import io.castellan.amqp.protocol.Frames;
import io.castellan.amqp.protocol.TxMethod;
import io.castellan.server.amqp.MemoryCluster;
import io.castellan.server.amqp.MemoryLog;
import io.castellan.server.amqp.broker.AmqpBroker;
import io.castellan.server.amqp.broker.DirectReplies;
import io.castellan.server.amqp.definition.ShardId;
import io.castellan.server.amqp.frontend.SocketOutput;
import io.castellan.server.amqp.message.MemoryPool;
import io.castellan.server.amqp.message.MemoryPool.Lease;
import io.castellan.server.amqp.message.MessageMemory;
import io.castellan.server.lifecycle.Closer;
import io.castellan.testing.Await;
import io.netty.buffer.ByteBuf;
import java.io.IOException;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Large messages and slow clients on a node whose pools have room for one such message. */
@Tag("slow")
class BackpressureTest {
  /** More than the buffers of a socket hold. */
  private static final byte[] LARGE = new byte[8 << 20];

  private static final byte[] MEDIUM = new byte[300_000];
  private static final byte[] SMALL = {7};
  private static final long ROOM_BYTES = 10 << 20;

  private static MemoryCluster cluster;
  private static AmqpBroker broker;
  private static MessageMemory memory;
  private final Closer clients = new Closer();
  private Channel channel;

  @BeforeAll
  static void start(@TempDir Path root) throws Exception {
    new Random(1).nextBytes(LARGE);
    cluster = new MemoryCluster(root);
    broker =
        cluster
            .start(
                0,
                Map.of(
                    "heartbeat",
                    "0",
                    "max_message_size",
                    "536870912",
                    "tcp_listen_options.sndbuf",
                    "131072"))
            .broker();
    memory = broker.memory();
    pools().forEach(pool -> pool.add(pool.limit() - room(pool)));
  }

  private static List<MemoryPool> pools() {
    return List.of(
        memory.arrivals,
        memory.deadLetters,
        memory.writes,
        memory.deliveries,
        memory.reads,
        memory.sockets);
  }

  /** The cleaner leases more of the writes than one message. */
  private static long room(MemoryPool pool) {
    return pool.equals(memory.writes) ? pool.limit() : ROOM_BYTES;
  }

  private static long used(MemoryPool pool) {
    return pool.used() - pool.limit() + room(pool);
  }

  @AfterAll
  static void stop() {
    cluster.close();
  }

  @BeforeEach
  void connect() throws Exception {
    channel = newChannel();
  }

  @AfterEach
  void everythingIsReturned() throws Exception {
    clients.close();
    Await.strictly(
        "empty pools",
        () -> pools().stream().allMatch(pool -> used(pool) == 0 && !pool.isContended()));
    Await.strictly("no connections", () -> connections() == 0);
  }

  private static int connections() {
    return cluster.server(0).connections().describe().join().size();
  }

  private Channel newChannel() throws Exception {
    ConnectionFactory factory = cluster.factory(0);
    factory.setRequestedHeartbeat(0);
    Connection connection = factory.newConnection();
    clients.add((AutoCloseable) connection::abort);
    Channel opened = connection.createChannel();
    opened.confirmSelect();
    return opened;
  }

  private RawAmqpClient raw() throws IOException {
    return clients.add(new RawAmqpClient(cluster.server(0).addresses().get(0)));
  }

  private void fill(String queue, byte[]... bodies) throws Exception {
    channel.queueDeclare(queue, true, false, false, null);
    for (byte[] body : bodies) {
      channel.basicPublish("", queue, null, body);
    }
    channel.waitForConfirmsOrDie(60_000);
  }

  private static BlockingQueue<Delivery> consume(Channel on, String queue) throws IOException {
    BlockingQueue<Delivery> got = new LinkedBlockingQueue<>();
    on.basicConsume(queue, false, queue, (tag, delivery) -> got.add(delivery), tag -> {});
    return got;
  }

  private static Delivery next(BlockingQueue<Delivery> got) throws InterruptedException {
    return requireNonNull(got.poll(60, SECONDS), "nothing was delivered");
  }

  @Test
  void busyClientsKeepTheirMessagesAndHoldNobodyUp() throws Exception {
    fill("busy", LARGE, LARGE, LARGE, LARGE);
    RawAmqpClient acking = raw();
    RawAmqpClient noAck = raw();
    RawAmqpClient getting = raw();
    RawAmqpClient returned = raw();
    acking.consume("busy", false);
    noAck.consume("busy", true);
    getting.send(1, new BasicMethod.Get("busy", true));
    returned.write(RawAmqpClient.publish("nowhere", LARGE));
    Await.strictly("one message for each", () -> channel.messageCount("busy") == 1);

    assertArrayEquals(LARGE, channel.basicGet("busy", true).getBody());
    assertArrayEquals(LARGE, acking.bodyOf(BasicMethod.Deliver.class));
    assertArrayEquals(LARGE, noAck.bodyOf(BasicMethod.Deliver.class));
    assertArrayEquals(LARGE, getting.bodyOf(BasicMethod.GetOk.class));
    assertArrayEquals(LARGE, returned.bodyOf(BasicMethod.Return.class));
  }

  @Test
  void busyConnectionGetsOneLargeMessageForAllItsConsumers() throws Exception {
    RawAmqpClient busy = raw();
    List<String> queues = List.of("fan-1", "fan-2", "fan-3");
    for (String queue : queues) {
      fill(queue);
      channel.queueBind(queue, "amq.fanout", "");
      busy.consume(queue, true);
      Await.strictly("the consumer", () -> channel.consumerCount(queue) == 1);
    }
    channel.basicPublish("amq.fanout", "", null, LARGE);
    fill("behind-fan", LARGE);
    Await.strictly("the first delivery", () -> used(memory.sockets) >= SocketOutput.CHUNK_BYTES);
    assertArrayEquals(LARGE, channel.basicGet("behind-fan", true).getBody());
    busy.close();
    Await.strictly(
        "the messages that were never sent",
        () ->
            channel.messageCount("fan-1")
                    + channel.messageCount("fan-2")
                    + channel.messageCount("fan-3")
                == 2);
  }

  @Test
  void messagesOfAllSizesKeepTheirOrderThroughTheSpool() throws Exception {
    byte[][] bodies =
        IntStream.range(0, 60)
            .mapToObj(i -> Arrays.copyOfRange(LARGE, i, i + (1 << (i * 7 % 20))))
            .toArray(byte[][]::new);
    fill("mixed", bodies);
    RawAmqpClient slow = raw();
    slow.consume("mixed", true);
    for (int i = 0; i < bodies.length; i++) {
      if (i % 20 == 1) {
        Await.strictly("a backlog", () -> used(memory.deliveries) > 0);
        try (Lease all = memory.deliveries.lease(ROOM_BYTES)) {
          all.granted().get(60, SECONDS);
        }
      }
      assertArrayEquals(bodies[i], slow.bodyOf(BasicMethod.Deliver.class));
    }
  }

  @Test
  void clientThatNeverReadsIsDroppedOnlyIfTheDiskHasNoRoomEither() throws Exception {
    fill("no-disk", LARGE);
    fill("no-disk-other", LARGE);
    long limit = broker.alarms().diskLimit();
    broker.alarms().setDiskLimit(Long.MAX_VALUE);
    try {
      raw().consume("no-disk", false);
      Await.strictly("the first delivery", () -> used(memory.sockets) >= SocketOutput.CHUNK_BYTES);
      consume(channel, "no-disk-other");
      Await.strictly("the second to wait", memory.deliveries::isContended);
      assertEquals(2, connections());
      Await.strictly(
          "the drop",
          () -> {
            cluster.skip(200);
            return connections() == 1;
          });
      Await.strictly("the requeue", () -> channel.messageCount("no-disk") == 1);
    } finally {
      broker.alarms().setDiskLimit(limit);
      Await.strictly(
          "the end of the alarm",
          () -> {
            broker.checkAlarms().get();
            return broker.blockedReason() == null;
          });
    }
  }

  @Test
  void messageThatWasHeldBackDoesNotCountAsReturned() throws Exception {
    channel.queueDeclare(
        "limit", true, false, false, Map.of("x-queue-type", "quorum", "x-delivery-limit", 0));
    channel.basicPublish("", "limit", null, MEDIUM);
    fill("small", SMALL);
    try (Lease all = memory.deliveries.lease(ROOM_BYTES)) {
      all.granted().get(60, SECONDS);
      BlockingQueue<Delivery> got = consume(channel, "limit");
      Await.strictly("the delivery to wait", memory.deliveries::isContended);
      assertArrayEquals(SMALL, next(consume(channel, "small")).getBody());
      channel.basicCancel("limit");
      assertNull(got.poll());
    }
    assertArrayEquals(MEDIUM, channel.basicGet("limit", true).getBody());
  }

  @Test
  void globalPrefetchCountsLargeMessages() throws Exception {
    fill("global-1", MEDIUM, MEDIUM);
    fill("global-2", MEDIUM, MEDIUM);
    channel.basicQos(1, true);
    BlockingQueue<Delivery> got = new LinkedBlockingQueue<>();
    for (String queue : List.of("global-1", "global-2")) {
      channel.basicConsume(queue, false, (tag, delivery) -> got.add(delivery), tag -> {});
    }
    for (int left = 3; left >= 0; left--) {
      long tag = next(got).getEnvelope().getDeliveryTag();
      assertEquals(left, channel.messageCount("global-1") + channel.messageCount("global-2"));
      channel.basicAck(tag, false);
    }
  }

  @Test
  void repliesWaitForABusyRequester() throws Exception {
    fill("requests");
    RawAmqpClient requester = raw();
    requester.consume(DirectReplies.QUEUE, true);
    requester.send(1, new BasicMethod.Publish("", "requests", false, false));
    requester.write(
        Frames.wrapContent(
            1, BasicProperties.EMPTY.withReplyTo(DirectReplies.QUEUE).toBytes(), SMALL, 0));
    String replyTo = next(consume(channel, "requests")).getProperties().getReplyTo();
    for (int i = 0; i < 4; i++) {
      channel.basicPublish("", replyTo, null, LARGE);
    }
    channel.waitForConfirmsOrDie(60_000);
    assertFalse(memory.deliveries.isOverdrawn());
    for (int i = 0; i < 4; i++) {
      assertArrayEquals(LARGE, requester.bodyOf(BasicMethod.Deliver.class));
    }
  }

  @Test
  void publisherThatStopsInsideABodyLetsOthersGoFirst() throws Exception {
    fill("turns");
    RawAmqpClient slow = raw();
    ByteBuf frames = RawAmqpClient.publish("turns", LARGE);
    slow.write(frames.readSlice(1000));
    Await.strictly("its lease", () -> used(memory.arrivals) == LARGE.length);
    fill("turns", LARGE);
    slow.write(frames);
    Await.strictly("both messages", () -> channel.messageCount("turns") == 2);
  }

  @Test
  void storedMessageLeavesTheBudgetBeforeItsConfirm() throws Exception {
    long before = broker.alarms().memoryUsed();
    fill("budget", LARGE);
    assertTrue(broker.alarms().memoryUsed() - before < LARGE.length / 2);
  }

  @Test
  void transactionReachesTheLogAMessageAtATime() throws Exception {
    fill("tx");
    ShardId shard = requireNonNull(broker.definitions().queue("/", "tx")).shard();
    MemoryLog log = cluster.log(shard.topic(), shard.partition());
    RawAmqpClient client = raw();
    client.send(1, new TxMethod.Select());
    for (int i = 0; i < 3; i++) {
      client.write(RawAmqpClient.publish("tx", Arrays.copyOf(LARGE, 6 << 20)));
    }
    try (Lease most = memory.writes.lease(memory.writes.limit() - ROOM_BYTES)) {
      most.granted().get(60, SECONDS);
      log.hold();
      client.send(1, new TxMethod.Commit());
      Await.strictly("the second message to wait", memory.writes::isContended);
    } finally {
      log.release();
    }
    client.skipTo(TxMethod.CommitOk.class);
    assertEquals(3, channel.messageCount("tx"));
  }

  @Test
  void publisherIsNotBlockedForEverByItsOwnMessages() throws Exception {
    fill("own");
    long limit = broker.alarms().memoryLimit();
    RawAmqpClient client = raw();
    client.send(1, new TxMethod.Select());
    client.write(RawAmqpClient.publish("own", LARGE));
    client.send(1, new TxMethod.Select());
    client.skipTo(TxMethod.SelectOk.class);
    client.skipTo(TxMethod.SelectOk.class);
    try {
      Await.strictly(
          "the alarm",
          () -> {
            broker.alarms().setMemoryLimit(broker.alarms().memoryUsed() - LARGE.length / 2);
            return broker.blockedReason() != null;
          });
      ByteBuf rest = RawAmqpClient.publish("own", SMALL);
      Frames.writeMethod(rest, 1, new TxMethod.Commit());
      client.write(rest);
      client.skipTo(TxMethod.CommitOk.class);
    } finally {
      broker.alarms().setMemoryLimit(limit);
    }
    assertEquals(2, channel.messageCount("own"));
  }

  @Test
  void messageThatTheMemoryCannotCarryIsRefusedAtItsHeader() throws Exception {
    RawAmqpClient client = raw();
    client.send(1, new BasicMethod.Publish("", "any", false, false));
    ByteBuf header = Frames.wrapContent(1, new byte[2], new byte[0], 0);
    client.write(header.setLong(11, memory.maxPublishBytes() + 1));
    var close = (ChannelMethod.Close) client.skipTo(ChannelMethod.Close.class).method();
    assertEquals(406, close.replyCode());
    assertTrue(close.replyText().endsWith("the memory of node node0@localhost can carry"));
  }

  @Test
  void largeMessagesThatWaitSurviveAChangeOfLeader() throws Exception {
    fill("failover", MEDIUM, SMALL, MEDIUM);
    ShardId shard = requireNonNull(broker.definitions().queue("/", "failover")).shard();
    BlockingQueue<Delivery> got;
    try (Lease all = memory.deliveries.lease(ROOM_BYTES)) {
      all.granted().get(60, SECONDS);
      got = consume(channel, "failover");
      Await.strictly("the delivery to wait", memory.deliveries::isContended);
      cluster.log(shard.topic(), shard.partition()).beginEpoch();
      Await.strictly("the new leader's deliveries", () -> channel.messageCount("failover") == 0);
    }
    for (byte[] body : List.of(MEDIUM, SMALL, MEDIUM)) {
      Delivery delivery = next(got);
      assertArrayEquals(body, delivery.getBody());
      assertFalse(delivery.getEnvelope().isRedeliver());
    }
  }

  @Test
  void largeDeadLetterWaitsForMemoryAndSmallOnesDoNot() throws Exception {
    fill("dead");
    for (String queue : List.of("dying-large", "dying-small")) {
      channel.queueDeclare(
          queue,
          false,
          false,
          false,
          Map.of(
              "x-message-ttl",
              0,
              "x-dead-letter-exchange",
              "",
              "x-dead-letter-routing-key",
              "dead"));
    }
    BlockingQueue<Delivery> dead = consume(channel, "dead");
    try (Lease all = memory.deadLetters.lease(ROOM_BYTES)) {
      all.granted().get(60, SECONDS);
      channel.basicPublish("", "dying-large", null, MEDIUM);
      Await.strictly("the letter to wait", memory.deadLetters::isContended);
      channel.basicPublish("", "dying-small", null, SMALL);
      assertArrayEquals(SMALL, next(dead).getBody());
    }
    assertArrayEquals(MEDIUM, next(dead).getBody());
  }
}
