package io.castellan.server.tls;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.castellan.server.config.BrokerConfig;
import io.castellan.server.config.CertificateChanges;
import io.castellan.server.config.ConfigException;
import io.castellan.server.config.TlsSettings;
import io.castellan.server.config.TlsStore;
import io.castellan.server.config.ZooTls;
import io.netty.channel.embedded.EmbeddedChannel;
import java.nio.file.Path;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Tests hostname verification and the other TLS keys, from the config through to the handshake. */
class HostVerificationTest {
  private static final String FIPS = "zookeeper.fips-mode";

  @TempDir private static Path directory;

  @BeforeAll
  static void makeCertificates() throws Exception {
    Keytool.make(directory.resolve("ip"), "CN=kafka.invalid,CN=users", "ip:127.0.0.1,ip:::2");
    Keytool.make(directory.resolve("dns"), "CN=kafka.invalid", "dns:localhost,dns:*.invalid2");
  }

  private static TlsSettings kafka(String store, String... pairs) {
    Map<String, String> keys = map(pairs);
    keys.put("zookeeper.connect", "localhost");
    keys.put("listeners", "SSL://:0");
    keys.put("security.inter.broker.protocol", "SSL");
    for (String kind : List.of("ssl.keystore.", "ssl.truststore.")) {
      keys.put(kind + "location", directory.resolve(store).toString());
      keys.put(kind + "password", Keytool.PASSWORD);
    }
    return Objects.requireNonNull(BrokerConfig.of(keys).listeners().security("SSL").tls());
  }

  private static TlsSettings zooKeeper(String store, String... pairs) {
    Map<String, String> keys = map(pairs);
    keys.put("zookeeper.ssl.trustStore.location", directory.resolve(store).toString());
    keys.put("zookeeper.ssl.trustStore.password", Keytool.PASSWORD);
    return ZooTls.ofClient(keys);
  }

  private static Map<String, String> map(String... pairs) {
    Map<String, String> map = new HashMap<>();
    for (int i = 0; i < pairs.length; i += 2) {
      map.put(pairs[i], pairs[i + 1]);
    }
    return map;
  }

  /** Connects to a server whose certificate is the one that the client trusts. */
  private static boolean accepts(TlsSettings client, String host) {
    TlsSettings server = kafka(client.trust().location());
    return Handshakes.agree(
        Tls.open(server).accepted(new EmbeddedChannel()).engine(),
        Tls.open(client).connecting(host, 1).engine());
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
  void zooKeeperRulesDependOnFipsMode() {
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
  void zooKeeperWildcardsMatchWithinOneLabel() {
    assertTrue(HostNames.matchesName("*.local", "ZK.local."));
    assertTrue(HostNames.matchesName("zk-*.a.b", "zk-1.a.b"));
    assertTrue(HostNames.matchesName("zk.*.b", "zk.a.b"));
    assertFalse(HostNames.matchesName("*.b", "zk.a.b"));
    assertFalse(HostNames.matchesName("*.a.b", "a.b"));
    assertFalse(HostNames.matchesName("ab*bc.d", "abc.d"));
  }

  @Test
  void jcaKeysAreAppliedOrRejected() {
    Map<String, String> valid =
        Map.of(
            "ssl.provider", "SunJSSE",
            "ssl.keymanager.algorithm", "SunX509",
            "ssl.trustmanager.algorithm", "SunX509",
            "ssl.secure.random.implementation", "SHA1PRNG");
    valid.forEach(
        (key, value) -> {
          assertTrue(accepts(kafka("dns", key, value), "localhost"), key);
          assertFalse(accepts(kafka("dns", key, value), "kafka.invalid"), key);
          TlsSettings unknown = kafka("dns", "listener.name.ssl." + key, "Spiffe");
          String message = "" + assertThrows(ConfigException.class, () -> Tls.open(unknown));
          assertTrue(message.contains(key + " is set to Spiffe"), message);
        });
    TlsSettings old = kafka("dns", "ssl.protocol", "TLSv1.2", "ssl.enabled.protocols", "");
    List<String> enabled =
        List.of(Tls.open(old).connecting("localhost", 1).engine().getEnabledProtocols());
    assertEquals(List.of("TLSv1.2"), enabled);
  }

  @Test
  void keystoreUpdateMustKeepSubjectAndSansUnlessAllowed() {
    TlsStore ip = kafka("ip").keys();
    TlsStore dns = kafka("dns").keys();
    KeystoreUpdate.check(ip, ip, new CertificateChanges(false, false));
    KeystoreUpdate.check(ip, dns, new CertificateChanges(true, true));
    String dn =
        ""
            + assertThrows(
                ConfigException.class,
                () -> KeystoreUpdate.check(ip, dns, new CertificateChanges(false, true)));
    assertTrue(dn.contains("ssl.allow.dn.changes"), dn);
    String san =
        ""
            + assertThrows(
                ConfigException.class,
                () -> KeystoreUpdate.check(ip, dns, new CertificateChanges(true, false)));
    assertTrue(san.contains("ssl.allow.san.changes"), san);
  }
}
