package io.castellan.server.config;

import static java.util.Objects.requireNonNull;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Properties;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.function.Executable;

/**
 * Checks that every security-related config property is either enforced or rejected, and that
 * harmless properties do not prevent startup.
 */
class SecurityConfigKeysTest {
  private static final String AUTHORIZER =
      "authorizer.class.name=kafka.security.authorizer.AclAuthorizer";
  private static final String OAUTH = "sasl.enabled.mechanisms=OAUTHBEARER";
  private static final String APACHE = "org.apache.kafka.common.security.";
  private static final String JWKS_URL = "sasl.oauthbearer.jwks.endpoint.url";
  private static final String OAUTH_HANDLER =
      "listener.name.sasl_ssl.oauthbearer.sasl.server.callback.handler.class="
          + APACHE
          + "oauthbearer.";

  private static Map<String, String> entries(String defaults, String... lines) {
    Map<String, String> entries = new HashMap<>();
    for (String line : (defaults + " " + String.join(" ", lines)).trim().split(" ", -1)) {
      entries.put(line.substring(0, line.indexOf('=')), line.substring(line.indexOf('=') + 1));
    }
    return entries;
  }

  private static BrokerConfig broker(String... lines) {
    return BrokerConfig.of(
        entries(
            "zookeeper.connect=zk/kafka listeners=PLAINTEXT://:1,SASL_SSL://:2"
                + " ssl.keystore.location=keys",
            lines));
  }

  private static ZooCfg zoo(String... lines) {
    return ZooCfg.of(entries("dataDir=data clientPort=1", lines), Map.of());
  }

  private static void assertRejected(String text, Executable start) {
    String message = String.valueOf(assertThrows(ConfigException.class, start).getMessage());
    assertTrue(message.contains(text), message);
  }

  @Test
  void eachAuthorizerZooKeeperPropertyDefaultsToTheBrokerZooKeeperProperty() {
    BrokerConfig config =
        broker(
            AUTHORIZER,
            "zookeeper.session.timeout.ms=7000",
            "zookeeper.ssl.truststore.location=shared",
            "zookeeper.ssl.keystore.location=broker",
            "authorizer.zookeeper.url=acls:2182/a",
            "authorizer.zookeeper.session.timeout.ms=9000",
            "authorizer.zookeeper.max.in.flight.requests=3",
            "authorizer.zookeeper.ssl.client.enable=true",
            "authorizer.zookeeper.ssl.keystore.location=own");
    ZooKeeperConnect authorizerZk =
        requireNonNull(AuthorizerZkConfig.of(config.settings(), config.zooKeeper()));
    assertEquals(List.of(new HostPort("acls", 2182)), authorizerZk.servers());
    assertEquals("/a", authorizerZk.chroot());
    assertEquals(
        List.of(9000, 7000, 3),
        List.of(
            authorizerZk.sessionTimeoutMs(),
            authorizerZk.connectionTimeoutMs(),
            authorizerZk.maxInFlight()));
    assertEquals("own", requireNonNull(authorizerZk.tls()).keys().location());
    assertEquals("shared", requireNonNull(authorizerZk.tls()).trust().location());
    assertNull(config.zooKeeper().tls());
    assertEquals(List.of(), config.report().unknown());

    assertNull(AuthorizerZkConfig.of(broker(AUTHORIZER).settings(), config.zooKeeper()));
    assertRejected(
        "authorizer.zookeeper.url", () -> broker(AUTHORIZER, "authorizer.zookeeper.url="));
    assertRejected(
        "authorizer.zookeeper.ssl.client.enable",
        () -> broker(AUTHORIZER, "authorizer.zookeeper.ssl.client.enable=ture"));
  }

  @Test
  void brokerZooKeeperTlsFallsBackToSystemProperties() {
    Properties system = new Properties();
    system.putAll(
        entries(
            "zookeeper.client.secure=true",
            "zookeeper.ssl.trustStore.location=property",
            "zookeeper.ssl.keyStore.location=property",
            "zookeeper.ssl.enabledProtocols=TLSv1.3",
            "zookeeper.ssl.crl=true"));
    Settings file = broker("zookeeper.ssl.keystore.location=file").settings();
    TlsSettings tls = requireNonNull(ZkClientTlsConfigReader.of(file, system));
    assertEquals("file", tls.keys().location());
    assertEquals("property", tls.trust().location());
    assertEquals(List.of("TLSv1.3"), tls.protocols());
    assertEquals(new TlsSettings.Revocation(true, false), tls.revocation());
    assertTrue(tls.names().ofServers());
    assertFalse(tls.names().lookedUp());

    system.put("zookeeper.ssl.allowReverseDnsLookup", "true");
    assertTrue(requireNonNull(ZkClientTlsConfigReader.of(file, system)).names().lookedUp());
    assertNull(
        ZkClientTlsConfigReader.of(broker("zookeeper.ssl.client.enable=false").settings(), system));
  }

  @Test
  void rejectsJwtValidationPropertiesWithoutJwksUrl() {
    for (String prefix :
        List.of("", "listener.name.sasl_ssl.", "listener.name.sasl_ssl.oauthbearer.")) {
      for (String key :
          List.of(
              "sasl.oauthbearer.expected.audience",
              "sasl.oauthbearer.expected.issuer",
              "sasl.oauthbearer.jwt.validator.class",
              "sasl.server.callback.handler.class")) {
        assertRejected(key + " is set", () -> broker(OAUTH, prefix + key + "=x"));
        broker("sasl.enabled.mechanisms=PLAIN", prefix + key + "=x");
      }
    }
  }

  @Test
  void settingJwksUrlEnablesTokenSignatureValidation() {
    for (String prefix :
        List.of("", "listener.name.sasl_ssl.", "listener.name.sasl_ssl.oauthbearer.")) {
      String url = prefix + JWKS_URL + "=file:/jwks.json";
      assertTrue(requiresSignedTokens(broker(OAUTH, url)));
      assertEquals(new KeyReport(Map.of(), List.of()), broker(OAUTH, url).report());
      for (String subpackage : List.of("", "secured.")) {
        String handler = OAUTH_HANDLER + subpackage + "OAuthBearerValidatorCallbackHandler";
        assertTrue(requiresSignedTokens(broker(OAUTH, url, handler)));
        assertRejected("Set " + JWKS_URL, () -> broker(OAUTH, handler));
      }
      assertRejected("not a valid URL", () -> broker(OAUTH, prefix + JWKS_URL + "=x"));
      broker("sasl.enabled.mechanisms=PLAIN", prefix + JWKS_URL + "=x");
    }
  }

  @Test
  void rejectsUnsecuredOAuthValidatorOnListenerWithJwksUrl() {
    String url = JWKS_URL + "=file:/jwks.json";
    String unsecured =
        OAUTH_HANDLER + "internals.unsecured.OAuthBearerUnsecuredValidatorCallbackHandler";
    assertFalse(requiresSignedTokens(broker(OAUTH, url, unsecured)));
    assertRejected(
        "unsigned tokens", () -> broker(OAUTH, "listener.name.sasl_ssl." + url, unsecured));
  }

  @Test
  void rejectsJwksUrlThatIsNotInAllowedUrls() {
    String property = "org.apache.kafka.sasl.oauthbearer.allowed.urls";
    System.setProperty(property, "file:/a, file:/b");
    try {
      broker(OAUTH, JWKS_URL + "=file:/b");
      assertRejected(property, () -> broker(OAUTH, JWKS_URL + "=file:/c"));
    } finally {
      System.clearProperty(property);
    }
  }

  private static boolean requiresSignedTokens(BrokerConfig config) {
    return requireNonNull(config.listeners().security("SASL_SSL").sasl()).jwtValidation() != null;
  }

  @Test
  void rejectsCustomPluginsButAcceptsDefaultClasses() {
    String handler = "listener.name.sasl_ssl.plain.sasl.server.callback.handler.class=";
    assertRejected("handler.class", () -> broker("sasl.enabled.mechanisms=PLAIN", handler + "a.B"));
    assertRejected("security.providers", () -> broker("security.providers=a.B"));
    broker("listeners=PLAINTEXT://:1", "security.providers=a.B");
    broker(
        "sasl.enabled.mechanisms=PLAIN,OAUTHBEARER",
        handler + APACHE + "plain.internals.PlainServerCallbackHandler",
        "ssl.engine.factory.class=" + APACHE + "ssl.DefaultSslEngineFactory",
        "sasl.oauthbearer.jwt.validator.class=" + APACHE + "oauthbearer.DefaultJwtValidator",
        "sasl.oauthbearer.expected.audience=");
  }

  @Test
  void tlsReverseDnsLookupDefaultsToOnForQuorumAndOffForClients() {
    ZooTls defaults = zoo().tls();
    assertFalse(defaults.clients().names().lookedUp());
    assertTrue(defaults.quorum().tls().names().lookedUp());
    ZooTls set =
        zoo("ssl.allowReverseDnsLookup=true", "ssl.quorum.allowReverseDnsLookup=false").tls();
    assertTrue(set.clients().names().lookedUp());
    assertFalse(set.quorum().tls().names().lookedUp());
  }

  @Test
  void rejectsMetricsHttpsPortWithoutHttpPort() {
    String provider =
        "metricsProvider.className=org.apache.zookeeper.metrics.prometheus.PrometheusMetricsProvider";
    assertRejected("metricsProvider.httpsPort", () -> zoo(provider, "metricsProvider.httpsPort=7"));
    zoo(provider, "metricsProvider.httpsPort=7", "metricsProvider.httpPort=8");
  }
}
