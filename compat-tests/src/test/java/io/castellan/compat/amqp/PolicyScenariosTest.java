package io.castellan.compat.amqp;

import static io.castellan.compat.amqp.Messages.drain;
import static io.castellan.compat.amqp.Messages.properties;
import static io.castellan.compat.amqp.Messages.publish;
import static io.castellan.compat.amqp.Messages.ready;
import static io.castellan.compat.amqp.Refusals.assertRefused;
import static io.castellan.compat.amqp.Refusals.closeReason;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;

import com.rabbitmq.client.Channel;
import io.castellan.testing.Await;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;

/** What policies, operator policies and vhost limits do to clients. */
class PolicyScenariosTest {
  @OnBothServers
  void policyAppliesToAnExistingQueueUntilItIsDeleted(Vhost vhost, QueueType type)
      throws Exception {
    Channel channel = vhost.channel();
    QueueType.CLASSIC.declare(channel, "dead");
    publish(channel, type.declare(channel, "q"), "1", "2", "3");

    String limit = "'max-length':1,'dead-letter-exchange':'','dead-letter-routing-key':'dead'";
    policy(vhost, "policies", "p", "'pattern':'^q'", limit);
    assertEquals(List.of("1", "2"), Inbox.consume(channel, "dead").next(2));
    vhost.node().delete("policies/" + vhost.name() + "/p");

    Await.until(
        "the limit to end",
        Duration.ofSeconds(30),
        () -> {
          publish(channel, "q", "more");
          return ready(channel, "q") > 1;
        });
  }

  @OnBothServers
  void onlyTheHighestMatchingPolicyAppliesAndTheLowestLimitWins(Vhost vhost) throws Exception {
    policy(vhost, "policies", "all", "'pattern':'','priority':1", "'max-length':1");
    policy(vhost, "policies", "high", "'pattern':'high','priority':2", "'max-length':4");
    policy(
        vhost,
        "policies",
        "quorum",
        "'pattern':'','priority':3,'apply-to':'quorum_queues'",
        "'message-ttl':600000");
    policy(vhost, "operator-policies", "cap", "'pattern':'capped'", "'max-length':3");
    Channel channel = vhost.channel();
    QueueType.CLASSIC.declare(channel, "plain", Map.of("x-max-length", 2));
    QueueType.CLASSIC.declare(channel, "high-argument", Map.of("x-max-length", 2));
    QueueType.CLASSIC.declare(channel, "high-capped");
    QueueType.CLASSIC.declare(channel, "very-high");
    QueueType.QUORUM.declare(channel, "quorum");

    List<Integer> lengths = new ArrayList<>();
    for (String queue : List.of("plain", "high-argument", "high-capped", "very-high", "quorum")) {
      publish(channel, queue, "1", "2", "3", "4", "5");
      lengths.add(drain(channel, queue).size());
    }

    assertEquals(List.of(1, 2, 3, 4, 5), lengths);
  }

  @OnBothServers
  void argumentOverridesAPolicysExchange(Vhost vhost) throws Exception {
    policy(vhost, "policies", "p", "'pattern':'^x'", "'alternate-exchange':'amq.fanout'");
    Channel channel = vhost.channel();
    channel.exchangeDeclare("x1", "direct");
    channel.exchangeDeclare("x2", "direct", false, false, Map.of("alternate-exchange", "none"));
    channel.queueBind(QueueType.CLASSIC.declare(channel, "q"), "amq.fanout", "");

    publish(channel, "x1", "", properties().build(), "1");
    publish(channel, "x2", "", properties().build(), "2");

    assertEquals(List.of("1"), drain(channel, "q"));
  }

  @OnBothServers
  void vhostLimitsRefuseQueuesAndConnections(Vhost vhost) throws Exception {
    QueueType.CLASSIC.declare(vhost.channel(), "first");
    vhost.node().put("vhost-limits/" + vhost.name() + "/max-queues", "{'value':1}");
    vhost.node().put("vhost-limits/" + vhost.name() + "/max-connections", "{'value':0}");

    assertRefused(
        vhost,
        "406 PRECONDITION_FAILED - cannot declare queue 'second':"
            + " queue limit in vhost 'V' (1) is reached",
        c -> QueueType.CLASSIC.declare(c, "second"));
    assertEquals(
        "connection 530 NOT_ALLOWED - access to vhost 'V' refused for user 'guest':"
            + " connection limit (0) is reached",
        vhost.anonymize(closeReason(assertThrows(IOException.class, vhost::connect))));
  }

  private static void policy(Vhost vhost, String kind, String name, String scope, String definition)
      throws IOException {
    String path = kind + "/" + vhost.name() + "/" + name;
    vhost.node().put(path, "{" + scope + ",'definition':{" + definition + "}}");
  }
}
