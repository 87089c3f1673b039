package io.castellan.compat.amqp;

import static io.castellan.compat.amqp.Messages.awaitReady;
import static io.castellan.compat.amqp.Messages.drain;
import static io.castellan.compat.amqp.Messages.header;
import static io.castellan.compat.amqp.Messages.publish;
import static io.castellan.compat.amqp.Messages.ready;
import static io.castellan.compat.amqp.Messages.take;
import static io.castellan.compat.amqp.Messages.text;
import static io.castellan.compat.amqp.Refusals.assertRefused;
import static io.castellan.compat.amqp.Refusals.roundTrip;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.rabbitmq.client.Channel;
import com.rabbitmq.client.Connection;
import com.rabbitmq.client.DefaultConsumer;
import com.rabbitmq.client.Envelope;
import com.rabbitmq.client.GetResponse;
import java.util.List;
import java.util.Map;

/** Deliveries, prefetch, acknowledgements and the choice between consumers. */
class ConsumerScenariosTest {
  @OnBothServers
  void prefetchLimitsEachConsumer(Vhost vhost, QueueType type) throws Exception {
    Channel channel = vhost.channel();
    type.declare(channel, "q");
    publish(channel, "q", "1", "2", "3", "4", "5", "6", "7");
    channel.basicQos(2);

    Inbox first = Inbox.consume(channel, "q");
    assertEquals(List.of("1", "2"), first.next(2));
    Inbox second = Inbox.consume(channel, "q");
    assertEquals(List.of("3", "4"), second.next(2));
    channel.basicAck(2, true);
    assertEquals(List.of("5", "6"), first.next(2));

    assertEquals(List.of(), first.cancel());
    assertEquals(List.of(), second.cancel());
    assertEquals(List.of("7"), drain(channel, "q"));
  }

  @OnBothServers
  void globalPrefetchLimitsTheChannel(Vhost vhost) throws Exception {
    Channel channel = vhost.channel();
    publish(channel, QueueType.CLASSIC.declare(channel, "a"), "a1", "a2");
    publish(channel, QueueType.CLASSIC.declare(channel, "b"), "b1", "b2", "b3", "b4");
    channel.basicQos(3, true);

    assertEquals(List.of("a1", "a2"), Inbox.consume(channel, "a").next(2));
    Inbox inbox = Inbox.consume(channel, "b");
    assertEquals(List.of("b1"), inbox.next(1));
    assertEquals(3, ready(channel, "b"));
    channel.basicAck(1, false);
    assertEquals(List.of("b2"), inbox.next(1));
    channel.basicQos(4, true);
    assertEquals(List.of("b3"), inbox.next(1));

    assertEquals(List.of(), inbox.cancel());
  }

  @OnBothServers
  void autoAckConsumerWaitsForTheGlobalLimitWithoutCounting(Vhost vhost) throws Exception {
    Channel channel = vhost.channel();
    publish(channel, QueueType.CLASSIC.declare(channel, "a"), "a1");
    publish(channel, QueueType.CLASSIC.declare(channel, "b"), "b1", "b2");
    channel.basicQos(1, true);
    assertEquals(List.of("a1"), Inbox.consume(channel, "a").next(1));

    Inbox automatic = Inbox.consume(channel, "b", true, Map.of());
    assertEquals(2, ready(channel, "b"));
    channel.basicAck(1, false);

    assertEquals(List.of("b1", "b2"), automatic.next(2));
  }

  @OnBothServers
  void consumersTakeTurns(Vhost vhost, QueueType type) throws Exception {
    Channel channel = vhost.channel();
    type.declare(channel, "q");
    Inbox first = Inbox.consume(channel, "q");
    Inbox second = Inbox.consume(vhost.connect().createChannel(), "q");

    publish(channel, "q", "1", "2", "3", "4");

    assertEquals(List.of("1", "3"), first.next(2));
    assertEquals(List.of("2", "4"), second.next(2));
  }

  @OnBothServers
  void rejectedMessagesAreRequeuedOrDropped(Vhost vhost, QueueType type) throws Exception {
    Channel channel = vhost.channel();
    type.declare(channel, "q");
    publish(channel, "q", "1", "2", "3", "4", "5");
    for (int left = 4; left > 0; left--) {
      GetResponse message = take(channel, "q");
      assertEquals(left, message.getMessageCount());
      assertFalse(message.getEnvelope().isRedeliver());
    }

    channel.basicReject(4, true);
    channel.basicReject(1, false);
    awaitReady(channel, "q", 2);
    channel.basicNack(3, true, true);
    awaitReady(channel, "q", 4);

    assertTrue(take(channel, "q").getEnvelope().isRedeliver());
    assertEquals(
        type == QueueType.CLASSIC ? List.of("3", "4", "5") : List.of("2", "3", "5"),
        drain(channel, "q"));
  }

  @OnBothServers
  void unacknowledgedMessagesReturnOnRecoverAndOnClose(Vhost vhost, QueueType type)
      throws Exception {
    Channel other = vhost.channel();
    publish(other, type.declare(other, "q"), "1", "2");
    Connection connection = vhost.connect();
    Channel channel = connection.createChannel();
    Inbox inbox = Inbox.consume(channel, "q");
    assertEquals(List.of("1", "2"), inbox.next(2));

    channel.basicRecover();
    Envelope again = inbox.next().getEnvelope();
    assertEquals("3 true", again.getDeliveryTag() + " " + again.isRedeliver());
    assertEquals(List.of("2"), inbox.next(1));
    inbox.cancel();
    assertEquals(0, ready(other, "q"));
    channel.basicAck(3, false);
    connection.close();

    GetResponse returned = take(other, "q");
    assertEquals("2", text(returned.getBody()));
    assertTrue(returned.getEnvelope().isRedeliver());
    assertEquals(
        type == QueueType.QUORUM ? 2L : null, header(returned.getProps(), "x-delivery-count"));
  }

  @OnBothServers
  void messagesRequeuedTogetherReturnInTheQueuesOrder(Vhost vhost) throws Exception {
    Channel channel = vhost.channel();
    publish(channel, QueueType.CLASSIC.declare(channel, "q"), "1", "2", "3");
    channel.basicQos(2);
    Inbox inbox = Inbox.consume(channel, "q");
    assertEquals(List.of("1", "2"), inbox.next(2));

    channel.basicReject(1, true);
    assertEquals(List.of("1"), inbox.next(1));
    channel.basicRecover();

    assertEquals(List.of("1", "2"), inbox.next(2));
  }

  @OnBothServers
  void singleActiveConsumerHandsOverWhenCancelled(Vhost vhost, QueueType type) throws Exception {
    Channel channel = vhost.channel();
    type.declare(channel, "q", Map.of("x-single-active-consumer", true));
    Inbox first = Inbox.consume(vhost.channel(), "q", true, Map.of());
    Inbox second = Inbox.consume(vhost.channel(), "q", true, Map.of());

    publish(channel, "q", "1", "2", "3");
    assertEquals(List.of("1", "2", "3"), first.next(3));
    first.cancel();
    publish(channel, "q", "4");

    assertEquals(List.of("4"), second.next(1));
  }

  @OnBothServers
  void singleActiveConsumerKeepsTheOrderWhenItsChannelCloses(Vhost vhost, QueueType type)
      throws Exception {
    Channel channel = vhost.channel();
    type.declare(channel, "q", Map.of("x-single-active-consumer", true));
    channel.basicQos(2);
    Inbox first = Inbox.consume(channel, "q", false, Map.of());
    Inbox second = Inbox.consume(vhost.channel(), "q", true, Map.of());
    publish(channel, "q", "1", "2", "3");
    assertEquals(List.of("1", "2"), first.next(2));

    channel.close();

    assertEquals(List.of("1", "2", "3"), second.next(3));
  }

  @OnBothServers
  void lowerPriorityConsumerGetsOnlyTheOverflow(Vhost vhost, QueueType type) throws Exception {
    Channel channel = vhost.channel();
    type.declare(channel, "q");
    channel.basicQos(2);
    Inbox low = Inbox.consume(channel, "q", false, Map.of("x-priority", -1));
    Inbox high = Inbox.consume(channel, "q", false, Map.of("x-priority", 5));

    publish(channel, "q", "1", "2", "3");

    assertEquals(List.of("1", "2"), high.next(2));
    assertEquals(List.of("3"), low.next(1));
  }

  @OnBothServers
  void deletingAQueueCancelsItsConsumers(Vhost vhost, QueueType type) throws Exception {
    Channel channel = vhost.channel();
    publish(channel, type.declare(channel, "q"), "1");
    Inbox inbox = Inbox.consume(channel, "q");
    long tag = inbox.next().getEnvelope().getDeliveryTag();

    vhost.connect().createChannel().queueDelete("q");

    inbox.awaitServerCancel();
    channel.basicAck(tag, false);
    roundTrip(channel);
  }

  @OnBothServers
  void acknowledgementTimeoutClosesTheChannel(Vhost vhost, QueueType type) throws Exception {
    vhost.node().assumeOwned();
    Channel slow = vhost.channel();
    publish(slow, type.declare(slow, "q", Map.of("x-consumer-timeout", 200)), "1");

    Inbox.consume(slow, "q").next();

    assertEquals(
        "406 PRECONDITION_FAILED - delivery acknowledgement on channel 1 timed out. Timeout value"
            + " used: 200 ms. This timeout value can be configured, see consumers doc guide to"
            + " learn more",
        Refusals.awaitClose(slow));
    assertTrue(take(vhost.channel(), "q").getEnvelope().isRedeliver());
  }

  @OnBothServers
  void exclusiveConsumerExcludesOthers(Vhost vhost) throws Exception {
    Channel channel = vhost.channel();
    QueueType.CLASSIC.declare(channel, "q");
    String inUse = "403 ACCESS_REFUSED - queue 'q' in vhost 'V' in exclusive use";
    Refusals.Action exclusive =
        c -> c.basicConsume("q", true, "", false, true, null, new DefaultConsumer(c));

    Inbox shared = Inbox.consume(channel, "q");
    assertRefused(vhost, inUse, exclusive);
    shared.cancel();
    exclusive.run(channel);
    assertRefused(vhost, inUse, c -> Inbox.consume(c, "q"));
  }

  @OnBothServers
  void badConsumerOperationsAreRefused(Vhost vhost) throws Exception {
    Channel channel = vhost.channel();
    QueueType.QUORUM.declare(channel, "quorum");
    publish(channel, QueueType.CLASSIC.declare(channel, "q"), "1");
    channel.basicAck(take(channel, "q").getEnvelope().getDeliveryTag(), false);
    String unknown = "406 PRECONDITION_FAILED - unknown delivery tag ";
    String unsupported = "connection 540 NOT_IMPLEMENTED - ";

    assertRefused(vhost, channel, unknown + 1, c -> c.basicAck(1, false));
    assertRefused(vhost, unknown + 9, c -> c.basicNack(9, true, true));
    assertRefused(
        vhost, "404 NOT_FOUND - no queue 'none' in vhost 'V'", c -> Inbox.consume(c, "none"));
    assertRefused(vhost, unsupported + "requeue=false", c -> c.basicRecover(false));
    assertRefused(vhost, unsupported + "prefetch_size!=0 (1)", c -> c.basicQos(1, 1, false));
    assertRefused(
        vhost,
        unsupported + "queue 'quorum' in vhost 'V' does not support global qos",
        c -> {
          c.basicQos(1, true);
          Inbox.consume(c, "quorum");
        });
  }
}
