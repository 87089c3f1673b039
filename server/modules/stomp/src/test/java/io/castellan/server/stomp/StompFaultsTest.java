package io.castellan.server.stomp;

import static io.castellan.server.stomp.RawStompClient.frame;
import static io.castellan.server.stomp.RawStompClient.text;
import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static java.nio.charset.StandardCharsets.UTF_8;
import static java.util.Objects.requireNonNull;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.rabbitmq.client.AMQP;
import com.rabbitmq.client.Channel;
import com.rabbitmq.client.Connection;
import com.rabbitmq.client.ConnectionFactory;
import io.castellan.server.amqp.AmqpServer;
import io.castellan.server.amqp.MemoryCluster;
import io.castellan.server.amqp.MemoryLog;
import io.castellan.server.amqp.broker.Alarms;
import io.castellan.server.amqp.config.Plugins;
import io.castellan.server.amqp.definition.Definition;
import io.castellan.server.amqp.definition.Definition.Queue;
import io.castellan.server.amqp.definition.ShardId;
import io.castellan.server.amqp.frontend.ClientKind;
import io.castellan.server.amqp.frontend.Connections;
import io.castellan.server.heap.StateBudget;
import io.castellan.server.heap.StateKind;
import io.castellan.server.lifecycle.Closer;
import io.castellan.testing.Await;
import io.castellan.testing.Seeds;
import java.io.DataOutputStream;
import java.io.IOException;
import java.net.Socket;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.Scanner;
import java.util.Set;
import java.util.TreeSet;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.function.Executable;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Clients that misbehave or vanish. The scenarios in compat-tests cover what RabbitMQ defines. */
class StompFaultsTest {
  private static MemoryCluster cluster;
  private static AmqpServer server;
  private static Connection amqp;
  private static Channel channel;

  private final Closer clients = new Closer();

  @BeforeAll
  static void start(@TempDir Path root) throws Exception {
    cluster = new MemoryCluster(root).withFrontEnds((plugin, broker) -> new StompFrontEnd(broker));
    server =
        cluster.start(
            0,
            Map.of(
                "RABBITMQ_ENABLED_PLUGINS",
                Plugins.STOMP + "," + Plugins.WEB_STOMP,
                "web_stomp.tcp.ip",
                "127.0.0.1",
                "web_stomp.tcp.port",
                "0",
                "loopback_users.guest",
                "false",
                "stomp.listeners.tcp.default",
                "127.0.0.1:0",
                "heartbeat",
                "0",
                "max_message_size",
                "3000000"));
    ConnectionFactory factory = cluster.factory(0);
    factory.setRequestedHeartbeat(0);
    amqp = factory.newConnection();
    channel = amqp.createChannel();
  }

  @AfterAll
  static void stop() {
    amqp.abort();
    cluster.close();
  }

  @AfterEach
  void everySessionEnds() {
    clients.close();
    Await.eventually(() -> {
      Connections.Churn churn = server.connections().churn();
      assertEquals(1, churn.connectionsOpened() - churn.connectionsClosed());
      assertEquals(1, churn.channelsOpened() - churn.channelsClosed());
      assertEquals(0, server.broker().memory().arrivals.used());
      assertEquals(
          List.of(),
          server.broker().definitions().all(Queue.class).filter(Queue::autoDelete).toList());
    });
  }

  private RawStompClient open() throws IOException {
    return clients.add(new RawStompClient(server.addresses(ClientKind.STOMP).get(0)));
  }

  private RawStompClient connect() throws IOException {
    RawStompClient client = open();
    client.send("CONNECT accept-version:1.2").expect("CONNECTED");
    return client;
  }

  private static void declare(String queue) throws IOException {
    channel.queueDeclare(queue, true, false, false, null);
  }

  private static void awaitReady(String queue, int count) {
    Await.eventually(() -> assertEquals(count, channel.messageCount(queue)));
  }

  @Test
  void framesJustBeforeTheCloseTakeEffect() throws Exception {
    declare("hasty");
    open().write(frame("CONNECT", "") + frame("SEND destination:hasty", "x").repeat(3)).close();
    awaitReady("hasty", 3);
    connect().write(frame("SEND destination:hasty", "x".repeat(1000)).repeat(2000)).close();
    awaitReady("hasty", 2003);
  }

  @Test
  void framesBeforeAMalformedOneTakeEffectAndLaterOnesDoNot() throws Exception {
    String send = frame("SEND destination:malformed", "x");
    connect().write(send + frame("SEND oops", "") + send).expectFatal("Malformed frame");
    assertEquals(1, channel.messageCount("malformed"));
  }

  @Test
  void bodyOfAnHttpRequestIsNotRun() throws Exception {
    String request =
        " / HTTP/1.1\r\nHost:x\r\n\r\n\0"
            + frame("CONNECT", "")
            + frame("SEND destination:forged", "");
    // The listener knows the usual methods, and the decoder refuses the others.
    assertNull(open().write("POST" + request).read());
    open().write("PATCH" + request).expectFatal("Malformed frame");
    assertNull(server.broker().definitions().queue("/", "forged"));
  }

  @Test
  void clientThatHasNotLoggedInGetsLittleMemoryAndTime() throws Exception {
    open().write("SEND\ncontent-length:70000\n\n").expectFatal("Frame too large");
    RawStompClient flooding = open().write(frame("SEND", "").repeat(100));
    for (int i = 0; i < 15; i++) {
      flooding.expect("ERROR");
    }
    flooding.expectFatal("Illegal command");
    RawStompClient idle = open();
    idle.send("BEGIN").expect("ERROR");
    cluster.skip(10_000);
    assertNull(idle.read());
  }

  @Test
  void whatAmqpCannotCarryIsRefused() throws Exception {
    String name = "é".repeat(128);
    for (String header :
        List.of(
            name + ":x",
            "type:" + name,
            "reply-to:" + name,
            "destination:/topic/" + name,
            "x-dead-letter-exchange:" + name)) {
      connect().send("SEND " + header + " destination:poison").expectFatal("Invalid header");
    }
    connect()
        .send("SUBSCRIBE destination:/topic/a x-queue-name:" + name)
        .expectFatal("Invalid header");
    connect()
        .send("SEND destination:poison a:" + "x".repeat(130_000))
        .expectFatal("Frame too large");
    connect()
        .write(frame("SEND destination:poison", "x".repeat(3_000_001)))
        .expectFatal("precondition_failed");
    connect().call("SEND destination:poison a:" + "x".repeat(120_000), "fits");
    assertEquals("fits", new String(channel.basicGet("poison", true).getBody(), UTF_8));
  }

  @Test
  void badValueRefusesOnlyItsFrame() throws Exception {
    RawStompClient client = connect();
    for (String header : List.of("ack", "prefetch-count", "x-priority", "x-max-length")) {
      client.send("SUBSCRIBE destination:/topic/values id:1 receipt:1 " + header + ":x");
      assertTrue(text(client.expect("ERROR")).startsWith("'" + header + "' must be"));
    }
    client.send("SEND destination:/topic/values priority:256").expect("ERROR");
    client.call("SUBSCRIBE destination:/topic/values id:1");
    client.send("SEND content-length:x").expectFatal("Processing error");
  }

  @Test
  void alarmHoldsBackPublishersButNotSubscribers() throws Throwable {
    RawStompClient publisher = connect();
    RawStompClient subscriber = connect();
    publisher.call("SEND destination:alarm", "before");
    duringAlarm(
        () -> publisher.write(frame("SEND destination:alarm receipt:1", "during")),
        () -> {
          StompFrame message =
              subscriber.send("SUBSCRIBE destination:alarm ack:client").expect("MESSAGE");
          subscriber.call("ACK id:" + message.header("ack"));
        });
    publisher.expect("RECEIPT");
    assertEquals("during", text(subscriber.expect("MESSAGE")));
  }

  /** Makes a client run into an alarm, and checks the node while that client is blocked. */
  private static void duringAlarm(Executable publish, Executable check) throws Throwable {
    Alarms alarms = server.broker().alarms();
    long limit = alarms.diskLimit();
    alarms.setDiskLimit(Long.MAX_VALUE);
    try {
      Await.strictly(() -> isBlocking());
      publish.execute();
      Await.strictly(() ->
          server.connections().describe().get().stream()
              .anyMatch(info -> info.state().equals("blocked")));
      check.execute();
    } finally {
      alarms.setDiskLimit(limit);
      Await.strictly(() -> !isBlocking());
    }
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void largeCommitIsSubjectToBackPressure(boolean closes) throws Throwable {
    String queue = "large-commit-" + closes;
    RawStompClient client = connect().send("BEGIN transaction:t");
    client.write(frame("SEND transaction:t destination:" + queue, "x".repeat(10_000)).repeat(400));
    client.call("BEGIN transaction:other");
    duringAlarm(
        () -> client.send("COMMIT transaction:t receipt:1"),
        () -> {
          assertTrue(channel.messageCount(queue) < 200);
          if (closes) {
            client.close();
          }
        });
    if (closes) {
      awaitReady(queue, 400);
    } else {
      client.expect("RECEIPT");
      assertEquals(400, channel.messageCount(queue));
    }
  }

  @Test
  void commitWithAForbiddenExchangePublishesNothing() throws Exception {
    channel.exchangeDeclare("internal", "fanout", false, false, true, null);
    connect()
        .send("BEGIN transaction:t")
        .send("SEND transaction:t destination:first")
        .send("SEND transaction:t destination:/exchange/internal")
        .send("COMMIT transaction:t")
        .expectFatal("access_refused");
    assertEquals(0, channel.messageCount("first"));
  }

  @Test
  void stuckFrameOfAClosedSocketDoesNotKeepDeliveries() throws Exception {
    declare("stuck");
    channel.queueDeclare("kept", false, false, false, null);
    RawStompClient client = connect().send("SEND destination:/amq/queue/kept");
    client.send("SUBSCRIBE destination:/amq/queue/kept ack:client").expect("MESSAGE");
    ShardId shard = requireNonNull(server.broker().definitions().queue("/", "stuck")).shard();
    MemoryLog log = cluster.log(shard.topic(), shard.partition());
    log.hold();
    try {
      client.send("SEND destination:/amq/queue/stuck").send("SEND destination:stuck").close();
      Await.strictly(() -> server.connections().describe().get().size() == 1);
      assertEquals(0, channel.messageCount("kept"));
      cluster.skip(31_000);
      awaitReady("kept", 1);
    } finally {
      log.release();
    }
  }

  @Test
  void subscriptionThatOutlastsItsClientLeavesNoQueue() throws Exception {
    CompletableFuture<Boolean> deleted = new CompletableFuture<>();
    server
        .broker()
        .catalog()
        .listen((old, now) -> {
          if (old instanceof Definition.Queue queue && queue.name().equals("late")) {
            deleted.complete(true);
          }
        });
    MemoryLog log = cluster.log("__amqp_definitions", 0);
    log.hold();
    try {
      connect()
          .send(
              "SUBSCRIBE id:1 destination:/topic/late durable:true auto-delete:false x-queue-name:late")
          .close();
      Await.strictly(() -> server.connections().describe().get().size() == 1);
      cluster.skip(2000);
    } finally {
      log.release();
    }
    Await.strictly(deleted::isDone);
  }

  @Test
  void cumulativeAckLeavesAnEarlierSubscriptionWithTheSameIdAlone() throws Exception {
    RawStompClient client = connect().send("SUBSCRIBE id:1 ack:client destination:earlier");
    client.send("SEND destination:earlier").expect("MESSAGE");
    client.send("UNSUBSCRIBE id:1").send("SUBSCRIBE id:1 ack:client destination:later");
    client.send("SEND destination:later").expect("MESSAGE");
    String last = client.send("SEND destination:later").expect("MESSAGE").header("ack");
    client.send("ACK id:" + last).call("DISCONNECT");
    assertEquals(1, channel.messageCount("earlier"));
    assertEquals(0, channel.messageCount("later"));
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void largeWebSocketFrameIsSubjectToBackPressureAndOutlivesTheClose(boolean sendsClose)
      throws Throwable {
    String queue = "web-" + sendsClose;
    declare(queue);
    Socket page = logInFromPage("http://localhost", "CONNECTED");
    byte[] sends = frame("SEND destination:" + queue, "").repeat(20_000).getBytes(UTF_8);
    duringAlarm(
        () -> {
          DataOutputStream out = new DataOutputStream(page.getOutputStream());
          out.writeShort(0x81ff);
          out.writeLong(sends.length);
          out.writeInt(0);
          out.write(
              ByteBuffer.allocate(sends.length + 6)
                  .put(sends)
                  .putShort((short) (sendsClose ? 0x8880 : 0x8180))
                  .array());
          if (!sendsClose) {
            page.shutdownOutput();
          }
        },
        () -> {
          long used = server.broker().budget().budget().used(StateKind.MESSAGES);
          assertTrue(used > sends.length && used < 3_000_000, used + " bytes");
        });
    page.getInputStream().readAllBytes();
    awaitReady(queue, 20_000);
  }

  @Test
  void pageOfAnotherSiteCannotTypeTheDefaultCredentials() throws Exception {
    logInFromPage("https://other.example", "ERROR");
  }

  private Socket logInFromPage(String origin, String expected) throws IOException {
    Socket socket = clients.add(new Socket());
    socket.connect(server.addresses(ClientKind.WEB_STOMP).get(0));
    socket.setSoTimeout(60_000);
    String login = frame("CONNECT login:guest passcode:guest", "");
    String request =
        String.join(
            "\r\n",
            "GET /ws HTTP/1.1",
            "Upgrade: websocket",
            "Sec-WebSocket-Key: a",
            "Sec-WebSocket-Version: 13",
            "Origin: " + origin,
            "",
            "\201" + (char) (128 + login.length()) + "\0\0\0\0" + login);
    socket.getOutputStream().write(request.getBytes(ISO_8859_1));
    assertEquals(
        expected,
        new Scanner(socket.getInputStream(), ISO_8859_1).findWithinHorizon("CONNECTED|ERROR", 0));
    return socket;
  }

  private static boolean isBlocking() throws Exception {
    server.broker().checkAlarms().get();
    return server.broker().blockedReason() != null;
  }

  @Test
  void silentClientIsDroppedAndAnOperatorCanCloseAnother() throws Exception {
    RawStompClient other = connect();
    RawStompClient silent = open();
    silent.send("CONNECT heart-beat:1000,0").expect("CONNECTED");
    cluster.skip(3000);
    assertNull(silent.read());
    server.connections().close(info -> info.protocol().equals("STOMP 1.2"), "bye").get();
    assertEquals("CONNECTION_FORCED - bye", other.expectFatal("connection_forced"));
  }

  @Test
  void publisherCannotForgeFramesOrTheServersHeaders() throws Exception {
    RawStompClient client = connect();
    client.call("SUBSCRIBE destination:forgery id:1");
    Map<String, Object> headers =
        Map.of(
            "content-length",
            "0",
            "subscription",
            "2",
            "user-id",
            "admin",
            "nul",
            "\0ERROR",
            "lines",
            "\n\n");
    channel.basicPublish(
        "", "forgery", new AMQP.BasicProperties.Builder().headers(headers).build(), new byte[3]);
    Map<String, String> got = client.expect("MESSAGE").headers();
    got.keySet().retainAll(headers.keySet());
    assertEquals(Map.of("content-length", "3", "subscription", "1", "lines", "\n\n"), got);
  }

  @Test
  void cumulativeAckLeavesOtherSubscriptionsAlone() throws Exception {
    RawStompClient client = connect();
    String last = "";
    for (String queue : List.of("other", "acked")) {
      client.call("SUBSCRIBE ack:client destination:" + queue);
      last = client.send("SEND destination:" + queue).expect("MESSAGE").header("ack");
    }
    client.send("ACK id:" + last).call("DISCONNECT");
    assertEquals(1, channel.messageCount("other"));
    assertEquals(0, channel.messageCount("acked"));
  }

  @Test
  void ackFromAnEarlierConnectionSettlesNothing() throws Exception {
    String frames =
        frame("SEND destination:stale", "")
            + frame("SUBSCRIBE ack:client prefetch-count:1 destination:stale", "");
    String stale = connect().write(frames).expect("MESSAGE").header("ack");
    RawStompClient client = connect();
    client.write(frames).expect("MESSAGE");
    client.send("ACK id:" + stale).expectFatal("precondition_failed");
    assertEquals(1, channel.messageCount("stale"));
  }

  @Test
  void consumerTimeoutRequeues() throws Exception {
    channel.queueDeclare("late", true, false, false, Map.of("x-consumer-timeout", 1));
    RawStompClient client = connect().send("SEND destination:/amq/queue/late");
    client.send("SUBSCRIBE destination:/amq/queue/late ack:client").expect("MESSAGE");
    assertTrue(client.expectFatal("precondition_failed").contains("timed out"));
    assertEquals(1, channel.messageCount("late"));
  }

  @Test
  void rejectedCommitGetsNoReceipt() throws Exception {
    channel.queueDeclare(
        "full", true, false, false, Map.of("x-max-length", 0, "x-overflow", "reject-publish"));
    RawStompClient client = connect().send("BEGIN transaction:t");
    client.write(frame("SEND destination:/amq/queue/full transaction:t", "").repeat(2));
    StompFrame error = client.send("COMMIT transaction:t receipt:1").expect("ERROR");
    assertEquals("Message rejected", error.header("message"));
    assertEquals("1", error.header("receipt-id"));
    assertNull(client.read());
  }

  /** On a node of its own, because the shared one may still be freeing another test's messages. */
  @Test
  void openTransactionCountsAgainstTheBudget(@TempDir Path root) throws Exception {
    try (MemoryCluster own =
        new MemoryCluster(root).withFrontEnds((plugin, broker) -> new StompFrontEnd(broker))) {
      AmqpServer node =
          own.start(
              0,
              Map.of(
                  "RABBITMQ_ENABLED_PLUGINS",
                  Plugins.STOMP,
                  "stomp.listeners.tcp.default",
                  "127.0.0.1:0"));
      StateBudget.Scope budget = node.broker().budget();
      RawStompClient client =
          clients.add(new RawStompClient(node.addresses(ClientKind.STOMP).get(0)));
      client.send("CONNECT accept-version:1.2").expect("CONNECTED");
      client.send("BEGIN transaction:t");
      String send = frame("SEND destination:budget transaction:t", "x".repeat(500_000));
      long before = budget.used(StateKind.MESSAGES);
      client.write(send.repeat(4)).call("BEGIN transaction:other");
      Await.strictly(() -> budget.used(StateKind.MESSAGES) > before + 1_500_000);
      try (StateBudget.Account rest = budget.open(StateKind.MESSAGES)) {
        rest.add(budget.budget().limit());
        client.write(frame("BEGIN transaction:more", "x".repeat(1000)));
        assertTrue(client.expectFatal("precondition_failed").contains("no room"));
      }
      Await.strictly(() -> budget.used(StateKind.MESSAGES) < before + 500_000);
      try (Connection reader = own.connect(0)) {
        assertEquals(0, reader.createChannel().messageCount("budget"));
      }
    }
  }

  @Test
  void subscriberThatDoesNotReadHoldsUpNobodyAndLosesNothing() throws Exception {
    RawStompClient slow = connect();
    RawStompClient fast = connect();
    RawStompClient sender = connect();
    slow.call("SUBSCRIBE destination:/topic/wide x-queue-name:slow");
    fast.call("SUBSCRIBE destination:/topic/wide");
    String body = "x".repeat(500_000);
    for (int i = 0; i < 40; i++) {
      sender.call("SEND destination:/topic/wide", i + body);
      assertEquals(i + body, text(fast.expect("MESSAGE")));
    }
    assertTrue(channel.messageCount("slow") > 10);
    for (int i = 0; i < 40; i++) {
      assertEquals(i + body, text(slow.expect("MESSAGE")));
    }
  }

  /** Invariant: the queue holds exactly the messages with a committed SEND and no committed ACK. */
  @Test
  void randomHistoriesConserveMessages() throws Exception {
    for (int seed = 0; seed < Seeds.count(8); seed++) {
      Random random = new Random(seed);
      String queue = "history-" + seed;
      Set<String> expected = new TreeSet<>();
      for (int round = 0; round < 8; round++) {
        runSession(random, queue, round, expected);
        Await.strictly(() -> channel.consumerCount(queue) == 0);
        awaitReady(queue, expected.size());
      }
      while (!expected.isEmpty()) {
        assertTrue(
            expected.remove(new String(channel.basicGet(queue, true).getBody(), UTF_8)),
            "seed " + seed);
      }
    }
  }

  private void runSession(Random random, String queue, int round, Set<String> expected)
      throws IOException {
    RawStompClient client = connect().send("BEGIN transaction:t");
    boolean commits = random.nextBoolean();
    client.call("SUBSCRIBE ack:client-individual destination:" + queue);
    for (int i = expected.size(); i > 0; i--) {
      StompFrame message = client.expect("MESSAGE");
      boolean deferred = random.nextBoolean();
      if (random.nextBoolean()) {
        client.send(
            (random.nextBoolean() ? "ACK" : "NACK requeue:false")
                + " id:"
                + message.header("ack")
                + (deferred ? " transaction:t" : ""));
        assertTrue((deferred && !commits) || expected.remove(text(message)));
      }
    }
    client.call("UNSUBSCRIBE destination:" + queue);
    for (int i = random.nextInt(10); i > 0; i--) {
      boolean deferred = random.nextBoolean();
      client.write(
          frame("SEND destination:" + queue + (deferred ? " transaction:t" : ""), round + "-" + i));
      if (commits || !deferred) {
        expected.add(round + "-" + i);
      }
    }
    client.send(
        commits ? "COMMIT transaction:t" : pick(random, "ABORT", "BEGIN") + " transaction:t");
    client.send(pick(random, "DISCONNECT", "SEND oops", "SEND destination:/exchange/none"));
    readToEnd(client);
  }

  @Test
  void randomFramesNeverFailUnexpectedlyOrLeaveQueuesBehind() throws Exception {
    for (int seed = 0; seed < Seeds.count(200); seed++) {
      Random random = new Random(seed);
      StringBuilder frames = new StringBuilder();
      for (int i = 0; i < 12; i++) {
        frames.append(randomFrame(random));
      }
      if (seed % 4 == 0) {
        frames.insert(random.nextInt(frames.length()), pick(random, "\0", "\n", "\\", ":", "/"));
      }
      try (RawStompClient client = connect().write(frames + frame("DISCONNECT", "").repeat(2))) {
        if (random.nextInt(3) > 0) {
          assertFalse(readToEnd(client).contains("Processing error"), "seed " + seed);
        }
      }
    }
  }

  private static String randomFrame(Random random) {
    StringBuilder head =
        new StringBuilder(
            pick(
                random,
                "SEND SEND SEND SUBSCRIBE SUBSCRIBE UNSUBSCRIBE ACK NACK BEGIN COMMIT ABORT FOO"
                    .split(" ")));
    for (int i = random.nextInt(4); i > 0; i--) {
      head.append(' ')
          .append(
              pick(
                  random,
                  ("id:1 id:2 id:T_1@@s@@1 transaction:t transaction:t receipt:r receipt: ack:client durable:true reply-to:/temp-queue/a"
                          + " prefetch-count:1 x-max-length:-1 x-priority:a expiration:1 CC:a x-stream-offset:first destination: destination:/exchange/none")
                      .split(" ")));
    }
    head.append(" destination:")
        .append(
            pick(
                random,
                "fuzz",
                "/topic/#",
                "/topic/a",
                "/exchange/amq.fanout",
                "/queue/",
                "/reply-queue/",
                "/",
                "/amq/queue/amq.rabbitmq.reply-to"));
    return frame(head.toString(), "x");
  }

  private static String pick(Random random, String... choices) {
    return choices[random.nextInt(choices.length)];
  }

  /** Returns the bodies of the remaining frames. */
  private static List<String> readToEnd(RawStompClient client) throws IOException {
    List<String> bodies = new ArrayList<>();
    for (StompFrame frame = client.read(); frame != null; frame = client.read()) {
      bodies.add(text(frame));
    }
    return bodies;
  }
}
