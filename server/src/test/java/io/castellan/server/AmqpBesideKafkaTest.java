package io.castellan.server;

import static org.junit.jupiter.api.Assertions.assertArrayEquals;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.rabbitmq.client.Channel;
import com.rabbitmq.client.Connection;
import com.rabbitmq.client.ConnectionFactory;
import com.rabbitmq.client.MessageProperties;
import io.castellan.server.config.BrokerConfig;
import io.castellan.server.config.ZooCfg;
import io.castellan.testing.Await;
import io.castellan.testing.FreePorts;
import java.io.IOException;
import java.net.HttpURLConnection;
import java.net.Proxy;
import java.net.URI;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.NewTopic;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class AmqpBesideKafkaTest {
  private static final byte[] BODY = {7};

  private final int kafkaPort = FreePorts.free();
  private final int amqpPort = FreePorts.free();
  private final int consolePort = FreePorts.free();

  @TempDir Path directory;

  AmqpBesideKafkaTest() throws IOException {}

  @Test
  @Tag("slow")
  void amqpStopsAndRestartsWithTheSupervisedBroker() throws Exception {
    Path logs = directory.resolve("logs");
    try (Node node = startEnsembleMember(logs);
        Admin admin = Admin.create(Map.of("bootstrap.servers", "127.0.0.1:" + kafkaPort))) {
      assertTrue(
          node.startupSummary().toString().contains("127.0.0.1:" + amqpPort),
          node.startupSummary()::toString);
      assertEquals(200, readiness());
      Connection before = connect();
      Channel channel = before.createChannel();
      channel.queueDeclare("jobs", true, false, false, null);
      channel.confirmSelect();
      channel.basicPublish("", "jobs", MessageProperties.PERSISTENT_BASIC, BODY);
      channel.waitForConfirmsOrDie();

      Files.move(logs, directory.resolve("gone"));
      Files.writeString(logs, "no directory");
      admin.createTopics(List.of(new NewTopic("t", 1, (short) 1)));
      Await.strictly("the broker to stop", () -> node.broker() == null && !before.isOpen());
      admin.close(Duration.ZERO);
      assertEquals(503, readiness());

      Files.delete(logs);
      Files.move(directory.resolve("gone"), logs);
      Await.strictly("the node to be ready", () -> readiness() == 200);
      try (Connection after = connect()) {
        assertArrayEquals(BODY, after.createChannel().basicGet("jobs", true).getBody());
      }
      assertFalse(node.failure().toCompletableFuture().isDone());
    }
  }

  private Node startEnsembleMember(Path logs) throws Exception {
    Path data = Files.createDirectories(directory.resolve("member"));
    Files.writeString(data.resolve("myid"), "1");
    String port = Integer.toString(FreePorts.free());
    Path conf =
        Files.write(
            directory.resolve("rabbitmq.conf"),
            List.of(
                "castellan.default_ip = 127.0.0.1",
                "listeners.tcp.1 = " + amqpPort,
                "management.tcp.port = 0"));
    return Node.start(
        ZooCfg.of(
            Map.of(
                "dataDir",
                data.toString(),
                "clientPort",
                port,
                "clientPortAddress",
                "127.0.0.1",
                "initLimit",
                "20",
                "syncLimit",
                "20",
                "standaloneEnabled",
                "false",
                "server.1",
                "127.0.0.1:" + FreePorts.free() + ":" + FreePorts.free()),
            Map.of()),
        BrokerConfig.of(
            Map.of(
                "broker.id",
                "1",
                "zookeeper.connect",
                "127.0.0.1:" + port,
                "log.dirs",
                logs.toString(),
                "listeners",
                "PLAINTEXT://127.0.0.1:" + kafkaPort,
                "controlled.shutdown.max.retries",
                "1",
                "castellan.console.listener",
                "127.0.0.1:" + consolePort,
                "castellan.amqp.enable",
                "true",
                "castellan.amqp.config.file",
                conf.toString())));
  }

  private Connection connect() throws Exception {
    ConnectionFactory factory = new ConnectionFactory();
    factory.setUri("amqp://127.0.0.1:" + amqpPort);
    factory.setAutomaticRecoveryEnabled(false);
    factory.setHandshakeTimeout(60_000);
    return factory.newConnection();
  }

  private int readiness() throws IOException {
    var request =
        (HttpURLConnection)
            URI.create("http://127.0.0.1:" + consolePort + "/health/ready")
                .toURL()
                .openConnection(Proxy.NO_PROXY);
    try {
      return request.getResponseCode();
    } finally {
      request.disconnect();
    }
  }
}
