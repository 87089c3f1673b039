package io.castellan.server.auth.oauth;

import static io.castellan.server.auth.oauth.TestIdentityProvider.keySet;
import static io.castellan.server.auth.oauth.TestIdentityProvider.newKey;
import static io.castellan.server.auth.oauth.TestIdentityProvider.sign;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.sun.net.httpserver.HttpsConfigurator;
import com.sun.net.httpserver.HttpsServer;
import io.castellan.server.auth.JaasSection;
import io.castellan.server.auth.SaslAuthenticationException;
import io.castellan.server.auth.SaslServerExchange;
import io.castellan.server.auth.SaslServerMechanism;
import io.castellan.server.config.BrokerConfig;
import io.castellan.server.config.ConfigException;
import io.castellan.server.config.JwtValidationSettings;
import io.castellan.server.http.BlockingHttpClient.Timeouts;
import io.castellan.server.tls.TestKeyStoreGenerator;
import io.castellan.testing.Await;
import java.io.IOException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.net.URI;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.Key;
import java.security.KeyStore;
import java.time.Instant;
import java.time.InstantSource;
import java.util.ArrayList;
import java.util.Base64;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.atomic.AtomicLong;
import javax.net.ssl.KeyManagerFactory;
import javax.net.ssl.SSLContext;
import org.jose4j.jwk.PublicJsonWebKey;
import org.jose4j.jwk.RsaJwkGenerator;
import org.jose4j.jwt.JwtClaims;
import org.jose4j.keys.HmacKey;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class SignedOAuthBearerMechanismTest {
  private static final long NOW_SECONDS = 1_000_000;

  @TempDir Path dir;
  private final AtomicLong nowMs = new AtomicLong(NOW_SECONDS * 1000);
  private final InstantSource clock = () -> Instant.ofEpochMilli(nowMs.get());
  private final List<SaslServerMechanism> mechanisms = new ArrayList<>();
  private final TestIdentityProvider provider = new TestIdentityProvider();

  SignedOAuthBearerMechanismTest() throws Exception {
    provider.clock = clock;
  }

  @AfterEach
  void close() {
    mechanisms.forEach(SaslServerMechanism::close);
    provider.close();
  }

  /**
   * Creates an OAUTHBEARER server mechanism for a test. {@code overrides} alternates config keys,
   * without their {@code sasl.oauthbearer.} prefix, and values.
   */
  private SaslServerMechanism mechanism(String jaasOptions, String... overrides)
      throws IOException {
    Map<String, String> config = new HashMap<>();
    config.put("zookeeper.connect", "zk");
    config.put("listeners", "PLAINTEXT://:1,SASL_PLAINTEXT://:2");
    config.put("sasl.enabled.mechanisms", "OAUTHBEARER");
    config.put("sasl.oauthbearer.jwks.endpoint.url", provider.url("/jwks"));
    config.put("sasl.oauthbearer.jwks.endpoint.retry.backoff.max.ms", "0");
    config.put("sasl.oauthbearer.expected.issuer", TestIdentityProvider.ISSUER);
    config.put("sasl.oauthbearer.expected.audience", "billing, kafka");
    for (int i = 0; i < overrides.length; i += 2) {
      config.put(
          "listener.name.sasl_plaintext.oauthbearer.sasl.oauthbearer." + overrides[i],
          overrides[i + 1]);
    }
    JwtValidationSettings settings =
        Objects.requireNonNull(
                BrokerConfig.of(config).listeners().security("SASL_PLAINTEXT").sasl())
            .jwtValidation();
    SaslServerMechanism mechanism =
        new SignedOAuthBearerMechanism(
            Objects.requireNonNull(settings),
            JaasSection.parse("KafkaServer", "Module required " + jaasOptions + ";"),
            clock);
    mechanisms.add(mechanism);
    return mechanism;
  }

  private static SaslServerExchange present(SaslServerMechanism mechanism, String token)
      throws Exception {
    byte[] message = OAuthBearerClientMessage.encode(token, Map.of("traceId", "1"));
    CompletionStage<?> prepared = mechanism.prepare(message);
    if (prepared != null) {
      prepared.toCompletableFuture().get();
    }
    SaslServerExchange exchange = mechanism.newExchange();
    exchange.evaluateResponse(message);
    return exchange;
  }

  private static void assertRejected(String reason, SaslServerMechanism mechanism, String token)
      throws Exception {
    SaslServerExchange exchange = present(mechanism, token);
    assertFalse(exchange.isComplete(), reason);
    SaslAuthenticationException failure =
        assertThrows(
            SaslAuthenticationException.class, () -> exchange.evaluateResponse(new byte[] {1}));
    assertEquals("{\"status\":\"invalid_token\"}", failure.clientMessage());
    assertTrue(failure.toString().contains(reason), failure::toString);
    assertFalse(failure.toString().contains("eyJ"), "the message quotes the token");
  }

  private String tokenWith(String claim, @Nullable Object value) {
    JwtClaims claims = provider.claims("ann");
    claims.setClaim("iat", NOW_SECONDS - 100);
    claims.unsetClaim(claim);
    if (value != null) {
      claims.setClaim(claim, value);
    }
    return provider.sign(claims);
  }

  private String validToken() {
    return provider.sign(provider.claims("ann"));
  }

  @Test
  void readsPrincipalAndSessionLifetimeFromToken() throws Exception {
    SaslServerExchange exchange = present(mechanism(""), validToken());
    assertEquals("ann", exchange.authorizationId());
    assertEquals(3_600_000, exchange.lifetimeMs());
    assertEquals(
        "ann@example.com",
        present(mechanism("", "sub.claim.name", "email"), tokenWith("email", "ann@example.com"))
            .authorizationId());
  }

  /** RFC 7517, 5: keys that are not understood are ignored. */
  @Test
  void usesTheGoodKeysOfASetThatAlsoHasUnknownOnes() throws Exception {
    PublicJsonWebKey encryption = TestIdentityProvider.newKey("enc");
    encryption.setUse("enc");
    PublicJsonWebKey unknownUse = TestIdentityProvider.newKey("future");
    unknownUse.setUse("future");
    String others =
        """
        {"kty":"AKP","kid":"first","alg":"ML-DSA-44","pub":"AAAA"},
        {"kty":"EC","kid":"curve","crv":"P-999","x":"AAAA","y":"AAAA"},
        {"kty":"RSA","kid":"incomplete"}, {"kid":"untyped"},
        {"kty":"oct","kid":"secret","k":"AAAA"}, %s, %s,
        """
            .formatted(encryption.toJson(), unknownUse.toJson());
    provider.jwks = provider.jwks.replace("[", "[" + others);
    SaslServerMechanism mechanism = mechanism("");

    assertEquals("ann", present(mechanism, validToken()).authorizationId());
    for (PublicJsonWebKey key : List.of(encryption, unknownUse)) {
      assertRejected(
          "not signed with a key from",
          mechanism,
          TestIdentityProvider.sign(
              provider.claims("ann"), "ES256", key.getKeyId(), key.getPrivateKey()));
    }
  }

  @Test
  void rejectsTokensWithInvalidClaims() throws Exception {
    SaslServerMechanism mechanism = mechanism("");
    assertTrue(present(mechanism, tokenWith("exp", NOW_SECONDS - 29)).isComplete(), "clock skew");
    assertTrue(present(mechanism, tokenWith("aud", List.of("other", "kafka"))).isComplete());
    assertRejected("has expired", mechanism, tokenWith("exp", NOW_SECONDS - 31));
    assertRejected("not valid yet", mechanism, tokenWith("nbf", NOW_SECONDS + 31));
    assertRejected("malformed", mechanism, tokenWith("exp", "never"));
    assertRejected("malformed", mechanism, tokenWith("exp", Long.MAX_VALUE));
    assertRejected("claim sub", mechanism, tokenWith("sub", " "));
    assertRejected("repeated scope", mechanism, tokenWith("scope", List.of("a", "a")));
    assertRejected("characters", mechanism, tokenWith("padding", "x".repeat(100_000)));
    for (String claim : List.of("exp", "iat", "sub")) {
      assertRejected("lacks the claim " + claim, mechanism, tokenWith(claim, null));
    }
    for (String value : new String[] {"other", null}) {
      assertRejected("expected.audience", mechanism, tokenWith("aud", value));
      assertRejected("expected.issuer", mechanism, tokenWith("iss", value));
    }
  }

  @Test
  void rejectsTokenWithAudienceIfNoAudienceIsExpected() throws Exception {
    SaslServerMechanism strict = mechanism("", "expected.audience", "");
    assertRejected("expected.audience", strict, validToken());
    assertTrue(present(strict, tokenWith("aud", null)).isComplete());
    SaslServerMechanism lenient =
        mechanism("", "expected.audience", "", "allow.unverified.audience", "true");
    assertTrue(present(lenient, validToken()).isComplete());
  }

  @Test
  void acceptsOnlySignaturesByPublishedKeys() throws Exception {
    PublicJsonWebKey rsa = RsaJwkGenerator.generateJwk(2048);
    rsa.setKeyId("rsa");
    PublicJsonWebKey ec = newKey("ec");
    provider.jwks = keySet(rsa, newKey("unused"), ec);
    SaslServerMechanism mechanism = mechanism("");
    JwtClaims claims = provider.claims("ann");

    assertTrue(present(mechanism, sign(claims, "RS256", "rsa", rsa.getPrivateKey())).isComplete());
    assertTrue(present(mechanism, sign(claims, "PS512", "rsa", rsa.getPrivateKey())).isComplete());
    assertTrue(present(mechanism, sign(claims, "ES256", null, ec.getPrivateKey())).isComplete());
    assertRejected(
        "signature is invalid",
        mechanism,
        sign(claims, "ES256", "ec", newKey("ec").getPrivateKey()));
    assertRejected(
        "not signed with a key", mechanism, sign(claims, "ES256", "new", ec.getPrivateKey()));
    assertRejected("not signed with one of", mechanism, sign(claims, "none", "rsa", null));
    assertRejected(
        "not signed with one of",
        mechanism,
        sign(claims, "HS256", "rsa", new HmacKey(rsa.getPublicKey().getEncoded())));
    assertRejected("three parts", mechanism, "opaque");
    assertRejected("JSON", mechanism, "a.b.c");
  }

  @Test
  void tokenWithUnknownKeyIdTriggersJwksRefresh() throws Exception {
    SaslServerMechanism mechanism = mechanism("");
    String oldToken = validToken();
    provider.rotateKey("second");
    assertTrue(present(mechanism, validToken()).isComplete());
    assertRejected("not signed with a key", mechanism, oldToken);
  }

  @Test
  void refreshesForUnknownKeyIdsAreRateLimited() throws Exception {
    SaslServerMechanism mechanism = mechanism("");
    Key key = newKey("unpublished").getPrivateKey();
    for (int i = 0; i < 20; i++) {
      present(mechanism, sign(provider.claims("ann"), "ES256", "id-" + i, key));
    }
    assertEquals(1 + RefreshingJwks.ON_DEMAND_BURST, provider.jwksRequests.get());

    provider.rotateKey("second");
    assertFalse(present(mechanism, validToken()).isComplete());
    nowMs.addAndGet(RefreshingJwks.ON_DEMAND_INTERVAL_MS);
    assertTrue(present(mechanism, validToken()).isComplete());
  }

  @Test
  void periodicJwksRefreshReplacesKeysOnlyIfItSucceeds() throws Exception {
    SaslServerMechanism mechanism = mechanism("", "jwks.endpoint.refresh.ms", "10");
    String token = validToken();
    String oversized = keySet() + " ".repeat(IdentityProviderEndpoint.MAX_RESPONSE_BYTES);
    for (String body : List.of("<html>", "{}", oversized)) {
      provider.jwks = body;
      int requests = provider.jwksRequests.get();
      Await.strictly(() -> provider.jwksRequests.get() > requests + 2);
      assertTrue(present(mechanism, token).isComplete());
    }
    provider.rotateKey("second");
    Await.strictly(() -> !present(mechanism, token).isComplete());
  }

  @Test
  void reloadsKeysFromFile() throws Exception {
    Path file = dir.resolve("jwks.json");
    String url = file.toUri().toString();
    assertThrows(ConfigException.class, () -> mechanism("", "jwks.endpoint.url", url));
    Files.writeString(file, provider.jwks);
    SaslServerMechanism mechanism = mechanism("", "jwks.endpoint.url", url);
    String token = validToken();
    assertTrue(present(mechanism, token).isComplete());
    Files.writeString(file, keySet(newKey("second")));
    Await.strictly(() -> !present(mechanism, token).isComplete());
  }

  @Test
  void startupFailsIfJwksIsUnavailableAndErrorOmitsUrlQuery() {
    provider.status = 503;
    IOException failure =
        assertThrows(
            IOException.class,
            () -> mechanism("", "jwks.endpoint.url", provider.url("/jwks?key=secret")));
    assertEquals(
        "Cannot load the OAUTHBEARER signing keys from "
            + provider.url("/jwks")
            + " (HTTP status 503). Check sasl.oauthbearer.jwks.endpoint.url",
        failure.getMessage());
  }

  @Test
  void keySetRequestAcceptsItsMediaTypeFollowsRedirectsAndDropsAByteOrderMark() throws Exception {
    String keys = provider.jwks;
    provider.jwks = "\uFEFF" + keys;
    JaasSection jaas = JaasSection.parse("KafkaServer", "Module required;");
    assertEquals(
        keys,
        new IdentityProviderEndpoint(
                URI.create(provider.url("/moved")), jaas, Timeouts.total(60_000))
            .get());
  }

  @Test
  void requestToUnresponsiveEndpointTimesOut() throws Exception {
    try (ServerSocket silent = new ServerSocket(0, 1, InetAddress.getLoopbackAddress())) {
      IdentityProviderEndpoint endpoint =
          new IdentityProviderEndpoint(
              URI.create("http://127.0.0.1:" + silent.getLocalPort()),
              JaasSection.parse("KafkaServer", "Module required;"),
              Timeouts.total(50));
      assertThrows(IOException.class, endpoint::get);
    }
  }

  @Test
  void httpsEndpointIsVerifiedWithTrustStoreFromJaasOptions() throws Exception {
    Path store = TestKeyStoreGenerator.make(dir.resolve("idp.p12"), "CN=idp", "ip:127.0.0.1");
    char[] password = TestKeyStoreGenerator.PASSWORD.toCharArray();
    KeyManagerFactory keys = KeyManagerFactory.getInstance("PKIX");
    keys.init(KeyStore.getInstance(store.toFile(), password), password);
    SSLContext tls = SSLContext.getInstance("TLS");
    tls.init(keys.getKeyManagers(), null, null);
    HttpsServer server = HttpsServer.create();
    server.setHttpsConfigurator(new HttpsConfigurator(tls));
    try (TestIdentityProvider https = new TestIdentityProvider(server)) {
      https.jwks = provider.jwks;
      String url = https.url("/jwks");
      String trust =
          "ssl.truststore.location=\"%s\" ssl.truststore.password=\"%s\""
              .formatted(store, TestKeyStoreGenerator.PASSWORD);
      assertTrue(present(mechanism(trust, "jwks.endpoint.url", url), validToken()).isComplete());
      String untrusted =
          assertThrows(IOException.class, () -> mechanism("", "jwks.endpoint.url", url)).toString();
      assertTrue(untrusted.contains("check the ssl.* options"), untrusted);
      String otherHost = url.replace("127.0.0.1", "localhost");
      assertThrows(IOException.class, () -> mechanism(trust, "jwks.endpoint.url", otherHost));

      KeyStore generated = KeyStore.getInstance(store.toFile(), password);
      String pem =
          "-----BEGIN CERTIFICATE-----\n%s\n-----END CERTIFICATE-----\n"
              .formatted(
                  Base64.getMimeEncoder()
                      .encodeToString(
                          generated
                              .getCertificate(generated.aliases().nextElement())
                              .getEncoded()));
      String pemTrust =
          "oauth.ssl.truststore.type=pem oauth.ssl.truststore.location=\"%s\""
              .formatted(Files.writeString(dir.resolve("ca.crt"), pem));
      startStrimzi(url, trust.replace("ssl.", "oauth.ssl."));
      startStrimzi(url, pemTrust);
      startStrimzi(otherHost, pemTrust + " oauth.ssl.endpoint.identification.algorithm=\"\"");
      assertThrows(IOException.class, () -> startStrimzi(otherHost, pemTrust));
      assertThrows(IOException.class, () -> startStrimzi(url, ""));
    }
  }

  private void startStrimzi(String url, String options) throws IOException {
    String jaas = "M required oauth.check.issuer=false oauth.jwks.endpoint.uri=\"%s\" %s;";
    var mechanism =
        new StrimziMechanism(
            "OAUTHBEARER", JaasSection.parse("S", jaas.formatted(url, options)), false, clock);
    mechanisms.add(mechanism);
    mechanism.start();
  }
}
