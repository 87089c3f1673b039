package io.castellan.server.amqp.management;

import static org.junit.jupiter.api.Assertions.assertEquals;

import com.fasterxml.jackson.databind.JsonNode;
import com.rabbitmq.client.AMQP;
import com.rabbitmq.client.Channel;
import com.rabbitmq.client.Connection;
import io.castellan.server.amqp.MemoryCluster;
import io.castellan.server.amqp.broker.AmqpBroker;
import io.castellan.server.amqp.definition.Definition.Member;
import io.castellan.server.http.HttpApi;
import io.castellan.server.json.JsonMappers;
import io.castellan.testing.Await;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** What monitors see of one node's queues, when they ask another. */
class QueueCountsTest {
  private static MemoryCluster cluster;
  private Channel channel;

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
    channel = cluster.connect(0).createChannel();
    channel.confirmSelect();
  }

  @AfterEach
  void disconnect() throws IOException {
    channel.getConnection().close();
  }

  private void publish(String queue, int count) throws Exception {
    for (int i = 0; i < count; i++) {
      channel.basicPublish("", queue, null, new byte[10]);
    }
    channel.waitForConfirmsOrDie(60_000);
  }

  private static List<Long> get(String path, String... fields) throws IOException {
    HttpApi.Request request =
        new HttpApi.Request("GET", "/api/" + path, "Basic Z3Vlc3Q6Z3Vlc3Q=", "127.0.0.1", "");
    JsonNode json =
        JsonMappers.DEFAULT.readTree(cluster.server(1).management().call(request).body());
    return Stream.of(fields).map(field -> json.findPath(field).asLong(-1)).toList();
  }

  private static long metric(String name) {
    return Stream.of(0, 1)
        .flatMap(node -> cluster.server(node).management().readMetrics().join().families().stream())
        .filter(family -> family.name().equals(name))
        .mapToLong(family -> ((Number) family.samples().get(0).value()).longValue())
        .sum();
  }

  @Test
  void deadLettersWithoutARouteAreCountedUntilTheirQueueIsDeleted() throws Exception {
    channel.queueDeclare(
        "stuck",
        true,
        false,
        false,
        Map.of(
            "x-queue-type",
            "quorum",
            "x-message-ttl",
            0,
            "x-dead-letter-exchange",
            "amq.topic",
            "x-dead-letter-strategy",
            "at-least-once",
            "x-overflow",
            "reject-publish"));
    publish("stuck", 5);
    Await.eventually(() -> {
      for (String path : List.of("queues", "queues/%2F/stuck")) {
        assertEquals(List.of(5L, 0L, 5L), get(path, "messages", "messages_ready", "messages_dlx"));
        assertEquals(
            List.of(50L, 0L, 50L),
            get(path, "message_bytes", "message_bytes_unacknowledged", "message_bytes_dlx"));
      }
      assertEquals(List.of(5L), get("overview", "messages"));
      assertEquals(List.of(5L), get("vhosts", "messages"));
      assertEquals(5, metric("rabbitmq_queue_messages"));
      assertEquals(1, metric("rabbitmq_queues"));
    });

    channel.queueDelete("stuck");
    Await.eventually(() -> assertEquals(0, metric("rabbitmq_queue_messages")));
  }

  @Test
  void anExchangeCountsItsDelayedMessages() throws Exception {
    channel.exchangeDeclare(
        "later", "x-delayed-message", true, false, Map.of("x-delayed-type", "direct"));
    channel.basicPublish(
        "later",
        "",
        new AMQP.BasicProperties.Builder().headers(Map.of("x-delay", 3_600_000)).build(),
        new byte[1]);
    channel.waitForConfirmsOrDie(60_000);
    Await.eventually(() -> assertEquals(List.of(1L), get("exchanges", "messages_delayed")));
    assertEquals(List.of(1L), get("exchanges/%2F/later", "messages_delayed"));
    Await.eventually(() -> assertEquals(0, metric("rabbitmq_queue_messages")));
  }

  @Test
  void aSampleHasTheSumsOfAllQueuesAndTheNumbersOfThoseThatHaveChanged() throws Exception {
    for (String queue : List.of("idle", "busy")) {
      channel.queueDeclare(queue, false, true, false, Map.of("x-message-ttl", 3_600_000));
      publish(queue, 2);
    }
    ClusterQuery query = new ClusterQuery(cluster.server(1).broker());
    Map<Member, Long> cursors = new ConcurrentHashMap<>();
    Await.eventually(() -> assertEquals(Map.of("", 4L), lengths(query.sample(cursors).get())));
    publish("busy", 1);
    assertEquals(Map.of("", 5L, "busy", 3L), lengths(query.sample(cursors).get()));
    assertEquals(
        Map.of("", 5L, "busy", 3L, "idle", 2L),
        lengths(query.sample(new ConcurrentHashMap<>()).get()));
  }

  @Test
  void aNodeThatCannotReportChangesIsAskedForAllItsQueues(@TempDir Path root) throws Exception {
    try (MemoryCluster older = new MemoryCluster(root)) {
      AmqpBroker broker = older.start(0, Map.of()).broker();
      broker
          .peers()
          .serve(
              NodeReporter.CHANGES,
              (link, cursor) -> CompletableFuture.failedFuture(new IOException("not served")));
      try (Connection connection = older.connect(0)) {
        connection.createChannel().queueDeclare("q", false, true, false, null);
        assertEquals(
            Map.of("", 0L, "q", 0L),
            lengths(new ClusterQuery(broker).sample(new ConcurrentHashMap<>()).get()));
      }
    }
  }

  /** Returns the messages by queue, and the vhost's under an empty name. */
  private static Map<String, Long> lengths(StatTotals sample) {
    return sample.all().keySet().stream()
        .filter(key -> key.stat() == StatGroup.LENGTHS && key.vhost().equals("/"))
        .collect(Collectors.toMap(StatGroup.Key::name, key -> sample.get(key)[0]));
  }
}
