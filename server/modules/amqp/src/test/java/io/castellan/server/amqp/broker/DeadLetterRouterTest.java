package io.castellan.server.amqp.broker;

import static java.util.Objects.requireNonNull;
import static org.junit.jupiter.api.Assertions.assertEquals;

import com.rabbitmq.client.AMQP;
import com.rabbitmq.client.Channel;
import com.rabbitmq.client.Connection;
import io.castellan.server.amqp.MemoryCluster;
import io.castellan.server.amqp.definition.Definition.Queue;
import io.castellan.server.amqp.definition.QueueSettings;
import io.castellan.server.amqp.definition.ShardId;
import io.castellan.server.amqp.message.Message;
import io.castellan.server.amqp.shard.Forwarding;
import io.castellan.server.amqp.shard.Forwarding.Result;
import io.castellan.testing.Await;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicBoolean;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Dead letters whose targets stall or refuse. */
class DeadLetterRouterTest {
  private MemoryCluster cluster;
  private Channel channel;

  @BeforeEach
  void start(@TempDir Path root) throws Exception {
    cluster = new MemoryCluster(root);
    cluster.start(0, Map.of());
    channel = cluster.connect(0).createChannel();
  }

  @AfterEach
  void stop() {
    channel.getConnection().abort();
    cluster.close();
  }

  private ShardId declare(String name, Map<String, Object> arguments) throws IOException {
    channel.queueDeclare(name, true, false, false, arguments);
    return requireNonNull(cluster.server(0).broker().definitions().queue("/", name)).shard();
  }

  private void awaitCount(String queue, int count) throws Exception {
    Await.strictly(count + " messages in " + queue, () -> channel.messageCount(queue) >= count);
  }

  @Test
  void aStalledTargetDelaysOnlyItsOwnDeadLettersWhichKeepTheirOrder() throws Exception {
    ShardId stalled = declare("stalled", Map.of("x-queue-type", "quorum"));
    declare("healthy", Map.of());
    List<ShardId> shards = new ArrayList<>();
    for (int i = 0; i <= 6; i++) {
      shards.add(
          declare(
              "q" + i,
              Map.of(
                  "x-message-ttl",
                  0,
                  "x-dead-letter-exchange",
                  "",
                  "x-dead-letter-routing-key",
                  i == 0 ? "stalled" : "healthy")));
    }
    assertEquals(shards.get(0), shards.get(6));
    cluster.log(stalled.topic(), stalled.partition()).hold();
    for (int i = 0; i < 60; i++) {
      channel.basicPublish("", i < 30 ? "q0" : "q6", null, new byte[100_000 + i]);
    }
    awaitCount("healthy", 30);

    cluster.log(stalled.topic(), stalled.partition()).release();
    awaitCount("stalled", 30);
    for (int i = 0; i < 30; i++) {
      assertEquals(100_000 + i, channel.basicGet("stalled", true).getBody().length);
    }
  }

  @Test
  void aNewBindingReleasesADeadLetterBehindOneWithoutARoute() throws Exception {
    declare("dead", Map.of());
    declare(
        "q",
        Map.of(
            "x-queue-type", "quorum",
            "x-message-ttl", 0,
            "x-dead-letter-exchange", "amq.direct",
            "x-dead-letter-strategy", "at-least-once",
            "x-overflow", "reject-publish"));
    channel.queueBind("q", "amq.fanout", "");
    channel.basicPublish("amq.fanout", "never", null, new byte[1]);
    channel.basicPublish("amq.fanout", "later", null, new byte[1]);
    var exchange = requireNonNull(cluster.server(0).broker().router().table("/", "amq.direct"));
    Await.strictly(
        "several offers",
        () -> {
          cluster.skip(500);
          return exchange.publishedIn() >= 8;
        });

    channel.queueBind("dead", "amq.direct", "later");
    awaitCount("dead", 1);
  }

  @ParameterizedTest
  @ValueSource(strings = {"deleted", "auto-delete", "exclusive"})
  void rejectedMessagesOutliveTheirQueueAndLeaveItsNameFree(String end) throws Exception {
    ShardId stalled = declare("dead", Map.of("x-queue-type", "quorum"));
    cluster.log(stalled.topic(), stalled.partition()).hold();
    try (Connection connection = cluster.connect(0)) {
      Channel own = connection.createChannel();
      own.queueDeclare(
          "q",
          true,
          end.equals("exclusive"),
          end.equals("auto-delete"),
          Map.of("x-dead-letter-exchange", "", "x-dead-letter-routing-key", "dead"));
      for (int i = 0; i < 30; i++) {
        own.basicPublish("", "q", null, new byte[100_000 + i]);
        own.basicReject(own.basicGet("q", false).getEnvelope().getDeliveryTag(), false);
      }
      own.basicCancel(own.basicConsume("q", (tag, delivery) -> {}, tag -> {}));
      if (end.equals("deleted")) {
        own.queueDelete("q");
      }
    }
    declare("q", Map.of());

    cluster.log(stalled.topic(), stalled.partition()).release();
    awaitCount("dead", 30);
    for (int i = 0; i < 30; i++) {
      assertEquals(100_000 + i, channel.basicGet("dead", true).getBody().length);
    }
    assertEquals(0, channel.messageCount("q"));
  }

  @Test
  void aStalledQueueTakesADelayedMessageButNoPublishThatLooksLikeOne() throws Exception {
    ShardId stalled = declare("dead", Map.of("x-queue-type", "quorum"));
    declare(
        "q",
        Map.of(
            "x-max-length", 1, "x-dead-letter-exchange", "", "x-dead-letter-routing-key", "dead"));
    channel.exchangeDeclare(
        "later", "x-delayed-message", true, false, Map.of("x-delayed-type", "fanout"));
    channel.queueBind("q", "later", "");
    cluster.log(stalled.topic(), stalled.partition()).hold();
    channel.confirmSelect();
    Await.strictly(
        "the queue refuses a publish",
        () -> {
          cluster.skip(500); // A longer step would count as a pause.
          return !publishDelayed(-5);
        });
    channel.queuePurge("q");

    publishDelayed(5);
    awaitCount("q", 1);
    cluster.log(stalled.topic(), stalled.partition()).release();
  }

  @Test
  void aLeaderThatCannotCommitReleasesNoDelayedMessage() throws Exception {
    AmqpBroker broker = cluster.server(0).broker();
    channel.queueDeclare("q", false, false, false, Map.of());
    channel.exchangeDeclare(
        "later", "x-delayed-message", true, false, Map.of("x-delayed-type", "fanout"));
    channel.queueBind("q", "later", "");
    channel.confirmSelect();
    publishDelayed(20_000);
    ShardId shard =
        requireNonNull(broker.definitions().queue("/", Queue.delayName("later"))).shard();
    var log = cluster.log(shard.topic(), shard.partition());
    int records = log.records().size();
    log.hold();
    cluster.skip(20_000);

    Await.strictly("the leader appends", () -> log.records().size() > records);
    assertEquals(0, channel.messageCount("q"));
    log.release();
    awaitCount("q", 1);
  }

  private boolean publishDelayed(int delayMs) throws Exception {
    var properties = new AMQP.BasicProperties.Builder().headers(Map.of("x-delay", delayMs)).build();
    channel.basicPublish("later", "", properties, new byte[1]);
    return channel.waitForConfirms();
  }

  @Test
  void retriesDoNotFloodTheDeadLetterQueueOfAFullTarget() throws Exception {
    declare("overflow", Map.of());
    declare(
        "full",
        Map.of(
            "x-max-length",
            1,
            "x-overflow",
            "reject-publish-dlx",
            "x-dead-letter-exchange",
            "",
            "x-dead-letter-routing-key",
            "overflow"));
    declare("other", Map.of("x-max-length", 1, "x-overflow", "reject-publish"));
    declare(
        "q",
        Map.of(
            "x-queue-type",
            "quorum",
            "x-message-ttl",
            0,
            "x-dead-letter-exchange",
            "amq.fanout",
            "x-dead-letter-strategy",
            "at-least-once",
            "x-overflow",
            "reject-publish"));
    channel.queueBind("full", "amq.fanout", "");
    channel.queueBind("other", "amq.fanout", "");
    for (int size = 1; size <= 3; size++) {
      channel.basicPublish("", "q", null, new byte[size]);
    }
    awaitCount("overflow", 2);
    // The other queue shows the retries.
    for (int i = 0; i < 3; i++) {
      awaitCount("other", 1);
      channel.basicGet("other", true);
    }
    assertEquals(2, channel.messageCount("overflow"));

    // They are still owed, and a new queue need not wait.
    declare("new", Map.of());
    channel.queueBind("new", "amq.fanout", "");
    awaitCount("new", 2);
  }

  @Test
  void aPostponedOfferIsMadeAfterThreeMinutes() throws Exception {
    declare(
        "full",
        Map.of(
            "x-max-length",
            1,
            "x-overflow",
            "reject-publish-dlx",
            "x-dead-letter-exchange",
            "none"));
    assertEquals(Result.STORED, offer("full", new HashMap<>()));
    Map<Long, Long> nextOfferMs = new HashMap<>();
    assertEquals(Result.REFUSED, offer("full", nextOfferMs));
    channel.queuePurge("full");
    assertEquals(Result.REFUSED, offer("full", nextOfferMs));
    nextOfferMs.replaceAll((queue, atMs) -> atMs - 180_000);
    assertEquals(Result.STORED, offer("full", nextOfferMs));
  }

  private Result offer(String name, Map<Long, Long> nextOfferMs) throws Exception {
    AmqpBroker broker = cluster.server(0).broker();
    Queue queue = requireNonNull(broker.definitions().queue("/", name));
    Message message =
        new Message("", "", List.of(), new byte[2], new byte[1], true, 0, Message.NO_TTL);
    CompletableFuture<Result> result = new CompletableFuture<>();
    broker.forward(
        new Forwarding(
            queue,
            QueueSettings.unlimited(queue.type()),
            message,
            null,
            true,
            nextOfferMs,
            new AtomicBoolean()),
        result::complete);
    return result.get();
  }

  @Test
  void aDelayQueueExpiresOnceAStalledShardCommitsAgain() throws Exception {
    AmqpBroker broker = cluster.server(0).broker();
    ShardId stalled = declare("stalled", Map.of("x-queue-type", "quorum"));
    Await.strictly("all shards are served", () -> broker.shardHealth().served());
    cluster.log(stalled.topic(), stalled.partition()).hold();
    channel.basicPublish("", "stalled", null, new byte[1]);
    Await.strictly("the stall is noticed", () -> !broker.shardHealth().served());
    cluster.log(stalled.topic(), stalled.partition()).release();
    channel.queueDeclare(
        "q", true, false, false, Map.of("x-expires", 600, "x-dead-letter-exchange", ""));
    Await.strictly("the queue expires", () -> broker.definitions().queue("/", "q") == null);
  }

  @Test
  void aDeadLetterIsRepeatedOnlyToTheQueueThatRefusedIt() throws Exception {
    declare("full", Map.of("x-max-length", 1, "x-overflow", "reject-publish"));
    declare("healthy", Map.of());
    declare(
        "q",
        Map.of(
            "x-queue-type",
            "quorum",
            "x-message-ttl",
            0,
            "x-dead-letter-exchange",
            "amq.fanout",
            "x-dead-letter-strategy",
            "at-least-once",
            "x-overflow",
            "reject-publish"));
    channel.queueBind("full", "amq.fanout", "");
    channel.queueBind("healthy", "amq.fanout", "");
    channel.basicPublish("", "q", null, new byte[1]);
    channel.basicPublish("", "q", null, new byte[2]);
    awaitCount("healthy", 2);
    awaitCount("full", 1);
    channel.queuePurge("full");
    awaitCount("full", 1);
    assertEquals(2, channel.messageCount("healthy"));
  }
}
