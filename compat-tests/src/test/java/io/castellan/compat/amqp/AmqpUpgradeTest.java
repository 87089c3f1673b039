package io.castellan.compat.amqp;

import static java.util.Objects.requireNonNull;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.rabbitmq.client.Channel;
import com.rabbitmq.client.Connection;
import com.rabbitmq.client.GetResponse;
import io.castellan.compat.harness.ProcessLeakCheck;
import io.castellan.compat.harness.ReleasedCastellanBuild;
import io.castellan.compat.harness.ServerProcess;
import io.castellan.testing.Await;
import io.castellan.testing.CompatibilityMatrix;
import io.castellan.testing.FreePorts;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.api.io.CleanupMode;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Takes AMQP nodes from release 0.3 to this version, and back. */
@ExtendWith(ProcessLeakCheck.class)
class AmqpUpgradeTest {
  private static final String LARGE = "x".repeat(600_000);
  private static final String DEFINITIONS =
      """
      {"vhosts": [{"name": "v"}],
       "users": [{"name": "u", "password": "p", "tags": ["management"]}],
       "permissions": [{"user": "u", "vhost": "v", "configure": "", "write": "a", "read": "b"}],
       "topic_permissions": [
         {"user": "u", "vhost": "v", "exchange": "amq.topic", "write": "a", "read": "b"}],
       "global_parameters": [{"name": "g", "value": [1]}],
       "parameters": [
         {"vhost": "v", "component": "vhost-limits", "name": "limits", "value": {"max-queues": 9}}],
       "policies": [{"vhost": "v", "name": "p", "pattern": "q", "definition": {"max-length": 5}}]}
      """;

  @TempDir(cleanup = CleanupMode.ON_SUCCESS)
  Path root;

  private final List<Site> sites = new ArrayList<>();

  /** A node's ports and files, which either version can run. */
  private final class Site {
    final int id = sites.size();
    final String name = "node" + id + "@localhost";
    final Path home = root.resolve("node" + id);
    final AmqpNode node = AmqpNode.running(Product.CASTELLAN, FreePorts.free(), FreePorts.free());
    final int clusterPort = FreePorts.free();
    final int controllerPort = FreePorts.free();
    List<String> arguments = List.of("rabbitmq-server");
    @Nullable ServerProcess process;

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
        sites.forEach(
            site ->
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
              released
                  ? List.of(ReleasedCastellanBuild.THIRD.classes())
                  : ReleasedCastellanBuild.currentClasses(),
              home,
              environment,
              arguments);
    }

    void await(String path) {
      Await.until(
          path + " of " + home,
          ProcessCluster.PATIENCE,
          () -> node.http("GET", path, "").status() == 200);
    }

    ServerProcess process() {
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
    startRelease(1, besideKafka);
    Site site = sites.get(0);
    int round = 0;
    for (boolean released : List.of(false, true, false)) {
      write(site.node, "round" + ++round);
      String definitions = definitions(site.node);
      site.process().kill();
      site.launch(released);
      site.await("overview");
      assertEquals(definitions, definitions(site.node));
      read(site.node, "round" + round);
    }
    site.process().stop();
  }

  @ParameterizedTest(name = "besideKafka={0}")
  @ValueSource(booleans = {false, true})
  void clusterIsUpgradedAndRolledBackUnderLoad(boolean besideKafka) throws Exception {
    CompatibilityMatrix.sample(!besideKafka);
    startRelease(3, besideKafka);
    try (var load = new ConfirmedLoad(sites.stream().map(site -> site.node.amqpPort()).toList())) {
      load.awaitProgress(0);
      for (boolean released : List.of(false, true)) {
        for (Site site : sites) {
          String prefix = (released ? "rollback" : "upgrade") + site.id;
          for (Site writer : sites) {
            write(writer.node, prefix + "-" + writer.id);
          }
          sites.forEach(each -> each.await("health/checks/node-is-quorum-critical"));
          site.process().stop();
          load.awaitProgress(load.mark());
          site.launch(released);
          site.await("overview");
          for (Site reader : sites) {
            read(reader.node, prefix + "-" + (reader.id + 1) % sites.size());
            List.of("nodes", "queues", "connections").forEach(reader::await);
          }
          load.awaitProgress(load.mark());
          assertEquals(0, load.check(), "acknowledged messages returned without a crash");
        }
      }
    }
  }

  private void startRelease(int nodes, boolean besideKafka) throws IOException {
    while (sites.size() < nodes) {
      sites.add(new Site());
    }
    for (Site site : sites) {
      site.configure(besideKafka);
      site.launch(true);
    }
    sites.forEach(site -> site.await("overview"));
    assertEquals(2, sites.get(0).node.http("POST", "definitions", DEFINITIONS).status() / 100);
  }

  /** Leaves a stream, and queues with a message in each state. */
  private static void write(AmqpNode node, String prefix) throws Exception {
    try (Connection connection = node.factory().newConnection()) {
      Channel channel = connection.createChannel();
      channel.exchangeDeclare(prefix, "direct", true);
      channel.queueDeclare(prefix, true, false, false, Map.of("x-queue-type", "stream"));
      Messages.publish(channel, prefix, "streamed");
      for (QueueType type : QueueType.values()) {
        String queue = type.declare(channel, prefix + type);
        Messages.publish(channel, queue, "deleted");
        channel.queueDelete(queue);
        type.declare(channel, queue, Map.of("x-dead-letter-exchange", prefix));
        channel.queueBind(type.declare(channel, queue + "-dead"), prefix, queue);
        Messages.publish(channel, queue, "acked", "rejected", "unacked");
        channel.basicAck(Messages.take(channel, queue).getEnvelope().getDeliveryTag(), false);
        channel.basicReject(Messages.take(channel, queue).getEnvelope().getDeliveryTag(), false);
        Messages.awaitReady(channel, queue + "-dead", 1);
        Messages.take(channel, queue);
        Messages.publish(channel, queue, LARGE);
      }
    }
  }

  private static void read(AmqpNode node, String prefix) throws Exception {
    try (Connection connection = node.factory().newConnection()) {
      Channel channel = connection.createChannel();
      for (QueueType type : QueueType.values()) {
        Messages.awaitReady(channel, prefix + type, 2);
        GetResponse first = channel.basicGet(prefix + type, true);
        assertEquals("unacked", Messages.text(first.getBody()));
        assertTrue(first.getEnvelope().isRedeliver());
        assertTrue(List.of(LARGE).equals(Messages.drain(channel, prefix + type)));
        assertEquals(List.of("rejected"), Messages.drain(channel, prefix + type + "-dead"));
      }
      channel.basicQos(1);
      assertEquals(
          List.of("streamed"),
          Inbox.consume(channel, prefix, false, Map.of("x-stream-offset", "first")).next(1));
    }
  }

  /** Exports the definitions, without the version of the server that exports them. */
  private static String definitions(AmqpNode node) throws Exception {
    AmqpNode.Response response = node.http("GET", "definitions", "");
    assertEquals(200, response.status());
    return String.valueOf(response.body()).replaceFirst("\"product_version\":\"[^\"]*\"", "");
  }
}
