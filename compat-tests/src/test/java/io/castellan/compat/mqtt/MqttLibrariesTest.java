package io.castellan.compat.mqtt;

import static java.nio.charset.StandardCharsets.UTF_8;
import static java.util.Objects.requireNonNull;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;

import io.castellan.compat.amqp.AmqpNode;
import io.castellan.compat.amqp.OnBothServers;
import io.castellan.compat.amqp.Product;
import io.castellan.compat.amqp.ProtocolPlugin;
import io.castellan.compat.amqp.SharedNodes;
import io.castellan.compat.amqp.Vhost;
import io.castellan.compat.harness.CliToolResult;
import io.castellan.compat.libraries.ExternalProgramRunner;
import io.castellan.testing.ThirdParty;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Properties;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.TimeUnit;
import org.eclipse.paho.client.mqttv3.MqttClient;
import org.eclipse.paho.client.mqttv3.MqttConnectOptions;
import org.eclipse.paho.client.mqttv3.MqttException;
import org.eclipse.paho.mqttv5.client.IMqttMessageListener;
import org.eclipse.paho.mqttv5.client.MqttAsyncClient;
import org.eclipse.paho.mqttv5.client.MqttConnectionOptions;
import org.eclipse.paho.mqttv5.common.MqttMessage;
import org.eclipse.paho.mqttv5.common.MqttSubscription;
import org.eclipse.paho.mqttv5.common.packet.MqttProperties;
import org.eclipse.paho.mqttv5.common.packet.UserProperty;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Runs Paho, MQTT.js and Mosquitto's clients. On RabbitMQ, QoS 1 stands in for QoS 2. */
class MqttLibrariesTest {
  private static final int TIMEOUT_MS = AmqpNode.TIMEOUT_MS;

  @OnBothServers
  void paho3KeepsOrderOnEveryTransport(Vhost vhost) throws Exception {
    for (String uri : uris(vhost.node())) {
      MqttConnectOptions options = new MqttConnectOptions();
      options.setUserName(vhost.name() + ":guest");
      options.setPassword(MqttTarget.PASSWORD.toCharArray());
      options.setMqttVersion(uri.startsWith("tcp") ? 3 : 4);
      options.setMaxInflight(100);
      if (uri.matches("(ssl|wss).*")) {
        options.setSocketFactory(
            SharedNodes.certificates().clientContext(false).getSocketFactory());
      }
      BlockingQueue<String> inbox = new LinkedBlockingQueue<>();
      MqttClient client = new MqttClient(uri, "paho", null);
      client.setTimeToWait(TIMEOUT_MS);
      client.connect(options);
      int qos = highestQos(vhost);
      client.subscribe(
          "s/+",
          qos,
          (topic, message) ->
              inbox.add(topic + " " + message.getQos() + " " + message.getPayload().length));

      for (int i = 0; i < 20; i++) {
        client.getTopic("s/t").publish(new byte[i * 200], qos, false);
      }

      for (int i = 0; i < 20; i++) {
        assertEquals(
            "s/t " + qos + " " + i * 200, inbox.poll(TIMEOUT_MS, TimeUnit.MILLISECONDS), uri);
      }
      client.disconnect(0);
      client.close();
    }
  }

  @Test
  void aPageOfAnotherSiteIsNotAuthorizedWhateverItsPassword() throws Exception {
    Properties headers = new Properties();
    headers.put("Origin", "https://other.example");
    for (String password : List.of(MqttTarget.PASSWORD, "wrong")) {
      MqttConnectOptions options = new MqttConnectOptions();
      options.setUserName("guest");
      options.setPassword(password.toCharArray());
      options.setMqttVersion(4);
      options.setCustomWebSocketHeaders(headers);
      try (MqttClient page = new MqttClient(uris(Product.CASTELLAN.shared()).get(2), "p", null)) {
        assertEquals(
            MqttException.REASON_CODE_NOT_AUTHORIZED,
            assertThrows(MqttException.class, () -> page.connect(options)).getReasonCode());
      }
    }
  }

  @OnBothServers
  void paho5MakesRequests(Vhost vhost) throws Exception {
    MqttConnectionOptions options = new MqttConnectionOptions();
    options.setUserName(vhost.name() + ":guest");
    options.setPassword(MqttTarget.PASSWORD.getBytes(UTF_8));
    BlockingQueue<MqttMessage> inbox = new LinkedBlockingQueue<>();
    MqttAsyncClient client = new MqttAsyncClient(uris(vhost.node()).get(0), "", null);
    client.connect(options).waitForCompletion(TIMEOUT_MS);
    assertFalse(client.getClientId().isEmpty());
    MqttProperties withoutId = new MqttProperties();
    withoutId.setSubscriptionIdentifiers(List.of(0));
    IMqttMessageListener listener = (topic, message) -> inbox.add(message);
    client
        .subscribe(new MqttSubscription("answers/+", 1), null, null, listener, withoutId)
        .waitForCompletion(TIMEOUT_MS);

    try (MqttTarget target = MqttTarget.of(vhost)) {
      PacketClient service = target.connect("service", 5);
      service.call("subscribe requests");
      // In the second round, Paho uses a topic alias.
      for (String round : List.of("1", "2")) {
        MqttProperties request = new MqttProperties();
        request.setResponseTopic("answers/paho");
        request.setCorrelationData(round.getBytes(UTF_8));
        client
            .publish(
                "requests",
                new MqttMessage("ask".getBytes(UTF_8), highestQos(vhost), false, request))
            .waitForCompletion(TIMEOUT_MS);
        assertEquals(
            "publish requests ask response-topic=answers/paho correlation=" + round,
            service.take().toString());
        service.call("publish answers/paho yes qos=1 property=k:v correlation=" + round);

        MqttProperties answer =
            requireNonNull(inbox.poll(TIMEOUT_MS, TimeUnit.MILLISECONDS)).getProperties();
        assertEquals(round, new String(answer.getCorrelationData(), UTF_8));
        assertEquals(List.of(new UserProperty("k", "v")), answer.getUserProperties());
      }
    }
    client.disconnect(0).waitForCompletion(TIMEOUT_MS);
    client.close();
  }

  @OnBothServers
  void pahoForPython(Vhost vhost) throws Exception {
    runPython(
        MqttTarget.of(vhost),
        "common",
        Integer.toString(vhost.node().port(ProtocolPlugin.WEB_MQTT)));
  }

  @OnBothServers
  void mqttJs(Vhost vhost) throws Exception {
    String library = ExternalProgramRunner.nodeLibrary("mqtt");
    ThirdParty.require(!library.isEmpty(), "MQTT.js is not installed (npm -g)");
    List<String> command =
        new ArrayList<>(
            List.of(
                "node",
                script("mqttjs_scenarios.js"),
                library,
                vhost.name() + ":guest",
                Integer.toString(highestQos(vhost)),
                SharedNodes.certificates().authorityFile().toString()));
    command.addAll(uris(vhost.node()));

    output(AmqpNode.run(command, Map.of()));
  }

  @OnBothServers
  void mosquittosClients(Vhost vhost) throws Exception {
    MqttTarget target = MqttTarget.of(vhost);
    for (String version : List.of("31", "311", "5")) {
      String session = "-V " + version + " -c -i sub" + version + " -q 1 -t s/+";
      output(tool(target, "sub", session + " -E"));
      output(tool(target, "pub", "-V " + version + " -q 1 -t s/t -m stored --repeat 2"));

      assertEquals("s/t stored\ns/t stored\n", output(tool(target, "sub", session + " -v -C 2")));
      assertEquals(
          version.equals("5") ? 134 : 4,
          tool(target, "pub", "-V " + version + " -P wrong -t t -n").exitCode());
    }
    assertEquals("echo\n", output(tool(target, "rr", "-t self -e self -m echo")));
  }

  @Test
  void clientsGetWhatMosquittoGivesThem(@TempDir Path directory) throws Exception {
    try (MqttTarget mosquitto = MqttTarget.mosquitto(directory)) {
      useTheWholeStandard(mosquitto);
    }
    try (Vhost vhost = Vhost.create(Product.CASTELLAN.shared())) {
      useTheWholeStandard(MqttTarget.of(vhost));
    }
  }

  @Test
  void mosquittosBridgeWorksInBothDirections(@TempDir Path directory) throws Exception {
    try (Vhost vhost = Vhost.create(Product.CASTELLAN.shared());
        MqttTarget centre = MqttTarget.of(vhost)) {
      PacketClient control = centre.connect("control", 4);
      control.call("subscribe site/toggle");
      // Before the bridge subscribes. During that, it could come both live and as retained.
      control.call("publish site/setpoint 18 qos=1 retain");
      try (MqttTarget site =
          MqttTarget.mosquitto(
              directory,
              "connection site",
              "address 127.0.0.1:" + centre.port(),
              "remote_username " + centre.user(),
              "remote_password " + MqttTarget.PASSWORD,
              "topic site/# both 1")) {
        PacketClient lamp = site.connect("lamp", 4);
        lamp.call("subscribe site/#");
        assertEquals("publish site/setpoint 18", lamp.take().toString().replace(" retain", ""));

        lamp.call("publish site/toggle 1 qos=1");
        assertEquals("publish site/toggle 1", control.take().toString());
        control.call("publish site/setpoint 21 qos=1 retain");
        assertEquals("publish site/toggle 1", lamp.take().toString());
        assertEquals("publish site/setpoint 21", lamp.take().toString(), "and no echo before it");

        PacketClient late = site.connect("late", 4);
        late.call("subscribe site/setpoint");
        assertEquals("publish site/setpoint 21 retain", late.take().toString());
      }
    }
  }

  private static void useTheWholeStandard(MqttTarget target) throws Exception {
    output(tool(target, "pub", "-V 5 -q 2 -r -t v1.0/* -m kept -D publish user-property k v"));
    assertEquals(
        "v1.0/*,kept,2,1,k:v\n",
        output(tool(target, "sub", "-V 5 -q 2 -t # -C 1 -F %t,%p,%q,%r,%P")));
    runPython(target, "standard", "0");
  }

  private static int highestQos(Vhost vhost) {
    return vhost.node().product() == Product.RABBITMQ ? 1 : 2;
  }

  private static List<String> uris(AmqpNode node) {
    return List.of(
        "tcp://127.0.0.1:" + node.port(ProtocolPlugin.MQTT),
        "ssl://127.0.0.1:" + node.tlsPort(ProtocolPlugin.MQTT),
        "ws://127.0.0.1:" + node.port(ProtocolPlugin.WEB_MQTT) + "/ws",
        "wss://127.0.0.1:" + node.tlsPort(ProtocolPlugin.WEB_MQTT) + "/ws");
  }

  private static void runPython(MqttTarget target, String suite, String webPort) throws Exception {
    Optional<String> python =
        ExternalProgramRunner.firstThatRuns(
            "/usr/bin/python3", "python3", "-c", "import paho.mqtt");
    ThirdParty.require(python.isPresent(), "Paho is not installed (Debian: python3-paho-mqtt)");
    output(
        AmqpNode.run(
            List.of(
                python.orElseThrow(),
                script("paho_scenarios.py"),
                suite,
                target.user(),
                Integer.toString(target.port()),
                webPort),
            Map.of()));
  }

  private static CliToolResult tool(MqttTarget target, String name, String arguments)
      throws Exception {
    Path program = Path.of("/usr/bin/mosquitto_" + name);
    ThirdParty.require(
        Files.isExecutable(program), program + " is not installed (Debian: mosquitto-clients)");
    String line =
        "%s -h 127.0.0.1 -p %d -u %s -P guest %s"
            .formatted(program, target.port(), target.user(), arguments);
    return AmqpNode.run(
        List.of((line + (name.equals("pub") ? "" : " -W 30")).split(" ", -1)), Map.of());
  }

  private static String script(String name) throws Exception {
    return Path.of(requireNonNull(MqttLibrariesTest.class.getResource(name)).toURI()).toString();
  }

  private static String output(CliToolResult result) {
    assertEquals(0, result.exitCode(), () -> result.err() + result.out());
    return result.out();
  }
}
