package io.castellan.server.tls;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.castellan.server.config.BrokerConfig;
import io.castellan.server.config.ConfigException;
import io.castellan.server.config.TlsSettings;
import io.castellan.server.config.TlsStore;
import io.castellan.server.config.ZooTls;
import io.castellan.server.config.dynamic.AllowedCertificateChanges;
import java.nio.file.Path;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * Tests hostname verification and the other TLS config properties, from parsing the config through
 * to the handshake.
 */
@Tag("slow")
class TlsHostnameVerificationTest {
  private static final String FIPS = "zookeeper.fips-mode";

  @TempDir private static Path directory;

  @BeforeAll
  static void makeCertificates() throws Exception {
    TestKeyStoreGenerator.make(
        directory.resolve("ip"), "CN=kafka.invalid,CN=users", "ip:127.0.0.1,ip:::2");
    TestKeyStoreGenerator.make(
        directory.resolve("dns"), "CN=kafka.invalid", "dns:localhost,dns:*.invalid2");
  }

  private static TlsSettings kafka(String store, String... pairs) {
    Map<String, String> keys = map(pairs);
    keys.put("zookeeper.connect", "localhost");
    keys.put("listeners", "SSL://:0");
    keys.put("security.inter.broker.protocol", "SSL");
    for (String kind : List.of("ssl.keystore.", "ssl.truststore.")) {
      keys.put(kind + "location", directory.resolve(store).toString());
      keys.put(kind + "password", TestKeyStoreGenerator.PASSWORD);
    }
    return Objects.requireNonNull(BrokerConfig.of(keys).listeners().security("SSL").tls());
  }

  private static TlsSettings zooKeeper(String store, String... pairs) {
    Map<String, String> keys = map(pairs);
    keys.put("zookeeper.ssl.trustStore.location", directory.resolve(store).toString());
    keys.put("zookeeper.ssl.trustStore.password", TestKeyStoreGenerator.PASSWORD);
    return ZooTls.ofClient(keys);
  }

  private static Map<String, String> map(String... pairs) {
    Map<String, String> map = new HashMap<>();
    for (int i = 0; i < pairs.length; i += 2) {
      map.put(pairs[i], pairs[i + 1]);
    }
    return map;
  }

  /**
   * Returns whether the client completes a TLS handshake when it connects by the given host name.
   * The server always presents a certificate that the client trusts.
   */
  private static boolean accepts(TlsSettings client, String host) {
    TlsSettings server = kafka(client.trust().location());
    return InMemoryTlsHandshake.succeeds(server, client, host);
  }

  @Test
  void kafkaUsesJdkHostnameVerification() {
    for (String host : List.of("kafka.invalid", "KAFKA.invalid", "127.0.0.1", "0:0:0:0:0:0:0:2")) {
      assertTrue(accepts(kafka("ip"), host), host);
    }
    for (String host : List.of("localhost", "users", "127.0.0.2")) {
      assertFalse(accepts(kafka("ip"), host), host);
    }
    assertTrue(accepts(kafka("dns"), "a.invalid2"));
    for (String host : List.of("kafka.invalid", "a.b.invalid2", "127.0.0.1")) {
      assertFalse(accepts(kafka("dns"), host), host);
    }
    assertTrue(accepts(kafka("dns", "ssl.endpoint.identification.algorithm", ""), "127.0.0.1"));
  }

  @Test
  void zooKeeperHostnameVerificationDependsOnFipsMode() {
    assertTrue(accepts(zooKeeper("ip"), "kafka.invalid"), "by common name");
    assertTrue(accepts(zooKeeper("ip", FIPS, "true"), "kafka.invalid"));
    assertFalse(accepts(zooKeeper("ip", FIPS, "false"), "kafka.invalid"));

    assertTrue(accepts(zooKeeper("ip"), "localhost"), "by the address that the name resolves to");
    assertFalse(accepts(zooKeeper("ip", FIPS, "true"), "localhost"));
    assertTrue(accepts(zooKeeper("ip", FIPS, "false"), "localhost"));

    assertTrue(accepts(zooKeeper("ip"), "::2"));
    assertFalse(accepts(zooKeeper("ip"), "127.0.0.2"));
  }

  @Test
  void zooKeeperClientsUseReverseDnsOnlyIfAllowed() {
    assertFalse(accepts(zooKeeper("dns"), "127.0.0.1"));
    assertTrue(
        accepts(zooKeeper("dns", "zookeeper.ssl.allowReverseDnsLookup", "true"), "127.0.0.1"));
  }

  @Test
  void wildcardInZooKeeperCertificateMatchesOnlyOneDnsLabel() {
    assertTrue(ZkHostnameVerifier.matchesName("*.local", "ZK.local."));
    assertTrue(ZkHostnameVerifier.matchesName("zk-*.a.b", "zk-1.a.b"));
    assertTrue(ZkHostnameVerifier.matchesName("zk.*.b", "zk.a.b"));
    assertFalse(ZkHostnameVerifier.matchesName("*.b", "zk.a.b"));
    assertFalse(ZkHostnameVerifier.matchesName("*.a.b", "a.b"));
    assertFalse(ZkHostnameVerifier.matchesName("ab*bc.d", "abc.d"));
  }

  @Test
  void rejectsUnknownTlsProviderOrAlgorithmAndAcceptsKnownOnes() {
    Map<String, String> valid =
        Map.of(
            "ssl.provider", "SunJSSE",
            "ssl.keymanager.algorithm", "SunX509",
            "ssl.trustmanager.algorithm", "SunX509",
            "ssl.secure.random.implementation", "SHA1PRNG");
    valid.forEach((key, value) -> {
      assertTrue(accepts(kafka("dns", key, value), "localhost"), key);
      assertFalse(accepts(kafka("dns", key, value), "kafka.invalid"), key);
      TlsSettings unknown = kafka("dns", "listener.name.ssl." + key, "Spiffe");
      String message = "" + assertThrows(ConfigException.class, () -> TlsContext.open(unknown));
      assertTrue(message.contains(key + " is set to Spiffe"), message);
    });
    TlsSettings old = kafka("dns", "ssl.protocol", "TLSv1.2", "ssl.enabled.protocols", "");
    List<String> enabled =
        List.of(
            TlsContext.open(old).newClientHandler("localhost", 1).engine().getEnabledProtocols());
    assertEquals(List.of("TLSv1.2"), enabled);
  }

  @Test
  void keystoreUpdateMustKeepSubjectAndSansUnlessAllowed() {
    TlsStore ip = kafka("ip").keys();
    TlsStore dns = kafka("dns").keys();
    KeystoreUpdateValidator.check(ip, ip, new AllowedCertificateChanges(false, false));
    KeystoreUpdateValidator.check(ip, dns, new AllowedCertificateChanges(true, true));
    String dn =
        ""
            + assertThrows(
                ConfigException.class,
                () ->
                    KeystoreUpdateValidator.check(
                        ip, dns, new AllowedCertificateChanges(false, true)));
    assertTrue(dn.contains("ssl.allow.dn.changes"), dn);
    String san =
        ""
            + assertThrows(
                ConfigException.class,
                () ->
                    KeystoreUpdateValidator.check(
                        ip, dns, new AllowedCertificateChanges(true, false)));
    assertTrue(san.contains("ssl.allow.san.changes"), san);
  }
}
