package io.castellan.compat.amqp;

import static io.castellan.compat.amqp.Messages.drain;
import static io.castellan.compat.amqp.Messages.properties;
import static io.castellan.compat.amqp.Messages.publish;
import static io.castellan.compat.amqp.Refusals.assertRefused;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import com.rabbitmq.client.AMQP;
import com.rabbitmq.client.Channel;
import com.rabbitmq.client.Connection;
import com.rabbitmq.client.DefaultConsumer;
import io.castellan.testing.Await;
import java.time.Duration;
import java.util.List;
import java.util.Map;

/** Declaring and deleting queues, their lifetimes, and priorities. */
class QueueScenariosTest {
  private static final String FAILED = "406 PRECONDITION_FAILED - ";

  @OnBothServers
  void declarePurgeAndDeleteReportCounts(Vhost vhost, QueueType type) throws Exception {
    Channel channel = vhost.channel();
    publish(channel, type.declare(channel, "q"), "1", "2", "3");
    channel.basicQos(1);
    Inbox.consume(channel, "q").next();

    AMQP.Queue.DeclareOk state = channel.queueDeclarePassive("q");
    assertEquals(List.of(2, 1), List.of(state.getMessageCount(), state.getConsumerCount()));
    assertEquals(2, channel.queuePurge("q").getMessageCount());
    publish(channel, "q", "4");
    assertEquals(1, channel.queueDelete("q").getMessageCount());
    assertEquals(0, channel.queueDelete("q").getMessageCount());
    assertEquals(List.of(), drain(channel, type.declare(channel, "q")));
  }

  @OnBothServers
  void emptyNameMeansTheQueueDeclaredLast(Vhost vhost) throws Exception {
    assertRefused(vhost, "404 NOT_FOUND - no previously declared queue", c -> c.queuePurge(""));
    Channel channel = vhost.channel();
    String name = channel.queueDeclare().getQueue();
    assertTrue(name.matches("amq\\.gen-[\\w-]{22}"), name);

    channel.queueBind("", "amq.direct", "");
    publish(channel, "amq.direct", name, properties().build(), "1");

    assertEquals(List.of("1"), drain(channel, ""));
  }

  @OnBothServers
  void exclusiveQueueBelongsToItsConnection(Vhost vhost) throws Exception {
    Connection owner = vhost.connect();
    Channel declaring = owner.createChannel();
    declaring.queueDeclare("q", true, true, false, null);
    declaring.close();
    String locked =
        "405 RESOURCE_LOCKED - cannot obtain exclusive access to locked queue 'q' in vhost 'V'."
            + " It could be originally declared on another connection or the exclusive property"
            + " value does not match that of the original declaration.";

    assertRefused(vhost, locked, c -> c.queueDeclarePassive("q"));
    assertRefused(vhost, locked, c -> c.queueDeclare("q", true, true, false, null));
    assertRefused(vhost, locked, c -> c.queueBind("q", "amq.direct", ""));
    assertRefused(vhost, locked, c -> c.basicGet("q", true));
    assertRefused(vhost, locked, c -> Inbox.consume(c, "q"));
    assertRefused(vhost, locked, c -> c.queuePurge("q"));
    assertRefused(vhost, locked, c -> c.queueDelete("q"));
    publish(vhost.channel(), "q", "1");
    assertEquals(List.of("1"), drain(owner.createChannel(), "q"));
    owner.close();
    assertRefused(
        vhost, "404 NOT_FOUND - no queue 'q' in vhost 'V'", c -> c.queueDeclarePassive("q"));
  }

  @OnBothServers
  void autoDeleteQueueGoesWithItsLastConsumer(Vhost vhost) throws Exception {
    Channel channel = vhost.channel();
    channel.queueDeclare("q", false, false, true, null);
    assertEquals(List.of(), drain(channel, "q"));
    Inbox first = Inbox.consume(channel, "q");
    Channel last = vhost.channel();
    Inbox.consume(last, "q");

    first.cancel();
    assertEquals(1, channel.consumerCount("q"));
    last.close();

    awaitDeleted(vhost, "q");
  }

  @OnBothServers
  void autoDeleteQueueIsGoneWhenItsCancelIsAnswered(Vhost vhost) throws Exception {
    assumeTrue(vhost.node().product() == Product.CASTELLAN, "RabbitMQ only usually wins this race");
    Channel channel = vhost.channel();
    channel.exchangeDeclare("x", "direct", false, true, null);
    channel.queueDeclare("q", true, false, true, null);
    channel.queueBind("q", "x", "");

    Inbox.consume(channel, "q").cancel();

    channel.queueDeclare("q", false, true, false, null);
    assertRefused(
        vhost, "404 NOT_FOUND - no exchange 'x' in vhost 'V'", c -> c.exchangeDeclarePassive("x"));
  }

  @OnBothServers
  void queueExpiresOnlyWhileUnused(Vhost vhost, QueueType type) throws Exception {
    Channel channel = vhost.channel();
    Inbox inbox = Inbox.consume(channel, type.declare(channel, "used"));
    vhost
        .node()
        .put(
            "policies/" + vhost.name() + "/p", "{'pattern':'^used$','definition':{'expires':100}}");
    type.declare(channel, "idle", Map.of("x-expires", 300));

    awaitDeleted(vhost, "idle");
    assertEquals(1, channel.consumerCount("used"));
    inbox.cancel();
    awaitDeleted(vhost, "used");
  }

  @OnBothServers
  void classicQueueServesHigherPrioritiesFirst(Vhost vhost) throws Exception {
    Channel channel = vhost.channel();
    QueueType.CLASSIC.declare(channel, "q", Map.of("x-max-priority", 5));

    publish(channel, "q", "none");
    for (int priority : new int[] {1, 5, 0, 200, 3}) {
      publish(channel, "", "q", properties().priority(priority).build(), "p" + priority);
    }

    assertEquals(List.of("p5", "p200", "p3", "p1", "none", "p0"), drain(channel, "q"));
  }

  @OnBothServers
  void quorumQueueServesHighPriorityTwoToOne(Vhost vhost) throws Exception {
    Channel channel = vhost.channel();
    QueueType.QUORUM.declare(channel, "q");

    publish(channel, "q", "n1", "n2", "n3");
    for (int i = 1; i <= 5; i++) {
      publish(channel, "", "q", properties().priority(4 + i).build(), "h" + i);
    }

    assertEquals(List.of("h1", "h2", "n1", "h3", "h4", "n2", "h5", "n3"), drain(channel, "q"));
  }

  @OnBothServers
  void vhostsDefaultQueueTypeApplies(Vhost vhost) throws Exception {
    vhost.node().put("vhosts/" + vhost.name(), "{'default_queue_type':'quorum'}");
    Channel channel = vhost.channel();

    channel.queueDeclare("q", true, false, false, null);
    channel.queueDeclare();

    QueueType.QUORUM.declare(channel, "q");
    assertRefused(
        vhost,
        FAILED
            + "inequivalent arg 'x-queue-type' for queue 'q' in vhost 'V':"
            + " received 'classic' but current is 'quorum'",
        c -> QueueType.CLASSIC.declare(c, "q"));
  }

  @OnBothServers
  void badQueueOperationsAreRefused(Vhost vhost) throws Exception {
    Channel channel = vhost.channel();
    publish(channel, QueueType.CLASSIC.declare(channel, "q"), "1", "2");
    channel.basicQos(1);
    Inbox.consume(channel, "q");
    String queue = "queue 'q' in vhost 'V'";

    assertRefused(vhost, FAILED + queue + " in use", c -> c.queueDelete("q", true, false));
    assertRefused(vhost, FAILED + queue + " not empty", c -> c.queueDelete("q", false, true));
    assertRefused(vhost, FAILED + queue + " not empty", c -> c.queueDelete("q", true, true));
    assertRefused(
        vhost,
        FAILED
            + "inequivalent arg 'durable' for "
            + queue
            + ": received 'false' but current is 'true'",
        c -> c.queueDeclare("q", false, false, false, null));
    assertRefused(
        vhost,
        FAILED
            + "inequivalent arg 'x-message-ttl' for "
            + queue
            + ": received the value '5' of type 'signedint' but current is none",
        c -> QueueType.CLASSIC.declare(c, "q", Map.of("x-message-ttl", 5)));
    assertRefused(
        vhost,
        FAILED + "invalid arg 'x-max-length' for queue 'new' in vhost 'V': {value_negative,-1}",
        c -> QueueType.CLASSIC.declare(c, "new", Map.of("x-max-length", -1)));
    assertRefused(
        vhost,
        FAILED + "invalid property 'non-durable' for queue 'new' in vhost 'V'",
        c -> c.queueDeclare("new", false, false, false, Map.of("x-queue-type", "quorum")));
    assertRefused(
        vhost,
        "403 ACCESS_REFUSED - queue name 'amq.q' contains reserved prefix 'amq.*'",
        c -> QueueType.CLASSIC.declare(c, "amq.q"));
  }

  @OnBothServers
  void quorumQueueHasItsOwnRulesForSoleConsumers(Vhost vhost) throws Exception {
    Channel channel = vhost.channel();
    QueueType.QUORUM.declare(channel, "q", Map.of("x-single-active-consumer", true));

    for (int i = 0; i < 2; i++) {
      channel.basicConsume("q", true, "", false, true, null, new DefaultConsumer(channel));
    }

    assertRefused(
        vhost,
        "405 RESOURCE_LOCKED - cannot obtain access to locked queue 'q' in vhost 'V'. basic.get"
            + " operations are not supported by <<\"quorum\">> queues with single active consumer",
        c -> c.basicGet("q", true));
  }

  /** Asks the management API, because a passive declaration counts as use of the queue. */
  private static void awaitDeleted(Vhost vhost, String queue) {
    String path = "queues/" + vhost.name() + "/" + queue;
    Await.until(
        queue + " to be deleted",
        Duration.ofSeconds(30),
        () -> vhost.node().http("GET", path, "").status() == 404);
  }
}
