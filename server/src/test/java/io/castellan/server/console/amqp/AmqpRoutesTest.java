package io.castellan.server.console.amqp;

import static org.junit.jupiter.api.Assertions.assertArrayEquals;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.fasterxml.jackson.databind.JsonNode;
import com.rabbitmq.client.AMQP;
import com.rabbitmq.client.Channel;
import com.rabbitmq.client.Connection;
import com.rabbitmq.client.ConnectionFactory;
import com.rabbitmq.client.GetResponse;
import io.castellan.server.console.ConsoleOptions;
import io.castellan.server.console.ConsoleServer;
import io.castellan.server.console.WebConsoleTestClient;
import io.castellan.server.console.WebConsoleTestClient.Response;
import io.castellan.server.console.WebConsoleTestNode;
import io.castellan.server.console.client.AmqpName;
import io.castellan.server.http.AuthorizationHeader;
import io.castellan.server.http.HttpTarget;
import io.castellan.server.ops.LocalServerStatusProvider;
import io.castellan.server.ops.UrlBuilder;
import io.castellan.testing.Await;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** Tests the AMQP section against a node, and checks the effects with RabbitMQ's Java client. */
@Timeout(120)
class AmqpRoutesTest {
  private static final String VHOST = "console/test";
  private static final String MARKUP = "<b id=x>&\"'/%2F?#+ é";

  private static WebConsoleTestNode node;
  private static WebConsoleTestClient admin;
  private static Connection connection;
  private static Channel channel;

  @BeforeAll
  static void start(@TempDir Path directory) throws Exception {
    node = WebConsoleTestNode.withAmqp(directory);
    admin = node.client().withBasicAuth("guest", "guest");
    admin.api("POST", "/amqp/admin/vhosts", Map.of("name", VHOST)).expect(200);
    connection = connect("tests");
    channel = connection.createChannel();
    channel.confirmSelect();
  }

  @AfterAll
  static void stop() {
    connection.abort();
    node.close();
  }

  @Test
  void queueIsCreatedPurgedAndDeleted() throws Exception {
    Map<String, Object> arguments =
        Map.of(
            "x-max-length",
            "5",
            "x-dead-letter-exchange",
            "",
            "x-dead-letter-routing-key",
            "\"7\"");
    Map<String, Object> queue = Map.of("name", "work", "type", "quorum", "arguments", arguments);
    send("POST", "/amqp/queues", queue).expect(200);
    send("POST", "/amqp/queues", queue).expect(409);
    send("POST", "/amqp/queues", Map.of("name", "work", "type", "classic"))
        .expect(400)
        .expectText("inequivalent arg");
    // The server refuses this unless every argument has the same type and value.
    channel.queueDeclare(
        "work",
        true,
        false,
        false,
        Map.of(
            "x-queue-type",
            "quorum",
            "x-max-length",
            5,
            "x-dead-letter-exchange",
            "",
            "x-dead-letter-routing-key",
            "7"));
    JsonNode shown = admin.api(url("/amqp/queues/details", "work")).get("arguments");
    assertEquals("\"7\"", shown.get("x-dead-letter-routing-key").asText());

    publish("work", "m");
    send("DELETE", "/amqp/queues/messages", Map.of("name", "work")).expect(200);
    assertEquals(0, channel.messageCount("work"));

    send("DELETE", "/amqp/queues/messages", Map.of("name", ".")).expect(400);
    send("DELETE", "/amqp/queues", Map.of("name", "work")).expect(200);
    admin.get("/api/v1" + url("/amqp/queues/details", "work")).expect(404);
  }

  @Test
  @Tag("slow")
  void queueListIsSearchedSortedAndPaged() throws Exception {
    for (String name : List.of("list.c", "list.a", "list.b", "listXd")) {
      declare(name, Map.of());
    }
    publish("list.b", "m");
    String list = UrlBuilder.withParameter("/amqp/queues?search=list.&pageSize=2", "vhost", VHOST);

    assertEquals(List.of("list.a", "list.b"), queueNames(admin, list));
    assertEquals(List.of("list.c"), queueNames(admin, list + "&page=9"));
    assertEquals(List.of(), queueNames(admin, "/amqp/queues?search=list.&vhost=%2F"));
    Await.strictly(() -> queueNames(admin, list + "&sort=ready").get(0).equals("list.b"));
  }

  @Test
  void publishedMessageFollowsTheBindings() throws Exception {
    declare("bound", Map.of());
    send("POST", "/amqp/exchanges", Map.of("name", "events", "type", "topic")).expect(200);
    Map<String, Object> ends =
        Map.of("source", "events", "destinationType", "queue", "destination", "bound");
    send("POST", "/amqp/bindings", with(ends, "routingKey", "a/%.#")).expect(200);
    Map<String, Object> message =
        Map.of(
            "exchange",
            "events",
            "routingKey",
            "a/%.b",
            "body",
            "AP8=",
            "base64",
            true,
            "headers",
            Map.of("attempt", "2"));

    send("POST", "/amqp/exchanges/publish", with(message, "properties", Map.of("priorty", "1")))
        .expect(400);
    send(
            "POST",
            "/amqp/exchanges/publish",
            with(message, "properties", Map.of("correlation_id", "12")))
        .expect(200);
    GetResponse got = channel.basicGet("bound", true);
    assertArrayEquals(new byte[] {0, -1}, got.getBody());
    assertEquals(2, got.getProps().getDeliveryMode());
    assertEquals("12", got.getProps().getCorrelationId());
    assertEquals(2, ((Number) got.getProps().getHeaders().getOrDefault("attempt", 0)).intValue());

    String key =
        admin.api(url("/amqp/exchanges/details", "events")).at("/bindings/items/0/key").asText();
    send("DELETE", "/amqp/bindings", with(ends, "key", key)).expect(200);
    send("POST", "/amqp/exchanges/publish", message).expect(409).expectText("no queue is bound");
    send("DELETE", "/amqp/exchanges", Map.of("name", "events")).expect(200);
    send("POST", "/amqp/exchanges/publish", message).expect(404);
  }

  @Test
  void streamIsReadFromItsEndOrAnOffset() throws Exception {
    declare("log", Map.of("x-queue-type", "stream"));
    String page = url("/amqp/queues/messages", "log") + "&count=2";
    admin.get("/api/v1" + page + "&offset=-1").expect(400);
    assertEquals(0, admin.api(page).get("messages").size());
    for (String body : List.of("a", "b", "c", "d", "e")) {
      publish("log", body);
    }

    assertEquals(List.of("3", "4"), admin.api(page).findValuesAsText("offset"));
    assertEquals(List.of("b", "c"), admin.api(page + "&offset=1").findValuesAsText("text"));
    assertEquals(0, admin.api(page + "&offset=99").get("messages").size());
  }

  @Test
  void definitionsMoveToAnotherVhost() throws Exception {
    declare("exported", Map.of("x-max-length", 3));
    String path = "/amqp/admin/definitions";
    Response file = admin.get("/api/v1" + path + "/export?vhost=console%2Ftest").expect(200);
    assertTrue(file.header("Content-Disposition").contains("attachment"));
    admin.api("POST", "/amqp/admin/vhosts", Map.of("name", "copy")).expect(200);

    admin.api("POST", path, Map.of("definitions", "{\n,}")).expect(400).expectText("line 2");
    admin.api("POST", path, Map.of("vhost", "copy", "definitions", file.body())).expect(200);

    JsonNode copy = admin.api("/amqp/queues/details?vhost=copy&name=exported");
    assertEquals("3", copy.at("/arguments/x-max-length").asText());
    admin.api("DELETE", "/amqp/admin/vhosts", Map.of("name", "copy")).expect(200);
  }

  @Test
  void limitsAndTopicPermissionsAreSetAndRemoved() throws Exception {
    String limits = "/amqp/admin/limits";
    Map<String, Object> limit = Map.of("name", "max-queues");
    send("PUT", limits, with(limit, "value", 0)).expect(200);
    assertEquals(List.of("max-queues"), admin.api(limits).findValuesAsText("name"));
    send("POST", "/amqp/queues", Map.of("name", "over")).expect(400).expectText("queue limit");
    send("DELETE", limits, with(limit, "user", "guest")).expect(400);
    send("DELETE", limits, limit).expect(200);

    String topics = "/amqp/admin/topic-permissions";
    Map<String, Object> grant = Map.of("user", "guest", "exchange", "amq.topic");
    Map<String, Object> message = Map.of("exchange", "amq.topic", "routingKey", "b", "body", "m");
    send("PUT", topics, with(grant, "write", "^a")).expect(200);
    assertEquals(List.of("^a"), admin.api(topics + "?search=gue").findValuesAsText("write"));
    send("POST", "/amqp/exchanges/publish", message).expectText("access to topic");
    send("DELETE", topics, grant).expect(200);
    send("POST", "/amqp/exchanges/publish", message).expectText("no queue is bound");
  }

  @Test
  void shovelsPageSaysThatThePluginIsOff() {
    logIn(node.client(), "guest", "guest")
        .get("/amqp/shovels")
        .expect(200)
        .expectText("Shovels are not enabled");
    assertEquals(0, admin.api("/amqp/overview").get("notChecked").size());
  }

  @Test
  void deadLettersAreShownAndMovedBack() throws Exception {
    declare("dead", Map.of());
    declare("jobs", Map.of("x-dead-letter-exchange", "", "x-dead-letter-routing-key", "dead"));
    publish("dead", "no x-death");
    publish("jobs", "failed");
    channel.basicReject(channel.basicGet("jobs", false).getEnvelope().getDeliveryTag(), false);
    Await.strictly(() -> channel.messageCount("dead") == 2);

    JsonNode deadLetter = admin.api(url("/amqp/queues/messages", "dead")).at("/messages/1");
    assertEquals("failed", deadLetter.at("/body/text").asText());
    assertEquals("jobs", deadLetter.at("/death/queue").asText());
    send("POST", "/amqp/queues/redrive", Map.of("name", "dead", "count", 2))
        .expect(200)
        .expectText("Moved 1 message back. Left 1 message");

    assertEquals("failed", take("jobs"));
    assertEquals("no x-death", take("dead"));
    assertNull(channel.basicGet("dead", true));
  }

  @Test
  @Tag("slow")
  void connectionIsShownWithItsConsumerAndClosed() throws Exception {
    declare("consumed", Map.of());
    Connection worker = connect(MARKUP);
    worker.createChannel().basicConsume("consumed", false, MARKUP, (tag, message) -> {}, tag -> {});
    String queue = url("/amqp/queues/details", "consumed");
    Await.strictly(() -> !admin.api(queue).at("/consumers/items/0/connection").asText().isEmpty());
    String name = admin.api(queue).at("/consumers/items/0/connection").asText();
    Await.strictly(
        () -> admin.api(ConnectionPageRoutes.url(name)).at("/channels/total").asInt() == 1);

    WebConsoleTestClient browser = logIn(node.client(), "guest", "guest");
    for (String page : List.of(queue, "/amqp/connections", ConnectionPageRoutes.url(name))) {
      assertEscaped(browser.get(page));
    }
    browser.get("/amqp/connections/channels").expect(200).expectText(HttpTarget.encode(name));
    admin.api("DELETE", "/amqp/connections", Map.of("name", name)).expect(200);
    Await.strictly(() -> !worker.isOpen());
  }

  @Test
  void namesHeadersAndBodiesStayText() throws Exception {
    declare(MARKUP, Map.of());
    channel.exchangeDeclare(MARKUP, "fanout");
    channel.queueBind(MARKUP, MARKUP, MARKUP, Map.of(MARKUP, MARKUP));
    var properties =
        new AMQP.BasicProperties.Builder().type(MARKUP).headers(Map.of(MARKUP, MARKUP));
    channel.basicPublish(
        MARKUP, MARKUP, properties.build(), MARKUP.getBytes(StandardCharsets.UTF_8));
    channel.waitForConfirmsOrDie();
    Map<String, Object> policy =
        Map.of(
            "name",
            MARKUP,
            "pattern",
            "^<b id",
            "applyTo",
            "queues",
            "priority",
            0,
            "definition",
            Map.of("max-length", "9"));
    send("PUT", "/amqp/admin/policies", policy).expect(200);
    Await.strictly(() ->
        admin.api(url("/amqp/queues/details", MARKUP)).at("/policyDefinition/max-length").asInt()
            == 9);

    WebConsoleTestClient browser = logIn(node.client(), "guest", "guest");
    for (String page :
        List.of(
            "/queues",
            "/queues/details",
            "/queues/messages",
            "/exchanges",
            "/exchanges/details",
            "/exchanges/publish",
            "/admin/policies")) {
      assertEscaped(browser.get(url("/amqp" + page, MARKUP)));
    }
    send("DELETE", "/amqp/admin/policies", Map.of("name", MARKUP)).expect(200);
  }

  @Test
  void serverDecidesWhatAUserSeesAndDoes() throws Exception {
    declare("secret", Map.of());
    addUser("alice");
    WebConsoleTestClient alice = logIn(node.client(), "alice", "pw");
    String history =
        UrlBuilder.withParameter("/api/v1/amqp/history/lengths?queue=secret", "vhost", VHOST);

    assertEquals(List.of(), queueNames(alice, "/amqp/queues"));
    for (String refused :
        List.of(
            history,
            url("/amqp/queues/details", "secret"),
            url("/amqp/queues/messages", "secret"))) {
      assertTrue(List.of(403, 404).contains(alice.get(refused).status()), refused);
    }
    alice.get("/amqp/admin/users").expect(403);
    alice.get("/amqp").expect(200).expectText("This needs the tag monitoring");

    send("PUT", "/amqp/admin/users/permissions", Map.of("user", "alice", "read", "^public"))
        .expect(200);
    alice.get(history).expect(200);
    alice.api("DELETE", url("/amqp/queues/messages", "secret"), "").expect(403);
    alice.get(url("/amqp/queues/messages", "secret")).expect(403);
    assertFalse(admin.api("/amqp/admin/users").toString().contains("hash"));

    admin.api("DELETE", "/amqp/admin/users", Map.of("name", "alice")).expect(200);
    assertEquals("/amqp/login?next=%2Famqp", alice.get("/amqp").expect(303).header("Location"));
  }

  @Test
  void loginBelongsToOneVisitorAndGuardsForms() throws Exception {
    declare("guarded", Map.of());
    String delete = url("/amqp/queues", "guarded");
    tryLogIn(node.client(), "guest", "wrong").expect(401);
    WebConsoleTestClient browser = logIn(node.client(), "guest", "guest");

    node.client().get("/amqp/queues").expect(303);
    node.client().get("/api/v1/amqp/queues").expect(401);
    node.client().get("/").expect(200).expectText("Open the AMQP overview and log in");
    assertFalse(browser.get("/").expect(200).body().contains("Open the AMQP overview"));

    browser
        .send("POST", delete, "application/x-www-form-urlencoded", "_method=DELETE&_confirmed=1")
        .expect(403);
    browser
        .submit("/amqp", delete, Map.of("_method", "DELETE"))
        .expectText("Delete queue guarded in vhost");
    channel.queueDeclarePassive("guarded");

    browser.submit("/amqp", "/amqp/logout", Map.of()).expect(303);
    browser.get("/amqp").expect(303);
  }

  @Test
  void guestIsRefusedFromAnUnknownAddress() throws Exception {
    addUser("bob");
    try (ConsoleServer remote = startRemote()) {
      for (String console :
          List.of(
              "http://127.0.0.1:" + node.consolePort(),
              node.managementUrl(),
              "http://127.0.0.1:" + remote.address().getPort())) {
        WebConsoleTestClient proxied =
            new WebConsoleTestClient(console).withHeader("X-Forwarded-For", "192.0.2.1");
        tryLogIn(proxied, "guest", "guest").expect(401).expectText("only from the server");
        logIn(proxied, "bob", "pw");

        WebConsoleTestClient local = logIn(new WebConsoleTestClient(console), "guest", "guest");
        local.get("/amqp/queues").expect(200);
        local.withHeader("X-Forwarded-For", "192.0.2.1").get("/amqp/queues").expect(303);
      }
    }
  }

  @Test
  void managementPortShowsOnlyAmqpBesideItsApi() {
    WebConsoleTestClient browser = new WebConsoleTestClient(node.managementUrl());
    browser.get("/").expect(200).expectText("Log in");
    assertEquals(
        "/mq/amqp/login?next=%2Famqp%2Fqueues", browser.get("/amqp/queues").header("Location"));
    assertEquals("/mq/", browser.get("").header("Location"));
    String overview =
        logIn(browser, "guest", "guest").get("/").expect(200).expectText("AMQP is healthy").body();

    assertFalse(overview.contains("Topics") || overview.contains("ZooKeeper"));
    assertTrue(overview.contains("\"/mq/console/api/v1/amqp/history/rates\""));
    browser.get("/console/api/v1/amqp/history/rates").expect(200);
    browser.get("/console/api/v1/openapi.json").expect(200).expectText("/amqp/queues/redrive");
    browser.get("/topics").expect(404);
    browser.get("/console/api/v1/zookeeper").expect(404);
    browser.get("/api/whoami").expect(401);
  }

  @Test
  @Tag("slow")
  void readOnlyConsoleOfARemoteServerPeeksButChangesNothing() throws Exception {
    declare("kept", Map.of());
    publish("kept", "still here");
    try (ConsoleServer remote = startRemote("--read-only")) {
      WebConsoleTestClient browser =
          logIn(new WebConsoleTestClient(remote.address().getPort()), "guest", "guest");

      String page =
          browser.get(url("/amqp/queues/messages", "kept")).expectText("still here").body();
      assertFalse(page.contains("Purge"));
      browser.api("DELETE", url("/amqp/queues/messages", "kept"), "").expect(403);
    }
    assertFalse(channel.basicGet("kept", true).getEnvelope().isRedeliver());
  }

  @Test
  @Tag("slow")
  void chartShowsTheLengthOfAQueue() throws Exception {
    declare("charted", Map.of());
    publish("charted", "m");
    String chart = UrlBuilder.withParameter("/amqp/history/lengths?queue=charted", "vhost", VHOST);

    Await.strictly(() -> admin.api(chart).at("/series/0/values").toString().endsWith("1.0]"));
  }

  @Test
  @Tag("slow")
  void amqpLoginComesInAdditionToTheKafkaLogin(@TempDir Path directory) throws Exception {
    String api = node.managementUrl();
    try (var secured =
        WebConsoleTestNode.secured(directory, Map.of("castellan.console.amqp.url", api))) {
      assertTrue(
          secured.client().get("/amqp/login").expect(303).header("Location").startsWith("/login"));
      WebConsoleTestClient browser = secured.client().logIn("admin", "admin-secret");
      tryLogIn(browser, "guest", "wrong").expect(401);
      browser.get("/amqp/queues").expect(303);
      logIn(browser, "guest", "guest").get("/amqp/queues").expect(200);
      browser.get("/topics").expect(200);

      WebConsoleTestClient script = secured.clientOf("admin");
      script.get("/api/v1/amqp/queues").expect(401);
      script.withHeader("AMQP-Authorization", AuthorizationHeader.basic("guest:guest"));
      send(script, "POST", "/amqp/queues", Map.of("name", "scripted")).expect(200);
      send(script, "DELETE", "/amqp/queues", Map.of("name", "scripted")).expect(200);
    }
  }

  @Test
  @Tag("slow")
  void readOnlyModeAppliesOnTheManagementPort(@TempDir Path directory) throws Exception {
    var keys = Map.of("castellan.amqp.enable", "true", "castellan.console.read.only", "true");
    try (var readOnly = WebConsoleTestNode.open(directory, keys)) {
      logIn(new WebConsoleTestClient(readOnly.managementUrl()), "guest", "guest")
          .submit("/", "/amqp/queues", Map.of("vhost", "/", "name", "new"))
          .expect(403)
          .expectText("read-only");
    }
  }

  private static ConsoleServer startRemote(String... options) throws Exception {
    List<String> arguments = new ArrayList<>(List.of(options));
    arguments.addAll(List.of("--listener=127.0.0.1:0", "--rabbitmq=" + node.managementUrl()));
    return ConsoleServer.start(ConsoleOptions.parse(arguments), LocalServerStatusProvider.NONE);
  }

  private static Connection connect(String name) throws Exception {
    ConnectionFactory factory = new ConnectionFactory();
    factory.setHost("127.0.0.1");
    factory.setPort(node.amqpPort());
    factory.setVirtualHost(VHOST);
    factory.setAutomaticRecoveryEnabled(false);
    return factory.newConnection(name);
  }

  private static void declare(String queue, Map<String, Object> arguments) throws Exception {
    channel.queueDeclare(queue, true, false, false, arguments);
  }

  private static void publish(String queue, String body) throws Exception {
    channel.basicPublish("", queue, null, body.getBytes(StandardCharsets.UTF_8));
    channel.waitForConfirmsOrDie();
  }

  private static String take(String queue) throws Exception {
    return new String(channel.basicGet(queue, true).getBody(), StandardCharsets.UTF_8);
  }

  private static void addUser(String name) {
    admin
        .api(
            "PUT",
            "/amqp/admin/users",
            Map.of("name", name, "password", "pw", "tags", "management"))
        .expect(200);
  }

  private static Response tryLogIn(WebConsoleTestClient browser, String user, String password) {
    return browser.submit("/amqp/login", "/amqp/login", Map.of("user", user, "secret", password));
  }

  private static WebConsoleTestClient logIn(
      WebConsoleTestClient browser, String user, String password) {
    tryLogIn(browser, user, password).expect(303);
    return browser;
  }

  /** Calls the API as the administrator, in the tests' vhost. */
  private static Response send(String method, String path, Map<String, Object> body) {
    return send(admin, method, path, body);
  }

  private static Response send(
      WebConsoleTestClient client, String method, String path, Map<String, Object> body) {
    return client.api(method, path, with(body, "vhost", VHOST));
  }

  private static Map<String, Object> with(Map<String, Object> fields, String name, Object value) {
    Map<String, Object> all = new HashMap<>(fields);
    all.put(name, value);
    return all;
  }

  private static String url(String path, String name) {
    return new AmqpName(VHOST, name).url(path);
  }

  private static List<String> queueNames(WebConsoleTestClient client, String list) {
    return client.api(list).at("/queues/items").findValuesAsText("name");
  }

  private static void assertEscaped(Response page) {
    // Angle brackets need no escaping inside a quoted attribute.
    String markup =
        page.expect(200).expectText("&lt;b id=x&gt;").body().replaceAll("=\"[^\"]*\"", "");
    assertFalse(markup.contains("<b id=x>"), page.body());
  }
}
