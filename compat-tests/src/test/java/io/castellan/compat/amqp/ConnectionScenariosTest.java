package io.castellan.compat.amqp;

import static io.castellan.compat.amqp.Messages.bytes;
import static io.castellan.compat.amqp.Messages.drain;
import static io.castellan.compat.amqp.Messages.properties;
import static io.castellan.compat.amqp.Messages.publish;
import static io.castellan.compat.amqp.Messages.text;
import static io.castellan.compat.amqp.Refusals.closeReason;
import static io.castellan.compat.amqp.Refusals.roundTrip;
import static org.junit.jupiter.api.Assertions.assertDoesNotThrow;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.rabbitmq.client.AMQP;
import com.rabbitmq.client.Channel;
import com.rabbitmq.client.Connection;
import com.rabbitmq.client.ConnectionFactory;
import com.rabbitmq.client.Method;
import com.rabbitmq.client.Recoverable;
import com.rabbitmq.client.RecoveryListener;
import com.rabbitmq.client.impl.AMQImpl;
import com.rabbitmq.client.impl.LongStringHelper;
import io.castellan.testing.Await;
import java.io.IOException;
import java.net.InetAddress;
import java.net.Socket;
import java.time.Duration;
import java.util.HexFormat;
import java.util.List;
import java.util.Map;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import javax.net.ssl.SSLContext;
import javax.net.ssl.SSLException;
import javax.net.ssl.SSLSocket;
import org.junit.jupiter.api.Test;

/** The handshake, heartbeats, alarms, malformed frames and other protocols. */
class ConnectionScenariosTest {
  private static final String OWN_HEADER = "414d515000000901";

  @OnBothServers
  void serverAnnouncesItsCapabilitiesAndLimits(Vhost vhost) throws Exception {
    ConnectionFactory factory = vhost.factory();
    factory.setRequestedChannelMax(0);
    factory.setRequestedHeartbeat(0);
    Connection connection = vhost.connect(factory);

    assertEquals(
        Stream.of(
                "publisher_confirms",
                "exchange_exchange_bindings",
                "basic.nack",
                "consumer_cancel_notify",
                "connection.blocked",
                "consumer_priorities",
                "authentication_failure_close",
                "per_consumer_qos",
                "direct_reply_to")
            .collect(Collectors.toMap(name -> name, name -> true)),
        connection.getServerProperties().get("capabilities"));
    String version = String.valueOf(connection.getServerProperties().get("version"));
    assertTrue(version.matches("\\d+\\.\\d+\\.\\d+.*"), version);
    assertEquals(2_047, connection.getChannelMax());
    assertEquals(131_072, connection.getFrameMax());
    assertEquals(60, connection.getHeartbeat());
  }

  @OnBothServers
  void amqplainLoginWorks(Vhost vhost) throws Exception {
    try (RawConnection raw = new RawConnection(vhost.node().amqpPort())) {
      raw.start("AMQPLAIN", bytes("\5LOGINS\0\0\0\5guest\bPASSWORDS\0\0\0\5guest"));

      assertEquals(2_047, raw.expect(AMQP.Connection.Tune.class).getChannelMax());
    }
  }

  @OnBothServers
  void loginCanTakeAChallenge(Vhost vhost) throws Exception {
    vhost.node().assumeOwned();
    for (String password : List.of("guest", "wrong")) {
      try (RawConnection raw = new RawConnection(vhost.node().amqpPort())) {
        raw.start("RABBIT-CR-DEMO", bytes("guest"));
        assertEquals(
            "Please tell me your password",
            raw.expect(AMQP.Connection.Secure.class).getChallenge().toString());
        raw.send(
            0,
            new AMQImpl.Connection.SecureOk(
                LongStringHelper.asLongString("My password is " + password)));

        if (password.equals("guest")) {
          raw.expect(AMQP.Connection.Tune.class);
        } else {
          assertEquals(403, raw.expect(AMQP.Connection.Close.class).getReplyCode());
        }
      }
    }
  }

  @OnBothServers
  void framesBeforeTheLoginAreSmall(Vhost vhost) throws Exception {
    ConnectionFactory factory = vhost.factory();
    factory.getClientProperties().put("padding", "x".repeat(7_000));
    assertTrue(vhost.connect(factory).isOpen());

    factory.getClientProperties().put("padding", "x".repeat(8_192));
    assertThrows(IOException.class, () -> vhost.connect(factory));
  }

  @OnBothServers
  void silentClientGetsHeartbeatsAndIsThenDropped(Vhost vhost) throws Exception {
    try (RawConnection raw = RawConnection.open(vhost, 1)) {
      long start = System.nanoTime();

      String received = HexFormat.of().formatHex(raw.readToEnd());

      assertTrue(received.matches("(08000000000000ce)+"), received);
      assertTrue(Duration.ofNanos(System.nanoTime() - start).toMillis() > 1_000);
    }
  }

  /** In amqplib, connection.close overtakes queued acks, and a failed write ends the process. */
  @OnBothServers
  void clientMayStillWriteAfterCloseOk(Vhost vhost) throws Exception {
    try (RawConnection raw = RawConnection.open(vhost, 0)) {
      raw.openChannel(1);
      raw.send(0, new AMQImpl.Connection.Close(200, "", 0, 0));
      raw.expect(AMQP.Connection.CloseOk.class);
      roundTrip(vhost.channel()); // By now a server that closes at once has done so.

      for (int tag = 1; tag <= 100; tag++) {
        raw.send(1, new AMQImpl.Basic.Ack(tag, false));
        assertDoesNotThrow(raw::flush);
      }
    }
  }

  @OnBothServers
  void clientRecoversItsTopologyAfterAForcedClose(Vhost vhost) throws Exception {
    String user = vhost.addUser("", ".*", ".*", ".*");
    ConnectionFactory factory = vhost.factory(user);
    factory.setAutomaticRecoveryEnabled(true);
    factory.setNetworkRecoveryInterval(100);
    Connection connection = vhost.connect(factory);
    CompletableFuture<String> reason = new CompletableFuture<>();
    connection.addShutdownListener(signal -> reason.complete(closeReason(signal)));
    Channel channel = connection.createChannel();
    channel.queueBind(channel.queueDeclare().getQueue(), "amq.fanout", "");
    Inbox inbox = Inbox.consume(channel, "");
    CountDownLatch recovered = new CountDownLatch(1);
    ((Recoverable) connection)
        .addRecoveryListener(
            new RecoveryListener() {
              @Override
              public void handleRecovery(Recoverable recoverable) {
                recovered.countDown();
              }

              @Override
              public void handleRecoveryStarted(Recoverable recoverable) {}
            });

    vhost.node().delete("connections/username/" + user);

    assertEquals(
        "connection 320 CONNECTION_FORCED - Closed via management plugin",
        reason.get(AmqpNode.TIMEOUT_MS, TimeUnit.MILLISECONDS));
    assertTrue(recovered.await(AmqpNode.TIMEOUT_MS, TimeUnit.MILLISECONDS));
    publish(vhost.channel(), "amq.fanout", "", properties().build(), "1");
    assertEquals(List.of("1"), inbox.next(1));
  }

  @OnBothServers
  void memoryAlarmBlocksPublishersAndNotConsumers(Vhost vhost) throws Exception {
    assertBlocks(vhost, "low on memory", "set_vm_memory_high_watermark", "0.000001", "0.6");
  }

  @OnBothServers
  void diskAlarmBlocksPublishersAndNotConsumers(Vhost vhost) throws Exception {
    assertBlocks(vhost, "low on disk", "set_disk_free_limit", "1000000GB", "50MB");
  }

  @OnBothServers
  void protocolErrorsCloseTheConnection(Vhost vhost) throws Exception {
    Method publish = new AMQP.Basic.Publish.Builder().build();
    Method select = new AMQImpl.Tx.Select();

    assertCloses(vhost, "504 CHANNEL_ERROR - expected 'channel.open'", raw -> raw.send(2, select));
    assertCloses(
        vhost,
        "504 CHANNEL_ERROR - second 'channel.open' seen",
        raw -> raw.send(1, new AMQImpl.Channel.Open("")));
    assertCloses(
        vhost,
        "505 UNEXPECTED_FRAME - expected content header for class 60,"
            + " got non content header frame instead",
        raw -> {
          raw.send(1, publish);
          raw.send(1, select);
        });
    assertCloses(
        vhost,
        "505 UNEXPECTED_FRAME - expected method frame, got non method frame instead",
        raw -> raw.sendContent(1, properties().build(), new byte[0]));
    assertCloses(
        vhost,
        "540 NOT_IMPLEMENTED - active=false",
        raw -> raw.send(1, new AMQImpl.Channel.Flow(false)));
    QueueType.CLASSIC.declare(vhost.channel(), "q");
    assertCloses(
        vhost,
        "530 NOT_ALLOWED - attempt to reuse consumer tag 't'",
        raw -> {
          Method consume =
              new AMQP.Basic.Consume.Builder().queue("q").consumerTag("t").nowait().build();
          raw.send(1, consume);
          raw.send(1, consume);
        });
    assertCloses(vhost, "501 FRAME_ERROR - ", raw -> raw.write(hex("01000100000004005a000aff")));
    assertCloses(vhost, "501 FRAME_ERROR - ", raw -> raw.write(hex("09000100000000ce")));
    assertCloses(vhost, "501 FRAME_ERROR - ", raw -> raw.write(hex("0100017fffffff")));
    roundTrip(vhost.channel());
  }

  @OnBothServers
  void otherProtocolsGetTheSupportedHeader(Vhost vhost) throws Exception {
    Map<String, byte[]> openings =
        Map.of(
            "AMQP 0-10", hex("414d51500101000a"),
            "MQTT", hex("100c00044d5154540402003c0000"),
            "STOMP", bytes("CONNECT\naccept-version:1.2\nhost:/\n\n\0"));

    for (var opening : openings.entrySet()) {
      String answer = HexFormat.of().formatHex(answer(vhost.node(), opening.getValue()));
      // RabbitMQ offers AMQP 1.0 to a client that it does not recognize.
      boolean rabbit = vhost.node().product() == Product.RABBITMQ;
      assertTrue(
          answer.equals(OWN_HEADER) || (rabbit && answer.equals("414d515003010000")),
          opening.getKey() + ": " + answer);
    }
  }

  /** RabbitMQ speaks AMQP 1.0, so this runs on Castellan alone. */
  @Test
  void amqp10GetsTheSupportedHeader() throws Exception {
    for (String header : List.of("414d515000010000", "414d515003010000")) {
      byte[] answer = answer(Product.CASTELLAN.shared(), hex(header));

      assertEquals(OWN_HEADER, HexFormat.of().formatHex(answer));
    }
  }

  @OnBothServers
  void httpAndTlsClientsFailAtOnce(Vhost vhost) throws Exception {
    byte[] answer = answer(vhost.node(), bytes("GET / HTTP/1.1\r\nHost: localhost\r\n\r\n"));
    assertTrue(text(answer).startsWith("AMQP"), text(answer));

    try (Socket socket =
        SSLContext.getDefault()
            .getSocketFactory()
            .createSocket(InetAddress.getLoopbackAddress(), vhost.node().amqpPort())) {
      socket.setSoTimeout(AmqpNode.TIMEOUT_MS);
      assertThrows(SSLException.class, ((SSLSocket) socket)::startHandshake);
    }
  }

  private static void assertBlocks(
      Vhost vhost, String reason, String command, String alarming, String normal) throws Exception {
    Channel consumer = vhost.channel();
    publish(consumer, QueueType.CLASSIC.declare(consumer, "q"), "before");
    consumer = vhost.connect().createChannel();
    Connection connection = vhost.connect();
    BlockingQueue<String> events = new LinkedBlockingQueue<>();
    connection.addBlockedListener(events::add, () -> events.add("unblocked"));
    Channel publisher = connection.createChannel();
    publisher.confirmSelect();

    try {
      assertEquals(0, vhost.node().command("rabbitmqctl", command, alarming).exitCode());
      Await.until(
          "the alarm",
          Duration.ofSeconds(30),
          () -> vhost.node().http("GET", "health/checks/alarms", "").status() == 503);
      // RabbitMQ lets the first message through, and only then stops reading.
      publisher.basicPublish("", "nowhere", null, bytes("first"));
      assertEquals(reason, events.poll(AmqpNode.TIMEOUT_MS, TimeUnit.MILLISECONDS));
      publisher.basicPublish("", "q", null, bytes("held"));
      assertThrows(TimeoutException.class, () -> publisher.waitForConfirms(200));
      assertEquals(List.of("before"), drain(consumer, "q"));
    } finally {
      assertEquals(0, vhost.node().command("rabbitmqctl", command, normal).exitCode());
    }

    assertEquals("unblocked", events.poll(AmqpNode.TIMEOUT_MS, TimeUnit.MILLISECONDS));
    publisher.waitForConfirmsOrDie(AmqpNode.TIMEOUT_MS);
    assertEquals(List.of("held"), drain(consumer, "q"));
  }

  private interface Misuse {
    void send(RawConnection connection) throws IOException;
  }

  /** Checks the start of the reason, since RabbitMQ's framing errors end in Erlang terms. */
  private static void assertCloses(Vhost vhost, String expected, Misuse misuse) throws IOException {
    try (RawConnection raw = RawConnection.open(vhost, 0)) {
      raw.openChannel(1);
      misuse.send(raw);
      AMQP.Connection.Close close = raw.expect(AMQP.Connection.Close.class);
      String reason = close.getReplyCode() + " " + close.getReplyText();
      assertTrue(reason.startsWith(expected), () -> "Expected " + expected + ", got " + reason);
    }
  }

  private static byte[] answer(AmqpNode node, byte[] opening) throws IOException {
    try (RawConnection raw = new RawConnection(node.amqpPort())) {
      raw.write(opening);
      return raw.readToEnd();
    }
  }

  private static byte[] hex(String digits) {
    return HexFormat.of().parseHex(digits);
  }
}
