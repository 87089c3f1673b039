package io.castellan.compat.amqp;

import static io.castellan.compat.amqp.Messages.awaitReady;
import static io.castellan.compat.amqp.Messages.bytes;
import static io.castellan.compat.amqp.Messages.drain;
import static io.castellan.compat.amqp.Messages.plain;
import static io.castellan.compat.amqp.Messages.properties;
import static io.castellan.compat.amqp.Messages.publish;
import static io.castellan.compat.amqp.Messages.ready;
import static io.castellan.compat.amqp.Messages.take;
import static io.castellan.compat.amqp.Messages.text;
import static io.castellan.compat.amqp.Refusals.assertRefused;
import static org.junit.jupiter.api.Assertions.assertArrayEquals;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.rabbitmq.client.AMQP.BasicProperties;
import com.rabbitmq.client.Channel;
import com.rabbitmq.client.ConnectionFactory;
import com.rabbitmq.client.Delivery;
import com.rabbitmq.client.GetResponse;
import java.math.BigDecimal;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Date;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.NavigableSet;
import java.util.Random;
import java.util.Set;
import java.util.concurrent.ConcurrentSkipListSet;
import java.util.concurrent.CopyOnWriteArrayList;

/** Message content, confirms, returns, transactions and direct reply-to. */
class PublisherScenariosTest {
  private static final BasicProperties NONE = properties().build();
  private static final String REPLY_TO = "amq.rabbitmq.reply-to";

  @OnBothServers
  void propertiesAndFieldTypesArriveUnchanged(Vhost vhost, QueueType type) throws Exception {
    Channel channel = vhost.channel();
    type.declare(channel, "q");
    Map<String, Object> fields = new HashMap<>();
    fields.putAll(Map.of("t", true, "b", (byte) -1, "s", (short) -2, "I", -3, "l", -4L));
    fields.putAll(Map.of("f", 0.5f, "d", -0.25, "D", new BigDecimal("12.34"), "S", "ünï"));
    fields.putAll(
        Map.of(
            "T",
            Date.from(Instant.ofEpochMilli(5_000)),
            "A",
            List.of(1, "x"),
            "F",
            Map.of("n", Map.of())));
    fields.put("V", null);
    BasicProperties sent =
        new BasicProperties(
            "text/plain",
            "identity",
            fields,
            2,
            3,
            "correlation",
            "reply",
            "600000",
            "id",
            Date.from(Instant.ofEpochMilli(7_000)),
            "type",
            "guest",
            "app",
            "cluster");

    publish(channel, "", "q", sent, "");

    GetResponse received = take(channel, "q");
    assertEquals("", text(received.getBody()));
    assertEquals(fields, plain(received.getProps().getHeaders()));
    assertEquals(sent, received.getProps().builder().headers(fields).build());
  }

  @OnBothServers
  void bodiesSpanFramesOfEachConnectionsSize(Vhost vhost, QueueType type) throws Exception {
    ConnectionFactory smallFrames = vhost.factory();
    smallFrames.setRequestedFrameMax(8_192);
    Channel small = vhost.connect(smallFrames).createChannel();
    Channel large = vhost.channel();
    type.declare(large, "q");

    for (int size : new int[] {8_184, 8_185, 131_064, 131_065, 3_000_000}) {
      byte[] body = new byte[size];
      new Random(size).nextBytes(body);
      small.basicPublish("", "q", NONE, body);
      assertArrayEquals(body, take(large, "q").getBody());
      large.basicPublish("", "q", NONE, body);
      assertArrayEquals(body, take(small, "q").getBody());
    }
  }

  @OnBothServers
  void oversizedMessageClosesTheChannel(Vhost vhost) throws Exception {
    vhost.node().assumeOwned();
    assertRefused(
        vhost,
        "406 PRECONDITION_FAILED - message size 4194305 is larger than configured max size 4194304",
        c -> c.basicPublish("", "q", NONE, new byte[SharedNodes.MAX_MESSAGE_BYTES + 1]));
  }

  @OnBothServers
  void everyPublishIsConfirmedOnceAndKeepsItsOrder(Vhost vhost, QueueType type) throws Exception {
    Channel channel = vhost.channel();
    type.declare(channel, "q");
    NavigableSet<Long> unconfirmed = new ConcurrentSkipListSet<>();
    List<Long> unexpected = new CopyOnWriteArrayList<>();
    channel.confirmSelect();
    channel.addConfirmListener(
        (tag, multiple) -> {
          if (!unconfirmed.remove(tag)) {
            unexpected.add(tag);
          }
          unconfirmed.headSet(multiple ? tag : 0).clear();
        },
        (tag, multiple) -> unexpected.add(tag));

    List<String> routed = new ArrayList<>();
    for (int i = 1; i <= 1_000; i++) {
      unconfirmed.add((long) i);
      String queue = i % 7 == 0 ? "missing" : "q";
      channel.basicPublish("", queue, properties().deliveryMode(1 + i % 2).build(), bytes("m" + i));
      if (queue.equals("q")) {
        routed.add("m" + i);
      }
    }
    channel.waitForConfirmsOrDie(AmqpNode.TIMEOUT_MS);

    assertEquals(Set.of(), unconfirmed);
    assertEquals(List.of(), unexpected);
    assertEquals(routed, Inbox.consume(channel, "q").next(routed.size()));
  }

  @OnBothServers
  void mandatoryMessageIsReturnedBeforeItsConfirm(Vhost vhost) throws Exception {
    Channel channel = vhost.channel();
    List<String> events = new CopyOnWriteArrayList<>();
    channel.addReturnListener(r ->
        events.add(
            "%d %s %s %s %s %s"
                .formatted(
                    r.getReplyCode(),
                    r.getReplyText(),
                    r.getExchange(),
                    r.getRoutingKey(),
                    r.getProperties().getMessageId(),
                    text(r.getBody()))));
    channel.addConfirmListener((tag, all) -> events.add("ack"), (tag, all) -> events.add("nack"));
    channel.confirmSelect();

    channel.basicPublish("amq.direct", "k", true, properties().messageId("id").build(), bytes("b"));
    channel.waitForConfirmsOrDie(AmqpNode.TIMEOUT_MS);

    assertEquals(List.of("312 NO_ROUTE amq.direct k id b", "ack"), events);
  }

  @OnBothServers
  void transactionCoversPublishesAndAcknowledgements(Vhost vhost, QueueType type) throws Exception {
    Channel other = vhost.channel();
    type.declare(other, "q");
    Channel channel = vhost.channel();
    channel.txSelect();

    channel.basicPublish("", "q", NONE, bytes("rolled back"));
    channel.txRollback();
    channel.basicPublish("", "q", NONE, bytes("1"));
    channel.basicPublish("", "q", NONE, bytes("2"));
    assertEquals(0, ready(channel, "q"));
    channel.txCommit();
    assertEquals(2, ready(other, "q"));

    long first = take(channel, "q").getEnvelope().getDeliveryTag();
    long second = take(channel, "q").getEnvelope().getDeliveryTag();
    channel.basicAck(second, true);
    channel.txRollback();
    channel.basicAck(first, false);
    channel.txCommit();
    channel.basicAck(second, false);
    channel.basicPublish("", "q", NONE, bytes("never committed"));
    channel.close();

    awaitReady(other, "q", 1);
    assertEquals(List.of("2"), drain(other, "q"));
  }

  @OnBothServers
  void transactionRoutesAMessageWhenItIsPublished(Vhost vhost) throws Exception {
    Channel channel = vhost.channel();
    channel.queueBind(QueueType.CLASSIC.declare(channel, "early"), "amq.fanout", "");
    channel.txSelect();

    channel.basicPublish("amq.fanout", "", NONE, bytes("1"));
    channel.queueUnbind("early", "amq.fanout", "");
    channel.queueBind(QueueType.CLASSIC.declare(channel, "late"), "amq.fanout", "");
    channel.txCommit();

    assertEquals(List.of("1"), drain(channel, "early"));
    assertEquals(List.of(), drain(channel, "late"));
  }

  @OnBothServers
  void transactionRequeuesInTheOrderOfDelivery(Vhost vhost, QueueType type) throws Exception {
    Channel channel = vhost.channel();
    publish(vhost.channel(), type.declare(channel, "q"), "1", "2");
    channel.txSelect();
    Inbox inbox = Inbox.consume(channel, "q", false, Map.of());
    assertEquals(List.of("1", "2"), inbox.next(2));

    channel.basicReject(2, true);
    channel.basicReject(1, true);
    channel.txCommit();

    assertEquals(List.of("1", "2"), inbox.next(2));
  }

  @OnBothServers
  void badPublishesAndModesAreRefused(Vhost vhost) throws Exception {
    String failed = "406 PRECONDITION_FAILED - ";
    assertRefused(vhost, failed + "channel is not transactional", Channel::txCommit);
    assertRefused(vhost, failed + "channel is not transactional", Channel::txRollback);
    Channel channel = vhost.channel();
    channel.txSelect();
    assertRefused(
        vhost, channel, failed + "cannot switch from tx to confirm mode", Channel::confirmSelect);
    channel = vhost.channel();
    channel.confirmSelect();
    assertRefused(
        vhost, channel, failed + "cannot switch from confirm to tx mode", Channel::txSelect);
    assertRefused(
        vhost,
        failed + "user_id property set to 'other' but authenticated user was 'guest'",
        c -> c.basicPublish("", "q", properties().userId("other").build(), bytes("")));
    assertRefused(
        vhost,
        failed + "invalid expiration 'soon': no_integer",
        c ->
            c.basicPublish(
                "", "q", properties().expiration("soon").userId("other").build(), bytes("")));
    assertRefused(
        vhost,
        failed + "invalid expiration '-1': {value_negative,-1}",
        c -> c.basicPublish("", "q", properties().expiration("-1").build(), bytes("")));
    assertRefused(
        vhost,
        "connection 540 NOT_IMPLEMENTED - immediate=true",
        c -> c.basicPublish("", "q", false, true, NONE, bytes("")));
  }

  @OnBothServers
  void directReplyReachesTheRequester(Vhost vhost) throws Exception {
    Channel server = vhost.connect().createChannel();
    QueueType.CLASSIC.declare(server, "rpc");
    Channel client = vhost.channel();
    Inbox replies = Inbox.consume(client, REPLY_TO, true, Map.of());

    publish(client, "", "rpc", properties().replyTo(REPLY_TO).build(), "request");
    String address = take(server, "rpc").getProps().getReplyTo();
    assertTrue(address.startsWith(REPLY_TO + "."), address);
    assertEquals(1, server.queueDeclarePassive(address).getConsumerCount());
    publish(server, "", address, properties().correlationId("7").build(), "response");

    Delivery reply = replies.next();
    assertEquals("response", text(reply.getBody()));
    assertEquals("7", reply.getProperties().getCorrelationId());
    assertEquals(address, reply.getEnvelope().getRoutingKey());
    replies.cancel();
    publish(server, "", address, NONE, "too late");
    assertRefused(
        vhost,
        "404 NOT_FOUND - no queue '" + address + "' in vhost 'V'",
        c -> c.queueDeclarePassive(address));
  }

  @OnBothServers
  void directReplyNeedsOneConsumerWithoutAcknowledgements(Vhost vhost) throws Exception {
    String failed = "406 PRECONDITION_FAILED - ";
    assertRefused(
        vhost, failed + "reply consumer cannot acknowledge", c -> Inbox.consume(c, REPLY_TO));
    assertRefused(
        vhost,
        failed + "fast reply consumer does not exist",
        c -> c.basicPublish("", "rpc", properties().replyTo(REPLY_TO).build(), bytes("")));
    Channel channel = vhost.channel();
    Inbox.consume(channel, REPLY_TO, true, Map.of());
    assertRefused(
        vhost,
        channel,
        failed + "reply consumer already set",
        c -> Inbox.consume(c, REPLY_TO, true, Map.of()));
  }
}
