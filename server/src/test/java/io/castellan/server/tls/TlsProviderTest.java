package io.castellan.server.tls;

import static io.castellan.server.tls.TlsEchoServer.ANONYMOUS;
import static io.castellan.server.tls.TlsEchoServer.FAILED;
import static org.junit.jupiter.api.Assertions.assertArrayEquals;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertInstanceOf;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import io.castellan.server.Node;
import io.castellan.server.config.BrokerConfig;
import io.castellan.server.config.ConfigException;
import io.castellan.server.config.TlsSettings;
import io.castellan.server.config.ZooCfg;
import io.castellan.server.config.ZooTls;
import io.castellan.server.logging.LoggerCapture;
import io.castellan.server.tls.TlsEchoServer.Handshake;
import io.castellan.testing.Await;
import io.castellan.testing.FreePorts;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.Unpooled;
import io.netty.channel.embedded.EmbeddedChannel;
import io.netty.handler.ssl.ReferenceCountedOpenSslEngine;
import java.io.IOException;
import java.io.OutputStream;
import java.net.InetAddress;
import java.net.Socket;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.security.KeyStore;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Random;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import javax.net.ssl.SSLSocket;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.common.errors.SslAuthenticationException;
import org.apache.zookeeper.ZooKeeper;
import org.apache.zookeeper.client.ZKClientConfig;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Checks when BoringSSL is chosen, and that clients get the same result as from the JDK. */
@Tag("slow")
class TlsProviderTest {
  private static final String HOST = "127.0.0.1";

  @TempDir private static Path directory;

  /** Creates a store for each key. Certificates without a signer are self-signed. */
  @BeforeAll
  static void makeStores() throws Exception {
    assumeTrue(
        System.getProperty("os.name").matches("Linux|Mac OS X"), "BoringSSL is not bundled here");
    Path all = directory.resolve("all");
    TestKeyStoreGenerator.addKey(all, "ca", "-keyalg EC -ext bc:c");
    TestKeyStoreGenerator.addKey(all, "stranger", "-keyalg EC");
    String signed = " -signer ca -ext SAN=dns:localhost,ip:" + HOST;
    TestKeyStoreGenerator.addKey(all, "rsa", "-keyalg RSA -keysize 2048" + signed);
    TestKeyStoreGenerator.addKey(all, "p256", "-keyalg EC -groupname secp256r1" + signed);
    TestKeyStoreGenerator.addKey(all, "p521", "-keyalg EC -groupname secp521r1" + signed);
    TestKeyStoreGenerator.addKey(all, "ed25519", "-keyalg Ed25519 -ext bc:c" + signed);
    TestKeyStoreGenerator.addKey(all, "ed-signed", "-keyalg EC -signer ed25519");
    TestKeyStoreGenerator.addKey(all, "no-signing", "-keyalg EC -ext KU=keyCertSign");
    KeyStore source = TestKeyStoreGenerator.open(all);
    char[] password = TestKeyStoreGenerator.PASSWORD.toCharArray();
    List<String> names = Collections.list(source.aliases());
    names.add("rsa+p256");
    for (String name : names) {
      KeyStore store = KeyStore.getInstance("JKS");
      store.load(null, null);
      for (String alias : name.split("\\+", -1)) {
        store.setKeyEntry(
            alias, source.getKey(alias, password), password, source.getCertificateChain(alias));
      }
      if (name.equals("ca")) {
        // ZooKeeper's client trusts only certificate entries.
        store.setCertificateEntry("trusted", source.getCertificate(name));
      }
      try (OutputStream out = Files.newOutputStream(directory.resolve(name))) {
        store.store(out, password);
      }
    }
  }

  /**
   * Returns a broker's TLS config.
   *
   * @param options space-separated key=value pairs, whose keys lack the prefix "ssl."
   */
  private static TlsSettings settings(String keyStore, String options) {
    Map<String, String> keys = kafkaStores(keyStore);
    keys.put("zookeeper.connect", "localhost");
    keys.put("listeners", "SSL://:0");
    keys.put("security.inter.broker.protocol", "SSL");
    for (String option : options.isEmpty() ? new String[0] : options.split(" ", -1)) {
      String[] pair = option.split("=", 2);
      keys.put("ssl." + pair[0], pair[1].replace("$DIR", directory.toString()));
    }
    return Objects.requireNonNull(BrokerConfig.of(keys).listeners().security("SSL").tls());
  }

  private static Map<String, String> kafkaStores(String keyStore) {
    Map<String, String> keys = new HashMap<>();
    keys.put("ssl.keystore.location", directory.resolve(keyStore).toString());
    keys.put("ssl.keystore.password", TestKeyStoreGenerator.PASSWORD);
    keys.put("ssl.truststore.location", directory.resolve("ca").toString());
    keys.put("ssl.truststore.password", TestKeyStoreGenerator.PASSWORD);
    return keys;
  }

  private static Map<String, String> zooKeeperStores(String keyStore) {
    Map<String, String> keys = new HashMap<>();
    keys.put("zookeeper.ssl.keyStore.location", directory.resolve(keyStore).toString());
    keys.put("zookeeper.ssl.keyStore.password", TestKeyStoreGenerator.PASSWORD);
    keys.put("zookeeper.ssl.trustStore.location", directory.resolve("ca").toString());
    keys.put("zookeeper.ssl.trustStore.password", TestKeyStoreGenerator.PASSWORD);
    return keys;
  }

  private static TlsContext preferBoringSsl(String keyStore, String options) {
    return preferBoringSsl(settings(keyStore, options));
  }

  private static TlsContext preferBoringSsl(TlsSettings settings) {
    System.setProperty(TlsProvider.PROPERTY, "boringssl");
    try {
      return TlsContext.openPreferringBoringSsl(settings, "test");
    } finally {
      System.clearProperty(TlsProvider.PROPERTY);
    }
  }

  private static TlsContext jdk(String keyStore, String options) {
    return TlsContext.open(settings(keyStore, options));
  }

  /** Connects with the JDK's client. If the server accepts it, checks that data gets through. */
  private static Handshake connect(TlsEchoServer server, TlsContext client) throws Exception {
    byte[] sent = new byte[40_000];
    new Random(1).nextBytes(sent);
    byte[] received = {};
    try (Socket socket = client.socket(HOST, server.port())) {
      socket.setSoTimeout(30_000);
      socket.getOutputStream().write(sent);
      received = socket.getInputStream().readNBytes(sent.length);
    } catch (IOException rejected) {
      // The server's side of the handshake has the outcome.
    }
    Handshake handshake = server.nextHandshake();
    assertArrayEquals(handshake.peer().equals(FAILED) ? new byte[0] : sent, received);
    return handshake;
  }

  /** Returns the peer and the protocol, and the cipher suite where the server chooses it. */
  private static String outcome(Handshake handshake) {
    if (handshake.peer().equals(FAILED)) {
      return FAILED;
    }
    var session = Objects.requireNonNull(handshake.engine()).getSession();
    return handshake.peer()
        + " "
        + (session.getProtocol().equals("TLSv1.3") ? "TLSv1.3" : session.getCipherSuite());
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      textBlock =
          """
          # server key | server config | client key | client config | BoringSSL | outcome
          rsa  | '' | p256 | '' | true | anonymous TLSv1.3
          p256 | '' | p256 | '' | true | anonymous TLSv1.3
          p256 | cipher.suites=TLS_AES_128_GCM_SHA256,TLS_AES_256_GCM_SHA384,TLS_CHACHA20_POLY1305_SHA256 | p256 | '' | true | anonymous TLSv1.3
          rsa  | '' | p256 | enabled.protocols=TLSv1.2 | true | anonymous TLS_ECDHE_RSA_WITH_AES_256_GCM_SHA384
          p256 | enabled.protocols=TLSv1.2,TLSv1.1,TLSv1 | p256 | '' | true | anonymous TLS_ECDHE_ECDSA_WITH_AES_256_GCM_SHA384
          rsa  | cipher.suites=TLS_ECDHE_RSA_WITH_AES_128_GCM_SHA256,TLS_ECDHE_RSA_WITH_AES_256_GCM_SHA384 | p256 | '' | true | anonymous TLS_ECDHE_RSA_WITH_AES_128_GCM_SHA256
          rsa  | cipher.suites=TLS_RSA_WITH_AES_128_GCM_SHA256,TLS_ECDHE_RSA_WITH_AES_256_GCM_SHA384 | p256 | '' | false | anonymous TLS_ECDHE_RSA_WITH_AES_256_GCM_SHA384
          rsa  | client.auth=required | p256 | '' | false | CN=p256 TLSv1.3
          p256 | client.auth=required | rsa | enabled.protocols=TLSv1.2 | false | CN=rsa TLS_ECDHE_ECDSA_WITH_AES_256_GCM_SHA384
          rsa  | client.auth=required | stranger | '' | false | failed
          rsa  | client.auth=required | stranger | enabled.protocols=TLSv1.2 | false | failed
          rsa  | client.auth=requested | p521 | '' | false | CN=p521 TLSv1.3
          rsa  | client.auth=requested | stranger | '' | false | anonymous TLSv1.3
          rsa  | '' | p256 | cipher.suites=TLS_ECDHE_RSA_WITH_AES_256_CBC_SHA384 | false | anonymous TLS_ECDHE_RSA_WITH_AES_256_CBC_SHA384
          rsa  | enabled.protocols=TLSv1.3 | p256 | enabled.protocols=TLSv1.2 | false | failed
          rsa  | cipher.suites=TLS_AES_256_GCM_SHA384 | p256 | cipher.suites=TLS_AES_128_GCM_SHA256 | false | failed
          rsa+p256 | '' | p256 | cipher.suites=TLS_ECDHE_RSA_WITH_AES_128_GCM_SHA256 | false | anonymous TLS_ECDHE_RSA_WITH_AES_128_GCM_SHA256
          ed-signed | '' | p256 | truststore.location=$DIR/ed25519 endpoint.identification.algorithm= | true | anonymous TLSv1.3
          ed25519 | '' | p256 | '' | false | anonymous TLSv1.3
          """)
  @Tag("slow")
  void clientGetsSameOutcomeAsFromJdk(
      String serverKey,
      String serverConfig,
      String clientKey,
      String clientConfig,
      boolean usesBoringSsl,
      String expected)
      throws Exception {
    try (TlsEchoServer reference = new TlsEchoServer(jdk(serverKey, serverConfig));
        TlsEchoServer server = new TlsEchoServer(preferBoringSsl(serverKey, serverConfig))) {
      assertEquals(expected, outcome(connect(reference, jdk(clientKey, clientConfig))));
      Handshake handshake = connect(server, jdk(clientKey, clientConfig));
      assertEquals(expected, outcome(handshake));
      assertEquals(usesBoringSsl, handshake.usedBoringSsl());
    }
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      textBlock =
          """
          rsa | provider=SunJSSE | the provider SunJSSE is configured
          rsa | secure.random.implementation=SHA1PRNG | ssl.secure.random.implementation is set
          rsa | cipher.suites=TLS_AES_256_GCM_SHA384 | only some of the TLS 1.3 cipher suites
          rsa | cipher.suites=TLS_ECDHE_RSA_WITH_AES_256_CBC_SHA384 | the cipher suite TLS_ECDHE_RSA
          rsa | client.auth=requested | the listener asks for client certificates
          rsa | client.auth=required | the listener asks for client certificates
          p521 | '' | the key of the certificate [CN=p521]
          rsa+p256 | '' | the key store has 2 usable keys
          """)
  void logsWhyJdkIsUsed(String keyStore, String config, String reason) {
    assertUsesJdk(settings(keyStore, config), reason);
  }

  @ParameterizedTest
  @CsvSource({
    "TLS_RSA_WITH_AES_128_GCM_SHA256, TLS_RSA_WITH",
    "TLS_NOPE, unknown cipher suite TLS_NOPE"
  })
  void listWithoutAUsableSuiteIsRefused(String suite, String reason) {
    String refusal =
        assertThrows(ConfigException.class, () -> preferBoringSsl("rsa", "cipher.suites=" + suite))
            .toString();
    assertTrue(refusal.contains(reason), refusal);
  }

  @Test
  void wrongKeyPasswordIsRefused() {
    String refusal =
        assertThrows(ConfigException.class, () -> preferBoringSsl("rsa", "key.password=wrong"))
            .toString();
    assertTrue(refusal.contains("cannot decrypt the private key"), refusal);
  }

  private static void assertUsesJdk(TlsSettings settings, String reason) {
    try (LoggerCapture log = new LoggerCapture(TlsProvider.class)) {
      TlsContext tls = TlsContext.openPreferringBoringSsl(settings, "test");
      assertFalse(
          tls.newServerHandler(new EmbeddedChannel(), InMemoryTlsHandshake.MODERN_CLIENT)
              instanceof BoringSslServerHandler);
      assertEquals(1, log.lines().size(), log.lines()::toString);
      assertTrue(log.lines().get(0).contains("because " + reason), log.lines()::toString);
    }
  }

  @Test
  void systemPropertiesAndZooKeeperSslProviderSelectJdk() {
    assertUsesJdk(
        ZooTls.ofClient(Map.of("zookeeper.ssl.sslProvider", "JDK")), "the provider JDK is");
    TlsSettings settings = settings("rsa", "");
    withProperty(
        TlsProvider.PROPERTY, "jdk", () -> assertUsesJdk(settings, "-Dcastellan.tls.provider"));
    withProperty(
        "jdk.tls.maxCertificateChainLength",
        "10",
        () -> assertUsesJdk(settings, "-Djdk.tls.maxCertificateChainLength is set"));
    withProperty(
        TlsProvider.PROPERTY,
        "openssl",
        () ->
            assertEquals(
                "-Dcastellan.tls.provider is set to openssl. Set it to auto, boringssl or jdk",
                assertThrows(ConfigException.class, () -> TlsContext.open(settings)).getMessage()));
  }

  private static void withProperty(String name, String value, Runnable action) {
    System.setProperty(name, value);
    try {
      action.run();
    } finally {
      System.clearProperty(name);
    }
  }

  @ParameterizedTest
  @ValueSource(strings = {"TLSv1.2", "TLSv1.3"})
  void resumedSessionKeepsPrincipal(String protocol) throws Exception {
    TlsContext client = jdk("p256", "enabled.protocols=" + protocol);
    try (TlsEchoServer server = new TlsEchoServer(preferBoringSsl("rsa", "client.auth=required"))) {
      for (int i = 0; i < 3; i++) {
        Handshake handshake = connect(server, client);
        assertEquals("CN=p256", handshake.peer());
      }
    }
  }

  @ParameterizedTest
  @ValueSource(strings = {"p521", "ed25519"})
  void firstHandshakeOfClientWithAnyKeySucceedsEvenIfBoringSslIsRequested(String clientKey)
      throws Exception {
    try (TlsEchoServer server = new TlsEchoServer(preferBoringSsl("rsa", "client.auth=required"))) {
      assertEquals("CN=" + clientKey, connect(server, jdk(clientKey, "")).peer());
    }
  }

  /** Apache Kafka's client does not retry after a TLS alert. */
  @ParameterizedTest
  @ValueSource(strings = {"TLSv1.2", "TLSv1.3"})
  void firstCallOfKafkaClientWithUnsupportedKeySucceedsByDefault(
      String protocol, @TempDir Path data) throws Exception {
    String address = HOST + ":" + FreePorts.free();
    Node node = startBroker(data, address, protocol);
    try (node) {
      for (String clientKey : List.of("p521", "ed25519", "p256")) {
        assertEquals(1, countBrokers(address, clientKey), clientKey);
      }
      ExecutionException rejected =
          assertThrows(ExecutionException.class, () -> countBrokers(address, "stranger"));
      assertInstanceOf(SslAuthenticationException.class, rejected.getCause());
    }
  }

  private static Node startBroker(Path data, String address, String protocol) throws Exception {
    int zooKeeperPort = FreePorts.free();
    Map<String, String> broker = kafkaStores("rsa");
    broker.put("zookeeper.connect", HOST + ":" + zooKeeperPort);
    broker.put("log.dirs", data.resolve("kafka").toString());
    broker.put("listeners", "SSL://" + address);
    broker.put("security.inter.broker.protocol", "SSL");
    broker.put("ssl.client.auth", "required");
    broker.put("ssl.enabled.protocols", protocol);
    ZooCfg zooKeeper = ZooCfg.of(zooCfg(data, "clientPort", zooKeeperPort), Map.of());
    return Node.start(zooKeeper, BrokerConfig.of(broker));
  }

  private static int countBrokers(String address, String clientKey) throws Exception {
    Map<String, Object> config = new HashMap<>(kafkaStores(clientKey));
    config.put("bootstrap.servers", address);
    config.put("security.protocol", "SSL");
    try (Admin admin = Admin.create(config)) {
      return admin.describeCluster().nodes().get().size();
    }
  }

  /** ZooKeeper's client fails its queued calls even if the server only closes the connection. */
  @ParameterizedTest
  @ValueSource(strings = {"TLSv1.2", "TLSv1.3"})
  void firstCallOfZooKeeperClientWithUnsupportedKeySucceedsByDefault(
      String protocol, @TempDir Path data) throws Exception {
    int port = FreePorts.free();
    ZKClientConfig config = new ZKClientConfig();
    zooKeeperStores("p521").forEach(config::setProperty);
    config.setProperty("zookeeper.ssl.keyStore.type", "JKS");
    config.setProperty("zookeeper.ssl.trustStore.type", "JKS");
    config.setProperty("zookeeper.client.secure", "true");
    config.setProperty("zookeeper.clientCnxnSocket", "org.apache.zookeeper.ClientCnxnSocketNetty");
    config.setProperty("zookeeper.ssl.protocol", protocol);
    config.setProperty("zookeeper.ssl.enabledProtocols", protocol);
    Node node =
        Node.start(ZooCfg.of(zooCfg(data, "secureClientPort", port), zooKeeperStores("rsa")), null);
    try (node) {
      ZooKeeper client = new ZooKeeper(HOST + ":" + port, 30_000, event -> {}, config);
      try {
        assertEquals(List.of("zookeeper"), client.getChildren("/", false));
      } finally {
        client.close();
      }
    }
  }

  private static Map<String, String> zooCfg(Path data, String portKey, int port) {
    return Map.of(
        "dataDir",
        data.resolve("zookeeper").toString(),
        portKey,
        Integer.toString(port),
        portKey + "Address",
        HOST);
  }

  @ParameterizedTest
  @ValueSource(strings = {"TLSv1.2", "TLSv1.3"})
  void outgoingConnectionAuthenticatesBothSides(String protocol) throws Exception {
    String config = "client.auth=required enabled.protocols=" + protocol;
    try (TlsEchoServer server = new TlsEchoServer(jdk("rsa", config));
        TlsEchoServer stranger = new TlsEchoServer(jdk("stranger", config))) {
      Handshake accepted = server.connectFrom(preferBoringSsl("p256", config), HOST);
      assertEquals("CN=rsa", accepted.peer());
      assertEquals("CN=p256", server.nextHandshake().peer());
      Handshake wrongHost = server.connectFrom(preferBoringSsl("p256", config), "a.invalid");
      assertEquals(FAILED, wrongHost.peer());
      TlsContext anyHost = preferBoringSsl("p256", config + " endpoint.identification.algorithm=");
      assertEquals("CN=rsa", server.connectFrom(anyHost, "a.invalid").peer());
      Handshake untrusted = stranger.connectFrom(anyHost, HOST);
      assertEquals(FAILED, untrusted.peer());
    }
  }

  /** The JDK ignores the key usage of a certificate that is itself in the trust store. */
  @ParameterizedTest
  @ValueSource(strings = {"ed25519", "p521", "no-signing"})
  void firstOutgoingHandshakeSucceedsWithServerThatBoringSslRejects(String key) throws Exception {
    TlsContext client =
        preferBoringSsl(
            "p256", "truststore.location=$DIR/" + key + " endpoint.identification.algorithm=");
    try (TlsEchoServer server = new TlsEchoServer(jdk(key, "keymanager.algorithm=PKIX"))) {
      assertEquals("CN=" + key, server.connectFrom(client, HOST).peer());
    }
  }

  @Test
  void brokersWhoseCertificatesHaveEd25519SignaturesConnectAtOnce() throws Exception {
    String config = "truststore.location=$DIR/ed25519 endpoint.identification.algorithm=";
    try (TlsEchoServer server = new TlsEchoServer(preferBoringSsl("ed-signed", config))) {
      assertEquals(
          "CN=ed-signed", server.connectFrom(preferBoringSsl("ed-signed", config), HOST).peer());
    }
  }

  @ParameterizedTest
  @ValueSource(strings = {"true", "false"})
  void zooKeeperVerifiesClientHostName(String fipsMode) throws Exception {
    Map<String, String> config = zooKeeperStores("rsa");
    config.put("zookeeper.fips-mode", fipsMode);
    config.put("zookeeper.ssl.sslProvider", "OPENSSL");
    config.put("zookeeper.ssl.clientHostnameVerification", "true");
    try (TlsEchoServer server = new TlsEchoServer(preferBoringSsl(ZooTls.ofClient(config)))) {
      assertEquals("CN=p256", connect(server, jdk("p256", "")).peer());
      // The certificate of "ca" is trusted, but names no host.
      Handshake rejected = connect(server, jdk("ca", ""));
      assertEquals(FAILED, rejected.peer());
    }
  }

  @Test
  void reloadServesNewKeyAndKeepsOpenConnections() throws Exception {
    Path store = Files.copy(directory.resolve("rsa"), directory.resolve("reloaded"));
    try (TlsEchoServer server = new TlsEchoServer(preferBoringSsl("reloaded", ""));
        SSLSocket open = (SSLSocket) jdk("p256", "").socket(HOST, server.port())) {
      assertEquals("CN=rsa", open.getSession().getPeerPrincipal().getName());
      assertTrue(server.nextHandshake().usedBoringSsl());
      Files.copy(directory.resolve("p256"), store, StandardCopyOption.REPLACE_EXISTING);
      Await.strictly(
          "the reload",
          Duration.ofSeconds(30),
          () -> server.connectFrom(jdk("p256", ""), HOST).peer().equals("CN=p256"));
      assertEquals(ANONYMOUS, server.nextHandshake().peer());
      open.getOutputStream().write(7);
      assertEquals(7, open.getInputStream().read());
    }
  }

  @Test
  void releasesNativeEnginesOfClosedAndFailedConnections() throws Exception {
    List<Handshake> handshakes = new ArrayList<>();
    try (TlsEchoServer server = new TlsEchoServer(preferBoringSsl("rsa", ""))) {
      server.connectFrom(jdk("p256", ""), HOST);
      handshakes.add(server.nextHandshake());
      handshakes.add(connect(server, jdk("p256", "")));
      assertEquals(FAILED, server.connectFrom(jdk("p256", ""), "a.invalid").peer());
      handshakes.add(server.nextHandshake());
      server.disconnectClients();
      for (Handshake handshake : handshakes) {
        var engine = assertInstanceOf(ReferenceCountedOpenSslEngine.class, handshake.engine());
        Await.strictly("the release of " + handshake, () -> engine.refCnt() == 0);
      }
    }
  }

  @Test
  void reportsDisconnectAndTimeoutBeforeClientHello() throws Exception {
    TlsContext tls = preferBoringSsl("rsa", "");
    try (TlsEchoServer server = new TlsEchoServer(tls)) {
      try (Socket socket = new Socket(InetAddress.getLoopbackAddress(), server.port())) {
        socket.getOutputStream().write(new byte[] {22, 3, 1, 1, 0, 1});
      }
      assertEquals(new Handshake(null, FAILED), server.nextHandshake());
    }
    EmbeddedChannel silent = new EmbeddedChannel(new ClientHelloHandler(tls));
    silent.advanceTimeBy(ClientHelloHandler.TIMEOUT_MS, TimeUnit.MILLISECONDS);
    silent.runPendingTasks();
    assertFalse(silent.isOpen());
  }

  @Test
  void truncatedOrCorruptClientHelloNeverThrows() throws Exception {
    ByteBuf record =
        Unpooled.wrappedBuffer(
            BoringSslParameters.firstRecordOf(
                SslContextFactory.create(settings("rsa", "")).newClientEngine(HOST, 1)));
    assertFalse(ClientHello.isIncomplete(record));
    for (int i = 1; i < record.readableBytes(); i++) {
      assertTrue(ClientHello.isIncomplete(record.slice(0, i)));
      assertNull(ClientHello.parse(record.slice(0, i)));
      ByteBuf corrupt = Unpooled.wrappedBuffer(new byte[record.readableBytes()]);
      ClientHello.parse(corrupt.setBytes(0, record, 0, record.readableBytes()).setByte(i, 0xff));
      assertEquals(0, corrupt.readerIndex());
    }
  }
}
