package io.castellan.server;

import static io.castellan.server.KraftTestCluster.COMBINED;
import static java.util.Objects.requireNonNull;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.castellan.server.config.ConfigException;
import io.castellan.server.config.kraft.KraftConfig;
import io.castellan.server.tls.TestKeyStoreGenerator;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.InputStream;
import java.net.InetAddress;
import java.net.Socket;
import java.net.SocketException;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.KeyStore;
import java.util.HashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.concurrent.ExecutionException;
import javax.net.ssl.SSLContext;
import javax.net.ssl.SSLException;
import javax.net.ssl.TrustManagerFactory;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.common.errors.ClusterAuthorizationException;
import org.apache.zookeeper.KeeperException;
import org.apache.zookeeper.ZooKeeper;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/**
 * Tests that the controller listener's TLS, SASL and authorization settings also protect the
 * embedded ZooKeeper ensemble.
 */
@Timeout(180)
@Tag("slow")
class KraftControllerListenerSecurityTest {
  private static final String PREFIX = "listener.name.controller.";
  private static final List<String> SERVICES =
      List.of("CLIENT", "QUORUM", "ELECTION", "DESCRIBE_QUORUM");

  @TempDir static Path stores;
  private static Path keyStore;

  @TempDir Path directory;

  @BeforeAll
  static void createKeyStore() throws Exception {
    keyStore = TestKeyStoreGenerator.make(stores.resolve("node.p12"), "CN=node", "ip:127.0.0.1");
  }

  @Test
  void plaintextControllerListenerRejectsZooKeeperClients() throws Exception {
    try (KraftTestCluster cluster = new KraftTestCluster(directory, 1)) {
      cluster.define(1, "controller", Map.of());
      cluster.start(1);
      int port = cluster.controllerPort(1);

      assertZooKeeperClientIsRefused(port);
      assertEquals("", exchange(new Socket(InetAddress.getLoopbackAddress(), port), ascii("srvr")));
      // Verify that a plaintext listener accepts this handshake frame. Other tests expect secured
      // listeners to reject the same frame, and would pass for the wrong reason if it were
      // malformed.
      try (Socket socket = new Socket(InetAddress.getLoopbackAddress(), port)) {
        socket.getOutputStream().write(hello("CLIENT"));
        assertEquals("\0\0\0\2OK", text(socket.getInputStream().readNBytes(6)));
      }
    }
  }

  @Test
  void controllerListenerWithMutualTlsRejectsClientsWithoutCertificate() throws Exception {
    Map<String, String> config = authorized("User:node");
    config.putAll(tls("SSL"));
    config.put(PREFIX + "ssl.client.auth", "required");
    config.put(PREFIX + "ssl.principal.mapping.rules", "RULE:^CN=(.*)$/$1/");
    try (KraftTestCluster cluster = new KraftTestCluster(directory, 1, 2)) {
      cluster.define(1, "controller", config);
      cluster.define(2, "controller", config);
      cluster.start(1, 2);
      int port = cluster.controllerPort(1);

      assertZooKeeperClientIsRefused(port);
      for (String service : SERVICES) {
        assertFalse(
            exchange(new Socket(InetAddress.getLoopbackAddress(), port), hello(service))
                .contains("OK"));
        assertEquals("", exchange(tlsSocketWithoutCertificate(port), hello(service)));
      }
    }
  }

  @Test
  void saslSslControllerListenerAdmitsOnlyAuthenticatedSuperUsers() throws Exception {
    try (KraftTestCluster cluster = new KraftTestCluster(directory, 1, 2)) {
      cluster.define(1, "controller", plain("node", "node-secret"));
      cluster.define(2, "controller", plain("node", "node-secret"));
      cluster.define(3, "broker", plain("alice", "alice-secret"));
      cluster.define(4, "broker", plain("node", "wrong"));
      // A broker needs no key store to connect to the controllers.
      Map<String, String> broker = cluster.define(5, "broker", plain("node", "node-secret"));
      broker.remove(PREFIX + "ssl.keystore.location");
      broker.put(KraftConfig.QUORUM_TYPE, "raft"); // So that it asks the controllers.
      cluster.start(1, 2);

      for (String service : SERVICES) {
        String response =
            exchange(tlsSocketWithoutCertificate(cluster.controllerPort(1)), hello(service));
        assertTrue(response.contains("has not authenticated"), response);
      }
      assertCannotJoin(cluster, 3, "User:alice is not authorized");
      assertCannotJoin(cluster, 4, "invalid credentials");

      cluster.define(6, "broker", plain("node", "wrong")).put(KraftConfig.QUORUM_TYPE, "raft");
      assertCannotJoin(cluster, 6, "invalid credentials");

      cluster.start(5);
      try (Admin admin = cluster.admin()) {
        ExecutionException denied =
            assertThrows(
                ExecutionException.class, () -> admin.describeMetadataQuorum().quorumInfo().get());
        assertEquals(
            ClusterAuthorizationException.class, requireNonNull(denied.getCause()).getClass());
      }
    }
  }

  @Test
  void controllersAuthenticateWithScramCredentialsFromStorageFormat() throws Exception {
    try (KraftTestCluster cluster = new KraftTestCluster(directory, 1, 2)) {
      cluster.define(1, "controller", scram("secret"));
      cluster.define(2, COMBINED, scram("secret"));
      cluster.define(3, "broker", scram("wrong"));
      for (int id : List.of(1, 2)) {
        cluster.format(id, "-t", "scram", "-S", "SCRAM-SHA-256=[name=node,password=secret]");
      }
      cluster.start(1, 2);
      cluster.stop(1);
      cluster.start(1);

      assertCannotJoin(cluster, 3, "invalid credentials");
    }
  }

  private static Map<String, String> authorized(String superUsers) {
    return new HashMap<>(
        Map.of(
            "authorizer.class.name",
            "org.apache.kafka.metadata.authorizer.StandardAuthorizer",
            "super.users",
            superUsers));
  }

  private static Map<String, String> tls(String protocol) {
    Map<String, String> config = new HashMap<>();
    config.put("listener.security.protocol.map", "PLAINTEXT:PLAINTEXT,CONTROLLER:" + protocol);
    for (String store : List.of("ssl.keystore", "ssl.truststore")) {
      config.put(PREFIX + store + ".location", keyStore.toString());
      config.put(PREFIX + store + ".password", TestKeyStoreGenerator.PASSWORD);
    }
    return config;
  }

  private static Map<String, String> plain(String user, String password) {
    Map<String, String> config = authorized("User:node");
    config.putAll(tls("SASL_SSL"));
    config.putAll(
        sasl(
            "PLAIN",
            "org.apache.kafka.common.security.plain.PlainLoginModule required username=\"%s\" password=\"%s\" user_node=\"node-secret\" user_alice=\"alice-secret\";"
                .formatted(user, password)));
    return config;
  }

  private static Map<String, String> scram(String password) {
    Map<String, String> config =
        sasl(
            "SCRAM-SHA-256",
            "org.apache.kafka.common.security.scram.ScramLoginModule required username=\"node\" password=\"%s\";"
                .formatted(password));
    config.put("listener.security.protocol.map", "PLAINTEXT:PLAINTEXT,CONTROLLER:SASL_PLAINTEXT");
    return config;
  }

  private static Map<String, String> sasl(String mechanism, String jaas) {
    return new HashMap<>(
        Map.of(
            "sasl.mechanism.controller.protocol",
            mechanism,
            PREFIX + "sasl.enabled.mechanisms",
            mechanism,
            PREFIX + mechanism.toLowerCase(Locale.ROOT) + ".sasl.jaas.config",
            jaas));
  }

  private static void assertCannotJoin(KraftTestCluster cluster, int id, String reason) {
    String message =
        requireNonNull(assertThrows(ConfigException.class, () -> cluster.start(id)).getMessage());
    assertTrue(message.contains(reason), message);
  }

  private static void assertZooKeeperClientIsRefused(int port) throws Exception {
    ZooKeeper client = new ZooKeeper("127.0.0.1:" + port, 30_000, event -> {});
    try {
      assertThrows(KeeperException.ConnectionLossException.class, () -> client.exists("/", false));
      assertEquals(0, client.getSessionId());
    } finally {
      client.close();
    }
  }

  private static Socket tlsSocketWithoutCertificate(int port) throws Exception {
    KeyStore trusted = KeyStore.getInstance("PKCS12");
    try (InputStream in = Files.newInputStream(keyStore)) {
      trusted.load(in, TestKeyStoreGenerator.PASSWORD.toCharArray());
    }
    TrustManagerFactory trust = TrustManagerFactory.getInstance("PKIX");
    trust.init(trusted);
    SSLContext context = SSLContext.getInstance("TLS");
    context.init(null, trust.getTrustManagers(), null);
    return context.getSocketFactory().createSocket("127.0.0.1", port);
  }

  /**
   * Returns the handshake frame that a node sends to a controller listener before it knows its
   * cluster id.
   */
  private static byte[] hello(String service) {
    byte[] text = ascii("castellan-controller/1\n" + service + "\n\n\n");
    return ByteBuffer.allocate(Integer.BYTES + text.length).putInt(text.length).put(text).array();
  }

  /** Sends a request, and returns what the server sends before it closes the connection. */
  private static String exchange(Socket socket, byte[] request) throws IOException {
    ByteArrayOutputStream response = new ByteArrayOutputStream();
    try (socket) {
      socket.setSoTimeout(20_000);
      socket.getOutputStream().write(request);
      socket.getInputStream().transferTo(response);
    } catch (SocketException | SSLException closedByServer) {
      return text(response.toByteArray());
    }
    return text(response.toByteArray());
  }

  private static byte[] ascii(String text) {
    return text.getBytes(StandardCharsets.US_ASCII);
  }

  private static String text(byte[] bytes) {
    return new String(bytes, StandardCharsets.ISO_8859_1);
  }
}
