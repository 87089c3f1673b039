package io.castellan.compat.amqp;

import static java.nio.charset.StandardCharsets.UTF_8;
import static java.util.Objects.requireNonNull;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.rabbitmq.client.AMQP.BasicProperties;
import com.rabbitmq.client.Channel;
import com.rabbitmq.client.Connection;
import io.castellan.testing.Await;
import io.castellan.testing.CompatibilityMatrix;
import io.castellan.testing.FreePorts;
import java.io.IOException;
import java.io.InputStream;
import java.net.URI;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Date;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/**
 * What needs a node of its own: keys of rabbitmq.conf, the start-up log, and the node's counters.
 */
@Tag("slow")
class ServerOptionsTest {
  private static final List<String> CONFIG =
      List.of(
          "quorum_queue.property_equivalence.relaxed_checks_on_redeclaration = true",
          "message_interceptors.incoming.set_header_timestamp.overwrite = false",
          "message_interceptors.incoming.set_header_routing_node.overwrite = true");

  @ParameterizedTest
  @EnumSource
  void optionsApplyAlike(Product product, @TempDir Path directory) throws Exception {
    CompatibilityMatrix.sample(product == Product.CASTELLAN);
    TestCertificates tls = SharedNodes.certificates();
    int tlsPort = FreePorts.free();
    List<String> config = new ArrayList<>(CONFIG);
    config.add("listeners.ssl.default = 127.0.0.1:" + tlsPort);
    config.add("ssl_options.certfile = " + tls.certificateFile());
    config.add("ssl_options.keyfile = " + tls.keyFile());
    config.add("prometheus.tcp.ip = 127.0.0.1");
    int metricsPort = FreePorts.free();
    config.add("prometheus.tcp.port = " + metricsPort);
    try (AmqpNode node =
            AmqpNode.start(product, directory, List.of("rabbitmq_prometheus"), config);
        Connection connection = node.factory().newConnection()) {
      countsMessages(connection, metricsPort);
      relaxesRedeclarations(connection);
      stampsMessages(node, connection.createChannel());

      // What the modules of Testcontainers wait for, given the plug-ins of RabbitMQ's image.
      String log = node.process().output();
      assertTrue(log.contains("Server startup complete; 4 plugins started."), log);
      assertTrue(log.contains("started TCP listener on 127.0.0.1:" + node.amqpPort()), log);
      assertTrue(log.contains("started TLS (SSL) listener on 127.0.0.1:" + tlsPort), log);
    }
  }

  private static void countsMessages(Connection connection, int metricsPort) throws Exception {
    Channel channel = connection.createChannel();
    channel.queueDeclare("dead", true, false, false, null);
    channel.queueBind("dead", "amq.direct", "");
    Map<String, Map<String, Object>> queues =
        Map.of(
            "full", Map.of("x-max-length", 0),
            "expiring", Map.of("x-message-ttl", 0, "x-dead-letter-exchange", "amq.direct"),
            "careful",
                Map.of(
                    "x-queue-type",
                    "quorum",
                    "x-dead-letter-exchange",
                    "amq.direct",
                    "x-overflow",
                    "reject-publish",
                    "x-dead-letter-strategy",
                    "at-least-once"),
            "limited", Map.of("x-queue-type", "quorum", "x-delivery-limit", 0));
    for (var queue : queues.entrySet()) {
      channel.queueDeclare(queue.getKey(), true, false, false, queue.getValue());
      channel.queueBind(queue.getKey(), "amq.fanout", "");
    }
    channel.basicPublish("", "nowhere", null, new byte[100]);
    channel.confirmSelect();
    channel.basicPublish("amq.fanout", "", null, new byte[101]);
    channel.waitForConfirmsOrDie(AmqpNode.TIMEOUT_MS);
    channel.basicReject(channel.basicGet("careful", false).getEnvelope().getDeliveryTag(), false);
    channel.basicReject(channel.basicGet("limited", false).getEnvelope().getDeliveryTag(), true);

    String expected =
        """
        global_messages_dead_lettered_confirmed_total rabbit_quorum_queue at_least_once 1
        global_messages_dead_lettered_delivery_limit_total rabbit_quorum_queue disabled 1
        global_messages_dead_lettered_expired_total rabbit_classic_queue at_most_once 1
        global_messages_dead_lettered_maxlen_total rabbit_classic_queue disabled 1
        global_messages_dead_lettered_rejected_total rabbit_classic_queue disabled 0
        global_messages_dead_lettered_rejected_total rabbit_quorum_queue at_least_once 1
        global_messages_received_confirm_total amqp091 1
        global_messages_routed_total amqp091 4
        global_publishers amqp091 1
        message_size_bytes_bucket amqp091 100 1
        message_size_bytes_bucket amqp091 1000 2
        message_size_bytes_bucket amqp091 +Inf 2
        message_size_bytes_count amqp091 2
        message_size_bytes_sum amqp091 201
        """;
    Await.until(
        "the counters",
        Duration.ofSeconds(30),
        () -> {
          List<String> samples = scrape(metricsPort);
          List<String> missing = expected.lines().filter(line -> !samples.contains(line)).toList();
          if (!missing.isEmpty()) {
            throw new IllegalStateException("missing " + missing);
          }
          return true;
        });
  }

  /** Returns each sample as its name, the values of its labels, and its value. */
  private static List<String> scrape(int port) throws IOException {
    try (InputStream in =
        URI.create("http://127.0.0.1:" + port + "/metrics").toURL().openStream()) {
      return new String(in.readAllBytes(), UTF_8)
          .lines()
          .map(line -> line.replaceAll("^rabbitmq_|\\w+=|\\.0$", "").replaceAll("[{}\", ]+", " "))
          .toList();
    }
  }

  private static void relaxesRedeclarations(Connection connection) throws IOException {
    Channel channel = connection.createChannel();
    channel.queueDeclare(
        "moved", true, false, false, Map.of("x-queue-type", "quorum", "x-max-length", 5));
    channel.queueDeclare("moved", false, false, true, Map.of("x-max-length", 5));
    channel.queueDeclare(
        "moved",
        true,
        true,
        false,
        Map.of("x-queue-type", "classic", "x-max-length", 5, "x-max-priority", 3));
    channel.queueDeclare("plain", true, false, false, null);

    assertInequivalent(connection, "moved", Map.of(), "x-max-length");
    assertInequivalent(
        connection, "moved", Map.of("x-queue-type", "stream", "x-max-length", 5), "x-queue-type");
    assertInequivalent(connection, "plain", Map.of("x-queue-type", "quorum"), "x-queue-type");
  }

  private static void assertInequivalent(
      Connection connection, String queue, Map<String, Object> arguments, String name) {
    IOException refusal =
        assertThrows(
            IOException.class,
            () -> connection.createChannel().queueDeclare(queue, true, false, false, arguments));
    assertTrue(
        String.valueOf(refusal.getCause()).contains("inequivalent arg '" + name),
        refusal::toString);
  }

  private static void stampsMessages(AmqpNode node, Channel channel) throws Exception {
    channel.confirmSelect();
    long beforeMs = System.currentTimeMillis();
    channel.basicPublish("", "plain", null, new byte[0]);
    BasicProperties own =
        new BasicProperties.Builder()
            .timestamp(Date.from(Instant.ofEpochSecond(5)))
            .headers(Map.of("timestamp_in_ms", 1L, "x-routed-by", "me"))
            .build();
    channel.basicPublish("", "plain", own, new byte[0]);
    channel.waitForConfirmsOrDie(AmqpNode.TIMEOUT_MS);
    node.http(
        "POST",
        "exchanges/%2F/amq.default/publish",
        """
        {"routing_key": "plain", "properties": {}, "payload": "", "payload_encoding": "string"}
        """);

    assertStamped(channel.basicGet("plain", true).getProps(), beforeMs);
    BasicProperties kept = channel.basicGet("plain", true).getProps();
    assertEquals(own.getTimestamp(), kept.getTimestamp());
    assertEquals(1L, kept.getHeaders().get("timestamp_in_ms"));
    assertEquals("rabbit@localhost", String.valueOf(kept.getHeaders().get("x-routed-by")));
    assertStamped(channel.basicGet("plain", true).getProps(), beforeMs);
  }

  private static void assertStamped(BasicProperties properties, long beforeMs) {
    long stampMs = (Long) requireNonNull(properties.getHeaders().get("timestamp_in_ms"));
    assertTrue(beforeMs <= stampMs && stampMs <= System.currentTimeMillis(), "" + stampMs);
    assertEquals(Instant.ofEpochSecond(stampMs / 1000), properties.getTimestamp().toInstant());
  }
}
