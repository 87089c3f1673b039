package io.castellan.server.kafka.broker;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.rabbitmq.client.Channel;
import com.rabbitmq.client.Connection;
import com.rabbitmq.client.ConnectionFactory;
import io.castellan.kafka.protocol.ApiKey;
import io.castellan.kafka.protocol.Bytes;
import io.castellan.kafka.protocol.ErrorCode;
import io.castellan.kafka.protocol.Uuid;
import io.castellan.kafka.protocol.message.Fetch;
import io.castellan.kafka.protocol.message.SaslAuthenticate;
import io.castellan.kafka.protocol.message.SaslHandshake;
import io.castellan.server.Node;
import io.castellan.server.amqpnode.KafkaExposure;
import io.castellan.server.config.BrokerConfig;
import io.castellan.server.config.ZooCfg;
import io.castellan.server.config.kraft.KraftConfig;
import io.castellan.server.logging.LoggerCapture;
import io.castellan.testing.FreePorts;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.apache.zookeeper.KeeperException;
import org.apache.zookeeper.ZooKeeper;
import org.apache.zookeeper.client.ZKClientConfig;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.api.parallel.Isolated;

/** Follows the remedies of the warning about an open Kafka cluster. */
@Tag("slow")
@Timeout(120)
@Isolated
@SuppressWarnings("try") // A node is used through its ports.
class KafkaExposureTest {
  private static final String JAAS = "java.security.auth.login.config";
  private static final String DEFINITIONS = "__amqp_definitions";

  private final int kafkaPort = FreePorts.free();
  private final int metadataPort = FreePorts.free();
  private final int amqpPort = FreePorts.free();
  private final Map<String, String> keys = new HashMap<>();
  private final LoggerCapture warnings = new LoggerCapture(KafkaExposure.class);
  private final Path dir;

  KafkaExposureTest(@TempDir Path dir) throws IOException {
    this.dir = dir;
    List<String> conf =
        List.of(
            "castellan.default_ip = 127.0.0.1",
            "listeners.tcp.1 = " + amqpPort,
            "management.tcp.port = 0");
    keys.put("castellan.amqp.enable", "true");
    keys.put("castellan.amqp.config.file", "" + Files.write(dir.resolve("rabbitmq.conf"), conf));
    keys.put("log.dirs", dir.resolve("logs").toString());
    keys.put("listeners", "MAIN://127.0.0.1:" + kafkaPort);
    keys.put("inter.broker.listener.name", "MAIN");
    keys.put("listener.security.protocol.map", "MAIN:PLAINTEXT,CONTROLLER:PLAINTEXT");
  }

  @AfterEach
  void close() {
    warnings.close();
    System.clearProperty(JAAS);
  }

  @Test
  void inKraftMode() throws Exception {
    keys.put("node.id", "0");
    keys.put("process.roles", "broker,controller");
    keys.merge("listeners", ",CONTROLLER://127.0.0.1:" + metadataPort, String::concat);
    keys.put("controller.listener.names", "CONTROLLER");
    keys.put("controller.quorum.voters", "0@127.0.0.1:" + metadataPort);
    try (var _ = Node.start(KraftConfig.of(keys));
        RawKafkaClient client = kafka()) {
      assertOneWarning("password hashes", "on CONTROLLER and MAIN", "authorizer.class.name");
      publish();
      assertEquals(ErrorCode.NONE, fetch(client, "orders", -1));
      for (int replica : List.of(-2, -1, 0)) {
        assertEquals(ErrorCode.TOPIC_AUTHORIZATION_FAILED, fetch(client, DEFINITIONS, replica));
      }
    }
    secure("org.apache.kafka.metadata.authorizer.StandardAuthorizer");
    keys.put("sasl.mechanism.controller.protocol", "PLAIN");
    try (var _ = Node.start(KraftConfig.of(keys))) {
      assertClosed();
    }
  }

  @Test
  void inZooKeeperMode() throws Exception {
    String address = "127.0.0.1:" + metadataPort;
    keys.put("broker.id", "0");
    keys.put("zookeeper.connect", address);
    secure("kafka.security.authorizer.AclAuthorizer");
    KafkaExposure.warn(BrokerConfig.of(keys), null);
    assertOneWarning("ZooKeeper clients", "zookeeper.set.acl=true");

    keys.put("zookeeper.set.acl", "true");
    String logins =
        """
        Server { %1$s required user_broker="secret"; };
        Client { %1$s required username="broker" password="secret"; };
        """
            .formatted("org.apache.zookeeper.server.auth.DigestLoginModule");
    String file = Files.writeString(dir.resolve("jaas.conf"), logins).toString();
    System.setProperty(JAAS, file);
    Map<String, String> zooCfg =
        Map.of(
            "dataDir",
            dir.resolve("zk").toString(),
            "clientPort",
            "" + metadataPort,
            "clientPortAddress",
            "127.0.0.1",
            "admin.enableServer",
            "false",
            "authProvider.sasl",
            "org.apache.zookeeper.server.auth.SASLAuthenticationProvider");
    ZKClientConfig anonymous = new ZKClientConfig();
    anonymous.setProperty(ZKClientConfig.ENABLE_CLIENT_SASL_KEY, "false");
    try (var _ = Node.start(ZooCfg.of(zooCfg, Map.of(JAAS, file)), BrokerConfig.of(keys));
        ZooKeeper zk = new ZooKeeper(address, 30_000, event -> {}, anonymous)) {
      assertClosed();
      for (String parent : List.of("/brokers/topics/", "/config/topics/")) {
        assertThrows(
            KeeperException.NoAuthException.class, () -> zk.delete(parent + DEFINITIONS, -1));
      }
    }
  }

  private void secure(String authorizer) {
    keys.put("listener.security.protocol.map", "MAIN:SASL_PLAINTEXT,CONTROLLER:SASL_PLAINTEXT");
    keys.put("sasl.enabled.mechanisms", "PLAIN");
    keys.put("sasl.mechanism.inter.broker.protocol", "PLAIN");
    for (String listener : List.of("main", "controller")) {
      keys.put(
          "listener.name." + listener + ".plain.sasl.jaas.config",
          "org.apache.kafka.common.security.plain.PlainLoginModule required username=\"broker\" password=\"b\" user_broker=\"b\" user_alice=\"a\";");
    }
    keys.put("authorizer.class.name", authorizer);
    keys.put("super.users", "User:broker;User:guest");
  }

  private void assertOneWarning(String... parts) {
    assertEquals(1, warnings.lines().size(), warnings.lines()::toString);
    for (String part : parts) {
      assertTrue(warnings.lines().get(0).contains(part), warnings.lines()::toString);
    }
  }

  private void assertClosed() throws Exception {
    assertOneWarning(); // The one from before the remedy.
    publish();
    try (RawKafkaClient alice = kafka()) {
      alice.sendAndReceive(
          SaslHandshake.Response.class,
          ApiKey.SASL_HANDSHAKE,
          1,
          new SaslHandshake.Request("PLAIN"));
      alice.sendAndReceive(
          SaslAuthenticate.Response.class,
          ApiKey.SASL_AUTHENTICATE,
          1,
          new SaslAuthenticate.Request(Bytes.wrap("\0alice\0a".getBytes(UTF_8))));
      for (String topic : List.of("orders", DEFINITIONS)) {
        for (int replica : List.of(-1, 0, 1)) {
          assertEquals(ErrorCode.TOPIC_AUTHORIZATION_FAILED, fetch(alice, topic, replica));
        }
      }
    }
  }

  private void publish() throws Exception {
    ConnectionFactory factory = new ConnectionFactory();
    factory.setUri("amqp://127.0.0.1:" + amqpPort);
    factory.setHandshakeTimeout(60_000);
    try (Connection connection = factory.newConnection()) {
      Channel channel = connection.createChannel();
      channel.queueDeclare("orders", true, false, false, Map.of("x-queue-type", "stream"));
      channel.confirmSelect();
      channel.basicPublish("", "orders", null, new byte[1]);
      channel.waitForConfirmsOrDie();
    }
  }

  private RawKafkaClient kafka() throws IOException {
    return new RawKafkaClient(new InetSocketAddress(InetAddress.getLoopbackAddress(), kafkaPort));
  }

  private static ErrorCode fetch(RawKafkaClient client, String topic, int replica)
      throws IOException {
    var partition = new Fetch.Request.Partition(0, -1, 0, -1, -1, 1024, Uuid.ZERO, Long.MAX_VALUE);
    var topics = List.of(new Fetch.Request.Topic(topic, Uuid.ZERO, List.of(partition)));
    var state = new Fetch.Request.ReplicaState(-1, -1);
    var request =
        new Fetch.Request(null, replica, state, 0, 0, 1024, (byte) 0, 0, -1, topics, List.of(), "");
    var response = client.sendAndReceive(Fetch.Response.class, ApiKey.FETCH, 12, request);
    return ErrorCode.forCode(response.responses().get(0).partitions().get(0).errorCode());
  }
}
