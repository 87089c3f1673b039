package io.castellan.compat.amqp;

import static io.castellan.compat.amqp.Messages.awaitReady;
import static io.castellan.compat.amqp.Messages.drain;
import static io.castellan.compat.amqp.Messages.header;
import static io.castellan.compat.amqp.Messages.properties;
import static io.castellan.compat.amqp.Messages.publish;
import static io.castellan.compat.amqp.Messages.take;
import static java.util.Objects.requireNonNull;
import static org.junit.jupiter.api.Assertions.assertArrayEquals;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import com.fasterxml.jackson.databind.node.ObjectNode;
import com.rabbitmq.client.Channel;
import com.rabbitmq.client.GetResponse;
import io.castellan.testing.Await;
import java.io.IOException;
import java.time.Duration;
import java.time.Instant;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Random;

/** Dynamic shovels within one server. In JSON, single quotes are double ones and HERE is a URI. */
class ShovelScenariosTest {
  private static final ObjectMapper JSON = new ObjectMapper();
  private static final String HERE = "'src-uri':'HERE','dest-uri':'HERE',";

  @OnBothServers
  void refusesBadValues(Vhost vhost) throws Exception {
    String queue = HERE + "'src-queue':'a',";
    Map<String, String> reasons = new HashMap<>();
    reasons.put(
        "'foo':1,'ack-mode':'x','dest-uri':'HERE'",
        """
        Must specify 'src-exchange' or 'src-queue'
        Unrecognised terms [{<<"foo">>,1}] in s
        Key "src-uri" not found in s
        ack-mode should be one of [<<"no-ack">>,<<"on-publish">>,<<"on-confirm">>], actually was <<"x">>\
        """);
    reasons.put(queue + "'src-exchange':'x'", "Cannot specify 'src-exchange' and 'src-queue'");
    reasons.put(
        queue + "'dest-exchange':'x','dest-queue':'b'",
        "Cannot specify 'dest-exchange' and 'dest-queue'");
    reasons.put(
        queue + "'ack-mode':'no-ack','delete-after':1",
        "Cannot specify 'no-ack' and numerical 'delete-after'");
    reasons.put(
        queue + "'src-delete-after':-1",
        "src-delete-after should be a number greater than or equal to 0, \"never\" or \"queue-length\", actually was -1");
    reasons.put(
        queue + "'reconnect-delay':'1'",
        "reconnect-delay should be a number, actually was <<\"1\">>");
    reasons.put(
        queue + "'dest-publish-properties':{'x':1}",
        "Unrecognised terms [{<<\"x\">>,1}] in dest-publish-properties");
    reasons.put(
        queue + "'src-queue-args':{'x-max-length':'a'}",
        "invalid arg 'x-max-length' in src-queue-args: \"expected integer, got longstr\"");
    reasons.put(
        "'src-uri':'amqp:///none','dest-uri':'HERE','src-queue':'a'",
        "user \"guest\" may not connect to vhost \"none\"");

    for (var refusal : reasons.entrySet()) {
      AmqpNode.Response response =
          vhost.node().http("PUT", path(vhost), body(vhost, refusal.getKey()));
      assertEquals(400, response.status(), refusal.getKey());
      assertEquals(
          "Validation failed\n\n" + refusal.getValue() + "\n",
          JSON.readTree(response.body()).path("reason").asText());
    }
  }

  @OnBothServers
  void declaresItsQueuesAndMarksWhatItForwards(Vhost vhost) throws Exception {
    set(
        vhost,
        "'src-uri':'HERE','dest-uri':['%s?heartbeat=5'],'src-queue':'a','dest-queue':'b',"
                .formatted(vhost.uri())
            + "'dest-queue-args':{'x-max-priority':3},'dest-add-forward-headers':true,"
            + "'add-timestamp-header':true,'dest-publish-properties':{'app_id':'z','priority':2}");
    awaitState(vhost, "running");
    Channel channel = vhost.channel();
    channel.queueDeclare("b", true, false, false, Map.of("x-max-priority", 3));
    Map<String, Object> earlier = Map.of("x-shovelled", List.of(Map.of("n", 1)), "h", "v");
    publish(channel, "", "a", properties().headers(earlier).type("t").userId("guest").build(), "m");

    var moved = take(channel, "b").getProps();
    String to = "amqp://127.0.0.1:" + vhost.node().amqpPort() + "/" + vhost.name();
    Map<String, Object> hop =
        Map.of(
            "shovelled-by",
            get(vhost, "cluster-name").path("name").asText(),
            "shovel-type",
            "dynamic",
            "shovel-name",
            "s",
            "shovel-vhost",
            vhost.name(),
            "src-uri",
            "amqp:///" + vhost.name(),
            "dest-uri",
            to,
            "src-queue",
            "a",
            "dest-queue",
            "b");
    assertEquals(List.of(hop, Map.of("n", 1)), header(moved, "x-shovelled"));
    long stamp = (long) requireNonNull(header(moved, "x-shovelled-timestamp"));
    assertTrue(Math.abs(Instant.now().getEpochSecond() - stamp) < 120);
    assertEquals(
        List.of("v", "t", "guest", "z", 2),
        List.of(
            header(moved, "h"),
            moved.getType(),
            moved.getUserId(),
            moved.getAppId(),
            moved.getPriority()));
    Await.until(
        "the count", Duration.ofSeconds(30), () -> status(vhost).path("forwarded").asInt() == 1);
    assertEquals(
        JSON.readTree(
            json(
                vhost,
                "{'name':'s','vhost':'%s','type':'dynamic','state':'running','blocked_status':'running',"
                        .formatted(vhost.name())
                    + "'pending':0,'remaining':'unlimited','remaining_unacked':'unlimited','forwarded':1,"
                    + "'src_uri':'HERE','src_protocol':'amqp091','src_queue':'a',"
                    + "'dest_uri':'%s','dest_protocol':'amqp091','dest_queue':'b'}".formatted(to))),
        ((ObjectNode) status(vhost)).remove(List.of("node", "timestamp")));

    vhost.node().delete("shovels/vhost/" + vhost.name() + "/s/restart");
    Await.until(
        "a new run", Duration.ofSeconds(30), () -> status(vhost).path("forwarded").asInt(1) == 0);
    vhost.node().delete("shovels/vhost/" + vhost.name() + "/s");
    assertEquals(404, vhost.node().http("GET", path(vhost), "").status());
    Await.until("no consumer", Duration.ofSeconds(30), () -> channel.consumerCount("a") == 0);
  }

  @OnBothServers
  void keepsTheRoutingKeyBetweenExchanges(Vhost vhost) throws Exception {
    Channel channel = vhost.channel();
    channel.queueDeclare("b", true, false, false, null);
    channel.queueBind("b", "amq.direct", "x.y");
    set(
        vhost,
        HERE
            + "'src-exchange':'amq.topic','src-exchange-key':'x.*','dest-exchange':'amq.direct','ack-mode':'no-ack'");
    awaitState(vhost, "running");

    publish(channel, "amq.topic", "x.unroutable", properties().build(), "dropped");
    publish(channel, "amq.topic", "x.y", properties().build(), "m");

    GetResponse moved = take(channel, "b");
    assertEquals(
        "amq.direct x.y",
        moved.getEnvelope().getExchange() + " " + moved.getEnvelope().getRoutingKey());
    assertEquals(properties().build(), moved.getProps());
  }

  @OnBothServers
  void deletesItselfAfterACountOrTheQueuesLength(Vhost vhost, QueueType type) throws Exception {
    Channel channel = vhost.channel();
    channel.queueDeclare("a", true, false, false, Map.of("x-queue-type", type.toString()));
    publish(channel, "a", "1", "2", "3", "4", "5");
    String queues = HERE + "'src-queue':'a','dest-queue':'b',";

    move(vhost, queues + "'delete-after':0");
    move(vhost, queues + "'src-delete-after':2,'ack-mode':'on-publish'");
    awaitReady(channel, "a", 3);
    awaitReady(channel, "b", 2);
    // With a local source, RabbitMQ 4.2.5 moves nothing from this quorum queue.
    boolean local = vhost.node().product() == Product.CASTELLAN || type != QueueType.QUORUM;
    move(
        vhost,
        queues
            + "'src-delete-after':'queue-length','dest-protocol':'local','src-protocol':"
            + (local ? "'local'" : "'amqp091'"));

    assertEquals(List.of("1", "2", "3", "4", "5"), drain(channel, "b"));
    assertEquals(0, Messages.ready(channel, "a"));
  }

  @OnBothServers
  void usesTlsAndTriesEachUri(Vhost vhost) throws Exception {
    Channel channel = vhost.channel();
    channel.queueDeclare("a", true, false, false, null);
    byte[] body = new byte[3 << 20];
    new Random(1).nextBytes(body);
    channel.basicPublish("", "a", null, body);
    String tls = "amqps://localhost:" + vhost.node().tlsPort() + "/" + vhost.name();
    String trusted = tls + "?cacertfile=" + SharedNodes.certificates().authorityFile();
    String wrongLogin = vhost.uri().replace(":guest", ":secret");
    String queues = "'src-queue':'a','dest-queue':'b','reconnect-delay':0,";

    for (String refused : List.of(tls, trusted + "&server_name_indication=other", wrongLogin)) {
      set(vhost, queues + "'src-uri':'HERE','dest-uri':'%s'".formatted(refused));
      assertFalse(awaitState(vhost, "terminated").toString().contains("secret"));
      vhost.node().delete(path(vhost));
    }
    set(
        vhost,
        queues
            + "'src-uri':'%s?verify=verify_none&auth_mechanism=amqplain','dest-uri':['%s','%s']"
                .formatted(tls, wrongLogin, trusted));

    awaitState(vhost, "running");
    assertArrayEquals(body, take(channel, "b").getBody());
  }

  @OnBothServers
  void comesAndGoesWithTheDefinitions(Vhost vhost) throws Exception {
    String value = json(vhost, "{" + HERE + "'src-queue':'a','dest-queue':'b'}");
    String file =
        "{\"parameters\":[{\"component\":\"shovel\",\"name\":\"s\",\"value\":" + value + "}]}";

    assertTrue(vhost.node().http("POST", "definitions/" + vhost.name(), file).status() < 300);

    awaitState(vhost, "running");
    assertEquals(
        List.of(JSON.readTree(value)),
        get(vhost, "definitions/" + vhost.name()).path("parameters").findValues("value"));
  }

  private static void move(Vhost vhost, String fields) throws IOException {
    set(vhost, fields);
    Await.until(
        "the shovel to delete itself",
        Duration.ofSeconds(30),
        () -> vhost.node().http("GET", path(vhost), "").status() == 404);
  }

  private static void set(Vhost vhost, String fields) throws IOException {
    vhost.node().put(path(vhost), body(vhost, fields));
  }

  private static JsonNode awaitState(Vhost vhost, String state) {
    JsonNode[] last = new JsonNode[1];
    Await.until(
        "the shovel to be " + state,
        Duration.ofSeconds(30),
        () -> {
          last[0] = status(vhost);
          return last[0].path("state").asText().equals(state);
        });
    return last[0];
  }

  private static JsonNode status(Vhost vhost) throws IOException {
    return get(vhost, "shovels/" + vhost.name()).path(0);
  }

  private static JsonNode get(Vhost vhost, String path) throws IOException {
    return JSON.readTree(vhost.node().http("GET", path, "").body());
  }

  private static String path(Vhost vhost) {
    return "parameters/shovel/" + vhost.name() + "/s";
  }

  private static String body(Vhost vhost, String fields) {
    return json(vhost, "{'value':{" + fields + "}}");
  }

  private static String json(Vhost vhost, String text) {
    return text.replace('\'', '"').replace("HERE", "amqp:///" + vhost.name());
  }
}
