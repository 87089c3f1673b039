package io.castellan.server.stomp;

import static io.castellan.server.stomp.RawStompClient.frame;
import static io.castellan.server.stomp.RawStompClient.text;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNotNull;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.castellan.server.amqp.AmqpServer;
import io.castellan.server.amqp.MemoryCluster;
import io.castellan.server.amqp.frontend.ClientKind;
import io.castellan.server.http.AuthorizationHeader;
import java.io.IOException;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.WebSocket;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.TimeUnit;
import java.util.stream.Collectors;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** A node on which the keys {@code stomp.*} differ from their defaults. */
class StompSettingsTest {
  private static final String FOREIGN = "https://other.example";

  private static MemoryCluster cluster;
  private static AmqpServer server;

  @BeforeAll
  static void start(@TempDir Path root) throws Exception {
    Map<String, String> keys =
        """
        RABBITMQ_ENABLED_PLUGINS = rabbitmq_stomp,rabbitmq_web_stomp
        default_user = app
        default_pass = secret
        default_vhost = apps
        stomp.listeners.tcp.default = 127.0.0.1:0
        stomp.default_user = app
        stomp.default_pass = secret
        stomp.default_vhost = apps
        stomp.default_topic_exchange = amq.direct
        stomp.default_nack_requeue = false
        stomp.implicit_connect = true
        stomp.hide_server_info = true
        stomp.max_frame_size = 200000
        web_stomp.tcp.ip = 127.0.0.1
        web_stomp.tcp.port = 0
        web_stomp.use_http_auth = true
        """
            .lines()
            .map(line -> line.split(" = ", 2))
            .collect(Collectors.toMap(pair -> pair[0], pair -> pair[1]));
    cluster = new MemoryCluster(root).withFrontEnds((plugin, broker) -> new StompFrontEnd(broker));
    server = cluster.start(0, keys);
  }

  @AfterAll
  static void stop() {
    cluster.close();
  }

  private static RawStompClient open() throws IOException {
    return new RawStompClient(server.addresses(ClientKind.STOMP).get(0));
  }

  @Test
  void firstFrameLogsInAndMayHaveTheFullSize() throws Exception {
    try (RawStompClient client = open()) {
      client.write(frame("SEND destination:implicit user-id:app receipt:1", "x".repeat(199_000)));
      assertEquals(
          Set.of("session", "heart-beat", "version"),
          client.expect("CONNECTED").headers().keySet());
      client.expect("RECEIPT");
      assertNotNull(server.broker().definitions().queue("apps", "implicit"));
      client.send("SEND content-length:200000").expectFatal("Frame too large");
    }
  }

  @Test
  void neitherAFailedLoginNorAnHttpRequestBecomesTheDefaultUser() throws Exception {
    try (RawStompClient client = open();
        RawStompClient browser = open()) {
      client.send("CONNECT login:app passcode:wrong").expect("ERROR");
      assertEquals(
          "Illegal command", client.send("SEND destination:q").expect("ERROR").header("message"));
      browser
          .write("PATCH / HTTP/1.1\r\n\r\n\0" + frame("SEND destination:q", ""))
          .expectFatal("Malformed frame");
    }
  }

  @Test
  void topicsUseTheExchangeAndNacksDiscard() throws Exception {
    try (RawStompClient client = open()) {
      client.send("SUBSCRIBE destination:/topic/t ack:client prefetch-count:1").expect("CONNECTED");
      StompFrame first =
          client
              .write(
                  frame("SEND destination:/topic/t", "1") + frame("SEND destination:/topic/t", "2"))
              .expect("MESSAGE");
      assertEquals("/exchange/amq.direct/t", first.header("destination"));
      StompFrame second =
          client.send("NACK message-id:" + first.header("message-id")).expect("MESSAGE");
      assertEquals("2", text(second));
      assertEquals(
          "2",
          text(
              client
                  .send("NACK requeue:true message-id:" + second.header("message-id"))
                  .expect("MESSAGE")));
    }
  }

  @Test
  void httpCredentialsReplaceThoseOfTheFrame() throws Exception {
    assertEquals(
        "CONNECTED",
        overWebSocket(
            "CONNECT passcode:wrong",
            Map.of("Authorization", AuthorizationHeader.basic("app:secret"))));
    assertEquals(
        "ERROR",
        overWebSocket(
            "CONNECT passcode:secret",
            Map.of("Authorization", AuthorizationHeader.basic("app:wrong"))));
    assertEquals("ERROR", overWebSocket("CONNECT", Map.of("Authorization", "Bearer token")));
    assertEquals("CONNECTED", overWebSocket("CONNECT", Map.of()));
  }

  @Test
  void pageOfAnotherSiteMustKnowThePassword() throws Exception {
    for (String head : List.of("CONNECT", "CONNECT login:app", "SEND destination:q")) {
      assertEquals("ERROR", overWebSocket(head, Map.of("Origin", FOREIGN)), head);
    }
    assertEquals(
        "ERROR",
        overWebSocket(
            "CONNECT",
            Map.of("Origin", FOREIGN, "Authorization", AuthorizationHeader.basic("app:secret"))));
    assertEquals(
        "CONNECTED", overWebSocket("CONNECT login:app passcode:secret", Map.of("Origin", FOREIGN)));
  }

  @Test
  void pageThatIsRefusedForItsOriginIsToldSo() throws Exception {
    String error = respond("CONNECT", Map.of("Origin", FOREIGN));
    assertTrue(error.contains(FOREIGN + ", which is not in web_stomp.allow_origins"), error);
  }

  /** Returns the command of the response to a first frame. */
  private static String overWebSocket(String head, Map<String, String> httpHeaders)
      throws Exception {
    return respond(head, httpHeaders).split("\n", 2)[0];
  }

  private static String respond(String head, Map<String, String> httpHeaders) throws Exception {
    CompletableFuture<String> response = new CompletableFuture<>();
    WebSocket.Listener listener =
        new WebSocket.Listener() {
          @Override
          public CompletionStage<?> onText(WebSocket socket, CharSequence text, boolean last) {
            response.complete(text.toString());
            return response;
          }
        };
    WebSocket.Builder builder = HttpClient.newHttpClient().newWebSocketBuilder();
    httpHeaders.forEach(builder::header);
    int port = server.addresses(ClientKind.WEB_STOMP).get(0).getPort();
    WebSocket socket =
        builder.buildAsync(URI.create("ws://127.0.0.1:" + port + "/ws"), listener).get();
    try {
      socket.sendText(frame(head, ""), true).get();
      return response.get(1, TimeUnit.MINUTES);
    } finally {
      socket.abort();
    }
  }
}
