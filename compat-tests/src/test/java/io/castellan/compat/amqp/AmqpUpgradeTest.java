package io.castellan.compat.amqp;

import static java.util.Objects.requireNonNull;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;
import static org.junit.jupiter.api.Assumptions.assumeTrue;
import static org.junit.jupiter.params.provider.Arguments.arguments;

import io.castellan.compat.harness.ProcessLeakCheck;
import io.castellan.compat.harness.ReleasedCastellanBuild;
import io.castellan.compat.harness.TestServer;
import io.castellan.testing.Await;
import io.castellan.testing.CompatibilityMatrix;
import io.castellan.testing.FreePorts;
import io.castellan.testing.FullMatrix;
import io.castellan.testing.RealTimers;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.stream.Collectors;
import org.eclipse.paho.client.mqttv3.MqttClient;
import org.eclipse.paho.client.mqttv3.MqttConnectOptions;
import org.eclipse.paho.client.mqttv3.MqttException;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.api.io.CleanupMode;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedClass;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Takes AMQP nodes from a release to this version, and back. */
@ExtendWith(ProcessLeakCheck.class)
@ParameterizedClass
@EnumSource(from = "THIRD")
class AmqpUpgradeTest {
  @TempDir(cleanup = CleanupMode.ON_SUCCESS)
  Path root;

  private final List<Site> sites = new ArrayList<>();
  private final ReleasedCastellanBuild release;

  AmqpUpgradeTest(ReleasedCastellanBuild release) {
    this.release = release;
  }

  /** A node's ports and files, which either version can run. */
  private final class Site {
    final int id = sites.size();
    final String name = "node" + id + "@localhost";
    final Path home = root.resolve("node" + id);
    final AmqpNode node = AmqpNode.running(Product.CASTELLAN, FreePorts.free(), FreePorts.free());
    final int mqttPort = FreePorts.free();
    final int clusterPort = FreePorts.free();
    final int controllerPort = FreePorts.free();
    List<String> arguments = List.of("rabbitmq-server");
    @Nullable TestServer process;

    void configure(boolean besideKafka) throws IOException {
      List<String> conf =
          new ArrayList<>(
              List.of(
                  "listeners.tcp.default = 127.0.0.1:" + node.amqpPort(),
                  "distribution.listener.interface = 127.0.0.1",
                  "management.tcp.ip = 127.0.0.1",
                  "management.tcp.port = " + node.httpPort()));
      Files.createDirectories(home);
      Files.writeString(home.resolve("enabled_plugins"), "[rabbitmq_management].");
      if (besideKafka) {
        Files.write(
            home.resolve("server.properties"),
            List.of(
                "process.roles=broker,controller",
                "node.id=" + id,
                "controller.quorum.voters="
                    + sites.stream()
                        .map(site -> site.id + "@127.0.0.1:" + site.controllerPort)
                        .collect(Collectors.joining(",")),
                "controller.listener.names=CONTROLLER",
                "listeners=PLAINTEXT://127.0.0.1:%d,CONTROLLER://127.0.0.1:%d"
                    .formatted(FreePorts.free(), controllerPort),
                "log.dirs=" + home.resolve("logs")));
        arguments =
            List.of(
                "run",
                "--server-properties",
                "server.properties",
                "--rabbitmq-conf",
                home.resolve("rabbitmq.conf").toString());
      } else {
        sites.forEach(site ->
            conf.add(
                "cluster_formation.classic_config.nodes." + (site.id + 1) + " = " + site.name));
      }
      Files.write(home.resolve("rabbitmq.conf"), conf);
    }

    void launch(boolean released) {
      Map<String, String> environment =
          Map.of(
              "HOME",
              home.toString(),
              "CASTELLAN_NODE_REGISTRY",
              root.resolve("registry").toString(),
              "RABBITMQ_ERLANG_COOKIE",
              "upgrade",
              "RABBITMQ_NODENAME",
              name,
              "RABBITMQ_DIST_PORT",
              Integer.toString(clusterPort),
              "RABBITMQ_CONFIG_FILE",
              home.resolve("rabbitmq.conf").toString(),
              "RABBITMQ_CONFIG_FILES",
              home.resolve("conf.d").toString(),
              "RABBITMQ_ENABLED_PLUGINS_FILE",
              home.resolve("enabled_plugins").toString(),
              "RABBITMQ_MNESIA_BASE",
              home.resolve("data").toString());
      process =
          ReleasedCastellanBuild.launch(
              released ? release.classPath() : ReleasedCastellanBuild.currentClasses(),
              home,
              environment,
              () -> true,
              arguments);
    }

    void await(String path) {
      Await.until(
          path + " of " + home,
          ProcessCluster.PATIENCE,
          () -> node.http("GET", path, "").status() == 200);
    }

    TestServer process() {
      return requireNonNull(process);
    }
  }

  @AfterEach
  void kill() {
    sites.stream().filter(site -> site.process != null).forEach(site -> site.process().kill());
  }

  @ParameterizedTest(name = "besideKafka={0}")
  @ValueSource(booleans = {false, true})
  void definitionsAndMessagesSurviveUpgradeAndRollback(boolean besideKafka) throws Exception {
    CompatibilityMatrix.sample(besideKafka);
    startRelease(1, besideKafka);
    Site site = sites.get(0);
    int round = 0;
    for (boolean released : List.of(false, true, false)) {
      AmqpContents.write(site.node, "round" + ++round);
      String definitions = AmqpContents.definitions(site.node);
      site.process().kill();
      site.launch(released);
      site.await("overview");
      assertEquals(definitions, AmqpContents.definitions(site.node));
      AmqpContents.read(site.node, "round" + round);
    }
    site.process().stop();
  }

  @ParameterizedTest(name = "besideKafka={0}")
  @ValueSource(booleans = {false, true})
  @RealTimers
  void clusterIsUpgradedAndRolledBackUnderLoad(boolean besideKafka) throws Exception {
    CompatibilityMatrix.sample(!besideKafka);
    startRelease(3, besideKafka);
    try (var load = new ConfirmedLoad(sites.stream().map(site -> site.node.amqpPort()).toList())) {
      load.awaitProgress(0);
      for (boolean released : List.of(false, true)) {
        for (Site site : released && !CompatibilityMatrix.isFull() ? sites.subList(0, 1) : sites) {
          String prefix = (released ? "rollback" : "upgrade") + site.id;
          for (Site writer : sites) {
            AmqpContents.write(writer.node, prefix + "-" + writer.id);
          }
          sites.forEach(each -> each.await("health/checks/node-is-quorum-critical"));
          load.burst();
          site.process().stop();
          load.awaitProgress(load.mark());
          site.launch(released);
          site.await("overview");
          for (Site reader : sites) {
            AmqpContents.read(reader.node, prefix + "-" + (reader.id + 1) % sites.size());
            List.of("nodes", "queues", "connections").forEach(reader::await);
          }
          load.awaitProgress(load.mark());
          assertEquals(0, load.check(), "acknowledged messages returned without a crash");
        }
      }
    }
  }

  @Test
  @FullMatrix
  @RealTimers
  void mqttStateOutlastsARollbackOfTheWholeCluster() throws Exception {
    assumeTrue(release == ReleasedCastellanBuild.FOURTH);
    while (sites.size() < 3) {
      sites.add(new Site());
    }
    startWithMqtt();
    MqttConnectOptions persistent = new MqttConnectOptions();
    persistent.setCleanSession(false);
    String url = "tcp://127.0.0.1:" + sites.get(2).mqttPort;
    try (var device = new MqttClient(url, "device", null);
        var sender = new MqttClient(url, "sender", null)) {
      device.connect(persistent);
      device.subscribe("v1.0/#", 2);
      device.disconnect();
      sender.connect(persistent);
      sender.publish("v1.0/state", new byte[10_000], 2, true);
      sender.disconnect();

      for (Site site : sites) {
        sites.forEach(each -> each.await("health/checks/node-is-quorum-critical"));
        site.process().stop();
        site.configure(false);
        site.launch(true);
        site.await("overview");
        assertEquals(
            201, site.node.http("PUT", "queues/%2F/q" + site.id, "{\"durable\":true}").status());
        assertThrows(MqttException.class, () -> sender.connect(persistent));
      }
      kill();
      startWithMqtt();

      String queued =
          sites
              .get(0)
              .node
              .http(
                  "POST",
                  "queues/%2F/mqtt-subscription-deviceqos1/get",
                  "{\"count\":1,\"ackmode\":\"ack_requeue_false\",\"encoding\":\"base64\"}")
              .toString();
      assertTrue(queued.contains("v1.0.state"), queued);
      assertTrue(sender.connectWithResult(persistent).getSessionPresent());
      List<String> retained = new CopyOnWriteArrayList<>();
      sender.subscribe(
          "#", 0, (topic, message) -> retained.add(topic + " " + message.getPayload().length));
      Await.until(
          "the retained message",
          ProcessCluster.PATIENCE,
          () -> retained.contains("v1.0/state 10000"));
      sender.disconnect();
    }
  }

  private void startWithMqtt() throws IOException {
    for (Site site : sites) {
      site.configure(false);
      Files.writeString(
          site.home.resolve("enabled_plugins"), "[rabbitmq_management,rabbitmq_mqtt].");
      Path conf = site.home.resolve("rabbitmq.conf");
      Files.writeString(
          conf,
          Files.readString(conf)
              + "mqtt.listeners.tcp.default = 127.0.0.1:"
              + site.mqttPort
              + "\n");
      site.launch(false);
    }
    sites.forEach(site -> site.await("overview"));
  }

  private void startRelease(int nodes, boolean besideKafka) throws IOException {
    CompatibilityMatrix.sample(release == ReleasedCastellanBuild.LAST);
    while (sites.size() < nodes) {
      sites.add(new Site());
    }
    for (Site site : sites) {
      site.configure(besideKafka);
      site.launch(true);
    }
    sites.forEach(site -> site.await("overview"));
    AmqpContents.importDefinitions(sites.get(0).node);
  }
}
