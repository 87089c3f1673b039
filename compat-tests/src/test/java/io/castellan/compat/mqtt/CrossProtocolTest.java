package io.castellan.compat.mqtt;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.rabbitmq.client.AMQP.BasicProperties;
import com.rabbitmq.client.Channel;
import com.rabbitmq.client.GetResponse;
import io.castellan.compat.amqp.AmqpNode;
import io.castellan.compat.amqp.OnBothServers;
import io.castellan.compat.amqp.ProtocolPlugin;
import io.castellan.compat.amqp.Vhost;
import io.castellan.testing.Await;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.net.InetAddress;
import java.net.Socket;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Date;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;

/** What becomes of a message between MQTT and the other protocols. */
class CrossProtocolTest {
  @OnBothServers
  void mqttToAmqp(Vhost vhost) throws Exception {
    Channel channel = vhost.channel();
    channel.queueDeclare("q", true, false, false, null);
    channel.queueBind("q", "amq.topic", "s.*");
    List<String> received = new ArrayList<>();
    try (MqttTarget target = MqttTarget.of(vhost)) {
      PacketClient device = target.connect("device", 5);
      for (String options :
          List.of(
              "",
              "qos=1 retain payload-format=1",
              "content-type=text/plain correlation=7 response-topic=r/s expiry=90",
              "property=k:1 property=k:2 property=x-k:3",
              "correlation=%ff%00",
              "correlation=" + "c".repeat(400))) {
        device.call("publish s/t body " + options);
        Await.until("the message", () -> channel.messageCount("q") == 1);
        GetResponse message = channel.basicGet("q", true);
        assertEquals("s.t", message.getEnvelope().getRoutingKey());
        assertEquals("body", new String(message.getBody(), UTF_8));
        received.add(describe(message.getProps()));
      }
    }

    assertEquals(
        List.of(
            "delivery-mode=1 {}",
            "delivery-mode=2 {}",
            "content-type=text/plain delivery-mode=1 correlation-id=7 expiration=90000 timestamp {x-reply-to-topic=r.s}",
            "delivery-mode=1 {k=1, x-k=3}",
            "delivery-mode=1 {x-correlation-id=2 long}",
            "delivery-mode=1 {x-correlation-id=400 long}"),
        received);
  }

  @OnBothServers
  void amqpToMqtt(Vhost vhost) throws Exception {
    Channel channel = vhost.channel();
    List<String> received = new ArrayList<>();
    try (MqttTarget target = MqttTarget.of(vhost)) {
      PacketClient device = target.connect("device", 5);
      device.call("subscribe s/+,qos=1");
      Map<String, Object> headers =
          new TreeMap<>(
              Map.of(
                  "a",
                  "text",
                  "b",
                  7,
                  "c",
                  true,
                  "d",
                  1.5,
                  "e",
                  List.of(1),
                  "f",
                  Map.of("k", 1),
                  "g",
                  Date.from(Instant.ofEpochSecond(5)),
                  "h",
                  new byte[] {-1},
                  "x-k",
                  "v"));
      for (BasicProperties.Builder properties :
          List.of(
              properties(),
              properties().deliveryMode(1).messageId("m").replyTo("q").type("t").priority(1),
              properties().deliveryMode(2).contentType("text/plain").correlationId("7"),
              properties().expiration("90000").timestamp(Date.from(Instant.now())),
              properties().headers(Map.of("x-reply-to-topic", "r.s")),
              properties().headers(Map.of("x-correlation-id", "long")),
              properties().headers(headers))) {
        channel.basicPublish("amq.topic", "s.t", properties.build(), "body".getBytes(UTF_8));
        received.add(
            device
                .take()
                .without("id")
                .toString()
                .replace("publish s/t body", "")
                .replace("1.50000000000000000000e+00", "1.5") // Erlang's notation
                .strip());
      }
    }

    assertEquals(
        List.of(
            "",
            "",
            "qos=1 content-type=text/plain correlation=7",
            "",
            "response-topic=r/s",
            "correlation=long",
            "property=a:text property=b:7 property=c:true property=d:1.5 property=g:5 property=x-k:v"),
        received);
  }

  @OnBothServers
  void deadLetterHasItsNewTopic(Vhost vhost) throws Exception {
    Channel channel = vhost.channel();
    channel.queueDeclare(
        "q",
        true,
        false,
        false,
        Map.of(
            "x-message-ttl",
            0,
            "x-dead-letter-exchange",
            "amq.topic",
            "x-dead-letter-routing-key",
            "dead.t"));
    channel.queueBind("q", "amq.topic", "t");
    try (MqttTarget target = MqttTarget.of(vhost)) {
      PacketClient device = target.connect("device", 4);
      device.call("subscribe dead/+");

      device.call("publish t body qos=1");

      assertEquals("publish dead/t body", device.take().toString());
    }
  }

  @OnBothServers
  void stompBothWays(Vhost vhost) throws Exception {
    try (MqttTarget target = MqttTarget.of(vhost);
        Socket stomp =
            new Socket(InetAddress.getLoopbackAddress(), vhost.node().port(ProtocolPlugin.STOMP))) {
      stomp.setSoTimeout(AmqpNode.TIMEOUT_MS);
      send(stomp, "CONNECT", "accept-version:1.2", "host:" + vhost.name(), "", "");
      expect(stomp, "CONNECTED");
      send(stomp, "SUBSCRIBE", "id:1", "destination:/topic/up.*", "receipt:1", "", "");
      expect(stomp, "RECEIPT");
      PacketClient device = target.connect("device", 5);
      device.call("subscribe down/+,qos=1");

      device.call(
          "publish up/t ask qos=1 content-type=text/plain correlation=7 response-topic=down/t property=k:v");
      expect(
          stomp,
          "MESSAGE",
          "destination:/topic/up.t",
          "persistent:true",
          "content-type:text/plain",
          "correlation-id:7",
          "x-reply-to-topic:down.t",
          "k:v",
          "ask");
      send(
          stomp,
          "SEND",
          "destination:/topic/down.t",
          "persistent:true",
          "correlation-id:7",
          "k:w",
          "",
          "answer");

      assertEquals(
          "publish down/t answer qos=1 correlation=7 property=k:w",
          device.take().without("id").toString());
    }
  }

  private static BasicProperties.Builder properties() {
    return new BasicProperties.Builder();
  }

  /** Returns the properties that are set, without the values that change from run to run. */
  private static String describe(BasicProperties properties) {
    StringBuilder text = new StringBuilder();
    properties.builder().headers(null).build().appendPropertyDebugStringTo(text);
    Map<String, Object> headers =
        new TreeMap<>(properties.getHeaders() == null ? Map.of() : properties.getHeaders());
    headers.replaceAll((name, value) ->
        name.equals("x-correlation-id") ? value.toString().length() + " long" : value);
    return (text.toString()
                .replaceAll("timestamp=[A-Z][^,]*", "timestamp")
                .replaceAll("[\\w-]+=null|[(),]", "")
            + " "
            + headers)
        .replaceAll(" +", " ")
        .strip();
  }

  private static void send(Socket stomp, String... lines) throws IOException {
    stomp.getOutputStream().write((String.join("\n", lines) + "\0").getBytes(UTF_8));
  }

  private static void expect(Socket stomp, String... lines) throws IOException {
    ByteArrayOutputStream frame = new ByteArrayOutputStream();
    for (int b = stomp.getInputStream().read(); b > 0; b = stomp.getInputStream().read()) {
      frame.write(b);
    }
    String text = frame.toString(UTF_8);
    assertTrue(text.lines().toList().containsAll(List.of(lines)), text);
  }
}
