package io.castellan.server.amqp;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertNotEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.fasterxml.jackson.databind.JsonNode;
import com.rabbitmq.client.Channel;
import com.rabbitmq.client.GetResponse;
import com.rabbitmq.client.MessageProperties;
import io.castellan.server.amqp.config.Plugins;
import io.castellan.testing.Await;
import io.castellan.testing.RealTimers;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.TimeUnit;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Where shovels are safer than RabbitMQ's, and where they run. */
@Tag("slow")
class ShovelTest {
  private static final String HERE = "'src-uri':'amqp://','dest-uri':'amqp://',";
  private static final String A_TO_B = "'src-queue':'a','dest-queue':'b'";
  private static final String FROM_FIRST = ",'src-consumer-args':{'x-stream-offset':'first'}";

  private static final String AS_RABBITMQ = ",'src-consumer-args':{'x-count-returns':true}";

  /** Drops a message that is returned twice. */
  private static final Map<String, Object> IMPATIENT =
      Map.of("x-queue-type", "quorum", "x-delivery-limit", 1);

  private static final Map<String, Object> FULL =
      Map.of("x-max-length", 0, "x-overflow", "reject-publish");

  @TempDir Path root;
  private AmqpTestCluster cluster;
  private ManagementClient api;
  private Channel channel;

  private void start(int nodes, Map<String, String> keys) throws Exception {
    Map<String, String> all = new HashMap<>(keys);
    all.put("RABBITMQ_ENABLED_PLUGINS", Plugins.SHOVEL);
    cluster = new AmqpTestCluster(root, nodes, all);
    use(0);
  }

  private void use(int node) throws Exception {
    api = ManagementClient.guest(cluster.server(node));
    channel = cluster.connect(node).createChannel();
    channel.confirmSelect();
  }

  @AfterEach
  void stop() {
    cluster.close();
  }

  @Test
  void keepsWhatTheDestinationRefuses() throws Exception {
    start(1, Map.of());
    channel.queueDeclare("a", true, false, false, IMPATIENT);
    channel.queueDeclare(
        "b", true, false, false, Map.of("x-max-length", 2, "x-overflow", "reject-publish"));
    publish("a", 0, 6);

    set(api, HERE + "'src-queue':'a','dest-exchange':'late'");
    awaitStatus("reason", "no exchange 'late'");
    Await.strictly(
        "several attempts", () -> cluster.server(0).connections().churn().connectionsOpened() > 10);
    // The exchange must route from its first moment.
    api.expect(
        201,
        "PUT",
        "policies/%2F/p",
        "{'pattern':'^late$','definition':{'alternate-exchange':'amq.fanout'}}");
    channel.queueBind("b", "amq.fanout", "");
    channel.exchangeDeclare("late", "fanout", true);
    awaitStatus("blocked_status", "flow");

    assertEquals(numbers(0, 6), take("b", 6).stream().sorted().toList());
    awaitStatus("forwarded", "6");
  }

  @ParameterizedTest
  @ValueSource(strings = {"classic", "quorum", "stream", "exchange"})
  void aRejectedMessageHoldsUpNoOtherQueueAndOutlivesItsLink(String source) throws Exception {
    start(1, Map.of());
    channel.queueDeclare(
        "full", true, false, false, Map.of("x-max-length", 1, "x-overflow", "reject-publish"));
    channel.queueDeclare("b", true, false, false, null);
    publish("full", 0, 1);
    admitMover();
    String from = "'src-exchange':'amq.fanout'";
    if (!source.equals("exchange")) {
      channel.queueDeclare("a", true, false, false, Map.of("x-queue-type", source));
      channel.queueBind("a", "amq.fanout", "");
      from = "'src-queue':'a'" + (source.equals("stream") ? FROM_FIRST : "");
    }
    set(api, "'src-uri':'amqp://mover:p@','dest-uri':'amqp://','dest-exchange':''," + from);
    awaitStatus("state", "running");
    // It alone is larger than a batch.
    channel.basicPublish("amq.fanout", "full", null, new byte[5 << 20]);
    awaitStatus("blocked_status", "flow");
    publish("amq.fanout", "b", 0, 20);
    assertEquals(numbers(0, 20), take("b", 20));
    if (!source.equals("exchange")) {
      Await.strictly(
          "the acks", () -> api.get("queues/%2F/a").path("messages_unacknowledged").asInt() == 1);
    }

    lockOutMover();
    admitMover();
    awaitStatus("blocked_status", "flow");
    publish("amq.fanout", "b", 20, 30);
    assertEquals(numbers(20, 30), take("b", 10));
    assertEquals(List.of(1, 5 << 20), take("full", 2).stream().map(String::length).toList());
    awaitStatus("forwarded", "31");
    awaitStatus("blocked_status", "running");
  }

  @Test
  void aMessageThatClosesTheChannelHoldsUpNoOtherQueue() throws Exception {
    start(1, Map.of("consumer_timeout", "100"));
    channel.queueDeclare("a", true, false, false, IMPATIENT);
    channel.queueBind("a", "amq.fanout", "");
    for (String queue : List.of("b", "closed")) {
      channel.queueDeclare(queue, true, false, false, null);
      channel.queueBind(queue, "amq.topic", queue);
    }
    admitMover();
    api.create("topic-permissions/%2F/mover", "{'exchange':'amq.topic','write':'^b$','read':''}");
    publish("amq.fanout", "closed", 0, 3);
    publish("amq.fanout", "b", 0, 20);
    String source = "'src-uri':'amqp://127.0.0.1:" + cluster.factory(0).getPort() + "',";
    set(api, source + "'dest-uri':'amqp://mover:p@','src-queue':'a','dest-exchange':'amq.topic'");
    assertEquals(numbers(0, 20), take("b", 20));
    awaitStatus("stuck_reason", "access to topic 'closed'");
    api.expect(204, "DELETE", "topic-permissions/%2F/mover", "");
    assertEquals(Set.copyOf(numbers(0, 3)), Set.copyOf(take("closed", 3)));
    Await.strictly("the reason to go", () -> !status().has("stuck_reason"));
    assertEquals(3, cluster.server(0).connections().churn().connectionsOpened(), "No reconnect");
  }

  @ParameterizedTest
  @ValueSource(strings = {"quorum", "stream"})
  void refusedMessagesDoNotUseUpThePrefetch(String type) throws Exception {
    start(1, Map.of());
    channel.queueDeclare("a", true, false, false, Map.of("x-queue-type", type));
    channel.queueBind("a", "amq.fanout", "");
    channel.queueDeclare("b", true, false, false, null);
    declareFull();
    publish("amq.fanout", "full", 0, 10);
    publish("amq.fanout", "b", 0, 10);
    String from = "'src-queue':'a'" + (type.equals("stream") ? FROM_FIRST : "");
    set(api, HERE + "'prefetch-count':3,'dest-exchange':''," + from);

    assertEquals(numbers(0, 10), take("b", 10));
    makeRoom();
    assertEquals(numbers(0, 10), take("full", 10));
    Await.strictly(
        "the acks", () -> api.get("queues/%2F/a").path("messages_unacknowledged").asInt(1) == 0);
    assertEquals(1, api.get("consumers").size());
  }

  @Test
  void keepsOnlyWhatTheSourceMayDropAndSaysThatItPauses() throws Exception {
    start(1, Map.of());
    channel.queueDeclare("a", true, false, false, IMPATIENT);
    declareFull();
    channel.queueBind("full", "amq.fanout", "");
    publish("a", 0, 3);
    channel.basicReject(channel.basicGet("a", false).getEnvelope().getDeliveryTag(), true);
    admitMover();
    set(
        api,
        "'src-uri':'amqp://mover:p@','dest-uri':'amqp://','src-queue':'a','dest-exchange':'amq.fanout'"
            + AS_RABBITMQ);
    awaitStatus("pending", "3");
    lockOutMover();
    admitMover();

    awaitStatus("stuck_reason", "consumes nothing until they pass");
    makeRoom();
    publish("a", 3, 4);
    assertEquals(numbers(0, 4), take("full", 4));
  }

  @Test
  void goesOnBehindARefusedMessageHoweverOftenItsSourceIsLost() throws Exception {
    start(1, Map.of());
    channel.queueDeclare("a", true, false, false, IMPATIENT);
    channel.queueDeclare("b", true, false, false, null);
    declareFull();
    channel.queueBind("a", "amq.fanout", "");
    publish("amq.fanout", "full", 0, 1);
    channel.basicReject(channel.basicGet("a", false).getEnvelope().getDeliveryTag(), true);
    admitMover();
    set(api, "'src-uri':'amqp://mover:p@','dest-uri':'amqp://','src-queue':'a','dest-exchange':''");
    for (int outage = 0; outage < 2; outage++) {
      awaitStatus("pending", "1");
      lockOutMover();
      admitMover();
    }

    publish("amq.fanout", "b", 0, 3);
    assertEquals(numbers(0, 3), take("b", 3));
    makeRoom();
    assertEquals(numbers(0, 1), take("full", 1));
  }

  private void declareFull() throws Exception {
    api.create(
        "policies/%2F/full",
        "{'pattern':'^full$','definition':{'max-length':0,'overflow':'reject-publish'}}");
    channel.queueDeclare("full", true, false, false, null);
  }

  private void makeRoom() throws Exception {
    api.expect(204, "DELETE", "policies/%2F/full", "");
  }

  @Test
  void outagesOfTheSourceDoNotLoseARefusedMessage() throws Exception {
    start(1, Map.of());
    channel.queueDeclare("a", true, false, false, IMPATIENT);
    channel.queueDeclare("full", true, false, false, FULL);
    channel.queueBind("full", "amq.fanout", "");
    publish("a", 0, 1);
    admitMover();
    set(
        api,
        "'src-uri':'amqp://mover:p@','dest-uri':'amqp://','src-queue':'a','dest-exchange':'amq.fanout'"
            + AS_RABBITMQ);
    for (int outage = 0; outage < 2; outage++) {
      awaitStatus("blocked_status", "flow");
      lockOutMover();
      admitMover();
    }
    channel.queueDeclare("b", true, false, false, null);
    channel.queueBind("b", "amq.fanout", "");
    channel.queueDelete("full");
    assertEquals("0", take("b", 1).get(0));
    publish("a", 1, 2);
    awaitStatus("forwarded", "2");
  }

  @Test
  void declaresADeletedDestinationAgainAndResumesAStream() throws Exception {
    start(1, Map.of());
    channel.queueDeclare("a", true, false, false, Map.of("x-queue-type", "stream"));
    publish("a", 0, 3);
    set(api, HERE + A_TO_B + FROM_FIRST);
    awaitStatus("forwarded", "3");

    channel.queueDelete("b");
    publish("a", 3, 5);
    awaitStatus("forwarded", "5");
    cluster.server(0).connections().close(info -> info.user().equals("none"), "test").get();
    publish("a", 5, 6);

    assertEquals(numbers(3, 6), take("b", 3));
  }

  @Test
  void outagesOfTheDestinationDoNotUseUpTheDeliveryLimit() throws Exception {
    start(1, Map.of());
    channel.queueDeclare("a", true, false, false, IMPATIENT);
    channel.queueDeclare("b", true, false, false, FULL);
    publish("a", 0, 3);
    admitMover();
    set(api, "'src-uri':'amqp://','dest-uri':'amqp://mover:p@'," + A_TO_B);

    for (int outage = 0; outage < 3; outage++) {
      awaitStatus("blocked_status", "flow");
      lockOutMover();
      if (outage == 0) {
        Await.strictly("the first return", () -> channel.messageCount("a") == 3);
      }
      admitMover();
    }
    channel.queueDelete("b");

    awaitStatus("forwarded", "3");
    assertEquals(numbers(0, 3), take("b", 3));
  }

  @Test
  void endsAtAStreamsLengthAfterAReconnect() throws Exception {
    start(1, Map.of());
    channel.queueDeclare("a", true, false, false, Map.of("x-queue-type", "stream"));
    channel.queueDeclare(
        "b", true, false, false, Map.of("x-max-length", 2, "x-overflow", "reject-publish"));
    publish("a", 0, 5);
    set(api, HERE + A_TO_B + FROM_FIRST + ",'delete-after':'queue-length','prefetch-count':1");
    awaitStatus("blocked_status", "flow");

    cluster.server(0).connections().close(info -> info.user().equals("none"), "test").get();
    Await.strictly(
        "a reconnect", () -> cluster.server(0).connections().churn().connectionsOpened() > 3);

    assertEquals(numbers(0, 5), take("b", 5));
    Await.strictly("the shovel to delete itself", () -> api.get("parameters").isEmpty());
  }

  @ParameterizedTest
  @CsvSource({"2, first, 5", "2, next, 5", "1, next, 0"})
  void neitherSkipsNorRepeatsInAStreamAfterAnOutage(int partitions, String start, int before)
      throws Exception {
    start(1, Map.of());
    cluster.server(0).broker().cluster().createTopic("t", partitions, 1, Map.of()).get();
    channel.queueDeclare(
        "a", true, false, false, Map.of("x-queue-type", "stream", "x-kafka-topic", "t"));
    channel.queueBind("a", "amq.fanout", "");
    admitMover();
    String source = "'src-uri':'amqp://mover:p@','dest-uri':'amqp://'," + A_TO_B;
    set(api, source + FROM_FIRST.replace("first", start));
    awaitStatus("state", "running");
    // These have one key, so another partition delivers nothing before the outage.
    publish("a", 0, before);
    awaitStatus("forwarded", String.valueOf(before));

    lockOutMover();
    var shovelled =
        MessageProperties.BASIC.builder().headers(Map.of("x-kafka-partition", 7)).build();
    for (String key : numbers(before, 15)) {
      channel.basicPublish("amq.fanout", key, shovelled, key.getBytes(UTF_8));
    }
    channel.waitForConfirmsOrDie(60_000);
    admitMover();

    assertEquals(Set.copyOf(numbers(0, 15)), Set.copyOf(take("b", 15)));
    awaitStatus("forwarded", "15");
    lockOutMover();
    publish("a", 15, 16);
    admitMover();
    assertEquals(numbers(15, 16), take("b", 1));
  }

  private void admitMover() throws Exception {
    api.call("PUT", "users/mover", "{'password':'p','tags':''}");
    api.call("PUT", "permissions/%2F/mover", "{'configure':'.*','write':'.*','read':'.*'}");
  }

  private void lockOutMover() throws Exception {
    api.expect(204, "PUT", "users/mover", "{'password':'other','tags':''}");
    cluster.server(0).connections().close(info -> info.user().equals("mover"), "test").get();
    awaitStatus("reason", "password of user 'mover'");
  }

  @Test
  @RealTimers
  void waitsForABlockedDestinationWithOneBatch() throws Exception {
    start(1, Map.of());
    channel.queueDeclare("a", true, false, false, IMPATIENT);
    channel.queueDeclare("b", true, false, false, null);
    for (int i = 0; i < 40; i++) {
      channel.basicPublish("", "a", null, new byte[1 << 20]);
    }
    channel.waitForConfirmsOrDie(60_000);
    api.expect(204, "PUT", "node/alarms/disk", "");
    String uri = "amqp://127.0.0.1:" + cluster.factory(0).getPort() + "?heartbeat=1";

    set(api, "'src-uri':'%s','dest-uri':'%1$s',".formatted(uri) + A_TO_B);
    awaitStatus("blocked_status", "blocked");
    // Sleep for three heartbeats.
    TimeUnit.SECONDS.sleep(3);
    assertTrue(status().path("pending").asInt(99) <= 4, status().toString());
    api.expect(204, "DELETE", "node/alarms/disk", "");

    awaitStatus("forwarded", "40");
    assertEquals(40, channel.messageCount("b"));
    assertEquals(3, cluster.server(0).connections().churn().connectionsOpened(), "No reconnect");
  }

  @Test
  void aPolicymakerGainsNoAccess() throws Exception {
    start(1, Map.of());
    for (String user : List.of("owner", "other")) {
      api.create("users/" + user, "{'password':'s3cret','tags':'policymaker,monitoring'}");
      api.create("permissions/%2F/" + user, "{'configure':'^[ab]$','write':'.*','read':'^a$'}");
    }
    api.create("vhosts/private", "");
    ManagementClient owner = new ManagementClient(cluster.server(0), "owner:s3cret");
    channel.queueDeclare("closed", true, false, false, null);
    publish("closed", 0, 1);
    String port = "127.0.0.1:" + cluster.factory(0).getPort();
    String closed = "'dest-uri':'amqp://','src-queue':'closed','dest-queue':'b','src-uri':";

    for (var attempt :
        List.of(
            List.of("'amqp://'", "refused for user 'owner'"),
            List.of("'amqp://guest@'", "loopback_users"),
            List.of("'amqp://other@'", "password of user 'other' is wrong or missing"),
            List.of("'amqp://" + port + "'", "loopback_users"),
            List.of("'amqp://" + port + "','src-protocol':'local'", "refused for user 'owner'"))) {
      set(owner, closed + attempt.get(0));
      awaitStatus("reason", attempt.get(1));
    }
    assertEquals(1, channel.messageCount("closed"));
    Files.writeString(root.resolve("present"), "text");
    for (String file : List.of("absent", "present")) {
      set(owner, closed + "'amqps://" + port + "?cacertfile=" + root.resolve(file) + "'");
      awaitStatus("reason", file + ", which is not a PEM file that this node can read");
    }
    for (var refused :
        Map.of(
                "'amqp:///private'",
                "may not connect",
                "'amqps://" + port + "?certfile=/node.pem'",
                "certfile")
            .entrySet()) {
      String reason =
          owner.refusal(
              "PUT", "parameters/shovel/%2F/s", "{'value':{" + closed + refused.getKey() + "}}");
      assertTrue(reason.contains(refused.getValue()), reason);
    }

    set(owner, "'src-uri':'amqp://','dest-uri':'amqp://owner:s3cret@" + port + "'," + A_TO_B);
    awaitStatus("state", "running");
    ManagementClient other = new ManagementClient(cluster.server(0), "other:s3cret");
    for (String path : List.of("parameters", "shovels/vhost/%2F/s", "shovels")) {
      assertFalse(other.get(path).toString().contains("s3cret"), path);
    }
    assertTrue(owner.get("parameters").toString().contains("s3cret"));
    api.expect(204, "DELETE", "users/owner", "");
    awaitStatus("reason", "refused for user 'owner'");
  }

  @Test
  void aStaticShovelRunsWhileThePluginIsEnabled() throws Exception {
    String shovels =
        "[{s,[{sources,[{broker,\"amqp://\"},{declarations,[{'queue.declare',[exclusive]},"
            + "{'queue.bind',[{exchange,<<\"amq.fanout\">>}]}]}]},{queue,<<>>},"
            + "{destinations,[{broker,\"amqp://\"},{declarations,[{'queue.declare',[{queue,<<\"b\">>},durable]}]}]},"
            + "{publish_fields,[{exchange,<<>>},{routing_key,<<\"b\">>}]},{publish_properties,[{content_type,undefined}]}]}]";
    start(1, Map.of("RABBITMQ_SERVER_ADDITIONAL_ERL_ARGS", "-rabbitmq_shovel shovels " + shovels));
    awaitStatus("state", "running");
    assertEquals("static", status().path("type").asText());

    channel.basicPublish("amq.fanout", "", MessageProperties.TEXT_PLAIN, new byte[1]);
    awaitStatus("forwarded", "1");
    assertEquals(null, channel.basicGet("b", true).getProps().getContentType());

    cluster.server(0).management().setPlugins(Set.of());
    Await.strictly("its queue to go", () -> api.get("queues").size() == 1);
    api.expect(404, "GET", "shovels", "");
  }

  @Test
  void aDynamicShovelRunsOnOneNodeAndMovesWhenThatGoes() throws Exception {
    start(3, Map.of());
    channel.queueDeclare("a", true, false, false, Map.of("x-queue-type", "quorum"));
    Await.strictly("three replicas", () -> api.get("queues/%2F/a").path("online").size() == 3);
    set(api, HERE + A_TO_B + ",'dest-queue-args':{'x-queue-type':'quorum'},'prefetch-count':1");
    int first = awaitNode(-1);
    cluster.server(first).drain().get();
    use((first + 1) % 3);
    int second = awaitNode(first);
    cluster.server(first).revive();
    use(first);
    Await.strictly("three replicas", () -> api.get("queues/%2F/b").path("online").size() == 3);
    assertEquals(1, channel.consumerCount("a"));

    publish("a", 0, 90);
    assertEquals(second, awaitNode(-1), "It stays while its node runs");
    cluster.crash(second);
    publish("a", 90, 100);

    assertNotEquals(second, awaitNode(second));
    Await.strictly("all to be moved", () -> api.get("queues/%2F/a").path("messages").asInt(1) == 0);
    assertEquals(
        Set.copyOf(numbers(0, 100)), Set.copyOf(take("b", (int) channel.messageCount("b"))));
    assertEquals(1, api.get("shovels").size());
  }

  private int awaitNode(int not) throws Exception {
    int[] node = {not};
    Await.strictly(
        "the shovel to run elsewhere",
        () -> {
          JsonNode status = status();
          node[0] = status.path("node").asText().charAt("node".length()) - '0';
          return status.path("state").asText().equals("running") && node[0] != not;
        });
    return node[0];
  }

  private static void set(ManagementClient client, String fields) throws Exception {
    var response =
        client.call(
            "PUT", "parameters/shovel/%2F/s", "{'value':{'reconnect-delay':0.05," + fields + "}}");
    assertEquals(2, response.status() / 100, response.body());
  }

  private JsonNode status() throws Exception {
    return api.get("shovels").path(0);
  }

  private void awaitStatus(String field, String text) throws Exception {
    try {
      Await.strictly(
          field + " to have " + text, () -> status().path(field).asText().contains(text));
    } catch (IllegalStateException e) {
      throw new AssertionError(e.getMessage() + " in " + status(), e);
    }
  }

  private void publish(String queue, int from, int to) throws Exception {
    publish("", queue, from, to);
  }

  private void publish(String exchange, String key, int from, int to) throws Exception {
    for (String body : numbers(from, to)) {
      channel.basicPublish(exchange, key, MessageProperties.PERSISTENT_BASIC, body.getBytes(UTF_8));
    }
    channel.waitForConfirmsOrDie(60_000);
  }

  private List<String> take(String queue, int count) throws Exception {
    List<String> bodies = new ArrayList<>();
    Await.strictly(
        count + " messages",
        () -> {
          for (GetResponse next; (next = channel.basicGet(queue, true)) != null; ) {
            bodies.add(new String(next.getBody(), UTF_8));
          }
          return bodies.size() >= count;
        });
    return bodies;
  }

  private static List<String> numbers(int from, int to) {
    return IntStream.range(from, to).mapToObj(Integer::toString).toList();
  }
}
