package io.castellan.server.amqpnode;

import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.fasterxml.jackson.databind.JsonNode;
import io.castellan.server.amqp.config.Plugins;
import io.castellan.server.console.WebConsoleTestClient;
import io.castellan.server.console.amqp.ConnectionPageRoutes;
import io.castellan.server.http.HttpTarget;
import io.castellan.server.tls.TestIdentity;
import io.castellan.testing.FreePorts;
import java.io.IOException;
import java.net.ConnectException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.KeyStore;
import java.util.List;
import java.util.Map;
import java.util.Set;
import javax.net.ssl.SSLContext;
import javax.net.ssl.TrustManagerFactory;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** The ports for MQTT and STOMP, as an operator sees them. */
@Tag("slow")
class PluginPortsTest {
  private static final InetAddress LOOPBACK = InetAddress.getLoopbackAddress();
  private static final String STOMP_CONNECT = "CONNECT\naccept-version:1.2\nhost:/\n\n\0";
  private static final String MQTT_CONNECT = "\020\021\0\4MQTT\4\2\0\0\0\5<dev>";

  private static TestNode node;
  private static TestIdentity identity;
  private static ServerSocket busy;
  private static WebConsoleTestClient http;

  @BeforeAll
  static void start(@TempDir Path root) throws Exception {
    identity = TestIdentity.create(root, "-keyalg EC");
    Path pem = Files.writeString(root.resolve("server.pem"), identity.pem());
    busy = new ServerSocket(FreePorts.free(), 1, LOOPBACK);
    node =
        new TestNode(
            root,
            "a",
            "castellan.default_ip = 127.0.0.1",
            "management.tcp.port = 0",
            "prometheus.tcp.port = 0",
            "anonymous_login_user = nobody",
            "mqtt.default_user = guest",
            "mqtt.listeners.tcp.1 = " + FreePorts.free(),
            "stomp.listeners.tcp.1 = " + FreePorts.free(),
            "stomp.listeners.ssl.1 = " + FreePorts.free(),
            "ssl_options.certfile = " + pem,
            "web_mqtt.tcp.port = " + busy.getLocalPort(),
            "web_stomp.tcp.listener = none",
            "web_stomp.proxy_protocol = true",
            "web_stomp.ssl.port = " + FreePorts.free(),
            "web_stomp.ssl.certfile = " + pem);
    Plugins.write(
        node.config().enabledPluginsFile(),
        Set.of(
            Plugins.MANAGEMENT,
            Plugins.PROMETHEUS,
            Plugins.MQTT,
            Plugins.WEB_MQTT,
            Plugins.WEB_STOMP));
    node.start();
    http = new WebConsoleTestClient(port("http")).withBasicAuth("guest", "guest");
  }

  @AfterAll
  static void stop() throws IOException {
    busy.close();
    node.close();
  }

  @Test
  void busyPortFailsOnlyTheCommandThatNamesItsPlugin() throws Exception {
    assertTool("rabbitmq-plugins list mqtt", 0, "[E ] rabbitmq_web_mqtt");
    assertTool("rabbitmq-plugins enable rabbitmq_mqtt", 0, "Warning: rabbitmq_web_mqtt cannot");
    assertTool("rabbitmq-plugins disable rabbitmq_web_mqtt", 0, "");
    assertTool("rabbitmq-plugins enable rabbitmq_web_mqtt", 70, ":" + busy.getLocalPort());
    assertFalse(Plugins.read(node.config().enabledPluginsFile()).contains(Plugins.WEB_MQTT));

    // In maintenance mode, the port is not tried until the node is revived.
    assertTool("rabbitmq-upgrade drain", 0, "");
    assertTool("rabbitmq-plugins enable rabbitmq_web_mqtt", 0, "");
    assertTool("rabbitmq-upgrade revive", 0, "");
    connect("amqp").close();
    connect("stomp").close();
    assertTool("rabbitmq-plugins list mqtt", 0, "[E ] rabbitmq_web_mqtt");
    assertTool("rabbitmq-plugins disable rabbitmq_web_mqtt", 0, "");

    busy.close();
    assertTool("rabbitmq-plugins enable rabbitmq_web_mqtt", 0, "started 1 plugins");
    assertTool("rabbitmq-diagnostics check_protocol_listener web-mqtt", 0, "http/web-mqtt");
  }

  @Test
  void disablingAndMaintenanceSendClientsAwayAndCloseThePort() throws Exception {
    int port = port("stomp");
    for (List<String> commands :
        List.of(
            List.of(
                "rabbitmq-plugins disable rabbitmq_stomp",
                "rabbitmq-plugins enable rabbitmq_web_stomp"),
            List.of("rabbitmq-upgrade drain", "rabbitmq-upgrade revive"))) {
      try (Socket client = connect("stomp")) {
        exchange(client, STOMP_CONNECT, "CONNECTED");
        assertTool("rabbitmqctl list_stomp_connections auth_login version", 0, "guest\t1.2");
        assertTool(commands.get(0), 0, "");
        exchange(client, "", "ERROR");
        assertThrows(ConnectException.class, () -> new Socket(LOOPBACK, port).close());
      }
      assertTool(commands.get(1), 0, "");
    }
    new Socket(LOOPBACK, port).close();
  }

  @Test
  void servesTlsAlsoForAWebSocketBehindAProxy() throws Exception {
    try (Socket client = secure(connect("stomp/ssl"))) {
      exchange(client, STOMP_CONNECT, "CONNECTED");
    }
    Socket proxy = connect("https/web-stomp");
    exchange(proxy, "PROXY TCP4 127.0.0.9 127.0.0.1 7 443\r\n", "");
    try (Socket client = secure(proxy)) {
      exchange(
          client,
          String.join(
              "\r\n",
              "GET /ws HTTP/1.1",
              "Upgrade: websocket",
              "Sec-WebSocket-Key: a",
              "Sec-WebSocket-Version: 13",
              "",
              ""),
          " 101 ");
      exchange(
          client,
          "\201" + (char) (128 + STOMP_CONNECT.length()) + "\0\0\0\0" + STOMP_CONNECT,
          "CONNECTED");
      String path = "/api/connections/" + HttpTarget.encode("127.0.0.9:7 -> 127.0.0.1:443");
      http.get(path).expectText("Web STOMP 1.2");
      http.send("DELETE", path, "application/json", "").expect(204);
      exchange(client, "", "\210\2\3\350"); // A close frame with the code 1000.
    }
    http.get("/api/health/checks/protocol-listener/mqtt311,stomps,web-stomp%2Ftls").expect(200);
    http.get("/api/health/checks/protocol-listener/mqtts").expect(503);
    assertEquals(
        2,
        http.get("/api/health/checks/certificate-expiration/999/years")
            .json()
            .get("expired")
            .size());
  }

  @Test
  void clientOnTheWrongPortNeedNotWaitForTheLoginTimeout() throws Exception {
    for (var wrong :
        Map.of("stomp", MQTT_CONNECT, "mqtt", "GET / HTTP/1.1", "stomp/ssl", STOMP_CONNECT)
            .entrySet()) {
      try (Socket client = connect(wrong.getKey())) {
        exchange(client, wrong.getValue(), "");
        client.setSoTimeout(8000);
        assertEquals(-1, client.getInputStream().read());
      }
    }
  }

  @Test
  void deviceShowsInTheApiTheToolsTheMetricsAndTheConsole() throws Exception {
    try (Socket device = connect("mqtt")) {
      exchange(device, MQTT_CONNECT, " \2\0\0");
      exchange(device, "\202\6\0\1\0\1t\0", "\220\3\0\1\0"); // SUBSCRIBE at QoS 0.
      exchange(device, "\063\6\0\1t\0\2x", "@\2\0\2"); // A retained PUBLISH at QoS 1.

      JsonNode queue = http.get("/api/queues/%2F/mqtt-subscription-%3Cdev%3Eqos0").json();
      assertEquals("rabbit_mqtt_qos0_queue", queue.get("type").asText());
      String name = queue.at("/owner_pid_details/name").asText();
      String path = "/api/connections/" + HttpTarget.encode(name);
      assertEquals(0, http.get(path).json().get("channels").asInt());
      assertEquals("[]", http.get(path + "/channels").body());
      assertEquals("[]", http.get("/api/connections?name=dev").body());
      assertTool("rabbitmqctl list_mqtt_connections", 0, "<dev>\t" + name);
      assertTool("rabbitmqctl list_mqtt_connections --verbose", 0, "{'MQTT', {3,1,1}}");
      assertEquals("0 ", node.tool("rabbitmqctl -q list_connections"));

      new WebConsoleTestClient(port("http/prometheus"))
          .get("/metrics")
          .expectText("rabbitmq_global_connections{protocol=\"mqtt311\",} 1")
          .expectText("rabbitmq_global_messages_received_total{protocol=\"mqtt311\",} 1")
          .expectText("rabbitmq_global_messages_received_total{protocol=\"amqp091\",} 0")
          .expectText("rabbitmq_global_messages_routed_total{protocol=\"mqtt311\",} 1")
          .expectText("rabbitmq_global_publishers{protocol=\"mqtt311\",} 1")
          .expectText("rabbitmq_mqtt_sessions 1")
          .expectText("rabbitmq_mqtt_retained_messages 1");
      new WebConsoleTestClient(port("http/prometheus"))
          .get("/metrics/per-object")
          .expectText("rabbitmq_connection_channels{channel=\"" + name);

      WebConsoleTestClient browser = new WebConsoleTestClient(port("http"));
      browser
          .submit("/amqp/login", "/amqp/login", Map.of("user", "guest", "secret", "guest"))
          .expect(303);
      for (String page : List.of("/amqp/connections?search=DEV", ConnectionPageRoutes.url(name))) {
        browser.get(page).expectText("&lt;dev&gt;").expectText("MQTT 3-1-1");
      }
      browser.get("/amqp/connections?search=other").expectText("No connections");
      browser.get("/").expectText("https/web-stomp");
    }
  }

  private static void assertTool(String line, int exitCode, String text) {
    String output = node.tool(line);
    assertTrue(output.startsWith(exitCode + " ") && output.contains(text), output);
  }

  private static int port(String protocol) throws IOException {
    return node.get("status")
        .path("listeners")
        .valueStream()
        .filter(listener -> listener.path("protocol").asText().equals(protocol))
        .findAny()
        .orElseThrow()
        .path("port")
        .asInt();
  }

  private static Socket connect(String protocol) throws IOException {
    Socket socket = new Socket(LOOPBACK, port(protocol));
    socket.setSoTimeout(30_000);
    return socket;
  }

  private static Socket secure(Socket socket) throws Exception {
    KeyStore store = KeyStore.getInstance("PKCS12");
    store.load(null, null);
    store.setCertificateEntry("server", identity.certificate());
    TrustManagerFactory trust = TrustManagerFactory.getInstance("PKIX");
    trust.init(store);
    SSLContext context = SSLContext.getInstance("TLS");
    context.init(null, trust.getTrustManagers(), null);
    return context.getSocketFactory().createSocket(socket, "localhost", socket.getPort(), true);
  }

  /** Sends some bytes, and reads up to the end of others. */
  private static void exchange(Socket socket, String sent, String expected) throws IOException {
    socket.getOutputStream().write(sent.getBytes(ISO_8859_1));
    for (String read = ""; !read.endsWith(expected); ) {
      int next = socket.getInputStream().read();
      assertTrue(next >= 0, read);
      read += (char) next;
    }
  }
}
