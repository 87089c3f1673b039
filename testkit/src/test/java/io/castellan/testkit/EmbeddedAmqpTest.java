package io.castellan.testkit;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.junit.jupiter.api.Assertions.assertArrayEquals;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.rabbitmq.client.Channel;
import com.rabbitmq.client.Connection;
import com.rabbitmq.client.ConnectionFactory;
import com.rabbitmq.client.MessageProperties;
import java.net.HttpURLConnection;
import java.net.Proxy;
import java.net.Socket;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.WebSocket;
import java.util.List;
import java.util.Scanner;
import org.eclipse.paho.client.mqttv3.MqttClient;
import org.eclipse.paho.client.mqttv3.persist.MemoryPersistence;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

class EmbeddedAmqpTest {
  static final byte[] BODY = {7};

  @Test
  @CastellanTest
  @WithAmqp(config = {"default_pass=p@ss #1", "default_vhost=a/b"})
  void confirmedMessageSurvivesKill(EmbeddedCastellan castellan) throws Exception {
    publish(castellan.amqpUri());
    castellan.node(1).kill();
    castellan.node(1).start();

    assertArrayEquals(BODY, get(castellan.amqpUri()));
    var api =
        (HttpURLConnection)
            URI.create(castellan.managementUrl() + "/api/overview")
                .toURL()
                .openConnection(Proxy.NO_PROXY);
    api.setRequestProperty("Connection", "close");
    assertEquals(401, api.getResponseCode());
    assertThrows(IllegalStateException.class, castellan::mqttUri);
  }

  @Test
  @Tag("slow")
  @CastellanTest(nodes = 3)
  @WithAmqp
  void everyNodeServesEveryQueue(EmbeddedCastellan cluster) throws Exception {
    publish(cluster.node(1).amqpUri());

    assertArrayEquals(BODY, get(cluster.node(3).amqpUri()));
  }

  @Test
  void unknownKeyIsNamedButAPluginsPortIsAccepted() {
    var builder =
        EmbeddedCastellan.builder()
            .amqpConfig("mqtt.listeners.tcp.default", "1883")
            .amqpConfig("hearbeat", "5");

    String message =
        String.valueOf(assertThrows(IllegalArgumentException.class, builder::start).getMessage());

    assertTrue(message.contains("Did you mean heartbeat?"), message);
  }

  @Test
  @CastellanTest
  @WithMqtt
  @WithStomp
  void mqttAndStompKeepTheirPortsAcrossAKill(EmbeddedCastellan castellan) throws Exception {
    castellan.node(1).kill();
    castellan.node(1).start();

    assertMqttReachesStomp(castellan);
  }

  static void assertMqttReachesStomp(EmbeddedCastellan castellan) throws Exception {
    URI stomp = URI.create(castellan.stompUri());
    try (Socket socket = new Socket(stomp.getHost(), stomp.getPort());
        Scanner frames = new Scanner(socket.getInputStream(), UTF_8).useDelimiter("\0")) {
      socket.setSoTimeout(60_000);
      socket
          .getOutputStream()
          .write("CONNECT\n\n\0SUBSCRIBE\ndestination:/topic/a.*\nreceipt:1\n\n\0".getBytes(UTF_8));
      assertTrue(frames.next().contains("CONNECTED"));
      assertTrue(frames.next().contains("RECEIPT"));
      for (String uri : List.of(castellan.mqttUri(), castellan.webMqttUri())) {
        try (MqttClient device = new MqttClient(uri, "device", new MemoryPersistence())) {
          device.connect();
          device.publish("a/b", uri.getBytes(UTF_8), 1, false);
          device.disconnect();
        }
        assertTrue(frames.next().endsWith(uri));
      }
    }
    HttpClient.newHttpClient()
        .newWebSocketBuilder()
        .buildAsync(URI.create(castellan.webStompUri()), new WebSocket.Listener() {})
        .get()
        .abort();
  }

  static void publish(String uri) throws Exception {
    try (Connection connection = connect(uri)) {
      Channel channel = connection.createChannel();
      channel.queueDeclare("jobs", true, false, false, null);
      channel.confirmSelect();
      channel.basicPublish("", "jobs", MessageProperties.PERSISTENT_BASIC, BODY);
      channel.waitForConfirmsOrDie();
    }
  }

  static byte[] get(String uri) throws Exception {
    try (Connection connection = connect(uri)) {
      return connection.createChannel().basicGet("jobs", true).getBody();
    }
  }

  private static Connection connect(String uri) throws Exception {
    ConnectionFactory factory = new ConnectionFactory();
    factory.setUri(uri);
    factory.setHandshakeTimeout(60_000);
    return factory.newConnection();
  }
}
