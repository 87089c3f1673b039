package io.castellan.compat.amqp;

import static java.nio.charset.StandardCharsets.UTF_8;
import static java.util.Objects.requireNonNull;
import static org.junit.jupiter.api.Assertions.assertAll;
import static org.junit.jupiter.api.Assertions.assertEquals;

import com.rabbitmq.client.AMQP;
import com.rabbitmq.client.Channel;
import java.io.IOException;
import java.io.InputStream;
import java.net.URLEncoder;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.stream.Stream;
import org.eclipse.paho.mqttv5.client.MqttClient;
import org.eclipse.paho.mqttv5.client.MqttConnectionOptions;
import org.eclipse.paho.mqttv5.client.persist.MemoryPersistence;
import org.eclipse.paho.mqttv5.common.MqttMessage;
import org.eclipse.paho.mqttv5.common.packet.MqttProperties;
import org.eclipse.paho.mqttv5.common.packet.UserProperty;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;

/** STOMP frame by frame. See {@link StompTranscript} for the notation. */
class StompScenariosTest {
  private static final String CONNECTED =
      "x< CONNECTED heart-beat:0,0 server:RabbitMQ/4.2.5 session:S version:1.0";

  private StompTranscript stomp;

  @BeforeEach
  void open(Vhost vhost) {
    stomp = new StompTranscript(vhost);
  }

  @AfterEach
  void close() throws IOException {
    stomp.close();
  }

  @OnBothServers
  void followsTheTranscripts(Vhost vhost) throws Exception {
    try (InputStream in = requireNonNull(getClass().getResourceAsStream("/amqp/stomp.txt"))) {
      assertAll(
          Stream.of(new String(in.readAllBytes(), UTF_8).split("\n\n"))
              .map(section -> () -> playAlone(vhost.node(), section)));
    }
  }

  private static void playAlone(AmqpNode node, String section) throws IOException {
    try (Vhost vhost = Vhost.create(node);
        StompTranscript transcript = new StompTranscript(vhost)) {
      transcript.play(section);
      transcript.finish();
    }
  }

  @OnBothServers
  void amqpServerAnswersAStompRequest(Vhost vhost) throws Exception {
    stomp.play(
        """
        a> SEND destination:q reply-to:/temp-queue/t persistent:true amqp-message-id:m n:1 receipt:r
        a< RECEIPT receipt-id:r
        """);
    Channel channel = vhost.channel();
    AMQP.BasicProperties request = channel.basicGet("q", true).getProps();
    assertEquals(2, request.getDeliveryMode());
    assertEquals("m", request.getMessageId());
    assertEquals("{n=1, receipt=r}", new TreeMap<>(request.getHeaders()).toString());
    Map<String, Object> headers =
        Map.of(
            "int",
            1,
            "long",
            2L,
            "flag",
            true,
            "real",
            1.5,
            "list",
            List.of("a"),
            "table",
            Map.of(),
            "bytes",
            new byte[] {'b'});
    channel.basicPublish(
        "",
        request.getReplyTo(),
        new AMQP.BasicProperties.Builder().deliveryMode(1).headers(headers).build(),
        new byte[0]);
    stomp.play(
        "a< MESSAGE destination:/queue/GENERATED int:1 long:2 message-id:T_/temp-queue/t@@S@@1 persistent:1 redelivered:false subscription:/temp-queue/t");
  }

  @OnBothServers
  void subscriberGetsTheMessagesOfAnMqttDevice(Vhost vhost) throws Exception {
    stomp.play("a> SUBSCRIBE destination:/topic/room.* id:1 receipt:1\na< RECEIPT receipt-id:1");
    MqttConnectionOptions options = new MqttConnectionOptions();
    options.setUserName(vhost.name() + ":guest");
    options.setPassword("guest".getBytes(UTF_8));
    MqttProperties properties = new MqttProperties();
    properties.setContentType("text/plain");
    properties.setCorrelationData("c".getBytes(UTF_8));
    properties.setResponseTopic("re/ply");
    properties.setUserProperties(List.of(new UserProperty("unit", "C")));
    MqttClient device =
        new MqttClient(
            "tcp://127.0.0.1:" + vhost.node().port(ProtocolPlugin.MQTT),
            "device",
            new MemoryPersistence());
    device.connect(options);
    try {
      device.publish("room/1", new MqttMessage("21".getBytes(UTF_8), 1, false, properties));
      device.publish("room/2", new byte[0], 0, false);
      stomp.play(
          """
          a< MESSAGE content-length:2 content-type:text/plain correlation-id:c destination:/topic/room.1 message-id:T_1@@S@@1 persistent:true redelivered:false subscription:1 unit:C x-reply-to-topic:re.ply | 21
          a< MESSAGE destination:/topic/room.2 message-id:T_1@@S@@2 persistent:1 redelivered:false subscription:1
          """);
    } finally {
      device.disconnect();
      device.close();
    }
  }

  @OnBothServers
  void rejectedMessageClosesTheConnectionWithoutAReceipt(Vhost vhost) throws Exception {
    vhost
        .channel()
        .queueDeclare(
            "q", true, false, false, Map.of("x-max-length", 1, "x-overflow", "reject-publish"));
    String error =
        vhost.node().product() == Product.RABBITMQ
            ? "# RabbitMQ gives no reason."
            : "a< ERROR message:Message rejected receipt-id:2 | a queue or stream has rejected the message";
    stomp.play(
        """
        a> SEND destination:/amq/queue/q receipt:1
        a< RECEIPT receipt-id:1
        a> SEND destination:/amq/queue/q receipt:2
        %s
        a< closed
        """
            .formatted(error));
  }

  @OnBothServers
  void permissionsHold(Vhost vhost) throws Exception {
    String user = vhost.addUser("", "^own", "^own|amq.topic", "^own[12]|amq.topic");
    vhost
        .node()
        .put(
            "topic-permissions/" + vhost.name() + "/" + user,
            "{'exchange':'amq.topic','write':'^public','read':'^public'}");
    Map<String, String> refusals =
        Map.of(
            "SEND destination:q",
            "configure access to queue 'q'",
            "SEND destination:own",
            "write access to exchange 'amq.default'",
            "SUBSCRIBE destination:own",
            "read access to queue 'own'",
            "SUBSCRIBE destination:/topic/public x-queue-name:own3",
            "read access to queue 'own3'",
            "SUBSCRIBE destination:/exchange/amq.fanout x-queue-name:own1",
            "read access to exchange 'amq.fanout'",
            "SEND destination:/topic/t",
            "write access to topic 't' in exchange 'amq.topic'",
            "SUBSCRIBE destination:/exchange/amq.topic/t x-queue-name:own2",
            "read access to topic 't' in exchange 'amq.topic'");
    for (Map.Entry<String, String> refusal : refusals.entrySet()) {
      stomp.play(
          """
          x> CONNECT host:V login:%s passcode:%s
          %s
          x> SEND destination:/topic/public receipt:1
          x< RECEIPT receipt-id:1
          x> %s
          x< ERROR message:access_refused | ACCESS_REFUSED - %s in vhost 'V' refused for user 'V-user0'
          x< closed
          """
              .formatted(user, Vhost.PASSWORD, CONNECTED, refusal.getKey(), refusal.getValue()));
    }
    stomp.play(
        """
        x> CONNECT login:%s passcode:%s
        x< ERROR message:Bad CONNECT | Virtual host '/' access denied
        x> CONNECT host:V login:%s passcode:%s
        %s
        x> SUBSCRIBE destination:/topic/t
        x< ERROR message:access_refused | read access to topic 't' in exchange 'amq.topic' in vhost 'V' refused for user 'V-user0'
        x< closed
        """
            .formatted(user, Vhost.PASSWORD, user, Vhost.PASSWORD, CONNECTED));
  }

  @OnBothServers
  void certificateLogsIn(Vhost vhost) throws Exception {
    AmqpNode node = vhost.node();
    String user = URLEncoder.encode(TestCertificates.CLIENT_NAME, UTF_8);
    node.put("users/" + user, "{'password_hash':'','tags':''}");
    try {
      node.put(
          "permissions/" + vhost.name() + "/" + user,
          "{'configure':'.*','write':'.*','read':'.*'}");
      stomp.attach(
          'x',
          SharedNodes.certificates()
              .clientContext(true)
              .getSocketFactory()
              .createSocket("127.0.0.1", node.tlsPort(ProtocolPlugin.STOMP)));
      stomp.play(
          """
          x> CONNECT host:V
          %s
          x> SEND destination:q user-id:%s receipt:1
          x< RECEIPT receipt-id:1
          """
              .formatted(CONNECTED, TestCertificates.CLIENT_NAME));
    } finally {
      node.delete("users/" + user);
    }
  }
}
