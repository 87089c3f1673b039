package io.castellan.server.amqp;

import static io.castellan.server.amqp.ManagementClient.json;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.junit.jupiter.api.Assertions.assertDoesNotThrow;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import com.rabbitmq.client.Channel;
import com.rabbitmq.client.Connection;
import com.rabbitmq.client.ConnectionFactory;
import com.rabbitmq.client.DefaultConsumer;
import com.rabbitmq.client.GetResponse;
import io.castellan.server.amqp.config.Plugins;
import io.castellan.server.http.HttpApi;
import io.castellan.server.tls.TestIdentity;
import io.castellan.testing.Await;
import java.io.IOException;
import java.net.ConnectException;
import java.net.InetAddress;
import java.net.Socket;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.KeyStore;
import java.util.Arrays;
import java.util.Base64;
import java.util.HashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import javax.net.SocketFactory;
import javax.net.ssl.SSLContext;
import javax.net.ssl.TrustManagerFactory;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** What RabbitMQ cannot be the reference for. compat-tests compares the rest with it. */
class ManagementTest {
  @TempDir static Path directory;
  private static AmqpTestCluster cluster;
  private static TestIdentity identity;
  private static ManagementClient api;
  private Connection connection;
  private Channel channel;

  @BeforeAll
  static void start() throws Exception {
    Path definitions = Files.createDirectory(directory.resolve("definitions"));
    Files.writeString(
        definitions.resolve("1.json"),
        """
        {"users": [{"name": "guest", "password": "guest", "tags": "administrator"}], "vhosts": [{"name": "/"}],
         "permissions": [{"user": "guest", "vhost": "/", "configure": ".*", "write": ".*", "read": ".*"}]}
        """);
    Files.writeString(
        definitions.resolve("2.json"),
        "{\"queues\": [{\"vhost\": \"/\", \"name\": \"loaded\", \"durable\": true}]}");
    identity = TestIdentity.create(directory, "-keyalg EC");
    Map<String, String> conf = new HashMap<>();
    conf.put("load_definitions", definitions.toString());
    conf.put("RABBITMQ_ENABLED_PLUGINS", "rabbitmq_management,rabbitmq_prometheus");
    for (String listener : List.of("management.tcp", "management.ssl", "prometheus.tcp")) {
      conf.put(listener + ".ip", "127.0.0.1");
      conf.put(listener + ".port", "0");
    }
    conf.put(
        "management.ssl.certfile",
        Files.writeString(directory.resolve("server.pem"), identity.pem()).toString());
    conf.put("management.path_prefix", "/mq");
    conf.put("management.http.max_body_size", "100000");
    conf.put("collect_statistics_interval", "100");
    cluster = new AmqpTestCluster(directory, 1, conf);
    api = ManagementClient.guest(cluster.server(0));
  }

  @AfterAll
  static void stop() {
    cluster.close();
  }

  @BeforeEach
  void connect() throws Exception {
    connection = cluster.connect(0);
    channel = connection.createChannel();
    channel.confirmSelect();
  }

  @AfterEach
  void disconnect() {
    connection.abort();
  }

  private static int port(String protocol) {
    return api.server().management().ports().stream()
        .filter(port -> port.protocol().equals(protocol))
        .findAny()
        .orElseThrow()
        .address()
        .getPort();
  }

  private static String request(String line, String body, String... headers) {
    return line
        + " HTTP/1.0\r\nHost: mq.example\r\nContent-Length: "
        + body.length()
        + "\r\n"
        + Arrays.stream(headers).map(header -> header + "\r\n").collect(Collectors.joining())
        + "\r\n"
        + body;
  }

  private static String send(int port, String request) throws IOException {
    return send(SocketFactory.getDefault(), port, request);
  }

  private static String send(SocketFactory sockets, int port, String request) throws IOException {
    try (Socket socket = sockets.createSocket(InetAddress.getLoopbackAddress(), port)) {
      socket.setSoTimeout(60_000);
      socket.getOutputStream().write(request.getBytes(UTF_8));
      return new String(socket.getInputStream().readAllBytes(), UTF_8);
    }
  }

  private static String http(String line, String body, String header) throws IOException {
    return send(port("http"), request(line, body, "Authorization: " + api.authorization(), header));
  }

  private static void assertContains(String expected, String text) {
    assertTrue(text.contains(expected), () -> expected + " is not in " + text);
  }

  private void publish(String exchange, String key, String... bodies) throws Exception {
    for (String body : bodies) {
      channel.basicPublish(exchange, key, null, body.getBytes(UTF_8));
    }
    channel.waitForConfirmsOrDie(60_000);
  }

  @Test
  void getSendsALargePayloadInPiecesAndReturnsItsMemory() throws Exception {
    String payload = "é€\"\n😀".repeat(40_000);
    channel.queueDeclare("large-get", false, false, false, null);
    publish("", "large-get", payload);
    for (String encoding : List.of("auto", "base64")) {
      String body =
          "{\"count\":1,\"ackmode\":\"ack_requeue_true\",\"encoding\":\"" + encoding + "\"}";
      String[] response =
          http("POST /mq/api/queues/%2F/large-get/get", body, "Accept: */*").split("\r\n\r\n", 2);
      assertFalse(response[0].toLowerCase(Locale.ROOT).contains("content-length"));
      String got = new ObjectMapper().readTree(response[1]).get(0).get("payload").asText();
      assertEquals(
          payload,
          encoding.equals("auto") ? got : new String(Base64.getDecoder().decode(got), UTF_8));
    }
    channel.queueDelete("large-get");
    Await.strictly("its memory", () -> api.server().broker().memory().responses.used() == 0);
  }

  @Test
  void loadsADirectoryOfDefinitionsAtTheStart() throws Exception {
    assertEquals("loaded", channel.queueDeclarePassive("loaded").getQueue());
  }

  @Test
  void servesTheApiBelowThePrefixAndOverTls() throws Exception {
    api.server()
        .management()
        .setFallback(call -> call.respond(200, "text/plain", "page " + call.path()));
    assertContains("page /api/whoami", http("GET /api/whoami", "", "Accept: */*"));
    assertContains("Basic realm=", send(port("http"), request("GET /mq/api/whoami", "")));
    KeyStore trusted = KeyStore.getInstance("PKCS12");
    trusted.load(null, null);
    trusted.setCertificateEntry("server", identity.certificate());
    TrustManagerFactory trust = TrustManagerFactory.getInstance("PKIX");
    trust.init(trusted);
    SSLContext tls = SSLContext.getInstance("TLS");
    tls.init(null, trust.getTrustManagers(), null);
    assertContains(
        "\"name\":\"guest\"",
        send(
            tls.getSocketFactory(),
            port("https"),
            request("GET /mq/api/whoami", "", "Authorization: " + api.authorization())));
    api.expect(200, "GET", "health/checks/certificate-expiration/0/days", "");
    assertEquals(
        1,
        api.expect(503, "GET", "health/checks/certificate-expiration/200/years", "")
            .get("expired")
            .size());
  }

  @Test
  void opensAndClosesItsPorts() throws Exception {
    int port = port("http");
    api.server().management().setPlugins(Set.of(Plugins.PROMETHEUS));
    try {
      assertThrows(ConnectException.class, () -> send(port, ""));
      assertEquals(
          List.of("amqp", "http/prometheus"),
          api.get("overview").get("listeners").findValuesAsText("protocol"));
    } finally {
      api.server().management().setPlugins(Set.copyOf(Plugins.OPTIONAL));
    }
    assertContains(" 200 ", http("GET /mq/api/whoami", "", "Accept: */*"));
  }

  @Test
  void refusesWritesFromOtherSites() throws Exception {
    for (String header :
        List.of("Origin: http://other.example", "Origin: null", "Sec-Fetch-Site: same-site")) {
      assertContains(" 403 ", http("PUT /mq/api/vhosts/forged", "", header));
    }
    api.expect(404, "GET", "vhosts/forged", "");
    assertContains(" 201 ", http("PUT /mq/api/vhosts/forged", "", "Origin: http://mq.example"));
  }

  @Test
  void admitsGuestOnlyFromLoopback() throws Exception {
    for (String address : Arrays.asList("192.0.2.1", null)) {
      HttpApi.Response response =
          api.server()
              .management()
              .call(new HttpApi.Request("GET", "/api/whoami", api.authorization(), address, ""));
      assertEquals(401, response.status());
      assertContains("only log in via localhost", response.body());
    }
  }

  @Test
  void refusesBadInput() throws Exception {
    String head = request("PUT /mq/api/vhosts/large", "", "Authorization: " + api.authorization());
    assertContains(
        "body size limit", send(port("http"), head.replace("Length: 0", "Length: 100001")));
    assertContains(
        " 401 ", send(port("http"), request("GET /mq/api/whoami", "", "Authorization: Basic ?")));
    assertContains("percent-encoded", api.refusal("GET", "queues/%zz", ""));
    assertContains(
        "too many values",
        api.refusal("PUT", "queues/%2F/q", "{'a':[" + "0,".repeat(30_000) + "0]}"));
    assertContains("too deeply", api.refusal("PUT", "queues/%2F/q", "{'arguments':".repeat(100)));
    assertContains("should be an object", api.refusal("PUT", "queues/%2F/q", "{'arguments':3}"));
    assertContains("255 bytes", api.refusal("PUT", "queues/%2F/" + "q".repeat(256), ""));
    assertContains(
        "255 bytes",
        api.refusal("PUT", "queues/%2F/q", "{'arguments':{'" + "k".repeat(256) + "':1}}"));
    assertContains(
        "classic, quorum or stream",
        api.refusal("PUT", "vhosts/v", "{'default_queue_type':'lazy'}"));
    assertContains(
        "cannot be changed", api.refusal("DELETE", "global-parameters/internal_cluster_id", ""));
  }

  @Test
  void acceptsMirroringAndNamesWhatIsNotSupported() throws Exception {
    api.create(
        "policies/%2F/ha",
        "{'pattern':'^ha','definition':{'ha-mode':'exactly','ha-params':2,'ha-sync-mode':'automatic'}}");
    assertContains(
        "Enable the plug-in rabbitmq_shovel",
        api.refusal("PUT", "parameters/shovel/%2F/s", "{'value':{}}"));
    assertContains(
        "no federation",
        api.refusal(
            "PUT",
            "policies/%2F/f",
            "{'pattern':'','definition':{'federation-upstream-set':'all'}}"));
  }

  @Test
  void importsWhatItExports() throws Exception {
    String queues =
        IntStream.range(0, 150)
            .mapToObj(i -> "{'vhost':'copy','name':'q" + i + "','durable':true}")
            .collect(Collectors.joining(","));
    api.expect(
        204,
        "POST",
        "definitions",
        """
        {'vhosts':[{'name':'copy','metadata':{'description':'d','default_queue_type':'quorum'}}],
         'users':[{'name':'copy','password':'p','tags':['management'],'limits':{'max-channels':3}}],
         'permissions':[{'vhost':'copy','user':'copy','configure':'','write':'a','read':'b'}],
         'parameters':[{'vhost':'copy','component':'vhost-limits','name':'limits','value':{'max-queues':5}},
           {'vhost':'copy','component':'operator_policy','name':'o','value':{'pattern':'','definition':{'max-length':1}}}],
         'exchanges':[{'vhost':'copy','name':'late','type':'x-delayed-message','arguments':{'x-delayed-type':'direct'}}],
         'bindings':[{'vhost':'copy','source':'amq.topic','destination':'q1','destination_type':'queue','arguments':{'a':[1]}}],
         'queues':[QUEUES]}
        """
            .replace("QUEUES", queues));
    JsonNode exported = api.get("definitions");
    api.expect(204, "DELETE", "vhosts/copy", "");
    api.expect(204, "DELETE", "users/copy", "");
    String form =
        "--b\r\nContent-Disposition: form-data; name=\"file\"; filename=\"d.json\"\r\n\r\n"
            + exported
            + "\r\n--b--\r\n";
    assertContains(
        " 204 ",
        http("POST /mq/api/definitions", form, "Content-Type: multipart/form-data; boundary=b"));
    assertEquals(exported, api.get("definitions"));
    String response = http("GET /mq/api/queues/copy", "", "Accept: */*");
    JsonNode listed = json(response.substring(response.indexOf("\r\n\r\n")));
    assertEquals(150, listed.size());
    assertEquals(Set.of("quorum"), Set.copyOf(listed.findValuesAsText("type")));
    assertEquals(
        150,
        new ManagementClient(api.server(), "copy:p")
            .get("overview")
            .at("/object_totals/queues")
            .asInt());
    api.expect(204, "DELETE", "vhosts/copy", "");
  }

  @Test
  void anImportSkipsTheQueuesOfMqttConnectionsWithTheirBindings() throws Exception {
    api.expect(
        204,
        "POST",
        "definitions",
        """
        {'vhosts':[{'name':'devices'}],
         'queues':[{'vhost':'devices','name':'a','type':'rabbit_mqtt_qos0_queue'},
                   {'vhost':'devices','name':'b','arguments':{'x-queue-type':'rabbit_mqtt_qos0_queue'}},
                   {'vhost':'devices','name':'kept'}],
         'bindings':[{'vhost':'devices','source':'amq.topic','destination':'b','destination_type':'queue'}]}
        """);

    assertEquals(List.of("kept"), api.get("queues/devices?columns=name").findValuesAsText("name"));
    api.expect(204, "DELETE", "vhosts/devices", "");
  }

  @Test
  void aBadDefinitionsFileChangesNothing() throws Exception {
    Map<String, String> faults =
        Map.of(
            "'queues':[{'vhost':'half','name':'q','arguments':{'x-expires':0}}]",
                "invalid arg 'x-expires' for queue 'q'",
            "'bindings':[{'vhost':'half','source':'amq.topic','destination':'q','destination_type':'queue'}]",
                "no queue 'q'",
            "'parameters':[{'vhost':'half','component':'shovel','name':'s','value':{}}]",
                "(in parameters, 's')",
            "'permissions':[{'vhost':'half','user':'u','configure':'','write':'','read':''}]",
                "no user 'u'");
    for (Map.Entry<String, String> fault : faults.entrySet()) {
      assertContains(
          fault.getValue(),
          api.refusal(
              "POST", "definitions", "{'vhosts':[{'name':'half'}]," + fault.getKey() + "}"));
    }
    api.expect(404, "GET", "vhosts/half", "");
  }

  @Test
  void peekingLeavesMessagesAsTheyAre() throws Exception {
    channel.queueDeclare("peeked", true, false, false, null);
    publish("", "peeked", "first", "second", "third");
    JsonNode seen = api.get("queues/%2F/peeked/peek?count=2&truncate=3");
    assertEquals(List.of("Zmly", "c2Vj"), seen.findValuesAsText("payload"));
    assertEquals(List.of("2", "1"), seen.findValuesAsText("message_count"));
    assertFalse(channel.basicGet("peeked", true).getEnvelope().isRedeliver());
    assertContains(
        "exclusive access",
        api.refusal("GET", "queues/%2F/" + channel.queueDeclare().getQueue() + "/peek", ""));
  }

  @Test
  void movesDeadLettersBackToTheirQueuesOnly() throws Exception {
    channel.queueDeclare("dead", true, false, false, null);
    channel.queueDeclare("bystander", true, false, false, null);
    for (String queue : List.of("work", "full", "gone")) {
      channel.queueDeclare(
          queue,
          true,
          false,
          false,
          Map.of(
              "x-dead-letter-exchange",
              "",
              "x-dead-letter-routing-key",
              "dead",
              "x-max-length",
              queue.equals("full") ? 1 : 9,
              "x-overflow",
              "reject-publish"));
      channel.queueBind(queue, "amq.direct", queue);
    }
    publish("", "dead", "never died");
    for (String queue : List.of("full", "work", "gone", "work")) {
      long before = channel.messageCount("dead");
      publish("amq.direct", queue, queue);
      channel.basicReject(channel.basicGet(queue, false).getEnvelope().getDeliveryTag(), false);
      // The dead letters of different queues may overtake each other.
      Await.strictly("the dead letter", () -> channel.messageCount("dead") == before + 1);
    }
    channel.queueDelete("gone");
    channel.queueBind("bystander", "amq.direct", "work");
    publish("", "full", "in the way");
    api.create("users/mover", "{'password':'p','tags':'management'}");
    api.create("permissions/%2F/mover", "{'configure':'','write':'','read':'dead'}");
    ManagementClient mover = new ManagementClient(api.server(), "mover:p");
    mover.expect(401, "POST", "queues/%2F/dead/redrive", "{}");
    api.expect(
        204,
        "PUT",
        "permissions/%2F/mover",
        "{'configure':'','write':'amq.default','read':'dead'}");

    assertEquals(
        1,
        mover.expect(200, "POST", "queues/%2F/dead/redrive", "{'count':4}").get("moved").asInt());
    assertEquals(
        json("{'moved':1,'skipped':3}"), api.expect(200, "POST", "queues/%2F/dead/redrive", "{}"));

    assertEquals(
        "",
        channel.basicGet("work", true).getEnvelope().getExchange(),
        "the mover may not publish to amq.direct");
    GetResponse restored = channel.basicGet("work", true);
    assertEquals("amq.direct", restored.getEnvelope().getExchange());
    assertTrue(restored.getProps().getHeaders().containsKey("x-death"));
    assertNull(channel.basicGet("bystander", true));
    assertEquals(
        json("{'messages_ready':3,'messages':3}"),
        api.get("queues/%2F/dead?columns=messages_ready,messages"));
  }

  @Test
  void reportsRatesAndTheirHistory() throws Exception {
    channel.queueDeclare("busy", true, false, false, null);
    for (String path : List.of("queues/%2F/busy", "overview")) {
      Await.strictly(
          "a rate and two samples of " + path,
          () -> {
            publish("", "busy", "m");
            JsonNode details =
                api.get(path + "?msg_rates_age=60&msg_rates_incr=1")
                    .at("/message_stats/publish_details");
            return details.get("rate").asDouble() > 0 && details.path("avg_rate").asDouble() > 0;
          });
    }
    Await.strictly(
        "the rate to end",
        () -> api.get("queues/%2F/busy").at("/message_stats/publish_details/rate").asDouble() == 0);
  }

  @Test
  void countsEachPublishOnceWhileChannelsClose() throws Exception {
    long before = api.get("overview").at("/message_stats/publish").asLong();
    for (int i = 1; i <= 10; i++) {
      publish("", "nowhere", "m");
      Channel closing = channel;
      CompletableFuture<Void> closed =
          CompletableFuture.runAsync(() -> assertDoesNotThrow(() -> closing.close()));
      assertEquals(before + i, api.get("overview").at("/message_stats/publish").asLong());
      closed.get();
      channel = connection.createChannel();
      channel.confirmSelect();
    }
  }

  @Test
  void tellsWhichConsumerIsActive() throws Exception {
    channel.queueDeclare("single", false, false, true, Map.of("x-single-active-consumer", true));
    channel.basicConsume("single", true, "a", new DefaultConsumer(channel));
    channel.basicConsume("single", true, "b", new DefaultConsumer(channel));
    assertEquals(
        json(
            "[{'consumer_tag':'a','activity_status':'single_active'},{'consumer_tag':'b','activity_status':'waiting'}]"),
        api.get("consumers/%2F?sort=consumer_tag&columns=consumer_tag,activity_status"));
    channel.basicCancel("a");
    assertEquals("b", api.get("queues/%2F/single").get("single_active_consumer_tag").asText());
  }

  @Test
  void anAlarmFailsTheProbeAndBlocksPublishing() throws Exception {
    String message = "{'routing_key':'k','properties':{},'payload':'','payload_encoding':'string'}";
    api.expect(204, "PUT", "node/settings", "{'vm_memory_high_watermark':{'absolute':1}}");
    api.expect(204, "PUT", "node/alarms/disk", "");
    try {
      assertEquals(
          List.of("memory", "disk"),
          api.expect(503, "GET", "health/checks/alarms", "").findValuesAsText("resource"));
      api.expect(503, "POST", "exchanges/%2F/amq.direct/publish", message);
    } finally {
      api.expect(204, "PUT", "node/settings", "{'vm_memory_high_watermark':{'relative':0.6}}");
      api.expect(204, "DELETE", "node/alarms/disk", "");
    }
    api.get("health/checks/local-alarms");
    api.expect(200, "POST", "exchanges/%2F/amq.direct/publish", message);
  }

  @Test
  void countsLoginsByProtocol() throws Exception {
    String path = "auth/attempts/node0@localhost?sort=protocol";
    JsonNode before = api.get(path);
    ConnectionFactory factory = cluster.factory(0);
    factory.setPassword("wrong");
    assertThrows(IOException.class, factory::newConnection);

    JsonNode after = api.get(path);
    assertEquals(before.at("/0/auth_attempts_succeeded"), after.at("/0/auth_attempts_succeeded"));
    long failed = before.at("/0/auth_attempts_failed").asLong() + 1;
    assertEquals(failed, after.at("/0/auth_attempts_failed").asLong());
    assertEquals(before.at("/1/auth_attempts").asLong() + 1, after.at("/1/auth_attempts").asLong());
    assertContains(
        "rabbitmq_auth_attempts_failed_total{protocol=\"amqp091\",} " + failed,
        send(port("http/prometheus"), request("GET /metrics", "")));
    api.expect(404, "GET", "auth/attempts/absent@localhost", "");
  }

  @Test
  void exportsPrometheusMetrics() throws Exception {
    channel.queueDeclare("say \"hi\"", true, false, false, null);
    publish("", "say \"hi\"", "m", "m");
    int port = port("http/prometheus");
    String labels = "{vhost=\"/\",queue=\"say \\\"hi\\\"\",} 2.0\n";
    assertContains(
        "\nrabbitmq_queue_messages_ready" + labels,
        send(port, request("GET /metrics/per-object", "")));
    assertContains(
        "\nrabbitmq_detailed_queue_messages" + labels,
        send(port, request("GET /metrics/detailed?vhost=%2F", "")));
    String sums = send(port, request("GET /metrics", ""));
    assertContains(
        "\nrabbitmq_queue_messages "
            + api.get("overview").at("/queue_totals/messages").asDouble()
            + "\n",
        sums);
    assertContains("# TYPE rabbitmq_global_messages_received_total counter\n", sums);
    assertFalse(sums.contains("queue=\""));
  }

  @Test
  void aPutTakesADurableQueuesTypeFromItsOwnField() throws Exception {
    api.expect(201, "PUT", "queues/%2F/typed", "{'durable':true,'type':'quorum'}");
    assertEquals("quorum", api.get("queues/%2F/typed").get("type").asText());
    channel.queueDelete("typed");
  }

  @Test
  void aPutTakesAVhostsFieldsFromItsMetadata() throws Exception {
    api.expect(201, "PUT", "vhosts/meta", "{'metadata':{'default_queue_type':'quorum'}}");
    assertEquals("quorum", api.get("vhosts/meta").get("default_queue_type").asText());
    api.expect(204, "DELETE", "vhosts/meta", "");
  }
}
