package io.castellan.server.kafka.broker;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertInstanceOf;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.castellan.server.config.ConfigKey;
import io.castellan.server.config.ConfigTable;
import io.castellan.server.config.DynamicBrokerConfigKeys;
import io.castellan.server.kafka.zk.data.EntityConfigZnode;
import io.castellan.server.tls.TestIdentity;
import io.castellan.testing.Await;
import io.castellan.testing.FreePorts;
import java.io.IOException;
import java.net.ConnectException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ExecutionException;
import java.util.stream.Collectors;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.AlterConfigOp;
import org.apache.kafka.clients.admin.AlterConfigsOptions;
import org.apache.kafka.clients.admin.ConfigEntry;
import org.apache.kafka.clients.admin.NewTopic;
import org.apache.kafka.common.config.ConfigResource;
import org.apache.kafka.common.errors.InvalidRequestException;
import org.apache.zookeeper.CreateMode;
import org.apache.zookeeper.ZooDefs;
import org.apache.zookeeper.ZooKeeper;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/**
 * Checks that no dynamic config stops a broker or its next start, however it got into ZooKeeper.
 */
@Timeout(300)
@Tag("slow")
@NeedsZooKeeper
class UnusableDynamicConfigTest {
  private static final ConfigResource BROKER = new ConfigResource(ConfigResource.Type.BROKER, "0");
  private static final String KEYS = "listener.name.ssl.ssl.keystore.location";
  private static final String TRUST = "listener.name.ssl.ssl.truststore.location";
  private static final String JAAS = "listener.name.sasl_plaintext.plain.sasl.jaas.config";

  @TempDir private static Path stores;
  private static TestIdentity own;
  private static TestIdentity other;

  @TempDir Path dir;
  private final int plainPort = FreePorts.free();
  private final int tlsPort = FreePorts.free();
  private final int saslPort = FreePorts.free();
  private final String listeners =
      "PLAINTEXT://127.0.0.1:%d,SSL://127.0.0.1:%d,SASL_PLAINTEXT://127.0.0.1:%d"
          .formatted(plainPort, tlsPort, saslPort);
  private SingleBrokerTestCluster broker;

  @BeforeAll
  static void createIdentities() throws Exception {
    own = TestIdentity.create(stores, "-keyalg EC");
    other = TestIdentity.create(stores, "-keyalg EC");
  }

  private void start(String interBroker) throws Exception {
    broker =
        new SingleBrokerTestCluster(
            dir,
            Map.of(
                "listeners",
                listeners,
                "inter.broker.listener.name",
                interBroker,
                "ssl.keystore.type",
                "PEM",
                "ssl.keystore.location",
                file("static.pem", own.pem()),
                "ssl.truststore.type",
                "PEM",
                "ssl.truststore.location",
                file("trust.pem", own.certificatePem() + other.certificatePem()),
                "ssl.client.auth",
                "required",
                "sasl.enabled.mechanisms",
                "PLAIN",
                JAAS,
                "org.apache.kafka.common.security.plain.PlainLoginModule required user_a=\"b\";"));
  }

  @AfterEach
  void stop() {
    broker.close();
  }

  private String file(String name, String text) throws IOException {
    return Files.writeString(dir.resolve(name), text).toString();
  }

  /** Sets a key, or deletes it if the value is null. */
  private void alter(String key, @Nullable String value, boolean validateOnly) throws Exception {
    AlterConfigOp change =
        new AlterConfigOp(
            new ConfigEntry(key, value),
            value == null ? AlterConfigOp.OpType.DELETE : AlterConfigOp.OpType.SET);
    try (Admin admin = Admin.create(Map.of("bootstrap.servers", "127.0.0.1:" + plainPort))) {
      admin
          .incrementalAlterConfigs(
              Map.of(BROKER, List.of(change)), new AlterConfigsOptions().validateOnly(validateOnly))
          .all()
          .get();
    }
  }

  private void assertRefused(String key, String value, String reason) {
    for (boolean validateOnly : List.of(true, false)) {
      ExecutionException refusal =
          assertThrows(ExecutionException.class, () -> alter(key, value, validateOnly));
      assertInstanceOf(InvalidRequestException.class, refusal.getCause());
      assertTrue(refusal.toString().contains(reason), refusal.toString());
    }
  }

  private void restartWith(Map<String, String> stored) throws Exception {
    String entries =
        stored.entrySet().stream()
            .map(e -> "\"%s\":\"%s\"".formatted(e.getKey(), e.getValue()))
            .collect(Collectors.joining(","));
    byte[] json = ("{\"version\":1,\"config\":{" + entries + "}}").getBytes(StandardCharsets.UTF_8);
    ZooKeeper zooKeeper = new ZooKeeper(broker.zooKeeperConnect(), 30_000, event -> {});
    try {
      if (zooKeeper.exists("/config/brokers/0", false) == null) {
        zooKeeper.create(
            "/config/brokers/0", json, ZooDefs.Ids.OPEN_ACL_UNSAFE, CreateMode.PERSISTENT);
      }
      zooKeeper.setData("/config/brokers/0", json, -1);
    } finally {
      zooKeeper.close();
    }
    broker.restart();
  }

  @Test
  void repairsWhatApacheKafkaCannotLoad() throws Exception {
    start("PLAINTEXT");
    try (Admin admin = Admin.create(Map.of("bootstrap.servers", "127.0.0.1:" + plainPort))) {
      admin.createTopics(List.of(new NewTopic("t", 1, (short) 1))).all().get();
    }
    ZooKeeper zooKeeper = new ZooKeeper(broker.zooKeeperConnect(), 30_000, event -> {});
    try {
      zooKeeper.setData(
          "/config/topics/t",
          EntityConfigZnode.encode(Map.of("message.format.version", "4.0")),
          -1);
      restartWith(Map.of("log.flush.interval.ms", "-1"));
      for (var repaired :
          Map.of(
                  "/config/topics/t",
                  Map.of("message.format.version", "3.0-IV1"),
                  "/config/brokers/0",
                  Map.of("castellan.dynamic.log.flush.interval.ms", "-1"))
              .entrySet()) {
        String path = repaired.getKey();
        Await.strictly(() ->
            EntityConfigZnode.decode(path, zooKeeper.getData(path, false, null))
                .equals(repaired.getValue()));
      }
    } finally {
      zooKeeper.close();
    }
  }

  /** The broker's own znode may have closed a listener, so it cannot be skipped. */
  @Test
  void unparsableDefaultsAreSkippedButTheBrokersOwnZnodeMustBeRepaired() throws Exception {
    start("PLAINTEXT");
    byte[] text = "{\"version\":1,\"con".getBytes(StandardCharsets.UTF_8);
    ZooKeeper zooKeeper = new ZooKeeper(broker.zooKeeperConnect(), 30_000, event -> {});
    try {
      zooKeeper.create(
          "/config/brokers/<default>", text, ZooDefs.Ids.OPEN_ACL_UNSAFE, CreateMode.PERSISTENT);
      broker.restart();
      connectAs(own);

      zooKeeper.create(
          "/config/brokers/0", text, ZooDefs.Ids.OPEN_ACL_UNSAFE, CreateMode.PERSISTENT);
      String refusal = assertThrows(Exception.class, broker::restart).toString();
      assertTrue(refusal.contains("/config/brokers/0"), refusal);

      zooKeeper.delete("/config/brokers/0", -1);
      broker.restart();
      connectAs(own);
    } finally {
      zooKeeper.close();
    }
  }

  /** Connects to the TLS listener with a client certificate, trusting only the static identity. */
  private void connectAs(TestIdentity client) throws Exception {
    Map<String, Object> config =
        Map.of(
            "bootstrap.servers", "127.0.0.1:" + tlsPort,
            "security.protocol", "SSL",
            "ssl.endpoint.identification.algorithm", "",
            "ssl.keystore.type", "PEM",
            "ssl.keystore.location", file("client.pem", client.pem()),
            "ssl.truststore.type", "PEM",
            "ssl.truststore.certificates", own.certificatePem());
    try (Admin admin = Admin.create(config)) {
      assertEquals(1, admin.describeCluster().nodes().get().size());
    }
  }

  private static boolean isOpen(int port) throws IOException {
    try (Socket socket = new Socket(InetAddress.getLoopbackAddress(), port)) {
      return socket.isConnected();
    } catch (ConnectException e) {
      return false;
    }
  }

  @Test
  void changesThatWouldBreakTheBrokerAreRefused() throws Exception {
    start("SSL");
    assertRefused(KEYS, file("mixed.pem", other.withKeyOf(own).pem()), "does not match");
    assertRefused(KEYS, "/dev/zero", "not a regular file");
    assertRefused(TRUST, file("empty.pem", ""), "no certificate");
    assertRefused(TRUST, file("other.pem", other.certificatePem()), "could not connect");
    assertRefused("ssl.cipher.suites", "TLS_ECDHE_RSA_WITH_AES_128_GCM_SHA256", "no handshake");
    assertRefused("sasl.enabled.mechanisms", "PLAIN,NONE", "unsupported mechanism");
    assertRefused("listeners", listeners.replaceFirst("127.0.0.1", "192.0.2.1"), "Cannot listen");
    assertRefused("listener.name.ssl.max.connections", "0", "no connection");
    assertRefused("log.retention.ms", "0", "not allowed");
    assertRefused("log.cleaner.io.buffer.load.factor", "0", "more than 0");
    connectAs(own);
  }

  @Test
  void startsWithStaticValuesAndLetsTheBadOnesBeDeleted() throws Exception {
    start("PLAINTEXT");
    try (ServerSocket taken = new ServerSocket(0, 1, InetAddress.getLoopbackAddress())) {
      Map<String, String> stored =
          Map.of(
              KEYS,
              file("mixed.pem", other.withKeyOf(own).pem()),
              "ssl.enabled.protocols",
              "TLSv9",
              "sasl.enabled.mechanisms",
              "NONE",
              "listener.name.ssl.max.connections",
              "many",
              "listeners",
              listeners.replace(":" + plainPort, ":" + taken.getLocalPort()));
      restartWith(stored);
      connectAs(other);
      assertTrue(isOpen(saslPort));
      for (String key : stored.keySet()) {
        alter(key, null, false);
      }
    }
  }

  @Test
  void listenerWithoutItsTrustStoreStaysClosedUntilThatIsCorrected() throws Exception {
    start("PLAINTEXT");
    restartWith(Map.of(TRUST, dir.resolve("gone.pem").toString()));
    assertFalse(isOpen(tlsPort));
    alter(TRUST, file("new.pem", own.certificatePem()), false);
    Await.strictly("the listener to open", () -> isOpen(tlsPort));
    connectAs(own);
  }

  @Test
  void interBrokerListenerWithoutItsTrustStoreTrustsOnlyItsOwnIssuer() throws Exception {
    start("SSL");
    restartWith(Map.of(TRUST, dir.resolve("gone.pem").toString()));
    connectAs(own);
    ExecutionException refusal = assertThrows(ExecutionException.class, () -> connectAs(other));
    assertTrue(refusal.toString().contains("SslAuthenticationException"), refusal.toString());
  }

  @Test
  void staticKeyStoreMayBeDeletedOnceADynamicOneReplacesIt() throws Exception {
    start("SSL");
    alter(KEYS, file("renewed.pem", own.pem()), false);
    Files.delete(dir.resolve("static.pem"));
    broker.restart();
    connectAs(own);
  }

  @Test
  void startsWithExtremeValuesOfEveryKey() throws Exception {
    start("PLAINTEXT");
    for (String value : List.of("0", "-1", "2147483647", "9223372036854775807", "NaN")) {
      Map<String, String> stored = new HashMap<>();
      for (ConfigKey key : ConfigTable.broker().keys()) {
        if (!DynamicBrokerConfigKeys.isPerBrokerOnly(key.name())) {
          stored.put(key.name(), value);
        }
      }
      restartWith(stored);
      try (Admin admin = Admin.create(Map.of("bootstrap.servers", "127.0.0.1:" + plainPort))) {
        assertEquals(1, admin.describeCluster().nodes().get().size(), value);
      }
    }
  }
}
