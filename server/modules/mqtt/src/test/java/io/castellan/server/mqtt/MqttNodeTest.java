package io.castellan.server.mqtt;

import static io.castellan.server.mqtt.MqttPeer.message;
import static io.castellan.server.mqtt.MqttPeer.session;
import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.rabbitmq.client.Channel;
import com.rabbitmq.client.Connection;
import com.rabbitmq.client.Envelope;
import io.castellan.server.amqp.MemoryCluster;
import io.castellan.server.amqp.frontend.ClientKind;
import io.castellan.server.http.AuthorizationHeader;
import io.castellan.server.tls.TestIdentity;
import io.castellan.testing.Await;
import io.castellan.testing.FreePorts;
import io.netty.buffer.ByteBuf;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelOutboundHandlerAdapter;
import io.netty.channel.ChannelPromise;
import io.netty.handler.codec.mqtt.MqttConnAckMessage;
import io.netty.handler.codec.mqtt.MqttConnectReturnCode;
import io.netty.handler.codec.mqtt.MqttMessageType;
import io.netty.handler.codec.mqtt.MqttVersion;
import io.netty.handler.ssl.JdkSslContext;
import io.netty.handler.ssl.SslContextBuilder;
import io.netty.handler.ssl.SslProvider;
import java.net.InetSocketAddress;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.HashMap;
import java.util.Map;
import java.util.concurrent.atomic.AtomicBoolean;
import javax.net.SocketFactory;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** What needs a node with TLS, with the management API, or with a faulty link. */
@Tag("slow")
class MqttNodeTest {
  @TempDir Path root;

  private static InetSocketAddress start(MemoryCluster cluster, int node, Map<String, String> keys)
      throws Exception {
    Map<String, String> all = new HashMap<>(keys);
    all.putIfAbsent("RABBITMQ_ENABLED_PLUGINS", "rabbitmq_mqtt");
    all.put("mqtt.listeners.tcp.default", "127.0.0.1:0");
    all.put("mqtt.login_timeout", "60000");
    return cluster
        .withFrontEnds((plugin, broker) -> new MqttFrontEnd(broker))
        .start(node, all)
        .addresses(ClientKind.MQTT)
        .get(0);
  }

  @Test
  void anMqtt3PublisherGetsItsPubackWhenTheNodeOfACleanSubscriberEnds() throws Exception {
    AtomicBoolean lost = new AtomicBoolean();
    class LossyLink extends ChannelOutboundHandlerAdapter {
      @Override
      public void write(ChannelHandlerContext context, Object frame, ChannelPromise promise) {
        if (((ByteBuf) frame).toString(ISO_8859_1).contains("in flight")) {
          ((ByteBuf) frame).clear();
          lost.set(true);
        }
        context.write(frame, promise);
      }
    }
    try (MemoryCluster cluster =
            new MemoryCluster(root, link -> link.pipeline().addLast(new LossyLink()));
        MqttPeer writer = new MqttPeer(start(cluster, 0, Map.of()));
        MqttPeer reader = new MqttPeer(start(cluster, 1, Map.of()))) {
      writer.connect(
          session("writer", 0).protocolVersion(MqttVersion.MQTT_3_1_1).cleanSession(true));
      reader.connect(session("reader", 0).cleanSession(true));
      reader.subscribe("t", 1);
      writer.send(MqttPeer.message("t", "in flight", 1).build());
      Await.strictly("the publish is lost", lost::get);
      cluster.stop(1);
      writer.expect(MqttMessageType.PUBACK);
    }
  }

  @ParameterizedTest
  @CsvSource({"0, 1", "1, 0"})
  void aQos0DeliveryToASilentNodeHoldsUpNoPublisher(int subscribedQos, int publishedQos)
      throws Exception {
    try (MemoryCluster cluster = new MemoryCluster(root);
        MqttPeer writer = new MqttPeer(start(cluster, 0, Map.of()));
        MqttPeer dashboard = new MqttPeer(start(cluster, 1, Map.of()))) {
      writer.connect(session("writer", 0));
      dashboard.connect(session("dashboard", 0));
      dashboard.subscribe("t", subscribedQos);
      writer.publish("t", "before", false);
      assertEquals("t=before", dashboard.receive());

      cluster.holdLinks(true);
      String large = "x".repeat(1 << 20);
      for (int i = 0; i < 10; i++) {
        if (publishedQos == 0) {
          writer.send(message("t", i + large, 0).build());
        }
        writer.publish(publishedQos == 0 ? "unwatched" : "t", i + large, false);
      }
      cluster.holdLinks(false);

      // What fits in the bound arrives late, and the rest is dropped.
      for (int i = 0; i < 4; i++) {
        assertEquals("t=" + i + large, dashboard.receive());
      }
      Await.strictly(
          "the stall has ended", () -> cluster.server(0).broker().memory().writes.used() == 0);
      writer.publish("t", "after", false);
      assertEquals("t=after", dashboard.receive());
    }
  }

  @Test
  void theCertificateDecidesTheClientIdAlsoForAPasswordLogin() throws Exception {
    TestIdentity identity = TestIdentity.create(root, "-keyalg EC");
    Map<String, String> keys =
        Map.of(
            "mqtt.listeners.ssl.default",
            "127.0.0.1:" + FreePorts.free(),
            "mqtt.ssl_cert_client_id_from",
            "distinguished_name",
            "ssl_options.verify",
            "verify_peer",
            "ssl_options.certfile",
            Files.writeString(root.resolve("node.pem"), identity.pem()).toString(),
            "ssl_options.cacertfile",
            Files.writeString(root.resolve("ca.pem"), identity.certificatePem()).toString());
    var tls =
        (JdkSslContext)
            SslContextBuilder.forClient()
                .sslProvider(SslProvider.JDK)
                .keyManager(identity.key(), identity.certificate())
                .trustManager(identity.certificate())
                .build();
    SocketFactory sockets = tls.context().getSocketFactory();
    try (MemoryCluster cluster = new MemoryCluster(root)) {
      start(cluster, 0, keys);
      InetSocketAddress secure = cluster.server(0).addresses(ClientKind.MQTT).get(1);
      try (MqttPeer own = new MqttPeer(sockets.createSocket(), secure);
          MqttPeer other = new MqttPeer(sockets.createSocket(), secure)) {
        var login =
            session("CN=my_host", 0).username("guest").password("guest".getBytes(ISO_8859_1));
        own.connect(login);
        other.send(login.clientId("CN=other").build());
        assertEquals(
            MqttConnectReturnCode.CONNECTION_REFUSED_CLIENT_IDENTIFIER_NOT_VALID,
            ((MqttConnAckMessage) other.next()).variableHeader().connectReturnCode());
      }
    }
  }

  @Test
  void theAlarmsCheckAndTheMetricsShowAStoreBeforeItIsFull() throws Exception {
    int api = FreePorts.free();
    int metrics = FreePorts.free();
    Map<String, String> keys =
        Map.of(
            "RABBITMQ_ENABLED_PLUGINS", "rabbitmq_mqtt,rabbitmq_management,rabbitmq_prometheus",
            "management.tcp.ip", "127.0.0.1",
            "management.tcp.port", Integer.toString(api),
            "prometheus.tcp.ip", "127.0.0.1",
            "prometheus.tcp.port", Integer.toString(metrics),
            "vm_memory_high_watermark.absolute", "16MiB");
    try (MemoryCluster cluster = new MemoryCluster(root);
        MqttPeer job = new MqttPeer(start(cluster, 0, keys))) {
      cluster.server(0).broker().alarms().setMemoryWatermark(1);
      job.connect(session("job", 0));
      for (int i = 0; i < 10; i++) {
        job.publish("job/" + i, "x".repeat(500_000), true);
      }

      String check = get(api, "/api/health/checks/alarms");
      assertTrue(check.contains("mqtt-retained is 79% full, and vhost '/'"), check);
      assertTrue(
          get(metrics, "/metrics")
              .contains("rabbitmq_mqtt_store_usage_ratio{store=\"mqtt-retained\",} 0.79"));
    }
  }

  private static String get(int port, String path) throws Exception {
    HttpRequest request =
        HttpRequest.newBuilder(URI.create("http://127.0.0.1:" + port + path))
            .header("Authorization", AuthorizationHeader.basic("guest:guest"))
            .build();
    var response = HttpClient.newHttpClient().send(request, HttpResponse.BodyHandlers.ofString());
    assertEquals(200, response.statusCode());
    return response.body();
  }

  /** Only a message with an origin gets a long key back, so the second round checks the first. */
  @Test
  void aRedriveKeepsTheOrigin() throws Exception {
    int port = FreePorts.free();
    Map<String, String> keys =
        Map.of(
            "RABBITMQ_ENABLED_PLUGINS",
            "rabbitmq_mqtt,rabbitmq_management",
            "management.tcp.ip",
            "127.0.0.1",
            "management.tcp.port",
            Integer.toString(port));
    HttpRequest redrive =
        HttpRequest.newBuilder(
                URI.create("http://127.0.0.1:" + port + "/api/queues/%2F/dead/redrive"))
            .header("Authorization", AuthorizationHeader.basic("guest:guest"))
            .header("Content-Type", "application/json")
            .POST(HttpRequest.BodyPublishers.ofString("{}"))
            .build();
    HttpClient http = HttpClient.newHttpClient();
    try (MemoryCluster cluster = new MemoryCluster(root);
        MqttPeer writer = new MqttPeer(start(cluster, 0, keys));
        Connection connection = cluster.connect(0)) {
      Channel channel = connection.createChannel();
      channel.queueDeclare(
          "work", true, false, false, Map.of("x-dead-letter-exchange", "amq.fanout"));
      channel.queueDeclare("dead", true, false, false, null);
      channel.queueBind("work", "amq.topic", "#");
      channel.queueBind("dead", "amq.fanout", "");
      writer.connect(session("writer", 0));
      writer.publish("t".repeat(300), "x", false);
      Envelope taken = channel.basicGet("work", false).getEnvelope();
      for (int round = 0; round < 2; round++) {
        channel.basicReject(taken.getDeliveryTag(), false);
        Await.strictly("the dead letter", () -> channel.messageCount("dead") == 1);
        assertEquals(200, http.send(redrive, HttpResponse.BodyHandlers.discarding()).statusCode());
        taken = channel.basicGet("work", false).getEnvelope();
        assertEquals("t".repeat(255), taken.getRoutingKey());
      }
    }
  }
}
