package io.castellan.server.auth.oauth;

import static io.castellan.server.auth.oauth.TestIdentityProvider.SECRET;
import static java.util.Objects.requireNonNull;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.castellan.server.auth.JaasSection;
import io.castellan.server.auth.PlainSaslMechanism;
import io.castellan.server.auth.SaslServerExchange;
import io.castellan.server.config.ConfigException;
import io.castellan.server.http.SilentAddress;
import java.io.IOException;
import java.lang.ref.WeakReference;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Instant;
import java.time.InstantSource;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import javax.security.sasl.SaslException;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Covers outages and bad options. {@code StrimziOAuthParityTest} compares the verdicts. */
class StrimziMechanismTest {
  @TempDir Path dir;
  private final AtomicLong nowMs = new AtomicLong(1_000_000_000);
  private final InstantSource clock = () -> Instant.ofEpochMilli(nowMs.get());
  private final TestIdentityProvider provider = new TestIdentityProvider();
  private final Map<String, String> environment = new HashMap<>();
  private final List<StrimziMechanism> mechanisms = new ArrayList<>();

  StrimziMechanismTest() throws Exception {
    provider.clock = clock;
  }

  @AfterEach
  void close() {
    mechanisms.forEach(StrimziMechanism::close);
    provider.close();
  }

  /** Takes options without {@code oauth.}, separated by spaces. An empty value removes one. */
  private StrimziOptions options(String changes) {
    Map<String, String> jaas = new HashMap<>();
    String defaults =
        "jwks.endpoint.uri=%s token.endpoint.uri=%s valid.issuer.uri=%s check.access.token.type=no "
            .formatted(provider.url("/jwks"), provider.url("/token"), TestIdentityProvider.ISSUER);
    for (String option : (defaults + changes).strip().split(" ", -1)) {
      String[] parts = option.split("=", 2);
      jaas.put("oauth." + parts[0], parts[1]);
    }
    jaas.values().removeIf(String::isEmpty);
    return new StrimziOptions(jaas, environment);
  }

  private StrimziMechanism plain(String changes) throws IOException {
    StrimziMechanism mechanism = new StrimziMechanism("PLAIN", options(changes), true, clock);
    mechanisms.add(mechanism);
    mechanism.start();
    return mechanism;
  }

  /** Returns the principal, or the logged reason for the refusal. */
  private static String logIn(StrimziMechanism mechanism, String user, String password)
      throws Exception {
    byte[] message = PlainSaslMechanism.token(user, password);
    try (SaslServerExchange exchange = mechanism.newExchange()) {
      requireNonNull(exchange.prepare(message)).toCompletableFuture().get(30, TimeUnit.SECONDS);
      exchange.evaluateResponse(message);
      return exchange.authorizationId();
    } catch (SaslException e) {
      return String.valueOf(e.getMessage());
    }
  }

  @Test
  void firstTokenAfterAKeyRotationIsAcceptedUnlessTheLastFetchIsTooRecent() throws Exception {
    StrimziMechanism mechanism = plain("jwks.refresh.min.pause.seconds=3");
    for (int rotation = 0; rotation < RefreshingJwks.ON_DEMAND_BURST; rotation++) {
      provider.rotateKey("key-" + rotation);
      assertEquals("ann", logIn(mechanism, "ann", SECRET));
    }
    provider.rotateKey("last");
    nowMs.addAndGet(2_000);
    assertTrue(logIn(mechanism, "ann", SECRET).contains("Unknown signing key"));
    nowMs.addAndGet(1_000);
    assertEquals("ann", logIn(mechanism, "ann", SECRET));
  }

  @Test
  void expiredKeysAdmitNobodyUntilTheProviderIsBack() throws Exception {
    StrimziMechanism mechanism = plain("jwks.refresh.min.pause.seconds=200");
    String password = "$accessToken:" + provider.token("ann");
    provider.status = 503;
    nowMs.addAndGet(359_000);
    assertEquals("ann", logIn(mechanism, "ann", password));
    nowMs.addAndGet(2_000);
    assertTrue(logIn(mechanism, "ann", password).contains("oauth.jwks.expiry.seconds"));
    provider.status = 200;
    assertEquals("ann", logIn(mechanism, "ann", password));
  }

  @Test
  void abandonedLoginsThatWaitForTheProviderHoldNoMemory() throws Exception {
    try (ServerSocket silent = new ServerSocket(0, 50, InetAddress.getLoopbackAddress())) {
      String url = "http://127.0.0.1:" + silent.getLocalPort();
      StrimziMechanism mechanism = plain("jwks.endpoint.uri= introspection.endpoint.uri=" + url);
      byte[] message = PlainSaslMechanism.token("ann", "$accessToken:opaque");
      List<Socket> requests = new ArrayList<>();
      while (requests.size() < StrimziMechanism.WORKERS) {
        mechanism.newExchange().prepare(message);
        requests.add(silent.accept());
      }
      WeakReference<?> queued = abandon(mechanism, message);
      System.gc();
      assertNull(queued.get());
      for (Socket request : requests) {
        request.close();
      }
    }
  }

  private static WeakReference<?> abandon(StrimziMechanism mechanism, byte[] message) {
    try (SaslServerExchange exchange = mechanism.newExchange()) {
      exchange.prepare(message);
      return new WeakReference<>(exchange);
    }
  }

  @Test
  void optionsOfSeveralLoginModulesAreNotMerged() {
    JaasSection both =
        JaasSection.parse(
            "KafkaServer",
            """
            OAuthBearerLoginModule required oauth.jwks.endpoint.uri="http://127.0.0.1:1"
              oauth.check.issuer=false oauth.check.audience=false;
            PlainLoginModule required oauth.check.audience=true oauth.client.id=kafka;\
            """);
    ConfigException error =
        assertThrows(ConfigException.class, () -> new StrimziMechanism("PLAIN", both, true, clock));
    assertTrue(String.valueOf(error.getMessage()).contains("several login modules"));
  }

  @Test
  void startNeedsTheKeysUnlessFailFastIsOff() throws Exception {
    provider.status = 503;
    IOException failure = assertThrows(IOException.class, () -> plain(""));
    assertTrue(String.valueOf(failure.getMessage()).contains("oauth.jwks.endpoint.uri"));
    StrimziMechanism patient = plain("fail.fast=false");
    provider.status = 200;
    assertEquals("ann", logIn(patient, "ann", SECRET));
  }

  @Test
  void onlyServerErrorsAreRetriedAndNoReasonHasTheSecret() throws Exception {
    StrimziMechanism mechanism = plain("http.retries=2");
    String refusal = logIn(mechanism, "ann", "guess");
    assertTrue(refusal.contains("401, invalid_client") && !refusal.contains("guess"), refusal);
    assertEquals(1, provider.tokenRequests("ann"));
    provider.status = 500;
    assertTrue(logIn(mechanism, "bob", SECRET).contains("HTTP status 500"));
    assertEquals(3, provider.tokenRequests("bob"));
  }

  @Test
  void silentTokenEndpointDelaysOnlyItsOwnLoginsUntilTheListenerCloses() throws Exception {
    try (ServerSocket silent = new ServerSocket(0, 1, InetAddress.getLoopbackAddress())) {
      StrimziMechanism mechanism =
          plain("token.endpoint.uri=http://127.0.0.1:" + silent.getLocalPort());
      byte[] message = PlainSaslMechanism.token("bob", SECRET);
      SaslServerExchange waiting = mechanism.newExchange();
      CompletableFuture<?> prepared =
          requireNonNull(waiting.prepare(message)).toCompletableFuture();
      assertEquals("ann", logIn(mechanism, "ann", "$accessToken:" + provider.token("ann")));
      assertFalse(prepared.isDone());
      mechanism.close();
      prepared.get(30, TimeUnit.SECONDS);
      assertThrows(SaslException.class, () -> waiting.evaluateResponse(message));
    }
  }

  @Test
  void messageThatWasNotPreparedIsRefused() throws Exception {
    SaslServerExchange exchange = plain("").newExchange();
    byte[] message = PlainSaslMechanism.token("ann", SECRET);
    assertThrows(SaslException.class, () -> exchange.evaluateResponse(message));
  }

  @Test
  void environmentOverridesTheJaasOptions() throws Exception {
    environment.put("OAUTH_VALID_ISSUER_URI", "https://other.example");
    assertTrue(logIn(plain(""), "ann", SECRET).contains("Issuer not allowed"));
  }

  @Test
  void harmlessUnknownOptionsAreOnlyReported() throws Exception {
    assertEquals(List.of("oauth.groups.claim"), plain("groups.claim=$.roles").ignoredOptions());
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      textBlock =
          """
          valid.audience=kafka | oauth.valid.audience is not supported
          valid.issuer.uri= | oauth.valid.issuer.uri is not set
          check.audience=true | oauth.client.id is not set
          check.audience=maybe | oauth.check.audience must be true or false
          jwks.endpoint.uri= | exactly one of
          introspection.endpoint.uri=http://127.0.0.1:1 | exactly one of
          jwks.endpoint.uri=file:/keys | oauth.jwks.endpoint.uri is not a valid URL
          jwks.refresh.seconds=600 | less than oauth.jwks.expiry.seconds
          jwks.refresh.seconds=soon | must be a whole number
          access.token.is.jwt=false | needs JWTs
          custom.claim.check=@.a=='b | oauth.custom.claim.check is not valid JsonPath
          username.claim=['a | oauth.username.claim is not valid JsonPath
          fallback.username.claim=id | oauth.username.claim is not
          server.bearer.token.location=/no/such | /no/such: the file does not exist
          jwks.endpoint.uri=https://127.0.0.1:1 ssl.truststore.location=/no/such | /no/such
          """)
  void invalidOptionIsNamed(String changes, String expected) {
    ConfigException error = assertThrows(ConfigException.class, () -> plain(changes));
    assertTrue(String.valueOf(error.getMessage()).contains(expected), error.getMessage());
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      textBlock =
          """
          client.secret=client-secret scope=a/b audience=k | broker \
            | grant_type=client_credentials&scope=a%2Fb&audience=k
          refresh.token=r+1 | public-client | grant_type=refresh_token&refresh_token=r%2B1&client_id=broker
          client.secret=client-secret password.grant.username=u password.grant.password=p&q | broker \
            | grant_type=password&username=u&password=p%26q
          client.assertion=jwt client.assertion.type=t | public-client \
            | grant_type=client_credentials&client_id=broker&client_assertion=jwt&client_assertion_type=t
          """)
  void loginUsesTheGrantThatItsOptionsSelect(String changes, String subject, String form)
      throws Exception {
    AccessToken token = new StrimziLogin(options("client.id=broker " + changes), clock).get();
    assertEquals(form, provider.lastForm);
    assertEquals(subject, UnverifiedJwt.parse(token.value()).claimText("sub"));
    assertEquals(nowMs.get() + 3_600_000, token.expiresMs());
  }

  @Test
  void loginReadsItsTokenFileAgainAndLimitsTheLifetime() throws Exception {
    Path file = Files.writeString(dir.resolve("token"), "opaque\n");
    StrimziLogin login =
        new StrimziLogin(
            options("max.token.expiry.seconds=60 access.token.location=" + file), clock);
    assertEquals(new AccessToken("opaque", nowMs.get() + 60_000), login.get());
    provider.setTokenLifetimeSeconds("pod", 10);
    Files.writeString(file, provider.token("pod"));
    assertEquals(nowMs.get() + 10_000, login.get().expiresMs());
  }

  @Test
  void introspectionReusesItsConnection() throws Exception {
    StrimziMechanism mechanism =
        plain("jwks.endpoint.uri= introspection.endpoint.uri=" + provider.url("/introspect"));
    for (int login = 0; login < 3; login++) {
      assertEquals("ann", logIn(mechanism, "ann", "$accessToken:opaque"));
    }
    assertEquals(1, provider.introspectionClients.size());
  }

  @Test
  void connectTimeoutAppliesAlone() throws Exception {
    try (SilentAddress silent = new SilentAddress()) {
      String refusal =
          logIn(
              plain("connect.timeout.seconds=1 token.endpoint.uri=" + silent.url()), "ann", SECRET);
      assertTrue(refusal.contains("no connection within 1000 ms"), refusal);
    }
  }
}
