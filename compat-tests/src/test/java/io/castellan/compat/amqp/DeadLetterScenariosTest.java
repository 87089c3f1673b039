package io.castellan.compat.amqp;

import static io.castellan.compat.amqp.Messages.awaitReady;
import static io.castellan.compat.amqp.Messages.bytes;
import static io.castellan.compat.amqp.Messages.drain;
import static io.castellan.compat.amqp.Messages.header;
import static io.castellan.compat.amqp.Messages.headers;
import static io.castellan.compat.amqp.Messages.properties;
import static io.castellan.compat.amqp.Messages.publish;
import static io.castellan.compat.amqp.Messages.take;
import static io.castellan.compat.amqp.Messages.text;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertInstanceOf;
import static org.junit.jupiter.api.Assertions.assertNull;

import com.rabbitmq.client.Channel;
import com.rabbitmq.client.Delivery;
import com.rabbitmq.client.GetResponse;
import java.util.Date;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.stream.Collectors;

/** Message TTLs, length and delivery limits, and the dead letters that they cause. */
class DeadLetterScenariosTest {
  @OnBothServers
  void rejectedMessageCarriesItsHistory(Vhost vhost, QueueType type) throws Exception {
    Channel channel = declare(vhost, type, Map.of());
    channel.queueBind("q", "amq.direct", "key");
    publish(channel, "amq.direct", "key", properties().expiration("600000").build(), "1");

    channel.basicReject(take(channel, "q").getEnvelope().getDeliveryTag(), false);

    GetResponse dead = take(channel, "dead");
    assertEquals("", dead.getEnvelope().getExchange());
    assertEquals("dead", dead.getEnvelope().getRoutingKey());
    assertFalse(dead.getEnvelope().isRedeliver());
    assertNull(dead.getProps().getExpiration());
    Map<?, ?> death = deaths(dead).get(0);
    assertInstanceOf(Date.class, death.remove("time"));
    assertEquals(
        Map.of(
            "queue", "q",
            "reason", "rejected",
            "count", 1L,
            "exchange", "amq.direct",
            "routing-keys", List.of("key"),
            "original-expiration", "600000"),
        death);
    for (String prefix : List.of("x-first-death-", "x-last-death-")) {
      assertEquals("q", header(dead.getProps(), prefix + "queue"));
      assertEquals("rejected", header(dead.getProps(), prefix + "reason"));
      assertEquals("amq.direct", header(dead.getProps(), prefix + "exchange"));
    }
  }

  @OnBothServers
  void deadLetterKeyReplacesTheCcKeysButNotTheHeader(Vhost vhost) throws Exception {
    Channel channel = declare(vhost, QueueType.CLASSIC, Map.of());
    QueueType.CLASSIC.declare(channel, "first", deadLettering("q", Map.of()));
    publish(channel, "", "first", headers(Map.of("CC", List.of("copy"))), "1");

    channel.basicReject(take(channel, "first").getEnvelope().getDeliveryTag(), false);
    channel.basicReject(take(channel, "q").getEnvelope().getDeliveryTag(), false);

    GetResponse dead = take(channel, "dead");
    assertEquals(List.of("copy"), header(dead.getProps(), "CC"));
    assertEquals(List.of("q"), deaths(dead).get(0).get("routing-keys"));
    assertEquals(List.of("first", "copy"), deaths(dead).get(1).get("routing-keys"));
  }

  @OnBothServers
  void messagesExpireByTheLowerOfBothTtls(Vhost vhost, QueueType type) throws Exception {
    Channel channel = declare(vhost, type, Map.of("x-message-ttl", 600_000));
    type.declare(channel, "brief", deadLettering("dead", Map.of("x-message-ttl", 50)));

    publish(channel, "", "q", properties().expiration("50").build(), "own");
    publish(channel, "q", "stays");
    assertEquals("own: q expired 1", history(take(channel, "dead")));
    publish(channel, "", "brief", properties().expiration("600000").build(), "queue's");

    assertEquals("queue's: brief expired 1", history(take(channel, "dead")));
    assertEquals(List.of("stays"), drain(channel, "q"));
  }

  @OnBothServers
  void zeroTtlDeliversOnlyToAWaitingConsumer(Vhost vhost, QueueType type) throws Exception {
    Channel channel = declare(vhost, type, Map.of("x-message-ttl", 0));

    publish(channel, "q", "early");
    assertEquals("early: q expired 1", history(take(channel, "dead")));
    Inbox inbox = Inbox.consume(channel, "q");
    publish(channel, "q", "awaited");

    assertEquals(List.of("awaited"), inbox.next(1));
  }

  @OnBothServers
  void retryLoopCountsDeathsByQueueAndReason(Vhost vhost, QueueType type) throws Exception {
    Channel channel = vhost.channel();
    type.declare(channel, "work", deadLettering("wait", Map.of()));
    type.declare(channel, "wait", deadLettering("work", Map.of("x-message-ttl", 10)));
    publish(channel, "work", "1");

    for (int i = 0; i < 3; i++) {
      channel.basicNack(take(channel, "work").getEnvelope().getDeliveryTag(), false, false);
    }

    GetResponse message = take(channel, "work");
    assertEquals("1: wait expired 3, work rejected 3", history(message));
    assertEquals("work", header(message.getProps(), "x-first-death-queue"));
    assertEquals("wait", header(message.getProps(), "x-last-death-queue"));
  }

  @OnBothServers
  void republishedMessageStartsANewHistory(Vhost vhost) throws Exception {
    Channel channel = declare(vhost, QueueType.CLASSIC, Map.of("x-max-length", 0));
    QueueType.CLASSIC.declare(channel, "back", deadLettering("q", Map.of("x-max-length", 0)));
    publish(channel, "q", "1");
    GetResponse first = take(channel, "dead");

    publish(channel, "", "dead", first.getProps(), "2");
    assertEquals("2: q maxlen 1", history(take(channel, "dead")));
    publish(channel, "", "back", first.getProps(), "3");

    GetResponse again = take(channel, "dead");
    assertEquals("3: q maxlen 1, back maxlen 1", history(again));
    assertEquals("back", header(again.getProps(), "x-first-death-queue"));
  }

  @OnBothServers
  void deadLetterRoutingKeyReplacesTheCopiesAndKeepsTheirHeader(Vhost vhost) throws Exception {
    Channel channel = declare(vhost, QueueType.CLASSIC, Map.of("x-max-length", 0));
    QueueType.CLASSIC.declare(channel, "first", deadLettering("q", Map.of("x-max-length", 0)));
    QueueType.CLASSIC.declare(channel, "copy");

    publish(
        channel,
        "",
        "first",
        Messages.headers(Map.of("CC", List.of("copy"), "BCC", List.of("blind"))),
        "1");

    GetResponse dead = take(channel, "dead");
    assertEquals(List.of("copy"), header(dead.getProps(), "CC"));
    assertEquals(List.of("q"), deaths(dead).get(0).get("routing-keys"));
    assertEquals(List.of("first", "copy"), deaths(dead).get(1).get("routing-keys"));
    assertEquals(List.of("1"), drain(channel, "copy"));
  }

  @OnBothServers
  void cycleWithoutARejectionDropsTheMessage(Vhost vhost, QueueType type) throws Exception {
    Channel channel = vhost.channel();
    type.declare(channel, "q", Map.of("x-dead-letter-exchange", "amq.fanout", "x-max-length", 1));
    channel.queueBind("q", "amq.fanout", "");
    channel.queueBind(QueueType.CLASSIC.declare(channel, "dead"), "amq.fanout", "");

    publish(channel, "q", "1", "2");

    assertEquals("1: q maxlen 1", history(take(channel, "dead")));
    assertEquals(List.of("2"), drain(channel, "q"));
    // Dead letters keep their order, so a further one would come before this one.
    publish(channel, "q", "3", "4");
    assertEquals("3: q maxlen 1", history(take(channel, "dead")));
  }

  @OnBothServers
  void lengthLimitsDropTheHead(Vhost vhost, QueueType type) throws Exception {
    Channel channel = declare(vhost, type, Map.of("x-max-length", 2, "x-max-length-bytes", 10));
    publish(channel, "q", "unacked");
    take(channel, "q");

    publish(channel, "q", "1", "2", "3");
    assertEquals("1: q maxlen 1", history(take(channel, "dead")));
    publish(channel, "q", "ten bytes!");

    assertEquals(List.of("2", "3"), Inbox.consume(channel, "dead").next(2));
    assertEquals(List.of("ten bytes!"), drain(channel, "q"));
  }

  @OnBothServers
  void lengthLimitAppliesToARequeuedMessageBeforeItIsDelivered(Vhost vhost) throws Exception {
    Channel channel = declare(vhost, QueueType.CLASSIC, Map.of("x-max-length", 1));
    channel.basicQos(1);
    Inbox inbox = Inbox.consume(channel, "q");
    publish(channel, "q", "1", "2");

    channel.basicReject(inbox.next().getEnvelope().getDeliveryTag(), true);

    assertEquals(List.of("2"), inbox.next(1));
    assertEquals("1: q maxlen 1", history(take(channel, "dead")));
  }

  @OnBothServers
  void fullQueueRejectsPublishes(Vhost vhost, QueueType type) throws Exception {
    Channel channel =
        declare(vhost, type, Map.of("x-max-length", 2, "x-overflow", "reject-publish"));
    List<String> accepted = type == QueueType.CLASSIC ? List.of("1", "2") : List.of("1", "2", "3");
    publish(channel, "q", accepted.toArray(String[]::new));

    // A quorum queue tells publishers that it is full some time after it confirms.
    awaitReady(channel, "q", accepted.size());
    channel.basicPublish("", "q", null, bytes("too many"));

    assertFalse(channel.waitForConfirms(AmqpNode.TIMEOUT_MS));
    GetResponse first = take(channel, "q");
    assertEquals(accepted.subList(1, accepted.size()), drain(channel, "q"));
    // Dead letters keep their order, so the refused message would come before this one.
    channel.basicReject(first.getEnvelope().getDeliveryTag(), false);
    assertEquals("1: q rejected 1", history(take(channel, "dead")));
  }

  @OnBothServers
  void rejectedPublishCanBeDeadLettered(Vhost vhost) throws Exception {
    Map<String, Object> limit = Map.of("x-max-length", 1, "x-overflow", "reject-publish-dlx");
    Channel channel = declare(vhost, QueueType.CLASSIC, limit);
    publish(channel, "q", "1");

    channel.basicPublish("", "q", null, bytes("2"));

    assertFalse(channel.waitForConfirms(AmqpNode.TIMEOUT_MS));
    assertEquals("2: q maxlen 1", history(take(channel, "dead")));
    assertEquals(List.of("1"), drain(channel, "q"));
  }

  @OnBothServers
  void deliveryLimitEndsAPoisonMessage(Vhost vhost) throws Exception {
    Channel channel = declare(vhost, QueueType.QUORUM, Map.of("x-delivery-limit", 2));
    publish(channel, "q", "poison");
    Inbox inbox = Inbox.consume(channel, "q");

    for (long count = 0; count <= 2; count++) {
      Delivery delivery = inbox.next();
      assertEquals(count == 0 ? null : count, header(delivery.getProperties(), "x-delivery-count"));
      channel.basicReject(delivery.getEnvelope().getDeliveryTag(), true);
    }

    assertEquals("poison: q delivery_limit 1", history(take(channel, "dead")));
    assertEquals(List.of(), inbox.cancel());
  }

  @OnBothServers
  void atLeastOnceStrategyDeadLetters(Vhost vhost) throws Exception {
    Map<String, Object> strategy =
        Map.of("x-dead-letter-strategy", "at-least-once", "x-overflow", "reject-publish");
    Channel channel = declare(vhost, QueueType.QUORUM, strategy);

    publish(channel, "", "q", properties().expiration("1").build(), "1");

    assertEquals("1: q expired 1", history(take(channel, "dead")));
  }

  /** Declares {@code q}, whose dead letters go to the classic queue {@code dead}. */
  private static Channel declare(Vhost vhost, QueueType type, Map<String, Object> arguments)
      throws Exception {
    Channel channel = vhost.channel();
    QueueType.CLASSIC.declare(channel, "dead");
    type.declare(channel, "q", deadLettering("dead", arguments));
    return channel;
  }

  private static Map<String, Object> deadLettering(String queue, Map<String, Object> others) {
    Map<String, Object> arguments = new HashMap<>(others);
    arguments.put("x-dead-letter-exchange", "");
    arguments.put("x-dead-letter-routing-key", queue);
    return arguments;
  }

  private static List<Map<?, ?>> deaths(GetResponse message) {
    List<?> deaths = assertInstanceOf(List.class, header(message.getProps(), "x-death"));
    return deaths.stream().<Map<?, ?>>map(death -> (Map<?, ?>) death).toList();
  }

  /** Returns the body, and the queue, reason and count of each death. */
  private static String history(GetResponse message) {
    return deaths(message).stream()
        .map(death -> death.get("queue") + " " + death.get("reason") + " " + death.get("count"))
        .collect(Collectors.joining(", ", text(message.getBody()) + ": ", ""));
  }
}
