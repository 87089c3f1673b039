package io.castellan.server;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertInstanceOf;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.castellan.server.config.kraft.KraftConfig;
import io.castellan.server.tls.TestKeyStoreGenerator;
import io.castellan.testing.Await;
import java.io.IOException;
import java.io.OutputStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.security.KeyStore;
import java.security.cert.Certificate;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ExecutionException;
import javax.net.ssl.SSLContext;
import javax.net.ssl.SSLSocket;
import javax.net.ssl.TrustManagerFactory;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.AlterConfigOp;
import org.apache.kafka.clients.admin.ConfigEntry;
import org.apache.kafka.common.config.ConfigResource;
import org.apache.kafka.common.errors.SaslAuthenticationException;
import org.apache.kafka.common.security.plain.PlainLoginModule;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Changes the controller listener's config through Apache Kafka's admin client. */
@Timeout(180)
class ControllerListenerConfigTest {
  private static final String PREFIX = "listener.name.controller.";
  private static final String KEYS = PREFIX + "ssl.keystore.location";
  private static final String TRUST = PREFIX + "ssl.truststore.location";
  private static final char[] PASSWORD = TestKeyStoreGenerator.PASSWORD.toCharArray();

  @TempDir static Path stores;
  private static Path old;
  private static Path renewed;
  private static Path both;

  @TempDir Path directory;

  @BeforeAll
  static void createStores() throws Exception {
    old = TestKeyStoreGenerator.make(stores.resolve("old.p12"), "CN=node", "ip:127.0.0.1");
    renewed = TestKeyStoreGenerator.make(stores.resolve("new.p12"), "CN=node", "ip:127.0.0.1");
    both = stores.resolve("both.p12");
    KeyStore trust = KeyStore.getInstance("PKCS12");
    trust.load(null, null);
    trust.setCertificateEntry("old", certificate(old));
    trust.setCertificateEntry("new", certificate(renewed));
    try (OutputStream out = Files.newOutputStream(both)) {
      trust.store(out, PASSWORD);
    }
  }

  @ParameterizedTest
  @ValueSource(strings = {KraftTestCluster.COMBINED, "controller"})
  @Tag("slow")
  void renewedStoresApplyAtOnceAndAfterARestart(String roles) throws Exception {
    Path first = Files.copy(old, directory.resolve("first.p12"));
    try (KraftTestCluster cluster = new KraftTestCluster(directory, 1)) {
      cluster.define(1, roles, tls(first));
      cluster.define(2, "broker", tls(first)).remove(KEYS);
      cluster.start(1, 2);
      try (Admin brokers = cluster.admin();
          Admin admin = roles.equals("controller") ? controllerAdmin(cluster) : cluster.admin()) {
        assertRefused(brokers, 2, TRUST, "missing.p12", "missing.p12");
        assertRefused(admin, 1, KEYS, "missing.p12", "missing.p12");
        assertRefused(admin, 1, KEYS, renewed, "would reject its own certificate");
        set(brokers, 2, TRUST, both);
        set(admin, 1, TRUST, both);
        set(admin, 1, KEYS, renewed);
        Await.strictly(
            "the new certificate", () -> presented(cluster).equals(certificate(renewed)));
      }
      Files.delete(first);
      cluster.stop(1);
      cluster.start(1);
      assertEquals(certificate(renewed), presented(cluster));
      try (Admin brokers = cluster.admin()) {
        set(brokers, 2, "log.cleaner.threads", 2); // Broker 2 forwards it on a new connection.
      }
      cluster.stop(2);
      cluster.start(2);
    }
  }

  @Test
  @Tag("slow")
  void standbyFollowsItsConfigAndBothReloadAReplacedFile() throws Exception {
    Path first = Files.copy(old, directory.resolve("first.p12"));
    Path second = Files.copy(renewed, directory.resolve("second.p12"));
    try (KraftTestCluster cluster = new KraftTestCluster(directory, 1, 2)) {
      cluster.define(1, "controller", tls(first)).put(TRUST, both.toString());
      cluster.define(2, "controller", tls(first)).put(TRUST, both.toString());
      cluster.start(1, 2);
      try (Admin admin = controllerAdmin(cluster)) {
        int active = admin.describeMetadataQuorum().quorumInfo().get().leaderId();
        int standby = 3 - active;
        set(admin, standby, KEYS, second);
        Await.strictly(
            "the new path", () -> presented(cluster, standby).equals(certificate(renewed)));
        assertEquals(certificate(old), presented(cluster, active));

        Files.copy(old, second, StandardCopyOption.REPLACE_EXISTING);
        set(admin, standby, KEYS, second); // This is how Apache Kafka is told to reload.
        Await.strictly("the same path", () -> presented(cluster, standby).equals(certificate(old)));

        Files.copy(renewed, first, StandardCopyOption.REPLACE_EXISTING);
        Await.strictly(
            "the static path", () -> presented(cluster, active).equals(certificate(renewed)));
      }
    }
  }

  @Test
  @Tag("slow")
  void saslConfigAppliesAfterARestart() throws Exception {
    String key = PREFIX + "plain.sasl.jaas.config";
    try (KraftTestCluster cluster = new KraftTestCluster(directory, 1)) {
      cluster.define(
          1,
          KraftTestCluster.COMBINED,
          Map.ofEntries(
              Map.entry(KraftConfig.QUORUM_TYPE, "raft"),
              Map.entry("controlled.shutdown.enable", "true"),
              Map.entry(
                  "listener.security.protocol.map",
                  "PLAINTEXT:PLAINTEXT,CONTROLLER:SASL_PLAINTEXT"),
              Map.entry("sasl.enabled.mechanisms", "PLAIN"),
              Map.entry("sasl.mechanism.controller.protocol", "PLAIN"),
              Map.entry(key, jaas("old"))));
      cluster.start(1);
      try (Admin admin = cluster.admin()) {
        assertRefused(admin, 1, key, "malformed", "sasl.jaas.config");
        set(admin, 1, key, jaas("new"));
      }
      logIn(cluster, "old");
      cluster.stop(1);
      cluster.start(1);
      logIn(cluster, "new");
      assertInstanceOf(
          SaslAuthenticationException.class,
          assertThrows(ExecutionException.class, () -> logIn(cluster, "old")).getCause());
    }
  }

  private static String jaas(String password) {
    return "%s required username=\"node\" password=\"%s\" user_node=\"%s\";"
        .formatted(PlainLoginModule.class.getName(), password, password);
  }

  private static void logIn(KraftTestCluster cluster, String password) throws Exception {
    try (Admin admin =
        Admin.create(
            Map.of(
                "bootstrap.controllers",
                "127.0.0.1:" + cluster.controllerPort(1),
                "security.protocol",
                "SASL_PLAINTEXT",
                "sasl.mechanism",
                "PLAIN",
                "sasl.jaas.config",
                jaas(password)))) {
      admin.describeCluster().clusterId().get();
    }
  }

  @Test
  void connectionLimitAppliesUnlessTheNodeIsToldToIgnoreIt() throws Exception {
    try (KraftTestCluster cluster = new KraftTestCluster(directory, 1)) {
      cluster.define(1, "controller", tls(old));
      cluster.start(1);
      try (Admin admin = controllerAdmin(cluster)) {
        assertRefused(admin, 1, PREFIX + "max.connections", 0, "max.connections");
        set(admin, 1, "max.connections.per.ip.overrides", "127.0.0.1:0");
      }
      Await.strictly(
          "the change to apply",
          () -> {
            try {
              presented(cluster);
              return false;
            } catch (IOException closed) {
              return true;
            }
          });
      cluster.stop(1);
      System.setProperty("castellan.controller.listener.static", "true");
      cluster.start(1);
      assertEquals(certificate(old), presented(cluster));
    } finally {
      System.clearProperty("castellan.controller.listener.static");
    }
  }

  @Test
  void embeddedEnsembleRefusesWhatItWouldIgnore() throws Exception {
    try (KraftTestCluster cluster = new KraftTestCluster(directory, 1)) {
      cluster
          .define(1, KraftTestCluster.COMBINED, tls(old))
          .put(KraftConfig.QUORUM_TYPE, "zookeeper");
      cluster.start(1);
      try (Admin admin = cluster.admin()) {
        assertRefused(admin, 1, KEYS, renewed, "follows only server.properties");
        set(admin, 1, KEYS, old);
      }
    }
  }

  private static Map<String, String> tls(Path store) {
    return Map.ofEntries(
        Map.entry(KraftConfig.QUORUM_TYPE, "raft"),
        Map.entry("controlled.shutdown.enable", "true"),
        Map.entry("listener.security.protocol.map", "PLAINTEXT:PLAINTEXT,CONTROLLER:SSL"),
        Map.entry(KEYS, store.toString()),
        Map.entry(TRUST, store.toString()),
        Map.entry(PREFIX + "ssl.keystore.password", TestKeyStoreGenerator.PASSWORD),
        Map.entry(PREFIX + "ssl.truststore.password", TestKeyStoreGenerator.PASSWORD));
  }

  private static Admin controllerAdmin(KraftTestCluster cluster) {
    return Admin.create(
        Map.of(
            "bootstrap.controllers",
            "127.0.0.1:" + cluster.controllerPort(1),
            "security.protocol",
            "SSL",
            "ssl.truststore.location",
            both.toString(),
            "ssl.truststore.password",
            TestKeyStoreGenerator.PASSWORD));
  }

  private static void set(Admin admin, int node, String key, Object value) throws Exception {
    var resource = new ConfigResource(ConfigResource.Type.BROKER, Integer.toString(node));
    var change =
        new AlterConfigOp(new ConfigEntry(key, value.toString()), AlterConfigOp.OpType.SET);
    admin.incrementalAlterConfigs(Map.of(resource, List.of(change))).all().get();
  }

  private static void assertRefused(
      Admin admin, int node, String key, Object value, String reason) {
    String message =
        assertThrows(ExecutionException.class, () -> set(admin, node, key, value)).toString();
    assertTrue(message.contains(reason), message);
  }

  private static Certificate certificate(Path file) throws Exception {
    KeyStore store = KeyStore.getInstance(file.toFile(), PASSWORD);
    return store.getCertificate(store.aliases().nextElement());
  }

  private static Certificate presented(KraftTestCluster cluster) throws Exception {
    return presented(cluster, 1);
  }

  private static Certificate presented(KraftTestCluster cluster, int node) throws Exception {
    TrustManagerFactory trust = TrustManagerFactory.getInstance("PKIX");
    trust.init(KeyStore.getInstance(both.toFile(), PASSWORD));
    SSLContext context = SSLContext.getInstance("TLS");
    context.init(null, trust.getTrustManagers(), null);
    try (SSLSocket socket =
        (SSLSocket)
            context.getSocketFactory().createSocket("127.0.0.1", cluster.controllerPort(node))) {
      return socket.getSession().getPeerCertificates()[0];
    }
  }
}
